"""Shrinks a failure of client programs to a few steps: commands and faults.

Removing a command would give a run that no program produces. So a candidate has fewer faults,
clients or servers, or less time, and the programs run again. Any such change shifts their commands
against the faults, so it often works only together with other times or another seed. A random
search tries these combinations.
"""

from collections.abc import Callable
from math import inf
from random import Random

from msgspec.structs import replace

from raftcore.cluster.api.cluster import AnyRules
from raftcore.formats.scenario import Scenario
from raftcore.fuzz.application import TERMINATION, programs_in
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import counted_replay
from raftcore.fuzz.runs.application_runs import AFTER_FAULTS_MS, STALLS_MS
from raftcore.fuzz.shrinking.shrink import DEFAULTS, ROUND_TIMES_MS, Shrinker, fails_in_raft
from raftcore.fuzz.shrinking.simplifications import (
    with_fewer_servers,
    with_rounder_times,
    with_simpler_actions,
    with_usual_settings,
)
from raftcore.fuzz.termination import stuck_since_ms
from raftcore.vocabulary.actions import (
    Action,
    Partition,
    SetLink,
    StartWorkload,
    client_count,
    client_names,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.wording import counted

ATTEMPTS_PER_STEP = 5
"""The search ends after this many unsuccessful candidates for each step that remains."""

MAX_ATTEMPTS = 600


def shrink_programs(
    failure: Failure,
    rules: AnyRules,
    on_progress: Callable[[str], object],
    usual: Config | None,
    min_size: int,
) -> Failure:
    """Return the same failure with at most as many steps. See `shrink` for the arguments."""
    shrinker = ProgramShrinker(failure, rules, on_progress, min_size=min_size)
    shrinker.must_hold_in_raft = not fails_in_raft(failure, rules)
    shrinker.try_each([_without_faults])
    shrinker.try_each(with_fewer_servers(shrinker.scenario))
    shrinker.shorten_stalls()
    shrinker.remove_kinds()
    shrinker.remove_ranges()
    shrinker.search()
    shrinker.remove_single_actions()
    shrinker.try_together(with_usual_settings(usual or DEFAULTS))
    shrinker.try_together(with_simpler_actions(shrinker.scenario))
    for grid_ms in ROUND_TIMES_MS:
        shrinker.try_together(with_rounder_times(grid_ms, shrinker.scenario))
    shrunk_failure = shrinker.failure
    if shrunk_failure.violation.property != TERMINATION:
        return shrunk_failure
    # To save time, candidates gave their programs only a short while to finish. So replay the
    # result with the full waiting time, in case the programs were merely slow.
    confirmed_failure, _ = counted_replay(
        shrunk_failure.scenario, rules, TERMINATION, shrunk_failure.faults_end_ms, is_patient=True
    )
    return _until_stuck(confirmed_failure or failure, rules)


def _until_stuck(failure: Failure, rules: AnyRules) -> Failure:
    """Move a violation of Termination to the time at which its programs last made progress."""
    stuck_ms = stuck_since_ms(failure.scenario, rules)
    if stuck_ms is None:
        return failure
    violation = replace(failure.violation, at_ms=stuck_ms)
    return replace(failure, violation=violation, full_scenario=failure.scenario)


class ProgramShrinker(Shrinker):
    """A Shrinker that refuses candidates with more steps.

    Even a candidate with fewer actions may have more steps, since its programs may send more
    commands.
    """

    @property
    def _extra_ms(self) -> float:
        return AFTER_FAULTS_MS

    @property
    def _max_commands(self) -> float:
        return inf if self._is_liveness else self.failure.steps

    @property
    def _remaining(self) -> str:
        return counted(self.failure.steps, "command or fault", "commands and faults")

    def _may_replace_failure(self, new_failure: Failure) -> bool:
        return new_failure.steps <= self.failure.steps and super()._may_replace_failure(new_failure)

    def shorten_stalls(self) -> None:
        """Cut each long gap between actions to the shortest length at which the run still fails."""
        for position in reversed(range(len(self.scenario.actions))):
            for kept_ms in (0, *STALLS_MS):
                if self._try_cut(position, position, kept_ms):
                    break

    def search(self) -> None:
        """Try a few random changes at a time, until they no longer save steps."""
        random = Random("shrink programs")
        last_useful_attempt = 0
        for attempt in range(MAX_ATTEMPTS):
            steps = self.failure.steps
            if (
                not self.scenario.actions
                or attempt - last_useful_attempt > ATTEMPTS_PER_STEP * steps
            ):
                return
            retimed_scenario = _with_other_time(self.scenario, random)
            earlier_ms = self.scenario.actions[-1].at_ms - retimed_scenario.actions[-1].at_ms
            candidate = retimed_scenario
            for change in random.sample(_CHANGES, random.randint(0, 2)):
                candidate = change(candidate, random)
            self.try_scenario(candidate, earlier_ms)
            if self.failure.steps < steps:
                last_useful_attempt = attempt


def _without_faults(scenario: Scenario) -> Scenario:
    """Keep only the setup, and the start of the programs that follows it."""
    for position, action in enumerate(scenario.actions):
        if isinstance(action, StartWorkload):
            return replace(scenario, actions=scenario.actions[: position + 1])
    return scenario


def _with_other_time(scenario: Scenario, random: Random) -> Scenario:
    """Change the time before one action, mostly to a shorter one. Later actions move with it."""
    actions = scenario.actions
    position = random.randrange(len(actions))
    start_ms = actions[position - 1].at_ms if position else 0.0
    gap_ms = actions[position].at_ms - start_ms
    nudge_ms = random.uniform(-0.5, 0.5) * scenario.config.client_retry_ms
    cut_ms = min(gap_ms, random.choice([gap_ms * random.random(), nudge_ms]))
    moved_actions = [
        replace(action, at_ms=max(start_ms, action.at_ms - cut_ms)) for action in actions[position:]
    ]
    return replace(scenario, actions=(*actions[:position], *moved_actions))


def _with_other_seed(scenario: Scenario, random: Random) -> Scenario:
    return replace(scenario, seed=random.randrange(1_000))


def _without_some_actions(scenario: Scenario, random: Random) -> Scenario:
    actions = scenario.actions
    start = random.randrange(len(actions))
    end = start + random.randint(1, 3)
    return replace(scenario, actions=actions[:start] + actions[end:])


def _with_later_start(scenario: Scenario, random: Random) -> Scenario:
    """Start the programs in place of a later action, and remove the actions in between."""
    workload = programs_in(scenario)
    if workload is None:
        return scenario
    actions = scenario.actions
    start = actions.index(workload)
    end = random.randrange(start, len(actions))
    later_workload = replace(workload, at_ms=actions[end].at_ms)
    return replace(scenario, actions=(*actions[:start], later_workload, *actions[end + 1 :]))


def _without_some_servers(scenario: Scenario, random: Random) -> Scenario:
    simplifications = list(with_fewer_servers(scenario))
    return random.choice(simplifications)(scenario) if simplifications else scenario


def _without_one_client(scenario: Scenario, random: Random) -> Scenario:
    """Remove the last client, unless it is the only one that runs its program.

    The faults that named the removed client then hit another one.
    """
    workload = programs_in(scenario)
    if workload is None or client_count(workload) <= len(workload.programs or ()):
        return scenario
    *remaining_clients, removed_client = client_names(workload)
    new_names = {removed_client: random.choice(remaining_clients)}

    def without_client(action: Action) -> Action:
        if isinstance(action, StartWorkload):
            return replace(action, clients=len(remaining_clients))
        if isinstance(action, Partition):
            groups = ({new_names.get(name, name) for name in group} for group in action.groups)
            return replace(action, groups=tuple(tuple(sorted(group)) for group in groups))
        if isinstance(action, SetLink):
            return replace(action, target=new_names.get(action.target, action.target))
        return action

    return replace(scenario, actions=tuple(map(without_client, scenario.actions)))


_CHANGES = (
    _with_other_seed,
    _with_later_start,
    _without_some_actions,
    _without_some_servers,
    _without_one_client,
)
