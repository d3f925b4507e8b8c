"""The servers as users see them, with the names and values of the table `run.servers`.

Each object wraps an immutable view, and computes an attribute only when it is read.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from raftcore._support.reprs import short_repr, summary
from raftcore._support.small_tables import html_table, text_table
from raftcore.cluster.server_log import ServerLog
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER, Index, ServerId, Term
from raftcore.vocabulary.errors import ServerNotFound
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.public import public_class
from raftcore.vocabulary.values import decode_value

_COLUMNS = ("server", "role", "term", "last_index", "commit_index", "last_applied", "keys")


@public_class
class ServerState:
    """One server at one moment. Get it again from `cluster.servers` after time has passed.

    Its attributes are the state columns of `run.servers`, and the variables of Figure 2. What
    another Raft does not report is None.

    Examples:
        >>> from raftcore import Cluster
        >>> cluster = Cluster(size=3)
        >>> leader = cluster.run_until_elected()
        >>> cluster.servers[leader].role
        'leader'
    """

    __slots__ = ("_server", "_view")

    def __init__(self, view: ClusterView, name: ServerId) -> None:
        self._view = view
        self._server = view.servers[name]

    def __repr__(self) -> str:
        names = ["id", "role", "term", "last_index", "commit_index", "kv_store"]
        if self.paused:
            names.append("paused")
        if self.halted:
            names.append("halted")
        return summary(self, *names)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, ServerState):
            return NotImplemented
        if self._server.encoded_store != other._server.encoded_store:
            return False
        return all(getattr(self, name) == getattr(other, name) for name in _COMPARED)

    def __hash__(self) -> int:
        return hash((self.id, self.term))

    @property
    def _reports_state(self) -> bool:
        return self._server.known >= Facts.FIGURE_2

    @property
    def id(self) -> ServerId:
        """Its name, such as "S1"."""
        return self._server.id

    @property
    def alive(self) -> bool:
        """False from a crash or halt until the restart."""
        return self._server.alive

    @property
    def paused(self) -> bool:
        """Whether it is paused. A paused server keeps its role."""
        return self._server.paused

    @property
    def halted(self) -> str | None:
        """Why it stopped by itself, such as a damaged disk, or None."""
        return self._server.halted or None

    @property
    def role(self) -> str | None:
        """One of "follower", "candidate", "leader" and "down".

        It is a plain string, so compare it with a `Role` by `==`, not `is`.
        It is None for a Raft that reports only that it does not lead.
        """
        if not self.alive:
            return "down"
        role = self._server.role
        return str(role) if role is LEADER or self._reports_state else None

    @property
    def member(self) -> bool:
        """Whether it is a voter or a learner in the configuration of the latest leader."""
        deciding = self._view.servers[self._view.last_elected or self.id]
        return self.id in deciding.configuration.members

    @property
    def term(self) -> Term:
        """The latest term that it has seen."""
        return self._server.current_term

    @property
    def current_term(self) -> Term:
        """Figure 2's name for `term`."""
        return self.term

    @property
    def voted_for(self) -> ServerId | None:
        """The candidate that got its vote in this term, or None."""
        return self._server.voted_for if self._reports_state else None

    @property
    def log(self) -> ServerLog | None:
        """Its log, indexed from 1. While it is down, this is the log that it had at the crash."""
        return ServerLog(self._server.log) if self._reports_state else None

    @property
    def last_index(self) -> Index | None:
        """The index of its last log entry, including the entries in its snapshot."""
        return self._server.log.last_index if self._reports_state else None

    @property
    def snapshot_index(self) -> Index:
        """The index of the last entry in its snapshot, or 0. Its log holds the later entries."""
        return self._server.log.base_index

    @property
    def commit_index(self) -> Index | None:
        """The highest index that it knows to be committed, or None while it is down."""
        return self._server.commit_index if self.alive and self._reports_state else None

    @property
    def last_applied(self) -> Index | None:
        """The index of the last entry that it applied to its store, or None while it is down."""
        return self._server.last_applied if self.alive else None

    @property
    def next_index(self) -> dict[ServerId, Index] | None:
        """The next index to send to each follower, or None unless it leads other servers."""
        progress = self._server.progress
        return {name: progress[name].next_index for name in sorted(progress)} or None

    @property
    def match_index(self) -> dict[ServerId, Index] | None:
        """The highest index known to be on each follower, or None unless it leads other servers."""
        progress = self._server.progress
        return {name: progress[name].match_index for name in sorted(progress)} or None

    @property
    def kv_store(self) -> dict[str, Any]:
        """A copy of its store, sorted by key. It is empty while the server is down."""
        return {key: decode_value(text) for key, text in sorted(self._server.encoded_store.items())}


# Stores are compared as text, which needs no copy.
_COMPARED = [name for name in vars(ServerState) if not name.startswith("_") and name != "kv_store"]


@public_class
class Servers(Mapping[ServerId, ServerState]):
    """The servers at one moment, by name. An unknown name raises ServerNotFound.

    For a DataFrame with a row for each server, use `cluster.recording.servers_at()`.
    """

    __slots__ = ("_view",)

    def __init__(self, view: ClusterView) -> None:
        self._view = view

    def __getitem__(self, name: ServerId | None) -> ServerState:
        if isinstance(name, str) and name in self._view.servers:
            return ServerState(self._view, name)
        message = f"no server {short_repr(name)}; the servers are {', '.join(self)}"
        if name is None:
            message += " (there may be no leader now; run the cluster until there is one)"
        raise ServerNotFound(message)

    def __iter__(self) -> Iterator[ServerId]:
        return iter(self._view.servers)

    def __len__(self) -> int:
        return len(self._view.servers)

    def __repr__(self) -> str:
        return text_table(_COLUMNS, map(self._row, self.values()))

    def _repr_html_(self) -> str:
        return html_table(_COLUMNS, map(self._row, self.values()))

    def _row(self, server: ServerState) -> list[object]:
        role = server.role or "not leader"
        if server.paused:
            role += " (paused)"
        keys = len(self._view.servers[server.id].encoded_store) if server.alive else None
        numbers = server.term, server.last_index, server.commit_index, server.last_applied, keys
        missing = "unknown" if server.alive else "-"
        return [server.id, role, *(missing if number is None else number for number in numbers)]


@public_class
class ClusterState:
    """A cluster at one moment, as a `LivePlot` passes it to your function."""

    __slots__ = ("_view",)

    def __init__(self, view: ClusterView) -> None:
        self._view = view

    def __repr__(self) -> str:
        return summary(self, "leader", "followers", now_ms=round(self.now_ms, 1))

    @property
    def now_ms(self) -> float:
        """The moment, in milliseconds since the start of the run."""
        return self._view.at_ms

    @property
    def leader(self) -> ServerId | None:
        """The running leader of the highest term that a majority follows, or None."""
        return self._view.leader

    @property
    def followers(self) -> tuple[ServerId, ...]:
        """The names of the running servers in the follower role."""
        servers = self._view.servers.values()
        return tuple(server.id for server in servers if server.role is FOLLOWER)

    @property
    def servers(self) -> Servers:
        """The state of each server, by name."""
        return Servers(self._view)

    @property
    def view(self) -> ClusterView:
        """The lower-level state, which also has the links and the messages in flight."""
        return self._view
