"""Shrinks a failure: removes actions and simplifies the rest, as long as a replay fails with the
same signature.

Actions are removed by delta debugging (Zeller and Hildebrandt, 2002); then the number of servers,
the configuration, links and times are simplified.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from itertools import combinations
from math import inf
from typing import TypeAlias

from msgspec import UNSET, msgpack
from msgspec.structs import replace

from raftcore.checks.format import counted
from raftcore.checks.liveness.convergence import ANSWERED, CONVERGENCE
from raftcore.cluster.cluster import AnyRules
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import FINAL_PROPERTIES, replay
from raftcore.vocabulary.actions import Action, SetConfig, SetLink
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.scenario import Scenario
from raftcore.vocabulary.validation import TIMING

DEFAULTS = Config()

Simplification: TypeAlias = Callable[[Scenario], Scenario]
"""Returns a simpler scenario, or the same one where it does not apply."""

ROUND_TIMES_MS = (1_000.0, 100.0, 10.0, 1.0)
"""Times are rounded to multiples of these."""

LONG_TIMEOUTS_MS = (10_000.0, 20_000.0)
"""Election timeouts so long that in most failures only explicit timeouts start elections."""

MAX_ACTIONS_FOR_PAIRS = 24
"""Pairs of actions are removed only below this number: their replays then take a few seconds."""

OPTIONAL_FIELDS = {
    SetLink: ("loss", "duplication", "reordering", "delay_ms", "up"),
    SetConfig: TIMING,
}
"""Fields of actions that are left out if the failure does not need them."""

DELAY_STEPS = 8
"""Constant delays that are tried between the shortest and the longest delay of messages."""


def shrink(
    failure: Failure,
    rules: AnyRules,
    on_progress: Callable[[str], object],
    max_replays: float = inf,
) -> Failure:
    """Return the same failure with at most as many actions, of which no single one
    can be left out.

    max_replays: after so many, an attempt ends with what it has. There are at most two attempts.
    """
    shrinker = partial(Shrinker, failure, rules, on_progress, max_replays)
    explicit = _run_passes(shrinker(), explicit_timeouts=True)
    if len(explicit.scenario.actions) <= len(failure.full_scenario.actions):
        return explicit
    # the explicit timeouts outnumber the actions
    return _run_passes(shrinker(), explicit_timeouts=False)


def replay_without_actions(failure: Failure, rules: AnyRules) -> Failure | None:
    """Replay the failure's scenario without any action; None if the failure is gone then."""
    return replay(
        replace(failure.scenario, actions=()),
        rules,
        failure.violation.property,
        failure.faults_end_ms,
    )


def _run_passes(shrinking: "Shrinker", explicit_timeouts: bool) -> Failure:
    if explicit_timeouts:
        shrinking.make_timeouts_explicit()
    is_liveness = shrinking.failure.violation.property in (CONVERGENCE, ANSWERED)
    while True:
        before = shrinking.failure
        shrinking.try_simplifications(partial(_with_constant_delays, is_liveness=is_liveness))
        shrinking.remove_actions()
        shrinking.try_simplifications(_with_fewer_servers)
        shrinking.try_simplifications(_with_shorter_logs)
        shrinking.try_simplifications(_with_default_settings)
        shrinking.try_simplifications(_with_simpler_actions)
        shrinking.remove_pairs()
        shrinking.try_simplifications(_with_rounder_times)
        # a simplification may have made one more action unnecessary
        if shrinking.failure.scenario == before.scenario:
            return shrinking.failure


class Shrinker:
    """Holds the simplest failure so far, and replays candidates that may replace it."""

    def __init__(
        self,
        failure: Failure,
        rules: AnyRules,
        on_progress: Callable[[str], object],
        max_replays: float = inf,
    ) -> None:
        self.failure = failure
        self._replays_left = max_replays
        self._until_ms = failure.faults_end_ms
        # with fewer actions the violation may come a little later
        if failure.violation.property not in FINAL_PROPERTIES:
            self._until_ms += 2 * failure.scenario.config.election_timeout_ms[1]
        self._rules = rules
        self._on_progress = on_progress
        self._refused: set[bytes] = set()  # encoded, since scenarios have dicts
        self._must_hold_in_raft = self._holds_in_raft(failure.scenario)

    def try_scenario(self, scenario: Scenario) -> bool:
        """Replay a candidate, and keep it if it fails with the same signature.

        Returns whether it does.
        """
        if self._replays_left <= 0:
            return False
        encoded = msgpack.encode(scenario)
        if encoded in self._refused:  # each pass tries again what an earlier one tried
            return False
        self._replays_left -= 1
        failure = self.failure
        shorter = replay(scenario, self._rules, failure.violation.property, self._until_ms)
        if (
            shorter is None
            or shorter.signature != failure.signature
            or (self._must_hold_in_raft and not self._holds_in_raft(scenario))
        ):
            self._refused.add(encoded)
            return False
        if len(shorter.scenario.actions) < len(failure.scenario.actions):
            self._on_progress(f"shrinking: {counted(len(shorter.scenario.actions), 'action')}")
        self.failure = shorter
        return True

    def _holds_in_raft(self, scenario: Scenario) -> bool:
        """Whether the wanted property is one of the final ones and holds for this scenario with
        correct rules.

        Raft guarantees those properties only for suitable configurations and clocks, and a
        simplification must not leave that range.
        """
        wanted = self.failure.violation.property
        return (
            wanted in FINAL_PROPERTIES
            and bool(Rulebook.of(self._rules).names())
            and replay(scenario, None, wanted, self._until_ms) is None
        )

    def remove_actions(self) -> None:
        """Remove ranges of actions, from half of them down to single ones, until none can be
        removed.
        """
        size = max(1, len(self.failure.scenario.actions) // 2)
        while True:
            start, removed = len(self.failure.scenario.actions), False
            while start > 0:  # from the end, since later actions depend on earlier ones
                actions = self.failure.scenario.actions
                start = min(start, len(actions))
                rest = actions[: max(0, start - size)] + actions[start:]
                removed = (
                    len(rest) < len(actions)
                    and self.try_scenario(replace(self.failure.scenario, actions=rest))
                ) or removed
                start -= size
            if size == 1 and not removed:
                return
            size = max(1, size // 2)

    def make_timeouts_explicit(self) -> None:
        """Turn the election timers that expired by themselves into actions, and make all other
        timeouts very long.

        Then removing an action hardly changes the rest of the run. The shortest timeout stays as it
        was where the failure depends on it, since it is also how long the leader guard holds. Final
        properties need the original timers.
        """
        scenario = self.failure.scenario
        if self.failure.violation.property not in FINAL_PROPERTIES:
            actions = tuple(
                sorted(
                    [*scenario.actions, *self.failure.expired_timers],
                    key=lambda action: action.at_ms,
                )
            )
            for shortest_ms in (LONG_TIMEOUTS_MS[0], scenario.config.election_timeout_ms[0]):
                config = replace(
                    scenario.config, election_timeout_ms=(shortest_ms, LONG_TIMEOUTS_MS[1])
                )
                if self.try_scenario(replace(scenario, config=config, actions=actions)):
                    return

    def remove_pairs(self) -> None:
        """Remove pairs of actions that can only be left out together."""
        places = range(len(self.failure.scenario.actions))
        while len(places) <= MAX_ACTIONS_FOR_PAIRS and any(
            self._try_without_pair(*pair) for pair in combinations(reversed(places), 2)
        ):
            places = range(len(self.failure.scenario.actions))

    def _try_without_pair(self, later: int, earlier: int) -> bool:
        actions = self.failure.scenario.actions
        rest = actions[:earlier] + actions[earlier + 1 : later] + actions[later + 1 :]
        return self.try_scenario(replace(self.failure.scenario, actions=rest))

    def try_simplifications(
        self, simplifications: Callable[[Scenario], Iterator[Simplification]]
    ) -> None:
        """Try each simplification on the result of the previous ones."""
        for simplify in simplifications(self.failure.scenario):
            simpler = simplify(self.failure.scenario)
            if simpler != self.failure.scenario:
                self.try_scenario(simpler)


# ---- simplifications


def _with_constant_delays(scenario: Scenario, is_liveness: bool) -> Iterator[Simplification]:
    """With a constant delay, the delay of a message does not depend on how many messages were sent
    before it.

    A failure of liveness gets no less than the mean delay. It may be a livelock, whose replay takes
    as much longer as messages are faster.
    """
    shortest_ms, longest_ms = scenario.config.delay_ms
    for step in range(
        DELAY_STEPS // 2 if is_liveness else 0, DELAY_STEPS + 1 if shortest_ms < longest_ms else 0
    ):
        yield partial(
            _with_delay, round(shortest_ms + (longest_ms - shortest_ms) * step / DELAY_STEPS, 1)
        )


def _with_delay(delay_ms: float, scenario: Scenario) -> Scenario:
    shortest_ms, longest_ms = scenario.config.delay_ms
    return (
        scenario
        if shortest_ms == longest_ms
        else replace(scenario, config=replace(scenario.config, delay_ms=(delay_ms, delay_ms)))
    )


def _with_fewer_servers(scenario: Scenario) -> Iterator[Simplification]:
    for size in range(1, scenario.size):
        yield partial(_with_at_most, size)


def _with_at_most(size: int, scenario: Scenario) -> Scenario:
    if size >= scenario.size:
        return scenario
    kept = [f"S{number}" for number in range(1, size + 1)]
    return replace(
        scenario, size=size, logs={name: log for name, log in scenario.logs.items() if name in kept}
    )


def _with_shorter_logs(scenario: Scenario) -> Iterator[Simplification]:
    """Without any initial log; then without those of single servers, or without their
    last entries.
    """
    yield lambda scenario: replace(scenario, logs={}, term=0)
    for name, log in scenario.logs.items():
        for length in range(len(log.split())):
            yield partial(_with_log_of_length, name, length)


def _with_log_of_length(name: str, length: int, scenario: Scenario) -> Scenario:
    terms = scenario.logs.get(name, "").split()
    return (
        replace(scenario, logs={**scenario.logs, name: " ".join(terms[:length])})
        if length < len(terms)
        else scenario
    )


def _with_default_settings(scenario: Scenario) -> Iterator[Simplification]:
    for name in Config.__struct_fields__:
        yield partial(_with_default, name)


def _with_default(name: str, scenario: Scenario) -> Scenario:
    with suppress(ConfigError):  # the default may contradict other settings
        return replace(scenario, config=replace(scenario.config, **{name: getattr(DEFAULTS, name)}))
    return scenario


def _with_simpler_actions(scenario: Scenario) -> Iterator[Simplification]:
    for place, action in enumerate(scenario.actions):
        for name in OPTIONAL_FIELDS.get(type(action), ()):
            yield partial(_without, place, name)


def _without(place: int, name: str, scenario: Scenario) -> Scenario:
    if place >= len(scenario.actions):
        return scenario
    return _with_action(scenario, place, replace(scenario.actions[place], **{name: UNSET}))


def _with_rounder_times(scenario: Scenario) -> Iterator[Simplification]:
    for grid_ms in ROUND_TIMES_MS:
        for place in range(len(scenario.actions)):
            yield partial(_rounded, place, grid_ms)


def _rounded(place: int, grid_ms: float, scenario: Scenario) -> Scenario:
    """Round the time of one action, if that keeps the order of actions."""
    actions = scenario.actions
    if place >= len(actions) or any(
        actions[place].at_ms % coarser == 0 for coarser in ROUND_TIMES_MS if coarser >= grid_ms
    ):
        return scenario
    at_ms = round(actions[place].at_ms / grid_ms) * grid_ms
    before = actions[place - 1].at_ms if place else 0.0
    after = actions[place + 1].at_ms if place + 1 < len(actions) else inf
    return (
        _with_action(scenario, place, replace(actions[place], at_ms=at_ms))
        if before <= at_ms <= after
        else scenario
    )


def _with_action(scenario: Scenario, place: int, action: Action) -> Scenario:
    return replace(
        scenario, actions=(*scenario.actions[:place], action, *scenario.actions[place + 1 :])
    )
