"""Runs named scenarios and random runs with a node, and shrinks what fails.

The node is the Raft under test. The results depend only on the node and the seed, and not on the
number of cores.

A job is a ScenarioResult whose run is still to come. Running it gives an Outcome, from which the
final result is built. A scenario's premise is the situation that it is meant to test; if a run does
not reach it, the job is attempted again with another seed.
"""

import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from functools import partial
from typing import NamedTuple
from zlib import crc32

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.console import unattended
from raftcore._support.progress_line import progress_callback, silent
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class, public_function
from raftcore.arguments.scalars import int_argument
from raftcore.checks.causes import (
    DEPOSED,
    NO_ANSWER,
    NO_LEADER,
    NOT_APPLIED,
    TOO_MANY_BYTES,
    TOO_MANY_MESSAGES,
    Cause,
)
from raftcore.checks.violation import RuleFailure
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.forks import repeat_run
from raftcore.conformance.premises import is_between_servers, premises_in
from raftcore.conformance.scenarios import ELECTIONS, SCENARIOS, SNAPSHOTS, NamedScenario
from raftcore.conformance.script import EXPECTATIONS, Script
from raftcore.errors import RUNAWAY, ConfigError, RuleError
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.hunt import minimize
from raftcore.fuzz.reports.counterexample import Counterexample
from raftcore.fuzz.reports.exclusions import Exclusions
from raftcore.fuzz.runner import run_and_check, run_seed, with_long_timeout
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.fuzz.seeds import map_seeds, single_core_note
from raftcore.nodes.mit import MitRaft
from raftcore.user_code.common.node_plugin import NodeType, is_node_type
from raftcore.user_code.determinism import NONDETERMINISTIC, nondeterministic_node
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import MessageAction
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.validation import as_list
from raftcore.workers import count_cores

RANDOM = "random"
PARTS = (*dict.fromkeys(scenario.part for scenario in SCENARIOS.values()), RANDOM)

MIT_PARTS = {
    lab + letter: part for lab in "23" for letter, part in zip("ABCD", PARTS, strict=False)
}
"""Maps MIT's names of the parts, such as "3A", to ours. Raft was its lab 2 until 2023."""

RUNS = 30
"""The default number of random runs."""

MAX_SHRUNK = 4
"""The maximum number of failures to shrink. The other runs are only cut off at their failure."""

MAX_REPLAYS = 150
"""The maximum number of replays for shrinking one failure."""

ATTEMPTS = 4
"""How many seeds a scenario may try in order to reach its premise."""

MAX_HANGS = 3
"""Testing stops after the node has hung in this many runs in a row, as the rest would hang too."""

MAX_STEPS = 2_500
"""A server's step limit for each simulated second of a scenario. Correct Rafts need about 500."""

CONFIG = replace(
    PRODUCTION, snapshot_every=0, client_limit_ms=600_000, session_timeout_ms=6_000_000
)
"""The settings of scenarios. Clients never give up, so each command must get an answer."""

SNAPSHOT_EVERY = 8

COURSE_CONFIG = replace(CONFIG, delay_ms=(0.1, 0.5), sync_ms=0)
"""Settings with a network about as fast as the reliable one in the tests of MIT's course."""

TIMING_FAILURES = NO_LEADER, DEPOSED, NO_ANSWER, NOT_APPLIED, TOO_MANY_MESSAGES, TOO_MANY_BYTES
"""The failures that a slow network alone can cause."""

COMPARED_RUNS = 4
"""How many seeds a failed scenario is tried with on each of the two networks."""

_VALUES = re.compile(
    r"had last received .*"  # the node's last input
    r"|\([^()]*\)"  # anything in parentheses, such as a message's fields
    r"|\{.*"  # everything from a brace on, such as the fields of an opaque message
    r"|\S{0,100}\d\S*"  # a word with a digit, such as 150 or S3
    r"|\b[A-Z]{3,} \S+"  # a command and its key, such as SET x
)
"""Matches the parts of a sentence that vary between reports of the same mistake."""


@public_class
class ScenarioResult(Struct, frozen=True):
    """The result of a named scenario or a random run.

    Get a list of these from `check_node`.

    Attributes:
        part: The part of the suite, such as "elections".
        name: The scenario's name, or "random".
        seed: The seed that determines the run.
        rules: The rulebook with the node that was tested.
        left_out: The properties and cluster sizes that were excluded from the whole test.
        sentence: Why the scenario did not pass, or "".
        was_run: False if it is not applicable, or if the node hung in too many earlier scenarios.
        is_applicable: False if it does not apply to this node. It then neither passes nor fails.
        found: The failure, with the actions that reproduce it. None if there is none to show.
        like: The title of an earlier result that failed with the same evidence, or "".
        is_reached: False if no attempt reached the situation to be tested. That is not a pass.
        attempt: Which run of the scenario this is, from 0.
        has_messages: Whether one server sent a message to another in that run of a named scenario.
    """

    part: str
    name: str
    seed: int
    rules: Rulebook
    left_out: Exclusions
    sentence: str = ""
    was_run: bool = True
    is_applicable: bool = True
    found: Counterexample | None = None
    like: str = ""
    is_reached: bool = True
    attempt: int = 0
    has_messages: bool = False

    @property
    def passed(self) -> bool:
        """Whether the scenario ran, reached the situation to be tested, and found no mistake."""
        return not self.sentence

    @property
    def failed(self) -> bool:
        """Whether the scenario found a mistake. One that was not run or not reached has not."""
        return self.found is not None or (self.was_run and self.is_reached and not self.passed)

    @property
    def title(self) -> str:
        """The name, and for a random run its seed."""
        return f"{RANDOM}-{self.seed}" if self.part == RANDOM else self.name

    def cluster(self) -> Cluster:
        """Replay the run up to its failure or its end. `Lab(result.cluster())` shows it.

        Close the cluster afterwards if the node is a Program.

        Raises:
            RuleError: The node does not start.
            ConfigError: The scenario needs initial logs, which the lab can't write for this node.
        """
        if self.found:
            return self.found.cluster()
        cluster, play = _begin(self)
        try:
            play(lambda: False)  # never stop early
        except BaseException:
            cluster.close()
            raise
        return cluster

    def __repr__(self) -> str:
        return f"{self.part} {self.title}: {self.sentence or 'passed'}"


@public_function
def check_node(
    node: NodeType,
    only: str | Iterable[str] = PARTS,
    *,
    seed: int = 1,
    runs: int = RUNS,
    ignore: str | Iterable[str] = (),
    min_size: int = 1,
    shrink: bool = True,
    cores: int | None = None,
    on_progress: Callable[[str], object] | None = None,
    on_first_failure: Callable[[ScenarioResult], object] = bool,
) -> list[ScenarioResult]:
    """Test a complete Raft with named scenarios and random runs.

    Args:
        node: A subclass of Node, or a Program.
        only: Names of scenarios, or of the parts "elections", "replication", "persistence",
            "snapshots" and "random". MIT's "3A" to "3D" stand for the first four parts.
        seed: The seed of the first random run. Each scenario derives its own seeds from it.
        runs: The number of runs in the part "random".
        ignore: Properties whose violations do not count.
        min_size: The minimum number of servers. Scenarios with fewer are not applicable.
        shrink: Whether to shrink the failures that are not like an earlier one.
        cores: The number of worker processes, by default one per core.
        on_progress: Called with each progress message, instead of showing it.
        on_first_failure: Called with the first failed result at once, before it is shrunk.

    Returns:
        One result for each scenario and each random run.

    Raises:
        ConfigError: An argument is not valid.
        RuleError: The node does not even start with an empty disk.
    """
    rules = with_long_timeout(rules_of(node))
    left_out = Exclusions.of(ignore, min_size)
    all_jobs = [_new_job(*run, rules, left_out) for run in _chosen_runs(only, seed, runs)]
    jobs = [job for job in all_jobs if job.is_applicable]
    count = count_cores(cores)
    with unattended():
        Cluster(3, rules=rules).close()  # raises RuleError at once if the node can't even start
    with progress_callback(on_progress) as show:
        outcomes = _run_all(jobs, count, show, on_first_failure)
        results = _results(jobs, outcomes)
        if isinstance(node, MitRaft):
            _blame_slow_network(results, outcomes, show)
        if shrink:
            _shrink_all(jobs, outcomes, results, count, show)
        score = f"{sum(result.passed for result in results)} of {len(results)} passed"
        notes = node.recognition.course_notes if isinstance(node, MitRaft) else ()
        show("\n".join([score, *notes]))
    remaining_results = iter(results)
    return [next(remaining_results) if job.is_applicable else job for job in all_jobs]


def rules_of(node: NodeType) -> Rulebook:
    """The rules of a cluster of this node. Raises ConfigError."""
    if not is_node_type(node):
        raise ConfigError(f"{short_repr(node)} must be a subclass of Node, or a Program")
    return Rulebook.of(None, node)


def run_scenarios(
    rules: Rulebook, names: list[str], seed: int, ignored: tuple[str, ...], cores: int | None
) -> list[ScenarioResult]:
    """Run these named scenarios as `check_node` does, but silently and without shrinking."""
    if not names:
        return []
    all_jobs = [_new_job(*run, rules, Exclusions(ignored)) for run in _chosen_runs(names, seed, 0)]
    jobs = [job for job in all_jobs if job.is_applicable]
    remaining_results = iter(_results(jobs, _run_all(jobs, count_cores(cores), silent, silent)))
    return [next(remaining_results) if job.is_applicable else job for job in all_jobs]


def _new_job(
    part: str, name: str, seed: int, rules: Rulebook, left_out: Exclusions
) -> ScenarioResult:
    """Create a job: the result of a run that is still to come. It starts out as a pass."""
    if part != RANDOM:  # a random run may have much faster links and timers
        rules = replace(rules, max_node_steps=MAX_STEPS)
    result = ScenarioResult(part, name, seed, rules, left_out)
    if part != RANDOM and SCENARIOS[name].size < left_out.min_size:
        reason = f"it has fewer than {left_out.min_size} servers"
    elif part != RANDOM and _scenario_of(result).logs and not rules.takes_initial_state:
        reason = "the lab can't write a log for an opaque node"
    else:
        return result
    return replace(result, sentence=f"not applicable: {reason}", was_run=False, is_applicable=False)


def _scenario_of(job: ScenarioResult) -> NamedScenario:
    """The job's scenario, in the variant without initial logs if the node is opaque."""
    scenario = SCENARIOS[job.name]
    if job.rules.is_opaque and scenario.without_logs:
        return scenario._replace(logs={}, play=scenario.without_logs)
    return scenario


def _chosen_runs(only: object, seed: object, runs: object) -> list[tuple[str, str, int]]:
    """The part, name and seed of each selected run."""
    choices = [only] if isinstance(only, str) else as_list(only) or [only]
    names = [
        MIT_PARTS.get(choice.upper(), choice) if isinstance(choice, str) else choice
        for choice in choices
    ]
    for name in names:
        if not isinstance(name, str) or name not in (*PARTS, *SCENARIOS):
            raise ConfigError(
                f"{short_repr(name)} is neither a part nor a scenario; the parts are "
                f"{', '.join(PARTS)} (or MIT's 3A to 3D), and the scenarios are "
                f"{', '.join(SCENARIOS)}"
            )
    first_seed = int_argument("seed", seed)
    count = int_argument("runs", runs)
    if first_seed is None:
        raise ConfigError(f"seed={short_repr(seed)} must be a whole number")
    if count is None or count < 0:
        raise ConfigError(f"runs={short_repr(runs)} must be a whole number, 0 or more")
    scenarios = [
        scenario
        for scenario in SCENARIOS.values()
        if scenario.part in names or scenario.name in names
    ]
    jobs = [(scenario.part, scenario.name, first_seed) for scenario in scenarios]
    jobs += [
        (RANDOM, RANDOM, first_seed + offset) for offset in range(count if RANDOM in names else 0)
    ]
    if not jobs:
        raise ConfigError("runs=0 leaves nothing to test; give 1 or more, or choose another part")
    return jobs


# ---- running

Outcome = Failure | str | None
"""How a run ended: a failure, the message of an error that left no run to replay, or None."""


def _run_all(
    jobs: list[ScenarioResult],
    cores: int,
    show: Callable[[str], object],
    on_first_failure: Callable[[ScenarioResult], object],
) -> list[Outcome]:
    """Run the jobs and return their outcomes. This stops early after MAX_HANGS hangs in a row.

    Each element of `jobs` is updated with its last attempt, and whether its premise was reached.
    """
    outcomes: list[Outcome] = []
    work = partial(_run, tuple(jobs))
    hangs = 0
    with closing(map_seeds(work, range(len(jobs)), min(cores, len(jobs)))) as completions:
        for position, (attempt, (outcome, is_reached, has_messages)) in completions:
            job = replace(jobs[position], has_messages=has_messages)
            jobs[position] = _with_attempt(job, attempt, is_reached)
            outcomes.append(outcome)
            failure_count = len(outcomes) - outcomes.count(None)
            if failure_count == 1 and outcome is not None:
                on_first_failure(_results(jobs, outcomes)[position])
            show(
                f"{position + 1} of {len(jobs)} run, {failure_count} failed: {jobs[position].name}"
            )
            hangs = hangs + 1 if _hangs(jobs[position], outcome) else 0
            if hangs == MAX_HANGS:
                break
    return outcomes


def _hangs(job: ScenarioResult, outcome: Outcome) -> bool:
    """Whether the node hung: the run ended because it hit a limit.

    A named scenario that exceeds MAX_STEPS (a RUNAWAY) does not count, since it ends quickly.
    """
    if not isinstance(outcome, Failure) or not outcome.is_timeout:
        return False
    return job.part == RANDOM or outcome.violation.property != RUNAWAY


def _with_attempt(job: ScenarioResult, attempt: int, is_reached: bool) -> ScenarioResult:
    if is_reached:
        return replace(job, attempt=attempt)
    sentence = f"not reached in {attempt + 1} runs: {SCENARIOS[job.name].premise}"
    return replace(job, attempt=attempt, is_reached=False, sentence=sentence)


class _Findings(NamedTuple):
    """What a run has shown. The flags are those of a ScenarioResult."""

    outcome: Outcome
    is_reached: bool
    has_messages: bool = False


def _run(jobs: Sequence[ScenarioResult], position: int) -> tuple[int, _Findings]:
    """Run a job's attempts. Return the last attempt's number, and the findings."""
    job = jobs[position]
    is_reached = False
    has_messages = False
    repeats = 1 if job.part == RANDOM else SCENARIOS[job.name].repeats
    for attempt in range(max(repeats, ATTEMPTS)):
        outcome, has_premise, has_messages = _run_once(replace(job, attempt=attempt))
        is_reached |= has_premise
        if outcome is not None or (is_reached and attempt + 1 >= repeats):
            # An error message counts as reached, so that it is reported as a failure.
            return attempt, _Findings(outcome, is_reached or isinstance(outcome, str), has_messages)
    return attempt, _Findings(None, False, has_messages)


@unattended()
def _run_once(job: ScenarioResult, config: Config = CONFIG) -> _Findings:
    """Run one attempt."""
    ignored = job.left_out.ignored
    min_size = job.left_out.min_size
    try:
        if job.part == RANDOM:
            failure = run_seed(job.seed, job.rules, ignored=ignored, min_size=min_size).failure
            return _Findings(failure, is_reached=True)
        cluster, play = _begin(job, config)
        with cluster:  # the checks at the end submit commands
            check_end = job.part != ELECTIONS  # a Raft with only elections can't take commands yet
            failure = run_and_check(cluster, play, None, check_end, ignored).failure
            has_premise = SCENARIOS[job.name].premise in premises_in(cluster.trace)
            return _Findings(failure, has_premise, any(map(is_between_servers, cluster.trace)))
    except RuleError as error:
        return _Findings(str(error), is_reached=False)


def _begin(
    job: ScenarioResult, config: Config = CONFIG
) -> tuple[Cluster, Callable[[Callable[[], object]], None]]:
    """Create the job's cluster at time 0, and the function that runs it.

    That function takes a condition for stopping early, which only a random run uses.
    """
    if job.part == RANDOM:
        run = RandomRun(job.seed, job.rules, min_size=job.left_out.min_size)
        return run.cluster, run.run
    scenario = _scenario_of(job)
    config = replace(config, snapshot_every=SNAPSHOT_EVERY if scenario.part == SNAPSHOTS else 0)
    seed = crc32(f"{job.name} {job.seed} {job.attempt}".encode())
    cluster = Cluster(scenario.size, seed, config, job.rules, logs=scenario.logs)
    return cluster, lambda _stop: scenario.play(Script(cluster, job.rules, job.left_out.ignored))


# ---- failures


def _blame_slow_network(
    results: list[ScenarioResult], outcomes: list[Outcome], show: Callable[[str], object]
) -> None:
    """Blame the lab's slow network for the first failure of each kind, if it is the cause."""
    kinds = set(TIMING_FAILURES)
    for position, failure in enumerate(outcomes):
        if not isinstance(failure, Failure) or failure.kind not in kinds:
            continue
        kinds.remove(failure.kind)
        show(f"trying {results[position].title} on a faster network")
        if not _needs_slow_network(results[position], failure):
            continue
        sentence = (
            "this Raft needs a faster network than the lab's, whose round trip takes 60 to 120 ms "
            "on its clock. With at most 3 ms, about as in the course, it passed this scenario in "
            f"all {COMPARED_RUNS} runs"
        )
        if cause := failure.cause:
            sentence += f". In the failed run, {cause.sentence}"
        else:
            cause = Cause(failure.violation.at_ms, sentence)
        new_failure = replace(failure, cause=replace(cause, sentence=sentence, is_likely=True))
        outcomes[position] = new_failure
        results[position] = _with_failure(
            results[position], _unshrunk_counterexample(results[position], new_failure)
        )


def _needs_slow_network(job: ScenarioResult, failure: Failure) -> bool:
    """Whether a scenario always passes on the course's network, and mostly fails on the lab's."""
    if any(isinstance(action, MessageAction) for action in failure.full_scenario.actions):
        return False  # fast messages would arrive before the scenario can hold them
    runs = [replace(job, attempt=job.attempt + number) for number in range(COMPARED_RUNS)]
    for run in runs:
        outcome, has_premise, _ = _run_once(run, COURSE_CONFIG)
        if outcome is not None or not has_premise:
            return False
    # A rare failure would vanish with any change of timing, so it must also be a frequent one.
    failure_count = 1  # the first of `runs` is the one that has failed already
    for run in runs[1:]:
        outcome = _run_once(run).outcome
        if isinstance(outcome, Failure) and outcome.kind == failure.kind:
            failure_count += 1
        if 2 * failure_count > COMPARED_RUNS:
            return True
    return False


def _results(jobs: Sequence[ScenarioResult], outcomes: Sequence[Outcome]) -> list[ScenarioResult]:
    """Combine each job with its outcome, and mark the failures that are like an earlier one."""
    results = list(jobs)
    first_titles: dict[object, str] = {}
    for position, outcome in enumerate(outcomes):
        if outcome is None:
            continue
        if isinstance(outcome, Failure):
            result = _with_failure(
                results[position], _unshrunk_counterexample(jobs[position], outcome)
            )
        else:
            result = replace(results[position], sentence=outcome)
        evidence = _evidence(outcome)
        results[position] = replace(result, like=first_titles.get(evidence, ""))
        first_titles.setdefault(evidence, result.title)
    finished_results = results[: len(outcomes)]
    skipped_jobs = results[len(outcomes) :]
    sentence = f"not run, because {MAX_HANGS} runs in a row ran into a limit"
    return finished_results + [
        replace(job, sentence=sentence, was_run=False) for job in skipped_jobs
    ]


def _evidence(outcome: Failure | str) -> object:
    """A key that is equal for failures of one mistake. The property alone would be too coarse."""
    if isinstance(outcome, str):
        return _stable_words(outcome)
    if isinstance(outcome.violation, RuleFailure) and outcome.violation.line:
        return outcome.signature
    cause = outcome.cause
    if cause and cause.rule:
        return outcome.signature, _stable_words(cause.sentence)
    cause_text = cause.sentence if cause else ""
    return outcome.signature, _stable_words(outcome.violation.sentence), _stable_words(cause_text)


def _stable_words(sentence: str) -> frozenset[str]:
    """The words of a sentence, without the values that differ from run to run."""
    return frozenset(re.findall(r"\w+", _VALUES.sub("", sentence)))


def _with_failure(result: ScenarioResult, counterexample: Counterexample) -> ScenarioResult:
    """Attach a failure to the result, with this process's node instead of the worker's copy."""
    scenario = replace(counterexample.scenario, rules=result.rules.names())
    counterexample = replace(counterexample, scenario=scenario, rules=result.rules)
    return replace(result, sentence=str(counterexample.diagnosis), found=counterexample)


def _unshrunk_counterexample(job: ScenarioResult, failure: Failure) -> Counterexample:
    """Build a counterexample from the run up to its failure, without shrinking it."""
    scenario = failure.full_scenario.until(failure.violation.at_ms)
    actions = len(scenario.actions)
    return Counterexample(
        job.seed, scenario, failure.violation, actions, job.rules, cause=failure.cause
    )


def _shrink_all(
    jobs: Sequence[ScenarioResult],
    outcomes: Sequence[Outcome],
    results: list[ScenarioResult],
    cores: int,
    show: Callable[[str], object],
) -> None:
    """Shrink the failures in `results` that are not like an earlier one."""
    failures = {
        position: outcome
        for position, outcome in enumerate(outcomes)
        if isinstance(outcome, Failure) and not results[position].like
    }
    positions = list(failures)

    def show_position(position: int) -> None:
        number = positions.index(position) + 1
        show(f"shrinking failure {number} of {len(positions)}: {jobs[position].title}")

    work = partial(_shrink_one, failures, jobs)
    workers = min(cores, len(positions))
    # Without worker processes, the shrinking runs here and can show its own progress.
    if workers <= 1 or single_core_note(work, workers):
        work = partial(work, show_position=show_position)
    with closing(map_seeds(work, positions, workers, show_position)) as counterexamples:
        for position, counterexample in counterexamples:
            results[position] = _with_failure(results[position], counterexample)


def _shrink_one(
    failures: dict[int, Failure],
    jobs: Sequence[ScenarioResult],
    position: int,
    show_position: Callable[[int], object] = silent,
) -> Counterexample:
    """Shrink a failure, and strip its rules so that a worker process can return it."""
    show_position(position)
    failure = failures[position]
    job = jobs[position]
    shrinkable = [
        candidate_position
        for candidate_position, candidate in failures.items()
        if candidate.violation.property not in EXPECTATIONS
    ]
    if position in shrinkable[:MAX_SHRUNK]:
        counterexample = minimize(
            job.seed,
            failure,
            job.rules,
            lambda _: show_position(position),
            max_replays=MAX_REPLAYS,
            min_size=job.left_out.min_size,
        )
    else:
        counterexample = _unshrunk_counterexample(job, failure)
        at_ms = counterexample.violation.at_ms
        # If the node is not deterministic, a replay may not show the failure, so report that.
        repeat = partial(repeat_run, Cluster, counterexample.scenario, at_ms)
        if not failure.is_timeout and (sentence := nondeterministic_node(job.rules, repeat)):
            violation = RuleFailure(NONDETERMINISTIC, at_ms, sentence, (), ())
            counterexample = replace(counterexample, violation=violation, cause=None)
    return replace(counterexample, rules=Rulebook())
