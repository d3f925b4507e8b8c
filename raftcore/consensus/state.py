"""The server state of Figure 2, and the methods that change it.

Rules read and write this state and nothing else.

Fields are in the paper's order, grouped by lifetime. The methods emit the events that describe the
change.
"""

from collections.abc import Callable, Iterable
from math import inf

from msgspec.structs import replace

from raftcore.consensus.extensions.leader_state import LeaderState, rescaled_moment
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.vocabulary.basic_types import (
    CANDIDATE,
    FOLLOWER,
    LEADER,
    Address,
    Index,
    Role,
    ServerId,
    Term,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    ConfigurationChanged,
    Event,
    LeaderRecognized,
    MembershipChangeEnded,
    ProgressChanged,
    QuorumHeard,
    RoleChanged,
    TransferEnded,
    VoteCounted,
    VoteGranted,
)
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Entry, Envelope, Message
from raftcore.vocabulary.persistent_state import HardState, Snapshot
from raftcore.vocabulary.reasons import Reason


class SnapshotTransfer:
    """A snapshot that this follower is receiving in chunks. It is lost in a crash.

    All chunks come from the same term and thus from the same leader: an offset is only meaningful
    in that leader's data (Figure 13).
    """

    def __init__(self, chunk: InstallSnapshot) -> None:
        self.origin = chunk.term, chunk.last_included_index, chunk.last_included_term
        self.data = bytearray()

    def matches(self, chunk: InstallSnapshot) -> bool:
        return self.origin == (chunk.term, chunk.last_included_index, chunk.last_included_term)


class NodeState:
    """One server's state.

    configuration: the latest one in the log. peers: its other members. progress: the followers that
    a leader sends to, including removed ones that have yet to learn it.
    """

    __slots__ = (
        "asked_ms",
        "clock_rate",
        "commit_index",
        "config",
        "configuration",
        "current_term",
        "deadline_ms",
        "draw",
        "events",
        "first_round",
        "heartbeat_ms",
        "id",
        "incoming_snapshot",
        "installed_snapshot",
        "last_applied",
        "leader_heard_ms",
        "leader_id",
        "leader_round",
        "leader_state",
        "lease_ms",
        "log",
        "max_timeout_ms",
        "min_timeout_ms",
        "now_ms",
        "outbox",
        "pre_votes",
        "progress",
        "reads",
        "removed_peers",
        "role",
        "snapshot",
        "synced_index",
        "timeout_range_ms",
        "transfer_target",
        "voted_for",
        "votes",
        "withdrew_pre_vote",
    )

    def __init__(
        self,
        server_id: ServerId,
        bootstrap: Configuration,
        config: Config,
        draw: Callable[[], float],
        saved: HardState,
        snapshot: Snapshot | None = None,
        entries: Iterable[Entry] = (),
    ) -> None:
        """`bootstrap` is the configuration until log or snapshot contain one.

        `draw` returns a random number in [0, 1) for each timeout.
        """
        self.id = server_id
        self.config = config
        self.draw = draw
        self.clock_rate = 1.0
        self._scale_timeouts()

        # persistent state on all servers: saved before responding to RPCs
        self.current_term = saved.current_term
        self.voted_for = saved.voted_for
        self.snapshot = snapshot
        self.log = Log(entries, *log_base(snapshot, bootstrap))

        # volatile state on all servers
        self.role = FOLLOWER
        self.leader_id: ServerId | None = None
        self.leader_heard_ms = -inf
        self.leader_round = 0  # the latest heartbeat round received from this term's leader
        self.commit_index = self.last_applied = self.log.base_index
        self.synced_index: Index = self.log.last_index  # the last entry that is on the disk
        self.incoming_snapshot: SnapshotTransfer | None = None

        # volatile state on candidates and leaders
        self.votes: set[ServerId] = set()
        self.pre_votes: set[ServerId] = set()  # not empty while it asks for pre-votes
        # identifies the attempt in replies, so a change of the clock's rate leaves it alone
        self.asked_ms = 0.0
        self.withdrew_pre_vote = False  # see answer_pre_vote
        self.progress: dict[ServerId, Progress] = {}
        self.leader_state: LeaderState | None = None
        self._reset_step()

    def _reset_step(self) -> None:
        """Set what follows from the log, and the outputs of a step, to their initial values."""
        self.configuration = self.log.configuration
        # receive messages until they know of their removal
        self.removed_peers: tuple[ServerId, ...] = ()
        self.first_round = 0  # the first round received from the current leader
        self.transfer_target: ServerId | None = None  # of a transfer whose result is not known yet
        self.now_ms = 0.0
        self.deadline_ms = 0.0
        self.outbox: list[Envelope] = []
        self.reads: list[ClientRequest] = []  # to be answered now
        self.installed_snapshot: Snapshot | None = None  # for the state machine
        self.events: list[Event] = []

    # ---- configuration (§6)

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

        It is a voter, or an uncommitted configuration has just removed it from the voters.

        A removed voter may hold entries that the remaining voters lack. It then leads without
        counting itself (thesis 4.2.2).
        """
        pending = self.log.configuration_index > self.commit_index
        return self.is_voter or (pending and self.id in self.log.configurations[-2][1].all_voters)

    def adopt_configuration(self) -> None:
        """Use the log's latest configuration.

        A leader keeps sending to removed servers until they know that they are removed.
        """
        before, self.configuration = self.configuration.members, self.log.configuration
        self.emit_configuration()
        if self.role is LEADER:
            for peer in self.peers:
                if peer not in before:
                    self.progress.setdefault(peer, Progress(self.log.last_index + 1))
                    self.emit_progress(peer)
            self.removed_peers = tuple(peer for peer in self.progress if peer not in self.peers)

    def emit_configuration(self) -> None:
        index = self.log.configuration_index
        self.emit(ConfigurationChanged(self.now_ms, self.id, index, self.configuration))

    def drop_removed_peers(self) -> None:
        for peer in self.removed_peers:
            del self.progress[peer]
        self.removed_peers = ()

    @property
    def peers(self) -> tuple[ServerId, ...]:
        return tuple(member for member in self.configuration.members if member != self.id)

    # ---- roles (Figure 4)

    def become_follower(self, term: Term) -> None:
        """Enter a later term as a follower, without a vote yet (§5.1)."""
        self.current_term = term
        self.voted_for = None
        self.leader_round = 0
        self.withdrew_pre_vote = False
        self._set_role(FOLLOWER)

    def become_candidate(self) -> None:
        """Start a new term and vote for itself (§5.2)."""
        self.current_term += 1
        self.leader_round = 0
        self.withdrew_pre_vote = False
        self._set_role(CANDIDATE)
        self.vote_for(self.id)
        self.count_vote(self.id)

    def become_leader(self) -> None:
        """Start to lead: each nextIndex is the last log index + 1, each matchIndex 0 (Figure 2)."""
        self._set_role(LEADER)
        self.progress = {peer: Progress(self.log.last_index + 1) for peer in self.peers}
        self.leader_state = LeaderState(quorum_heard_ms=self.now_ms)
        for peer in self.peers:
            self.emit_progress(peer)
        self._set_leader(self.id)

    def follow(self, leader_id: ServerId, heard_round: int = 0) -> None:
        """Accept a leader and reset the election timer (§5.2).

        The leader is the sender of a current AppendEntries or InstallSnapshot.
        """
        self.leader_heard_ms = self.now_ms
        self.leader_round = max(self.leader_round, heard_round)
        self.pre_votes = set()
        if self.role is not FOLLOWER:
            self._set_role(FOLLOWER)
        if self.leader_id != leader_id:
            self.first_round = heard_round
            self._set_leader(leader_id)
        self.reset_election_timer()

    def step_down(self) -> None:
        """Become a follower in the same term. The vote of this term stays as it is."""
        if self.leader_state and self.leader_state.transfer:
            target = self.leader_state.transfer.target
            self.emit(TransferEnded(self.now_ms, self.id, target, done=False))
            self.leader_state.transfer = None
        self._set_role(FOLLOWER)

    def _set_role(self, role: Role) -> None:
        if self.leader_state:
            self._end_leadership(self.leader_state)
        self.role = role
        self.leader_id = None
        self.votes = set()
        self.pre_votes = set()
        self.progress = {}
        self.removed_peers = ()
        self.emit(RoleChanged(self.now_ms, self.id, role, self.current_term))

    def _end_leadership(self, leader_state: LeaderState) -> None:
        """End a transfer or a membership change, and refuse the reads that wait.

        Their clients then ask another server.
        """
        self.reset_election_timer()  # a leader has none
        self.leader_state = None
        for request in [*leader_state.early_reads, *(read.request for read in leader_state.reads)]:
            self.send(request.client_id, refuse(self, request, Reason.NOT_LEADER))
        if leader_state.transfer:
            self.transfer_target = leader_state.transfer.target
        if leader_state.change:
            why = f"{self.id} is no longer the leader; ask the new one"
            self.emit(MembershipChangeEnded(self.now_ms, self.id, why))

    def _set_leader(self, leader_id: ServerId) -> None:
        self.leader_id = leader_id
        self.emit(LeaderRecognized(self.now_ms, self.id, leader_id, self.current_term))
        self.emit_transfer_result()

    def emit_transfer_result(self) -> None:
        """Once the next leader is known, emit how this server's transfer ended."""
        if self.transfer_target and self.leader_id:
            done = self.leader_id == self.transfer_target
            self.emit(TransferEnded(self.now_ms, self.id, self.transfer_target, done=done))
            self.transfer_target = None

    # ---- votes, commit and time

    def vote_for(self, candidate_id: ServerId) -> None:
        """Vote for a candidate in this term, and reset the election timer (§5.2)."""
        self.voted_for = candidate_id
        self.reset_election_timer()
        self.emit(VoteGranted(self.now_ms, self.id, candidate_id, self.current_term))

    def count_vote(self, voter_id: ServerId) -> None:
        """Add a vote. Votes are a set, so a repeated reply counts once."""
        if voter_id not in self.votes:
            self.votes.add(voter_id)
            self.emit(VoteCounted(self.now_ms, self.id, voter_id, self.current_term))

    def commit_to(self, index: Index) -> None:
        """Raise the commit index. It never decreases."""
        self.commit_index = max(self.commit_index, index)

    def reset_election_timer(self) -> None:
        """Start a new election timeout of random length (§5.2)."""
        self.deadline_ms = self.now_ms + self.min_timeout_ms + self.timeout_range_ms * self.draw()

    def set_election_timer(self, remaining_ms: float, now_ms: float) -> None:
        """Let the election timeout end after this time, as if the clock had jumped.

        Then the leader may have been heard longer ago, too.
        """
        self.deadline_ms = now_ms + remaining_ms
        self.leader_heard_ms = min(self.leader_heard_ms, self.deadline_ms - self.min_timeout_ms)

    def set_clock_rate(self, rate: float, now_ms: float) -> None:
        """From `now_ms` on, let this clock count `rate` milliseconds for each simulated one.

        Elapsed and remaining time by this server's own clock do not change, so every stored time is
        converted. Leases depend on all of them (thesis 6.4.1).
        """
        self._rescale_times(now_ms, self.clock_rate / rate)
        self.clock_rate = rate
        self._scale_timeouts()

    def set_config(self, config: Config, now_ms: float) -> None:
        """Use other timeouts from `now_ms` on.

        All timers start again, and a leader sends a heartbeat at once, as after its election.

        Elapsed times count as the same share of the shortest election timeout as before. If all
        servers change at once, votes are refused at least until a lease ends, as before
        (thesis 6.4.1).
        """
        factor = config.election_timeout_ms[0] / self.config.election_timeout_ms[0]
        self._rescale_times(now_ms, factor)
        self.now_ms, self.config = now_ms, config
        self._scale_timeouts()
        if self.leader_state is None:
            self.reset_election_timer()
            return
        # a heartbeat one interval later could arrive after a follower's new timeout
        self.deadline_ms = now_ms
        self.leader_state.check_quorum_from_ms = now_ms + self.max_timeout_ms
        if change := self.leader_state.change:  # the round of catching up begins again
            change.target_index, change.began_ms = self.log.last_index, now_ms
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
            heard_ms, until_ms = self.leader_state.quorum_heard_ms, self.leader_state.lease_until_ms
            if until_ms > -inf:
                self.emit(QuorumHeard(now_ms, self.id, heard_ms, until_ms))

    def _scale_timeouts(self) -> None:
        """Convert the configured durations into simulated time."""
        shortest, longest = self.config.election_timeout_ms
        self.min_timeout_ms = self.scaled_ms(shortest)
        self.timeout_range_ms = self.scaled_ms(longest - shortest)
        self.heartbeat_ms = self.scaled_ms(self.config.heartbeat_ms)
        self.max_timeout_ms = self.scaled_ms(longest)
        # voters' clocks may run faster (thesis 6.4.1)
        self.lease_ms = self.scaled_ms(shortest / (1 + self.config.max_clock_drift))

    def scaled_ms(self, duration_ms: float) -> float:
        """How long a duration by this server's clock lasts in simulated time."""
        return duration_ms / self.clock_rate

    # ---- output of a step

    def send(self, target: Address, message: Message) -> None:
        self.outbox.append((target, message))

    def emit(self, event: Event) -> None:
        self.events.append(event)

    def emit_progress(self, follower: ServerId) -> None:
        """Emit what this leader now knows of a follower."""
        it = self.progress[follower]
        self.emit(
            ProgressChanged(self.now_ms, self.id, follower, it.next_index, it.match_index, it.state)
        )


def refuse(
    me: NodeState, request: ClientRequest, reason: Reason, leader_id: ServerId | None = None
) -> ClientReply:
    """The reply to a request that is not carried out. `leader_id`: whom to ask instead (§8)."""
    client, number = request.client_id, request.sequence_num
    return ClientReply(client, number, me.id, ok=False, leader_id=leader_id, reason=reason)


def log_base(
    snapshot: Snapshot | None, bootstrap: Configuration
) -> tuple[Index, Term, Configuration]:
    """The index and term before the first entry of the log, and the configuration there."""
    if snapshot is None:
        return 0, 0, bootstrap
    return snapshot.last_included_index, snapshot.last_included_term, snapshot.configuration
