"""What lab 06 says about its clusters, after what it asks the student to do."""

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, run_cell
from helpers.student import on_any_machine

from raftcore.bugs import PLANTED_BUGS
from raftcore.explain.fates import fate_text
from raftcore.storage.sim_disk import SECTOR_BYTES
from widgets.text.cluster_status import cluster_status

LAB = "06_persistence.ipynb"
AFTER_FORGETTING = {"Monotonic Term", "Committed Is Durable"}
COLUMNS = 58
"""The characters that fit into a line of output on a laptop, while a lab is docked."""


def test_an_entry_without_a_sync_survives_only_the_end_of_the_process():
    reader = Reader(LAB, "**Kill**")
    assert reader.leaders == {"S1": 1}
    assert list(reader.logs.values()) == ["1 1 1", "1 1", "1 1"]
    assert reader.view.servers["S1"].synced_index == 2
    assert not any(getattr(sent.message, "entries", ()) for sent in reader.view.messages.values())
    for button, last_index in (("Kill", 3), ("Crash", 2)):
        reader.follow(f"**{button}**")
        assert reader.sentence == Mentions("S1 … synced")
        assert ("disk" in reader.sentence) == (button == "Crash"), "Kill leaves it in memory"
        reader.follow("**Restart**")
        assert reader.sentence == Mentions(f"S1 is restarted … up to entry {last_index}")
        assert reader.view.servers["S1"].log.last_index == last_index


def test_the_fate_of_a_killed_servers_entry_blames_no_power_failure():
    cluster = cluster_of(LAB, 1)
    cluster.crash("S1", power_loss=False)
    text = fate_text(cluster.view, "S1", 3)
    assert text == Mentions("entry 3 … not synced")
    assert "power" not in text


def test_the_question_tells_synced_from_committed_and_written():
    leader = cluster_of(LAB, 2).view.servers["S2"]
    assert (leader.commit_index, leader.synced_index, leader.log.last_index) == (2, 3, 4)


def test_the_third_slow_disk_delays_the_client(capsys):
    cluster_of(LAB, 3)
    waits = [int(line.split()[-2]) for line in capsys.readouterr().out.splitlines()]
    assert len(set(waits[:3])) == 1
    assert min(waits[3:]) > waits[0] + 90


def test_the_leaders_slow_disk_alone_delays_the_client(capsys):
    run_cell(experiment(LAB, 3).replace("sorted(followers)", "[cluster.leader]"))
    waits = [int(line.split()[-2]) for line in capsys.readouterr().out.splitlines()]
    assert waits[1] > waits[0] + 90


@pytest.mark.parametrize("number", [3, 5, 6, 7])
def test_no_output_wraps_beside_the_docked_lab(number: int, capsys):
    cluster_of(LAB, number)
    assert max(map(len, capsys.readouterr().out.splitlines())) <= COLUMNS


def test_only_the_value_without_an_answer_is_lost_and_sent_again():
    reader = Reader(LAB, "is `x=2` in any log?")
    assert list(reader.logs.values()) == ["1 1"] * 3
    assert list(reader.view.pending) == ["C1"]
    assert reader.follow() == [Mentions("S3 commits … answers C1")]
    assert reader.values("x") == ["1", "1", "2"]


def test_the_records_of_the_file_begin_where_the_lab_says():
    content = cluster_of(LAB, 5).files("S1")["wal.1"]
    begins = [
        offset
        for offset in range(len(content))
        if content[offset : offset + 4] == bytes.fromhex("3cc3a55a")
    ]
    assert content.startswith(b"raft-wal")
    assert begins == [16, 56, 109]
    assert len(content) == 176, "the cell prints so many bytes"
    for begin, text in zip(
        begins, (b"hard_state\x01\xa2S1", b"log_suffix\x01", b"log_suffix\x02"), strict=True
    ):
        assert text in content[begin : begin + 60]


def test_a_torn_record_is_dropped_and_a_damaged_one_is_not(capsys):
    torn, damaged = cluster_of(LAB, 6), cluster_of(LAB, 7)
    assert "184 of 1,500 letters are left\nS1 runs: True\nentries: 2\n" in capsys.readouterr().out
    assert torn.view.servers["S1"].alive
    assert "checksum" in damaged.view.servers["S1"].halted
    assert damaged.client("C1").set("x", 2)
    assert SECTOR_BYTES == 512


@on_any_machine
def test_the_lab_stops_with_two_leaders_of_one_term_if_a_disk_forgets(slice_ms: float):
    reader = Reader(LAB, "Wait until it has an **L**", slice_ms)
    reader.follow("The lab stops")
    reader.play_to_stop()
    assert reader.sentence == Mentions("Monotonic Term … S3 … term 0")
    assert "announcing" not in cluster_status(reader.view).text, "S1 has committed an entry"
    assert reader.follow() == [
        Mentions("Vote Once … S3 … S1 … S2 … term 1"),
        Mentions("Election Safety … S1 and S2 … term 1"),
    ]
    assert reader.violated == {*AFTER_FORGETTING, "Vote Once", "Election Safety"}
    assert reader.leaders == {"S1": 1, "S2": 1}
    assert "can commit" not in cluster_status(reader.view).text, "both depend on S3"


def test_a_sound_disk_prevents_the_second_leader():
    cluster = run_cell(experiment(LAB, 8).replace("loses_writes=True", "loses_writes=False"))
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.crash("S3")
    cluster.restart("S3")
    cluster.time_out("S2")
    cluster.run_for(100)
    assert [server.id for server in cluster.view.leaders] == ["S1"]


@on_any_machine
def test_a_wiped_server_gets_the_write_back_only_from_a_running_leader(slice_ms: float):
    reader = Reader(LAB, "get the write back?", slice_ms)
    assert reader.leaders == {"S1": 1}
    reader.follow("**Restart**")
    assert reader.sentence == Mentions("Monotonic Term … S2 … wiped … add a new one … add_server")
    reader.follow("back?")
    assert (reader.values("paid")[1], reader.values("x")[1]) == ("yes", "1")
    assert reader.violated == AFTER_FORGETTING

    assert reader.follow() == [Mentions("Leader Completeness … S3 … lacks SET paid yes")]
    assert list(reader.leaders) == ["S3"]
    reader.play_to_stop_with(lambda: reader.values("x")[1] == "1")
    assert reader.values("paid")[1:] == [None, None]


def test_replacing_a_wiped_member_is_safe():
    cluster = cluster_of(LAB, 10)
    assert cluster.view.configuration.voters == ("S1", "S3", "S4")
    assert not cluster.violations


def test_the_planted_bugs_that_it_names_are_about_disks():
    assert all("durable" in repr(PLANTED_BUGS[number]) for number in ("2", "13", "15"))
    assert "two writes" in repr(PLANTED_BUGS["4"])
