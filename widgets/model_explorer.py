"""The model explorer: the user chooses each transition, and sees the servers and their logs."""

from typing import cast

from IPython.display import display

from raftcore._support.reprs import short_repr, summary
from raftcore.arguments.public import public_class
from raftcore.errors import ConfigError
from raftcore.modelcheck import ModelPath
from raftcore.vocabulary.events import AnyEvent
from widgets.jupyter import cell_outputs
from widgets.jupyter.boxes import Box, LayoutLike, VBox, close_widgets, place
from widgets.jupyter.unsendable import Unsendable
from widgets.play.commands import UiCommand
from widgets.play.frame import Frame
from widgets.views.choices.choices import MESSAGE_CHOICES, SERVER_CHOICES, Choices
from widgets.views.kernel_heartbeat import KernelHeartbeat
from widgets.views.lab_svg import lab_svg
from widgets.views.log.log_grid import LogGrid
from widgets.views.ring.ring import Ring
from widgets.views.static_output import NO_KERNEL_TEXT, StaticOutput


@public_class
class ModelExplorer(Unsendable, VBox):
    """Step through a model by hand: choose or undo transitions, beside the ring and the logs.

    Args:
        model_path: The path to continue, such as `ModelPath(Bounds(terms=2))`, or a counterexample
            from `explore(bounds).model_path()`.
        layout: An ipywidgets layout, or a dict such as `{"width": "50%"}`.

    Raises:
        ConfigError: The path is not a `ModelPath`.
    """

    __all__ = ("close", "layout", "model_path", "notice")

    model_path: ModelPath

    def __init__(self, model_path: ModelPath, *, layout: LayoutLike = None) -> None:
        if not isinstance(model_path, ModelPath):
            raise ConfigError(
                f"{short_repr(model_path)} is not a ModelPath; give one, "
                "for example ModelPath(Bounds(terms=2))"
            )
        self.model_path = model_path
        self._choices = Choices(model_path)
        ring = Ring(available_commands=(*SERVER_CHOICES, *MESSAGE_CHOICES))
        logs = LogGrid()
        self._views = (ring, logs, self._choices)
        self._frame_number = 0
        self._static_output = StaticOutput(lab_svg, "The model")
        KernelHeartbeat(*self._views)
        ring.on_command(self._handle)
        self._choices.on_command(self._handle)
        cards = [view.add_class("rl-place").add_class("rl-card") for view in self._views]
        super().__init__([Box(cards, "rl-lab-row", "rl-lab-model")], "rl-lab")
        place(self, layout)
        self._show_latest_state()
        cell, execution = cell_outputs.current_execution()
        if cell is not None:
            cell_outputs.register_output(self, ("model", cell), execution)

    def __repr__(self) -> str:
        return summary(self)

    @property
    def notice(self) -> str:
        """Why the latest command was refused; "" if it was not."""
        return self._choices.notice

    def _handle(self, command: UiCommand) -> None:
        self._choices.handle(command)
        self._show_latest_state()

    def _show_latest_state(self) -> None:
        """Show the latest state.

        Each frame is marked as a discontinuity, so that the views redraw instead of animating. A
        choice can change what they already show, such as when an earlier message arrives.
        """
        model_path = self.model_path
        self._frame_number += 1
        frame = Frame(
            view=model_path.view,
            end_ms=model_path.now_ms,
            events=cast("tuple[AnyEvent, ...]", tuple(model_path.trace)),
            position=len(model_path.trace),
            syncing=model_path.syncing,
            discontinuity=self._frame_number,
            number=self._frame_number,
        )
        for view in self._views:
            view.show(frame)
        self._static_output.show(frame)
        self._static_output.end("")

    def close(self) -> None:
        """Remove the explorer from the browser."""
        close_widgets(self.children)
        super().close()

    def _ipython_display_(self) -> None:
        """Display the views, and a static picture that is hidden while a kernel runs."""
        display(super()._repr_mimebundle_() | {"text/plain": NO_KERNEL_TEXT}, raw=True)
        self._static_output.display(self.model_path.view)
