"""What lab 07 says about its clusters, after what it asks the student to do."""

from helpers.notebooks import cluster_of, experiment, run_cell
from helpers.student import Student, on_any_machine

from raftcore.bugs import PLANTED_BUGS
from raftcore.vocabulary.events import MessageSent, SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot

LAB = "07_snapshots.ipynb"


def test_snapshots_keep_the_file_small(capsys):
    run_cell(experiment(LAB, 1).replace("number % 75 == 0", "True"))
    sizes = [int(line.split()[1].replace(",", "")) for line in capsys.readouterr().out.splitlines()]
    assert 20_000 < sizes[299] < 21_000
    assert 3_500 < max(sizes[300:]) < 4_000
    assert sizes[-1] < 300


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
    *others, behind = cluster.view.servers.values()
    assert all(behind.log.last_index < other.log.base_index for other in others)
    cluster.run_for(100)
    sent = [it.message for it in cluster.trace if isinstance(it, MessageSent)]
    assert max(len(it.data) for it in sent if isinstance(it, InstallSnapshot)) == 64
    assert [it.server for it in cluster.trace if isinstance(it, SnapshotInstalled)] == ["S3"]
    assert len(cluster.view.servers["S3"].encoded_store) == 8


def test_a_follower_that_missed_20_commands_needs_a_snapshot(capsys):
    cluster = cluster_of(LAB, 4)
    assert [it.server for it in cluster.trace if isinstance(it, SnapshotInstalled)] == ["S2"]
    assert [line.split()[-1] for line in capsys.readouterr().out.splitlines()] == ["False"] * 3 + [
        "True"
    ] * 2


@on_any_machine
def test_the_lab_stops_when_a_late_snapshot_has_removed_a_confirmed_entry(slice_ms: float):
    student = Student(experiment(LAB, 5), slice_ms)
    [held_id] = student.view.held_ms
    assert student.view.messages[held_id].message.done, "only then Figure 13 reaches step 6"
    student.play_until(lambda: student.view.servers["S3"].snapshot)
    student.click("SubmitText", client="C1", text="SET mykey myvalue", through="S1")
    student.play_until(lambda: student.values("mykey") == ["myvalue"] * 3)
    student.click("ReleaseMessage", message=held_id)
    student.play_to_stop()
    assert [server.log.last_index for server in student.view.servers.values()] == [11, 11, 10]
    assert "Monotonic Commit" in student.notice


def test_the_bug_of_exercise_2_appends_twice():
    servers = PLANTED_BUGS["29"].reproduce().view.servers.values()
    assert any(server.encoded_store.get("x", "").endswith("++") for server in servers)
