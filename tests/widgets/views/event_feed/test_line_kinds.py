"""The event feed tells idle heartbeats from messages that bring something new."""

from helpers.mentions import Mentions

from raftcore import Cluster
from widgets.play.frame import Frame
from widgets.views.event_feed.event_feed import EventFeed
from widgets.views.event_feed.line_kinds import HEARTBEATS


def unfolded(cluster: Cluster, since_ms: float) -> list[str]:
    feed, events = EventFeed(), tuple(cluster.trace)
    feed.show(Frame(view=cluster.view, events=events, position=len(events)))
    lines = feed.state["lines"]
    assert lines[0]["kind"] == HEARTBEATS
    return [it["text"] for it in lines if it["kind"] != HEARTBEATS and it["at_ms"] > since_ms]


def test_an_idle_cluster_adds_no_lines_and_displaces_none():
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("x", 1)
    cluster.run_for(3_000)
    assert unfolded(cluster, cluster.now_ms - 2_500) == []
    texts = unfolded(cluster, 0)
    assert texts.count(Mentions("reply + … up to entry 3")) == 2
    assert sum("committed up to 3" in it for it in texts) == 2


def test_of_the_heartbeats_to_a_crashed_server_only_the_first_is_shown_as_dropped():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    cluster.crash(next(name for name in cluster.server_ids if name != cluster.leader))
    cluster.run_for(1_000)
    assert sum("dropped" in it for it in unfolded(cluster, 1_000)) == 1
