"""Bugs in elections (§5.2, §5.4.1).

Each bug has wrong rules, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus import election, replication
from raftcore.consensus.extensions import pre_vote
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.staging import MANUAL_ELECTIONS, elect, settle
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, ServerId
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.quorum import majority

DUPLICATE_SUFFIX = "00"
"""Votes are a set, so a duplicate is stored under the voter's name with this suffix."""

# ---- wrong rules


def clear_vote_on_step_down(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Answer AppendEntries, and forget the vote when stepping down."""
    was_candidate = me.role is CANDIDATE
    reply = replication.answer_append_entries(me, request)
    if was_candidate and me.role is FOLLOWER and request.term == me.current_term:
        me.voted_for = None  # wrong: it has already voted in this term
    return reply


def count_vote_messages(me: NodeState, reply: RequestVoteReply) -> None:
    """Count every granted vote that arrives."""
    if reply.voter_id in me.votes and reply.vote_granted and reply.term == me.current_term:
        # wrong: a duplicated message is not a second voter
        me.votes.add(reply.voter_id + DUPLICATE_SUFFIX)
    election.handle_request_vote_reply(me, reply)


def has_enough_votes(configuration: Configuration, agreeing: AbstractSet[ServerId]) -> bool:
    """Whether the number of votes from voters, with duplicates, is a majority."""
    senders = [name.removesuffix(DUPLICATE_SUFFIX) for name in agreeing]
    return bool(configuration.voter_groups) and all(
        sum(sender in voters for sender in senders) >= majority(len(voters))
        for voters in configuration.voter_groups
    )


def count_any_vote(me: NodeState, reply: RequestVoteReply) -> None:
    """Count a granted vote of any term."""
    if me.role is CANDIDATE and reply.vote_granted:
        me.count_vote(reply.voter_id)  # wrong: only votes of the current term count


def prefer_longer_log(me: NodeState, request: RequestVote) -> RequestVoteReply:
    """Compare the lengths of the logs, and their last terms only where the lengths are equal."""
    if request.last_log_index != me.log.last_index:
        # With the last terms made equal, the correct rule compares only the lengths.
        # wrong: the last term decides before the length
        request = replace(request, last_log_term=me.log.last_term)
    return election.answer_request_vote(me, request)


def never_hear_leader(me: NodeState, request: RequestVote | PreVote) -> bool:
    """Whether this server hears from a leader, and therefore does not vote."""
    return False  # wrong: a removed server hears from no leader and campaigns forever


def ignore_earlier_pre_votes(me: NodeState, request: PreVote) -> PreVoteReply | None:
    """Answer a pre-vote, but not one of an earlier term."""
    if request.next_term <= me.current_term:
        return None  # wrong: the sender must learn of the later term, or it asks forever
    return pre_vote.answer_pre_vote(me, request)


# ---- triggers


def delay_request_until_step_down(cluster: Cluster) -> None:
    """S1, S2 and S3 campaign in term 1, S2 wins, and S1 steps down.

    Then S3's RequestVote reaches S1.
    """
    for first, second in (
        ("S1", "S4"),
        ("S1", "S5"),
        ("S2", "S1"),
        ("S3", "S2"),
        ("S3", "S4"),
        ("S3", "S5"),
    ):
        cluster.cut(first, second)
    cluster.set_link("S3", "S1", delay_ms=(300, 300))
    for name in ("S1", "S2", "S3"):
        cluster.time_out(name)
    cluster.run_for(60)
    cluster.set_link("S2", "S1", up=True)
    cluster.run_for(300)


def duplicate_one_grant(cluster: Cluster) -> None:
    """S1 has two of five votes, and receives S3's twice. S2 has the other three votes."""
    cluster.partition({"S1", "S3"}, {"S2", "S4", "S5"})
    cluster.set_link("S3", "S1", duplication=1.0)
    cluster.time_out("S1")
    cluster.time_out("S2")
    settle(cluster)


def delay_grant_by_one_term(cluster: Cluster) -> None:
    """S2 votes for S1 in term 1, and for S3 in term 2.

    The first vote arrives when S1 is a candidate of term 2 too.
    """
    cluster.isolate("S3")
    cluster.set_link("S2", "S1", delay_ms=(300, 300))
    cluster.time_out("S1")
    cluster.time_out("S3")
    cluster.run_for(20)
    cluster.cut("S1", "S2")
    cluster.mend("S2", "S3")
    cluster.time_out("S1")
    cluster.time_out("S3")
    cluster.run_for(60)
    cluster.set_link("S2", "S1", up=True)
    settle(cluster)


def grow_log_in_old_term(cluster: Cluster) -> None:
    """S1 has many entries of term 1 that no other server has.

    S2 and S3 have committed an entry of term 2. Then S2 crashes, and S1 campaigns.
    """
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S1")
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x mine", client=client, through="S1")
    settle(cluster)
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.submit("SET x 1", client="C4", through="S2")
    settle(cluster)
    cluster.heal()
    cluster.crash("S2")
    cluster.restart("S1")
    elect(cluster, "S1")
    settle(cluster)


def disrupt_by_removed_server(cluster: Cluster) -> None:
    """S4 is removed while it is isolated. Its clock is fast, so it campaigns again and again."""
    cluster.run_for(3_000)
    cluster.isolate("S4")
    cluster.remove_server("S4")
    settle(cluster)
    cluster.set_clock_rate("S4", 50)
    cluster.heal()
    cluster.run_for(30_000)


def leave_longer_log_one_term_behind(cluster: Cluster) -> None:
    """S3 enters a later term, but its messages are lost.

    Then the leader crashes, after it has replicated one more entry to S2.
    """
    cluster.time_out("S1")
    settle(cluster)
    cluster.isolate("S3")
    cluster.set_link("S1", "S3", up=True)
    cluster.transfer_leadership("S3")
    cluster.run_for(15)
    cluster.isolate("S3")
    cluster.run_for(2_000)
    cluster.submit("SET x 1", through="S1")
    settle(cluster)
    cluster.crash("S1")
    cluster.heal()
    cluster.run_for(20_000)


ELECTIONS = (
    PlantedBug(
        number="3",
        name="Vote cleared when stepping down",
        description=(
            "A candidate that steps down within its term forgets that it has voted for itself."
        ),
        property="Vote Once",
        seen_in="akka-raft#56, CCF PR#8094",
        rules=Rules(answer_append_entries=clear_vote_on_step_down),
        trigger=delay_request_until_step_down,
        size=5,
    ),
    PlantedBug(
        number="9",
        name="Vote messages counted, not voters",
        description=(
            "A candidate counts vote messages instead of voters, so that a duplicate counts twice."
        ),
        property="Election Safety",
        violates_first=("Elected by Majority",),
        seen_in="akka-raft#45",
        rules=Rules(handle_request_vote_reply=count_vote_messages, is_quorum=has_enough_votes),
        trigger=duplicate_one_grant,
        size=5,
    ),
    PlantedBug(
        number="10",
        name="Votes of any term counted",
        description="A candidate does not check the term of a vote.",
        property="Election Safety",
        violates_first=("Elected by Majority",),
        seen_in="akka-raft#46",
        rules=Rules(handle_request_vote_reply=count_any_vote),
        trigger=delay_grant_by_one_term,
    ),
    PlantedBug(
        number="11",
        name="Longer log wins",
        description="A voter compares the lengths of two logs before it compares their last terms.",
        property="Leader Completeness",
        seen_in="liferaft#10",
        rules=Rules(answer_request_vote=prefer_longer_log),
        trigger=grow_log_in_old_term,
    ),
    PlantedBug(
        number="23",
        name="No leader guard",
        description="A server votes for candidates even while it is hearing from a leader.",
        property="Convergence",
        violates_first=("Lease Excludes Election",),
        seen_in="logcabin#56",
        rules=Rules(hears_leader=never_hear_leader),
        trigger=disrupt_by_removed_server,
        size=4,
        config=replace(MANUAL_ELECTIONS, leader_guard=True, election_timeout_ms=(1_000.0, 2_000.0)),
    ),
    PlantedBug(
        number="24",
        name="Pre-vote of an earlier term ignored",
        description="A server does not answer a pre-vote of an earlier term.",
        property="Convergence",
        violates_first=("Answered",),
        seen_in="etcd#8243, #8501",
        rules=Rules(answer_pre_vote=ignore_earlier_pre_votes),
        trigger=leave_longer_log_one_term_behind,
        config=replace(MANUAL_ELECTIONS, pre_vote=True, election_timeout_ms=(1_000.0, 2_000.0)),
    ),
)
