"""What some tests need of the machine. Without it they are skipped, and say why."""

import os
from typing import NoReturn

import pytest

from raftcore.nodes import PySyncObj
from raftcore.nodes.go_program import GoProgram, why_no_go

needs_go = pytest.mark.go(missing=why_no_go())
needs_pysyncobj = pytest.mark.pysyncobj(missing=PySyncObj.why_missing)


def needs(node: GoProgram) -> pytest.MarkDecorator:
    """For a test of a node that `make go-nodes` builds."""
    return pytest.mark.go(missing=node.why_missing)


def needs_posix(what: str) -> pytest.MarkDecorator:
    """For a test of something that Windows does not have, such as "SIGALRM"."""
    return pytest.mark.skipif(os.name != "posix", reason=f"needs Linux or macOS, for {what}")


def skip_or_fail(missing: str) -> NoReturn:
    """Skip the test for lack of a tool. Under `.ci/run`, which installs all tools, fail instead."""
    if os.environ.get("RAFT_LAB_REQUIRE_TOOLS"):
        pytest.fail(missing)
    pytest.skip(missing)
