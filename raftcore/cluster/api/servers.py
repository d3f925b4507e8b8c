"""The servers as users see them, with the names and values of the table `run.servers`.

These objects hold no state. Each has a source, usually a cluster, and reads every attribute from
the source's current view: an immutable picture of the cluster at one moment. So a server is always
up to date, even after a lab has switched its cluster to another run. With a `ClusterState` as its
source, a server stays at one moment.
"""

from collections.abc import ItemsView, Iterator, Mapping, ValuesView
from typing import TYPE_CHECKING, Any, Protocol

from raftcore._support.natural_order import sorted_naturally
from raftcore._support.reprs import short_repr, summary
from raftcore._support.small_tables import html_table, text_table
from raftcore.arguments.public import public_class
from raftcore.arguments.read_only import ReadOnly, ReadOnlyDict
from raftcore.arguments.server_names import Named
from raftcore.cluster.api.server_log import ServerLog
from raftcore.consensus.state import NodeState
from raftcore.errors import ServerNotFound
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index, ServerId, Term

if TYPE_CHECKING:
    import pandas as pd

type MaybeNone = Any
"""Marks a result that is None only if a user's own Raft does not report it.

Unlike `| None`, it does not make type checkers demand a test for None. The name and the convention
come from typeshed.
"""

_COLUMNS = ("server", "role", "term", "last_index", "commit_index", "last_applied", "keys")


class ViewSource(Protocol):
    """A cluster, a lab's playhead, or a `ClusterState`, which stays at one moment."""

    @property
    def view(self) -> ClusterView:
        """Its state now."""


@public_class
class ServerState(ReadOnly, Named):
    """A live, read-only server. Each attribute is current when you read it.

    You can pass it wherever a server's name is expected, and it is equal to its name. Two servers
    are equal if they have the same name and state. `copy.copy(server)` keeps the present moment.

    Its attributes are the state columns of `run.servers`, and the variables of Figure 2. What
    another Raft does not report is None.

    Examples:
        >>> from raftcore import Cluster
        >>> cluster = Cluster(size=3)
        >>> leader = cluster.servers[cluster.run_until_elected()]
        >>> leader.role
        'leader'
        >>> cluster.crash(leader)
        >>> leader.role
        'down'
    """

    __slots__ = ("_source",)

    _source: ViewSource

    def __init__(self, source: ViewSource, name: ServerId) -> None:
        object.__setattr__(self, "_source", source)
        object.__setattr__(self, "_id", name)

    def __repr__(self) -> str:
        view = self._source.view
        if self.id not in view.servers:
            return f"<ServerState id={self.id!r}, not in this run>"
        state = ServerState(ClusterState(view), self.id)
        names = ["id", "role", "term", "last_index", "commit_index", "kv_store"]
        if state.paused:
            names.append("paused")
        if state.halted:
            names.append("halted")
        return summary(state, *names)

    def __eq__(self, other: object) -> bool:
        if isinstance(other, str):
            return self.id == other
        if not isinstance(other, ServerState):
            return NotImplemented
        if self.id != other.id:
            return False
        if self._source is other._source:
            return True
        if self._server.encoded_store != other._server.encoded_store:
            return False
        return all(getattr(self, name) == getattr(other, name) for name in _COMPARED_ATTRIBUTES)

    def __hash__(self) -> int:
        return hash(self.id)

    def __reduce__(self) -> tuple[Any, ...]:
        return ServerState, (ClusterState(self._source.view), self.id)

    @property
    def _server(self) -> ServerView:
        """Its state now. Read it once for an attribute, since another thread may be running."""
        view = self._source.view
        try:
            return view.servers[self._id]
        except KeyError:
            raise ServerNotFound(
                f"the current run has no server {self.id}; its servers are "
                f"{', '.join(view.servers)}"
            ) from None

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
        server = self._server
        if not server.alive:
            return "down"
        return str(server.role) if server.role is LEADER or server.reports_role else None

    @property
    def member(self) -> bool:
        """Whether it is a voter or a learner in the configuration of the latest leader."""
        server = self._server
        view = self._source.view
        # Until a leader has been elected, the server's own configuration decides.
        deciding_server = view.servers[view.last_elected] if view.last_elected else server
        return self.id in deciding_server.configuration.members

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
        server = self._server
        return server.voted_for if server.reports_role else None

    @property
    def log(self) -> ServerLog | MaybeNone:
        """Its log at this moment, indexed from 1. While it is down, its log at the crash."""
        server = self._server
        return ServerLog(server.log) if server.reports_log else None

    @property
    def last_index(self) -> Index | MaybeNone:
        """The index of its last log entry, including the entries in its snapshot."""
        server = self._server
        return server.log.last_index if server.reports_log else None

    @property
    def snapshot_index(self) -> Index:
        """The index of the last entry in its snapshot, or 0. Its log holds the later entries."""
        return self._server.log.base_index

    @property
    def commit_index(self) -> Index | None:
        """The highest index that it knows to be committed, or None while it is down."""
        server = self._server
        return server.commit_index if server.alive and server.reports_log else None

    @property
    def last_applied(self) -> Index | None:
        """The index of the last entry that it applied to its store, or None while it is down."""
        server = self._server
        return server.last_applied if server.alive else None

    @property
    def next_index(self) -> dict[ServerId, Index] | None:
        """The next index to send to each follower, or None unless it leads other servers."""
        progress = self._server.progress
        return (
            ReadOnlyDict({name: progress[name].next_index for name in sorted_naturally(progress)})
            or None
        )

    @property
    def match_index(self) -> dict[ServerId, Index] | None:
        """The highest index known to be on each follower, or None unless it leads other servers."""
        progress = self._server.progress
        return (
            ReadOnlyDict({name: progress[name].match_index for name in sorted_naturally(progress)})
            or None
        )

    @property
    def kv_store(self) -> dict[str, Any]:
        """Its store at this moment, read-only and sorted by key. It is empty while it is down."""
        return self._server.kv_store


# `__eq__` compares the stores separately, in their encoded form, which avoids copying them.
_COMPARED_ATTRIBUTES = [
    name for name in vars(ServerState) if not name.startswith("_") and name != "kv_store"
]


@public_class
class Servers(ReadOnly, Mapping[ServerId, ServerState]):
    """The live, read-only servers, by name. An unknown name raises ServerNotFound.

    `copy.copy(servers)` keeps the present moment.
    """

    __slots__ = ("_source",)

    _source: ViewSource

    def __init__(self, source: ViewSource) -> None:
        object.__setattr__(self, "_source", source)

    def __getitem__(self, name: ServerId | ServerState | None) -> ServerState:
        if isinstance(name, ServerState):
            name = name.id
        if isinstance(name, str) and name in self._source.view.servers:
            return ServerState(self._source, name)
        message = f"no server {short_repr(name)}; the servers are {', '.join(self)}"
        if name is None:
            message += " (there may be no leader now; run the cluster until there is one)"
        raise ServerNotFound(message)

    def __iter__(self) -> Iterator[ServerId]:
        return iter(self._source.view.servers)

    def __len__(self) -> int:
        return len(self._source.view.servers)

    def values(self) -> ValuesView[ServerState]:
        """The servers that exist now. Each is live."""
        return self._by_name().values()

    def items(self) -> ItemsView[ServerId, ServerState]:
        """The servers that exist now, each with its name."""
        return self._by_name().items()

    def to_pandas(self) -> "pd.DataFrame":
        """Return a table with a row for each server, at this moment.

        Its columns are `server`, and the attributes that are also columns of `run.servers_at()`.
        """
        # These import pandas, which is slow.
        from raftcore.recording.server_tables import STATE  # noqa: PLC0415
        from raftcore.recording.table_schemas import SERVERS, to_frame  # noqa: PLC0415

        servers = ClusterState(self._source.view).servers
        columns = {"server": list(servers)}
        for name in STATE:
            columns[name] = [getattr(server, name) for server in servers.values()]
        return to_frame({name: SERVERS[name] for name in SERVERS if name in columns}, columns)

    def _by_name(self) -> dict[ServerId, ServerState]:
        """All servers from one view, since a lab's thread may change the run during a loop."""
        source = self._source
        return {name: ServerState(source, name) for name in source.view.servers}

    def __reduce__(self) -> tuple[Any, ...]:
        return Servers, (ClusterState(self._source.view),)

    def __repr__(self) -> str:
        return text_table(_COLUMNS, self._rows())

    def _repr_html_(self) -> str:
        return html_table(_COLUMNS, self._rows())

    def _rows(self) -> list[list[object]]:
        state = ClusterState(self._source.view)
        return [_row(server, state.view) for server in state.servers.values()]


def _row(server: ServerState, view: ClusterView) -> list[object]:
    role = server.role or "not leader"
    if server.paused:
        role += " (paused)"
    key_count = len(view.servers[server.id].encoded_store) if server.alive else None
    numbers = server.term, server.last_index, server.commit_index, server.last_applied, key_count
    placeholder = "unknown" if server.alive else "-"
    return [server.id, role, *(placeholder if number is None else number for number in numbers)]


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
        """The names of the running followers, and of the candidates that lost to `leader`."""
        return followers_among(self._view.servers, self.leader)

    @property
    def servers(self) -> Servers:
        """The state of each server, by name."""
        return Servers(self)

    @property
    def view(self) -> ClusterView:
        """The lower-level state, which also has the links and the messages in flight."""
        return self._view


def followers_among(
    servers: Mapping[ServerId, ServerView | NodeState], leader: ServerId | None
) -> tuple[ServerId, ...]:
    """The followers, and the candidates that will follow `leader` once they hear of it (§5.2)."""
    won_term = servers[leader].current_term if leader else 0
    return tuple(
        name
        for name, server in servers.items()
        if server.role is FOLLOWER or (server.role is CANDIDATE and server.current_term <= won_term)
    )
