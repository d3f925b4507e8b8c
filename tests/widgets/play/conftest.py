"""A stand-in for the kernel, in tests of what happens during a cell."""

import pytest

from widgets.jupyter import busy_kernel, cell_interrupts, cell_outputs


class Cells:
    """Stands for a kernel that runs cells, and reads clicks in a subshell."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.count = 1
        self.is_running = True
        monkeypatch.setattr(cell_outputs, "is_cell_running", lambda: self.is_running)
        monkeypatch.setattr(cell_outputs, "execution_count", lambda: self.count)
        monkeypatch.setattr(busy_kernel, "is_busy", lambda *_: False)
        monkeypatch.setattr(cell_interrupts, "_interrupted_cell", None)


@pytest.fixture
def cells(monkeypatch: pytest.MonkeyPatch) -> Cells:
    return Cells(monkeypatch)
