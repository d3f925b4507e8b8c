"""Worker processes: results in order, and no process left, however the work ends."""

import multiprocessing
import os
import re
import select
import signal
import subprocess
import sys
from itertools import count
from pathlib import Path
from traceback import format_exception

import pytest
from helpers.paths import ROOT

from raftcore.fuzz.seeds import map_seeds
from raftcore.workers import process


def square(seed: int) -> int:
    return seed**2


def stick(seed: int) -> int:
    """Return for the first seeds, and never for the others."""
    while seed >= 4:
        pass
    return seed


def divide(seed: int) -> int:
    return 60 // (7 - seed)


def vanish(seed: int) -> int:
    os._exit(3)


def hold(seed: int) -> int:
    """Hold the interpreter lock for all seeds but 0, so that no thread and no signal handler can
    run.
    """
    return len(re.findall("(a+)+b", "a" * 60)) if seed else seed


@pytest.mark.slow
@pytest.mark.parametrize("cores", [1, 3])
def test_results_are_in_the_order_of_the_seeds(cores: int) -> None:
    seeds = [5, 3, *range(40), 3]
    assert list(map_seeds(square, seeds, cores)) == [(seed, seed**2) for seed in seeds]
    assert multiprocessing.active_children() == []


@pytest.mark.parametrize("cores", [1, 2])
def test_endless_seeds_are_consumed_as_needed(cores: int) -> None:
    results = map_seeds(square, count(), cores)
    assert [next(results) for _ in range(10)] == [(seed, seed**2) for seed in range(10)]
    results.close()


def test_closing_ends_work_that_never_returns() -> None:
    results = map_seeds(stick, range(100), cores=2)
    assert next(results) == (0, 0)
    assert len(multiprocessing.active_children()) == 2
    results.close()
    assert multiprocessing.active_children() == []


@pytest.mark.parametrize("cores", [1, 2])
def test_exception_is_raised_after_the_earlier_results(cores: int) -> None:
    results = map_seeds(divide, range(4, 20), cores)
    assert [next(results) for _ in range(3)] == [(4, 20), (5, 30), (6, 60)]
    with pytest.raises(ZeroDivisionError) as raised:
        next(results)
    assert "in divide" in "".join(format_exception(raised.value))
    assert multiprocessing.active_children() == []


def test_exit_of_a_worker_is_reported() -> None:
    with pytest.raises(RuntimeError, match=r"seed 0: .*worker.*code 3"):
        list(map_seeds(vanish, range(20), cores=2))
    assert multiprocessing.active_children() == []


@pytest.mark.slow
def test_worker_without_heartbeat_is_killed_and_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(process, "SILENCE_LIMIT_S", 4)
    results = map_seeds(hold, range(8), cores=2)
    assert next(results) == (0, 0)
    with pytest.raises(RuntimeError, match=r"seed 1: .*killed after 4 s"):
        next(results)
    assert multiprocessing.active_children() == []


PARENT = """
import ctypes, itertools, os
from raftcore.fuzz.seeds import map_seeds
def hold(seed):  # it has the interpreter lock from its message on
    message = map(ctypes.PyDLL(None).write, [1], [b"%9d" % os.getpid()], [9])
    max(itertools.chain(message, itertools.count()))
if __name__ == "__main__":
    list(map_seeds(hold, [0], 2))
"""


@pytest.mark.skipif(sys.platform != "linux", reason="elsewhere only a thread watches the parent")
def test_a_worker_that_holds_the_interpreter_lock_ends_when_its_parent_is_killed(
    tmp_path: Path,
) -> None:
    (tmp_path / "script.py").write_text(PARENT)
    where = {**os.environ, "PYTHONPATH": str(ROOT)}
    with subprocess.Popen(
        [sys.executable, "script.py"], cwd=tmp_path, stdout=subprocess.PIPE, env=where
    ) as parent:
        assert parent.stdout
        worker = int(parent.stdout.read(9))
        parent.kill()
        # by the last process that could write to it
        is_closed, _, _ = select.select([parent.stdout], [], [], 20)
        if not is_closed:
            os.kill(worker, signal.SIGKILL)
    assert is_closed
