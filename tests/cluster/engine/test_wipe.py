"""A server that loses its disk (thesis 3.8)."""

from pathlib import Path
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import Cluster, ControlError, Recording, ServerNotFound
from raftcore.explain import why_no_leader


def lost_write(**settings: object) -> tuple[Cluster, str]:
    """The steps in which etcd 3.4.16 loses a write. Returns the cluster and the wiped server."""
    cluster = Cluster(size=3, seed=1, **settings)
    cluster.client().set("old", 1)
    cluster.run_for(200)
    leader = cluster.leader
    wiped, behind = cluster.followers
    cluster.crash(behind)
    cluster.client().set("paid", "yes")
    cluster.crash(leader, wiped)
    cluster.wipe(wiped)
    cluster.restart(wiped, behind)
    cluster.run_until_elected()
    return cluster, wiped


@pytest.mark.parametrize("settings", [{}, {"snapshot_every": 2}, {"bandwidth_mbps": 1}], ids=str)
def test_a_wiped_member_loses_an_acknowledged_write(settings: dict) -> None:
    cluster, wiped = lost_write(**settings)
    assert cluster.client("C2").get("old") == 1
    assert cluster.client("C2").get("paid") is None
    first_report = cluster.violations[0].sentence
    assert first_report == Mentions(f"{wiped} … wiped … stable storage … remove … new")
    assert "Leader Completeness" in [violation.property for violation in cluster.violations]
    for violation in cluster.violations:
        assert "wipe" in violation.sentence
        assert "crash" not in violation.sentence


@pytest.mark.parametrize("seed", seeds(20, weekly=200))
def test_beside_a_running_leader_nothing_is_lost_and_only_the_wipe_is_reported(seed: int) -> None:
    random = Random(seed)
    cluster = Cluster(size=5, seed=seed, snapshot_every=random.choice([2, 100]))
    cluster.client().set("city", "Oslo")
    cluster.run_for(random.uniform(100, 200))
    wiped = random.choice(cluster.followers)
    cluster.crash(wiped, power_loss=random.choice([True, False]))
    cluster.wipe(wiped)
    cluster.restart(wiped)
    cluster.run_for(1_000)
    assert cluster.servers[wiped].kv_store == {"city": "Oslo"}
    assert {violation.servers for violation in cluster.violations} == {(wiped,)}


def test_a_leader_may_take_back_an_acknowledgement_that_arrives_after_the_wipe() -> None:
    cluster = Cluster(size=5, seed=1)
    cluster.time_out("S1")
    cluster.set_link("S2", "S1", delay_ms=(40, 40))
    cluster.run_until(lambda cluster: cluster.view.servers["S2"].synced_index == 1)
    cluster.run_for(1)
    cluster.crash("S2")
    cluster.wipe("S2")
    cluster.restart("S2")
    cluster.run_for(1_000)
    assert {violation.servers for violation in cluster.violations} == {("S2",)}


def test_a_wiped_server_stays_down_and_has_nothing() -> None:
    cluster = Cluster(size=3, seed=1, snapshot_every=2)
    cluster.client().set("city", "Oslo")
    server = cluster.servers[cluster.leader]
    cluster.crash(server, cluster.followers[0])
    cluster.wipe(server)
    assert (server.role, server.term, server.voted_for) == ("down", 0, None)
    assert (server.last_index, server.snapshot_index) == (0, 0)
    assert not cluster.files(server.id)
    assert cluster.recording.faults["kind"].tolist() == ["crash", "crash", "wipe"]
    assert why_no_leader(cluster.view) == Mentions(f"{server.id} … wiped")


def test_replacing_the_member_is_safe() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    wiped = cluster.followers[0]
    cluster.crash(wiped)
    cluster.wipe(wiped)
    cluster.remove_server(wiped)
    cluster.run_for(500)
    new_server = cluster.add_server()
    cluster.run_for(1_000)
    assert cluster.servers[new_server].kv_store == {"city": "Oslo"}
    assert not cluster.violations


@pytest.mark.parametrize(
    "name, error, advice",
    [("S1", ControlError, "crash"), ("S2", ControlError, "crash"), ("s3", ServerNotFound, "S3")],
)
def test_a_refused_wipe_changes_nothing(name: str, error: type[Exception], advice: str) -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.pause("S2")
    cluster.crash("S3")
    before = (cluster.scenario, list(cluster.trace))
    with pytest.raises(error, match=advice):
        cluster.wipe("S3", name)
    assert (cluster.scenario, list(cluster.trace)) == before


def test_forks_files_and_links_repeat_the_loss(tmp_path: Path) -> None:
    cluster, _ = lost_write()
    cluster.run_for(100)
    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    assert run.violations.equals(cluster.recording.violations)
    link = cluster.to_url("https://example.org/lab/")
    for copy in (cluster.fork(), Cluster.from_scenario(run.scenario), Cluster.from_url(link)):
        copy.run_to(cluster.now_ms)
        assert copy.violations == cluster.violations


@pytest.mark.parametrize("snapshot_every", [0, 2])
def test_the_view_of_a_wiped_server_has_nothing_of_its_disk(snapshot_every: int):
    cluster = Cluster(size=3, snapshot_every=snapshot_every)
    cluster.client().set("city", "Oslo")
    name = cluster.leader
    cluster.crash(name)
    cluster.wipe(name)
    server = cluster.view.servers[name]
    assert (server.current_term, server.voted_for) == (0, None)
    assert (server.log.last_index, server.synced_index, server.snapshots) == (0, 0, ())
