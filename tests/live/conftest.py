"""One live cluster for all tests. A test that crashes servers starts them again."""

import os
import sys
from collections.abc import Iterator

import pytest

if os.name != "posix":
    pytest.skip("needs Linux or macOS, for real servers", allow_module_level=True)

from raftcore.live import LiveCluster


def pytest_itemcollected(item: pytest.Function) -> None:
    """On a busy machine, real servers miss heartbeats and their clients give up."""
    if "cluster" in item.fixturenames:
        item.add_marker(pytest.mark.real_time)


class WithFewFiles(LiveCluster):
    """Servers that may open only 256 files at first, as on macOS."""

    program = ("sh", "-c", 'ulimit -S -n 256; exec "$0" "$@"', sys.executable, "-m", "raftcore")


@pytest.fixture(scope="package")
def cluster() -> Iterator[LiveCluster]:
    """Whatever the tests did to it, the run has kept every invariant."""
    with WithFewFiles(size=3) as started:
        yield started
    assert started.violations == ()
