"""While a run plays, the columns and rows of kvStore change only when an event explains it."""

from itertools import groupby

import pytest
from helpers.opaque_raft import OpaqueRaft

from raftcore import Cluster
from widgets.figures.kv_store import Stores
from widgets.figures.panels import PanelFigure
from widgets.play.frame import Frame, LabState
from widgets.views.stores.kv_table import FIRST_REQUEST, KvTable

FRAME_MS = 100
NEWEST = []


def play(table: KvTable, cluster: Cluster, span_ms: int, speed: float = 0.05) -> list[dict]:
    states = []
    for _ in range(round(span_ms / speed / FRAME_MS)):
        cluster.run_for(speed * FRAME_MS)
        lab = LabState(playing=True, speed=speed)
        states.append(table.view_state(Frame(view=cluster.view, lab=lab)))
    return states


def successive_columns(states: list[dict]) -> list[list[list[str]]]:
    return [columns for columns, _ in groupby(state["columns"] for state in states)]


def keys_of(state: dict) -> list[str]:
    return [row["key"] for row in state["keys"]]


def test_names_move_to_the_left_column_as_their_servers_apply_a_write():
    cluster = Cluster(seed=2)
    cluster.submit("SET mykey myvalue")
    before, *steps = successive_columns(play(KvTable(), cluster, 1_500))
    assert before == steps[-1] == [list(cluster.server_ids)]
    assert steps[0][0] == [cluster.leader]
    counts = [len(columns[0]) for columns in steps]
    assert counts == sorted(set(counts))


@pytest.mark.parametrize("speed", [0.05, 1])
@pytest.mark.parametrize("size", [3, 5, 9])
def test_under_load_only_a_fault_and_its_end_change_the_columns(size, speed):
    cluster = Cluster(size=size, seed=2, pre_vote=True)
    cluster.start_workload()
    table = KvTable()
    states = play(table, cluster, 1_500, speed)
    follower = cluster.followers[0]
    cluster.isolate(follower)
    states += play(table, cluster, 1_000, speed)
    cluster.heal()
    states += play(table, cluster, 1_000, speed)
    assert successive_columns(states) == [[NEWEST], [NEWEST, [follower]], [NEWEST]]
    assert NEWEST not in table.view_state(Frame(view=cluster.view))["columns"]


@pytest.mark.parametrize("node", [None, OpaqueRaft])
def test_the_names_return_after_a_burst_of_writes(node):
    cluster = Cluster(size=3, node=node)
    table = KvTable()
    states = play(table, cluster, 1_000, speed=1)
    for number in range(10):
        cluster.client().set("x", number)
        states += play(table, cluster, 200, speed=1)
    states += play(table, cluster, 4_000, speed=1)
    names = list(cluster.server_ids)
    assert successive_columns(states) == [[names], [NEWEST], [names]]


def test_lasting_differences_come_first_but_no_row_jumps_while_the_run_plays():
    cluster = Cluster(size=3, pre_vote=True)
    keys = [f"key{number}" for number in range(40)]
    for key in keys:
        cluster.client().set(key, "old")
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    for key in ("key38", "key3"):
        cluster.client().set(key, "new")
    table = KvTable()

    def paused_keys(**request) -> list[str]:
        table.handle_locally({"type": "ShowKeys", **FIRST_REQUEST, **request})
        return keys_of(table.view_state(Frame(view=cluster.view)))

    order = ["key3", "key38", *keys[:3], *keys[4:38], "key39"]
    assert paused_keys(reach=20) == keys
    assert paused_keys(reach=2, overflows=True) == order[:5]
    assert paused_keys(reach=20, overflows=True) == order
    cluster.submit("SET key20 new")
    assert all(keys_of(state) == order for state in play(table, cluster, 300))
    assert paused_keys(reach=20, overflows=True, around=5) == order
    assert paused_keys(reach=1, overflows=True) == ["key3", "key20", "key38"]


def test_a_table_can_list_any_number_of_differing_keys_first():
    cluster = Cluster(size=3, pre_vote=True)
    keys = [f"key{number}" for number in range(70)]
    for key in keys[::2]:
        cluster.client().set(key, 1)
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    for key in keys[1::2]:
        cluster.client().set(key, 1)
    table = KvTable()
    table.handle_locally(
        {"type": "ShowKeys", **FIRST_REQUEST, "reach": 40, "differing_first": True}
    )
    assert keys_of(play(table, cluster, 10)[-1]) == keys[1::2] + keys[::2]


def test_the_usual_lag_moves_nothing_in_a_playing_plot():
    cluster = Cluster(seed=3)
    cluster.start_workload(rate=100, keys=6)
    cluster.run_for(1_000)
    plot = PanelFigure(Stores())
    looks = set()
    for _ in range(40):
        cluster.run_for(7)
        plot.update(Frame(view=cluster.view, lab=LabState(playing=True)), None)
        boxes, *_, texts = plot.figure.data
        looks.add((texts.x, texts.y, boxes.marker.color))
    assert len(looks) == 1
