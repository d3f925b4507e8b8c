"""What all tests share."""

import gc
import os
import signal
import sys
from collections.abc import Iterator
from itertools import groupby
from typing import Any

import pytest
from helpers.golden import Golden
from helpers.needs import skip_or_fail
from helpers.open_labs import close_labs
from helpers.paths import ROOT
from helpers.samples import ALL_CASES, sample
from helpers.seeds import FIRST_SEED
from hypothesis import HealthCheck, settings
from xdist.scheduler import LoadScopeScheduling

from raftcore.workers import count_cores

# The usual temporary folder of macOS leaves too little room in the path of a Unix socket.
if sys.platform == "darwin":
    os.environ.setdefault("PYTEST_DEBUG_TEMPROOT", "/tmp")

# The memory that earlier tests have used must not pause a lab.
os.environ["RAFT_LAB_MEMORY_MB"] = "1000000"
os.environ.pop("MEM_LIMIT", None)

# A slow machine is not a failure, and a test that is run twice finds the same thing,
# unless fresh seeds are asked for.
settings.register_profile(
    "steady",
    deadline=None,
    derandomize=FIRST_SEED is None,
    print_blob=True,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("steady")

gc.disable()  # until all tests are collected


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--rewrite", action="store_true", help="update the transcripts, golden files and records"
    )
    parser.addoption(
        "--without-quick", action="store_true", help="leave out the tests in tests/quick.txt"
    )


def pytest_configure(config: pytest.Config) -> None:
    if os.name != "posix":  # pytest would import these to look for examples
        config.option.ignore = [
            *(config.option.ignore or []),
            str(ROOT / "raftcore/live"),
            str(ROOT / "raftcore/cli/live.py"),
        ]
    if config.getoption("--without-quick", default=False):
        quick = (ROOT / "tests/quick.txt").read_text(encoding="utf-8").splitlines()
        config.option.deselect = [*(config.option.deselect or []), *quick]
        # Ignored files are not even imported, which saves time.
        paths = [str(ROOT / line) for line in quick if "::" not in line]
        config.option.ignore = [*(config.option.ignore or []), *paths]


def pytest_itemcollected(item: pytest.Item) -> None:
    if item.nodeid.startswith(("tests/browser/", "tests/site/")):
        item.add_marker("browser")


@pytest.hookimpl(trylast=True)  # after -k and -m, so that each selected test keeps a case
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep a `sample` of the cases of each test that has the mark of that name."""
    left_out = set()
    marked_items = [item for item in items if item.get_closest_marker("sample")]
    marked_items.sort(key=_test_name)
    for _, group in groupby(marked_items, _test_name):
        cases = list(group)
        left_out |= set(cases) - set(sample(cases, **cases[0].get_closest_marker("sample").kwargs))
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def _test_name(item: pytest.Item) -> str:
    return item.nodeid.partition("[")[0]


def pytest_collection_finish() -> None:
    """Leave the thousands of collected tests out of each garbage collection.

    This saves a fifth of the tests' time.
    """
    gc.collect()
    gc.freeze()
    gc.enable()
    gc.set_threshold(50_000, 20, 100)


def pytest_runtest_setup(item: pytest.Item) -> None:
    # Some tests send interrupts. A shell that starts the tests in the background makes them ignore
    # those, and an earlier test may have left its own handler.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for mark in (*item.iter_markers("go"), *item.iter_markers("pysyncobj")):
        if missing := mark.kwargs["missing"]:
            skip_or_fail(missing)


@pytest.fixture(autouse=True, scope="module")
def _short_garbage_collections() -> Iterator[None]:
    """What a file's tests leave in caches would slow down each later collection."""
    yield
    gc.collect()
    gc.freeze()


@pytest.fixture
def golden(request: pytest.FixtureRequest) -> Golden:
    """`golden(text)` compares text with golden/<name of the test>.txt beside the test's file."""
    name = request.node.name.removeprefix("test_").replace("[", "-").removesuffix("]")
    path = request.path.parent / "golden" / f"{name}.txt"
    return Golden(path, rewrite=request.config.getoption("--rewrite", default=False))


@pytest.fixture
def _fewer_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    """The grader and `try_it` use only their first seeds, unless ALL_CASES is set.

    The grader still goes on until its runs have reached each expected situation.
    """
    if not ALL_CASES:
        monkeypatch.setattr("raftcore.course.grading.cluster_runs.RANDOM_RUNS", (2, 100))
        monkeypatch.setattr("raftcore.course.grading.first_difference.RUNS", 3)


@pytest.fixture(autouse=True)
def _labs_end_with_their_test() -> Iterator[None]:
    """A lab that goes on, or a pane that stays open, would disturb the next tests of
    this process.
    """
    yield
    close_labs()


@pytest.fixture(autouse=True)
def _no_callbacks_of_the_collector() -> None:
    """Hypothesis leaves one behind, and a test fails if the timeout of a rule interrupts it."""
    gc.callbacks.clear()


class FixturesMadeOnce(LoadScopeScheduling):
    """Gives each file to the next process that is free, and those with most tests first: the tests
    of a file share fixtures.

    So do all tests of live clusters, and each half of those that need a browser, which take too
    long for one process. Those of robustness stay together so that they start early: the longest of
    all tests would otherwise run last, and alone.
    """

    FOLDERS = ("tests/live/", "tests/robustness/")

    def _split_scope(self, nodeid: str) -> str:
        if nodeid.startswith("tests/browser/"):
            return "browser, first half" if nodeid < "tests/browser/test_ri" else "browser"
        return next(
            (folder for folder in self.FOLDERS if nodeid.startswith(folder)),
            nodeid.partition("::")[0],
        )


def pytest_xdist_auto_num_workers() -> int:
    """By itself, pytest-xdist counts the cores of the whole machine."""
    return count_cores(None)


def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> FixturesMadeOnce:
    return FixturesMadeOnce(config, log)
