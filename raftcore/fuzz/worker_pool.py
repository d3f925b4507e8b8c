"""Runs the same function for many seeds in worker processes, and yields the results in the order of the seeds.

docs/decisions/0005-worker-pool.md says why this is neither concurrent.futures nor loky.
"""

import os
import pickle
import platform
import signal
import sys
import traceback
from collections import ChainMap, deque
from collections.abc import Callable, Generator, Iterable, Iterator
from concurrent.futures import BrokenExecutor
from contextlib import suppress
from functools import cache, lru_cache, partial
from io import BytesIO
from itertools import chain, islice
from multiprocessing import get_context, parent_process
from multiprocessing.connection import Connection
from pkgutil import resolve_name
from threading import Event, Lock, Thread
from types import CodeType
from typing import Any, ClassVar, Generic, TypeVar, cast

import cloudpickle

from raftcore.fuzz.user_modules import ModuleState, modules_needed, restore, state_of
from raftcore.vocabulary.errors import ConfigError, RuleError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import as_int
from raftcore.vocabulary.source_lines import PARENT_CELLS, notebook_cells

Result = TypeVar("Result")

SPAWN = get_context("spawn")
"""Workers are spawned: a forked one could wait for ever for a lock that a thread of this process held."""

SEEDS_PER_BATCH = 4
BATCHES_AHEAD = 2
"""Batches that wait for each worker, so that a fast worker seldom waits for a slow one. Runs beyond a failure are often wasted."""

HEARTBEAT_S = 1
"""Interval at which a worker sends a heartbeat, and checks that its parent process is alive."""

SILENCE_LIMIT_S = 20
"""A worker without a heartbeat for so long is killed: code that does not return holds its interpreter lock."""

GENERATORS = {"random": "_inst", "numpy.random.mtrand": "_rand"}
"""What `random.seed` and `numpy.random.seed` change. After `from random import gauss`, a copy of it would ignore the seed."""

UNPACKING = Lock()
"""Protects the user's modules while they are imported again and get their values. A worker of Dask may unpack in several threads."""


def count_cores(cores: int | None) -> int:
    """The number of worker processes: the given one, or the number of cores for None. Raises ConfigError."""
    if cores is None:
        return os.cpu_count() or 1
    count = as_int(cores)
    if count is None or count < 1:
        raise ConfigError(f"cores={short_repr(cores)} must be a whole number, 1 or more; None takes all there are")
    return count


def check_seeds(seeds: int | Iterable[int]) -> Iterator[int]:
    """The seeds to run: 0, 1, … for a number of seeds, or the given ones. Raises ConfigError, for a later one when its turn comes."""
    count = as_int(seeds)
    numbers = iter(range(count) if count is not None else seeds if isinstance(seeds, Iterable) else ())
    first = next(numbers, None)

    def check(number: object) -> int:
        seed = as_int(number)
        if seed is None:
            raise ConfigError(f"seeds={short_repr(seeds)} must be a number of seeds, 1 or more, or an iterable of whole numbers")
        return seed

    return chain([check(first)], map(check, numbers))


def single_core_note(work: object, cores: int) -> str:
    """The remark for progress messages that `map_seeds` uses one core, since `work` cannot be pickled; "" where it can."""
    return " (on one core: the rules hold an object that cannot be pickled)" if cores > 1 and pack(work) is None else ""


def pack(work: object) -> bytes | None:
    """Pickle a function so that another process can load it, even if it was defined in a notebook cell. None where that is impossible.

    The state of the user's modules that it needs goes with it.
    """
    needed: set[str] = set()
    pickled = _dump(work, needed)
    if pickled is None:
        return None
    states: dict[str, ModuleState] = {}
    while missing := needed - states.keys():
        name = min(missing)
        states[name] = state_of(sys.modules[name], partial(_dump, needed=needed), needed)
    return pickle.dumps((this_process(), states, pickled))


def this_process() -> tuple[str, int]:
    """What tells this process from all others, also on other machines."""
    return platform.node(), os.getpid()


def _dump(value: object, needed: set[str]) -> bytes | None:
    """Pickle a value, and add the user's modules that it needs to the set. None where that is impossible."""
    packed = BytesIO()
    try:
        _Pickler(packed, needed).dump(value)
        return packed.getvalue()
    except Exception:  # noqa: BLE001  any object may refuse in its own way
        return None


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]  # it has no types
    """Keeps the file name of code objects, which cloudpickle drops, so that errors in a notebook cell name the cell and the line."""

    dispatch_table: ClassVar = ChainMap(
        {CodeType: lambda code: (_code_of_file, (code.co_filename, *cloudpickle.Pickler.dispatch_table[CodeType](code)))},
        cloudpickle.Pickler.dispatch_table,
    )

    def __init__(self, file: BytesIO, needed: set[str]) -> None:
        super().__init__(file)
        self._needed = needed

    def reducer_override(self, value: object) -> object:
        """Note the user's modules that are needed for what cloudpickle does not copy. The generators of libraries are not copied."""
        for module, name in GENERATORS.items():
            if module in sys.modules and value is getattr(sys.modules[module], name, self):
                return resolve_name, (f"{module}:{name}",)
        reduced = super().reducer_override(value)
        if reduced is NotImplemented:
            self._needed.update(modules_needed(value))
        return reduced


def _code_of_file(filename: str, make: Callable[..., CodeType], details: tuple[object, ...]) -> CodeType:
    return make(*details).replace(co_filename=filename)


def map_seeds(work: Callable[[int], Result], seeds: Iterable[int], cores: int) -> Generator[tuple[int, Result], None, None]:
    """Yield each seed with its result. Exceptions of `work` are raised here.

    Works in this process where `cores` is 1 or `work` cannot be pickled. Closing the generator ends all workers, whatever they are doing.
    """
    packed = pack(work) if cores > 1 else None
    if packed is None:
        for seed in seeds:
            yield seed, work(seed)
        return
    workers: list[Worker[Result]] = []
    try:
        try:
            yield from _map_in_processes(packed, seeds, cores, workers)
        finally:
            _terminate(workers)
    finally:
        _terminate(workers)  # in case an interrupt came right before the call above


def _map_in_processes(
    packed: bytes, seeds: Iterable[int], cores: int, workers: "list[Worker[Result]]"
) -> Generator[tuple[int, Result], None, None]:
    """Start workers as they are needed, add them to the list, and yield results in order."""
    waiting: deque[Worker[Result]] = deque()
    for turn, batch in enumerate(_batches(seeds)):
        if turn < cores:
            workers.append(Worker(packed))
        workers[turn % cores].submit(batch)
        waiting.append(workers[turn % cores])
        if len(waiting) == BATCHES_AHEAD * cores:
            yield from waiting.popleft().results()
    for worker in waiting:
        yield from worker.results()


def _terminate(workers: "list[Worker[Result]]") -> None:
    for worker in workers:
        worker.end()


def _batches(seeds: Iterable[int]) -> Iterator[tuple[int, ...]]:
    rest = iter(seeds)
    while batch := tuple(islice(rest, SEEDS_PER_BATCH)):
        yield batch


class Worker(Generic[Result]):
    """A process that works on one batch of seeds after the other, and sends each result at once. `packed` may take other values too."""

    def __init__(self, packed: bytes) -> None:
        vars(sys.modules["__main__"]).setdefault("__spec__", None)  # multiprocessing reads it, and %reset in a notebook deletes it
        self._connection, other_end = SPAWN.Pipe()
        self._process = SPAWN.Process(target=_serve, args=(packed, other_end, notebook_cells()), daemon=True)
        self._process.start()
        self._batches: deque[tuple[Any, ...]] = deque()
        self._began = False
        other_end.close()  # now only the worker holds it, so that its end is seen here as the end of the stream

    def submit(self, seeds: tuple[Any, ...]) -> None:
        """Send it one more batch."""
        self._batches.append(seeds)
        with suppress(OSError):  # it has ended; `results` reports that
            self._connection.send(seeds)

    def results(self) -> Iterator[tuple[int, Result]]:
        """Wait for the results of the oldest batch that was not read yet."""
        for seed in self._batches.popleft():
            yield seed, self._next(f"seed {seed}: ")

    def call(self, given: object) -> Result:
        """Wait for the result for one value. Raises what the function raised, and RuntimeError if the process ended."""
        self.submit((given,))
        self._batches.clear()
        return self._next()

    def _next(self, name: str = "") -> Result:
        """Wait for the next result. Raises the error if there is none; `name` says what the process worked on."""
        result, error = self._next_outcome(name)
        if error:
            raise error
        return cast(Result, result)

    def _next_outcome(self, name: str) -> tuple[Result | None, Exception | None]:
        silent_s = 0
        while True:
            try:
                if self._connection.poll(HEARTBEAT_S):
                    silent_s, message = 0, self._connection.recv()
                    self._began = True
                    if message is not None:
                        return cast("tuple[Result | None, Exception | None]", message)
            except (EOFError, OSError):
                self._process.join()
                return None, self._exit_error(name)
            silent_s += HEARTBEAT_S
            if self._began and silent_s > SILENCE_LIMIT_S:
                self._process.kill()
                self._process.join()
                return None, RuntimeError(
                    f"{name}a worker process was killed after {SILENCE_LIMIT_S} s without a heartbeat: "
                    "a rule does something that Python can't interrupt, such as a slow regular expression"
                )

    def _exit_error(self, name: str) -> RuntimeError:
        ended = f"a worker process ended with exit code {self._process.exitcode}"
        if not self._began:
            return BrokenExecutor(f'{ended}; in a script, put the call below `if __name__ == "__main__":`')
        return RuntimeError(f"{name}{ended}; a rule called exit, or there was not enough memory")

    @property
    def is_alive(self) -> bool:
        """Whether the process can still work."""
        return self._process.is_alive()

    def end(self) -> None:
        """Terminate the process without asking: a rule that never returns would not answer."""
        self.terminate()
        self._connection.close()

    def terminate(self) -> None:
        """Terminate the process. A thread that waits for its result then gets a RuntimeError."""
        self._process.terminate()
        self._process.join(HEARTBEAT_S)
        if self._process.is_alive():  # code that holds the interpreter lock keeps Python from handling the signal
            self._process.kill()
            self._process.join()


# ---- in the worker process


def _serve(packed: bytes, connection: Connection, cells: dict[str, str]) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C reaches all processes of a terminal; the parent ends its workers
    _let_system_exit_with_parent()
    PARENT_CELLS.update(cells)
    sending, working = Lock(), Event()
    load = cache(partial(unpack, packed))
    Thread(target=_exit_with_parent, args=(connection, sending, working), daemon=True).start()
    with suppress(EOFError, OSError):  # the parent has ended
        connection.send(None)
        while True:
            for seed in connection.recv():
                working.set()
                outcome = _result_or_error(load, seed)
                working.clear()
                with sending:
                    connection.send(outcome)


def _let_system_exit_with_parent() -> None:
    """Let Linux end this process with its parent. No thread can do that while a rule holds the interpreter lock.

    The end of the parent closes a pipe, which then sends SIGIO. PR_SET_PDEATHSIG would already fire when the starting thread ends.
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


def unpack(packed: bytes) -> Callable[[int], Result]:
    """The function that `pack` packed. Raises ConfigError if the user's modules can't be made as they were there."""
    with UNPACKING:
        return cast("Callable[[int], Result]", _load(packed))


@lru_cache(maxsize=1)  # the user's modules have the state of the latest work only
def _load(packed: bytes) -> object:
    process, states, pickled = pickle.loads(packed)  # noqa: S301  our own parent packed it
    if process != this_process():
        restore(states)
    return pickle.loads(pickled)  # noqa: S301  the same


def _result_or_error(load: Callable[[], Callable[[int], Result]], seed: int) -> tuple[Result | None, Exception | None]:
    try:
        return load()(seed), None
    except RuleError as error:
        return None, error
    except Exception as error:  # noqa: BLE001  the parent raises it
        error.add_note(traceback.format_exc())
        return None, error
