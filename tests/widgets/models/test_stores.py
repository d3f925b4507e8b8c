"""Which keys of the stores are shown."""

from random import Random

from helpers.screen_runs import long_run, two_leaders
from helpers.view_builders import cluster_view, server

from raftcore._support.persistent_map import Map
from widgets.models.stores import StoreKeys


def test_keys_that_differ_come_first_and_then_those_written_last():
    keys = StoreKeys()
    keys.follow(two_leaders().view)
    assert keys.differing == ["balance", "color", "mykey"]
    assert list(keys.ranked())[:6] == ["mykey", "color", "balance", "city", "name", "user:14"]
    assert keys.rest_text(["mykey", "city"]) == "18 more, 2 different"


def test_the_keys_are_right_after_any_jump_in_time():
    cluster, keys, random = long_run(120, 80), StoreKeys(), Random(1)
    cluster.crash("S2")
    cluster.client("C21").delete("order:3")
    cluster.restart("S2")
    cluster.run_for(300)
    for _ in range(60):
        view = cluster.trace.view_at(random.uniform(0, cluster.now_ms))
        keys.follow(view)
        stores = [it.kv_store for it in view.servers.values() if it.alive]
        assert keys.all == sorted(set().union(*stores)) == sorted(keys.ranked())
        assert keys.differing == [
            key for key in keys.all if len({it.get(key) for it in stores}) > 1
        ]


def test_a_write_does_not_cost_a_pass_over_the_store():
    read = set()

    class Key(str):
        __slots__ = ()

        def __hash__(self) -> int:
            read.add(str(self))
            return super().__hash__()

    store, keys = Map({Key(number): "v" for number in range(5_000)}), StoreKeys()
    keys.follow(cluster_view(server("S1", kv_store=store), server("S2", kv_store=store)))
    read.clear()
    keys.follow(
        cluster_view(server("S1", kv_store=store.set("7", "w")), server("S2", kv_store=store))
    )
    assert keys.differing == ["7"]
    assert len(read) < 100
