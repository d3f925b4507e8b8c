"""Which stores are in trouble, and which keys are shown."""

from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.screen_runs import long_run, two_leaders
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import Cluster, Config
from raftcore._support.natural_order import natural_sort_key
from raftcore._support.persistent_map import Map
from widgets.view_data.shapes import Space
from widgets.views.stores.constants import EQUAL
from widgets.views.stores.store_rows import key_row, remark
from widgets.views.stores.store_table import StoreTable
from widgets.views.stores.stores import Standing, StoreKeys, most_advanced


def test_a_small_picture_has_the_keys_that_differ_and_then_those_written_last():
    keys = StoreKeys()
    keys.follow(two_leaders().view)
    assert keys.differing == ["balance", "color", "mykey"]
    assert set(StoreTable(keys, Space(400, 11, 5)).keys) == {
        *keys.differing,
        "city",
        "name",
    }


def test_numbers_in_keys_sort_by_their_value():
    keys = ["2", "10", "a", "a:02", "a:2", "a:2:9", "a:2:10", "a:10", "b"]
    assert sorted(set(keys), key=natural_sort_key) == keys


def test_the_keys_are_right_after_any_jump_in_time():
    cluster, keys, random = long_run(120, 80), StoreKeys(), Random(1)
    cluster.crash("S2")
    cluster.client("C21").delete("order:3")
    cluster.restart("S2")
    cluster.run_for(300)
    for _ in range(60):
        view = cluster.trace.view_at(random.uniform(0, cluster.now_ms))
        keys.follow(view)
        stores = [it.encoded_store for it in view.servers.values() if it.alive]
        assert keys.all == sorted(set().union(*stores), key=natural_sort_key)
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
    keys.follow(cluster_view(server("S1", encoded_store=store), server("S2", encoded_store=store)))
    read.clear()
    keys.follow(
        cluster_view(
            server("S1", encoded_store=store.set("7", "w")), server("S2", encoded_store=store)
        )
    )
    assert keys.differing == ["7"]
    assert len(read) < 100


def followed(view, text=""):
    keys = StoreKeys(text)
    keys.follow(view)
    return keys


def cut_off_under_load():
    """A follower has missed 30 writes. The others lack only the latest, as is usual."""
    cluster = Cluster(seed=2)
    clients = [f"C{number}" for number in range(1, 11)]
    for name in clients:
        cluster.client(name).set(f"seat-{name}", "free")
    leader = cluster.leader
    isolated, healthy = [name for name in cluster.server_ids if name != leader][:2]
    cluster.run_for(100)
    cluster.isolate(isolated)
    for number in range(20):
        cluster.client("C1").set(f"order-{number}", "paid")
    cluster.run_for(100)
    for name in clients:
        cluster.submit(f"SET seat-{name} taken", client=name, through=leader)
    while list(cluster.view.servers[leader].encoded_store.values()).count("taken") < 10:
        cluster.run_for(1)
    return cluster.view, cluster.view.servers[isolated], cluster.view.servers[healthy]


def test_a_cut_off_store_stands_out_from_the_usual_lag():
    view, isolated, healthy = cut_off_under_load()
    keys = followed(view)
    assert keys.standings[isolated.id] == Standing("stale", 30)
    assert keys.standings[healthy.id].condition == "behind"
    assert keys.standings[view.leader] == Standing("current")
    first = keys.urgent[1]  # after the key that was changed last
    assert len(key_row(first, keys)["values"]) == 2
    assert keys.groups[-1] == [isolated.id]
    assert isolated.encoded_store.get(first) != healthy.encoded_store.get(first)
    # as with a paused server, or one whose messages are lost
    assert followed(replace(view, cut_ms=Map())).standings == keys.standings


def with_wrong_value(view, name, key="order-3"):
    wrong = replace(
        view.servers[name], encoded_store=view.servers[name].encoded_store.set(key, "?")
    )
    return replace(view, servers={**view.servers, name: wrong})


def test_a_difference_that_lag_does_not_explain_is_divergence():
    view, isolated, healthy = cut_off_under_load()
    for name in (healthy.id, view.leader):
        wrong = with_wrong_value(view, name)
        keys = followed(wrong)
        assert {name, keys.reference.id} <= set(keys.servers_in("diverged"))
        assert name != keys.reference.id
        assert keys.servers_in("stale") == [isolated.id]
        assert StoreTable(keys, Space(400, 11, 1)).keys == ["order-3"]
        assert followed(wrong, "seat").standings == keys.standings


def conditions_in(cluster):
    keys = StoreKeys()
    found = set()
    for at_ms in range(0, int(cluster.now_ms), 7):
        keys.follow(cluster.trace.view_at(at_ms))
        found |= {it.condition for it in keys.standings.values()}
    return found


def test_ordinary_lag_is_not_trouble_and_faults_are_not_divergence():
    cluster = Cluster(seed=3)
    cluster.start_workload(rate=20)
    cluster.run_for(1_000)
    assert conditions_in(cluster) == {"current", "behind"}
    cluster.start_nemesis(every_ms=300)
    cluster.run_for(3_000)
    assert conditions_in(cluster) - {"crashed"} == {"current", "behind", "stale"}


def test_a_follower_that_keeps_up_after_a_failover_is_not_stale():
    cluster = Cluster(size=5, seed=1)
    cluster.client().set("x", 0)
    cluster.run_for(200)
    cluster.submit("SET x 1")
    cluster.run_for(25)
    cluster.crash(cluster.leader)
    cluster.run_for(1_000)
    assert cluster.view.servers[cluster.leader].encoded_store["x"] == "1"
    assert conditions_in(cluster) == {"current", "behind", "crashed"}


@pytest.mark.parametrize("seed", range(3))
def test_a_connected_store_is_stale_an_election_timeout_after_the_commit_that_it_lacks(seed):
    committed_ms, keys = [0.0], StoreKeys()
    for view in random_views(seed):
        highest = max(it.commit_index for it in view.servers.values())
        committed_ms += [view.at_ms] * (highest + 1 - len(committed_ms))
        keys.follow(replace(view, cut_ms=Map()))
        for name in keys.servers_in("behind", "stale"):
            lag_ms = view.at_ms - committed_ms[view.servers[name].last_applied + 1]
            is_stale = keys.standings[name].condition == "stale"
            assert is_stale == (lag_ms > view.config.election_timeout_ms[1])


def test_the_store_of_a_removed_server_is_not_called_stale():
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    cluster.remove_server("S4")
    cluster.run_for(500)
    cluster.client().set("x", 2)
    cluster.run_for(1_000)
    keys = StoreKeys()
    keys.follow(cluster.view)
    assert not keys.servers_in("stale")
    assert keys.outsiders == ["S4"]


def enqueue(store, job):
    store.setdefault("queue", []).append({"job": job})


def random_views(seed):
    """The views of a run with faults, snapshots and a custom command, after each command."""
    random = Random(seed)
    config = Config(snapshot_every=10)
    cluster = Cluster(size=(3, 5, 9)[seed], seed=seed, config=config, commands=[enqueue])
    cluster.start_nemesis(every_ms=400)
    for number in range(80):
        key = f"key{random.randrange(14)}"
        texts = f"SET {key} {number}", f"ENQUEUE {key}", f"DELETE {key}", f"CAS {key} no yes"
        cluster.submit(random.choices(texts, (4, 1, 1, 1))[0], client=f"C{number % 4 + 1}")
        cluster.run_for(40)
    return [cluster.trace.view_after(position) for position in range(len(cluster.trace))]


@pytest.mark.parametrize("seed", range(3))
def test_the_key_that_changed_last_is_known(seed):
    applied, store, latest = 0, {}, None
    for view in random_views(seed):
        ahead = most_advanced(view)
        if ahead.last_applied <= applied:
            continue
        now = dict(ahead.encoded_store)
        latest = next((key for key in now | store if now.get(key) != store.get(key)), latest)
        applied, store = ahead.last_applied, now
        if latest in store:
            assert followed(view).latest == latest
    assert "queue" in store


def test_values_line_up_and_only_those_that_differ_are_shaded():
    cluster = Cluster(size=3)
    cluster.client().set("x", "same")
    cluster.client().set("a/longer/key", "old")
    cluster.run_for(200)
    cluster.isolate(cluster.followers[0])
    cluster.client().set("a/longer/key", "new")
    cluster.client().set("city", "Berlin")
    cluster.run_for(200)

    picture = StoreTable(followed(cluster.view), Space(500, 11, 20)).picture
    texts = {text.words + text.strong: text for text in picture.texts}
    assert texts["new"].x == texts["Berlin"].x < texts["old"].x == texts["not set"].x
    assert [box.hover for box in picture.boxes if box.fill == "shade"] == ["old", "not set"]
    assert texts["not set"].y == texts["city"].y
    assert any("2 of 3" in words for words in texts)


def stores_of(*stores: dict[str, str]) -> StoreKeys:
    servers = [
        server(f"S{number}", encoded_store=Map(store)) for number, store in enumerate(stores, 1)
    ]
    return followed(cluster_view(*servers))


def text_of(keys: StoreKeys, space: Space) -> str:
    return " ".join(text.words for text in StoreTable(keys, space).picture.texts)


@pytest.mark.parametrize(
    "differing_keys, note",
    [
        ("ab", "3 keys."),
        ("abc", "3 keys, 1 differs."),
        ("abcd", "3 keys, 2 differ."),
        ("abcde", "3 keys that differ."),
    ],
)
def test_a_picture_says_how_many_of_the_keys_that_it_leaves_out_differ(differing_keys, note):
    store = dict.fromkeys("abcde", "old")
    keys = stores_of(store, store | dict.fromkeys(differing_keys, "new"))
    assert text_of(keys, Space(500, 11, 2)) == Mentions(f"Not shown: {note}")


def test_a_value_is_marked_as_equal_only_if_it_spans_several_columns():
    store = {"note": "long " * 10, "x": "1"}
    space = Space(500, 11, 8)
    assert EQUAL in text_of(stores_of(store, store | {"x": "2"}), space)
    assert EQUAL not in text_of(stores_of(store, store), space)


def test_a_difference_that_does_not_fit_keeps_out_keys_that_agree_but_not_other_differences():
    cluster = Cluster(size=5)
    client = cluster.client()
    long_key = "b/" * 125
    for key in ("a", long_key, "lock"):
        client.set(key, 1)
    cluster.run_for(200)
    first, second, *_ = cluster.followers
    cluster.isolate(second)
    client.set("c", 1)
    client.set("lock", 2)
    client.set("lock", 1)  # The key that changed last has the same value everywhere again.
    cluster.run_for(200)
    view = with_wrong_value(cluster.view, first, "a")
    view = with_wrong_value(view, second, long_key)
    assert StoreTable(followed(view), Space(400, 11, 4)).keys == ["a", "c"]


def test_the_remark_names_the_servers_that_are_down():
    cluster = Cluster(size=3)
    cluster.crash("S1")
    assert remark(followed(cluster.view)) == Mentions("S1 is down")
    cluster.crash("S3")
    assert remark(followed(cluster.view)) == Mentions("S1 and S3 are down")
