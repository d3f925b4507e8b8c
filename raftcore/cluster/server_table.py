"""The servers of a cluster by name, which a notebook shows as a table."""

from collections.abc import Iterable
from html import escape
from typing import NoReturn

from raftcore._support.reprs import short_repr
from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.errors import ServerNotFound
from raftcore.vocabulary.facts import Facts


class ServerTable(dict[ServerId, ServerView]):
    """The servers at one moment. An unknown name raises ServerNotFound."""

    def __missing__(self, name: object) -> NoReturn:
        raise ServerNotFound(f"no server {short_repr(name)}; the servers are {', '.join(self)}")

    def _repr_html_(self) -> str:
        head = _row("th", ("server", "status", "term", "last index", "commit index", "keys"))
        body = "".join(_row("td", _cells(server)) for server in self.values())
        return f"<table><thead>{head}</thead><tbody>{body}</tbody></table>"


def _cells(server: ServerView) -> tuple[object, ...]:
    is_known = server.known >= Facts.FIGURE_2
    indexes = (server.log.last_index, server.commit_index) if is_known else ("unknown", "unknown")
    return server.id, server.status, server.current_term, *indexes, len(server.kv_store)


def _row(tag: str, cells: Iterable[object]) -> str:
    return "<tr>" + "".join(f"<{tag}>{escape(str(cell))}</{tag}>" for cell in cells) + "</tr>"
