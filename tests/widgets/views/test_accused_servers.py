"""The ring and the logs mark the servers that the lab's sentence accuses."""

import pytest
from msgspec.structs import replace

from raftcore import RECIPES, Cluster, Rules
from raftcore.consensus import election, replication
from widgets.page.narration import frame_at
from widgets.play.frame import Frame, LabState
from widgets.play.run_checker import RunChecker
from widgets.text.error_text import violation_text
from widgets.views.log.log_grid import LogGrid
from widgets.views.narration.narration import NarrationLine, narration_of
from widgets.views.ring.ring import Ring


def vote_for_everybody(server, request):
    server.voted_for = None
    return election.answer_request_vote(server, request)


def accept_any_term(server, request):
    return replication.answer_append_entries(server, request.replace(term=server.current_term))


def two_leaders() -> Cluster:
    cluster = Cluster(seed=2, rules=Rules(answer_request_vote=vote_for_everybody))
    cluster.set_timers({"S1": 20, "S2": 20})
    return cluster


def late_entries() -> Cluster:
    cluster = RECIPES["Late entries"].cluster()
    cluster.swap_rules(Rules(answer_append_entries=accept_any_term))
    return cluster


def paused_at(cluster: Cluster, at_ms: float, notice: str = "") -> Frame:
    report = RunChecker(cluster).report_at(cluster.trace.position_at(at_ms), paused=False)
    return replace(frame_at(cluster, at_ms, report), lab=LabState(notice=notice))


@pytest.mark.parametrize("make_cluster", [two_leaders, late_entries])
def test_at_each_violation(make_cluster):
    cluster = make_cluster()
    cluster.run_for(500)
    violations = cluster.violations
    assert len({violation.servers for violation in violations}) > 1
    for violation in violations:
        frame = paused_at(cluster, violation.at_ms, violation_text(violation))
        assert set(Ring().view_state(frame)["violated"]) == set(violation.servers)
        assert set(LogGrid().view_state(frame)["violated"]) == set(violation.servers)


def test_after_a_step_to_a_violation():
    cluster = two_leaders()
    cluster.run_for(500)
    violation = next(one for one in cluster.violations if one.property == "Election Safety")
    frame = paused_at(cluster, violation.at_ms)
    assert violation.property in narration_of(frame).text
    assert set(Ring().view_state(frame)["violated"]) == set(violation.servers)


@pytest.mark.parametrize("make_cluster", [two_leaders, late_entries])
def test_once_no_sentence_states_a_violation_the_servers_of_all_are_marked(make_cluster):
    cluster = make_cluster()
    cluster.run_for(500)
    violations = cluster.violations
    cluster.run_for(200)
    for violation in violations:
        step = paused_at(cluster, violation.at_ms)
        later = paused_at(cluster, violation.at_ms + 200)
        frame = replace(later, lab=LabState(playing=True), paused_position=step.position)
        assert not NarrationLine().view_state(frame)["text"]
        assert set(LogGrid().view_state(frame)["violated"]) == frame.check_report.servers
