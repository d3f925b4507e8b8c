"""Tables name regions, and don't count distance as a fault."""

from pathlib import Path

from helpers.three_regions import REGIONS, SETTINGS, led_from_us

from raftcore import Cluster, Recording
from raftcore.study import availability, under_load


def test_tables_name_regions_also_in_a_file(tmp_path: Path):
    cluster = led_from_us()
    assert cluster.recording.operations.empty
    cluster.client("C1").set("x", 1)
    cluster.transfer_leadership("S3")
    cluster.run_for(1_000)
    cluster.client("C3").get("x")
    cluster.submit("GET x stale", client="C2", through="S2")
    cluster.run_for(500)
    cluster.submit("SET x 2", client="C1")
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (cluster.recording, Recording.load(tmp_path / "run.parquet")):
        assert list(run.operations["client_region"]) == ["eu", "us", "asia", "eu"]
        assert list(run.operations["server_region"].fillna("")) == ["us", "asia", "eu", ""]
        assert list(run.leaderships["leader_region"]) == ["us", "asia"]
        assert list(run.entries["leader_region"].unique()) == ["us", "asia"]
        assert list(run.servers_at()["region"]) == ["us", "eu", "asia"]


def test_without_regions_there_are_no_region_columns():
    cluster = Cluster(size=3)
    cluster.client().set("x", 1)
    run = cluster.recording
    for table in (run.operations, run.leaderships, run.entries, run.servers, run.servers_at()):
        assert list(table.filter(like="region")) == []
    assert not run.servers.dropna().empty


def test_distance_under_load_is_neither_a_fault_nor_an_outage():
    cluster = under_load(1, size=3, run_ms=1_000, regions=REGIONS, **SETTINGS)
    run = cluster.recording
    assert run.faults.empty
    assert availability(cluster)["availability"] == 1
    assert set(run.operations["server_region"].dropna()) == set(run.leaderships["leader_region"])
