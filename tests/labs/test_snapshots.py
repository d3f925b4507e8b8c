"""What lab 07 says about its clusters, after what it asks the student to do."""

import re

from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment
from helpers.student import Student

from raftcore.bugs import PLANTED_BUGS
from raftcore.vocabulary.events import MessageSent, SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot

LAB = "07_snapshots.ipynb"


def test_snapshots_keep_the_file_small(capsys):
    cluster_of(LAB, 1)
    lines = capsys.readouterr().out.replace(",", "").splitlines()
    without, _, final, largest = (int(re.findall(r"\d+", line)[-1]) for line in lines)
    assert 20_000 < without < 21_000
    assert 3_500 < largest < 4_000
    assert final < 300


def test_a_follower_takes_a_snapshot_alone():
    student = Student(experiment(LAB, 2))
    assert "S2" not in student.leaders
    student.click("TakeSnapshot", server="S2")
    assert student.sentence == Mentions("S2 … entry 6 … snapshot")
    student.play_for(100)
    snapshots = {name: server.snapshot for name, server in student.view.servers.items()}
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


def test_the_steps_stop_at_the_switch_to_the_snapshot_and_at_its_pieces():
    student = Student(experiment(LAB, 3))

    def pieces() -> list[InstallSnapshot]:
        messages = (sent.message for sent in student.view.messages.values())
        return [message for message in messages if isinstance(message, InstallSnapshot)]

    student.step_until(pieces)
    assert student.sentence == Mentions("S3 needs entry 2 … gone … snapshot … pieces")
    first, last = student.step_until(lambda: student.values("x7")[2])
    assert first == Mentions("first piece … S3 … 64 bytes")
    assert last == Mentions("S3 installs … snapshot")


def test_a_follower_that_missed_20_commands_needs_a_snapshot(capsys):
    cluster = cluster_of(LAB, 4)
    assert [it.server for it in cluster.trace if isinstance(it, SnapshotInstalled)] == ["S2"]
    assert [line.split()[-1] for line in capsys.readouterr().out.splitlines()] == ["False"] * 3 + [
        "True"
    ] * 2


def test_a_late_piece_removes_a_committed_entry():
    student = Student(experiment(LAB, 5))
    [held_id] = student.view.held_ms
    assert student.view.messages[held_id].message.done, "only then Figure 13 reaches step 6"
    assert student.values("y") == ["1"] * 3
    student.click("ReleaseMessage", message=held_id)
    assert [server.log.last_index for server in student.view.servers.values()] == [11, 11, 10]
    assert student.sentence == Mentions("Monotonic Commit … S3 … index 11")


def test_the_bug_of_exercise_2_appends_twice():
    assert PLANTED_BUGS["29"].reproduce().servers["S2"].kv_store["x"] == "-++"
