"""Rules that follow Figure 2 word for word, with nothing that the figure does not have, work in a cluster with all extensions."""

from collections.abc import Callable
from typing import Any

import pytest
from helpers.figure_2_rules import start_election

from raftcore import FIGURE_2, Cluster, Config, Rules
from raftcore.consensus import replication
from raftcore.consensus.state import NodeState
from raftcore.fuzz.runner import run_seed
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.events import MessageSent, ReadServed, SnapshotInstalled
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason


def answer_request_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if request.term < me.current_term:
        return RequestVoteReply(me.current_term, me.id, False)
    up_to_date = (request.last_log_term, request.last_log_index) >= (me.log.last_term, me.log.last_index)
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
        me.commit_index = min(request.leader_commit, last_new_index)
    return AppendEntriesReply(me.current_term, me.id, True)


def handle_append_entries_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    follower = me.progress.get(reply.follower_id)
    if follower is None or reply.term != me.current_term:
        return
    if reply.success:
        follower.match_index = reply.match_index
        follower.next_index = reply.match_index + 1
    else:
        follower.next_index -= 1


def start_pre_vote(me: NodeState) -> None:
    me.reset_election_timer()
    me.pre_votes = {me.id}
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, PreVote(me.current_term + 1, me.id, me.log.last_index, me.log.last_term))


def answer_pre_vote(me: NodeState, request: PreVote) -> PreVoteReply:
    would_vote = not me.log.is_ahead_of(request.last_log_index, request.last_log_term)
    return PreVoteReply(me.current_term, request.next_term, me.id, would_vote)


def answer_client_request(me: NodeState, request: ClientRequest) -> ClientReply | None:
    if me.role is not LEADER:
        return ClientReply(request.client_id, request.sequence_num, me.id, ok=False, leader_id=me.leader_id)
    me.log.append(Entry(me.current_term, request.command, request.client_id, request.sequence_num))
    return None


def advance_transfer(me: NodeState) -> None:
    transfer = me.leader_state and me.leader_state.transfer
    if transfer and me.progress[transfer.target].match_index == me.log.last_index:
        me.send(transfer.target, TimeoutNow(me.current_term, me.id))


def start_append_entries(me: NodeState, follower: str) -> None:
    next_index = me.progress[follower].next_index
    if me.log.last_index >= next_index:
        send_after(me, follower, next_index - 1, me.log.after(next_index - 1, me.log.last_index))


def start_heartbeat(me: NodeState, follower: str) -> None:
    send_after(me, follower, me.progress[follower].next_index - 1, ())


def send_after(me: NodeState, follower: str, prev_log_index: int, entries: tuple[Entry, ...]) -> None:
    prev_log_term = me.log.term_at(prev_log_index)
    me.send(follower, AppendEntries(me.current_term, me.id, prev_log_index, prev_log_term, entries, me.commit_index))


RULES: dict[str, Callable[..., Any]] = {
    "start_election": start_election,
    "answer_request_vote": answer_request_vote,
    "answer_append_entries": answer_append_entries,
    "handle_append_entries_reply": handle_append_entries_reply,
    "start_pre_vote": start_pre_vote,
    "answer_pre_vote": answer_pre_vote,
    "answer_client_request": answer_client_request,
    "start_append_entries": start_append_entries,
    "start_heartbeat": start_heartbeat,
}


@pytest.mark.parametrize("seed", [2, 3, 4])
def test_a_cluster_with_these_rules_is_correct(seed: int) -> None:
    assert run_seed(seed, Rules(**RULES)).failure is None


def start_single_entries(me: NodeState, follower: str) -> None:
    """Figure 2's rule with a request for each entry."""
    for index in range(me.progress[follower].next_index, me.log.last_index + 1):
        send_after(me, follower, index - 1, me.log.after(index - 1, 1))


def start_anything(me: NodeState, follower: str) -> None:
    """One function for heartbeats and entries: it sends what follows nextIndex, if anything."""
    next_index = me.progress[follower].next_index
    send_after(me, follower, next_index - 1, me.log.after(next_index - 1, me.log.last_index))


@pytest.mark.parametrize(
    "rules, most",
    [
        (Rules(start_append_entries=start_append_entries), 2),
        (Rules(start_append_entries=start_single_entries), 4),
        (Rules(start_append_entries=start_anything, start_heartbeat=start_anything), 2),
    ],
)
def test_entries_in_flight_are_not_sent_again_with_each_reply(rules: Rules, most: int) -> None:
    """Otherwise each reply causes another request, and during a membership change one to every follower."""

    def messages(rules: Rules) -> int:
        cluster = Cluster(7, seed=3, config=Config(delay_ms=(10, 100)), rules=rules)
        cluster.run_for(1_500)
        cluster.add_server()
        for number in range(30):
            cluster.submit(f"C{number + 1}", "SET x 1")
            cluster.run_for(30)
        cluster.run_for(2_000)
        assert {server.commit_index for server in cluster.view.servers.values()} == {cluster.totals.commit_index}
        return cluster.totals.messages

    assert messages(rules) < most * messages(Rules())


def test_messages_need_only_what_the_paper_and_the_thesis_give_them() -> None:
    """Heartbeats confirm the leader, pre-votes count, a follower rejects clients, and a transfer succeeds and ends the lease."""
    cluster = Cluster(3, rules=Rules(start_heartbeat=start_heartbeat, advance_transfer=advance_transfer))
    leader = cluster.run_until_elected()
    cluster.swap_rules(Rules(**RULES, advance_transfer=advance_transfer))
    assert cluster.client("C1").set("x", "1").ok
    cluster.run_for(1_000)
    assert (cluster.leader, cluster.totals.term) == (leader, 1)
    target = next(name for name in cluster.server_ids if name != leader)
    cluster.transfer_leadership(target)
    cluster.run_for(100)
    assert (cluster.leader, cluster.totals.term) == (target, 2)
    cluster.crash(target)
    assert cluster.run_until_elected() != target
    assert cluster.recording.pre_votes["started_at_ms"].iloc[-1] > 1_000
    assert cluster.violations == ()


def advance_transfer_with_all_fields(me: NodeState) -> None:
    transfer, leading = me.leader_state and me.leader_state.transfer, me.leader_state
    if leading and transfer and me.progress[transfer.target].match_index == me.log.last_index:
        me.send(transfer.target, TimeoutNow(me.current_term, me.id, leading.round, leading.answered.get(transfer.target, 0)))


@pytest.mark.parametrize("rule", [advance_transfer, advance_transfer_with_all_fields])
def test_a_transfer_ends_the_lease_whatever_its_message_has(rule: Callable[[NodeState], None]) -> None:
    cluster = Cluster(3, rules=Rules(advance_transfer=rule))
    leader = cluster.run_until_elected()
    cluster.run_for(500)
    cluster.transfer_leadership(next(name for name in cluster.server_ids if name != leader))
    read = cluster.submit("C1", Get("x", ReadMode.LEASE), through=leader)
    cluster.run_until(lambda _: read.answer is not None)
    assert [event.server for event in cluster.trace if isinstance(event, ReadServed)] != [leader]


def heartbeat_at_match_index(me: NodeState, follower: str) -> None:
    send_after(me, follower, me.progress[follower].match_index, ())


def heartbeat_without_position(me: NodeState, follower: str) -> None:
    """As in etcd."""
    me.send(follower, AppendEntries(me.current_term, me.id, 0, 0, (), me.commit_index))


@pytest.mark.parametrize("heartbeat", [heartbeat_at_match_index, heartbeat_without_position])
def test_a_lost_entry_is_sent_again_whatever_heartbeats_name(heartbeat: Callable[[NodeState, str], None]) -> None:
    cluster = Cluster(3, rules=Rules(start_heartbeat=heartbeat))
    leader = cluster.run_until_elected()
    cluster.client("C1").set("x", "0")
    cluster.run_for(500)
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.submit("C1", "SET x 1")

    def entries_in_flight(view: ClusterView) -> list[int]:
        return [number for number, it in view.messages.items() if it.target == follower and getattr(it.message, "entries", ())]

    cluster.run_until(entries_in_flight)
    cluster.drop_message(entries_in_flight(cluster.view)[0])
    cluster.run_for(1_000)
    assert cluster.view.servers[follower].log.last_index == cluster.view.servers[leader].log.last_index


def with_outdated_follower(rules: Rules) -> Cluster:
    """A second ago, a follower has restarted that needs a snapshot."""
    cluster = Cluster(3, config=Config(snapshot_every=10), rules=rules)
    leader = cluster.run_until_elected()
    follower = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(follower)
    for number in range(40):
        cluster.client("C1").set("x", str(number))
    cluster.restart(follower)
    cluster.run_for(1_000)
    return cluster


@pytest.mark.parametrize("heartbeat", [start_anything, heartbeat_without_position])
def test_only_a_follower_that_needs_a_snapshot_gets_one_and_also_if_the_first_is_lost(heartbeat: Callable[[NodeState, str], None]) -> None:
    cluster = with_outdated_follower(Rules(start_heartbeat=heartbeat))
    assert {server.kv_store["x"] for server in cluster.view.servers.values()} == {"39"}
    begin = len(cluster.trace)
    cluster.run_for(1_000)
    assert not [it for it in cluster.trace[begin:] if isinstance(it, MessageSent) and isinstance(it.message, InstallSnapshot)]


def answer_install_snapshot(me: NodeState, request: InstallSnapshot) -> InstallSnapshotReply:
    """Figure 13 for a snapshot in one chunk."""
    if request.term < me.current_term:
        return InstallSnapshotReply(me.current_term, me.id, 0, 0, installed=False)
    me.follow(request.leader_id)
    index, term = request.last_included_index, request.last_included_term
    if index > me.commit_index:
        me.log.reset(index, term, request.configuration)
        me.synced_index = 0
        me.snapshot = me.installed_snapshot = Snapshot(index, term, request.configuration, request.data)
        me.commit_index = me.last_applied = index
    return InstallSnapshotReply(me.current_term, me.id, index, 0, installed=True)


def handle_install_snapshot_reply(me: NodeState, reply: InstallSnapshotReply) -> None:
    if reply.term == me.current_term and reply.follower_id in me.progress and reply.installed:
        follower = me.progress[reply.follower_id]
        follower.match_index = max(follower.match_index, reply.last_included_index)
        follower.next_index = follower.match_index + 1


@pytest.mark.parametrize("rule", [answer_install_snapshot, handle_install_snapshot_reply])
def test_a_follower_continues_with_entries_after_a_snapshot(rule: Callable[..., Any]) -> None:
    cluster = with_outdated_follower(Rules(**{rule.__name__: rule}))
    assert cluster.client("C1").set("x", "40").ok
    cluster.run_for(200)
    assert {server.kv_store["x"] for server in cluster.view.servers.values()} == {"40"}
    assert sum(isinstance(event, SnapshotInstalled) for event in cluster.trace) == 1


def test_entries_that_a_rule_sends_at_once_are_the_same_on_all_servers() -> None:
    """Although an entry has its time and its session only after the rule has returned."""

    def append_and_send(me: NodeState, request: ClientRequest) -> ClientReply | None:
        refusal = answer_client_request(me, request)
        for follower, progress in me.progress.items():
            send_after(me, follower, progress.next_index - 1, me.log.batch(progress.next_index - 1, 100, 1_000))
        return refusal

    cluster = Cluster(3, rules=Rules(answer_client_request=append_and_send))
    assert cluster.client("C1").set("x", "1").ok
    assert cluster.violations == ()


def test_a_leader_that_refuses_what_it_appends_is_found() -> None:
    """Only a server that does not lead may leave out why it refuses a client."""

    def append_and_refuse(me: NodeState, request: ClientRequest) -> ClientReply | None:
        refusal = ClientReply(request.client_id, request.sequence_num, me.id, ok=False, leader_id=me.leader_id)
        return answer_client_request(me, request) or refusal

    cluster = Cluster(3, rules=Rules(answer_client_request=append_and_refuse))
    assert not cluster.client("C1").set("x", "1").ok
    assert [violation.property for violation in cluster.violations] == ["Client Integrity"]


def test_a_server_asks_its_own_rule_whether_it_hears_a_leader_before_a_pre_vote() -> None:
    cluster = Cluster(3, config=Config(heartbeat_ms=140), rules=Rules(hears_leader=lambda _me, _request: False))
    leader = cluster.run_until_elected()
    cluster.run_for(40)
    cluster.time_out(next(name for name in cluster.server_ids if name != leader))
    assert cluster.run_until_elected(90) != leader, "the next heartbeat comes later"


def test_late_pre_votes_start_no_further_election() -> None:
    cluster = Cluster(5, rules=Rules(start_election=start_election))
    cluster.run_until_elected()
    assert cluster.recording.elections["term"].tolist() == [1]


def test_entries_in_flight_are_not_sent_again() -> None:
    """Although the step "update nextIndex" lowers it to the entry after those that the follower has acknowledged."""
    sent = []
    for rules in (Rules(), Rules(handle_append_entries_reply=handle_append_entries_reply)):
        cluster = Cluster(5, rules=rules)
        cluster.run_until_elected()
        for number in range(20):
            cluster.submit(f"C{number + 1}", "SET x 1")
            cluster.run_for(5)
        sent.append(len(cluster.recording.messages))
    assert sent[0] == sent[1]


def skip_conflicting_term(me: NodeState, reply: AppendEntriesReply) -> None:
    """The optimization at the end of §5.3."""
    if reply.follower_id not in me.progress or reply.term != me.current_term:
        return
    follower = me.progress[reply.follower_id]
    if reply.success:
        follower.match_index, follower.next_index = reply.match_index, reply.match_index + 1
        return
    of_term = [index for index in range(1, me.log.last_index + 1) if me.log.term_at(index) == reply.conflict_term]
    follower.next_index = of_term[-1] + 1 if of_term else reply.conflict_index


def test_a_refusal_from_an_earlier_term_says_nothing_about_the_log() -> None:
    """Its sender leads again when it arrives, so the terms are equal."""
    cluster = Cluster(3, config=FIGURE_2, rules=Rules(handle_append_entries_reply=skip_conflicting_term))
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.run_until(lambda view: "S3" in [it.target for it in view.messages.values() if isinstance(it.message, AppendEntries)])
    late = next(number for number, it in cluster.view.messages.items() if isinstance(it.message, AppendEntries) and it.target == "S3")
    cluster.hold_message(late)
    for server in ("S2", "S1"):
        cluster.time_out(server)
        cluster.run_for(100)
    cluster.release_message(late)
    cluster.run_for(100)
    assert cluster.client("C1").set("x", "1").ok


def decrement_and_retry(send: Callable[[NodeState, str], None]) -> Rules:
    def retry(me: NodeState, reply: AppendEntriesReply) -> None:
        handle_append_entries_reply(me, reply)
        if not reply.success and reply.term == me.current_term and reply.follower_id in me.progress:
            send(me, reply.follower_id)

    return Rules(handle_append_entries_reply=retry)


def test_a_rule_may_retry_at_once_although_refusals_are_late() -> None:
    assert run_seed(101, decrement_and_retry(start_append_entries), config=FIGURE_2).failure is None


def test_a_retry_after_a_refusal_from_an_earlier_term_leaves_nothing_old_in_flight() -> None:
    assert run_seed(32, decrement_and_retry(replication.start_append_entries)).failure is None


def test_a_refused_vote_has_its_reason() -> None:
    cluster = Cluster(3, config=FIGURE_2, logs={"S2": "1 1", "S3": "1 1"}, rules=Rules(answer_request_vote=answer_request_vote))
    cluster.time_out("S1")
    cluster.run_for(50)
    assert [event.reason for event in cluster.trace if type(event).__name__ == "VoteDenied"] == [Reason.LOG_BEHIND] * 2
