"""Gives points for a part of the project: some for each scenario, and a share for safety.

A scenario that breaks a safety rule is run again with only the rules that it is about, so that one
mistake does not cost all scenarios. The share also needs the part's safety scenarios, so that
getting stuck before a mistake shows does not earn it.
"""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial

from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore.checks.violation import RuleFailure
from raftcore.cluster.cluster import Cluster
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.conformance.script import EXPECTATIONS, NOT_FOLLOWING, NOT_SAVED, WRONG_TIMER
from raftcore.conformance.suite import rules_of, run_scenarios
from raftcore.course.grading.report import Grade, Report, Result
from raftcore.course.project.output_filters import add_missing_saves, hide_progress
from raftcore.course.project.parts import PARTS, SAFETY, weights_of
from raftcore.course.project.tested_rules import TESTED_RULES
from raftcore.fuzz import Counterexample, silent
from raftcore.fuzz.failure import has_timed_out, is_endless
from raftcore.fuzz.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.runner import LIVENESS
from raftcore.nodes.mirror import WRONG_APPLY, WRONG_SAVE
from raftcore.user_code.node_plugin import NodeType
from raftcore.vocabulary.errors import RUNAWAY, RuleError
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.step_rules import SafetyRule

RULES = tuple(name for name in (*ALL_PROPERTIES, *SafetyRule) if name not in LIVENESS)
"""The safety rules that a run can ignore."""

UNSAFE = (*RULES, NOT_SAVED, WRONG_SAVE, WRONG_APPLY)

NAMED = (*UNSAFE, *LIVENESS, *EXPECTATIONS, RUNAWAY)
"""Failures that have the same name in a notebook and in a sandbox, unlike a node's exceptions."""

CHECKED_LAST = (*LIVENESS, NOT_FOLLOWING, WRONG_TIMER)
"""A scenario looks for these failures only after it has tested safety."""


@public_function
@unattended()
def grade_part(
    node: NodeType,
    part: str,
    seed: int = 0,
    *,
    cores: int | None = None,
    points: Mapping[str, int] | None = None,
    shrink: bool = True,
) -> Report:
    """Grade a whole Raft in one part of the project. One that does not start gets no points.

    Args:
        node: A subclass of Node, or a Program.
        part: "elections", "replication", "persistence" or "snapshots".
        seed: A different seed gives different runs.
        cores: The number of worker processes. It does not affect the points.
        points: What scenarios or safety are worth instead of the default, such as {"safety": 5}.
        shrink: Whether the report's counterexample is shrunk, or only ends at its failure.

    Raises:
        ConfigError: An argument is not valid.
    """
    weights = weights_of(part, points)
    rules = replace(rules_of(node), node_filter=hide_progress)
    try:
        Cluster(3, rules=rules).close()
        [simplest] = run_scenarios(rules, PARTS[part].scenarios[:1], seed, (), 1)
        if simplest.found and has_timed_out(simplest.found.violation):
            # the others would wait for the timeout too
            return Report(no_points(part, simplest.sentence, points), lambda: simplest.found)
        results = [simplest, *run_scenarios(rules, PARTS[part].scenarios[1:], seed, (), cores)]
        unsafe = [result for result in results if _property(result) in UNSAFE]
        again = [_with_tested_rules_only(result) for result in unsafe]
        failed = unsafe or [result for result in results if result.failed]
        first = _with_progress(failed[0]) if failed else None
    except RuleError as error:
        return Report(no_points(part, str(error), points), lambda: None)
    jobs = {result.name: result for result in (*results, first, *again) if result}
    safety = _safety_row(results, first if unsafe else None, weights[SAFETY])
    broken = {result.name: _property(result) for result in unsafe}
    rows = *_scenario_rows(list(jobs.values()), broken, weights), safety
    not_reached = tuple(one.name for one in results if not (one.is_reached or one.failed))
    if not first:
        grade = Grade(part, rows, safety.text if safety.cause else "", not_reached)
        return Report(grade, lambda: None)
    grade = Grade(part, rows, f"{first.name}: {first.sentence}", not_reached)
    return Report(grade, lambda: _shrunk(node, first) if shrink else first.found)


def no_points(part: str, why: str, points: Mapping[str, int] | None = None) -> Grade:
    """No points for any criterion of this part. Raises ConfigError."""
    first, *rest = (
        Result(name, "", 0, most, "not run") for name, most in weights_of(part, points).items()
    )
    return Grade(part, (replace(first, text=why), *rest), why)


def _with_tested_rules_only(unsafe: ScenarioResult) -> ScenarioResult:
    """Run a scenario again, and ignore the safety rules that it is not about."""
    ignored = tuple(rule for rule in UNSAFE if rule not in TESTED_RULES[unsafe.name])
    rules = replace(unsafe.rules, node_filter=partial(add_missing_saves, ignored))
    [again] = run_scenarios(rules, [unsafe.name], unsafe.seed, ignored, 1)
    return again


def _scenario_rows(
    results: Sequence[ScenarioResult], broken: dict[str, str], weights: dict[str, int]
) -> Iterator[Result]:
    """One report row per scenario. `broken` has the safety rule that each violated earlier."""
    first_with: dict[str, str] = {}  # by failure
    for result in results:
        name = result.name
        most = weights[result.name]
        text = result.sentence
        cause = _cause(result)
        kind = _property(result) if _property(result) in NAMED else ""
        like = first_with.setdefault(kind or _problem(result) or text, name)
        if result.failed and like != name:
            text = f"{kind or 'The same error'}, as in {like}."
            cause = ""
        if name in broken and broken[name] != _property(result):
            text = f"Unsafe ({broken[name]}). Apart from that: {text or 'passed.'}"
            cause = ""
        # some correct designs avoid a situation, but so does a Raft that does nothing
        is_avoided = not (result.failed or (result.is_reached and result.is_applicable))
        earned = most if result.passed or (is_avoided and results[0].passed) else 0
        yield Result(name, "", earned, most, text or SCENARIOS[name].description, cause)


def _safety_row(
    results: Sequence[ScenarioResult], unsafe: ScenarioResult | None, most: int
) -> Result:
    if unsafe:
        return Result(SAFETY, "", 0, most, f"{unsafe.name}: {unsafe.sentence}", _cause(unsafe))
    needed = PARTS[results[0].part].safety_scenarios
    if missing := [one.name for one in results if one.name in needed and not _tests_safety(one)]:
        text = f"Safety can't be judged until it gets through {', '.join(missing)}."
        cause = "" if any(one.failed for one in results) else "Safety can't be judged"
        return Result(SAFETY, "", 0, most, text, cause)
    return Result(SAFETY, "", most, most, "It got through the safety scenarios, and broke no rule.")


def _tests_safety(result: ScenarioResult) -> bool:
    return result.is_reached and (result.passed or _property(result) in CHECKED_LAST)


def _property(result: ScenarioResult) -> str:
    return result.found.violation.property if result.found else ""


def _problem(result: ScenarioResult) -> str:
    """The node's mistake without its server, its input and the time, or ""."""
    violation = result.found.violation if result.found else None
    return violation.problem if isinstance(violation, RuleFailure) else ""


def _is_endless(result: ScenarioResult) -> bool:
    return result.found is not None and is_endless(result.found.violation)


def _cause(result: ScenarioResult) -> str:
    return result.found.diagnosis.name if result.found else ""


def _with_progress(failed: ScenarioResult) -> ScenarioResult:
    """The same failure with the reported nextIndex and matchIndex, which help to explain it."""
    if _is_endless(failed):
        return failed
    rules = replace(failed.rules, node_filter=None)
    [again] = run_scenarios(rules, [failed.name], failed.seed, (SafetyRule.MATCH_INDEX,), 1)
    return again if again.failed and _property(again) == _property(failed) else failed


def _shrunk(node: NodeType, failed: ScenarioResult) -> Counterexample | None:
    """The failure with few actions, or as it was if it does not repeat or can't be shrunk.

    An endless loop stays as it was too, since each replay would wait for the timeout.
    """
    if _is_endless(failed) or _property(failed) in EXPECTATIONS:
        return failed.found
    [again] = check_node(
        node,
        failed.name,
        seed=failed.seed,
        ignore=SafetyRule.MATCH_INDEX,
        cores=1,
        on_progress=silent,
    )
    return again.found or failed.found
