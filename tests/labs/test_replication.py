"""What lab 02 says about its clusters."""

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of
from helpers.student import on_any_machine

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.errors import UnknownOutcomeError
from raftcore.vocabulary.events import Applied, Committed, Completed, EntriesAppended

LAB = "02_replication.ipynb"


def stores(cluster: Cluster) -> list[dict[str, str]]:
    """What each running server stores."""
    return [dict(server.encoded_store) for server in cluster.view.servers.values() if server.alive]


def test_the_client_is_answered_after_the_leader_applies_and_before_its_followers():
    cluster = cluster_of(LAB, 1)
    cluster.submit("SET x 1")
    begin = len(cluster.trace)
    cluster.run_for(200)
    assert stores(cluster) == [{"x": "1"}] * 5

    steps = [
        it for it in cluster.trace[begin:] if isinstance(it, EntriesAppended | Applied | Completed)
    ]
    assert [type(it) for it in steps] == [
        *[EntriesAppended] * 5,
        Applied,
        Completed,
        *[Applied] * 4,
    ]
    assert [it.server for it in steps if isinstance(it, EntriesAppended | Applied)][::5] == [
        "S2",
        "S2",
    ]


def test_the_client_is_redirected_with_the_target_that_the_text_names():
    cluster = cluster_of(LAB, 1)
    guesses = "**client's guess**" in (LABS / LAB).read_text(encoding="utf-8")
    cluster.submit("SET x 1", through=None if guesses else cluster.leader)
    cluster.run_for(300)
    assert list(cluster.recording.messages.query("source == 'C1'")["target"]) == ["S1", "S2"]
    [answered_ms] = [it.at_ms for it in cluster.trace if isinstance(it, Completed)]
    assert answered_ms == pytest.approx(500, abs=50)


def test_the_steps_show_the_answer_between_the_commit_and_the_followers():
    reader = Reader(LAB, "`SET x 1`")
    assert reader.follow("until two stores") == [
        Mentions("S1 … C1 … ask S2"),
        Mentions("C1 … S1 … S2 leads"),
        Mentions("S2 appends … entry 2"),
        Mentions("S2 has stored entry 2, and sends it … needs 2 more confirmations"),
        Mentions("has stored entry 2, and tells S2"),
        Mentions("confirmation of entry 2 reaches S2 … needs 1 more confirmation"),
        Mentions("3 of 5 … confirmed entry 2 … S2 commits"),
        Mentions("C1 is told … SET x 1"),
        Mentions("learns from S2 … entry 2 is committed"),
    ]
    [answer] = reader.view.completed
    assert answer.at_ms - 400 == pytest.approx(89, abs=0.5)


def test_only_the_third_fault_makes_the_client_wait(capsys):
    cluster_of(LAB, 2)
    healthy, *slow, last = [
        float(line.split(": ")[1].split()[0]) for line in capsys.readouterr().out.splitlines()
    ]
    assert max(slow) < 1.5 * healthy < 200 < last


def test_the_slow_server_falls_behind_and_in_the_end_the_leader_waits_for_it():
    cluster = cluster_of(LAB, 2)
    commits = [it for it in cluster.trace if isinstance(it, Committed)]
    before, last = [it for it in commits if it.server == "S2"][-2:]
    assert (before.index, last.at_ms - before.at_ms) == (5, pytest.approx(350, abs=20))
    slow = [it.index for it in commits if it.server == "S5" and it.at_ms <= before.at_ms]
    assert max(slow, default=0) < before.index - 1


def test_with_two_of_five_servers_the_client_gives_up_after_ten_seconds():
    cluster = cluster_of(LAB, 2)
    cluster.crash("S5")
    begin_ms = cluster.now_ms
    with pytest.raises(UnknownOutcomeError):
        cluster.submit("SET x 5").result()
    assert cluster.now_ms - begin_ms == pytest.approx(10_000, abs=200)


def test_the_leader_overwrites_what_differs_and_keeps_its_own_log():
    cluster = cluster_of(LAB, 3)
    cluster.run_for(200)
    assert cluster.leader == "S1"
    logs = [
        [server.log.term_at(index) for index in range(1, 6)]
        for server in cluster.view.servers.values()
    ]
    assert logs == [[1, 1, 2, 3, 4]] * 3


def test_the_steps_show_both_refusals_and_how_next_goes_back():
    reader = Reader(LAB, "until `S1` leads")
    reader.follow("leads")
    assert reader.view.servers["S1"].progress["S3"].next_index == 5
    sentences = reader.follow()
    assert Mentions("S3 refuses … index 4 … different term") in sentences
    assert Mentions("S2 refuses … lacks … index 4") in sentences
    assert Mentions("S3's refusal reaches S1, which goes back to entry 4") in sentences
    assert Mentions("S3's refusal reaches S1, which goes back to entry 3") in sentences
    assert sentences[-1] == Mentions("S3 deletes entries 3–4")
    assert set(reader.logs.values()) == {"1 1 2 3 4"}


def test_fast_backtracking_saves_a_step(capsys):
    cluster_of(LAB, 4)
    assert capsys.readouterr().out.splitlines() == ["one by one: 5 4 3 6", "fast: 5 3 6"]


def test_the_next_leader_replaces_the_uncommitted_entry_or_commits_it():
    reader = Reader(LAB, "until the log of `S1` changes")
    sentences = reader.follow("changes")
    assert Mentions("S1 refuses … vote for S5") in sentences
    assert sentences[-1] == Mentions("S1 deletes entry 2")
    assert (reader.leaders, reader.logs["S1"]) == ({"S5": 2}, "1 2")
    assert reader.values("x") == [None] * 5

    assert reader.follow()[-1] == Mentions("S1 commits entries 2–3")
    assert (reader.leaders, reader.values("x")[0]) == ({"S1": 2}, "1")
    reader.play_to_stop()
    assert reader.notice == Mentions("SET x 1 … twice … without client sessions")


@on_any_machine
def test_a_leader_that_waits_for_nobody_breaks_its_promise(slice_ms: float):
    reader = Reader(LAB, "*Committed Is Durable*", slice_ms)
    assert not reader.notice, "the lab would stop before anything has happened"
    assert reader.follow() == [
        Mentions("Committed Is Durable … S2 committed index 2 … voters … only S2"),
        Mentions("Leader Completeness … S5 … lacks SET x 1"),
    ]
    assert [answer.ok for answer in reader.view.completed] == [True]
    assert (reader.logs["S2"], reader.logs["S5"]) == ("1 1", "1 2")
    assert reader.values("x") == [None, "1", None, None, None]
