"""Finds a short run in which a student's function makes a certain mistake.

The mistake is given as a reference: Raft's own rules, which object to that mistake alone.
"""

from collections.abc import Iterator
from contextlib import suppress
from operator import attrgetter
from typing import Any

from msgspec.structs import replace

from raftcore.checks.violation import RuleDifference
from raftcore.consensus.rule_table import Rules
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.grading_run import GradingRun
from raftcore.course.grading.recorded_calls import RECORDED_RUNS, recorded_config, recorded_faults
from raftcore.course.grading.solution import Solution
from raftcore.errors import RuleError
from raftcore.facts.departures import RuleDeparture
from raftcore.formats.scenario import Scenario
from raftcore.fuzz import Counterexample
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.runner import replay, run_seed
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.user_code.rulebook import RAFT, Rulebook
from raftcore.user_code.rules.comparison import REFERENCE_RULE, ExplainingRules, RuleCall
from raftcore.vocabulary.actions import SwapRules
from raftcore.vocabulary.config import Config

MIN_SIZE = 3
"""The fewest servers in a run that is shown. With fewer, no majority leaves anyone out."""

SWAP_LEAD_MS = 0.1
"""How long before the mistake the servers change to the function, if they begin without it."""


def run_with_mistake(
    exercise: Exercise, solution: Solution, reference: ExplainingRules, recorded_seed: int
) -> Counterexample | None:
    """A run that ends at the mistake, in which the servers use the function from the start."""
    rulebook = replace(solution.rules, reference=reference)
    for seed, faults, config in _runs_to_try(exercise, recorded_seed):
        with suppress(RuleError):  # the function has produced a value that stops the run
            failure = run_seed(
                seed,
                rulebook,
                faults,
                REFERENCE_RULE,
                config=config,
                run_type=GradingRun,
                min_size=MIN_SIZE,
            ).failure
            if failure and failure.violation.property == REFERENCE_RULE:
                return shrunk_run(exercise, seed, failure, rulebook)
    return None


def run_with_late_swap(
    exercise: Exercise, solution: Solution, reference: ExplainingRules, recorded_seed: int
) -> Counterexample | None:
    """A run in which the servers follow Raft's own rule until just before the mistake.

    It reaches a mistake even if another one keeps the function's own runs from getting that far.
    """
    correct_rules = replace(solution.rules, everywhere=RAFT, reference=reference)
    rulebook, names = correct_rules.name_table(solution.rules.everywhere)
    for seed, faults, config in _runs_to_try(exercise, recorded_seed):
        scenario, at_ms = _first_chance(exercise.rule, solution, reference, seed, faults, config)
        if at_ms is None or at_ms < SWAP_LEAD_MS:
            continue
        swap = SwapRules(at_ms - SWAP_LEAD_MS, rules=names)
        actions = sorted((*scenario.until(at_ms).actions, swap), key=attrgetter("at_ms"))
        scenario = replace(scenario, actions=tuple(actions))
        if failure := replay(scenario, rulebook, REFERENCE_RULE, at_ms):
            return shrunk_run(exercise, seed, failure, rulebook)
    return None


def _first_chance(
    rule: str,
    solution: Solution,
    reference: ExplainingRules,
    seed: int,
    faults: FaultMix,
    config: Config,
) -> tuple[Scenario, float | None]:
    """A run of Raft's own rule, and when the function would first make the mistake in it."""
    at_ms = None

    def own_rule(*arguments: Any) -> Any:
        nonlocal at_ms
        if at_ms is None:
            call = RuleCall(arguments)
            expected = call.try_on_copy(solution.own_rule)
            departure = RuleDeparture(call.request, expected, call.try_on_copy(solution.rule))
            if reference.explainer(rule, arguments)(departure):
                at_ms = run.cluster.now_ms
        return solution.own_rule(*arguments)

    rules: dict[str, Any] = {rule: own_rule}
    run = GradingRun(seed, Rules(**rules), faults, None, config, checks=False, min_size=MIN_SIZE)
    with suppress(RuleError):  # the function may not return
        run.run(lambda: at_ms is not None)
    return run.cluster.scenario, at_ms


def _runs_to_try(exercise: Exercise, recorded_seed: int) -> Iterator[tuple[int, FaultMix, Config]]:
    """Runs with the exercise's own faults, and then the one that recorded the call."""
    min_runs, _ = RECORDED_RUNS
    for seed in range(min_runs):
        yield seed, exercise.faults, recorded_config(exercise, seed)
    yield recorded_seed, recorded_faults(exercise), recorded_config(exercise, recorded_seed)
    if exercise.config.snapshot_every:
        # An old snapshot arrives whole only if it fits in one late message.
        config = replace(exercise.config, snapshot_chunk_bytes=Config().snapshot_chunk_bytes)
        for seed in range(min_runs):
            yield seed, exercise.faults, config


def shrunk_run(exercise: Exercise, seed: int, failure: Failure, rules: Rulebook) -> Counterexample:
    min_size = min(MIN_SIZE, failure.scenario.size)
    return minimize(seed, failure, rules, usual=exercise.config, min_size=min_size)


def mistake_in(run: Counterexample, reference: ExplainingRules) -> RuleDifference | None:
    """The first call of this run in which the function makes the mistake, if there is one."""
    compared_run = replace(run, rules=replace(run.rules, reference=reference))
    difference = compared_run.cluster().rule_difference
    return difference if isinstance(difference, RuleDifference) else None
