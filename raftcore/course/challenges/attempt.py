"""Judges one run: whether it solves a challenge, and how well.

The challenge's judge is a generator. It is sent each event with the cluster's view after its step,
and yields the status in words. It returns a sentence once the goal is reached, or raises
GoalMissed.
"""

from bisect import bisect_right
from collections.abc import Sequence

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import line_of, user_frame
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.engine.gestures import can_continue
from raftcore.course.challenges.challenge import (
    LIMIT_MS,
    ChallengeSpec,
    GoalMissed,
    Start,
    is_switch,
    name_action,
)
from raftcore.formats.migrations.scenarios import without_any_pins
from raftcore.formats.migrations.tasks import situation_as_saved
from raftcore.formats.scenario import Scenario, gesture_numbers
from raftcore.trace.fold import apply_event
from raftcore.trace.run import Run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.actions import Action, SetLink
from raftcore.vocabulary.events import Acted, Event, MessageDelivered


class Judgement(Struct, frozen=True):
    """The state of an attempt.

    Attributes:
        text: The status in words, or why the attempt does not count.
        actions: The number of calls or clicks that the student has used.
    """

    text: str
    solved: bool = False
    points: int = 0
    actions: int = 0
    over: bool = False
    """Whether this run can no longer solve the challenge."""
    differs: bool = False
    """Whether the run starts differently from the challenge, or `verify` could not repeat it."""

    def __bool__(self) -> bool:
        """Whether the challenge is solved."""
        return self.solved


class _GestureCounter:
    """Counts a student's gestures in a trace. A gesture is one call or click, with its actions."""

    def __init__(self, run: Run, position: int) -> None:
        self._run = run
        self._scenario = run.scenario
        self._position = position
        """The position of the student's next action in the scenario."""
        self._actions_by_gesture: dict[int, list[Action]] = {}
        self._latest_counted: Action | None = None
        """The previous action, if it was counted as a new gesture."""
        self.count = 0

    def absorb(self, action: Action) -> bool:
        """Read the trace's next action. Return whether it is the student's.

        The student's actions are also in the scenario. Those of a workload or of the random faults
        (the nemesis) are only in the trace.
        """
        if self._position >= len(self._scenario.actions):
            self._scenario = self._run.scenario  # the run may have grown since it was last read
        if self._position >= len(self._scenario.actions):
            return False
        own_action = self._scenario.actions[self._position]
        # Compare only the type and the time: a SwapRules may name its rules differently in the
        # scenario than in the trace.
        if type(own_action) is not type(action) or own_action.at_ms != action.at_ms:
            return False
        self._add(own_action, gesture_numbers(self._scenario)[self._position])
        self._position += 1
        return True

    def _add(self, action: Action, gesture: int) -> None:
        """Count an action, unless it continues its gesture or mirrors the previous link change."""
        gesture_actions = self._actions_by_gesture.get(gesture)
        previous = self._latest_counted
        self._latest_counted = None
        if gesture_actions and can_continue(gesture_actions, action):
            gesture_actions.append(action)
        elif previous is None or not is_other_direction(previous, action):
            self._actions_by_gesture[gesture] = [action]
            self._latest_counted = action
            self.count += 1


class Attempt:
    """Judges a run of a challenge as it grows. Each event is read once.

    If the challenge's own code raises an exception, the attempt ends and `error` holds it.
    """

    def __init__(self, start: Start, run: Run) -> None:
        self._challenge = start.challenge
        self._start = start
        self._run = run
        self._judge = start.new_judge()
        self._view = start.view
        self._position = start.position
        self._counter = _GestureCounter(run, len(start.scenario.actions))
        self.error: Exception | None = None
        self._judgements = [(0, Judgement(next(self._judge)))]
        """Each judgement so far, with the position in the trace from which it holds."""

    def judgement_at(self, position: int) -> Judgement:
        """The judgement after the given number of events."""
        if position < self._start.position:
            return Judgement(f"The challenge begins at {self._start.at_ms:,.0f} ms")
        if position > self._position and not self._is_over:
            self._read(min(position, len(self._run.trace)))
        count = bisect_right(self._judgements, position, key=lambda pair: pair[0])
        _, judgement = self._judgements[count - 1]
        return judgement

    @property
    def _is_over(self) -> bool:
        latest = self._judgements[-1][1]
        return latest.solved or latest.over

    def _read(self, until: int) -> None:
        """Judge the events up to this position, or until the attempt is over."""
        if self._position == self._start.position:
            why = why_other_start(self._start, self._run.scenario)
            if why:
                self._judgements.append((self._position + 1, Judgement(why, over=True)))
                return
        while self._position < until and not self._is_over:
            self._read_step()

    def _read_step(self) -> None:
        """Judge the next step's events by the view after it, since a step is atomic."""
        events = _step_at(self._run.trace, self._position)
        self._position += len(events)
        for event in events:
            self._view = apply_event(self._view, event)
        for event in events:
            previous_judgement = self._judgements[-1][1]
            judgement = self._judge_next(event)
            if judgement != previous_judgement:
                self._judgements.append((self._position, judgement))
            if judgement.solved or judgement.over:
                return

    def _judge_next(self, event: Event) -> Judgement:
        judgement = self._judgements[-1][1]
        if event.at_ms > self._start.at_ms + LIMIT_MS:
            return replace(
                judgement,
                text=f"The limit of {LIMIT_MS / 1000:g} simulated seconds is over. Start again.",
                over=True,
            )
        if isinstance(event, Acted):
            judgement = self._count(judgement, event.action)
        if judgement.over:
            return judgement
        try:
            return replace(judgement, text=self._judge.send((event, self._view)))
        except StopIteration as end:
            return replace(
                judgement,
                text=end.value,
                solved=True,
                points=self._challenge.points(judgement.actions),
            )
        except GoalMissed as error:
            return replace(judgement, text=f"{error} Undo that, or start again.", over=True)
        except Exception as error:  # noqa: BLE001  a teacher's function may raise anything
            # End the attempt. Another event would raise StopIteration, which looks like a solution.
            self.error = error
            return replace(judgement, text=_error_text(error, event.at_ms), over=True)

    def _count(self, judgement: Judgement, action: Action) -> Judgement:
        """The judgement after one more action, which may end the attempt."""
        challenge = self._challenge
        is_by_student = self._counter.absorb(action)
        if not is_by_student:
            return judgement
        if not challenge.allows(action):
            return refuse(action, judgement)
        action_count = self._counter.count
        if not challenge.is_within_budget(action_count):
            text = (
                f"That was action {action_count}, but the limit is {challenge.budget}. Undo it, or "
                "start again."
            )
            return replace(judgement, text=text, actions=action_count, over=True)
        return replace(judgement, actions=action_count)


def _step_at(trace: Trace, position: int) -> Sequence[Event]:
    """The events of the step that begins at this position.

    A trace does not mark steps, but a new time, an action or a delivery always begins one. A timer
    or a sync at exactly the time of the previous step is taken as part of that step.
    """
    at_ms = trace[position].at_ms
    for end in range(position + 1, len(trace)):
        event = trace[end]
        if event.at_ms != at_ms or isinstance(event, Acted | MessageDelivered):
            return trace[position:end]
    return trace[position:]


def _error_text(error: Exception, at_ms: float) -> str:
    assert error.__traceback__ is not None  # it was raised
    frame = user_frame(error.__traceback__)
    place = line_of(frame.tb_frame.f_code.co_filename, frame.tb_lineno)
    return f"The challenge has a mistake: at {at_ms:,.0f} ms, {place} raised {short_repr(error)}."


def refuse(action: Action, judgement: Judgement) -> Judgement:
    """The judgement when an action is not allowed, which ends the attempt."""
    name = "switch Raft's extensions" if is_switch(action) else name_action(type(action))
    text = f"Not allowed here: {name}. Undo it, or start again."
    return replace(judgement, text=text, over=True)


def is_other_direction(first: Action, second: Action) -> bool:
    """Whether these actions, taken in a row, change both directions of a link alike.

    Such a pair counts as one gesture, since copied code and older files cut a link in two steps.
    """
    return (
        isinstance(first, SetLink)
        and isinstance(second, SetLink)
        and second == replace(first, at_ms=second.at_ms, source=first.target, target=first.source)
    )


def cluster_at_start(challenge: ChallengeSpec, scenario: Scenario) -> Cluster:
    """A new cluster of the challenge, as made by the release in which this attempt began."""
    return situation_as_saved(
        lambda: challenge.start(scenario.seed),
        lambda cluster: not why_other_start(Start(challenge, cluster), scenario),
        scenario.config,
    )


def start_of(start: Start, scenario: Scenario) -> Start:
    """The start, or the same one as an earlier release made it for this attempt."""
    if scenario.seed != start.scenario.seed or not why_other_start(start, scenario):
        return start
    return Start(start.challenge, cluster_at_start(start.challenge, scenario))


def why_other_start(start: Start, scenario: Scenario) -> str:
    """Why a run with this scenario did not begin as the challenge does; "" if it did."""
    expected_scenario = without_any_pins(start.scenario)
    scenario = without_any_pins(scenario)
    for field in ("size", "seed", "config", "rules", "logs", "term", "application"):
        if getattr(expected_scenario, field) != getattr(scenario, field):
            return f"This run began with a different {field} than the challenge. Start again."
    count = len(expected_scenario.actions)
    has_same_setup = scenario.actions[:count] == expected_scenario.actions
    has_early_action = len(scenario.actions) > count and scenario.actions[count].at_ms < start.at_ms
    if not has_same_setup or has_early_action:
        return (
            f"This run differs from the challenge before its start at {start.at_ms:,.0f} ms. "
            "Start again."
        )
    return ""
