"""A replay loses no action: neither a late one, nor one after a refused one."""

import pytest
from helpers.broken_rules import deny_every_vote

from raftcore import Rules, Scenario
from raftcore.checks.violation import Violation
from raftcore.consensus.state import NodeState
from raftcore.fuzz import hunt, silent
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.fuzz.runner import replay
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import Crash, Restart


def never(me: NodeState) -> bool:
    return False


NOBODY = Rules(answer_request_vote=deny_every_vote)


@pytest.mark.slow
def test_a_pure_rule_is_reported_with_its_violation() -> None:
    found = hunt(Rules(has_lost_majority=never), seeds=20, cores=1, on_progress=silent)
    assert found
    assert found.violation.property == "Answered"
    assert len(found.scenario.actions) < found.actions


def test_an_action_after_the_end_of_the_faults_is_in_the_failure() -> None:
    scenario = Scenario(size=3, seed=1, actions=(Crash(600, "S1"),))
    failure = replay(scenario, NOBODY, "Convergence", 590)
    assert failure
    assert (failure.scenario.actions, failure.faults_end_ms) == (scenario.actions, 600)


def test_actions_after_a_refused_one_at_the_last_moment_are_in_the_failure() -> None:
    scenario = Scenario(size=3, seed=1, actions=(Restart(600, "S1"), Crash(600, "S2")))
    failure = replay(scenario, NOBODY, "Convergence", 600)
    assert failure
    assert failure.scenario.actions == (Crash(600, "S2"),)


def test_an_exported_test_goes_on_after_an_action_that_correct_rules_refuse() -> None:
    scenario = Scenario(size=3, seed=1, actions=(Restart(500.0, "S1"),))
    violation = Violation("Election Safety", 600.0, "two leaders", (), ())
    names: dict[str, object] = {}
    exec(Counterexample(1, scenario, violation, 1, Rulebook()).as_test(), names)
    names["test_the_run_with_seed_1"]()
