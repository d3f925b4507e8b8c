"""An interrupt counts for the cell in which it happened, and for no other."""

import signal
from collections.abc import Iterator
from random import Random

import pytest
from helpers.seeds import seeds

from widgets.jupyter import cell_interrupts, cell_outputs
from widgets.jupyter.cell_interrupts import is_cell_interrupted, watch_interrupts


@pytest.fixture
def interrupts(monkeypatch: pytest.MonkeyPatch) -> Iterator[list[int]]:
    """The signals that have reached the kernel's own handler."""
    signals: list[int] = []
    monkeypatch.setattr(cell_interrupts, "_interrupted_cell", None)
    old_handler = signal.signal(signal.SIGINT, lambda number, _: signals.append(number))
    yield signals
    signal.signal(signal.SIGINT, old_handler)


@pytest.mark.parametrize("seed", seeds(3, weekly=30))
def test_only_the_cell_that_was_running_counts_as_interrupted(
    seed: int, interrupts: list[int], monkeypatch: pytest.MonkeyPatch
):
    random = Random(seed)
    cell_count, is_running, is_interrupted, interrupt_count = 0, False, False, 0
    monkeypatch.setattr(cell_outputs, "execution_count", lambda: cell_count)
    monkeypatch.setattr(cell_outputs, "is_cell_running", lambda: is_running)
    for _ in range(100):
        if random.random() < 0.3:
            signal.raise_signal(signal.SIGINT)
            interrupt_count += 1
            is_interrupted = is_running
        elif is_running:
            is_running = is_interrupted = False
        else:
            cell_count += 1
            is_running = True
            watch_interrupts()  # as before each cell
        assert is_cell_interrupted() == is_interrupted
        assert len(interrupts) == interrupt_count
