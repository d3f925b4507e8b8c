"""Bugs in linearizable reads without log entries (thesis ch. 6).

Most of them let a leader answer a read although it was deposed, or although it does not know
the latest commit index.

A leader numbers its heartbeats in "rounds", and answers a read once a majority has replied to a
round that was sent after the read arrived. With a lease, it answers at once.

Each bug has wrong rules, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from math import inf

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus import election, replication
from raftcore.consensus.extensions import reads, stickiness, transfer
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.server import Server
from raftcore.staging import MANUAL_ELECTIONS, elect, settle
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.extension_messages import PreVote, TimeoutNow
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVote,
)
from raftcore.vocabulary.reasons import Reason

SELDOM_HEARTBEATS = replace(MANUAL_ELECTIONS, heartbeat_ms=500.0)
WITH_LEASES = replace(
    MANUAL_ELECTIONS,
    election_timeout_ms=(1_000.0, 20_000.0),
    leader_guard=True,
    reads=ReadMode.LEASE,
    max_clock_drift=0.5,
)

# ---- wrong rules


def read_before_first_commit(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Answer a read after a heartbeat round, without waiting for a commit."""
    is_stale_read = isinstance(request.command, Get) and request.command.mode is ReadMode.STALE
    if me.leader_state is None or is_stale_read or reads.has_committed_in_its_term(me):
        return reads.answer_read(me, request)
    # wrong: before it commits an entry of its term, a leader does not know the commit index
    reads.await_round(me, me.leader_state, request)
    return None


def reuse_round_number(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Let a read wait for the latest heartbeat round, even if it was sent earlier."""
    if me.leader_state and me.leader_state.round:
        # wrong: replies to a round from before the read prove nothing for it
        me.leader_state.round_is_sent = False
    return reads.answer_read(me, request)


def keep_lease_during_transfer(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Answer under the lease, even during a transfer."""
    if me.leader_state:
        # wrong: the target of a transfer can be elected despite the lease
        me.leader_state.transferred = False
    return reads.answer_read(me, request)


def ignore_clock_drift(me: NodeState, request: ClientRequest) -> ClientReply | None:
    """Answer under a lease that lasts for one election timeout by the leader's own clock."""
    leader_state = me.leader_state
    if leader_state:
        reads.confirm_rounds(me, leader_state)
        has_had_lease = leader_state.lease_until_ms > -inf
        if has_had_lease:
            # wrong: the clocks of the voters may be faster
            leader_state.lease_until_ms = leader_state.quorum_heard_ms + me.min_timeout_ms
    return reads.answer_read(me, request)


def start_lease_at_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    """Start the lease when a majority has replied."""
    before_ms = me.leader_state.quorum_heard_ms if me.leader_state else me.now_ms
    replication.handle_append_entries_reply(me, reply)
    if me.leader_state:
        reads.confirm_rounds(me, me.leader_state)
        if me.leader_state.quorum_heard_ms > before_ms:
            # wrong: followers count from when they received the heartbeat
            me.leader_state.lease_until_ms = me.now_ms + me.lease_ms


def hear_leader_in_same_term_only(me: NodeState, request: RequestVote | PreVote) -> bool:
    """Whether this server hears from a leader, and therefore does not enter a later term."""
    is_in_request_term = isinstance(request, RequestVote) and request.term == me.current_term
    # wrong: another message may have raised the term while the lease still holds
    return not is_in_request_term and stickiness.hears_leader(me, request)


def obey_any_timeout_now(me: NodeState, request: TimeoutNow) -> bool:
    """Campaign after every TimeoutNow."""
    # With these values in the request, the correct rule takes it for an up-to-date one.
    current_fields = {
        "term": me.current_term,
        "leader_id": me.leader_id,
        "round": me.leader_round,
        "answered": me.first_round,
    }
    # wrong: the transfer may have been given up
    return transfer.answer_timeout_now(me, replace(request, **current_fields))


def refuse_with_round(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Answer as in Figure 2, and repeat the round of the request."""
    reply = replication.answer_append_entries(me, request)
    # wrong: a stale request's round number means a different round in the reply's later term
    return replace(reply, round=request.round)


def count_stale_refusals(me: NodeState, reply: AppendEntriesReply) -> None:
    """Count every reply that arrives in the leader's term."""
    # wrong: a STALE_TERM refusal answers a message of an earlier term, so it must not count
    reason = None if reply.reason is Reason.STALE_TERM else reply.reason
    replication.handle_append_entries_reply(me, replace(reply, reason=reason))


class KeepsDeadline(Server):
    """A server that adapts its leases to a new clock rate, but not its running election timer."""

    def set_clock_rate(self, rate: float) -> None:
        """Change the rate from the next deadline on."""
        deadline_ms = self.node.state.deadline_ms
        super().set_clock_rate(rate)
        if self._is_started:
            # wrong: the timeout is measured by this server's clock
            self.node.state.deadline_ms = self._deadline_ms = deadline_ms
            self._schedule()


FEW_ROUNDS = 5
"""The number of unanswered rounds that ForgetsOldestRounds remembers."""


class ForgetsOldestRounds(LeaderState):
    """Leader state with a short list of unanswered rounds."""

    def remember_round(self, now_ms: float) -> None:
        """Remember when the latest round was sent."""
        if len(self.sent) == FEW_ROUNDS:
            # wrong: with more rounds than this in flight, no remembered round is ever answered
            self.sent.popleft()
        self.sent.append((self.round, now_ms))


def start_leading_with_short_list(me: NodeState) -> None:
    """Become leader, with a state that remembers only a few heartbeat rounds."""
    election.start_leading(me)
    me.leader_state = ForgetsOldestRounds(quorum_heard_ms=me.now_ms)


# ---- triggers


def read_from_new_leader(cluster: Cluster) -> None:
    """C1 learns from S1 that x is 2, and S1 crashes.

    Its successor S2 has that entry, but does not know that it is committed.
    """
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C1")
    settle(cluster)
    cluster.submit("SET x 2", client="C1")
    cluster.run_for(45)
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.cut("S2", "S3")
    cluster.run_for(15)
    cluster.mend("S2", "S3")
    cluster.submit("GET x", client="C2", through="S2")
    cluster.run_for(1_000)


def delay_heartbeat_replies(cluster: Cluster) -> None:
    """S1 receives replies to its last round long after S2 was elected and has set x to 2."""
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(900)
    for name in ("S2", "S3"):
        cluster.set_link(name, "S1", delay_ms=(400, 400))
    cluster.run_for(110)
    cluster.set_link("S1", "S2", up=False)
    cluster.set_link("S1", "S3", up=False)
    elect(cluster, "S2")
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(1_000)


def set_x_to_2(cluster: Cluster) -> None:
    """Set x to 2 through S2, and wait for the reply."""
    cluster.submit("SET x 2", client="C2", through="S2")
    cluster.run_for(80)


def read_after_a_transfer(cluster: Cluster) -> None:
    """S1 transfers leadership to S2, receives no more messages, and answers a read."""
    lead_with_lease(cluster)
    cluster.transfer_leadership("S2")
    for name in ("S2", "S3"):
        cluster.set_link(name, "S1", up=False)
    cluster.run_for(50)
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(100)


def lead_with_lease(cluster: Cluster) -> None:
    """S1 leads and x is 1. All servers have waited for an election timeout since their start."""
    cluster.run_for(1_000)
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C1")
    settle(cluster)


def read_by_a_slow_clock(cluster: Cluster) -> None:
    """S1's clock is slower than the others, which rightly elect S2 after one election timeout."""
    cluster.set_clock_rate("S1", 0.67)
    lead_with_lease(cluster)
    cluster.isolate("S1")
    cluster.run_for(1_020)
    elect(cluster, "S2")
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(100)


def read_after_late_answers(cluster: Cluster) -> None:
    """S1 receives replies late, and its own messages are lost.

    S2 is elected while S1 relies on its lease.
    """
    lead_with_lease(cluster)
    for name in ("S2", "S3"):
        cluster.set_link(name, "S1", delay_ms=(800, 800))
    cluster.run_for(900)
    for name in ("S2", "S3"):
        cluster.set_link("S1", name, up=False)
    cluster.run_for(1_010)
    elect(cluster, "S2")
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(100)


def learn_term_from_late_reply(cluster: Cluster) -> None:
    """S2 has granted S3 a pre-vote and hears S1 again.

    Then a late reply of S3 raises S2's term to 2, and S3 asks for its vote.
    """
    lead_with_lease(cluster)
    cluster.isolate("S1")
    cluster.run_for(1_010)
    cluster.time_out("S3")
    cluster.run_for(15)
    cluster.set_link("S3", "S2", delay_ms=(300, 300))
    cluster.run_for(6)
    cluster.set_link("S3", "S2", delay_ms=(150, 150))
    cluster.time_out("S2")
    cluster.mend("S1", "S2")
    cluster.run_for(150)
    cluster.isolate("S1")
    cluster.set_link("S3", "S2", delay_ms=(10, 10))
    cluster.run_for(170)
    cluster.submit("SET x 2", client="C2", through="S3")
    cluster.run_for(80)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(100)


def delay_timeout_now_by_one_term(cluster: Cluster) -> None:
    """S1 sends TimeoutNow to S2 and crashes.

    The TimeoutNow arrives when S3 leads with a lease, and S2 is elected.
    """
    lead_with_lease(cluster)
    cluster.set_link("S1", "S2", delay_ms=(2_000, 2_000))
    cluster.transfer_leadership("S2")
    cluster.run_for(5)
    cluster.crash("S1")
    cluster.run_for(1_015)
    elect(cluster, "S3")
    cluster.restart("S1")
    cluster.run_for(930)
    for name in ("S1", "S2"):
        cluster.set_link(name, "S3", up=False)
    cluster.set_link("S1", "S2", delay_ms=(10, 10))
    cluster.run_for(70)
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S3")
    cluster.run_for(100)


def refuse_after_reelection(cluster: Cluster) -> None:
    """A heartbeat of S1 reaches S2 after S2 has led and S1 leads again.

    S2 refuses the heartbeat, and is then elected while S1 is isolated.
    """
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(1_000)
    cluster.set_link("S1", "S2", delay_ms=(400, 400))
    cluster.run_for(110)
    cluster.set_link("S1", "S2", delay_ms=(10, 10))
    elect(cluster, "S2")
    settle(cluster)
    elect(cluster, "S1")
    cluster.run_for(200)
    cluster.set_link("S1", "S2", up=False)
    cluster.set_link("S1", "S3", up=False)
    cluster.set_link("S2", "S1", up=False)
    cluster.set_link("S3", "S1", up=False)
    elect(cluster, "S2")
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(1_000)


def change_clock_rate_during_timeout(cluster: Cluster) -> None:
    """S2's timeout starts on a fast clock.

    Then its clock becomes normal, and S1's slow. S2 campaigns while S1 relies on its lease.
    """
    lead_with_lease(cluster)
    cluster.set_clock_rate("S2", 1.5)
    cluster.cut("S1", "S3")
    cluster.run_for(1_200)
    cluster.isolate("S1")
    cluster.set_clock_rate("S2", 1)
    cluster.set_clock_rate("S1", 0.67)
    cluster.run_for(750)
    set_x_to_2(cluster)
    cluster.submit("GET x", client="C3", through="S1")
    cluster.run_for(100)


def exceed_remembered_rounds(cluster: Cluster) -> None:
    """Twenty clients read in turn, so that ten heartbeat rounds are in flight at once."""
    elect(cluster, "S1")
    settle(cluster)
    for _ in range(15):
        for number in range(1, 21):
            cluster.submit(Get("x", ReadMode.READ_INDEX), client=f"C{number}", through="S1")
            cluster.run_for(2)


READS = (
    PlantedBug(
        number="25",
        name="Read before the first commit",
        description="A new leader answers reads before it has committed an entry of its own term.",
        property="Linearizability",
        violates_first=("Client Integrity",),
        seen_in="etcd#7331",
        rules=Rules(answer_read=read_before_first_commit),
        trigger=read_from_new_leader,
    ),
    PlantedBug(
        number="26",
        name="Heartbeat round reused",
        description=(
            "A read accepts replies to a heartbeat round that was sent before the read arrived."
        ),
        property="Linearizability",
        violates_first=("Client Integrity",),
        seen_in="etcd#20418",
        rules=Rules(answer_read=reuse_round_number),
        trigger=delay_heartbeat_replies,
        config=SELDOM_HEARTBEATS,
    ),
    PlantedBug(
        number="27a",
        name="Lease kept during a transfer",
        description="A leader still relies on its lease after it has sent TimeoutNow.",
        property="Linearizability",
        violates_first=("Lease Excludes Election", "Client Integrity"),
        seen_in="raft-rs#234",
        rules=Rules(answer_read=keep_lease_during_transfer),
        trigger=read_after_a_transfer,
        config=WITH_LEASES,
    ),
    PlantedBug(
        number="27b",
        name="Lease without clock drift",
        description=(
            "A leader's lease lasts for one election timeout by its own clock, "
            "which may be slower than the others."
        ),
        property="Linearizability",
        violates_first=("Deadlines In Bounds", "Client Integrity"),
        seen_in="etcd#12704",
        rules=Rules(answer_read=ignore_clock_drift),
        trigger=read_by_a_slow_clock,
        config=WITH_LEASES,
    ),
    PlantedBug(
        number="27c",
        name="Leader guard ends with the term",
        description=(
            "A server that has entered a later term votes in it, although it has just heard from "
            "the leader of the earlier term."
        ),
        property="Linearizability",
        violates_first=("Lease Excludes Election", "Client Integrity"),
        seen_in="this project",
        rules=Rules(hears_leader=hear_leader_in_same_term_only),
        trigger=learn_term_from_late_reply,
        config=replace(WITH_LEASES, pre_vote=True),
    ),
    PlantedBug(
        number="27d",
        name="Lease starts with the replies",
        description=(
            "A leader's lease starts when a majority has replied, "
            "not when the heartbeats were sent."
        ),
        property="Linearizability",
        violates_first=("Deadlines In Bounds", "Client Integrity"),
        seen_in="sofa-jraft#34",
        rules=Rules(handle_append_entries_reply=start_lease_at_reply),
        trigger=read_after_late_answers,
        config=WITH_LEASES,
    ),
    PlantedBug(
        number="28",
        name="Stale TimeoutNow obeyed",
        description=(
            "A server obeys a TimeoutNow of an earlier term, or of a transfer that was abandoned."
        ),
        property="Linearizability",
        violates_first=("Lease Excludes Election", "Client Integrity"),
        seen_in="openraft#2088",
        rules=Rules(answer_timeout_now=obey_any_timeout_now),
        trigger=delay_timeout_now_by_one_term,
        config=WITH_LEASES,
    ),
    PlantedBug(
        number="31",
        name="Old refusal counted in a new term",
        description=(
            "A refusal of a stale term carries the round of the old message, "
            "and counts when its sender leads again."
        ),
        property="Linearizability",
        violates_first=("Rounds In Order", "Client Integrity"),
        seen_in="this project",
        rules=Rules(
            answer_append_entries=refuse_with_round,
            handle_append_entries_reply=count_stale_refusals,
        ),
        trigger=refuse_after_reelection,
    ),
    PlantedBug(
        number="38",
        name="Election timeout ignores clock changes",
        description=(
            "A running election timeout does not change with the clock rate, but leases do."
        ),
        property="Linearizability",
        violates_first=("Deadlines In Bounds", "Lease Excludes Election", "Client Integrity"),
        seen_in="this project",
        rules=Rulebook(server=KeepsDeadline),
        trigger=change_clock_rate_during_timeout,
        config=replace(WITH_LEASES, election_timeout_ms=(1_000.0, 1_100.0), pre_vote=True),
    ),
    PlantedBug(
        number="39",
        name="Oldest heartbeat rounds forgotten",
        description=(
            "A leader remembers a limited number of heartbeat rounds, "
            "and forgets the oldest unanswered ones."
        ),
        property="Convergence",
        violates_first=("Monotonic Rounds",),
        seen_in="this project",
        rules=Rules(start_leading=start_leading_with_short_list),
        trigger=exceed_remembered_rounds,
        config=replace(MANUAL_ELECTIONS, check_quorum=True, election_timeout_ms=(300.0, 400.0)),
    ),
)
