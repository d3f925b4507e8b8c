"""Gives points for a part of the project: all or none for each scenario of `check_node`."""

from collections.abc import Mapping
from functools import partial

from raftcore import conformance
from raftcore.conformance import check_node
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.conformance.suite import RANDOM
from raftcore.course.grading.report import Grade, Report, Result
from raftcore.course.project.parts import ASKS_FOR_VOTES, PARTS, Part
from raftcore.custom_rules.python_node import NodeType
from raftcore.fuzz import Counterexample, silent
from raftcore.fuzz.failure import is_endless
from raftcore.vocabulary.errors import ConfigError, RuleError
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.messages import RequestVote

RANDOM_RUNS = 5

DESCRIPTIONS = {
    ASKS_FOR_VOTES: "A server that does not hear from a leader sends RequestVote.",
    **{name: scenario.description for name, scenario in SCENARIOS.items()},
    RANDOM: f"All invariants hold in {RANDOM_RUNS} random runs with faults.",
}


def grade_part(node: NodeType, part: str, seed: int = 0, cores: int | None = None) -> Report:
    """Grade a whole Raft, a subclass of Node or a Program, in one part of the project.

    part: "elections", "replication", "persistence" or "snapshots". seed: a different seed gives
    different runs. cores: the number of worker processes; the points are the same.

    A node that does not start gets no points. Raises ConfigError.
    """
    points = _find_part(part).points
    check = partial(check_node, node, seed=seed, shrink=False, cores=cores, on_progress=silent)
    try:
        results = check(part)
        # a Raft without snapshots passes the random runs too
        if RANDOM in points and all(result.passed for result in results):
            results += check(RANDOM, runs=RANDOM_RUNS)
    except RuleError as error:
        return Report(no_points(part, str(error)), lambda: None)
    mistakes = {name: _mistake(name, results) for name in points}
    first = next((result for result in results if not result.passed), None)
    if first is None:
        return Report(_grade(part, mistakes, ""), lambda: None)
    grade = _grade(part, mistakes, f"{first.title}: {first.sentence}")
    return Report(grade, partial(_shrunk, node, first))


def no_points(part: str, why: str) -> Grade:
    """No points for any criterion of this part. Raises ConfigError."""
    return _grade(part, dict.fromkeys(_find_part(part).points, why), why)


def _find_part(name: object) -> Part:
    if not isinstance(name, str) or name not in PARTS:
        raise ConfigError(
            f"{short_repr(name)} is not a part of the project; the parts are {', '.join(PARTS)}"
        )
    return PARTS[name]


def _grade(part: str, mistakes: Mapping[str, str | None], first: str) -> Grade:
    criteria = (
        Result(name, "", points, points, DESCRIPTIONS[name])
        if (mistake := mistakes[name]) is None
        else Result(name, "", 0, points, mistake)
        for name, points in PARTS[part].points.items()
    )
    return Grade(part, tuple(criteria), first)


def _mistake(criterion: str, results: list[conformance.ScenarioResult]) -> str | None:
    """Why a criterion gets no points, or None."""
    if criterion == ASKS_FOR_VOTES:
        asks = any(result.passed for result in results) or _has_asked_for_votes(results[0])
        return None if asks else "no server has sent RequestVote"
    own = [result for result in results if result.name == criterion]
    if not own:
        return "not run, because a scenario in this part failed"
    return next((result.sentence for result in own if not result.passed), None)


def _has_asked_for_votes(failed: conformance.ScenarioResult) -> bool:
    if not failed.found:
        return False
    try:
        with failed.cluster() as cluster:
            sent = (event.message for event in cluster.trace if isinstance(event, MessageSent))
            return any(isinstance(message, RequestVote) for message in sent)
    except RuleError:  # a node that starts only sometimes
        return False


def _shrunk(node: NodeType, failed: conformance.ScenarioResult) -> Counterexample | None:
    """The failure with few actions, or as it was if it does not repeat.

    An endless loop stays as it was too, since each replay would wait for the timeout.
    """
    if failed.found and is_endless(failed.found.violation.property):
        return failed.found
    [again] = check_node(node, failed.name, failed.seed, runs=1, cores=1, on_progress=silent)
    return again.found or failed.found
