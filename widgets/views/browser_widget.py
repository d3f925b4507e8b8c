"""A view's connection to browsers: it loads the script, receives messages and counts open copies.

Nothing here knows of runs or frames.
"""

from abc import abstractmethod
from collections.abc import Callable, Iterable
from threading import RLock

import anywidget
import traitlets

from widgets.jupyter.boxes import OptionalLayout
from widgets.jupyter.unsendable import Unsendable
from widgets.play.commands import UiCommand
from widgets.play.player import LIFECYCLE_LOCK
from widgets.views.shared_models import LOADER, heartbeat, view_code


class BrowserWidget(Unsendable, OptionalLayout, anywidget.AnyWidget):
    """A widget that receives commands from browsers, and knows whether any of them shows it.

    Attributes:
        code: The model with the subclass's script (`_esm`) and styles (`_css`).
        heartbeat: The kernel's heartbeat (shared_models.py).
        handled: The number of commands that were executed or refused.
    """

    code = anywidget.WidgetTrait().tag(sync=True)
    heartbeat = anywidget.WidgetTrait().tag(sync=True)
    handled = traitlets.Int(0).tag(sync=True)

    def __init__(self) -> None:
        # The shared styles come first, so that a view's own styles can override them.
        shared = heartbeat()
        code = view_code(type(self), self._script)
        self._sending = RLock()
        self.add_traits(
            _esm=traitlets.Unicode(LOADER).tag(sync=True), _css=traitlets.Unicode("").tag(sync=True)
        )
        super().__init__(code=code, heartbeat=shared)
        self._watchers: list[Callable[[bool], None]] = []
        self._open_count: int | None = None
        """How many copies of the view are open in browsers; None until that is known."""
        self.on_msg(self._on_message)
        # A comm fires IPython's hooks for cells around each message. With them, matplotlib closes
        # the figure that a cell is drawing.
        self.comm.handle_msg = self._handle_msg

    def _script(self) -> str:
        """The script that all widgets of this class share."""
        return str(type(self)._esm)  # noqa: SLF001  an instance's own is the loader

    def send_state(self, key: str | Iterable[str] | None = None) -> None:
        """Send these traits, or all of them, to the browser."""
        # A browser that started late asks for all of them, on another thread than the player's.
        # That answer must not arrive after a newer frame.
        with self._sending:
            super().send_state(key)

    def on_watch(self, callback: Callable[[bool], None]) -> None:
        """Call `callback(True)` when a browser opens the view, and with False once none has it."""
        self._watchers.append(callback)

    @property
    def watched(self) -> bool:
        """False once the view is closed in all browsers."""
        return self._open_count != 0

    def start_hidden(self) -> None:
        """Skip frames until the user opens the view."""
        self._open_count = 0

    @abstractmethod
    def _handle(self, command: UiCommand) -> None:
        """Carry out a command from a browser."""

    def _on_message(self, _widget: object, content: object, _buffers: object) -> None:
        if not isinstance(content, dict) or not isinstance(content.get("type"), str):
            return
        if content["type"] in ("OpenView", "CloseView"):
            with LIFECYCLE_LOCK:
                if self.comm is not None:  # a cell may have closed it since the message came
                    self._count_open(1 if content["type"] == "OpenView" else -1)
            return
        try:
            self._handle(content)
        finally:
            self.handled += 1

    def _count_open(self, change: int) -> None:
        before = self._open_count or 0
        self._open_count = max(0, before + change)
        if bool(before) != bool(self._open_count):
            for callback in self._watchers:
                callback(self._open_count > 0)

    def _close_open_copies(self) -> None:
        """Tell the watchers that no browser shows the view any more."""
        if self._open_count:
            self._count_open(-self._open_count)
