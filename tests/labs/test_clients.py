"""What lab 09 says about its runs."""

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, names_after
from helpers.student import Student

from raftcore import PRODUCTION, Cluster, ConfigError
from raftcore._support.lab_files import LABS
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.linearizability import LinearizabilityResult, Verdict, check, history
from raftcore.cluster.api.handle import simulation_of
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.events import Completed, QuorumHeard

LAB = "09_clients.ipynb"


def reads(cluster: Cluster) -> dict[str, str | None]:
    """What each client got from its last read."""
    return {
        it.client: it.value
        for it in cluster.trace
        if isinstance(it, Completed) and isinstance(it.command, Get)
    }


def latest_answer(student: Student) -> tuple[str, str | None]:
    """The client and the value in the line below the command."""
    answer = student.view.completed[-1]
    return answer.client, answer.value


def judged(cluster: Cluster) -> LinearizabilityResult:
    return check(history(cluster))


def test_two_reads_during_a_write_may_differ():
    cluster = cluster_of(LAB, 1)
    assert reads(cluster) == {"C2": "1", "C3": "2"}
    assert judged(cluster).verdict is Verdict.LINEARIZABLE


def test_the_old_leader_answers_only_after_the_heal():
    reader = Reader(LAB, "let `C1` read from `S2`")
    assert reader.leaders == {"S2": 1, "S3": 2}
    assert reader.values("x") == ["2", "0", "2", "2", "2"]
    assert reader.follow("another server") == [
        Mentions("Before S2 answers C1 … a majority must confirm"),
        Mentions("C1 … no answer from S2 … S1"),
    ]
    sentences = reader.follow()
    assert Mentions("S2 … steps down") in sentences
    assert Mentions("S3 answers C1 … majority") in sentences
    assert reader.sentence == Mentions("C1 is told … x is 2")
    assert reader.view.routes["C1"].silent == ("S1",), "S2 has replied, with a refusal"
    assert reader.leaders == {"S3": 2}
    assert latest_answer(reader) == ("C1", "2")


def test_only_a_stale_read_is_answered_by_the_old_leader(capsys):
    names_after(experiment(LAB, 3))
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    latency_ms, answer = ({row[0]: row[column] for row in rows} for column in (1, -1))
    assert answer == {"LOG": "nothing", "READ_INDEX": "nothing", "LEASE": "nothing", "STALE": "1"}
    log, read_index, lease, stale = map(int, latency_ms.values())
    assert stale == pytest.approx(lease, rel=0.1)
    assert log == pytest.approx(read_index, rel=0.1) == pytest.approx(2 * lease, rel=0.2)


def test_a_lease_outlasts_its_leadership_if_the_clock_is_slow():
    reader = Reader(LAB, "read why `S1` answers")
    assert list(reader.view.pending) == ["C1"]
    assert reader.view.at_ms - reader.view.cut_ms["S1", "S2"] == pytest.approx(400, abs=20)
    assert reader.view.servers["S1"].clock_rate == reader.view.config.max_clock_drift == 0.1
    first, *_, last = reader.follow()
    assert first == Mentions("S1 answers C1 … lease … its own clock")
    assert last == Mentions("Linearizable is violated … C1 GET x -> 1 … stale")
    assert latest_answer(reader) == ("C1", "1")
    assert reader.leaders == {"S1": 1, "S3": 2}
    assert reader.values("x") == ["1", "2", "2"]
    reader.play_for(500)
    assert not reader.violated  # Raft has broken no promise


def answers_for_a_lease_of(lease_ms: float) -> list[str]:
    """What a reader works out: the value is old if the lease outlasts the others' 300 ms."""
    return ["1" if lease_ms / rate > 300 else "no answer" for rate in (1, 0.8, 0.5, 0.3, 0.1)]


def test_only_a_very_slow_clock_gives_the_old_value(capsys):
    cluster = cluster_of(LAB, 5)
    answers = [line.split(": ")[1] for line in capsys.readouterr().out.splitlines()]
    assert answers == answers_for_a_lease_of(136) == ["no answer"] * 3 + ["1"] * 2
    write = cluster.recording.operations.query("command == 'SET x 2'")
    assert write["duration_ms"].item() == pytest.approx(300, abs=20)


def test_a_shorter_lease_fails_only_with_the_slowest_clock(capsys):
    names_after(experiment(LAB, 5).replace("=50", "=50, max_clock_drift=0.9"))
    answers = [line.split(": ")[1] for line in capsys.readouterr().out.splitlines()]
    assert answers == answers_for_a_lease_of(79) == ["no answer"] * 4 + ["1"]


@pytest.mark.parametrize("drift, lease_ms", [(0.1, 136), (0.9, 79)])
def test_the_length_of_a_lease(drift: float, lease_ms: int):
    config = PRODUCTION.replace(max_clock_drift=drift)
    assert (config.election_timeout_ms[0], config.heartbeat_ms) == (150, 50)
    assert 2 * config.delay_ms[1] == 40
    state = simulation_of(Cluster(config=config)).world.servers["S1"].node.state
    assert round(state.lease_ms) == lease_ms


def test_a_lease_counts_from_when_the_heartbeat_was_sent():
    cluster = Cluster(config=PRODUCTION.replace(delay_ms=(20, 20)))
    cluster.run_for(1_000)
    *_, lease = (event for event in cluster.trace if isinstance(event, QuorumHeard))
    assert 0 < lease.lease_until_ms - lease.at_ms < 137 - 2 * 20  # less the round trip


def test_a_plain_cluster_has_no_leases():
    with pytest.raises(ConfigError, match="no leases"):
        Cluster().client().run("GET x LEASE")


def test_a_new_leader_that_answers_too_early_misses_a_write():
    assert reads(PLANTED_BUGS["25"].reproduce()) == {"C2": "1"}
    assert judged(PLANTED_BUGS["25"].reproduce()).verdict is Verdict.NOT_LINEARIZABLE


def test_without_sessions_a_repeated_write_undoes_a_later_one():
    for run, expected in zip(names_after(experiment(LAB, 6))["runs"], ("2", "1"), strict=True):
        run.run_for(300)
        server = run.view.servers["S1"]
        commands = [server.log[index].command for index in range(1, server.log.last_index + 1)]
        assert (server.encoded_store["x"], commands.count(Set("x", "1"))) == (expected, 2)
        run.client("C2").get("x")
        assert (judged(run).verdict is Verdict.LINEARIZABLE) == (expected == "2")


def test_the_compared_runs_show_different_stores_after_the_retry():
    reader = Reader(LAB, "the lab shows two runs")
    reader.follow()
    assert reader.values("x") == ["2", "2", "2"]
    reader.click("SelectRun", run=2)
    assert reader.values("x") == ["1", "1", "1"]


def test_the_text_does_not_assign_the_sentences_to_one_run():
    """› stops for both runs, and tells the events of each."""
    assert "sentences describe" not in (LABS / LAB).read_text(encoding="utf-8")


def test_an_answer_from_the_store_contradicts_the_others():
    cluster = cluster_of(LAB, 7)
    culprit = judged(cluster).cannot_follow
    assert culprit
    assert (culprit.client, culprit.value) == ("C3", "0")


def test_the_lab_opens_with_the_stale_read():
    student = Student(experiment(LAB, 7))
    assert student.sentence == Mentions("Client Integrity … C3 … index 6")
    assert student.view.servers["S5"].log[6].command == Set("x", "2")
    assert latest_answer(student) == ("C3", "0")
    assert student.leaders == {"S2": 1, "S5": 2}
    assert student.values("x") == ["2", "0", "2", "2", "2"]


def test_the_lock_has_one_owner_at_a_time(capsys: pytest.CaptureFixture[str]):
    cluster = cluster_of(LAB, 8)
    owners = [it.value for it in cluster.trace if isinstance(it, Completed)]
    assert owners == ["C1"] * 5 + [None, "C2"]
    assert capsys.readouterr().out.count("wait for C1") == 2
