"""Exercise rules with nothing that Figure 2 does not have work in a cluster with all extensions."""

from collections.abc import Callable
from typing import Any

import pytest
from helpers.answers import answer_to
from helpers.figure_2_rules import start_election
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, Rules
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import replication
from raftcore.consensus.state import NodeState
from raftcore.fuzz.runner import run_seed
from raftcore.vocabulary.basic_types import FOLLOWER
from raftcore.vocabulary.events import SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason


def answer_request_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if request.term < me.current_term:
        return RequestVoteReply(me.current_term, me.id, False)
    up_to_date = (request.last_log_term, request.last_log_index) >= (
        me.log.last_term,
        me.log.last_index,
    )
    if me.voted_for in (None, request.candidate_id) and up_to_date:
        me.voted_for = request.candidate_id
        me.reset_election_timer()
        return RequestVoteReply(me.current_term, me.id, True)
    return RequestVoteReply(me.current_term, me.id, False)


def answer_append_entries(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    if request.term < me.current_term:
        return AppendEntriesReply(me.current_term, me.id, False)
    me.role = FOLLOWER
    me.leader_id = request.leader_id
    me.reset_election_timer()
    if not me.log.has(request.prev_log_index, request.prev_log_term):
        return AppendEntriesReply(me.current_term, me.id, False)
    last_new_index = me.log.merge(request.prev_log_index, request.entries)
    if request.leader_commit > me.commit_index:
        me.commit_index = max(me.commit_index, min(request.leader_commit, last_new_index))
    return AppendEntriesReply(me.current_term, me.id, True)


def handle_append_entries_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    follower = me.progress.get(reply.follower_id)
    if follower is None or reply.term != me.current_term:
        return
    if reply.success:
        follower.match_index = max(follower.match_index, reply.match_index)
        follower.next_index = max(follower.next_index, reply.match_index + 1)
    else:
        follower.next_index = max(follower.match_index + 1, follower.next_index - 1)


RULES: dict[str, Callable[..., Any]] = {
    "start_election": start_election,
    "answer_request_vote": answer_request_vote,
    "answer_append_entries": answer_append_entries,
    "handle_append_entries_reply": handle_append_entries_reply,
}


@pytest.mark.slow
@pytest.mark.parametrize("seed", [2, 3, 4])
def test_a_cluster_with_these_rules_is_correct(seed: int) -> None:
    assert run_seed(seed, Rules(**RULES)).failure is None


def test_messages_need_only_what_the_paper_and_the_thesis_give_them() -> None:
    """Heartbeats confirm the leader, a transfer succeeds, and pre-votes count."""
    cluster = Cluster(3, rules=Rules(**RULES), config=PRODUCTION)
    leader = cluster.run_until_elected()
    assert cluster.client("C1").set("x", 1)
    cluster.run_for(1_000)
    assert (cluster.leader, cluster.totals.term) == (leader, 1)
    target = next(name for name in cluster.server_ids if name != leader)
    cluster.transfer_leadership(target)
    cluster.run_for(100)
    assert (cluster.leader, cluster.totals.term) == (target, 2)
    cluster.crash(target)
    assert cluster.run_until_elected() != target
    assert cluster.recording.pre_votes["from_ms"].iloc[-1] > 1_000
    assert cluster.violations == ()


def with_outdated_follower(rules: Rules) -> Cluster:
    """A second ago, a follower has restarted that needs a snapshot."""
    cluster = Cluster(3, config=Config(snapshot_every=10), rules=rules)
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(follower)
    for number in range(40):
        cluster.client("C1").set("x", number)
    cluster.restart(follower)
    cluster.run_for(1_000)
    return cluster


def answer_install_snapshot(me: NodeState, request: InstallSnapshot) -> InstallSnapshotReply:
    """Figure 13 for a snapshot in one chunk."""
    if request.term < me.current_term:
        return InstallSnapshotReply(me.current_term, me.id, 0, 0, installed=False)
    me.follow(request.leader_id)
    index, term = request.last_included_index, request.last_included_term
    if index > me.commit_index:
        me.log.reset(index, term, request.configuration)
        me.synced_index = 0
        me.snapshot = me.installed_snapshot = Snapshot(
            index, term, request.configuration, request.data
        )
        me.commit_index = me.last_applied = index
    return InstallSnapshotReply(me.current_term, me.id, index, 0, installed=True)


def test_a_follower_continues_with_entries_after_a_snapshot() -> None:
    cluster = with_outdated_follower(Rules(answer_install_snapshot=answer_install_snapshot))
    assert cluster.client("C1").set("x", 40)
    cluster.run_for(200)
    assert {server.encoded_store["x"] for server in cluster.view.servers.values()} == {"40"}
    assert sum(isinstance(event, SnapshotInstalled) for event in cluster.trace) == 1


def test_a_leader_that_refuses_what_it_appends_is_found() -> None:
    def append_and_refuse(me: NodeState, request: ClientRequest) -> ClientReply | None:
        refusal = ClientReply(
            request.client_id, request.sequence_num, me.id, ok=False, leader_id=me.leader_id
        )
        return replication.answer_client_request(me, request) or refusal

    cluster = Cluster(3, rules=Rules(answer_client_request=append_and_refuse))
    assert not answer_to(cluster, "SET x 1").ok
    assert [violation.property for violation in cluster.violations] == ["Client Integrity"]


def test_a_server_asks_its_own_rule_whether_it_hears_a_leader_before_a_pre_vote() -> None:
    cluster = Cluster(
        3,
        config=replace(PRODUCTION, heartbeat_ms=140),
        rules=Rules(hears_leader=lambda _me, _request: False),
    )
    leader = cluster.run_until_elected()
    cluster.run_for(40)
    cluster.time_out(next(name for name in cluster.server_ids if name != leader))
    assert cluster.run_until_elected(90) != leader, "the next heartbeat comes later"


def test_late_pre_votes_start_no_further_election() -> None:
    cluster = Cluster(5, rules=Rules(start_election=start_election), config=PRODUCTION)
    cluster.run_until_elected()
    assert cluster.recording.elections["term"].tolist() == [1]


def test_entries_in_flight_are_not_sent_again() -> None:
    sent = []
    for rules in (Rules(), Rules(handle_append_entries_reply=handle_append_entries_reply)):
        cluster = Cluster(5, rules=rules)
        cluster.run_until_elected()
        for number in range(20):
            cluster.submit("SET x 1", client=f"C{number + 1}")
            cluster.run_for(5)
        sent.append(len(cluster.recording.messages))
    assert sent[0] == sent[1]


def skip_conflicting_term(me: NodeState, reply: AppendEntriesReply) -> None:
    """The optimization at the end of §5.3."""
    if reply.follower_id not in me.progress or reply.term != me.current_term:
        return
    follower = me.progress[reply.follower_id]
    if reply.success:
        handle_append_entries_reply(me, reply)
        return
    of_term = [
        index
        for index in range(1, me.log.last_index + 1)
        if me.log.term_at(index) == reply.conflict_term
    ]
    hint = of_term[-1] + 1 if of_term else reply.conflict_index
    follower.next_index = max(follower.match_index + 1, hint)


def test_a_leader_continues_after_a_refusal_from_an_earlier_term() -> None:
    """Its sender leads again when it arrives, so the terms are equal."""
    cluster = Cluster(
        3, config=FIGURE_2, rules=Rules(handle_append_entries_reply=skip_conflicting_term)
    )
    cluster.time_out("S1")
    cluster.run_for(100)
    run_until_view(
        cluster,
        lambda view: (
            "S3"
            in [
                message.target
                for message in view.messages.values()
                if isinstance(message.message, AppendEntries)
            ]
        ),
    )
    late = next(
        number
        for number, message in cluster.view.messages.items()
        if isinstance(message.message, AppendEntries) and message.target == "S3"
    )
    cluster.hold_message(late)
    for server in ("S2", "S1"):
        cluster.time_out(server)
        cluster.run_for(100)
    cluster.release_message(late)
    cluster.run_for(100)
    assert cluster.client("C1").set("x", 1)


def decrement_and_retry(me: NodeState, reply: AppendEntriesReply) -> None:
    handle_append_entries_reply(me, reply)
    if not reply.success and reply.term == me.current_term and reply.follower_id in me.progress:
        replication.start_append_entries(me, reply.follower_id)


def test_a_retry_after_a_refusal_from_an_earlier_term_leaves_nothing_old_in_flight() -> None:
    assert run_seed(32, Rules(handle_append_entries_reply=decrement_and_retry)).failure is None


def test_a_refused_vote_has_its_reason() -> None:
    cluster = Cluster(
        3,
        config=FIGURE_2,
        logs={"S2": "1 1", "S3": "1 1"},
        rules=Rules(answer_request_vote=answer_request_vote),
    )
    cluster.time_out("S1")
    cluster.run_for(50)
    assert [event.reason for event in cluster.trace if type(event).__name__ == "VoteDenied"] == [
        Reason.LOG_BEHIND
    ] * 2
