"""A committed write that disks have forgotten is lost in the tables and in the views."""

from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, Config, Recording
from raftcore.checks import Fate, entry_fate
from raftcore.consensus import InstallSnapshot
from widgets.view_data.series import series_of
from widgets.views.commit_plot.commit_lanes import server_periods
from widgets.views.log.log_grid import log_state
from widgets.views.log.log_svg import log_svg
from widgets.views.stores.stores import StoreKeys


def wipe(cluster: Cluster, *names: str) -> None:
    cluster.crash(*names)
    cluster.run_for(100)
    for name in names:
        cluster.wipe(name)
    cluster.restart(*names)


def keys_with(cluster: Cluster, status: str) -> set[str]:
    entries = cluster.recording.entries
    return set(entries.loc[entries["took_effect"] & (entries["status"] == status), "key"])


def conditions(cluster: Cluster) -> set[str]:
    keys = StoreKeys()
    keys.follow(cluster.view)
    return {standing.condition for standing in keys.standings.values()}


def test_a_no_op_that_replaces_a_lost_write_has_no_effect(tmp_path):
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    for name in cluster.server_ids:
        cluster.set_disk(name, loses_writes=True)
    cluster.client().set("city", "Rome")
    cluster.crash(*cluster.server_ids)
    cluster.restart(*cluster.server_ids)
    assert keys_with(cluster, "lost") == {"city"}, "before anything replaces it"
    assert "Rome" in log_state(cluster.view)["fate_wordings"][0]
    assert cluster.client("C2").get("city") == "Oslo"

    entries = cluster.recording.entries
    assert not entries.query("operation == 'no-op'")["took_effect"].any()
    (lost,) = entries.query("status == 'lost'").itertuples()
    assert (lost.value, lost.overwritten_by) == ("Rome", "no-op")
    cluster.recording.save(tmp_path / "run.parquet")
    assert Recording.load(tmp_path / "run.parquet").entries.equals(entries)


@pytest.mark.parametrize("compacts", [False, True])
def test_writes_are_lost_although_the_old_leader_has_them(compacts: bool):
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("old", 1)
    cluster.run_for(200)
    leader = cluster.leader
    wiped, behind = cluster.followers
    cluster.crash(behind)
    for key in "abc":
        cluster.client().set(key, 1)
    cluster.crash(leader)
    wipe(cluster, wiped)
    cluster.restart(behind)
    cluster.run_until(lambda: cluster.view.servers[behind].log.end[0] > 1)
    assert set(cluster.recording.entries["status"]) == {"committed", "pending"}
    cluster.run_for(1_000)
    assert keys_with(cluster, "lost") == set("abc")
    assert entry_fate(cluster.view, leader, cluster.servers[leader].last_index) is Fate.LOST
    notes = log_state(cluster.view)["notes"]
    assert {(*note["holders"], note["fate"]) for note in notes} == {(leader, "lost")}
    assert conditions(cluster) == {"crashed", "current"}
    periods = server_periods(series_of(cluster), 0, cluster.now_ms)[wiped]
    assert any("wiped" in period["labels"][0] for period in periods)

    if compacts:
        for _ in range(4):
            cluster.client("C2").set("new", 1)
        cluster.take_snapshot(behind)
        cluster.run_for(100)
    cluster.restart(leader)
    cluster.run_for(1_000)
    assert keys_with(cluster, "lost") == set("abc")
    copies = cluster.recording.log.query("key == 'a'").set_index("server")["removed_by"]
    assert dict(copies) == {wiped: "new disk", leader: "snapshot" if compacts else "conflict"}
    assert log_state(cluster.view)["fate"] == "lost"


def test_entries_with_the_same_index_and_term_are_told_apart():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.run_for(200)
    wipe(cluster, *cluster.server_ids)
    assert "Oslo" in log_svg(cluster.view)
    cluster.time_out("S2")
    cluster.client("C2").set("city", "Oslo")
    entries = cluster.recording.entries
    assert set(entries["term"]) == {1}
    assert list(entries["status"]) == ["lost"] * 3 + ["committed"] * 3
    assert entries["commit_latency_ms"].max() < 100


@pytest.mark.parametrize("seed", range(1, 7))
def test_a_write_is_lost_exactly_if_the_leaders_store_lacks_it(seed: int):
    random = Random(seed)
    config = Config(snapshot_every=random.choice([0, 4]))
    cluster = Cluster(size=3, seed=seed, config=config, checks=False)
    for turn in range(5):
        names = random.sample(cluster.server_ids, 3)
        victims = names[: random.randint(1, 3)]
        lies = random.random() < 0.5
        for name in names:
            cluster.set_disk(name, loses_writes=lies and name in victims)
        cluster.isolate(random.choice(names))
        for number in range(random.randint(1, 4)):
            cluster.submit(f"SET k{turn}{number} 1", client=f"C{turn + 1}")
        cluster.run_for(1_200)
        cluster.heal()
        cluster.run_for(random.choice([0, 400]))
        assert_agrees_with_the_leader(cluster)
        for name in names:
            if cluster.servers[name].alive:
                cluster.crash(name)
        if not lies:
            for name in victims:
                cluster.wipe(name)
        cluster.restart(*names)


def assert_agrees_with_the_leader(cluster: Cluster) -> None:
    if cluster.leader is None:
        return
    leader = cluster.view.servers[cluster.leader]
    if leader.last_applied < leader.log.last_index:
        return
    assert keys_with(cluster, "committed") == set(leader.encoded_store)
    entries = cluster.recording.entries
    assert set(entries.loc[entries["took_effect"], "operation"]) <= {"set"}
    if keys_with(cluster, "lost"):
        assert log_state(cluster.view)["fate"] == "lost"


@pytest.mark.parametrize("snapshot_every", [0, 3])
@pytest.mark.parametrize("writes_alone", [False, True])
@pytest.mark.parametrize("restarts", [0, 3])
def test_a_wiped_founder_that_leads_itself_loses_only_its_own_entries(
    snapshot_every: int, writes_alone: bool, restarts: int
):
    cluster = Cluster(size=1, seed=restarts, snapshot_every=snapshot_every)
    cluster.client().set("city", "Oslo")
    for _ in range(2):
        cluster.add_server()
        cluster.run_until_converged()
    cluster.client().set("color", "green")
    cluster.isolate("S1")
    cluster.run_for(1_000)
    wipe(cluster, "S1")
    cluster.run_for(500)
    for _ in range(restarts):  # Its term overtakes that of the others.
        cluster.crash("S1")
        cluster.restart("S1")
        cluster.run_for(500)
    if writes_alone:
        cluster.partition({"S1", "C2"}, {"S2", "S3", "C1"})
        cluster.client("C2").set("alone", 1)
    assert len(cluster.view.leaders) == 2

    for _ in ("apart", "together"):
        assert keys_with(cluster, "committed") == {"city", "color"}
        assert keys_with(cluster, "lost") == ({"alone"} if writes_alone else set())
        assert cluster.recording.entries["status"][0] == "committed", "the first of two no-ops"
        assert entry_fate(cluster.view, "S2", cluster.servers["S2"].last_index) is not Fate.LOST
        cluster.heal()
        cluster.run_for(2_000)


@pytest.mark.parametrize("snapshot_every", [0, 2])
@pytest.mark.parametrize("size", [3, 5])
def test_a_write_that_its_leader_restores_is_no_longer_lost(size: int, snapshot_every: int):
    logs = {f"S{number + 1}": "5" for number in range(size)}
    cluster = Cluster(size=size, seed=1, logs=logs, snapshot_every=snapshot_every)
    cluster.client().set("city", "Oslo")
    followers = list(cluster.followers)
    cluster.isolate(cluster.leader)
    wipe(cluster, *followers)
    cluster.run_for(1_000)
    assert "city" in keys_with(cluster, "lost")

    cluster.crash(followers[0])
    cluster.heal()
    cluster.run_for(1_000)
    assert cluster.servers[followers[1]].kv_store["city"] == "Oslo"
    assert "city" in keys_with(cluster, "committed")


def test_two_wiped_founders_do_not_outweigh_three_servers_in_the_same_term():
    cluster = Cluster(size=3, seed=1)
    cluster.time_out("S3")
    cluster.client().set("city", "Oslo")
    for _ in range(2):
        cluster.add_server()
        cluster.run_until_converged()
    cluster.partition({"S1", "S2"})
    wipe(cluster, "S1", "S2")
    cluster.time_out("S1")
    cluster.run_for(1_000)
    assert [leader.current_term for leader in cluster.view.leaders] == [1, 1]
    assert keys_with(cluster, "committed") == {"city"}


def test_a_write_is_restored_although_followers_keep_their_own_first_entry():
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.time_out(cluster.followers[0])
    cluster.run_for(1_000)
    followers = list(cluster.followers)
    cluster.isolate(cluster.leader)
    wipe(cluster, *followers)
    cluster.time_out(followers[0])
    cluster.run_for(500)
    assert keys_with(cluster, "lost") == {"city"}
    cluster.heal()
    cluster.run_for(1_000)
    assert keys_with(cluster, "committed") == {"city"}


@pytest.mark.parametrize("restarts", [False, True])
def test_snapshots_with_the_same_index_and_term_are_told_apart(restarts: bool):
    cluster = Cluster(size=3, seed=1, snapshot_every=3)
    cluster.time_out("S1")
    cluster.client().set("city", "Oslo")
    cluster.partition({"S1", "C1"}, {"S2", "S3", "C2"})
    wipe(cluster, "S2", "S3")
    cluster.time_out("S2")
    cluster.client("C2").set("color", "green")
    cluster.run_for(100)
    if restarts:
        cluster.crash("S1")
        cluster.restart("S1")
    assert {server.log.end for server in cluster.view.servers.values()} == {(1, 3)}
    assert keys_with(cluster, "lost") == {"city"}

    cluster.crash("S2", "S3")
    cluster.heal()
    for name in ("S2", "S3"):
        cluster.wipe(name)
    cluster.run_for(100)
    cluster.restart("S2", "S3")
    cluster.run_until_converged()
    assert cluster.servers["S3"].kv_store == {"city": "Oslo"}
    assert keys_with(cluster, "committed") == {"city"}
    assert keys_with(cluster, "lost") == {"color"}


def two_leaders_of_one_term() -> Cluster:
    """S1 has committed city, and the others have committed color with the same index and term."""
    cluster = Cluster(size=3, seed=1)
    cluster.time_out("S1")
    cluster.client().set("city", "Oslo")
    cluster.partition({"S1", "C1"}, {"S2", "S3", "C2"})
    wipe(cluster, "S2", "S3")
    cluster.time_out("S2")
    cluster.client("C2").set("color", "green")
    cluster.run_for(100)
    return cluster


def elect(cluster: Cluster, name: str) -> None:
    cluster.time_out(name)
    cluster.run_for(200)
    assert cluster.leader == name


@pytest.mark.parametrize("compacts", [False, True])
def test_a_lost_write_returns_from_a_log_that_another_leader_has_continued(compacts: bool):
    cluster = two_leaders_of_one_term()
    cluster.heal()
    elect(cluster, "S3")
    if compacts:
        cluster.take_snapshot("S1")
    for leader, follower in (("S1", "S2"), ("S2", "S3")):
        wipe(cluster, follower)
        elect(cluster, leader)
        cluster.run_for(500)
    assert [set(server.encoded_store) for server in cluster.view.servers.values()] == [{"city"}] * 3
    assert keys_with(cluster, "committed") == {"city"}
    assert keys_with(cluster, "lost") == {"color"}


def snapshot_of_a_wiped_sender() -> Cluster:
    """S2 is paused with a snapshot of S1 waiting for it, and S3 is down with the rival log."""
    cluster = two_leaders_of_one_term()
    cluster.take_snapshot("S1")
    cluster.crash("S3")
    wipe(cluster, "S2")
    cluster.heal()
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.time_out("S1")
    cluster.run_until(lambda: any(map(is_sent_snapshot, cluster.trace)))
    cluster.pause("S2")
    cluster.run_for(30)
    wipe(cluster, "S1")
    return cluster


def test_a_snapshot_is_not_traced_to_a_log_that_its_sender_got_later():
    cluster = snapshot_of_a_wiped_sender()
    cluster.isolate("S2")
    cluster.restart("S3")
    elect(cluster, "S3")
    cluster.run_for(200)
    cluster.resume("S2")
    cluster.run_for(30)
    wipe(cluster, "S1", "S3")
    cluster.heal()
    elect(cluster, "S2")
    cluster.run_for(500)
    assert cluster.servers["S3"].kv_store == {"city": "Oslo"}
    assert "color" not in keys_with(cluster, "committed")
    assert "city" not in keys_with(cluster, "lost")


def test_the_status_is_unknown_if_a_snapshot_outlives_the_disk_of_its_sender():
    cluster = snapshot_of_a_wiped_sender()
    cluster.resume("S2")
    cluster.run_for(30)
    elect(cluster, "S2")
    assert cluster.servers["S1"].kv_store == {"city": "Oslo"}
    entries = cluster.recording.entries
    assert list(entries.loc[entries["took_effect"], "status"].isna()) == [True, True]
    assert entries["status"].iloc[-1] == "committed"


def is_sent_snapshot(event: object) -> bool:
    return isinstance(getattr(event, "message", None), InstallSnapshot)


@pytest.mark.parametrize("seed", seeds(8, weekly=50))
def test_the_table_follows_the_store_of_each_leader_although_logs_end_alike(seed: int):
    random = Random(seed)
    cluster = two_leaders_of_one_term()
    cluster.heal()
    elect(cluster, "S3")
    for turn in range(4):
        leader, follower = random.sample(cluster.followers, 2)
        if random.random() < 0.5:
            cluster.take_snapshot(leader)
        if random.random() < 0.3:
            wipe(cluster, follower)
        elect(cluster, leader)
        cluster.client(f"C{turn + 3}").set(f"k{turn}", 1)
        cluster.run_for(300)
        assert keys_with(cluster, "committed") == set(cluster.servers[leader].kv_store)
