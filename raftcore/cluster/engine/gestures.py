"""Groups actions into gestures. A gesture is one call or click, or the moving of one slider.

Undo takes back one gesture, and a challenge counts gestures. They never affect the run itself.

Dragging a slider makes many changes of one setting at the same simulated time, and these are merged
into one gesture. A range, such as the election timeout, has two sliders: its start and its width.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import count
from math import isclose
from typing import NamedTuple

from msgspec import UNSET, Struct, field
from msgspec.structs import replace

from raftcore.vocabulary import actions as act
from raftcore.vocabulary.actions import CHANGEABLE, EXTENSION_NAMES, Action, given_fields
from raftcore.vocabulary.commands import Cas
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.link_state import Link

_gesture_numbers = count()


class Gesture(Struct, frozen=True, eq=False, gc=False):
    """One call or click. All of its requests share this object, also in forks.

    Attributes:
        at_ms: When it began. A client's `cas` and a replay may request more of its actions later.
        text: What it does, such as "add a server", or "" if its actions describe it well enough.
        is_click: Whether it came from the lab's controls.
        number: Orders the gestures of all runs by when they were made, whatever their `at_ms`.
    """

    at_ms: float
    text: str = ""
    is_click: bool = False
    number: int = field(default_factory=lambda: next(_gesture_numbers))


class _SliderMove(NamedTuple):
    """A change of one setting.

    Attributes:
        setting: Which setting, such as ("loss",), or ("S1", "S2", "loss") for one link.
        range_part: "start" or "width" if only that part of a range has changed; otherwise None.
    """

    gesture: Gesture
    setting: tuple[str, ...]
    range_part: str | None

    def continues(self, previous_move: _SliderMove) -> bool:
        is_same_moment = self.gesture.at_ms == previous_move.gesture.at_ms
        # Undoing a slider must not also take back a setting that a notebook cell has made.
        is_same_origin = self.gesture.is_click == previous_move.gesture.is_click
        parts = self.range_part, previous_move.range_part
        is_same_part = None in parts or self.range_part == previous_move.range_part
        is_same_slider = self.setting == previous_move.setting and is_same_part
        return is_same_moment and is_same_origin and is_same_slider


class GestureTracker:
    """Gives each new action of a run its gesture. The caller holds the run's lock."""

    def __init__(self) -> None:
        self._open_gesture: Gesture | None = None
        self._latest_gesture: Gesture | None = None
        self._latest_move: _SliderMove | None = None

    @contextmanager
    def group(self, gesture: Gesture) -> Iterator[Gesture]:
        """Give this gesture to the block's actions, unless an outer block has given them one."""
        outer_gesture = self._open_gesture
        self._open_gesture = outer_gesture or gesture
        try:
            yield self._open_gesture
        finally:
            self._open_gesture = outer_gesture

    def assign(self, action: Action, now_ms: float, config: Config) -> Gesture:
        """The gesture of an action that is requested now, while the cluster has this Config."""
        gesture = self._open_gesture or Gesture(now_ms)
        is_first_action = gesture is not self._latest_gesture
        self._latest_gesture = gesture
        setting = slider_setting(action)
        if setting is None or not is_first_action or action.at_ms > now_ms:
            self._latest_move = None
            return gesture
        move = _SliderMove(gesture, setting, _range_part(action, config))
        previous_move = self._latest_move
        if previous_move and move.continues(previous_move):
            move = _SliderMove(
                previous_move.gesture, setting, move.range_part or previous_move.range_part
            )
        self._latest_move = move
        return move.gesture


def slider_setting(action: Action) -> tuple[str, ...] | None:
    """The action's only setting, if the lab has a slider or a number field for it.

    >>> slider_setting(act.SetLink(0.0, "S1", "S2", loss=0.1))
    ('S1', 'S2', 'loss')
    """
    if type(action) is act.SetConfig:
        names = given_fields(action, CHANGEABLE)
        return (*names,) if len(names) == 1 and names.keys().isdisjoint(EXTENSION_NAMES) else None
    if type(action) is act.SetLink and action.up is UNSET:
        names = given_fields(action, Link.__struct_fields__)
        return (action.source, action.target, *names) if len(names) == 1 else None
    return None


def _range_part(action: Action, config: Config) -> str | None:
    """Which of a range's two sliders makes this change: "start", "width" or neither."""
    if not isinstance(action, act.SetConfig):
        return None
    for name, (start, end) in given_fields(action, ("election_timeout_ms", "delay_ms")).items():
        old_start, old_end = getattr(config, name)
        keeps_start = start == old_start
        keeps_width = isclose(end - start, old_end - old_start)
        if keeps_start != keeps_width:
            return "width" if keeps_start else "start"
    return None


def can_continue(gesture_actions: Sequence[Action], action: Action) -> bool:
    """Whether a single call or click could take `action` after `gesture_actions`.

    This checks the gestures that a student's file claims to have.
    """
    previous = gesture_actions[-1]
    is_same_moment = action.at_ms == previous.at_ms
    match previous, action:
        case (
            act.Submit(command=Cas() as first_try, client=first_client),
            act.Submit(command=Cas() as retry, client=client),
        ):
            return client == first_client and replace(first_try, expected=retry.expected) == retry
        case act.SetLink() as previous_link, act.SetLink() as next_link:
            is_same_link = {previous_link.source, previous_link.target} == {
                next_link.source,
                next_link.target,
            }
            # A gesture that begins with Heal may schedule later changes of one link.
            is_flapping = is_same_link and isinstance(gesture_actions[0], act.Heal)
            return is_same_moment or is_flapping
        case act.SetConfig(), act.SetConfig():
            return is_same_moment and slider_setting(previous) == slider_setting(action)
        case (
            (act.Heal(), act.SetLink() | act.Isolate() | act.Partition())
            | (act.SetConfig(), act.SetLink())
            | (act.CreateServer(), act.ChangeMembership())
            | (act.Pause(), act.Resume())
        ):
            return is_same_moment
        # One call or click can do the same thing to several servers or messages.
        case act.ServerAction() | act.HoldMessage() | act.ReleaseMessage() | act.SwapRules(), _:
            return is_same_moment and type(action) is type(previous)
    return False
