"""Shrinks a failure: removes actions and simplifies the rest, as long as a replay fails with the
same signature.

Actions are removed by delta debugging (Zeller and Hildebrandt, 2002). What makes replays cheaper
comes first: fewer actions, less idle time, fewer servers. What only makes the result easier to read
comes last: fewer fields and round times.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial, reduce
from math import inf
from typing import Any, TypeAlias

from msgspec import UNSET, msgpack
from msgspec.structs import asdict, replace

from raftcore.checks.format import counted
from raftcore.cluster.cluster import AnyRules
from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.runner import FINAL_PROPERTIES, LIVENESS, counted_replay, replay
from raftcore.vocabulary.actions import Action, SetConfig, SetLink
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.scenario import Scenario
from raftcore.vocabulary.validation import TIMING, names_in_action

DEFAULTS = Config()

Simplification: TypeAlias = Callable[[Scenario], Scenario]
"""Returns a simpler scenario, or the same one if it does not apply."""

MAX_EVENTS = 1_000_000
"""Simulated events of the candidates' replays, after which shrinking ends with what it has."""

MAX_ACTIONS_OF_ONE_ATTEMPT = 5
"""A result with at most this many actions is not worth a second attempt."""

ROUND_TIMES_MS = (1.0, 10.0, 100.0)
"""Times are rounded to multiples of these."""

LONG_TIMEOUTS_MS = (10_000.0, 20_000.0)
"""Election timeouts so long that in most failures only explicit timeouts start elections."""

OPTIONAL_FIELDS = {
    SetLink: ("loss", "duplication", "reordering", "delay_ms", "up"),
    SetConfig: TIMING,
}
"""Fields of actions that are left out if the failure does not need them."""

DELAY_SHARES = (0.5, 0.75, 1.0, 0.25, 0.0)
"""Constant delays that are tried, between the shortest (0) and the longest (1) of messages."""

LONG_GAP = 0.1
"""The share of a run that closing a gap must save to be worth a replay."""


def shrink(
    failure: Failure,
    rules: AnyRules,
    on_progress: Callable[[str], object],
    max_replays: float = inf,
    usual: Config | None = None,
    min_size: int = 1,
) -> Failure:
    """Return the same failure with at most as many actions.

    Shrinking stops after `max_replays` candidates or MAX_EVENTS. If it finishes earlier, no single
    action can be removed from the result.

    The first attempt makes timeouts explicit, and replays only its final result with correct rules.
    If that result is long, or has come to fail with correct rules too, a second attempt takes other
    steps and checks each of them. It often ends in another local minimum.

    usual: the configuration whose settings are tried in place of the scenario's; otherwise the
    default. min_size: the fewest servers that the result may have.
    """
    shrinking = Shrinker(failure, rules, on_progress, max_replays, min_size)
    shrinking.make_timeouts_explicit()
    shrinking.make_delays_constant()
    shrinking.remove_kinds()
    _shorten(shrinking, usual or DEFAULTS)
    first = shrinking.failure
    shrinking.must_hold_in_raft = not _fails_in_raft(failure, rules)
    blames_raft = shrinking.must_hold_in_raft and _fails_in_raft(first, rules)
    if blames_raft or _length(first) > min(MAX_ACTIONS_OF_ONE_ATTEMPT, _length(failure)):
        shrinking.failure = failure
        _shorten(shrinking, usual or DEFAULTS)
        if not blames_raft:
            shrinking.failure = min(shrinking.failure, first, key=_length)
    shrinking.try_together(_with_simpler_actions)
    for grid_ms in ROUND_TIMES_MS:
        shrinking.try_together(partial(_with_rounder_times, grid_ms))
    shrinking.remove_single_actions()  # a simplification may have made one unnecessary
    return shrinking.failure


def _length(failure: Failure) -> int:
    return len(failure.scenario.until(failure.violation.at_ms).actions)


def replay_without_actions(failure: Failure, rules: AnyRules) -> Failure | None:
    """Replay the failure's scenario without any action; None if the failure is gone then."""
    return replay(
        replace(failure.scenario, actions=()),
        rules,
        failure.violation.property,
        failure.faults_end_ms,
    )


def _fails_in_raft(failure: Failure, rules: AnyRules) -> bool:
    """Whether a final property that custom rules violate is violated with correct rules too.

    Raft guarantees those properties only for suitable configurations and clocks, and a
    simplification must not leave that range.
    """
    wanted = failure.violation.property
    return (
        wanted in FINAL_PROPERTIES
        and bool(Rulebook.of(rules).names())
        and replay(failure.scenario, None, wanted, failure.faults_end_ms) is not None
    )


def _shorten(shrinking: "Shrinker", usual: Config) -> None:
    shrinking.remove_ranges()
    shrinking.make_delays_constant()
    before = inf
    while _length(shrinking.failure) < before:
        shrinking.close_gaps()
        shrinking.try_simplifications(_with_fewer_servers)
        before = _length(shrinking.failure)
        shrinking.remove_single_actions()
        shrinking.remove_pairs()
    shrinking.try_simplifications(_with_shorter_logs)
    shrinking.try_together(partial(_with_usual_settings, usual))
    shrinking.remove_single_actions()  # with the default timers, some timeouts are not needed


class Shrinker:
    """Holds the failure that is being shrunk, and replays candidates that may replace it."""

    def __init__(
        self,
        failure: Failure,
        rules: AnyRules,
        on_progress: Callable[[str], object],
        max_replays: float = inf,
        min_size: int = 1,
    ) -> None:
        self.failure = failure
        self._min_size = min_size
        self.must_hold_in_raft = False
        self.is_liveness = failure.violation.property in LIVENESS
        self._replays_left = max_replays
        self._events_left = MAX_EVENTS
        self._timeout_ms = failure.scenario.config.election_timeout_ms[1]
        self._rules = rules
        self._on_progress = on_progress
        self._refused: set[bytes] = set()  # encoded, since scenarios have dicts

    @property
    def scenario(self) -> Scenario:
        """The failure's scenario, without the actions after the violation."""
        return self.failure.scenario.until(self.failure.violation.at_ms)

    @property
    def _end_ms(self) -> float:
        return self.failure.faults_end_ms if self.is_liveness else self.failure.violation.at_ms

    def try_scenario(self, scenario: Scenario, earlier_ms: float = 0.0) -> bool:
        """Replay a candidate. If it fails with the same signature, keep it and return True.

        The faults end `earlier_ms` before those of the failure. A violation of safety may come one
        election timeout later than it did. With `must_hold_in_raft`, a candidate that violates a
        final property with correct rules too is refused.
        """
        if scenario.size < self._min_size:
            return False
        until_ms = self._end_ms - earlier_ms + (0 if self.is_liveness else self._timeout_ms)
        encoded = msgpack.encode((scenario, until_ms))
        if min(self._replays_left, self._events_left) <= 0 or encoded in self._refused:
            return False
        shorter, events = counted_replay(
            scenario, self._rules, self.failure.violation.property, until_ms
        )
        self._replays_left -= 1
        self._events_left -= events
        if (
            shorter is None
            or shorter.signature != self.failure.signature
            or (self.must_hold_in_raft and _fails_in_raft(shorter, self._rules))
        ):
            self._refused.add(encoded)
            return False
        before = len(self.scenario.actions)
        self.failure = shorter
        if len(self.scenario.actions) < before:
            self._on_progress(f"shrinking: {counted(len(self.scenario.actions), 'action')}")
        return True

    def make_timeouts_explicit(self) -> None:
        """Turn the election timers that expired by themselves into actions, and make all other
        timeouts very long.

        Then removing an action hardly changes the rest of the run. The shortest timeout stays as it
        was where the failure depends on it, since it is also how long the leader guard holds.
        Liveness needs the original timers.
        """
        if self.is_liveness:
            return
        scenario = self.scenario
        actions = sorted(
            [*scenario.actions, *self.failure.expired_timers], key=lambda action: action.at_ms
        )
        explicit = replace(scenario, actions=tuple(actions)).until(self._end_ms)
        for shortest_ms in (LONG_TIMEOUTS_MS[0], scenario.config.election_timeout_ms[0]):
            timeouts_ms = shortest_ms, max(shortest_ms, LONG_TIMEOUTS_MS[1])
            config = replace(scenario.config, election_timeout_ms=timeouts_ms)
            if self.try_scenario(replace(explicit, config=config)):
                return

    def make_delays_constant(self) -> None:
        """Use constant delays, so that removing one message does not change the delay of others.

        A failure of liveness gets no less than the mean delay. It may be a livelock, whose replay
        takes longer the faster messages are.
        """
        for share in DELAY_SHARES:
            shortest_ms, longest_ms = self.scenario.config.delay_ms
            if shortest_ms < longest_ms and (share >= 0.5 or not self.is_liveness):
                delay_ms = round(shortest_ms + (longest_ms - shortest_ms) * share, 1)
                config = replace(self.scenario.config, delay_ms=(delay_ms, delay_ms))
                self.try_scenario(replace(self.scenario, config=config))

    def _try_without(self, places: Sequence[int]) -> bool:
        scenario = self.scenario
        rest = tuple(action for place, action in enumerate(scenario.actions) if place not in places)
        return rest != scenario.actions and self.try_scenario(replace(scenario, actions=rest))

    def remove_kinds(self) -> None:
        """Remove all actions, or all of one type, beginning with the most frequent."""
        self._try_without(range(len(self.scenario.actions)))
        for kind, count in Counter(map(type, self.scenario.actions)).most_common():
            if count > 1:
                actions = enumerate(self.scenario.actions)
                self._try_without([place for place, action in actions if type(action) is kind])

    def remove_ranges(self) -> None:
        """Remove ranges of actions, from half of them down to two, if possible with their time."""
        size = len(self.scenario.actions)
        while (size := min(size, len(self.scenario.actions)) // 2) > 1:
            self.close_gaps()
            # from the end, since later actions depend on earlier ones
            for end in range(len(self.scenario.actions), 0, -size):
                start = max(0, end - size)
                if not self._try_cut(start, end, self.scenario.config.heartbeat_ms):
                    self._try_without(range(start, end))

    def remove_single_actions(self) -> None:
        before = inf
        while len(self.scenario.actions) < before:
            before = len(self.scenario.actions)
            for place in reversed(range(before)):
                self._try_without([place])

    def remove_pairs(self) -> None:
        """Remove each action together with the one before it, or with the last one before it that
        names the same servers, such as a restart with its crash.
        """
        for later in reversed(range(1, len(self.scenario.actions))):
            names = [_names(action) for action in self.scenario.actions[: later + 1]]
            same = [place for place in range(len(names) - 1) if names[place] == names[-1]]
            if later < len(names):
                any(self._try_without((earlier, later)) for earlier in (*same[-1:], later - 1))

    def close_gaps(self) -> None:
        """Shorten long times without actions to a heartbeat interval, or to an election timeout."""
        for place in reversed(range(len(self.scenario.actions) + 1)):
            if not self._try_cut(place, place, self.scenario.config.heartbeat_ms):
                self._try_cut(place, place, self._timeout_ms)

    def _try_cut(self, start: int, end: int, kept_ms: float) -> bool:
        """Remove the actions from `start` up to `end`, and all but `kept_ms` of the time between
        their neighbours, if that is long.

        Whole heartbeat intervals are cut out, so that later actions meet the heartbeats as before.
        """
        actions = self.scenario.actions
        heartbeat_ms = self.scenario.config.heartbeat_ms
        # the time between the last action and a violation of safety is needed
        if end >= len(actions) + self.is_liveness:
            return False
        times_ms = [0.0, *(action.at_ms for action in actions), self._end_ms]
        cut_ms = (times_ms[end + 1] - times_ms[start] - kept_ms) // heartbeat_ms * heartbeat_ms
        moved = (replace(action, at_ms=action.at_ms - cut_ms) for action in actions[end:])
        return cut_ms > LONG_GAP * self._end_ms and self.try_scenario(
            replace(self.scenario, actions=(*actions[:start], *moved)), cut_ms
        )

    def try_simplifications(
        self, simplifications: Callable[[Scenario], Iterator[Simplification]]
    ) -> None:
        for simplify in simplifications(self.scenario):
            self._try_halves([simplify])

    def try_together(self, simplifications: Callable[[Scenario], Iterator[Simplification]]) -> None:
        """Try all simplifications at once; if that fails, each half of them, and so on."""
        scenario = self.scenario
        self._try_halves(
            [simplify for simplify in simplifications(scenario) if simplify(scenario) != scenario]
        )

    def _try_halves(self, steps: list[Simplification]) -> None:
        simpler = reduce(lambda scenario, simplify: simplify(scenario), steps, self.scenario)
        if simpler != self.scenario and not self.try_scenario(simpler) and len(steps) > 1:
            self._try_halves(steps[: len(steps) // 2])
            self._try_halves(steps[len(steps) // 2 :])


def _names(action: Action) -> set[object]:
    return {name for _, name in names_in_action(action)}


# ---- simplifications


def _with_fewer_servers(scenario: Scenario) -> Iterator[Simplification]:
    """Simplifications that remove the least used servers, and then each single one."""
    named = Counter(name for action in scenario.actions for name in _names(action))
    numbers = sorted(range(scenario.size, 0, -1), key=lambda number: named[f"S{number}"])
    for count in range(scenario.size - 1, 1, -1):
        yield partial(_without_servers, scenario.size, numbers[:count])
    for number in numbers if scenario.size > 1 else ():
        yield partial(_without_servers, scenario.size, [number])


def _without_servers(size: int, numbers: list[int], scenario: Scenario) -> Scenario:
    """Remove servers and give their names to the last ones. Do nothing if `size` is outdated."""
    if scenario.size != size:
        return scenario
    for number in sorted(numbers, reverse=True):
        rename = partial(_renamed, f"S{number}", f"S{scenario.size}")
        actions = tuple(
            replace(action, **{field: rename(value) for field, value in asdict(action).items()})
            for action in scenario.actions
        )
        logs = rename(dict(scenario.logs))
        scenario = replace(scenario, size=scenario.size - 1, logs=logs, actions=actions)
    return scenario


def _renamed(removed: ServerId, last: ServerId, value: Any) -> Any:
    """Swap the two names, and leave the removed server out of collections. An action that needs it
    is then refused.
    """
    rename = partial(_renamed, removed, last)
    if isinstance(value, tuple):
        return tuple(rename(item) for item in value if item != removed)
    if isinstance(value, dict):
        return {rename(key): item for key, item in value.items() if key != removed}
    return last if value == removed else removed if value == last else value


def _with_shorter_logs(scenario: Scenario) -> Iterator[Simplification]:
    """Simplifications that drop all initial logs, then single logs or their last entries."""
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


def _with_usual_settings(usual: Config, scenario: Scenario) -> Iterator[Simplification]:
    for name in Config.__struct_fields__:
        yield partial(_with_setting, name, getattr(usual, name))


def _with_setting(name: str, value: object, scenario: Scenario) -> Scenario:
    with suppress(ConfigError):  # the value may contradict other settings
        return replace(scenario, config=replace(scenario.config, **{name: value}))
    return scenario


def _with_simpler_actions(scenario: Scenario) -> Iterator[Simplification]:
    for place, action in enumerate(scenario.actions):
        for name in OPTIONAL_FIELDS.get(type(action), ()):
            yield partial(_without, place, name)


def _without(place: int, name: str, scenario: Scenario) -> Scenario:
    # an earlier simplification may have led to the refusal of an action, and moved the others
    if place >= len(scenario.actions) or name not in OPTIONAL_FIELDS.get(
        type(scenario.actions[place]), ()
    ):
        return scenario
    return _with_action(scenario, place, replace(scenario.actions[place], **{name: UNSET}))


def _with_rounder_times(grid_ms: float, scenario: Scenario) -> Iterator[Simplification]:
    for place in range(len(scenario.actions)):
        yield partial(_rounded, place, grid_ms)


def _rounded(place: int, grid_ms: float, scenario: Scenario) -> Scenario:
    """Round the time of one action, and also move those that it would pass."""
    if place >= len(scenario.actions):
        return scenario
    at_ms = round(scenario.actions[place].at_ms / grid_ms) * grid_ms
    before = (
        replace(action, at_ms=min(action.at_ms, at_ms)) for action in scenario.actions[:place]
    )
    after = (
        replace(action, at_ms=max(action.at_ms, at_ms)) for action in scenario.actions[place + 1 :]
    )
    return replace(
        scenario, actions=(*before, replace(scenario.actions[place], at_ms=at_ms), *after)
    )


def _with_action(scenario: Scenario, place: int, action: Action) -> Scenario:
    return replace(
        scenario, actions=(*scenario.actions[:place], action, *scenario.actions[place + 1 :])
    )
