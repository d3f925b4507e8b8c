"""The table of the stores: its rows and marks, and the cost of finding its keys."""

from collections import UserDict

from helpers.view_builders import cluster_view, server, split_brain

from raftcore import Cluster
from raftcore._support.persistent_map import Map
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.events import Applied, Crashed, Restarted, SnapshotInstalled
from widgets.play.frame import Frame, changed_keys
from widgets.play.player import Player
from widgets.views.stores import kv_table
from widgets.views.stores.kv_table import KvTable
from widgets.views.stores.stores_svg import MAX_KEYS, MAX_KEYS_READ, stores_svg

NOTHING = frozenset[str]()


def keys_of(table: KvTable) -> list[str]:
    return [row["key"] for row in table.state["keys"]]


class Counted(UserDict[str, str]):
    """A store that counts passes over all stores."""

    walks = 0

    def __iter__(self):
        Counted.walks += 1
        return super().__iter__()


def test_a_value_that_differs_from_the_leaders_is_marked():
    rows = {row["key"]: row for row in KvTable().view_state(Frame(view=split_brain()))["keys"]}

    assert rows["x"]["differs"] == [False] * 5
    assert rows["y"]["differs"] == [True, True, False, False, True]
    assert rows["y"]["cells"] == [None, None, 0, 0, None]


def test_rows_are_sorted_bounded_and_filtered():
    store = Map({f"key{n:04}": "v" * 1_000 for n in range(2_000)})
    table = KvTable()
    table.show(Frame(view=cluster_view(server("S1", kv_store=store))))
    assert [row["key"] for row in table.state["keys"]] == [
        f"key{n:04}" for n in range(kv_table.MAX_KEYS)
    ]
    assert table.state["more"] == 2_000 - kv_table.MAX_KEYS
    assert len(str(table.state)) < 20_000

    table._handle_custom_msg({"type": "FilterKeys", "text": "199"}, [])
    assert [row["key"] for row in table.state["keys"]] == [
        "key0199",
        "key1199",
        *(f"key199{n}" for n in range(10)),
    ]


def test_a_changed_key_does_not_cost_a_pass_over_the_store(monkeypatch):
    monkeypatch.setattr(Counted, "walks", 0)
    table = KvTable()
    table.show(
        Frame(
            view=cluster_view(
                server("S1", kv_store=Counted({"b": "1"})), server("S2", kv_store=Counted())
            ),
            number=1,
        )
    )
    assert Counted.walks > 0

    monkeypatch.setattr(Counted, "walks", 0)
    changed = cluster_view(
        server("S1", kv_store=Counted({"a": "1", "b": "2"})),
        server("S2", kv_store=Counted({"c": "1"})),
    )
    table.show(Frame(view=changed, number=2, changed_keys=frozenset({"a", "b", "c"})))
    assert keys_of(table) == ["a", "b", "c"]

    emptier = cluster_view(
        server("S1", kv_store=Counted({"b": "2"})), server("S2", kv_store=Counted({"c": "1"}))
    )
    table.show(Frame(view=emptier, number=3, changed_keys=frozenset({"a"})))
    assert keys_of(table) == ["b", "c"]
    assert Counted.walks == 0


def test_unchanged_rows_are_kept():
    table, view = KvTable(), split_brain()
    rows = table.view_state(Frame(view=view, number=1))["keys"]
    assert table.view_state(Frame(view=view, number=2, changed_keys=NOTHING))["keys"] is rows


def test_a_key_that_appears_a_frame_before_its_event_is_shown():
    table, later = KvTable(), cluster_view(server("S1", kv_store=Map({"x": "1"})))
    table.show(Frame(view=cluster_view(server("S1")), number=1))
    # the view was taken a moment after the events
    table.show(Frame(view=later, number=2, changed_keys=NOTHING))
    table.show(Frame(view=later, number=3, changed_keys=frozenset({"x"})))

    assert keys_of(table) == ["x"]


def test_keys_are_read_again_after_a_missed_frame_a_lost_store_and_a_new_filter():
    def view(*keys: str) -> ClusterView:
        return cluster_view(server("S1", kv_store=Map(dict.fromkeys(keys, "1"))))

    table = KvTable()
    table.show(Frame(view=view("a"), number=1))
    table.show(Frame(view=view("a", "b", "cc"), number=3, changed_keys=frozenset({"cc"})))
    assert keys_of(table) == ["a", "b", "cc"]
    table.show(Frame(view=view("a", "cc"), number=4, changed_keys=None))
    assert keys_of(table) == ["a", "cc"]

    table._handle_custom_msg({"type": "FilterKeys", "text": "c"}, [])
    assert keys_of(table) == ["cc"]
    table.show(Frame(view=view("ac", "cc", "d"), number=5, changed_keys=frozenset({"ac", "d"})))
    assert keys_of(table) == ["ac", "cc"]


def test_events_show_that_a_store_was_replaced():
    applied = [
        Applied(1.0, "S1", 1, None, None),
        Applied(1.0, "S1", 2, "x", "1"),
        Applied(2.0, "S2", 3, "y", None),
    ]
    assert changed_keys(applied) == {"x", "y"}
    for event in (
        Crashed(3.0, "S1"),
        Restarted(3.0, "S1", 1, None, 0, ()),
        SnapshotInstalled(3.0, "S1", 5, 1, True, b""),
    ):
        assert changed_keys([*applied, event]) is None


def test_frames_name_every_changed_key():
    cluster, table = Cluster(3, seed=5), KvTable()
    player = Player.of(cluster)
    try:
        cluster.run_for(1_000)
        player.attach(table)
        for number in range(60):
            cluster.client("C1").set(f"k{number:02}", "1")
        cluster.client("C1").delete("k07")
        cluster.run_for(500)
        player.publish()
        assert (
            keys_of(table)
            == [f"k{number:02}" for number in range(60) if number != 7][: kv_table.MAX_KEYS]
        )
        assert table.state["more"] == 59 - kv_table.MAX_KEYS
    finally:
        player.close()


def test_the_static_picture_of_large_stores_shows_some_keys():
    store = Map({f"key{number:05}": "v" for number in range(MAX_KEYS_READ + 500)})
    svg = stores_svg(cluster_view(server("S1", kv_store=store), server("S2")))

    assert svg.count(">key") == MAX_KEYS
    assert f"+ {MAX_KEYS_READ + 500 - MAX_KEYS:,} more" in svg
