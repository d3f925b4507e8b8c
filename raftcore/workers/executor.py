"""Worker processes as a `concurrent.futures.Executor`.

They differ from a ProcessPoolExecutor as docs/decisions/0005-worker-pool.md says: a process that
ends is replaced and fails only its own call, and `shutdown` ends the others whatever they are
doing.
"""

import os
from collections.abc import Callable
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from functools import partial
from threading import Lock
from typing import ParamSpec, TypeVar

from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_int
from raftcore.workers.process import Worker

P = ParamSpec("P")
T = TypeVar("T")


def count_cores(cores: int | None) -> int:
    """The number of worker processes: the given one, or the number of cores for None.

    Raises ConfigError.
    """
    if cores is None:
        return os.cpu_count() or 1
    count = as_int(cores)
    if count is None or count < 1:
        raise ConfigError(
            f"cores={short_repr(cores)} must be a whole number, 1 or more; None takes all there are"
        )
    return count


class LocalProcesses(Executor):
    """Calls importable functions in processes of this machine, which start when they are needed.

    cores: their number; None for the number of cores. Raises ConfigError.
    """

    def __init__(self, cores: int | None = None) -> None:
        # each waits for one process
        self._threads = ThreadPoolExecutor(count_cores(cores), "raft-worker")
        self._lock = Lock()
        self._workers: list[Worker] = []
        self._idle: list[Worker] = []
        self._closed = False

    def submit(self, work: Callable[P, T], /, *values: P.args, **named: P.kwargs) -> Future[T]:
        """Call `work` in a process.

        The future has its result or exception, or a WorkerLostError if the process ended.
        """
        return self._threads.submit(self._call, partial(work, *values, **named))

    def _call(self, work: Callable[[], T]) -> T:
        worker = self._take()
        try:
            return worker.call(work)
        finally:
            if worker.is_alive:
                self._idle.append(worker)

    def _take(self) -> Worker:
        with self._lock:
            if self._closed:
                raise RuntimeError("these processes were shut down")
            if not self._idle:
                self._workers.append(Worker())
                return self._workers[-1]
            return self._idle.pop()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """End the processes: after the calls in progress if `wait` is true and no future is
        cancelled, and otherwise at once.
        """
        if wait and not cancel_futures:
            self._threads.shutdown()
        with self._lock:
            self._closed = True
        self._threads.shutdown(wait=False, cancel_futures=True)
        for worker in self._workers:
            worker.terminate()
        self._threads.shutdown()
        for worker in self._workers:
            worker.close()
