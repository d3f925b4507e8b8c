"""Gives points for a part of the project: some for each scenario, and a share for safety.

If a Raft breaks a safety rule in a scenario, the scenario is run again with only the rules that it
tests, so that one mistake does not cost every scenario. Missing saves are made up for in that run,
except in the part on persistence. To earn the points for safety, a Raft must also get through the
part's safety scenarios. Otherwise it could earn them by doing nothing.

A result `is_reached` if the Raft got into the situation that the scenario tests. Its `found` is the
counterexample, if it failed. A "row" is one line of the report: a scenario, or safety.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore.arguments.public import public_function
from raftcore.checks.violation import RuleFailure
from raftcore.cluster.api.cluster import Cluster
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.scenarios import PERSISTENCE, SCENARIOS
from raftcore.conformance.script import EXPECTATIONS, NOT_FOLLOWING, NOT_SAVED, WRONG_TIMER
from raftcore.conformance.suite import rules_of, run_scenarios
from raftcore.course.grading.report import Grade, Report, Result
from raftcore.course.project.output_filters import (
    VOTE_NOT_SAVED,
    add_missing_saves,
    hide_progress,
    require_saved_vote,
)
from raftcore.course.project.parts import PARTS, SAFETY, weights_of
from raftcore.course.project.student_file import edit_notice
from raftcore.course.project.tested_rules import TESTED_RULES
from raftcore.errors import RUNAWAY, RuleError
from raftcore.fuzz import Counterexample, silent
from raftcore.fuzz.failure import has_timed_out, is_endless
from raftcore.fuzz.reports.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.runner import LIVENESS
from raftcore.nodes.mirror import WRONG_APPLY, WRONG_LOAD, WRONG_SAVE
from raftcore.user_code.common.node_plugin import NodeType
from raftcore.vocabulary.step_rules import SafetyRule

IGNORABLE_RULES = tuple(name for name in (*ALL_PROPERTIES, *SafetyRule) if name not in LIVENESS)
"""The safety rules that a run can ignore."""

UNSAFE_FAILURES = (*IGNORABLE_RULES, NOT_SAVED, VOTE_NOT_SAVED, WRONG_SAVE, WRONG_LOAD, WRONG_APPLY)
"""The failures that cost the points for safety."""

NAMED_FAILURES = (*UNSAFE_FAILURES, *LIVENESS, *EXPECTATIONS, RUNAWAY)
"""Failures that have the same name in a notebook and in a sandbox, unlike a node's exceptions."""

CHECKED_LAST = (*LIVENESS, NOT_FOLLOWING, WRONG_TIMER)
"""A scenario looks for these failures only after it has tested safety."""

NO_RPCS = "This counts as soon as your servers send messages to each other."


@public_function
@unattended()
def grade_part(
    node: NodeType,
    part: str,
    seed: int = 0,
    *,
    cores: int | None = None,
    points: Mapping[str, int] | None = None,
    shrink: bool = False,
) -> Report:
    """Grade a whole Raft in one part of the project. One that does not start gets no points.

    Args:
        node: A subclass of Node, or a Program.
        part: "elections", "replication", "persistence" or "snapshots".
        seed: A different seed gives different runs.
        cores: The number of worker processes. It does not affect the points.
        points: What scenarios or safety are worth instead of the default, such as {"safety": 5}.
        shrink: Whether to shrink the report's counterexample. It then has fewer faults, but its
            servers, terms and indexes may differ from those that the report names.

    Raises:
        ConfigError: An argument is not valid.
    """
    weights = weights_of(part, points)
    node_filter = require_saved_vote if part == PERSISTENCE else hide_progress
    rules = replace(rules_of(node), node_filter=node_filter)
    notice = partial(edit_notice, node)
    try:
        Cluster(3, rules=rules).close()  # raises RuleError if the Raft does not even start
        [first_result] = run_scenarios(rules, PARTS[part].scenarios[:1], seed, (), 1)
        if first_result.found and has_timed_out(first_result.found.violation):
            # Every other scenario would wait for the timeout too.
            return Report(
                no_points(part, first_result.sentence, points), lambda: first_result.found, notice
            )
        results = [first_result, *run_scenarios(rules, PARTS[part].scenarios[1:], seed, (), cores)]
        unsafe_results = [
            result for result in results if _violated_property(result) in UNSAFE_FAILURES
        ]
        reruns = [_with_tested_rules_only(result) for result in unsafe_results]
        # The report explains one failure in detail: the first unsafe one, or else the costliest.
        failed_results = unsafe_results or _costliest_failures(results, weights)
        main_failure = _with_progress(failed_results[0]) if failed_results else None
    except RuleError as error:
        return Report(no_points(part, str(error), points), lambda: None)
    # A later run of a scenario replaces the earlier one.
    final_results = {result.name: result for result in (*results, main_failure, *reruns) if result}
    safety_row = _safety_row(results, main_failure if unsafe_results else None, weights[SAFETY])
    broken_rules = {result.name: _violated_property(result) for result in unsafe_results}
    scenario_rows = _scenario_rows(list(final_results.values()), broken_rules, weights)
    rows = (*scenario_rows, safety_row)
    if not any(result.has_messages for result in (*results, *reruns)):
        rows = tuple(replace(row, points=0, text=NO_RPCS) if row.points else row for row in rows)
    not_reached = tuple(
        result.name for result in results if not (result.is_reached or result.failed)
    )
    if not main_failure:
        # No scenario failed, so the only possible problem is that safety could not be judged.
        problem = safety_row.text if safety_row.cause else ""
        grade = Grade(part, rows, problem, not_reached)
        return Report(grade, lambda: None)
    grade = Grade(part, rows, f"{main_failure.name}: {main_failure.sentence}", not_reached)
    return Report(
        grade,
        lambda: _shrunk_counterexample(node, main_failure) if shrink else main_failure.found,
        notice,
    )


def no_points(part: str, why: str, points: Mapping[str, int] | None = None) -> Grade:
    """No points for any criterion of this part. Raises ConfigError."""
    first_row, *other_rows = (
        Result(name, "", 0, max_points, "not run")
        for name, max_points in weights_of(part, points).items()
    )
    return Grade(part, (replace(first_row, text=why), *other_rows), why)


def _costliest_failures(
    results: Sequence[ScenarioResult], weights: dict[str, int]
) -> list[ScenarioResult]:
    """The scenarios that fail in the way that costs the most points; the earliest way in a tie."""
    groups: dict[str, list[ScenarioResult]] = {}
    for result in results:
        if result.failed:
            groups.setdefault(_failure_key(result), []).append(result)

    def cost(group: list[ScenarioResult]) -> int:
        costs_safety = any(
            result.name in PARTS[results[0].part].safety_scenarios and not _tests_safety(result)
            for result in group
        )
        return sum(weights[result.name] for result in group) + costs_safety * weights[SAFETY]

    return max(groups.values(), key=cost, default=[])


def _failure_key(result: ScenarioResult) -> str:
    """A text that is the same for scenarios that fail in the same way."""
    name = _violated_property(result)
    return name if name in NAMED_FAILURES else _problem(result) or result.sentence


def _with_tested_rules_only(unsafe_result: ScenarioResult) -> ScenarioResult:
    """Run a scenario again, and ignore the safety rules that it is not about."""
    ignored_rules = tuple(
        rule for rule in UNSAFE_FAILURES if rule not in TESTED_RULES[unsafe_result.name]
    )
    rules = unsafe_result.rules
    if unsafe_result.part != PERSISTENCE:
        rules = replace(rules, node_filter=partial(add_missing_saves, ignored_rules))
    [rerun] = run_scenarios(rules, [unsafe_result.name], unsafe_result.seed, ignored_rules, 1)
    return rerun


def _scenario_rows(
    results: Sequence[ScenarioResult], broken_rules: dict[str, str], weights: dict[str, int]
) -> Iterator[Result]:
    """Yield one row for each scenario.

    `broken_rules` maps a scenario's name to the safety rule that the Raft broke in its first run.
    If several scenarios fail in the same way, only the first row describes the failure.
    """
    first_scenario_by_failure: dict[str, str] = {}
    for result in results:
        name = result.name
        max_points = weights[result.name]
        text = result.sentence
        cause = _cause(result)
        property_name = _violated_property(result)
        failure_name = property_name if property_name in NAMED_FAILURES else ""
        first_scenario = first_scenario_by_failure.setdefault(_failure_key(result), name)
        if result.failed and first_scenario != name:
            text = f"{failure_name or 'The same error'}, as in {first_scenario}."
            cause = ""
        if name in broken_rules and broken_rules[name] != property_name:
            text = f"Unsafe ({broken_rules[name]}). Apart from that: {text or 'passed.'}"
            cause = ""
        # Some correct designs never reach the tested situation. Neither does a Raft that does
        # nothing, so avoiding the situation earns points only if the first scenario has passed.
        is_avoided = not (result.failed or (result.is_reached and result.is_applicable))
        points = max_points if result.passed or (is_avoided and results[0].passed) else 0
        yield Result(name, "", points, max_points, text or SCENARIOS[name].description, cause)


def _safety_row(
    results: Sequence[ScenarioResult], unsafe_result: ScenarioResult | None, max_points: int
) -> Result:
    if unsafe_result:
        return Result(
            SAFETY,
            "",
            0,
            max_points,
            f"{unsafe_result.name}: {unsafe_result.sentence}",
            _cause(unsafe_result),
        )
    safety_scenarios = PARTS[results[0].part].safety_scenarios
    untested_scenarios = [
        result.name
        for result in results
        if result.name in safety_scenarios and not _tests_safety(result)
    ]
    if untested_scenarios:
        text = f"Safety can't be judged until it gets through {', '.join(untested_scenarios)}."
        cause = "" if any(result.failed for result in results) else "Safety can't be judged"
        return Result(SAFETY, "", 0, max_points, text, cause)
    return Result(
        SAFETY,
        "",
        max_points,
        max_points,
        "It got through the safety scenarios, and broke no rule.",
    )


def _tests_safety(result: ScenarioResult) -> bool:
    """Whether the Raft got far enough in this scenario for its safety to be tested."""
    return result.is_reached and (result.passed or _violated_property(result) in CHECKED_LAST)


def _violated_property(result: ScenarioResult) -> str:
    return result.found.violation.property if result.found else ""


def _problem(result: ScenarioResult) -> str:
    """The node's mistake without its server, its input and the time, or ""."""
    violation = result.found.violation if result.found else None
    return violation.problem if isinstance(violation, RuleFailure) else ""


def _is_endless(result: ScenarioResult) -> bool:
    return result.found is not None and is_endless(result.found.violation)


def _cause(result: ScenarioResult) -> str:
    return result.found.diagnosis.name if result.found else ""


def _with_progress(failure: ScenarioResult) -> ScenarioResult:
    """Rerun a failure with the node's nextIndex and matchIndex, which help to explain it."""
    if _is_endless(failure):
        return failure
    rules = replace(failure.rules, node_filter=None)
    [rerun] = run_scenarios(rules, [failure.name], failure.seed, (SafetyRule.MATCH_INDEX,), 1)
    is_same_failure = rerun.failed and _violated_property(rerun) == _violated_property(failure)
    return rerun if is_same_failure else failure


def _shrunk_counterexample(node: NodeType, failure: ScenarioResult) -> Counterexample | None:
    """Shrink a failure to few actions. If that is not possible, return its original run.

    An endless loop is not shrunk, since each replay would wait for the timeout.
    """
    if _is_endless(failure) or _violated_property(failure) in (*EXPECTATIONS, VOTE_NOT_SAVED):
        return failure.found
    [rerun] = check_node(
        node,
        failure.name,
        seed=failure.seed,
        ignore=SafetyRule.MATCH_INDEX,
        cores=1,
        on_progress=silent,
    )
    return rerun.found or failure.found
