"""Tests any complete Raft: named scenarios in four parts, and then random runs::

    results = check_node(MyRaft, only=["elections"])

`raft-lab test` does the same in a terminal. See docs/your_raft/test.md.
"""

from raftcore.arguments.public import public_module
from raftcore.conformance.suite import ScenarioResult, check_node

__all__ = ["ScenarioResult", "check_node"]

public_module(__name__)
