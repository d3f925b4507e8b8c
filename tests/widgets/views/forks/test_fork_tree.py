"""Several runs in one lab: their tree, and the comparison of two."""

import re

import pytest
from helpers.mentions import Mentions
from helpers.playheads import forked
from helpers.waiting import wait_until

from raftcore import Cluster, Config, diff
from raftcore.errors import ConfigError, ControlError
from raftcore.trace.diff import Difference
from raftcore.vocabulary.events import QuorumHeard
from widgets import Lab
from widgets.play.branch import Branch, Divergence
from widgets.play.frame import BranchInfo, Frame, LabState
from widgets.play.player_commands import handle_command
from widgets.play.playhead import Playhead
from widgets.views.forks.fork_tree import ForkTree, difference_state
from widgets.views.run_title.run_title import RunTitle


@pytest.fixture
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=2)
    cluster.run_for(2_000)
    return cluster


def drawn(head: Playhead) -> dict:
    lines = tuple(branch.info for branch in head.branches)
    beside = head.compared.branch.number if head.is_comparing else None
    said = {
        "branches": lines,
        "selected_run": head.main.branch.number,
        "compared_run": beside,
        "shown_ms": head.shown_ms,
        "first_difference": head.first_difference(head.moments),
    }
    return ForkTree().view_state(Frame(view=head.view, lab=LabState(**said)))


def test_a_single_run_has_no_tree(cluster: Cluster):
    picture = drawn(Playhead(cluster))
    assert picture["branches"] == []


def test_each_fork_is_below_its_parent(cluster: Cluster):
    head = Playhead(cluster)
    for number, at_ms in ((1, 900), (1, 500), (2, 700)):
        head.select(number)
        head.go_to(at_ms)
        forked(head)
    lines = drawn(head)["branches"]
    assert [(one["name"], one["parent"], one["at_ms"]) for one in lines] == [
        ("run 1", None, 0),
        ("fork at 900 ms", 1, 900),
        ("fork at 700 ms", 2, 700),
        ("fork at 500 ms", 1, 500),
    ]


def test_the_first_difference_is_an_event_and_not_the_end_of_the_shorter_run(cluster: Cluster):
    head = Playhead(cluster)
    head.go_to(1_000)
    fork = forked(head)
    assert head.first_difference(head.moments) is None
    assert drawn(head)["first_difference"]["text"] == Mentions("do not differ")
    fork.run_for(100)
    assert head.first_difference(head.moments) is None
    fork.crash("S1")
    fork.run_for(200)
    found = head.first_difference(head.moments)
    parent = head.runs[0]
    assert found == diff(fork, parent)
    assert found.at_ms == 1_100
    assert drawn(head)["first_difference"]["text"] == Mentions("first differ … 1,100 ms")
    assert drawn(head)["first_difference"]["text"] == Mentions("left … crash S1")
    parent.run_for(5_000)
    assert head.first_difference(head.moments) is found


def test_an_action_in_a_paused_fork_is_a_difference_until_both_runs_have_it(cluster: Cluster):
    fork = cluster.fork()
    parent = Branch(1, cluster)
    divergence = Divergence(parent, Branch(2, fork, parent, cluster.now_ms))
    fork.crash("S1")
    assert divergence.first_difference().at_ms == cluster.now_ms
    cluster.crash("S1")
    assert divergence.first_difference() is None


def test_no_difference_is_explained_with_a_rule_that_is_off():
    cluster = Cluster(size=3, config=Config(check_quorum=True))
    cluster.run_for(1_000)
    assert any(isinstance(event, QuorumHeard) for event in cluster.trace)
    for event in cluster.trace:
        text = difference_state(Difference(0, event.at_ms, event, event), cluster.view)["text"]
        assert not re.search("stickiness|lease|pre-vote|…", text)


def test_only_new_events_are_compared(cluster: Cluster):
    fork = cluster.fork()
    one = Branch(1, cluster)
    parting = Divergence(one, Branch(2, fork, one, 2_000.0))
    assert {cursor.position for cursor in parting._cursors} == {fork.trace.position_before(2_000)}
    for run in (cluster, fork, cluster, fork):
        run.run_for(100)
        assert parting.first_difference() is None
        assert {cursor.position for cursor in parting._cursors} == {len(fork.trace)}


def test_runs_of_different_seeds_are_compared_from_the_beginning(cluster: Cluster):
    other = Cluster(size=3, seed=3)
    other.run_for(2_000)
    head = Playhead(cluster)
    head.compare(other)
    assert head.first_difference(head.moments) == diff(cluster, other)
    assert [branch.info.name for branch in head.branches] == ["run 1", "run 2"]


def test_a_fork_made_in_code_is_shown_beside_its_parent(cluster: Cluster):
    fork = cluster.fork(at_ms=800)
    with Lab(cluster, playing=False) as lab:
        lab.compare(fork)
        head = lab._player.playhead
        assert (lab.run, lab.runs, head.is_comparing) == (cluster, (cluster, fork), True)
        assert head.compared.branch is head.branches[1]
        assert head.branches[1].info.parent == 1
        lab.compare(fork)
        assert len(head.branches) == 2
        lab.compare(cluster)
        assert not head.is_comparing
        with pytest.raises(ConfigError, match="'fork' is not a run"):
            lab.compare("fork")  # type: ignore[arg-type]  # the wrong type on purpose
        assert len(head.branches) == 2
    with pytest.raises(ControlError, match="closed"):
        lab.compare(fork)


def test_the_second_column_is_created_once_and_on_demand(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        halves = next(box for box in lab.children if "rl-lab-runs" in box._dom_classes)
        alone = len(halves.children)
        handle_command(lab._player, {"type": "ForkRun"})
        wait_until(lambda: len(halves.children) == alone + 1)
        second = halves.children[-1]
        ring, title, *_ = second.children
        wait_until(lambda: title.state["name"] == "run 1")
        ring._handle_custom_msg({"type": "Crash", "server": "S2"}, [])
        assert not lab.runs[0].view.servers["S2"].alive
        assert lab.cluster.view.servers["S2"].alive
        handle_command(lab._player, {"type": "StopComparing"})
        wait_until(lambda: len(halves.children) == alone)
        handle_command(lab._player, {"type": "SelectRun", "run": 1})
        wait_until(lambda: len(halves.children) == alone + 1)
        assert halves.children[-1] is second
        wait_until(lambda: title.state["name"].startswith("fork at"))


def test_a_title_has_the_run_and_whether_its_end_is_shown():
    lines = (
        BranchInfo(1, "run 1", None, 0.0, 900.0),
        BranchInfo(2, "S1 crashed at 400 ms", 1, 400.0, 500.0),
    )
    view = Cluster(size=1).view
    lab = LabState(branches=lines, selected_run=2, compared_run=1)
    alone = RunTitle().view_state(Frame(view=view, lab=LabState(branches=lines[:1])))
    end = RunTitle().view_state(Frame(view=view, lab=lab, run=2))
    past = RunTitle().view_state(Frame(view=view, lab=lab, run=1, past=True))
    recording = RunTitle().view_state(Frame(view=view, lab=lab, run=1, can_continue=False))
    assert not alone["is_comparing"]
    assert (end["name"], end["end"], end["selected"]) == (
        "S1 crashed at 400 ms",
        "",
        True,
    )
    assert (past["name"], past["end"], past["selected"]) == ("run 1", "", False)
    assert recording["end"] == Mentions("ends … 0 ms")


def test_a_compared_run_that_is_behind_the_clock_says_its_own_time(cluster: Cluster):
    fork = cluster.fork()
    with Lab(cluster, playing=False) as lab:
        lab.compare(fork)
        lab._player.flush()
        halves = next(box for box in lab.children if "rl-lab-runs" in box._dom_classes)
        _ring, title, *_ = halves.children[-1].children
        assert title.state["end"] == ""
        cluster.run_for(500)
        wait_until(lambda: title.state["end"] == Mentions("2,000 ms"))
        fork.run_for(500)
        wait_until(lambda: title.state["end"] == "")


def test_runs_are_said_to_agree_only_as_far_as_the_compared_one_goes(cluster: Cluster):
    head = Playhead(cluster)
    head.compare(cluster.fork())
    cluster.run_for(1)
    cluster.crash("S1")
    assert drawn(head)["first_difference"]["text"] == Mentions("not differ … 2,000 ms")
    head.advance(10)
    assert drawn(head)["first_difference"]["at_ms"] == 2_001
