"""What › shows of a write, a split vote, a joint entry and repeated refusals, in many runs."""

import re
from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

import pytest

from raftcore import FIGURE_2, PRODUCTION, RECIPES, Cluster, Rules
from raftcore.consensus import replication
from raftcore.narration import narrate
from raftcore.staging import NO_TIMEOUTS, with_logs
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import MessageSent, VoteGranted
from widgets.play.branch import Branch
from widgets.views.log.commit_band import commit_band
from widgets.views.ring.servers import membership_state, server_state
from widgets.views.ring.state import ServerState


class Stop(NamedTuple):
    sentence: str
    view: ClusterView

    @property
    def band(self) -> str:
        return commit_band(self.view)["spans"][-1]["wordings"][0]


def stops_after(cluster: Cluster, start_ms: float) -> Iterator[Stop]:
    trace = cluster.trace
    notable_events = Branch(1, cluster).notable_events
    position = trace.position_at(start_ms)
    while event := notable_events.after(position):
        position = trace.position_at(event.at_ms)
        yield Stop(narrate(trace, position).text, trace.view_after(position))


def next_stops(cluster: Cluster, span_ms: float) -> list[Stop]:
    start_ms = cluster.now_ms
    cluster.run_for(span_ms)
    return list(stops_after(cluster, start_ms))


def sentences_with(words: str, stops: list[Stop]) -> list[str]:
    return [stop.sentence for stop in stops if words in stop.sentence]


def draw_server(view: ClusterView, name: str) -> ServerState:
    return server_state(view, view.servers[name], view.configuration, 0, False)


def settled(size: int, seed: int, config=PRODUCTION) -> Cluster:
    cluster = Cluster(size=size, seed=seed, config=config)
    cluster.client("C1").set("x", 0)
    cluster.run_for(100)
    return cluster


@pytest.mark.parametrize("config", [FIGURE_2, PRODUCTION], ids=["figure 2", "production"])
@pytest.mark.parametrize("size", [2, 3, 4, 5, 7])
@pytest.mark.parametrize("seed", range(4))
def test_the_band_counts_down_through_a_write_and_the_sentences_agree(config, size, seed):
    cluster = settled(size, seed, config)
    cluster.submit("SET x 1", client="C1")
    stops = next_stops(cluster, 100)
    waiting = [stop for stop in stops if stop.band != "committed"]
    counts = [int(stop.band.split()[1]) for stop in waiting]
    assert [count for count, _ in groupby(counts)] == list(range(size // 2 + 1, 0, -1))
    appended, sent, *later = waiting
    assert "own copy counts only once it is on disk" in appended.sentence
    carried = [getattr(flight.message, "entries", ()) for flight in sent.view.messages.values()]
    assert sum(map(len, carried)) == size - 1
    assert f"and tells {cluster.leader}" in later[0].sentence
    for stop in (sent, *later):
        assert stop.band in stop.sentence or "and tells" in stop.sentence
    assert "commits it" in stops[len(waiting)].sentence


@pytest.mark.parametrize("seed", range(4))
def test_the_commands_of_a_workload_are_not_followed(seed):
    cluster = settled(5, seed)
    cluster.start_workload()
    stops = next_stops(cluster, 500)
    assert sentences_with("commits", stops)
    assert not sentences_with("has stored", stops) + sentences_with("more confirmation", stops)


def _load(cluster: Cluster) -> None:
    cluster.start_workload()
    cluster.run_for(200)
    cluster.stop_workload()


def _burst(cluster: Cluster) -> None:
    for number in range(4):
        cluster.submit("SET y 1", client=f"C{number + 2}")


def _lost_write(cluster: Cluster) -> None:
    cluster.isolate(cluster.leader)
    cluster.submit("SET y 1", client="C2", through=cluster.leader)
    cluster.run_for(1_000)
    cluster.heal()


@pytest.mark.parametrize("episode", [_load, _burst, _lost_write])
@pytest.mark.parametrize("size, seed", [(3, 0), (5, 1), (7, 2)])
def test_a_write_is_followed_again_once_the_cluster_is_quiet(episode, size, seed):
    cluster = settled(size, seed)
    episode(cluster)
    cluster.run_for(1_500)
    cluster.submit("SET x 1", client="C1", through=cluster.leader)
    bands = [stop.band for stop in next_stops(cluster, 100) if stop.band != "committed"]
    counts = [int(band.split()[1]) for band, _ in groupby(bands)]
    assert counts == list(range(size // 2 + 1, 0, -1))


@pytest.mark.parametrize("seed", range(4))
def test_only_one_of_several_writes_is_followed(seed):
    cluster = Cluster(seed=seed, config=FIGURE_2)
    for number in range(6):
        cluster.client(f"C{number + 1}").set("x", 0)
    for number in range(6):
        cluster.submit("SET x 1", client=f"C{number + 1}")
    assert len(sentences_with("'s confirmation", next_stops(cluster, 200))) <= 1


@pytest.mark.parametrize("size, crashed", [(3, 0), (4, 0), (5, 0), (5, 1)])
def test_a_step_stops_at_a_split_vote_and_only_there(size, crashed):
    split_count = 0
    for seed in range(12):
        config = FIGURE_2.replace(election_timeout_ms=(150, 175))
        cluster = Cluster(size=size, seed=seed, config=config)
        for name in cluster.server_ids[:crashed]:
            cluster.crash(name)
        stops = next_stops(cluster, 290)
        ballots = [event.candidate for event in cluster.trace if type(event) is VoteGranted]
        is_split = max(map(ballots.count, ballots)) <= size // 2
        split_stops = [stop for stop in stops if "is split" in stop.sentence]
        assert len(split_stops) == is_split
        for stop in split_stops:
            counts = dict(re.findall(r"(S\d) has (\d)", stop.sentence))
            assert counts == {name: str(ballots.count(name)) for name in ballots}
            assert counts == {name: str(len(stop.view.servers[name].votes)) for name in ballots}
        split_count += is_split
    assert split_count


@pytest.mark.parametrize("sync_ms", [0, 1])
@pytest.mark.parametrize("seed", range(4))
def test_both_rows_are_shown_when_two_majorities_commit_the_joint_entry(seed, sync_ms):
    cluster = settled(5, seed, PRODUCTION.replace(sync_ms=sync_ms))
    followers = [name for name in cluster.server_ids if name != cluster.leader]
    cluster.change_membership([cluster.leader, *followers[:2]])
    stops = next_stops(cluster, 300)
    [stop] = [stop for stop in stops if "Both majorities" in stop.sentence]
    rows = membership_state(stop.view)["groups"]
    assert [(row["name"], row["is_met"]) for row in rows] == [("old", True), ("new", True)]
    assert all(row["tally"].partition(" confirmed")[0] in stop.sentence for row in rows)
    for name in followers[2:]:
        assert draw_server(stop.view, name)["excluded_by"] == cluster.leader
    assert not draw_server(stop.view, followers[0])["excluded_by"]
    assert not membership_state(stops[-1].view)["groups"]


@pytest.mark.parametrize("size", [3, 5, 7])
def test_followers_with_equal_logs_are_repaired_with_one_refusal_and_one_retreat(size):
    logs = {f"S{number + 1}": "1" for number in range(size)} | {"S1": "1 1"}
    cluster = with_logs(1, logs, NO_TIMEOUTS)
    cluster.time_out("S1")
    stops = next_stops(cluster, 300)
    assert len(sentences_with("refuses", stops)) == len(sentences_with("goes back", stops)) == 1


@pytest.mark.parametrize("seed", range(4))
def test_a_refused_pre_vote_is_told_once_after_each_action(seed):
    cluster = settled(5, seed)
    follower = max(set(cluster.server_ids) - {cluster.leader})
    cluster.set_link(cluster.leader, follower, up=False)
    stops = next_stops(cluster, 1_000)
    sent = [event.message for event in cluster.trace if type(event) is MessageSent]
    assert sum(getattr(message, "vote_granted", None) is False for message in sent) > 6
    assert len(sentences_with("refuses to pre-vote", stops)) == 1
    cluster.set_disk(follower, sync_ms=2)
    assert len(sentences_with("refuses to pre-vote", next_stops(cluster, 1_000))) == 1


def test_a_leader_that_accepts_a_late_message_steps_down_with_a_reason():
    def accept_any_term(server, request):
        return replication.answer_append_entries(server, request.replace(term=server.current_term))

    cluster = RECIPES["Late entries"].cluster()
    cluster.swap_rules(Rules(answer_append_entries=accept_any_term))
    [sentence] = sentences_with("steps down", next_stops(cluster, 100))
    assert sentence == (
        "S5 takes S1 for the leader of term 2, on a message of term 1, and steps down. "
        "Also, S5 deleted entries 6–8. §5.2"
    )
