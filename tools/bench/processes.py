"""What starts other processes: a command, a campaign and handing in. Times are elapsed time."""

import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import chdir, redirect_stdout
from functools import partial
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

from helpers.example_class import VOTES_ONCE

from raftcore import Cluster
from raftcore.course import hand_in
from raftcore.study import availability, campaign
from tools.bench.figures import Figure

SEEDS = 100


def command() -> Iterator[Figure]:
    """The start of `raft-lab`, with that of Python."""
    words = [sys.executable, "-m", "raftcore", "--version"]
    start = partial(subprocess.run, words, check=True, capture_output=True)
    start()  # Otherwise the time could include compiling.
    yield Figure("`raft-lab --version`", 1_000 * _elapsed_s(start), "ms")


def stored_campaign() -> Iterator[Figure]:
    """A campaign of short runs, and the same call when its folder has all runs."""
    with TemporaryDirectory() as folder:
        work = partial(campaign, _two_seconds, availability, seeds=SEEDS, path=Path(folder, "runs"))
        yield Figure(f"a campaign of {SEEDS} runs", _elapsed_s(work), "s")
        yield Figure("resuming that campaign", _elapsed_s(work), "s")


def _two_seconds(seed: int) -> Cluster:
    cluster = Cluster(seed=seed)
    cluster.start_workload(rate=20)
    cluster.run_for(2_000)
    return cluster


def handing_in() -> Iterator[Figure]:
    """Packing one exercise, with its receipt."""
    with TemporaryDirectory() as folder, chdir(folder), redirect_stdout(StringIO()):
        Path("rules.py").write_text(VOTES_ONCE, encoding="utf-8")
        seconds = _elapsed_s(lambda: hand_in("rules", student="ada", exercises=["01"]))
    yield Figure("`hand_in` with one exercise", seconds, "s")


def _elapsed_s(work: Callable[[], object]) -> float:
    start_s = time.monotonic()
    work()
    return time.monotonic() - start_s
