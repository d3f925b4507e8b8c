"""The servers, logs and entries that users hold."""

import json
import pickle
from contextlib import suppress
from copy import copy, deepcopy
from heapq import heappop
from types import SimpleNamespace

import pandas as pd
import pytest
from helpers.opaque_raft import OpaqueRaft
from helpers.recorded_runs import plain, run_of

from raftcore import Cluster
from raftcore.cluster.api.servers import ClusterState, Servers
from raftcore.errors import (
    ConditionNotReached,
    ConfigError,
    ControlError,
    ServerNotFound,
)
from raftcore.recording.server_tables import STATE
from raftcore.vocabulary.actions import Crash

some_runs = pytest.mark.parametrize("seed", range(8))


@pytest.fixture
def cluster() -> Cluster:
    """Each log has a no-op, a session, and two writes."""
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    cluster.client().set("seats", [1, 2])
    cluster.run_for(200)
    return cluster


def check_server_rows(cluster: Cluster) -> None:
    for at_ms, name, *state in plain(cluster.recording.servers[["from_ms", "server", *STATE]]):
        server = ClusterState(cluster.trace.view_at(at_ms)).servers[name]
        assert [getattr(server, column) for column in STATE] == state, (at_ms, name)
    assert cluster.followers == ClusterState(cluster.view).followers

    rows = cluster.recording.servers_at().drop(columns=["at_ms", "leader", "lag", "learner"])
    pd.testing.assert_frame_equal(cluster.servers.to_pandas(), rows)


@some_runs
def test_servers_agree_with_their_rows(seed):
    check_server_rows(run_of(seed))


def test_the_table_of_servers_is_of_the_moment_that_they_show(cluster):
    earlier = copy(cluster.servers)
    roles = [server.role for server in earlier.values()]
    cluster.crash(*cluster.servers)
    assert list(earlier.to_pandas()["role"]) == roles
    assert list(cluster.servers.to_pandas()["role"]) == ["down"] * 3
    assert list(Cluster().servers.to_pandas()["role"]) == ["follower"] * 5


@some_runs
def test_logs_and_stores_agree_with_their_rows(seed):
    run = run_of(seed).recording
    columns = ["index", "term", "command", "operation", "key", "configuration", "client"]
    for name, server in run_of(seed).servers.items():
        stored = plain(run.stores.query("open and server == @name")[["key", "value"]])
        assert server.kv_store == dict(stored), name
        rows = run.log.query("server == @name and removed_by.isna()").sort_values("index")
        rows = rows[rows["index"] > server.snapshot_index]
        assert plain(server.log.to_pandas()[columns]) == plain(rows[columns])
        values = [value for (value,) in plain(rows[["value"]])]
        assert [entry.value for entry in server.log] == values


def test_a_removed_server_is_no_member_even_if_it_does_not_know(cluster):
    removed, kept = cluster.followers
    cluster.isolate(removed)
    cluster.change_membership([cluster.leader, kept])
    cluster.run_for(200)
    cluster.crash(cluster.leader)
    assert not cluster.servers[removed].member
    check_server_rows(cluster)


def test_what_a_node_does_not_report_is_unknown():
    cluster = Cluster(size=3, node=OpaqueRaft)
    cluster.client().set("city", "Oslo")
    cluster.run_for(200)
    server = cluster.servers[cluster.followers[0]]
    assert {server.role, server.commit_index, server.last_index, server.log} == {None}
    assert server.kv_store == {"city": "Oslo"}
    cluster.crash(server.id)
    cluster.run_for(100)
    check_server_rows(cluster)


def test_a_server_is_live_but_its_store_log_and_copies_keep_their_moment(cluster):
    servers = cluster.servers
    leader = servers[cluster.leader]
    assert leader.match_index == dict.fromkeys(cluster.followers, 4)
    store, log = leader.kv_store, leader.log
    copies = [copy(leader), pickle.loads(pickle.dumps(leader)), copy(servers)[leader]]
    assert copies == [leader] * 3
    cluster.client().set("city", "Rome")
    assert (leader.kv_store["city"], len(leader.log)) == ("Rome", 5)
    cluster.crash(leader)
    assert (store, len(log)) == ({"city": "Oslo", "seats": [1, 2]}, 4)
    assert leader.role == servers[leader].role == "down"
    assert {one.role for one in copies} == {"leader"}
    assert leader not in copies
    assert cluster.recording.view.servers[leader].role is None
    assert leader not in cluster.followers
    assert servers[cluster.run_until_elected()].role == "leader"
    assert cluster.create_server() in servers


def test_a_server_that_the_run_no_longer_has_says_so(subtests: pytest.Subtests):
    owner = SimpleNamespace(view=Cluster(size=5).view)
    server = Servers(owner)["S5"]
    owner.view = Cluster(size=3).view
    assert server.id in repr(server)
    for name in set(dir(server)) - {"id"}:
        with subtests.test(name), pytest.raises(ServerNotFound, match=r"S5.*S1, S2, S3"):
            getattr(server, name)


def test_a_server_equals_its_name_and_is_found_by_it_as_time_passes(cluster):
    leader = cluster.servers[cluster.leader]
    assert cluster.leader == leader != cluster.followers[0]
    assert leader == cluster.fork().servers[leader]
    notes = {leader: "led"}
    cluster.crash(leader)
    cluster.run_until_elected()
    cluster.restart(leader)
    cluster.run_for(500)
    assert notes[leader] == notes[leader.id] == notes[cluster.servers[leader]]
    assert leader in cluster.servers
    assert set(cluster.servers) - {leader} == set(cluster.server_ids) - {leader.id}


WRITES = [
    "server.term = 1",
    "server.unknown = 1",
    "server.kv_store = {}",
    "del server.role",
    "server['x'] = 1",
    "server.set('x', 1)",
    "server.log[1] = None",
    "server.log.append(None)",
    "server.log[4].value.append(3)",
    "server.match_index['S1'] = 9",
    "server.next_index.clear()",
    "servers['S1'] = server",
    "servers.term = 1",
    "del servers['S1']",
    "servers.pop('S1')",
    "server.kv_store['x'] = 1",
    "server.kv_store['seats'][0] += 1",
    "server.kv_store['deep']['rows'][0]['a'] = 2",
]


@pytest.mark.parametrize("write", WRITES)
def test_a_write_points_to_a_client(cluster, write):
    cluster.client().set("deep", {"rows": [{"a": 1}]})
    names = {"servers": cluster.servers, "server": cluster.servers[cluster.leader]}
    with pytest.raises((AttributeError, TypeError), match="client"):
        exec(write, names)


def test_assigning_the_servers_or_to_an_entry_points_to_a_client(
    cluster, subtests: pytest.Subtests
):
    for write in ("cluster.servers = {}", "cluster.servers['S1'].log[1].term = 9"):
        with subtests.test(write), pytest.raises(AttributeError, match="client"):
            exec(write, {"cluster": cluster})


def test_a_server_is_its_name_in_a_text(cluster):
    server = cluster.servers["S1"]
    assert (str(server), f"crash {server}", f"{server:>3}") == ("S1", "crash S1", " S1")


def test_every_method_that_changes_a_list_or_dict_is_refused(cluster, subtests: pytest.Subtests):
    store = cluster.servers["S1"].kv_store
    attempts = [(), (0,), ("city",), ([2, 1],), ({"x": 1},), (0, 5), ("x", 5)]
    for value in (store, store["seats"]):
        for name in set(dir(copy(value))) - {"__init__"}:
            for arguments in attempts:
                changed = copy(value)
                with suppress(Exception):
                    getattr(changed, name)(*arguments)
                if changed != value:
                    with subtests.test(name, value=value), pytest.raises(TypeError, match="client"):
                        getattr(value, name)(*arguments)


def test_a_store_works_as_a_dict_and_its_copies_can_be_changed(cluster):
    store = cluster.servers["S1"].kv_store
    assert json.loads(json.dumps(store)) == pd.Series(store).to_dict() == store
    for changeable in (deepcopy(store), pickle.loads(pickle.dumps(store))):
        changeable["seats"].append(3)
        changeable["city"] = "Rome"
    heappop(store["seats"])
    store = cluster.servers["S1"].kv_store
    assert store == {"city": "Oslo", "seats": [1, 2]}
    cluster.client().set("all", store)
    assert cluster.client().get("all") == store
    assert cluster.client().cas("seats", store["seats"], [])


def test_other_first_guesses_get_a_short_remedy(cluster):
    with pytest.raises(AttributeError, match=r"loss=0\.5.*set_config"):
        cluster.config.loss = 0.5
    with pytest.raises(AttributeError, match=r"qqq.*help") as caught:
        cluster.qqq()
    assert "flip_bit" not in str(caught.value)


def test_servers_are_a_mapping(cluster, subtests: pytest.Subtests):
    assert "S4" not in cluster.servers
    assert cluster.servers.get("S4") is None
    for name in ("S4", None, 0, ["S1"]):
        with subtests.test(name=name), pytest.raises(ServerNotFound, match="S1, S2, S3"):
            cluster.servers[name]


def test_indexes_and_equality_of_a_log_do_not_depend_on_snapshots(
    cluster, subtests: pytest.Subtests
):
    shorter = cluster.servers["S1"].log
    cluster.take_snapshot("S1")
    for city in ("Rome", "Bern"):
        cluster.client().set("city", city)
    cluster.run_for(200)
    compacted, whole, _ = (server.log for server in cluster.servers.values())
    assert compacted == whole != shorter
    assert (len(compacted), len(whole)) == (2, 6)
    for log in (compacted, whole):
        assert [entry.value for entry in log[5:]] == ["Rome", "Bern"]
        assert log[5:6] == log[-2:-1] == [log[5]] == [log[-2]]
        assert log[::-1] == list(reversed(log))
        assert pickle.loads(pickle.dumps(log[6])) in log
        for index in (0, slice(0, 2), 7, -7):
            with subtests.test(log=log, index=index), pytest.raises(IndexError, match="to 6"):
                log[index]
    for index in (4, slice(4, None), -3):
        with subtests.test(index=index), pytest.raises(IndexError, match="snapshot"):
            compacted[index]


def test_logs_with_different_commands_differ():
    one, other = Cluster(size=1), Cluster(size=1)
    one.client().set("city", "Oslo")
    other.client().set("city", "Rome")
    assert one.servers["S1"].log != other.servers["S1"].log


def test_a_log_becomes_a_table(cluster):
    log = cluster.servers["S1"].log
    assert plain(pd.DataFrame(log)) == plain(log.to_pandas())
    assert list(log.to_pandas()["value"]) == [None, None, "Oslo", [1, 2]]
    assert list(Cluster().servers["S1"].log.to_pandas()) == list(log.to_pandas())


def test_displays_are_brief_and_show_the_content(cluster):
    for number in range(40):
        cluster.client().set(f"key{number}", "<b>" * 500)
    server = cluster.servers[cluster.leader]
    for shown, content in [
        (repr(cluster.servers), "leader"),
        (cluster.servers._repr_html_(), "leader"),
        (repr(server), "Oslo"),
        (repr(server.log), "Oslo"),
        (server.log._repr_html_(), "&lt;b&gt;"),
        (repr(server.log[-1]), "key39"),
    ]:
        assert content in shown
        assert len(shown) < 3_000


def test_an_action_on_several_servers_affects_all_or_none(cluster, subtests: pytest.Subtests):
    for method in (cluster.pause, cluster.resume, cluster.crash, cluster.restart):
        method("S3")
        before = copy(cluster.servers)
        for names, error in [
            ((), ConfigError),
            (("S1", "S1"), ConfigError),
            ((["S1", "S1"],), ConfigError),
            (("S1", "S4"), ServerNotFound),
            (("S1", "S3"), ControlError),
        ]:
            with subtests.test(method.__name__, names=names):
                with pytest.raises(error):
                    method(*names)
                assert cluster.servers == before
        method("S1", "S2")
        assert len({(server.alive, server.paused) for server in cluster.servers.values()}) == 1


def test_a_condition_takes_the_cluster_or_nothing(cluster):
    old = cluster.leader
    cluster.act(Crash(cluster.now_ms + 10, old))
    cluster.run_until(lambda given: given is cluster and given.servers[old].role == "down")
    cluster.run_until(lambda old=old: old in cluster.servers and cluster.leader)
    assert cluster.leader not in (old, None)


def test_the_limit_holds_for_a_condition_that_lets_time_pass(cluster):
    start_ms = cluster.now_ms
    with pytest.raises(ConditionNotReached):
        cluster.run_until(lambda: cluster.run_for(100), limit_ms=50)
    assert cluster.now_ms == start_ms + 100
