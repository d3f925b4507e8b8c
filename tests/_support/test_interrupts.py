"""Delayed interrupts: they take effect after the block, and the handler is restored."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from helpers.interrupt_at_line import at_line, interrupt, lines_of

from raftcore._support.interrupts import Uninterrupted


def test_interrupt_takes_effect_at_the_end_of_the_block():
    done = []

    def block() -> None:
        with Uninterrupted(lambda: done.append("hurried")):
            interrupt()
            done.append("all of it")

    with pytest.raises(KeyboardInterrupt):
        block()
    assert done == ["hurried", "all of it"]


def test_interrupt_waits_for_the_outermost_block():
    done = []

    def block() -> None:
        with Uninterrupted():
            with Uninterrupted():
                interrupt()
            done.append("outer")

    with pytest.raises(KeyboardInterrupt):
        block()
    assert done == ["outer"]


def test_exception_of_the_block_is_kept_with_an_interrupt():
    def block() -> None:
        with Uninterrupted():
            interrupt()
            raise ValueError("of the block")

    with pytest.raises(KeyboardInterrupt) as caught:
        block()
    assert isinstance(caught.value.__context__, ValueError)


def test_other_threads_are_not_affected():
    def block() -> object:
        with Uninterrupted():
            return signal.getsignal(signal.SIGINT)

    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(block).result() is signal.getsignal(signal.SIGINT)


def test_the_handler_is_restored_after_an_interrupt_at_any_line():
    def block() -> None:
        with Uninterrupted():
            done.append("begun")
            done.append("ended")

    before = signal.getsignal(signal.SIGINT)
    done: list[str] = []
    for line in range(1, lines_of(block) + 1):
        done.clear()
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            block()
        assert done in ([], ["begun", "ended"]), line
        assert signal.getsignal(signal.SIGINT) is before, line
