"""A Raft that puts off or declines a snapshot is tested like one that compacts at once."""

import pytest
from helpers import node_variants as variants
from helpers.node_mistakes import InstallsAppliedSnapshot
from helpers.opaque_raft import OpaqueRaft
from helpers.partial_grades import graded_only

from raftcore.conformance import check_node
from raftcore.course.project import PARTS
from raftcore.fuzz import silent
from raftcore.vocabulary.events import SnapshotInstalled, SnapshotTaken

DESIGNS = (
    variants.VeryLateCompactionRaft,
    variants.NextCommitCompactionRaft,
    variants.LongLogCompactionRaft,
)


class LateOpaqueRaft(variants.LateCompactionRaft, OpaqueRaft):
    pass


def results_of(node, *only):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent)


@pytest.mark.parametrize("node", [variants.LateCompactionRaft, LateOpaqueRaft])
def test_a_snapshot_that_is_saved_later_counts_as_taken(node):
    [result] = results_of(node, "compaction")
    kinds = {type(event) for event in result.cluster().trace}
    assert result.passed
    assert kinds & {SnapshotTaken, SnapshotInstalled} == {SnapshotTaken}


@pytest.mark.slow
@pytest.mark.parametrize("design", DESIGNS)
def test_it_reaches_the_scenarios_about_safety(design):
    results = results_of(design, *PARTS["snapshots"].safety_scenarios, "overtaken-snapshot")
    assert [result for result in results if not result.passed] == []


@pytest.mark.parametrize("design", [variants.LateCompactionRaft, *DESIGNS])
def test_it_does_not_hide_an_unsafe_snapshot(design, monkeypatch):
    unsafe = type("Unsafe", (InstallsAppliedSnapshot, design), {})
    assert graded_only(unsafe, ["overtaken-snapshot"], monkeypatch).points == 0
