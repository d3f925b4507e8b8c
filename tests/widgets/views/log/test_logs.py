"""The fates that the logs mark, and the sentence about them."""

import pytest
from helpers.broken_rules import vote_twice
from helpers.mentions import Mentions
from helpers.screen_runs import committed_and_crashed, two_leaders

from raftcore import Cluster, Rules
from raftcore.checks import Fate, why_pending
from raftcore.staging import by_hand, elect, led_by_s1
from raftcore.trace.view import ClusterView
from widgets.page.log_history import LogHistory
from widgets.page.replay_data import ViewStateBuilder, changed_view_states
from widgets.page.store_history import StoreHistory
from widgets.text.cluster_status import chances
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_svg import log_svg
from widgets.views.log.logs import extent, fate_sentence, marked_fates


def overwritten(view: ClusterView) -> set[tuple[str, int]]:
    fates = marked_fates(view, extent(view))
    return {entry for entry, fate in fates.items() if fate is Fate.WILL_BE_OVERWRITTEN}


def sentence_of(view: ClusterView) -> tuple[Fate, str] | None:
    found = fate_sentence(view, extent(view))
    return (found[0], found[1][0]) if found else None


def test_entries_that_are_said_to_be_overwritten_are():
    cluster = two_leaders()
    assert overwritten(cluster.view) == {("S1", 23), ("S2", 23)}
    assert sentence_of(cluster.view) == (Fate.WILL_BE_OVERWRITTEN, Mentions("S1 … S2"))
    cluster.heal()
    cluster.run_for(500)
    assert cluster.view.servers["S1"].log[23].command is None
    assert not overwritten(cluster.view)


def test_a_write_that_succeeded_is_told_apart_from_its_overwritten_entry():
    cluster = Cluster(seed=2)
    cluster.client().set("color", "red")
    cluster.run_for(100)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(500)
    write = cluster.submit("SET city Berlin", through="S2")
    cluster.run_for(1_500)
    _, text = sentence_of(cluster.view)
    assert text == Mentions(f"overwritten … C1 … committed … {write.index}")


def test_conflicting_entries_are_open_until_one_is_safe():
    view = by_hand({"S1": "1 2", "S2": "1", "S3": "1 3"}).view
    assert not overwritten(view)
    assert marked_fates(view, [2]) == {("S1", 2): Fate.OPEN, ("S3", 2): Fate.OPEN}


def test_an_entry_that_only_the_crashed_leader_has_committed_is_marked_as_safe():
    cluster = committed_and_crashed()
    assert sentence_of(cluster.view) == (Fate.SAFE, Mentions("Entry 4 … §5.4.1"))
    assert chances(cluster.view) == {"S1": True, "S3": True, "S4": False, "S5": False}


def test_the_second_copy_of_a_command_is_marked_as_skipped():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("x", "a")
    cluster.set_link(cluster.leader, "C1", up=False)
    cluster.submit("APPEND x b")
    cluster.run_for(100)
    cluster.heal()
    cluster.run_for(1_000)
    marks = marked_fates(cluster.view, extent(cluster.view))
    assert marks == {(name, 5): Fate.SKIPPED for name in cluster.server_ids}
    assert sentence_of(cluster.view) == (Fate.SKIPPED, Mentions("5 … skipped … 4"))


@pytest.mark.parametrize("seed", range(3))
def test_an_ordinary_run_has_no_marks(seed: int):
    cluster = Cluster(seed=seed)
    cluster.run_until_elected()
    cluster.start_workload(rate=50)
    cluster.run_for(600)
    for at_ms in range(int(cluster.now_ms)):
        view = cluster.trace.view_after(cluster.trace.position_at(at_ms))
        assert marked_fates(view, extent(view)) == {}
        assert chances(view) == {}


@pytest.mark.parametrize("rules", [None, Rules(answer_request_vote=vote_twice)])
def test_a_page_tells_a_fate_only_with_the_built_in_rules(rules):
    cluster = by_hand({"S1": "1 2", "S2": "1", "S3": "1"}, rules=rules)
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.run_for(200)
    *_, (_, state) = changed_view_states(cluster, ViewStateBuilder(LogHistory(), StoreHistory()))
    assert state["log"]["fate"] == ("will be overwritten" if rules is None else "")


@pytest.mark.parametrize("removed", ["", "S1", "S2", "S1 S2"])
def test_only_the_entries_of_members_are_said_to_be_overwritten(removed: str):
    cluster = led_by_s1(5)
    cluster.partition({"S1", "S2", "C1"})
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(60)
    elect(cluster, "S3")
    for name in removed.split():
        cluster.run_for(200)
        cluster.remove_server(name)
    cluster.run_for(300)
    view = cluster.view
    members = {"S1", "S2"}.difference(removed.split())
    assert {name for name, _ in overwritten(view)} == members
    state = log_state(view)
    assert {row["id"] for row in state["servers"] if row["loss_note"]} == members
    red_notes = [note for note in state["notes"] if note["fate"] == Fate.WILL_BE_OVERWRITTEN]
    assert {name for note in red_notes for name in note["holders"]} == members
    for text in log_svg(view), why_pending(view, view.waiting[0]):
        assert members or "overwritten" not in text
