"""Judges one run: whether it solves a challenge, and how well."""

from bisect import bisect_right

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import line_of, user_frame
from raftcore.cluster.gestures import can_continue
from raftcore.course.challenges.challenge import (
    LIMIT_MS,
    GoalMissed,
    Start,
    name_action,
)
from raftcore.trace.fold import apply_event
from raftcore.trace.run import Run
from raftcore.vocabulary.actions import Action, SetLink
from raftcore.vocabulary.events import Acted, Event
from raftcore.vocabulary.scenario import Scenario, gesture_numbers


class Judgement(Struct, frozen=True):
    """The state of an attempt.

    text: the status in words, or why the attempt does not count. actions: how many calls or
    clicks were used.
    """

    text: str
    solved: bool = False
    points: int = 0
    actions: int = 0
    over: bool = False
    """Whether this run can no longer solve the challenge."""

    def __bool__(self) -> bool:
        """Whether the challenge is solved."""
        return self.solved


class _GestureCounter:
    """Counts a student's gestures, from the actions in a trace."""

    def __init__(self, run: Run, position: int) -> None:
        self._run = run
        self._scenario = run.scenario
        self._position = position
        """The position of the student's next action in the scenario."""
        self._actions_by_gesture: dict[int, list[Action]] = {}
        self._latest_counted: Action | None = None
        self.count = 0

    def absorb(self, action: Action) -> bool:
        """Read the trace's next action. Return False if a workload or a nemesis took it."""
        if self._position >= len(self._scenario.actions):
            self._scenario = self._run.scenario
        if self._position >= len(self._scenario.actions):
            return False
        own_action = self._scenario.actions[self._position]
        # The two need not be equal, since a scenario corrects the names of swapped rules.
        if type(own_action) is not type(action) or own_action.at_ms != action.at_ms:
            return False
        self._add(own_action, gesture_numbers(self._scenario)[self._position])
        self._position += 1
        return True

    def _add(self, action: Action, gesture: int) -> None:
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

    error: what the challenge's own code raised, which ends the attempt; None if nothing.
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
        # each with the position from which it holds
        self._judgements = [(0, Judgement(next(self._judge)))]

    def judgement_at(self, position: int) -> Judgement:
        """The judgement after the given number of events."""
        if position > self._position and not self._is_over:
            self._read(position)
        place = bisect_right(self._judgements, position, key=lambda judged: judged[0])
        return self._judgements[place - 1][1]

    @property
    def _is_over(self) -> bool:
        latest = self._judgements[-1][1]
        return latest.solved or latest.over

    def _read(self, until: int) -> None:
        """Judge the events up to this position, or until the attempt is over."""
        if self._position == self._start.position and (
            why := why_other_start(self._start, self._run.scenario)
        ):
            self._judgements.append((self._position + 1, Judgement(why, over=True)))
            return
        for event in self._run.trace[self._position : until]:
            self._view = apply_event(self._view, event)
            self._position += 1
            latest = self._judgements[-1][1]
            judged = self._judge_next(event)
            if judged != latest:
                self._judgements.append((self._position, judged))
            if judged.solved or judged.over:
                return

    def _judge_next(self, event: Event) -> Judgement:
        judged = self._judgements[-1][1]
        if event.at_ms > self._start.at_ms + LIMIT_MS:
            return replace(
                judged,
                text=f"The limit of {LIMIT_MS / 1000:g} simulated seconds is over. Start again.",
                over=True,
            )
        if isinstance(event, Acted):
            judged = self._count(judged, event.action)
        if judged.over:
            return judged
        try:
            return replace(judged, text=self._judge.send((event, self._view)))
        except StopIteration as end:
            return replace(
                judged, text=end.value, solved=True, points=self._challenge.points(judged.actions)
            )
        except GoalMissed as missed:
            return replace(judged, text=f"{missed} Undo that, or start again.", over=True)
        except Exception as error:  # noqa: BLE001  a teacher's function may raise anything
            # The generator has ended, which the next event would take for a solution.
            self.error = error
            return replace(judged, text=_error_text(error, event.at_ms), over=True)

    def _count(self, judged: Judgement, action: Action) -> Judgement:
        """The judgement after one more action, which may end the attempt."""
        challenge = self._challenge
        is_students = self._counter.absorb(action)
        if not is_students:
            return judged
        if not isinstance(action, challenge.allowed):
            return refuse(action, judged)
        used = self._counter.count
        if not challenge.is_within_budget(used):
            text = (
                f"That was action {used}, but the limit is {challenge.budget}. Undo it, or start "
                "again."
            )
            return replace(judged, text=text, actions=used, over=True)
        return replace(judged, actions=used)


def _error_text(error: Exception, at_ms: float) -> str:
    assert error.__traceback__ is not None  # it was raised
    frame = user_frame(error.__traceback__)
    place = line_of(frame.tb_frame.f_code.co_filename, frame.tb_lineno)
    return f"The challenge has a mistake: at {at_ms:,.0f} ms, {place} raised {short_repr(error)}."


def refuse(action: Action, judged: Judgement) -> Judgement:
    """The judgement when an action is not allowed, which ends the attempt."""
    text = f"Not allowed here: {name_action(type(action))}. Undo it, or start again."
    return replace(judged, text=text, over=True)


def is_other_direction(one: Action, other: Action) -> bool:
    """Whether these actions, taken in a row, change both directions of a link alike.

    That counts once even as two gestures, which is how copied code and older files cut a link.
    """
    return (
        isinstance(one, SetLink)
        and isinstance(other, SetLink)
        and other == replace(one, at_ms=other.at_ms, source=one.target, target=one.source)
    )


def why_other_start(start: Start, scenario: Scenario) -> str:
    """Why a run with this scenario did not begin as the challenge does; "" if it did."""
    begun = start.scenario
    for field in ("size", "seed", "config", "rules", "logs", "term", "application"):
        if getattr(begun, field) != getattr(scenario, field):
            return f"This run began with a different {field} than the challenge. Start again."
    count = len(begun.actions)
    later = scenario.actions[count : count + 1]
    if scenario.actions[:count] != begun.actions or any(
        action.at_ms < start.at_ms for action in later
    ):
        return (
            f"This run differs from the challenge before its start at {start.at_ms:,.0f} ms. "
            "Start again."
        )
    return ""
