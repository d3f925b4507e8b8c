"""The states of ring, commit plot, logs and stores, which are sent to the browser.

`python -m widgets.js.write_types` writes them for the JavaScript. What is NotRequired is absent in an exported page.
Times are simulated milliseconds.
"""

from typing import Literal, NotRequired, TypeAlias, TypedDict

from raftcore.vocabulary.basic_types import Index, ServerId, Term

RoleName: TypeAlias = Literal["follower", "candidate", "leader"]
ServerPlace: TypeAlias = Literal["voter", "learner", "outsider"]
VoteStatus: TypeAlias = Literal["held", "flying", "refused", "none"]
QuorumName: TypeAlias = Literal["old", "new"]
MessageKind: TypeAlias = Literal["append", "vote", "prevote", "snapshot", "timeout", "client"]
EntryState: TypeAlias = tuple[Term, str, str, str]
"""An entry: its term, a label that fits its box, the full text, and "configuration", "session" or ""."""

# ---- the ring


class VoteState(TypedDict):
    """A peer's vote for a candidate: held, granted and on its way, refused, or none of these."""

    peer: ServerId
    state: VoteStatus


class ProgressState(TypedDict):
    """A leader's progress for a follower (state: probe, replicate or snapshot)."""

    state: str
    match: Index
    next: Index


class DiskState(TypedDict):
    """A disk's faults: in words, and one by one."""

    faults: list[str]
    slow: bool
    sync_fails: bool
    full: bool
    loses_writes: bool
    reads_fail: bool


class ServerState(TypedDict):
    """A server of the ring. lacks_majority: it leads and can't commit. followed: how the leader sends to it.

    tally: how many votes or pre-votes it has of those that it needs, such as "2 of 3"; "" if it asks for none.
    timer, lease: [begin, end]. A timer begins the longest election timeout before its end, so that the shortest rest is the shortest arc.
    """

    id: ServerId
    alive: bool
    paused: bool
    halted: str
    role: RoleName
    term: Term
    leader: ServerId | None
    voted_for: ServerId | None
    place: ServerPlace
    groups: list[str]
    timer: list[float] | None
    asking: bool
    votes: list[VoteState]
    tally: str
    lease: list[float] | None
    lacks_majority: bool
    transfer: ServerId | None
    followed: ProgressState | None
    clock_rate: float
    disk: DiskState
    uncompacted: bool


class QuorumMember(TypedDict):
    """A voter, and whether it counts."""

    id: ServerId
    counts: bool


class QuorumState(TypedDict):
    """A group of a joint configuration, which needs a majority of its own. tally: its text, in short."""

    name: QuorumName
    servers: list[QuorumMember]
    is_met: bool
    tally: str
    text: str


class MembershipState(TypedDict):
    """groups: those of a joint configuration; empty otherwise. changing: whether a change of membership is in progress."""

    groups: list[QuorumState]
    changing: bool


class LinkState(TypedDict):
    """One direction of a link. loss, duplication, reordering: shares. delay_ms: [shortest, longest]."""

    source: ServerId
    target: ServerId
    up: bool
    loss: float
    delay_ms: list[float]
    duplication: float
    reordering: float
    faults: list[str]


class FlightState(TypedDict):
    """A message in flight. ok: whether a reply is positive. hollow: a heartbeat. held_ms: since when it is held."""

    id: int
    source: str
    target: str
    kind: MessageKind
    reply: bool
    ok: bool
    hollow: bool
    term: Term
    label: str
    sent_ms: float
    deliver_ms: float
    held_ms: NotRequired[float]


class DropState(FlightState):
    """A message that was dropped at `at_ms`."""

    at_ms: float
    reason: str


class ClusterState(TypedDict):
    """Servers and links, without messages. sides: the servers that links connect; one side unless there is a partition."""

    healthy_delay_ms: list[float]
    healthy_loss: float
    healthy_sync_ms: float
    election_timeout_ms: list[float]
    pre_vote: bool
    leader_guard: bool
    has_snapshots: bool
    servers: list[ServerState]
    sides: list[list[ServerId]]
    membership: MembershipState
    links: list[LinkState]


class RingState(ClusterState):
    """The whole ring. discontinuity: changes when time jumps. speed: simulated milliseconds in a real one."""

    now_ms: float
    discontinuity: int
    speed: float
    playing: bool
    flights: list[FlightState]
    dropped: list[DropState]
    violated: NotRequired[list[ServerId]]
    can_add_server: NotRequired[bool]
    available_commands: NotRequired[list[str] | None]


# ---- the commit plot


class CommitLineState(TypedDict):
    """A server's commit index and its log's last index, as steps: (from this moment on, the index or None while it is down)."""

    server: ServerId
    commits: list[tuple[float, Index | None]]
    log_ends: list[tuple[float, Index | None]]


class FaultState(TypedDict):
    """What was wrong in a span of time. end_ms: None while it lasts."""

    begin_ms: float
    end_ms: float | None
    label: str


class CommitLinesState(TypedDict):
    """The lines and the faults of a part of the run. span_ms: the longest time that the plot shows."""

    span_ms: float
    lines: list[CommitLineState]
    faults: list[FaultState]


class CommitPlotState(TypedDict):
    """The moment shown, the run's end, and the running servers' commit indexes at that moment. drawing: changes with the lines."""

    at_ms: float
    end_ms: float
    commits: dict[ServerId, Index]
    drawing: int


# ---- the logs and the stores


class SnapshotState(TypedDict):
    """The compacted beginning of a log, up to `index`."""

    index: Index
    term: Term
    text: str


class LogRowState(TypedDict):
    """One server's log, up to index `last`. cells: positions in the list of entries, from index `first` on.

    commit: its commit index; of a crashed server, the one that it had.
    match, next: the latest leader's matchIndex and nextIndex for it. sending, sent: how it sends, in a word and in sentences.
    """

    id: ServerId
    alive: bool
    halted: str
    paused: bool
    place: ServerPlace
    role: RoleName
    term: Term
    commit: Index
    synced: Index
    snapshot: SnapshotState | None
    first: Index
    last: Index
    cells: list[int]
    match: Index | None
    next: Index | None
    sending: str
    sent: str


class CopiesState(TypedDict):
    """How many of the voters have the entry with this index and term. contested: whether others have another entry there."""

    index: Index
    term: Term
    count: int
    voters: int
    contested: bool


class LogState(TypedDict):
    """A window of all logs, from index `first` to `last`. begin, end: the first and last index of any. commit: the highest one.

    copies: for each index in the window that is not known to be committed.
    """

    begin: Index
    first: Index
    last: Index
    end: Index
    commit: Index
    copies: list[CopiesState]
    servers: list[LogRowState]
    entries: list[EntryState]
    can_ask: NotRequired[bool]
    violated: NotRequired[list[ServerId]]
    evidence: NotRequired[dict[ServerId, dict[str, list[str]]]]


class StoreHeading(TypedDict):
    """A server before its row."""

    id: ServerId
    alive: bool
    applied: Index


class KeyState(TypedDict):
    """A key's column. cells: for each server a position in `values` ([short, full]), None where the key is absent."""

    key: str
    title: str
    cells: list[int | None]
    values: list[list[str]]
    differs: list[bool]


class StoresState(TypedDict):
    """The key-value stores. more: how many keys are not shown. discontinuity: counts the jumps in time and from run to run."""

    servers: list[StoreHeading]
    keys: list[KeyState]
    more: int
    filter: str
    discontinuity: int
    leader: ServerId | None
