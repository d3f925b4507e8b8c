"""Marks for tests that need Go. Continuous integration has it, so there they are never skipped."""

import os

import pytest

from raftcore.nodes.go_program import GoProgram, why_no_go


def _skip_for(problem: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(bool(problem) and not os.environ.get("CI"), reason=problem)


needs_go = _skip_for(why_no_go())


def needs(node: GoProgram) -> pytest.MarkDecorator:
    """For a test of a node that `make go-nodes` builds."""
    return _skip_for(node.why_missing)
