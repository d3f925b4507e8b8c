"""Custom rules that assign fields as Figure 2 does produce the same events as the
state's methods.
"""

import re
from functools import partial

import pytest
from helpers.figure_2_rules import (
    FIGURE_2,
    FIGURE_2_CONFIG,
    advance_commit_index,
    answer_request_vote,
    majority_index,
)
from helpers.samples import sample

from raftcore import Cluster, Rules
from raftcore.cluster.api.cluster import AnyRules
from raftcore.consensus import election, replication
from raftcore.consensus.state import NodeState
from raftcore.errors import RuleError
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.modelcheck import Bounds, explore
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import (
    MembershipChangeEnded,
    MessageSent,
    TransferEnded,
    VoteGranted,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

RAFT = Rules()

# ---- correct rules are accepted


@pytest.mark.parametrize(
    "names", [*([name] for name in FIGURE_2), list(FIGURE_2)], ids=[*FIGURE_2, "all of them"]
)
def test_assigned_fields_produce_the_same_view_as_methods(names: list[str]) -> None:
    cluster = Cluster(
        5, seed=1, config=FIGURE_2_CONFIG, rules=Rules(**{name: FIGURE_2[name] for name in names})
    )
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.run_for(300)
    cluster.crash(cluster.leader)
    cluster.run_for(1_500)
    client = cluster.client("C1")
    assert client.set("x", 1)
    cluster.run_for(500)

    assert cluster.violations == ()
    leader = cluster.view.servers[cluster.leader]
    last_index = leader.log.last_index
    assert {server.commit_index for server in cluster.view.servers.values() if server.alive} == {
        last_index
    }
    assert {server.leader for server in cluster.view.servers.values() if server.alive} == {
        leader.id
    }
    assert {server.voted_for for server in cluster.view.servers.values() if server.alive} >= {
        leader.id
    }
    assert {
        progress.match_index
        for name, progress in leader.progress.items()
        if cluster.view.servers[name].alive
    } == {last_index}


def test_votes_count_that_a_rule_adds_before_it_becomes_leader() -> None:
    """Figure 2, candidates: "If votes received from majority of servers: become leader"."""

    def handle_request_vote_reply(me: NodeState, reply: RequestVoteReply) -> None:
        if me.role is CANDIDATE and reply.term == me.current_term and reply.vote_granted:
            me.votes.add(reply.voter_id)
            if len(me.votes) > len(me.configuration.voters) / 2:
                me.become_leader()

    cluster = Cluster(
        3,
        seed=1,
        config=FIGURE_2_CONFIG,
        rules=Rules(handle_request_vote_reply=handle_request_vote_reply),
    )
    cluster.run_until_elected()
    assert cluster.violations == ()


def test_transfer_with_such_rules_emits_its_result() -> None:
    cluster = Cluster(3, seed=1, rules=Rules(**FIGURE_2))
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.run_for(100)
    target = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.transfer_leadership(target)
    cluster.run_for(300)

    assert cluster.leader == target
    assert [
        (event.target, event.done) for event in cluster.trace if isinstance(event, TransferEnded)
    ] == [(target, True)]


@pytest.mark.slow
def test_model_checker_accepts_such_rules() -> None:
    rules = Rules(
        **{name: FIGURE_2[name] for name in FIGURE_2 if name != "handle_append_entries_reply"}
    )
    explored = explore(Bounds(terms=1, commands=1, rules=rules))
    assert explored.passed, explored


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(6), every=3, start=2))
def test_rules_that_use_methods_emit_nothing_twice(seed: int) -> None:
    """Wrapping each of Raft's own rules in a function leaves the trace unchanged."""

    def trace_of(rules: AnyRules) -> bytes:
        run = RandomRun(seed, rules)
        run.run_faults(lambda: False)
        return run.cluster.trace.to_bytes()

    assert trace_of(
        Rules(**{name: partial(getattr(RAFT, name)) for name in Rules.__struct_fields__})
    ) == trace_of(None)


def begin_a_term_and_vote_by_moves(me: NodeState) -> None:
    me.current_term += 1
    me.role = CANDIDATE
    me.leader_id, me.voted_for, me.votes, me.leader_round = None, None, set(), 0
    me.vote_for(me.id)
    me.count_vote(me.id)
    request = RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term)
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, request)


@pytest.mark.slow
@pytest.mark.parametrize("seed", sample(range(3), every=3))
def test_assigned_role_is_emitted_before_the_events_of_that_role(seed: int) -> None:
    def trace_of(rules: AnyRules) -> bytes:
        run = RandomRun(seed, rules, config=FIGURE_2_CONFIG)
        run.run_faults(lambda: False)
        return run.cluster.trace.to_bytes()

    assert trace_of(Rules(start_election=begin_a_term_and_vote_by_moves)) == trace_of(
        Rules(start_election=partial(election.start_election))
    )


def test_return_to_the_same_leader_is_emitted() -> None:
    cluster = Cluster(3, seed=1, config=FIGURE_2_CONFIG, rules=Rules(**FIGURE_2))
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.isolate("S2")
    cluster.time_out("S2")
    cluster.time_out("S1")
    cluster.run_for(60)
    cluster.heal()
    cluster.run_for(100)
    assert [(server.leader, server.current_term) for server in cluster.view.servers.values()] == [
        ("S1", 2)
    ] * 3


# ---- errors are found


def commit_what_is_counted(me: NodeState) -> None:
    me.commit_index = max(me.commit_index, majority_index(me))


def test_figure_8_is_found_with_an_assigned_commit_index() -> None:
    assert run_seed(
        4, Rules(advance_commit_index=commit_what_is_counted), wanted="Commit Only Own Term"
    ).failure


def vote_again(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if request.term < me.current_term or me.log.is_ahead_of(
        request.last_log_index, request.last_log_term
    ):
        return election.refuse_vote(me, Reason.STALE_TERM)
    me.voted_for = request.candidate_id
    return RequestVoteReply(me.current_term, me.id, True)


def test_second_vote_is_found_if_it_is_assigned() -> None:
    explored = explore(Bounds(terms=1, commands=0, rules=Rules(answer_request_vote=vote_again)))
    assert explored.violation
    assert explored.violation.property == "Votes Match Role"
    assert len(explored.path) == 3


def take_back(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    reply = RAFT.answer_append_entries(me, request)
    if me.last_applied == 2:
        me.commit_index = 1
    return reply


def test_decreasing_commit_index_is_found() -> None:
    cluster = Cluster(3, seed=1, rules=Rules(answer_append_entries=take_back))
    cluster.run_until(lambda cluster: cluster.leader is not None)
    cluster.submit(Set("x", "1"))
    cluster.run_for(500)
    violation = next(found for found in cluster.violations if found.property == "Monotonic Commit")
    assert re.fullmatch("S. lowered its commitIndex from 2 to 1", violation.sentence)


def commit_at_once(me: NodeState) -> None:
    RAFT.start_leading(me)
    me.commit_index = me.log.last_index


def commit_nothing(me: NodeState) -> None:
    me.commit_index = 0


def test_commit_index_that_rises_and_falls_in_one_step_is_found() -> None:
    explored = explore(
        Bounds(
            size=1,
            terms=1,
            rules=Rules(start_leading=commit_at_once, advance_commit_index=commit_nothing),
        )
    )
    assert explored.violation
    assert explored.violation.property == "Monotonic Commit"
    assert (
        explored.violation.sentence
        == "S1 has committed up to 0, then 1, then 0, in a log of length 1"
    )


@pytest.mark.parametrize("role", [LEADER, FOLLOWER])
def test_leadership_must_begin_and_end_with_methods(role) -> None:
    def write(me: NodeState) -> None:
        me.role = role

    name = "start_leading" if role is LEADER else "advance_commit_index"
    with pytest.raises(
        RuleError,
        match=(rf"{name} .*wrote me.role = Role.{role.name};.*me.become_leader\(\)"),
    ):
        Cluster(3, seed=1, rules=Rules(**{name: write})).run_for(3_000)


def test_rules_must_not_write_last_applied() -> None:
    def apply(me: NodeState) -> None:
        advance_commit_index(me)
        while me.last_applied < me.commit_index:
            me.last_applied += 1

    with pytest.raises(
        RuleError,
        match=(r"advance_commit_index .* wrote me.last_applied;.*me.commit_index"),
    ):
        Cluster(3, seed=1, rules=Rules(advance_commit_index=apply)).run_for(3_000)


def test_vote_event_precedes_the_reply() -> None:
    cluster = Cluster(
        3, seed=1, config=FIGURE_2_CONFIG, rules=Rules(answer_request_vote=answer_request_vote)
    )
    cluster.time_out("S1")
    cluster.run_for(30)
    told = next(
        at
        for at, event in enumerate(cluster.trace)
        if isinstance(event, VoteGranted) and event.server == "S2"
    )
    given = next(
        at
        for at, event in enumerate(cluster.trace)
        if isinstance(event, MessageSent) and isinstance(event.message, RequestVoteReply)
    )
    assert told < given


# ---- literal steps of Figure 2 with late messages


def step_5_word_for_word(me, request):
    if request.term < me.current_term:
        return replication.refuse_append(me, request, Reason.STALE_TERM)
    me.follow(request.leader_id, request.round)
    if not me.log.has(request.prev_log_index, request.prev_log_term):
        return replication.refuse_append(me, request, Reason.LOG_CONFLICT)
    last_new_index = me.log.merge(request.prev_log_index, request.entries)
    if request.leader_commit > me.commit_index:
        me.commit_index = min(request.leader_commit, last_new_index)
    return AppendEntriesReply(me.current_term, me.id, True, last_new_index, round=request.round)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 6, 17])
def test_literal_step_5_of_append_entries_lowers_the_commit_index_and_is_found(seed):
    rules = Rules(answer_append_entries=step_5_word_for_word)
    assert run_seed(seed, rules, wanted="Monotonic Commit").failure


# ---- membership changes and transfers


def end_change_by_assignment(me: NodeState) -> None:
    leader_state = me.leader_state
    if leader_state and leader_state.change and me.configuration == leader_state.change.wanted:
        leader_state.change = None
    else:
        RAFT.advance_change(me)


def drop_change(me: NodeState) -> None:
    if me.leader_state:
        me.leader_state.change = None


@pytest.mark.parametrize(
    "rule, why",
    [
        (end_change_by_assignment, ""),
        (drop_change, "a custom rule has ended it"),
        (partial(RAFT.advance_change), ""),
    ],
)
def test_change_that_is_assigned_none_ends_once(rule, why: str) -> None:
    cluster = Cluster(3, rules=Rules(advance_change=rule))
    cluster.run_for(1_000)
    cluster.add_server()
    cluster.run_for(1_000)
    assert [event.why for event in cluster.trace if isinstance(event, MembershipChangeEnded)] == [
        why
    ]
    assert not any(server.changes_membership for server in cluster.view.servers.values())


def drop_transfer(me: NodeState) -> None:
    if me.leader_state:
        me.leader_state.transfer = None


@pytest.mark.parametrize("rule", [drop_transfer, partial(RAFT.advance_transfer)])
def test_transfer_that_is_assigned_none_ends_once(rule) -> None:
    cluster = Cluster(3, rules=Rules(advance_transfer=rule))
    leader = cluster.run_until_elected()
    target = next(name for name in cluster.server_ids if name != leader)
    cluster.crash(target)
    cluster.transfer_leadership(target)
    cluster.run_for(1_000)
    assert [
        (event.target, event.done) for event in cluster.trace if isinstance(event, TransferEnded)
    ] == [(target, False)]


def test_the_view_follows_a_commit_index_that_is_lowered_and_raised_again() -> None:
    def answer(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
        reply = replication.answer_append_entries(me, request)
        if 700 < me.now_ms < 800:
            me.commit_index = 0
        return reply

    cluster = Cluster(3, seed=1, rules=Rules(answer_append_entries=answer))
    cluster.run_for(790)
    assert sorted(server.commit_index for server in cluster.view.servers.values()) == [0, 0, 1]
    cluster.run_for(200)
    assert [server.commit_index for server in cluster.view.servers.values()] == [1, 1, 1]
