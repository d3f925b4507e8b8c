"""What the browser gets to draw the ring.

What is NotRequired is absent in an exported page.
"""

from typing import Literal, NotRequired, TypeAlias, TypedDict

from raftcore.vocabulary.basic_types import ClientId, Index, ServerId, Term

RoleName: TypeAlias = Literal["follower", "candidate", "leader", "non-leader"]
ServerPlace: TypeAlias = Literal["voter", "learner", "outsider"]
VoteStatus: TypeAlias = Literal["held", "flying", "refused", "none"]
QuorumName: TypeAlias = Literal["old", "new"]
MessageKind: TypeAlias = Literal[
    "append", "vote", "prevote", "snapshot", "timeout", "client", "opaque"
]


class VoteState(TypedDict):
    """A peer's vote for a candidate: held, granted and on its way, refused, or none of these."""

    peer: ServerId
    state: VoteStatus


class ProgressState(TypedDict):
    """A leader's progress for a follower (state: probe, replicate or snapshot)."""

    state: str
    match: Index
    next: Index


class DiskFaultsState(TypedDict):
    """A disk's faults: in words, and one by one."""

    faults: list[str]
    slow: bool
    sync_fails: bool
    full: bool
    loses_writes: bool
    reads_fail: bool


class ServerState(TypedDict):
    """A server of the ring.

    node: the name of its Raft; "" for the built-in one.
    lacks_majority: it leads and can't commit. followed: how the leader sends to it.

    tally: how many votes or pre-votes it has out of all voters, such as "2 of 5"; "" if it
    asks for none.
    timer, lease: [begin, end]. A timer begins the longest election timeout before its end, so that
    the server with the least time left has the shortest arc.
    asking: whether it is collecting pre-votes. uncompacted: whether its log has applied entries.
    """

    id: ServerId
    node: str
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
    disk: DiskFaultsState
    uncompacted: bool


class QuorumMember(TypedDict):
    """A voter, and whether it counts."""

    id: ServerId
    counts: bool


class QuorumState(TypedDict):
    """A group of a joint configuration, which needs a majority of its own.

    tally: its text, in short.
    """

    name: QuorumName
    servers: list[QuorumMember]
    is_met: bool
    tally: str
    text: str


class MembershipState(TypedDict):
    """The cluster's membership. groups: the quorums of a joint configuration; empty otherwise.

    changing: whether a change of membership is in progress.
    """

    groups: list[QuorumState]
    changing: bool


class LinkState(TypedDict):
    """One direction of a link.

    loss, duplication, reordering: shares. delay_ms: [shortest, longest].
    """

    source: ServerId
    target: ServerId
    up: bool
    loss: float
    delay_ms: list[float]
    duplication: float
    reordering: float
    faults: list[str]


class FlightState(TypedDict):
    """A message in flight.

    ok: whether a reply is positive. hollow: a heartbeat. held_ms: since when it is held.
    """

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


class ClientState(TypedDict):
    """A client beside the ring. server: the one that has received the request that it waits for."""

    id: ClientId
    status: Literal["idle", "waiting", "done"]
    label: str
    about: str
    server: ServerId | None


class ClusterState(TypedDict):
    """Servers, clients and links, without messages.

    sides: the servers that links connect; one side unless there is a partition.
    chances: the servers that are marked, each with whether it can win the next election.
    """

    healthy_delay_ms: list[float]
    healthy_loss: float
    healthy_sync_ms: float
    election_timeout_ms: list[float]
    pre_vote: bool
    leader_guard: bool
    has_snapshots: bool
    is_opaque: bool
    servers: list[ServerState]
    clients: list[ClientState]
    sides: list[list[ServerId]]
    chances: list[tuple[ServerId, bool]]
    membership: MembershipState
    links: list[LinkState]


class RingState(ClusterState):
    """The whole ring.

    discontinuity: changes when time jumps. speed: simulated milliseconds per real millisecond.
    """

    now_ms: float
    discontinuity: int
    speed: float
    playing: bool
    flights: list[FlightState]
    dropped: list[DropState]
    violated: NotRequired[list[ServerId]]
    can_add_server: NotRequired[bool]
    available_commands: NotRequired[list[str] | None]
