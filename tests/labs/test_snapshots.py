"""What lab 07 says about its clusters, after what it asks the student to do."""

import re

from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of

from raftcore.vocabulary.events import MessageSent, SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot
from widgets.views.log.log_grid import log_state

LAB = "07_snapshots.ipynb"


def test_snapshots_keep_the_file_small(capsys):
    cluster_of(LAB, 1)
    lines = capsys.readouterr().out.replace(",", "").splitlines()
    without, _, final, largest = (int(re.findall(r"\d+", line)[-1]) for line in lines)
    assert 20_000 < without < 21_000
    assert 3_500 < largest < 4_000
    assert final < 300


def test_a_follower_takes_a_snapshot_alone_and_a_click_shows_what_it_holds():
    reader = Reader(LAB, "**Snapshot**")
    assert "S2" not in reader.leaders
    reader.follow("**Snapshot**")
    assert reader.sentence == Mentions("S2 … snapshot … entry 6")
    reader.follow()
    first, second, third = (row["snapshot"] for row in log_state(reader.view, None)["servers"])
    assert first is third is None
    assert second["text"] == Mentions("to 6 … term 1 … x=3 … y=4 … 1 session")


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
    reader = Reader(LAB, "something other than entries")
    assert reader.follow("read why")[-1] == Mentions("S3 needs entry 2 … gone … snapshot … pieces")
    assert InstallSnapshot in {type(sent.message) for sent in reader.view.messages.values()}
    assert reader.follow() == [
        Mentions("first piece … S3 … 64 bytes"),
        Mentions("S3 … 64 bytes"),
        Mentions("S3 installs … snapshot"),
    ]
    assert reader.logs["S3"] == ""


def test_a_follower_that_missed_20_commands_needs_a_snapshot(capsys):
    cluster = cluster_of(LAB, 4)
    assert [it.server for it in cluster.trace if isinstance(it, SnapshotInstalled)] == ["S2"]
    assert [line.split()[-1] for line in capsys.readouterr().out.splitlines()] == ["False"] * 3 + [
        "True"
    ] * 2


def test_a_late_piece_removes_a_committed_entry():
    reader = Reader(LAB, "**Deliver**")
    [held_id] = reader.view.held_ms
    assert reader.view.messages[held_id].message.done, "only then Figure 13 reaches step 6"
    assert reader.values("y") == ["1"] * 3
    reader.follow()
    assert [server.log.last_index for server in reader.view.servers.values()] == [11, 11, 10]
    assert reader.sentence == Mentions("Monotonic Commit … S3 … index 11")


def test_exercise_2_opens_at_the_second_append_and_steps_back_to_the_lost_answer():
    reader = Reader(LAB, "until an answer is lost")
    assert reader.sentence == Mentions("S2 applied APPEND x + … twice")
    assert (reader.values("x")[1], list(reader.view.pending)) == ("-++", ["C1"])
    assert " ".join(reversed(reader.follow())) == Mentions(
        "S1 … C1 is lost … S2 … snapshot … S2 leads term 2 … C1 … no answer … S2 appends"
    )
