"""A violation marks exactly the entries that its sentence names."""

import re

import pytest
from helpers.notebooks import cluster_of
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.trace.view import ClusterView
from widgets.play.frame import Frame
from widgets.play.run_checker import CheckReport, RunChecker
from widgets.views.log.log_grid import LogGrid

NAMES_AN_ENTRY = re.compile(
    r"(?:at|committed|applied|^) ?index (\d+)(?!, where the value| but has written)|; entry (\d+)"
)
"""Other indexes in a sentence are bounds, such as "up to index 3", or the position of a read."""


def marks(view: ClusterView, report: CheckReport) -> set[tuple[str, int]]:
    """The server and the index of each entry that is drawn in red."""
    marked = LogGrid().view_state(Frame(view=view, check_report=report))["evidence"]
    return {(server, int(index)) for server, indexes in marked.items() for index in indexes}


def final_marks(cluster: Cluster) -> set[tuple[str, int]]:
    return marks(cluster.view, RunChecker(cluster).report_at(len(cluster.trace), paused=True))


@pytest.mark.parametrize("number", PLANTED_BUGS)
def test_the_violations_of_a_planted_bug_mark_the_entries_that_they_name(number: str):
    cluster = PLANTED_BUGS[number].reproduce()
    report = RunChecker(cluster).report_at(len(cluster.trace), paused=True)
    for broken in report.visible_violations:
        sentence = broken.violation.sentence
        named = {int(one or other) for one, other in NAMES_AN_ENTRY.findall(sentence)}
        if deleted := re.search(r"deleted entr\w+ (\d+)(?:–(\d+))?", sentence):
            named = set(range(int(deleted[1]), int(deleted[2] or deleted[1]) + 1))
        alone = replace(report, first_violations=(broken,))
        marked = set()
        for position in broken.violation.evidence:
            for events in (position, position + 1):
                marked |= marks(cluster.trace.view_after(events), alone)
        logs = [server.log for server in cluster.view.servers.values()]
        in_snapshots = set(range(max(log.base_index for log in logs) + 1))
        assert named - in_snapshots <= {index for _, index in marked} <= named, sentence


def test_a_command_that_is_applied_twice_has_both_entries_marked_and_not_the_no_op_between():
    cluster = cluster_of("02_replication.ipynb", 5)
    cluster.time_out("S1")
    cluster.run_for(800)
    assert "at index 2 and at index 4" in cluster.violations[0].sentence
    assert final_marks(cluster) == {("S1", 2), ("S1", 4)}


def test_an_entry_that_replaces_a_marked_one_is_not_marked():
    cluster = cluster_of("02_replication.ipynb", 6)
    cluster.run_for(100)
    assert final_marks(cluster) == {("S2", 2)}
    cluster.run_until(lambda cluster: cluster.leader == "S5")
    cluster.heal()
    cluster.run_for(100)
    assert cluster.view.servers["S2"].log.term_at(2) == 2
    assert ("S2", 2) not in final_marks(cluster)
