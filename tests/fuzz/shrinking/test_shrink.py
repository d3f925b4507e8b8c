"""Shrinking keeps the signature of a failure, and must not leave the range in which correct rules
hold.
"""

from collections.abc import Callable
from typing import Any

import pytest
from helpers.broken_rules import deny_every_vote, read_at_once
from msgspec.structs import replace

from raftcore import Cluster, Config, Rules, Scenario
from raftcore.bugs import PLANTED_BUGS
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.errors import CorruptLogError
from raftcore.fuzz import silent
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.runner import counted_replay, replay, run_seed
from raftcore.fuzz.shrinking.shrink import Shrinker, shrink
from raftcore.server import Server
from raftcore.storage.wal import WriteAheadLog
from raftcore.storage.wal_format import Recovered
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import (
    Crash,
    Partition,
    Restart,
    SetLink,
    Submit,
    TakeSnapshot,
    TimeOut,
)
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import Entry, RequestVote, RequestVoteReply
from raftcore.vocabulary.persistent_state import Session


class ReadOnce(WriteAheadLog):
    """Refuses a log that has a term."""

    def recover(self) -> Recovered:
        recovered = super().recover()
        if recovered.hard_state.current_term:
            raise CorruptLogError("there is a term in it")
        return recovered


class StartsOnce(Server):
    wal_type = ReadOnce


NOBODY = Rules(answer_request_vote=deny_every_vote)


def failure_of(scenario: Scenario, rules: Rules | Rulebook) -> Failure:
    """Why this scenario does not converge."""
    failure = replay(scenario, rules, "Convergence", 2_000)
    assert failure
    return failure


def test_evidence_of_a_convergence_failure_is_its_kind() -> None:
    assert failure_of(Scenario(size=3, seed=1), NOBODY).evidence_kinds == ("no leader",)
    crash = Scenario(size=3, seed=1, actions=(Crash(1_000, "S1"),))
    assert failure_of(crash, Rulebook(server=StartsOnce)).evidence_kinds == ("down",)


def test_shrinking_does_not_speed_up_the_messages_of_a_possible_livelock() -> None:
    failure = failure_of(Scenario(size=2, seed=1, config=Config(delay_ms=(1.0, 31.0))), NOBODY)
    shrinking = Shrinker(failure, NOBODY, silent)
    shrinking.make_delays_constant()
    assert shrinking.scenario.config.delay_ms == (16.0, 16.0)


@pytest.mark.slow
def test_shrinking_keeps_the_cause_of_a_convergence_failure() -> None:
    """The rules have two bugs.

    The one that needs no action must not replace the one that was found.
    """
    book = Rulebook(everywhere=NOBODY, server=StartsOnce)
    actions = (
        Submit(100, "C1", Set("x", "1"), None),
        Crash(1_000, "S1"),
        Submit(1_100, "C1", Set("x", "2"), None),
    )
    failure = failure_of(Scenario(size=3, seed=1, actions=actions), book)
    found = minimize(1, failure, book)
    assert replace(found.scenario.actions[0], at_ms=0) == Crash(0, "S1")
    assert "S1 does not start: " in found.violation.sentence
    names: dict[str, Callable[[], None]] = {}
    exec(found.as_test(), names)
    with pytest.raises(AssertionError):
        names["test_the_run_with_seed_1"]()


def test_linearizability_is_checked_without_convergence(subtests: pytest.Subtests) -> None:
    """An isolated leader answers with an old value, and another server does not restart."""
    book = Rulebook(everywhere=Rules(answer_read=read_at_once), server=StartsOnce)
    cluster = Cluster(5, 1, Config(pre_vote=True, leader_guard=True), book)
    cluster.run_until(lambda cluster: cluster.leader)
    old = cluster.leader or ""
    cluster.client("C1").set("x", 1)
    cluster.isolate(old)
    cluster.run_until(lambda cluster: cluster.leader not in (None, old))
    cluster.submit("SET x 2", client="C2", through=cluster.leader)
    run_until_view(cluster, lambda view: "C2" not in view.pending)
    cluster.submit("GET x", client="C3", through=old)
    cluster.run_for(100)
    cluster.crash(next(name for name in cluster.server_ids if name not in (old, cluster.leader)))
    for wanted in ("Convergence", "Linearizability"):
        with subtests.test(wanted):
            failure = replay(cluster.scenario, book, wanted, cluster.now_ms)
            assert failure
            assert failure.violation.property == wanted


def apply_again(_session: Session | None, _entry: Entry) -> None:
    """Take every command for a new one."""


def appended_twice(config: Config) -> Scenario:
    """The network duplicates an APPEND, which only sessions can notice."""
    cluster = Cluster(1, config=config)
    cluster.run_for(500)
    cluster.client("C2").set("y", 1)
    cluster.set_link("C1", "S1", duplication=1)
    cluster.client("C1").append("x", "a")
    cluster.run_for(100)
    cluster.client("C1").get("x")
    return cluster.scenario


def test_simplification_must_not_break_correct_rules() -> None:
    rules, scenario = Rules(answer_repeated_command=apply_again), appended_twice(Config())
    failure = replay(scenario, rules, "Linearizability", 1_000)
    assert failure
    shrinking = Shrinker(failure, rules, silent)
    shrinking.must_hold_in_raft = True
    without_sessions = replace(scenario, config=Config(client_sessions=False))
    assert replay(without_sessions, rules, "Linearizability", 1_000).signature == failure.signature
    assert not shrinking.try_scenario(without_sessions)
    assert shrinking.try_scenario(replace(scenario, config=Config(snapshot_every=0)))


def test_result_that_fails_with_correct_rules_too_is_not_returned(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def turn_sessions_off(shrinking: Shrinker) -> None:
        config = Config(client_sessions=False)
        assert shrinking.try_scenario(replace(shrinking.scenario, config=config))

    monkeypatch.setattr(Shrinker, "make_timeouts_explicit", turn_sessions_off)
    monkeypatch.setattr("raftcore.fuzz.shrinking.shrink.DEFAULTS", Config(client_sessions=False))
    rules = Rules(answer_repeated_command=apply_again)
    failure = replay(appended_twice(Config()), rules, "Linearizability", 1_000)
    assert failure
    short = shrink(failure, rules, silent)
    assert len(short.scenario.actions) < len(failure.scenario.actions)
    assert replay(short.scenario, None, "Linearizability", short.faults_end_ms) is None


def test_replay_for_linearizability_neither_heals_nor_probes() -> None:
    rules, scenario = Rules(answer_repeated_command=apply_again), appended_twice(Config())
    failure = replay(scenario, rules, "Linearizability", 1_000)
    assert failure
    assert failure.full_scenario.actions == scenario.actions


@pytest.mark.slow
def test_failure_of_correct_rules_is_shrunk() -> None:
    scenario = appended_twice(Config(client_sessions=False))
    for rules in (Rules(), Rules(answer_repeated_command=apply_again)):
        failure = replay(scenario, rules, "Linearizability", 1_000)
        found = minimize(1, failure, Rulebook(everywhere=rules)).scenario.actions
        assert [type(action) for action in found][:3] == [SetLink, Submit, Submit]
        assert "C2" not in [action.client for action in found if isinstance(action, Submit)]


@pytest.mark.slow
def test_no_action_of_a_simplified_failure_can_be_left_out() -> None:
    """A simpler configuration may need fewer actions."""
    bug = PLANTED_BUGS["5"]
    failure = run_seed(0, bug.rules, wanted=bug.property).failure
    assert failure
    shrinking = Shrinker(shrink(failure, bug.rules, silent), bug.rules, silent)
    actions = shrinking.failure.scenario.actions
    assert actions
    for place in range(len(actions)):
        assert not shrinking.try_scenario(
            replace(shrinking.failure.scenario, actions=actions[:place] + actions[place + 1 :])
        )


def test_replay_with_a_mistaken_rule_is_no_failure() -> None:
    def say_yes(me: NodeState, request: RequestVote) -> RequestVoteReply:
        return True  # type: ignore[return-value]

    assert (
        replay(
            Scenario(size=3, seed=1),
            Rules(answer_request_vote=say_yes),
            "Vote Once",
            1_000,
        )
        is None
    )


# ---- explicit timeouts


def one_term_only(me: NodeState) -> None:
    if me.current_term > 1:
        raise ValueError("one term is enough")
    election.start_leading(me)


@pytest.mark.parametrize("pre_vote", [False, True])
def test_expired_timers_become_actions(pre_vote: bool) -> None:
    rules = Rules(start_leading=one_term_only)
    cluster = Cluster(3, 1, Config(pre_vote=pre_vote, check_quorum=True, leader_guard=True))
    cluster.run_for(1_000)
    cluster.crash(cluster.leader or "S1")
    failure = replay(cluster.scenario, rules, "ValueError in one_term_only", 5_000)
    assert failure
    shrinking = Shrinker(failure, rules, silent)
    shrinking.make_timeouts_explicit()
    explicit = shrinking.failure
    assert explicit.signature == failure.signature
    assert explicit.expired_timers == ()
    assert [action for action in explicit.scenario.actions if isinstance(action, TimeOut)] == [
        *failure.expired_timers
    ]
    assert explicit.violation.at_ms == failure.violation.at_ms


def no_even_snapshot(me: NodeState, index: Index, data: bytes) -> None:
    if sum(isinstance(entry.command, Set) for entry in me.log.after(0, 100)) % 2 == 0:
        raise ValueError("that is even")


def test_pair_of_actions_is_removed() -> None:
    rules = Rules(take_snapshot=no_even_snapshot)
    commands = Submit(1_000, "C1", Set("x", "1"), None), Submit(1_200, "C2", Set("y", "2"), None)
    three = Scenario(size=1, seed=1, actions=(*commands, TakeSnapshot(2_000, "S1")))
    failure = replay(three, rules, "ValueError in no_even_snapshot", 3_000)
    assert failure
    assert [type(action) for action in shrink(failure, rules, silent).scenario.actions] == [
        TakeSnapshot
    ]


# ---- time, servers and the budget

REFUSES_TO_START = Rulebook(server=StartsOnce)


def late_restart() -> Failure:
    """The last of five servers does not start again, after a long time without actions."""
    actions = (
        Partition(100, (("S1", "S2"), ("S3", "S4", "S5"))),
        Crash(5_000, "S5"),
        Restart(5_100, "S5"),
    )
    failure = replay(
        Scenario(size=5, seed=1, actions=actions),
        REFUSES_TO_START,
        "Convergence",
        9_000,
    )
    assert failure
    return failure


def test_idle_time_is_cut_out_and_a_needed_server_is_renamed() -> None:
    short = shrink(late_restart(), REFUSES_TO_START, silent)
    (crash,) = short.scenario.actions
    assert (short.scenario.size, crash) == (1, Crash(crash.at_ms, "S1"))
    assert short.faults_end_ms < 1_000


def test_shrinking_ends_when_its_events_are_used_up(monkeypatch: pytest.MonkeyPatch) -> None:
    failure, costs = late_restart(), []

    def watched(*arguments: Any) -> tuple[Failure | None, int]:
        result = counted_replay(*arguments)
        costs.append(result[1])
        return result

    monkeypatch.setattr("raftcore.fuzz.shrinking.shrink.counted_replay", watched)
    monkeypatch.setattr("raftcore.fuzz.shrinking.shrink.MAX_EVENTS", 10_000)
    assert shrink(failure, REFUSES_TO_START, silent).signature == failure.signature
    assert sum(costs[:-1]) < 10_000 <= sum(costs)
