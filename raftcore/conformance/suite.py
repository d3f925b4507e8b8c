"""Runs named scenarios and random runs with a node, and shrinks what fails.

The results depend only on the node and the seed, and not on the number of cores.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import closing
from functools import partial
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.violation import RuleFailure
from raftcore.cluster.cluster import Cluster, repeat_run
from raftcore.conformance.scenarios import ELECTIONS, SCENARIOS, SNAPSHOTS
from raftcore.conformance.script import EXPECTATIONS, Script
from raftcore.custom_rules.determinism import NONDETERMINISTIC, nondeterministic_node
from raftcore.custom_rules.python_node import NodeType, is_node_type
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.hunt import Counterexample, minimize
from raftcore.fuzz.progress_line import progress_callback
from raftcore.fuzz.runner import run_and_check, run_seed, with_long_timeout
from raftcore.fuzz.seeds import map_seeds
from raftcore.fuzz.workload import RandomRun
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ConfigError, RuleError
from raftcore.vocabulary.keywords import checks_keywords, short_repr
from raftcore.vocabulary.scalars import as_int
from raftcore.vocabulary.validation import as_list
from raftcore.workers import count_cores

RANDOM = "random"
PARTS = (*dict.fromkeys(scenario.part for scenario in SCENARIOS.values()), RANDOM)

RUNS = 30
"""The default number of random runs."""

MAX_SHRUNK, MAX_REPLAYS = 4, 150
"""The maximum number of failures to shrink, and of replays for each. Others are only cut."""

CONFIG = Config(snapshot_every=0, client_limit_ms=600_000, session_timeout_ms=6_000_000)
"""No client gives up, so each command must get an answer."""

SNAPSHOT_EVERY = 8


class ScenarioResult(Struct, frozen=True):
    """The result of a named scenario, or of a random run, whose name is "random".

    sentence: why it has not passed, or "". was_run: False if the node hung in an earlier one.
    found: the failure, with the actions that repeat it; None if the run can't be shown.
    like: the title of the first result that has violated the same property, if that is a different
    result.
    """

    part: str
    name: str
    seed: int
    rules: Rulebook
    sentence: str = ""
    was_run: bool = True
    found: Counterexample | None = None
    like: str = ""

    @property
    def passed(self) -> bool:
        return not self.sentence

    @property
    def title(self) -> str:
        """The name, and for a random run its seed."""
        return f"{RANDOM}-{self.seed}" if self.part == RANDOM else self.name

    def cluster(self) -> Cluster:
        """The run up to its failure, or up to its end; `Lab(result.cluster())` shows it.

        Close it if the node is a program. Raises RuleError if the node does not start in it.
        """
        if self.found:
            return self.found.cluster()
        cluster, play = _begin(self.name, self.seed, self.rules)
        try:
            play(bool)
        except BaseException:
            cluster.close()
            raise
        return cluster

    def __repr__(self) -> str:
        return f"{self.part} {self.title}: {self.sentence or 'passed'}"


class _Job(NamedTuple):
    part: str
    name: str
    seed: int


@checks_keywords
def check_node(
    node: NodeType,
    only: str | Iterable[str] = PARTS,
    seed: int = 1,
    runs: int = RUNS,
    *,
    shrink: bool = True,
    cores: int | None = None,
    on_progress: Callable[[str], object] | None = None,
) -> list[ScenarioResult]:
    """Test a subclass of Node or a Program, and return a result for each scenario and random run.

    - only: names of PARTS and of SCENARIOS
    - seed: of each scenario, and of the first random run
    - runs: the number of runs in the part "random"
    - shrink: whether the first failure of each property is shrunk
    - cores, on_progress: as for `hunt`

    Raises ConfigError, and RuleError if the node does not even start with an empty disk.
    """
    if not is_node_type(node):
        raise ConfigError(f"{short_repr(node)} must be a subclass of Node, or a Program")
    jobs, count = _jobs(only, seed, runs), count_cores(cores)
    rules = with_long_timeout(Rulebook.of(None, node))
    Cluster(3, rules=rules).close()
    with progress_callback(on_progress) as show:
        outcomes = _run_all(jobs, rules, count, show)
        results = _results(jobs, outcomes, rules)
        failures = {
            place: outcome
            for place, outcome in enumerate(outcomes)
            if shrink and isinstance(outcome, Failure) and not results[place].like
        }
        work = partial(_shrunk, failures, jobs, rules)
        if failures:
            show("shrinking the failures")
            with closing(map_seeds(work, list(failures), min(count, len(failures)))) as shrunk:
                for place, found in shrunk:
                    results[place] = _with_failure(results[place], found)
        show(f"{sum(result.passed for result in results)} of {len(results)} passed")
    return results


def _jobs(only: object, seed: object, runs: object) -> list[_Job]:
    names = [only] if isinstance(only, str) else as_list(only) or [only]
    for name in names:
        if not isinstance(name, str) or name not in (*PARTS, *SCENARIOS):
            raise ConfigError(
                f"{short_repr(name)} is neither a part nor a scenario; the parts are "
                f"{', '.join(PARTS)}, and the scenarios are {', '.join(SCENARIOS)}"
            )
    first, count = as_int(seed), as_int(runs)
    if first is None:
        raise ConfigError(f"seed={short_repr(seed)} must be a whole number")
    if count is None or count < 0:
        raise ConfigError(f"runs={short_repr(runs)} must be a whole number, 0 or more")
    named = [
        scenario
        for scenario in SCENARIOS.values()
        if scenario.part in names or scenario.name in names
    ]
    jobs = [_Job(scenario.part, scenario.name, first) for scenario in named]
    jobs += [_Job(RANDOM, RANDOM, first + n) for n in range(count if RANDOM in names else 0)]
    if not jobs:
        raise ConfigError("runs=0 leaves nothing to test; give 1 or more, or choose another part")
    return jobs


# ---- running

Outcome = Failure | str | None
"""A failure, the sentence of an error that has left no run, or None for a pass."""


def _run_all(
    jobs: Sequence[_Job], rules: Rulebook, cores: int, show: Callable[[str], object]
) -> list[Outcome]:
    """The outcomes up to the first job in which the node hangs, since each would take as long."""
    outcomes: list[Outcome] = []
    work = partial(_run, jobs, rules)
    with closing(map_seeds(work, range(len(jobs)), min(cores, len(jobs)))) as finished:
        for place, outcome in finished:
            outcomes.append(outcome)
            failed = len(outcomes) - outcomes.count(None)
            show(f"{place + 1} of {len(jobs)} run, {failed} failed: {jobs[place].name}")
            if isinstance(outcome, Failure) and outcome.is_timeout:
                break
    return outcomes


def _run(jobs: Sequence[_Job], rules: Rulebook, place: int) -> Outcome:
    part, name, seed = jobs[place]
    try:
        if part == RANDOM:
            return run_seed(seed, rules).failure
        cluster, play = _begin(name, seed, rules)
        with cluster:  # the checks at the end submit commands
            return run_and_check(cluster, play, None, check_end=part != ELECTIONS).failure
    except RuleError as error:
        return str(error)


def _begin(
    name: str, seed: int, rules: Rulebook
) -> tuple[Cluster, Callable[[Callable[[], object]], None]]:
    """A cluster at time 0, and the function that runs it."""
    if name == RANDOM:
        run = RandomRun(seed, rules)
        return run.cluster, run.run
    named = SCENARIOS[name]
    config = replace(CONFIG, snapshot_every=SNAPSHOT_EVERY if named.part == SNAPSHOTS else 0)
    cluster = Cluster(named.size, seed, config, rules, logs=named.logs)
    return cluster, lambda _stop: named.play(Script(cluster, rules))


# ---- failures


def _results(
    jobs: Sequence[_Job], outcomes: Sequence[Outcome], rules: Rulebook
) -> list[ScenarioResult]:
    results = [ScenarioResult(*job, rules) for job in jobs]
    first: dict[str, str] = {}
    for place, outcome in enumerate(outcomes):
        if outcome is None:
            continue
        if isinstance(outcome, Failure):
            kind = outcome.violation.property
            result = _with_failure(results[place], _cut(jobs[place].seed, outcome, rules))
        else:
            kind, result = "", replace(results[place], sentence=outcome)
        results[place] = replace(result, like=first.get(kind, ""))
        first.setdefault(kind, result.title)
    ran, not_run = results[: len(outcomes)], results[len(outcomes) :]
    sentence = f"not run, because {ran[-1].title} ran into a limit"
    return ran + [replace(job, sentence=sentence, was_run=False) for job in not_run]


def _with_failure(result: ScenarioResult, found: Counterexample) -> ScenarioResult:
    """The failure gets the node of this process, since a worker knows only a copy of it."""
    scenario = replace(found.scenario, rules=result.rules.names())
    found = replace(found, scenario=scenario, rules=result.rules)
    return replace(result, sentence=str(found.diagnosis), found=found)


def _cut(seed: int, failure: Failure, rules: Rulebook) -> Counterexample:
    """The run up to the moment of its failure."""
    scenario = failure.full_scenario.until(failure.violation.at_ms)
    actions = len(scenario.actions)
    return Counterexample(seed, scenario, failure.violation, actions, rules, cause=failure.cause)


def _shrunk(
    failures: dict[int, Failure], jobs: Sequence[_Job], rules: Rulebook, place: int
) -> Counterexample:
    """The failure with few actions. It has no rules, so that it can leave a worker process."""
    failure, seed = failures[place], jobs[place].seed
    shrinkable = [
        n for n, failed in failures.items() if failed.violation.property not in EXPECTATIONS
    ]
    if place in shrinkable[:MAX_SHRUNK]:
        found = minimize(seed, failure, rules, max_replays=MAX_REPLAYS)
    else:
        found = _cut(seed, failure, rules)
        at_ms = found.violation.at_ms
        # otherwise a replay might not show what the sentence says
        repeat = partial(repeat_run, found.scenario, at_ms)
        if sentence := not failure.is_timeout and nondeterministic_node(rules, repeat):
            violation = RuleFailure(NONDETERMINISTIC, at_ms, sentence, (), ())
            found = replace(found, violation=violation, cause=None)
    return replace(found, rules=Rulebook())
