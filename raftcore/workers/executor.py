"""Worker processes as a `concurrent.futures.Executor`.

Unlike in a ProcessPoolExecutor, a process that dies fails only its own call and is replaced, and
`shutdown` can stop processes that are still busy. docs/decisions/checking.md has the reasons.
"""

from collections.abc import Callable
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from functools import partial
from threading import Lock
from typing import Any
from weakref import WeakSet

from raftcore._support.reprs import summary
from raftcore.arguments.public import public_class
from raftcore.workers.cores import count_cores
from raftcore.workers.process import Worker
from raftcore.workers.waiting import first_done


@public_class
class LocalProcesses(Executor):
    """An executor that calls importable functions in local processes, started on demand.

    Args:
        cores: The number of processes. None means one for each core that this process may use.

    Raises:
        ConfigError: `cores` is not a positive integer.
    """

    def __init__(self, cores: int | None = None) -> None:
        # each thread waits for one process
        self._threads = ThreadPoolExecutor(count_cores(cores), "raft-worker")
        self._lock = Lock()
        self._workers: list[Worker] = []
        self._idle_workers: list[Worker] = []
        self._futures: WeakSet[Future[Any]] = WeakSet()
        self._is_closed = False

    def __repr__(self) -> str:
        return summary(self, workers_started=len(self._workers))

    def submit[**P, T](
        self, work: Callable[P, T], /, *values: P.args, **named: P.kwargs
    ) -> Future[T]:
        """Call `work` in a process.

        The future has its result or exception, or a WorkerLostError if the process ended.
        """
        future = self._threads.submit(self._call, partial(work, *values, **named))
        self._futures.add(future)
        return future

    def _call[T](self, work: Callable[[], T]) -> T:
        worker = self._acquire_worker()
        try:
            return worker.call(work)
        finally:
            if worker.is_alive:
                self._idle_workers.append(worker)

    def _acquire_worker(self) -> Worker:
        with self._lock:
            if self._is_closed:
                raise RuntimeError("these processes were shut down")
            if not self._idle_workers:
                self._workers.append(Worker())
                return self._workers[-1]
            return self._idle_workers.pop()

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Stop the processes.

        Args:
            wait: Whether to let the calls in progress finish first.
            cancel_futures: Whether to cancel pending calls and stop immediately, regardless of
                `wait`.
        """
        try:
            if wait and not cancel_futures:
                for future in list(self._futures):
                    if not future.cancelled():
                        first_done([future])
        finally:  # also after an interrupt
            self._stop()

    def _stop(self) -> None:
        with self._lock:
            self._is_closed = True
        self._threads.shutdown(wait=False, cancel_futures=True)
        for worker in self._workers:
            worker.terminate()
        self._threads.shutdown()
        for worker in self._workers:
            worker.close()
