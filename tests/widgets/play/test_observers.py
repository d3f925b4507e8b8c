"""Which frames a view receives when it is closed and reopened in the browser, and when its lab
closes.
"""

import threading

import pytest
from helpers.frame_list import FrameList
from helpers.waiting import LIMIT_S, wait_until

from raftcore import Cluster, Rules
from raftcore.user_code.rulebook import Rulebook
from widgets import Lab
from widgets.play.frame import Frame
from widgets.play.player import Player
from widgets.views.event_feed.event_feed import EventFeed
from widgets.views.stores.kv_table import FIRST_REQUEST, KvTable


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(size=3, seed=2)


def test_a_view_that_is_reopened_shows_what_it_missed_although_the_run_is_paused(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        feed = EventFeed().follow(Player.of(cluster))
        for message in ("OpenView", "CloseView"):
            feed._handle_custom_msg({"type": message}, [])
        cluster.run_for(500)
        lab._player._publish_if_changed()
        assert not any("leads" in line["text"] for line in feed.state["lines"])
        feed._handle_custom_msg({"type": "OpenView"}, [])
        lab._player._publish_if_changed()
        assert feed.state["lines"][0]["position"] > 0
        assert {line["kind"] for line in feed.state["lines"]} >= {"messages", "elections", "log"}


def test_after_a_lab_has_closed_no_frame_follows_although_a_fork_is_being_made(cluster: Cluster):
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        player, observer = lab._player, FrameList()
        player.attach(observer)
        player._end_views("closed")
        last = observer.frames[-1]
        player.fork()
        wait_until(lambda: len(player.playhead.branches) == 2)
        player.publish()
        assert observer.frames[-1] is last


@pytest.mark.real_time
def test_a_lab_closes_although_a_rule_does_not_return():
    called = threading.Event()

    def endless(_me, _request):
        called.set()
        while True:
            pass

    rules = Rulebook(everywhere=Rules(answer_request_vote=endless), timeout_s=0.2)
    lab = Lab(Cluster(3, 2, rules=rules), playing=False)
    lab.speed = 10
    lab.play()
    assert called.wait(LIMIT_S)
    closing = threading.Thread(target=lab.close, daemon=True)
    closing.start()
    closing.join(LIMIT_S)
    assert not closing.is_alive()


def test_a_filter_that_is_typed_while_a_frame_is_shown_is_applied_after_it(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    table, others = KvTable(), []
    real = table.view_state

    def interrupted(frame: Frame) -> object:
        if not others:
            others.append(
                threading.Thread(
                    target=table._handle_custom_msg,
                    args=({"type": "ShowKeys", **FIRST_REQUEST, "text": "x"}, []),
                )
            )
            others[0].start()
            others[0].join(0.1)  # it has to wait for this frame
            assert others[0].is_alive()
        return real(frame)

    monkeypatch.setattr(table, "view_state", interrupted)
    table.show(Frame(view=cluster.view))
    others[0].join()
    assert table.state["request"]["text"] == "x"


def test_a_second_lab_on_a_fork_closes_the_lab_that_has_it(cluster: Cluster):
    fork = cluster.fork()
    with Lab(cluster, playing=False) as first:
        first.show(fork, fork.now_ms)
        with Lab(fork, playing=False):
            assert not first.may_be_visible
            assert not first.playing
