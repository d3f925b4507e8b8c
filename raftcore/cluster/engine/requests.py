"""The actions that were requested of a run, and those that a fork or an Undo inherits."""

import math
from collections.abc import Container, Iterable, Sequence

from msgspec import Struct
from msgspec.structs import replace

from raftcore.cluster.engine.gestures import Gesture
from raftcore.formats.scenario import Scenario, gesture_numbers
from raftcore.vocabulary.actions import Action


class RequestedAction(Struct, gc=False):
    """An action requested at `requested_ms`, to be taken at its own `at_ms`.

    `is_undone` means that this run is a fork that leaves the action out. `was_refused` means that
    the action was impossible when its time came. `is_planned` means that the request was not made
    in this run: it comes from a scenario, or was kept by an Undo.
    """

    requested_ms: float
    action: Action
    gesture: Gesture
    is_undone: bool = False
    was_refused: bool = False
    is_planned: bool = False

    @property
    def is_void(self) -> bool:
        """Whether the action was undone or refused."""
        return self.is_undone or self.was_refused

    def in_fork(self, at_ms: float, undone: bool) -> RequestedAction:
        """Copy this request for a fork at `at_ms`.

        A refusal after `at_ms` is forgotten, since the action may be possible in the fork.
        """
        return replace(
            self,
            is_undone=self.is_undone or undone,
            was_refused=self.was_refused and self.action.at_ms <= at_ms,
        )


def scenario_requests(scenario: Scenario, latest_ms: float = math.inf) -> list[RequestedAction]:
    """A request for each action of a scenario.

    Each action counts as requested at its own time, or at `latest_ms` if that is earlier.
    """
    gestures: dict[int, Gesture] = {}
    requests = []
    for action, number in zip(scenario.actions, gesture_numbers(scenario), strict=True):
        requested_ms = min(action.at_ms, latest_ms)
        gesture = gestures.setdefault(number, Gesture(requested_ms))
        requests.append(RequestedAction(requested_ms, action, gesture, is_planned=True))
    return requests


def actions_for_fork(
    requests: Sequence[RequestedAction], at_ms: float, without: Container[int]
) -> list[RequestedAction]:
    """Copy the actions requested up to `at_ms`. Those at the positions `without` are undone."""
    return [
        request.in_fork(at_ms, undone=position in without)
        for position, request in enumerate(requests)
        if request.requested_ms <= at_ms
    ]


def actions_after_undo(
    requests: Sequence[RequestedAction],
    planned_requests: Iterable[RequestedAction],
    at_ms: float,
    without: Container[int],
) -> list[RequestedAction]:
    """Copy the requests that follow `at_ms`, except the gestures at the positions `without`."""
    undone_gestures = {
        request.gesture for position, request in enumerate(requests) if position in without
    }
    later_requests = [request for request in requests if request.requested_ms > at_ms]
    kept_requests = []
    for request in (*later_requests, *planned_requests):
        # A call that raised at once is dropped. A scheduled or planned action that was refused
        # is kept, since the Undo may have made it possible.
        is_immediate = not request.is_planned and request.action.at_ms == request.requested_ms
        is_failed_call = request.was_refused and is_immediate
        is_undone = request.is_undone or request.gesture in undone_gestures
        if not is_failed_call and not is_undone:
            kept_requests.append(replace(request, was_refused=False, is_planned=True))
    return kept_requests
