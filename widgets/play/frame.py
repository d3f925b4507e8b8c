"""The immutable data that views draw. A view reads nothing else, neither a cluster nor a server."""

from msgspec import Struct

from raftcore.trace.diff import Difference
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import (
    AnyEvent,
)
from widgets.play.notable_events import NotableEvents
from widgets.play.run_checker import CheckReport
from widgets.play.speed import DEFAULT_SPEED
from widgets.play.telling import Telling


class BranchInfo(Struct, frozen=True):
    """A run of the lab, up to `end_ms`.

    A fork began at `at_ms` of its parent. recipe: the one that it began with, or "".
    """

    number: int
    name: str
    parent: int | None
    at_ms: float
    end_ms: float
    recipe: str = ""


class ForkProgress(Struct, frozen=True):
    """A fork that is being made at `at_ms`.

    done: the share of its past that has been executed, from 0 to 1.
    """

    at_ms: float
    done: float

    @property
    def text(self) -> str:
        """The progress in words."""
        return (
            f"Forking at {self.at_ms:,.0f} ms: replaying its past, {100 * self.done:.0f} % so far."
        )


class AnsweredQuestion(Struct, frozen=True):
    """A person's question, and its answer at this moment."""

    question: str
    answer: str


class ClipboardText(Struct, frozen=True):
    """A text to be copied, and how many there have been, this one included."""

    text: str = ""
    number: int = 0


class LabState(Struct, frozen=True, kw_only=True):
    """What a frame contains of the lab, whichever of its runs it shows.

    speed: simulated milliseconds per real millisecond.
    notice: the latest error. confirmation: what was done.
    question: what the person is asked; "" stands for none. clipboard: the latest text to be copied.
    submitted: how many commands the person has submitted with the lab's controls.
    telling: the story or the introduction that the lab tells.
    branches: all runs. selected_run, compared_run: the numbers of those that are shown.
    first_difference: where the two runs shown first differ. why: the question that is open, with
        its answer.
    """

    playing: bool = False
    speed: float = DEFAULT_SPEED
    notice: str = ""
    confirmation: str = ""
    question: str = ""
    telling: Telling | None = None
    fork_progress: ForkProgress | None = None
    clipboard: ClipboardText = ClipboardText()
    submitted: int = 0
    branches: tuple[BranchInfo, ...] = ()
    selected_run: int = 1
    compared_run: int | None = None
    first_difference: Difference | None = None
    why: AnsweredQuestion | None = None


class Frame(Struct, frozen=True, kw_only=True):
    """One picture of a run at a moment, with what changed since the frame before.

    number: one more than that of the frame before; a view that is not watched misses some. lab:
        what concerns all runs.
    run: the number of the run. seed: that of its random numbers; None for a run in real time.
    trace, notable_events: those of the whole run, for views that show more than a moment. end_ms:
        its latest time.
    past: whether an earlier moment is shown.
    can_continue: whether it continues when time passes at its end. check_report: the results of its
        checks.
    events: those since the frame before; after a discontinuity the latest ones up to this moment.
        position: how many events there are up to this moment. discontinuity: counts the jumps in
        time and from run to run.
    paused_position: the position at which this run was last shown paused at an event.
    syncing: the servers whose disks are syncing, where a sync lasts until somebody ends it (model
        checker).
    """

    view: ClusterView
    trace: Trace = Trace(())
    notable_events: NotableEvents = NotableEvents(Trace(()))
    number: int = 0
    lab: LabState = LabState()
    run: int = 1
    seed: int | None = None
    end_ms: float = 0.0
    past: bool = False
    can_continue: bool = True
    check_report: CheckReport = CheckReport()
    events: tuple[AnyEvent, ...] = ()
    position: int = 0
    paused_position: int = 0
    discontinuity: int = 0
    syncing: tuple[ServerId, ...] = ()

    @property
    def is_paused_at_event(self) -> bool:
        """Whether time stands at an event, as it does after a step or an action."""
        if self.lab.playing or not self.position:
            return False
        return self.trace[self.position - 1].at_ms == self.view.at_ms

    @property
    def run_name(self) -> str:
        """What the lab calls this run."""
        return next((one.name for one in self.lab.branches if one.number == self.run), "")
