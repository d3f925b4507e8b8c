"""The table of the stores: its marks, and how each key and value is reached."""

import json

from helpers.view_builders import cluster_view, server, split_brain

from raftcore._support.persistent_map import Map
from widgets.play.frame import Frame
from widgets.views.stores.kv_table import MAX_KEYS, KvTable
from widgets.views.stores.stores_svg import stores_svg

LARGE = cluster_view(
    server("S1", encoded_store=Map({f"key{n:04}": "v" * 5_000 for n in range(2_000)}))
)


def filtered(text: str, skip: int = 0) -> list[dict]:
    table = KvTable()
    table.show(Frame(view=LARGE))
    table._handle_custom_msg({"type": "FilterKeys", "text": text, "skip": skip}, [])
    return table.state["keys"]


def test_a_key_that_differs_comes_first_with_each_value_once():
    state = KvTable().view_state(Frame(view=split_brain()))
    rows = [state["keys"][place] for place in state["ranked"]]
    assert [(it["key"], it["cells"]) for it in rows] == [("y", [0, 0, 1, 1, 0]), ("x", [0] * 5)]
    assert [[value["detail"] for value in it["values"]] for it in rows] == [[None, "2"], ["1"]]


def test_a_list_uses_the_free_rows_and_opens_formatted():
    jobs = [{"id": 10**17 + number} for number in range(30)]
    store = Map({"jobs": json.dumps(jobs, separators=(",", ":"))})
    view = cluster_view(server("S1", encoded_store=store))
    (row,) = KvTable().view_state(Frame(view=view))["keys"]
    assert row["values"][0]["detail"] == json.dumps(jobs, indent=2)
    assert list(map(json.loads, row["items"])) == jobs[:10]
    assert str(jobs[7]["id"]) in stores_svg(view)
    assert "22 more" in stores_svg(view)


def test_the_state_is_bounded():
    assert len(filtered("")) == MAX_KEYS
    assert len(str(filtered(""))) < 20_000


def test_every_key_and_every_whole_value_can_be_reached():
    assert [it["key"] for it in filtered("", 1_998)] == ["key1998", "key1999"]
    assert [it["key"] for it in filtered("999")] == ["key0999", "key1999"]
    assert filtered("key0007")[0]["values"][0]["detail"] == "v" * 5_000


def test_the_static_picture_counts_the_keys_that_it_does_not_show():
    svg = stores_svg(LARGE)
    assert f"{2_000 - svg.count('>key'):,} more, all equal" in svg


def test_a_search_ignores_case():
    table = KvTable()
    table.handle_locally({"type": "FilterKeys", "text": "Y"})
    assert [it["key"] for it in table.view_state(Frame(view=split_brain()))["keys"]] == ["y"]


def test_long_keys_and_values_that_differ_look_different_in_the_static_picture():
    def store(state: str) -> Map[str, str]:
        job = f"kind: Job, version: v1, state: {state}, owner: the billing team"
        return Map({f"/registry/services/{it}/shop-system/dns": job for it in ("ends", "specs")})

    servers = (
        server("S1", encoded_store=store("running")),
        server("S2", encoded_store=store("waiting")),
    )
    svg = stores_svg(cluster_view(*servers))
    for word in ("ends", "specs", "running", "waiting", "diverged"):
        assert word in svg
