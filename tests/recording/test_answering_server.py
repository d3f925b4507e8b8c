"""`operations` names the server that answered, and none if there was no answer."""

from pathlib import Path

from raftcore import Cluster, Recording


def test_leaders_and_a_follower_are_named_also_in_a_file(tmp_path: Path):
    cluster = Cluster(size=3, seed=7)
    cluster.client().set("x", 1)
    first = cluster.leader
    cluster.crash(first)
    assert not cluster.client().cas("x", 2, 3)
    second = cluster.leader
    (follower,) = set(cluster.server_ids) - {first, second}
    cluster.submit("GET x stale", through=follower).result()
    cluster.crash(second)
    cluster.run_until(cluster.submit("SET x 2").done)
    cluster.submit("SET x 3")
    cluster.recording.save(tmp_path / "run.parquet")
    for run in (cluster.recording, Recording.load(tmp_path / "run.parquet")):
        assert list(run.operations["outcome"]) == ["ok", "failed", "ok", "unknown", "pending"]
        assert list(run.operations["answered_by"].fillna("")) == [first, second, follower, "", ""]
