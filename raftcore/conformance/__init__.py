"""Tests any complete Raft: named scenarios in four parts, and then random runs.

    results = check_node(MyRaft, only=["elections"])

`python -m raftcore test` does the same in a terminal. See docs/nodes.md.
"""

from raftcore.conformance.scenarios import SCENARIOS
from raftcore.conformance.suite import PARTS, ScenarioResult, check_node

__all__ = ["PARTS", "SCENARIOS", "ScenarioResult", "check_node"]
