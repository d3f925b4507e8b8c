"""The named scenarios with opaque nodes, which can fail only by their outcomes."""

import pytest
from helpers import node_mistakes as mistakes
from helpers.opaque_raft import OpaqueRaft

from raftcore.conformance import check_node
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.fuzz import silent


def results_of(node, only):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent)


@pytest.mark.slow
def test_a_correct_opaque_node_passes_all_that_needs_no_log_from_the_lab():
    results = results_of(OpaqueRaft, SCENARIOS)
    others = [result for result in results if not result.passed]
    assert [(one.name, one.is_applicable, one.failed) for one in others] == [
        ("figure-7", False, False)
    ]


@pytest.mark.parametrize(
    "mistake, scenario",
    [(mistakes.CommitsEarlierTerms, "figure-8"), (mistakes.TrustsStaleReplies, "reused-indexes")],
)
def test_a_wrong_commit_leads_to_different_commands_at_one_index(mistake, scenario):
    class Wrong(OpaqueRaft, mistake):
        pass

    [result] = results_of(Wrong, scenario)
    assert result.found.violation.property == "State Machine Safety"
