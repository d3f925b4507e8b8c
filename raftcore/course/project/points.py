"""Gives points for a part of the project. They depend only on its worst failure.

So a mistake costs the same whether it shows in one scenario or in all, and grading can stop as soon
as the points are certain.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from raftcore.checks.causes import DEPOSED, TOO_MANY_BYTES, TOO_MANY_MESSAGES
from raftcore.conformance import ScenarioResult, check_node
from raftcore.conformance.scenarios import SNAPSHOTS
from raftcore.conformance.script import EXPECTATIONS, NOT_SAVED
from raftcore.conformance.suite import RANDOM
from raftcore.course.grading.report import Grade, Report, Result
from raftcore.course.project.parts import PARTS
from raftcore.custom_rules.python_node import NodeType
from raftcore.fuzz import Counterexample, silent
from raftcore.fuzz.exclusions import Exclusions
from raftcore.fuzz.failure import is_endless
from raftcore.fuzz.run_statistics import ALL_PROPERTIES
from raftcore.fuzz.runner import LIVENESS
from raftcore.nodes.mirror import WRONG_APPLY, WRONG_SAVE
from raftcore.vocabulary.errors import RUNAWAY, ConfigError, RuleError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.step_rules import SafetyRule

RANDOM_RUNS = 5

CRITERIA = (
    ("works", 8, "It does the job of the first scenario, even if it breaks a safety rule."),
    ("safe", 6, "No scenario has shown it to break a safety rule."),
    (
        "mostly live",
        3,
        "It gets stuck or crashes in at most one scenario, and never hangs.",
    ),
    ("live", 2, "It never gets stuck or crashes."),
    ("efficient", 1, "It does not send too many messages or bytes."),
)
"""Name, points and description. Each counts only if all before it are met."""

WORKS, SAFE, MOSTLY_LIVE, LIVE, EFFICIENT = range(len(CRITERIA))

MAX_POINTS = sum(points for _, points, _ in CRITERIA)

SAFETY = tuple(name for name in (*ALL_PROPERTIES, *SafetyRule) if name not in LIVENESS)


def grade_part(
    node: NodeType, part: str, seed: int = 0, cores: int | None = None, *, shrink: bool = True
) -> Report:
    """Grade a whole Raft, a subclass of Node or a Program, in one part of the project.

    part: "elections", "replication", "persistence" or "snapshots". seed: a different seed gives
    different runs. cores: the number of worker processes; the points are the same.
    shrink: whether the report's counterexample is shrunk, or only ends at its failure.

    A node that does not start gets no points. Raises ConfigError.
    """
    _check_part(part)
    # random runs offer snapshots, so a snapshot bug would cost an earlier part
    only = [part, RANDOM] if part == SNAPSHOTS else [part]
    try:
        results = check_node(
            node,
            only,
            seed,
            RANDOM_RUNS,
            shrink=False,
            cores=cores,
            on_progress=silent,
            until=_is_decided,
        )
    except RuleError as error:
        return Report(no_points(part, str(error)), lambda: None)
    if not _does_its_job(results[0]):
        missed, worst = WORKS, [results[0]]
    elif not (found := _worst(results)):
        return Report(_grade(part, len(CRITERIA)), lambda: None)
    else:
        missed, worst = found
    why = f"{worst[0].title}: {worst[0].sentence}"
    also = "".join(f" It also fails in {result.title}." for result in worst[1:])
    cause = worst[0].found.diagnosis.name if worst[0].found else ""
    grade = _grade(part, missed, why + also, cause)
    return Report(grade, lambda: _shrunk(node, worst[0]) if shrink else worst[0].found)


def no_points(part: str, why: str) -> Grade:
    """No points for any criterion of this part. Raises ConfigError."""
    _check_part(part)
    return _grade(part, WORKS, why)


def _check_part(name: object) -> None:
    if not isinstance(name, str) or name not in PARTS:
        raise ConfigError(
            f"{short_repr(name)} is not a part of the project; the parts are {', '.join(PARTS)}"
        )


def _grade(part: str, missed: int, why: str = "", cause: str = "") -> Grade:
    """missed: the place of the first criterion that is not met."""
    criteria = []
    for place, (name, points, description) in enumerate(CRITERIA):
        if place < missed:
            criteria.append(Result(name, "", points, points, description))
        elif place == missed:
            criteria.append(Result(name, "", 0, points, why, cause))
        else:
            criteria.append(Result(name, "", 0, points, f'needs "{CRITERIA[missed][0]}" first'))
    return Grade(part, tuple(criteria), why)


def _property(result: ScenarioResult) -> str:
    return result.found.violation.property if result.found else ""


def _got_through(first: ScenarioResult) -> bool:
    """Whether the first scenario got its leader or its answers, even if things then went wrong."""
    return not first.failed or _property(first) in (DEPOSED, *LIVENESS)


def _does_its_job(first: ScenarioResult) -> bool:
    """Whether it gets through the first scenario without safety rules and final checks."""
    if _property(first) not in (*SAFETY, RUNAWAY):
        return _got_through(first)
    try:
        replace(first, found=None, left_out=Exclusions(SAFETY)).cluster().close()
    except RuleError as error:
        return error.finding == DEPOSED
    return True


def _worst(results: Sequence[ScenarioResult]) -> tuple[int, list[ScenarioResult]] | None:
    """The first criterion after "works" that these results miss, and the failures that show it."""
    failed = [result for result in results if result.failed]
    unsafe = [
        one for one in failed if _property(one) in (*SAFETY, NOT_SAVED, WRONG_SAVE, WRONG_APPLY)
    ]
    if unsafe:
        return SAFE, unsafe
    stuck = [one for one in failed if _property(one) not in (TOO_MANY_MESSAGES, TOO_MANY_BYTES)]
    if len(stuck) > 1 or any(is_endless(_property(one)) for one in stuck):
        return MOSTLY_LIVE, stuck
    if stuck:
        return LIVE, stuck
    return (EFFICIENT, failed) if failed else None


def _is_decided(results: Sequence[ScenarioResult]) -> bool:
    """Whether to stop. Runs that are stuck take long, and show little about safety."""
    worst = _worst(results)
    return not _got_through(results[0]) or (worst is not None and worst[0] <= MOSTLY_LIVE)


def _shrunk(node: NodeType, failed: ScenarioResult) -> Counterexample | None:
    """The failure with few actions, or as it was if it does not repeat or can't be shrunk.

    An endless loop stays as it was too, since each replay would wait for the timeout.
    """
    if is_endless(_property(failed)) or _property(failed) in EXPECTATIONS:
        return failed.found
    [again] = check_node(node, failed.name, failed.seed, runs=1, cores=1, on_progress=silent)
    return again.found or failed.found
