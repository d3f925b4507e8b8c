"""The state that a server keeps beyond Figure 2: its clock, a step's output, and extensions.

`NodeState` in state.py inherits from `BaseState`, and adds the state of Figure 2.
The methods in the last section let the lab change a running server's clock and settings.

A leader numbers its heartbeats in rounds, and replies repeat the number; see extensions/reads.py.
"""

from abc import abstractmethod
from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import dataclass, field
from math import inf

from msgspec.structs import replace

from raftcore._support.reprs import summary
from raftcore.consensus.leader_state import LeaderState, rescaled_moment
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.vocabulary.basic_types import LEADER, Address, Index, Role, ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    ConfigurationChanged,
    Event,
    MembershipChangeEnded,
    ProgressChanged,
    QuorumHeard,
    TransferEnded,
)
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Envelope, Message
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.quorum import is_quorum, quorum_index
from raftcore.vocabulary.reasons import Reason


class SnapshotTransfer:
    """A snapshot that this follower is receiving in chunks. It is lost in a crash.

    All chunks come from the same term and thus from the same leader: an offset is only meaningful
    in that leader's data (Figure 13).
    """

    __slots__ = ("data", "origin")

    def __init__(self, chunk: InstallSnapshot) -> None:
        self.origin = chunk.term, chunk.last_included_index, chunk.last_included_term
        self.data = bytearray()

    def __repr__(self) -> str:
        return summary(self, received_bytes=len(self.data))

    def matches(self, chunk: InstallSnapshot) -> bool:
        """Whether the chunk belongs to this snapshot and was sent in the same term."""
        return self.origin == (chunk.term, chunk.last_included_index, chunk.last_included_term)


@dataclass(slots=True, eq=False, repr=False)
class BaseState:
    """The base class of NodeState. `draw` returns a random number in [0, 1) for each timeout."""

    id: ServerId
    config: Config
    draw: Callable[[], float]
    configuration: Configuration  # the latest one in the log (§6)
    snapshot: Snapshot | None  # §7

    # the fields of Figure 2 that the methods below use; NodeState sets them
    log: Log = field(init=False)
    role: Role = field(init=False)
    leader_id: ServerId | None = field(init=False)
    commit_index: Index = field(init=False)
    progress: dict[ServerId, Progress] = field(init=False)

    # The node copies `Rules.is_quorum` here, so that all other rules use the same definition.
    quorum_rule: Callable[[Configuration, AbstractSet[ServerId]], bool] = is_quorum

    # the clock; the durations are those of `config`, in simulated time
    now_ms: float = 0.0
    deadline_ms: float = 0.0  # when the election timer expires, or a leader's heartbeat is due
    clock_rate: float = 1.0
    min_timeout_ms: float = 0.0
    max_timeout_ms: float = 0.0
    timeout_range_ms: float = 0.0
    heartbeat_ms: float = 0.0
    lease_ms: float = 0.0

    # the output of a step
    outbox: list[Envelope] = field(default_factory=list)
    events: list[Event] = field(default_factory=list)
    reads: list[ClientRequest] = field(default_factory=list)  # reads to answer now
    installed_snapshot: Snapshot | None = None  # a snapshot that the state machine must load

    # followers
    leader_heard_ms: float = -inf
    first_round: int = 0  # the first heartbeat round received from the current leader
    leader_round: int = 0  # the latest heartbeat round received in this term
    incoming_snapshot: SnapshotTransfer | None = None

    # pre-vote (thesis 9.6)
    pre_votes: set[ServerId] = field(default_factory=set)  # empty unless a pre-vote is in progress
    # When the pre-vote began. Replies repeat this time to identify the attempt, so it must stay the
    # same when the clock's rate changes.
    asked_ms: float = 0.0
    withdrew_pre_vote: bool = False  # whether it gave way to another candidate in this term

    # leaders
    leader_state: LeaderState | None = None
    # Servers that were removed, but stay in `progress` so that they hear of their removal.
    removed_peers: tuple[ServerId, ...] = ()
    # After this server has lost its leadership during a transfer: the server that was meant to take
    # over. It is kept until the next leader is known.
    transfer_target: ServerId | None = None

    def __post_init__(self) -> None:
        self._scale_timeouts()

    # ---- output of a step

    def send(self, target: Address, message: Message) -> None:
        self.outbox.append((target, message))

    def emit(self, event: Event) -> None:
        self.events.append(event)

    def emit_progress(self, follower: ServerId) -> None:
        """Emit what this leader now knows of a follower."""
        progress = self.progress[follower]
        event = ProgressChanged(
            self.now_ms,
            self.id,
            follower,
            progress.next_index,
            progress.match_index,
            progress.state,
        )
        self.emit(event)

    # ---- quorums

    def is_quorum(self, servers: AbstractSet[ServerId]) -> bool:
        """Whether these servers can decide, in this server's configuration (§5.2, §6)."""
        return self.quorum_rule(self.configuration, servers)

    def quorum_index(self, reached: Mapping[ServerId, Index]) -> Index:
        """The highest index that a quorum has reached, given each server's index (§5.3)."""
        if self.quorum_rule is is_quorum:  # sorting gives the same result faster
            return quorum_index(self.configuration, reached)
        for index in sorted(set(reached.values()), reverse=True):
            if self.is_quorum({server for server in reached if reached[server] >= index}):
                return index
        return 0

    # ---- snapshots (§7) and membership (§6)

    @property
    def snapshot_index(self) -> Index:
        """The last index that the latest snapshot covers; 0 without one."""
        return self.snapshot.last_included_index if self.snapshot else 0

    @property
    def is_voter(self) -> bool:
        """Whether this server has a vote."""
        return self.id in self.configuration.voters or self.id in self.configuration.next_voters

    @property
    def can_campaign(self) -> bool:
        """Whether this server may start an election.

        A voter may, and so may one whose removal is not committed yet: it may hold entries that
        the remaining voters lack. It then leads without counting itself (thesis 4.2.2).
        """
        if self.is_voter:
            return True
        if self.log.configuration_index <= self.commit_index:
            return False
        _, previous_configuration = self.log.configurations[-2]
        return self.id in previous_configuration.all_voters

    def adopt_configuration(self) -> None:
        """Use the log's latest configuration.

        A leader keeps sending to removed servers until they know that they are removed.
        """
        old_members = self.configuration.members
        self.configuration = self.log.configuration
        self.emit_configuration()
        if self.role is LEADER:
            for peer in self.peers:
                if peer not in old_members:
                    self.progress.setdefault(peer, Progress(self.log.last_index + 1))
                    self.emit_progress(peer)
            self.removed_peers = tuple(peer for peer in self.progress if peer not in self.peers)

    def emit_configuration(self) -> None:
        index = self.log.configuration_index
        self.emit(ConfigurationChanged(self.now_ms, self.id, index, self.configuration))

    @property
    def peers(self) -> tuple[ServerId, ...]:
        """The other members of the configuration, including learners."""
        return tuple(member for member in self.configuration.members if member != self.id)

    # ---- what the extensions do when the term, the role or the leader changes

    def on_new_term(self) -> None:
        self.leader_round = 0
        self.withdrew_pre_vote = False

    def on_leader_heard(self, heard_round: int, is_new: bool) -> None:
        """Note when the leader was heard and in which heartbeat round, and stop a pre-vote."""
        self.leader_heard_ms = self.now_ms
        self.leader_round = max(self.leader_round, heard_round)
        self.pre_votes = set()
        if is_new:
            self.first_round = heard_round

    def on_step_down(self) -> None:
        if self.leader_state and self.leader_state.transfer:
            target = self.leader_state.transfer.target
            self.emit(TransferEnded(self.now_ms, self.id, target, done=False))
            self.leader_state.transfer = None

    def on_role_change(self) -> None:
        """Stop a pre-vote. A leader also ends its transfer and its membership change.

        It refuses the reads that are waiting, so that their clients ask another server.
        """
        leader_state = self.leader_state
        self.leader_state = None
        self.pre_votes = set()
        self.removed_peers = ()
        if leader_state is None:
            return
        for request in [*leader_state.early_reads, *(read.request for read in leader_state.reads)]:
            self.send(request.client_id, refuse(self, request, Reason.NOT_LEADER))
        if leader_state.transfer:
            self.transfer_target = leader_state.transfer.target
        if leader_state.change:
            why = f"{self.id} is no longer the leader; ask the new one"
            self.emit(MembershipChangeEnded(self.now_ms, self.id, why))

    def on_leader_known(self) -> None:
        """Once the next leader is known, emit how this server's transfer ended."""
        if self.transfer_target and self.leader_id:
            done = self.leader_id == self.transfer_target
            self.emit(TransferEnded(self.now_ms, self.id, self.transfer_target, done=done))
            self.transfer_target = None

    # ---- changes of the clock and the settings

    def set_election_timer(self, remaining_ms: float, now_ms: float) -> None:
        """Make the election timeout end in `remaining_ms`, as if the clock had jumped.

        The jump also moves back the time when the leader was last heard, if necessary, so that at
        least the shortest election timeout lies between that time and the new deadline.
        """
        self.deadline_ms = now_ms + remaining_ms
        self.leader_heard_ms = min(self.leader_heard_ms, self.deadline_ms - self.min_timeout_ms)

    def set_clock_rate(self, rate: float, now_ms: float) -> None:
        """From `now_ms` on, make this clock count `rate` milliseconds for each simulated one.

        Elapsed and remaining times stay the same on this server's clock, so every stored time is
        converted. Leases depend on all of them (thesis 6.4.1).
        """
        self._rescale_times(now_ms, self.clock_rate / rate)
        self.clock_rate = rate
        self._scale_timeouts()

    def set_config(self, config: Config, now_ms: float) -> None:
        """Use new timeouts and extensions from `now_ms` on. All servers must change at once."""
        old_config = self.config
        self.config = config
        self.now_ms = now_ms
        has_new_timeout = config.election_timeout_ms != old_config.election_timeout_ms
        if has_new_timeout or config.heartbeat_ms != old_config.heartbeat_ms:
            self._restart_timers(config.election_timeout_ms[0] / old_config.election_timeout_ms[0])
        if self.leader_state and config.leader_guard and not old_config.leader_guard:
            self._end_lease(self.leader_state)

    def _end_lease(self, leader_state: LeaderState) -> None:
        """Let only rounds that start later give a lease (thesis 6.4.1).

        Without the guard, a follower may vote for another server right after it has answered.
        """
        leader_state.guarded_since_ms = self.now_ms
        if leader_state.lease_until_ms > self.now_ms:
            leader_state.lease_until_ms = self.now_ms
            self.emit(QuorumHeard(self.now_ms, self.id, leader_state.quorum_heard_ms, self.now_ms))

    def _restart_timers(self, factor: float) -> None:
        """Start to use the timeouts of `config`, whose shortest has changed by `factor`.

        A leader sends a heartbeat at once, as after its election.

        Elapsed times keep their proportion to the shortest election timeout. So if all servers
        change at once, votes are still refused at least until a lease ends (thesis 6.4.1).
        """
        now_ms = self.now_ms
        self._rescale_times(now_ms, factor)
        self._scale_timeouts()
        if self.leader_state is None:
            self.reset_election_timer()
            return
        # Send a heartbeat now: one interval later, a follower's new timeout may have expired.
        self.deadline_ms = now_ms
        self.leader_state.check_quorum_from_ms = now_ms + self.max_timeout_ms
        change = self.leader_state.change
        if change:  # restart the catch-up round
            change.target_index = self.log.last_index
            change.began_ms = now_ms
        if self.leader_state.transfer:
            self.leader_state.transfer = replace(
                self.leader_state.transfer, deadline_ms=now_ms + self.max_timeout_ms
            )

    def _rescale_times(self, now_ms: float, factor: float) -> None:
        """Multiply the distance of every stored time from `now_ms` by `factor`."""
        self.leader_heard_ms = rescaled_moment(self.leader_heard_ms, now_ms, factor)
        self.deadline_ms = rescaled_moment(self.deadline_ms, now_ms, factor)
        for progress in self.progress.values():
            progress.snapshot_ms = rescaled_moment(progress.snapshot_ms, now_ms, factor)
        if self.leader_state:
            self.leader_state.rescale(now_ms, factor)
            heard_ms = self.leader_state.quorum_heard_ms
            until_ms = self.leader_state.lease_until_ms
            has_had_lease = until_ms > -inf
            if has_had_lease:
                self.emit(QuorumHeard(now_ms, self.id, heard_ms, until_ms))

    def _scale_timeouts(self) -> None:
        """Convert the configured durations into simulated time."""
        shortest_ms, longest_ms = self.config.election_timeout_ms
        self.min_timeout_ms = self.scaled_ms(shortest_ms)
        self.timeout_range_ms = self.scaled_ms(longest_ms - shortest_ms)
        self.heartbeat_ms = self.scaled_ms(self.config.heartbeat_ms)
        self.max_timeout_ms = self.scaled_ms(longest_ms)
        # The lease is shortened, because the voters' clocks may run faster (thesis 6.4.1).
        self.lease_ms = self.scaled_ms(shortest_ms / (1 + self.config.max_clock_drift))

    def scaled_ms(self, duration_ms: float) -> float:
        """How long a duration on this server's clock lasts in simulated time."""
        return duration_ms / self.clock_rate

    @abstractmethod
    def reset_election_timer(self) -> None:
        """Start a new election timeout. This is part of Figure 2, so NodeState defines it."""


def refuse(
    me: BaseState, request: ClientRequest, reason: Reason, leader_id: ServerId | None = None
) -> ClientReply:
    """A refusal of a client's request. `leader_id` is the server to ask instead (§8)."""
    return ClientReply(
        request.client_id, request.sequence_num, me.id, ok=False, leader_id=leader_id, reason=reason
    )
