"""The overview of a whole run: terms, leaders and faults."""

from math import inf

from raftcore import FIGURE_2, Cluster, Config
from raftcore.trace.trace import Trace
from widgets.views.playback.overview import Overview


def overview_of(cluster: Cluster) -> Overview:
    overview = Overview()
    overview.follow(cluster.trace, cluster.now_ms)
    return overview


def test_a_leader_can_commit_while_an_isolated_follower_raises_its_term():
    cluster = Cluster(size=3, seed=1, config=FIGURE_2)
    cluster.run_for(500)
    cluster.isolate(cluster.followers[0])
    cluster.run_for(1_000)
    overview = overview_of(cluster)
    (period,) = overview.periods
    assert (period.leader, period.term, period.to_ms) == (cluster.leader, 1, inf)
    assert [term for _, term in overview.terms][:4] == [0, 1, 2, 3]


def test_a_leader_cannot_commit_until_a_majority_has_restarted():
    cluster = Cluster(size=3, seed=1, config=Config(snapshot_every=2))
    for number in range(5):
        cluster.client().set("k", number)
    crash_ms = cluster.now_ms
    followers = list(cluster.followers)
    for name in followers:
        cluster.crash(name)
    cluster.run_for(50)
    cluster.restart(followers[0])
    first, second = overview_of(cluster).periods
    assert (first.to_ms, second.span) == (crash_ms, (crash_ms + 50, inf))


def test_each_event_is_read_once(monkeypatch):
    cluster, overview, read = Cluster(size=3, seed=1), Overview(), []
    cluster.run_for(1_500)
    select = Trace.select

    def counted(trace, types, start, end):
        read.append(end - start)
        return select(trace, types, start, end)

    monkeypatch.setattr(Trace, "select", counted)
    for at_ms in (500, 1_000, 1_500):
        overview.follow(cluster.trace, at_ms)
    assert sum(read) == len(cluster.trace)


def test_what_is_kept_has_a_bound_and_the_longest_period_stays(monkeypatch):
    monkeypatch.setattr("widgets.views.playback.overview.MAX_SPANS", 20)
    cluster = Cluster(size=1, seed=1)
    for term in range(1, 101):
        cluster.run_for(3_000 if term == 40 else 400)
        cluster.crash("S1")
        cluster.restart("S1")
    cluster.run_for(400)
    overview = overview_of(cluster)
    assert max(map(len, (overview.terms, overview.periods, overview.omitted))) <= 20
    assert {40, 101} <= {period.term for period in overview.periods}
    assert overview.terms[-1][1] == 101
