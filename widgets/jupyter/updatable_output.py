"""An output of a cell that the kernel can replace later, even after a reload of the page.

A notebook does not save display ids, so only the page that ran the cell follows Jupyter's updates.
These outputs also have an id and a version in their metadata, which js/heartbeat.js looks for.
"""

from typing import Any
from uuid import uuid4
from weakref import ref

from IPython.display import DisplayHandle, display

from widgets.jupyter import cell_outputs

_outputs: "dict[str, ref[UpdatableOutput]]" = {}
"""The displayed outputs by id. A WeakValueDictionary could lose an interrupt in its callback."""


class UpdatableOutput:
    """One MIME bundle, in all cells that have displayed it."""

    def __init__(self) -> None:
        self._id = uuid4().hex
        self._handle: DisplayHandle | None = None
        self._data: dict[str, Any] = {}
        self._is_in_editor = False
        self._version = 0
        """Counts the updates. It is written after `_data` and read before it.

        That order keeps old data from ever being sent with a new version.
        """

    @property
    def is_displayed(self) -> bool:
        return self._handle is not None

    def display(self, data: dict[str, Any]) -> None:
        """Display this data in the running cell, and wherever it was displayed before."""
        _forget_unused_outputs()
        _outputs[self._id] = ref(self)
        self._is_in_editor = cell_outputs.is_in_editor()
        self._data = data
        self._version += 1
        self._handle = display(data, raw=True, metadata=self._metadata(), display_id=self._id)

    def update(self, data: dict[str, Any]) -> None:
        """Replace the data wherever it was displayed."""
        self._data = data
        self._version += 1
        self._send()

    def catch_up(self, version: int) -> None:
        """Send the data again if it is newer than this version."""
        if version < self._version:
            self._send()

    def _send(self) -> None:
        # A captured update would become part of the cell's result. The page asks for it later.
        if self._handle is not None and not cell_outputs.is_output_captured():
            metadata = self._metadata()
            self._handle.update(self._data, raw=True, metadata=metadata)

    def _metadata(self) -> dict[str, Any]:
        # If metadata changes, VS Code rewrites the cell's outputs from an old list, and loses some.
        if self._is_in_editor:
            return {}
        return {"raft_lab": {"id": self._id, "version": self._version}}


def refresh_output(output_id: str, version: int) -> None:
    """Resend an output if the page's `version` is old. Unknown ids are from another kernel."""
    reference = _outputs.get(output_id)
    output = reference() if reference else None
    if output is not None:
        output.catch_up(version)


def _forget_unused_outputs() -> None:
    for output_id, reference in list(_outputs.items()):
        if reference() is None:
            _outputs.pop(output_id, None)
