"""The table of the stores: its rows, and how each key and value is reached."""

import json

from helpers.view_builders import cluster_view, server, split_brain

from raftcore import Cluster
from raftcore._support.persistent_map import Map
from widgets.play.frame import Frame, LabState
from widgets.views.log.log_grid import LogGrid
from widgets.views.stores.kv_table import FIRST_REQUEST, KvTable

LARGE = cluster_view(
    server("S1", encoded_store=Map({f"key{n:04}": "v" * 5_000 for n in range(2_000)}))
)


def rows_of(view, **request) -> list[dict]:
    table = KvTable()
    table.show(Frame(view=view))
    table._handle_custom_msg({"type": "ShowKeys", **FIRST_REQUEST, **request}, [])
    return table.state["keys"]


def keys_of(view, **request) -> list[str]:
    return [row["key"] for row in rows_of(view, **request)]


def test_keys_are_sorted_and_have_each_value_once():
    rows = rows_of(split_brain())
    assert [(it["key"], it["cells"]) for it in rows] == [("x", [0] * 5), ("y", [0, 0, 1, 1, 0])]
    assert [[value["detail"] for value in it["values"]] for it in rows] == [["1"], [None, "2"]]


def test_a_long_list_is_cut_at_its_end_and_opens_formatted():
    jobs = [{"id": 10**17 + number} for number in range(30)]
    store = Map({"jobs": json.dumps(jobs, separators=(",", ":"))})
    (row,) = rows_of(cluster_view(server("S1", encoded_store=store)))
    (value,) = row["values"]
    assert value["detail"] == json.dumps(jobs, indent=2)
    assert value["label"].endswith("…")
    assert json.dumps(jobs).startswith(value["label"][:-1])


def test_the_state_is_bounded():
    assert len(str(rows_of(LARGE))) < 40_000
    assert len(rows_of(LARGE, reach=10**6)) < 500


def test_every_key_and_every_whole_value_can_be_reached():
    assert keys_of(LARGE, around=700, reach=1) == ["key0699", "key0700", "key0701"]
    assert keys_of(LARGE, around=5_000, reach=1) == ["key1997", "key1998", "key1999"]
    assert keys_of(LARGE, text="999") == ["key0999", "key1999"]
    assert rows_of(LARGE, opened="key0000")[0]["values"][0]["detail"] == "v" * 5_000


def test_the_window_follows_the_key_that_changed_last():
    cluster = Cluster(size=3)
    for number in (*range(40), 17):
        cluster.client().set(f"key{number}", cluster.now_ms)
    assert keys_of(cluster.view, reach=1) == ["key16", "key17", "key18"]


def test_while_playing_the_stores_change_with_the_logs_but_answer_a_request_at_once():
    cluster = Cluster(size=3)
    table = KvTable()
    logs = LogGrid()
    for number in range(1, 6):
        cluster.client().set("key", number)
        frame = Frame(view=cluster.view, number=number, position=number, lab=LabState(playing=True))
        table.show(frame)
        logs.show(frame)
        assert max(store["applied"] for store in table.state["servers"]) == logs.state["end"]
        table._handle_custom_msg({"type": "ShowKeys", **FIRST_REQUEST, "number": number}, [])
        assert table.state["request"]["number"] == number


def test_the_filter_ignores_case_and_can_keep_only_keys_that_differ():
    assert keys_of(split_brain(), text="X") == ["x"]
    assert keys_of(split_brain(), only_differing=True) == ["y"]
    assert keys_of(split_brain(), text="x", only_differing=True) == []


def test_a_malformed_request_changes_nothing():
    assert keys_of(split_brain(), around="x", text="y") == ["x", "y"]
