"""What lab 07 says about its clusters, after what it asks the student to do."""

from helpers.notebooks import cluster_of

from raftcore.vocabulary.events import SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot

LAB = "07_snapshots.ipynb"


def test_snapshots_keep_the_file_small(capsys):
    cluster_of(LAB, 1)
    sizes = [int(line.split()[1].replace(",", "")) for line in capsys.readouterr().out.splitlines()]
    assert sizes[0] * 3 < sizes[2] * 1.1
    assert max(sizes[3:]) < 300


def test_a_follower_takes_a_snapshot_alone():
    cluster = cluster_of(LAB, 2)
    assert cluster.leader != "S2"
    cluster.take_snapshot("S2")
    cluster.run_for(100)
    snapshots = {name: server.snapshot for name, server in cluster.view.servers.items()}
    assert snapshots["S1"] is snapshots["S3"] is None
    assert (snapshots["S2"].last_included_index, dict(snapshots["S2"].encoded_store)) == (
        6,
        {"x": "3", "y": "4"},
    )
    assert snapshots["S2"].sessions


def test_the_follower_gets_a_snapshot_in_pieces():
    cluster = cluster_of(LAB, 3)
    assert cluster.view.servers["S3"].log.last_index < cluster.view.servers["S1"].log.base_index
    cluster.run_for(100)
    assert [it.server for it in cluster.trace if isinstance(it, SnapshotInstalled)] == ["S3"]
    assert len(cluster.view.servers["S3"].encoded_store) == 8


def test_a_follower_that_missed_20_commands_needs_a_snapshot(capsys):
    cluster_of(LAB, 4)
    assert [line.split()[-1] for line in capsys.readouterr().out.splitlines()] == ["False"] * 3 + [
        "True"
    ] * 2


def test_a_late_snapshot_removes_a_confirmed_entry():
    cluster = cluster_of(LAB, 5)
    (snapshot,) = (
        it.id for it in cluster.view.messages.values() if isinstance(it.message, InstallSnapshot)
    )
    cluster.duplicate_message(snapshot)
    copy = max(cluster.view.messages)
    cluster.hold_message(copy)
    cluster.run_for(200)
    cluster.client("C1").set("y", 1)
    cluster.run_for(100)
    assert cluster.violations == ()
    assert [server.log.last_index for server in cluster.view.servers.values()] == [11, 11, 11]
    cluster.release_message(copy)
    cluster.run_for(1)
    assert cluster.view.servers["S3"].log.last_index == 10
    assert [violation.property for violation in cluster.violations] == ["Monotonic Commit"]
