"""The tree of a lab's forks, and the first difference between two runs that are compared."""

from collections.abc import Iterator
from typing import cast

from raftcore.trace.diff import Difference
from raftcore.vocabulary.events import AnyEvent
from raftcore.vocabulary.facts import Facts
from widgets.assets import read_assets
from widgets.play.frame import BranchInfo, Frame
from widgets.text.events import event_text
from widgets.text.format import clip
from widgets.views.base import View
from widgets.views.forks.state import BranchState, DifferenceState, ForkTreeState

MAX_EVENT_LENGTH = 90


class ForkTree(View):
    """Sends SelectRun, StopComparing and GoToTime (play/commands.py)."""

    _esm = read_assets("js/dist/fork_tree.js")
    _css = read_assets("views/forks/fork_tree.css")

    def view_state(self, frame: Frame) -> ForkTreeState:
        lab = frame.lab
        if len(lab.branches) == 1:  # constant, so that nothing is sent
            return {
                "now_ms": 0.0,
                "selected": lab.selected_run,
                "compared": None,
                "branches": [],
                "first_difference": None,
            }
        difference = None
        if lab.compared_run:
            is_selected_left = lab.selected_run < lab.compared_run
            difference = difference_state(lab.first_difference, is_selected_left, frame.view.known)
        return {
            "now_ms": frame.view.at_ms,
            "selected": lab.selected_run,
            "compared": lab.compared_run,
            "branches": [branch_state(one) for one in tree_order(lab.branches, None)],
            "first_difference": difference,
        }


def tree_order(branches: tuple[BranchInfo, ...], parent: int | None) -> Iterator[BranchInfo]:
    """Each run, followed by its forks."""
    for branch in branches:
        if branch.parent == parent:
            yield branch
            yield from tree_order(branches, branch.number)


def branch_state(branch: BranchInfo) -> BranchState:
    return {
        "number": branch.number,
        "name": branch.name,
        "parent": branch.parent,
        "at_ms": branch.at_ms,
        "end_ms": branch.end_ms,
    }


def difference_state(
    difference: Difference | None, is_selected_left: bool, known: Facts
) -> DifferenceState:
    if difference is None:
        return {
            "at_ms": None,
            "text": "The two runs do not differ up to the end of the shorter one.",
            "events": [],
        }
    events = [cast("AnyEvent", difference.event_a), cast("AnyEvent", difference.event_b)]
    sides = zip(("Left", "Right"), events if is_selected_left else reversed(events), strict=True)
    texts = [
        f"{side}, {event.at_ms:,.0f} ms: {clip(event_text(event, known), MAX_EVENT_LENGTH)}"
        for side, event in sides
    ]
    return {
        "at_ms": difference.at_ms,
        "text": f"The two runs first differ at {difference.at_ms:,.0f} ms.",
        "events": texts,
    }
