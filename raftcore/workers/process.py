"""One worker process. It calls one function at a time, and ends with its parent."""

import os
import signal
import sys
import traceback
from collections.abc import Callable
from concurrent.futures import BrokenExecutor
from contextlib import suppress
from multiprocessing import get_context, parent_process
from multiprocessing.connection import Connection
from threading import Event, Lock, Thread
from typing import TypeAlias, TypeVar, cast

from raftcore._support.console import disable_breakpoints, unattended
from raftcore._support.source_lines import PARENT_CELLS, notebook_cells
from raftcore.vocabulary.errors import RuleError

Result = TypeVar("Result")

Outcome: TypeAlias = tuple[object, Exception | None]
"""The result of a call, or its exception. A worker sends that, or None as a heartbeat."""

SPAWN = get_context("spawn")
"""A forked worker could wait forever for a lock that another thread of this process held."""

HEARTBEAT_S = 1
"""Interval at which a worker sends a heartbeat, and checks that its parent process is alive."""

SILENCE_LIMIT_S = 20
"""A worker without a heartbeat for this long is killed: it is stuck while holding the GIL."""


class WorkerLostError(RuntimeError):
    """A worker process ended, or was killed, during a call."""


class Worker:
    """The parent's end of a worker process."""

    def __init__(self) -> None:
        # multiprocessing reads it, and %reset in a notebook deletes it
        vars(sys.modules["__main__"]).setdefault("__spec__", None)
        self._connection, other_end = SPAWN.Pipe()
        self._process = SPAWN.Process(
            target=_serve, args=(other_end, notebook_cells()), daemon=True
        )
        self._process.start()
        self._has_started = False
        """Whether the worker has sent anything. Its start has no time limit."""
        other_end.close()  # now the end of the worker is seen here as the end of the stream

    def call(self, work: Callable[[], Result]) -> Result:
        """Call `work` in the process. Raises what it raised, WorkerLostError and BrokenExecutor."""
        with suppress(OSError):  # it has ended, which the next line reports
            self._connection.send(work)
        result, error = self._await_outcome()
        if error:
            raise error
        return cast(Result, result)

    def _await_outcome(self) -> Outcome:
        silent_s = 0
        while not self._has_started or silent_s <= SILENCE_LIMIT_S:
            had_ended = not self.is_alive
            try:
                if self._connection.poll(HEARTBEAT_S):
                    outcome: Outcome | None = self._connection.recv()
                    silent_s = 0
                    self._has_started = True
                    if outcome is not None:
                        return outcome
                elif had_ended:  # on Windows, the pipe stays open if it ends while it starts
                    raise self._exit_error()
            except (EOFError, OSError):
                self._process.join()
                raise self._exit_error() from None
            silent_s += HEARTBEAT_S
        self._process.kill()
        self._process.join()
        raise WorkerLostError(
            f"a worker process was killed after {SILENCE_LIMIT_S} s without a heartbeat: a rule "
            "is doing something that Python can't interrupt, such as a slow regular expression"
        )

    def _exit_error(self) -> RuntimeError:
        ended = f"a worker process ended with exit code {self._process.exitcode}"
        if not self._has_started:
            advice = 'in a script, put the call below `if __name__ == "__main__":`'
            return BrokenExecutor(
                f"{ended}; {advice}. If it is already there, see what the process printed when it "
                "started"
            )
        return WorkerLostError(f"{ended}; a rule called exit, or there was not enough memory")

    @property
    def is_alive(self) -> bool:
        return self._process.is_alive()

    def close(self) -> None:
        """Release the pipe of a process that has ended."""
        self._connection.close()

    def terminate(self) -> None:
        """End the process. A thread that waits for its result then gets a WorkerLostError."""
        self._process.terminate()
        self._process.join(HEARTBEAT_S)
        # code that holds the interpreter lock keeps Python from handling the signal
        if self._process.is_alive():
            self._process.kill()
            self._process.join()


# ---- in the worker process


def _serve(connection: Connection, cells: dict[str, str]) -> None:
    # Ctrl-C reaches all processes of a terminal; the parent ends its workers.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    _let_system_exit_with_parent()
    disable_breakpoints()
    PARENT_CELLS.update(cells)
    sending = Lock()
    working = Event()
    Thread(target=_exit_with_parent, args=(connection, sending, working), daemon=True).start()
    with suppress(EOFError, OSError):  # the parent has ended
        connection.send(None)
        while True:
            connection.poll(None)
            working.set()  # before unpickling, whose imports can take long on a slow machine
            work = connection.recv()
            outcome = _outcome_of(work)
            working.clear()
            with sending:
                connection.send(outcome)


def _let_system_exit_with_parent() -> None:
    """Have Linux end this process with its parent.

    No thread can do that while a rule holds the interpreter lock.

    The end of the parent closes a pipe, which then sends SIGIO. PR_SET_PDEATHSIG would already fire
    when the starting thread ends.
    """
    if sys.platform == "linux":
        import fcntl  # noqa: PLC0415  Windows has no such module

        parent = parent_process()
        assert parent
        fcntl.fcntl(parent.sentinel, fcntl.F_SETOWN, os.getpid())
        fcntl.fcntl(parent.sentinel, fcntl.F_SETFL, os.O_ASYNC)


def _exit_with_parent(connection: Connection, sending: Lock, working: Event) -> None:
    """Send heartbeats while this process works, and end it when its parent process has ended."""
    parent = parent_process()
    assert parent
    with suppress(OSError):
        while parent.is_alive():
            parent.join(HEARTBEAT_S)
            if working.is_set():
                with sending:
                    connection.send(None)
    os._exit(1)


@unattended()
def _outcome_of(work: Callable[[], object]) -> Outcome:
    try:
        return work(), None
    except RuleError as error:
        return None, error
    except Exception as error:  # noqa: BLE001  the parent raises it
        error.add_note(traceback.format_exc())
        return None, error
