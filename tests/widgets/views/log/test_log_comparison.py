"""The views compare logs as Raft does: by the last term first, and then by length (§5.4.1)."""

import re
from collections.abc import Iterator
from random import Random

import pytest
from helpers.seeds import seeds
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import Cluster
from raftcore.staging import by_hand
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.messages import Entry
from widgets import LivePlot
from widgets.view_data.shapes import Space
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_lines import end_text
from widgets.views.log.log_picture import LogPictureLayout

CLIENTS = [f"C{number}" for number in range(2, 32)]


def cluster_with_sessions(seed: int) -> Cluster:
    cluster = Cluster(size=5, seed=seed)
    for name in ["C1", *CLIENTS]:
        cluster.client(name).set("hello", name)
    return cluster


def cut_off_leader(cluster: Cluster, followers: list[str], clients: list[str]) -> None:
    """Leave the leader in a minority, where each of these clients adds an entry to its log."""
    leader = cluster.leader
    cluster.partition({leader, *followers, *clients})
    for name in clients:
        cluster.submit(f"SET {name} lost", client=name, through=leader)


def random_partitions(seed: int) -> Iterator[ClusterView]:
    random = Random(seed)
    cluster = cluster_with_sessions(seed)
    for _ in range(3):
        followers = random.sample(cluster.followers, random.randint(0, 1))
        cut_off_leader(cluster, followers, random.sample(CLIENTS, random.randint(10, 30)))
        for step in range(random.randint(12, 30)):
            cluster.submit(f"SET x {step}", client="C1")
            cluster.run_for(80)
            yield cluster.view
        cluster.heal()
        for _ in range(5):
            cluster.run_for(300)
            yield cluster.view


@pytest.mark.parametrize("seed", seeds(2, weekly=20))
def test_the_end_of_the_most_up_to_date_log_is_in_view_and_never_called_behind(seed):
    has_hidden_tail = False
    for view in random_partitions(seed):
        logs = {name: [entry.term for entry in it.log] for name, it in view.servers.items()}
        best = max(logs.values(), key=lambda terms: (terms[-1], len(terms)))
        state = log_state(view, None, 10)
        layout = LogPictureLayout(view, Space(360, 11, 4))
        assert state["first"] <= len(best) <= state["last"]
        assert state["newest"] == len(best)
        assert len(best) in layout.indexes
        assert len(best) in [line.index for line in layout.listed_lines]
        for row in state["servers"]:
            terms = logs[row["id"]]
            shared = sum(own == other for own, other in zip(terms, best, strict=False))
            counts = re.findall(r"(\d+) entr\w+ behind", end_text(view, view.servers[row["id"]]))
            assert counts == ([] if terms == best else [str(len(best) - shared)])
            assert terms != best or "behind" not in row["end_text"]
            if shared < len(terms) and len(best) - shared <= len(layout.indexes):
                assert shared + 1 in layout.indexes
            if len(terms) > layout.indexes[-1]:
                has_hidden_tail = True
                texts = layout.picture.texts
                y = next(text.y for text in texts if text.strong == row["id"])
                assert any(str(len(terms)) in text.words for text in texts if text.y == y)
    assert has_hidden_tail


def test_a_live_plot_shows_the_last_commit_beside_a_long_tail_that_will_be_overwritten():
    cluster = cluster_with_sessions(7)
    cut_off_leader(cluster, cluster.followers[:1], CLIENTS)
    cluster.run_for(500)
    cluster.client("C1").set("winner", "majority")
    cluster.run_for(100)
    plot = LivePlot(cluster, "logs")
    texts = str([list(trace.text) for trace in plot.figure.data if trace.text is not None])
    plot.close()
    assert "winner" in texts
    assert "behind" not in texts


@pytest.mark.parametrize(
    "terms, snapshot_index, count",
    [
        ("1 1 1 1", 0, "4"),
        ("1 1 1 1", 2, "4"),
        ("1 1 1 1", 5, "at least 2"),
        ("1 1 2", 5, "3"),
        ("", 5, "6"),
    ],
)
def test_the_count_is_a_lower_bound_if_a_snapshot_hides_where_logs_part(
    terms, snapshot_index, count
):
    ahead, behind = by_hand({"S1": "1 1 2 2 2 2", "S2": terms}).view.servers.values()
    log = ahead.log.compact(snapshot_index, ahead.log.term_at(snapshot_index))
    assert f": {count} entries" in end_text(cluster_view(replace(ahead, log=log), behind), behind)


def test_a_log_is_not_behind_just_because_its_last_term_is_unknown():
    unknown = server("S1", entries=(Entry(1), Entry(0)))
    assert log_state(cluster_view(unknown, server("S2", entries=(Entry(1),))))["newest"] == 2
