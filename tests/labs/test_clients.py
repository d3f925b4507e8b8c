"""What lab 09 says about its runs."""

import pytest
from helpers.notebooks import cluster_of, experiment, names_after
from helpers.student import Student

from raftcore import Cluster
from raftcore.checks.linearizability import LinearizabilityResult, Verdict, check, history
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.events import Completed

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
    student = Student(experiment(LAB, 2))
    assert student.leaders == {"S2": 1, "S3": 2}
    assert student.values("x") == ["2", "0", "2", "2", "2"]
    student.click("SubmitText", client="C1", text="GET x", through="S2")
    student.play_for(1_000)
    assert list(student.view.pending) == ["C1"]
    student.click("Heal")
    student.play_for(1_000)
    assert student.leaders == {"S3": 2}
    assert latest_answer(student) == ("C1", "2")


def test_only_a_stale_read_is_answered_by_the_old_leader(capsys):
    names_after(experiment(LAB, 3))
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    latency_ms, answer = ({row[0]: row[column] for row in rows} for column in (1, -1))
    assert answer == {"LOG": "nothing", "READ_INDEX": "nothing", "LEASE": "nothing", "STALE": "0"}
    log, read_index, lease, stale = map(int, latency_ms.values())
    assert stale == pytest.approx(lease, rel=0.1)
    assert log == pytest.approx(read_index, rel=0.1) == pytest.approx(2 * lease, rel=0.2)


def test_a_lease_outlasts_its_leadership_if_the_clock_is_slow():
    student = Student(experiment(LAB, 4))
    assert list(student.view.pending) == ["C1"]
    student.play_for(500)
    assert latest_answer(student) == ("C1", "1")
    assert student.leaders == {"S1": 1, "S3": 2}
    assert student.values("x") == ["1", "2", "2"]


def test_only_a_very_slow_clock_gives_the_old_value(capsys):
    cluster_of(LAB, 5)
    assert capsys.readouterr().out.split("\n")[3:5] == ["0.4 no answer", "0.3 1"]


def test_without_sessions_a_repeated_write_undoes_a_later_one():
    for run, expected in zip(names_after(experiment(LAB, 6))["runs"], ("2", "1"), strict=True):
        run.run_for(300)
        server = run.view.servers["S1"]
        commands = [server.log[index].command for index in range(1, server.log.last_index + 1)]
        assert (server.encoded_store["x"], commands.count(Set("x", "1"))) == (expected, 2)
        run.client("C2").get("x")
        assert (judged(run).verdict is Verdict.LINEARIZABLE) == (expected == "2")


def test_the_compared_runs_show_different_stores_after_the_retry():
    student = Student(experiment(LAB, 6))
    student.play_for(400)
    assert student.values("x") == ["2", "2", "2"]
    student.click("SelectRun", run=2)
    assert student.values("x") == ["1", "1", "1"]


def test_an_answer_from_the_store_contradicts_the_others():
    cluster = cluster_of(LAB, 7)
    culprit = judged(cluster).cannot_follow
    assert culprit
    assert (culprit.client, culprit.value) == ("C3", "0")


def test_the_lab_opens_with_the_stale_read():
    student = Student(experiment(LAB, 7))
    assert latest_answer(student) == ("C3", "0")
    assert student.leaders == {"S2": 1, "S5": 2}
    assert student.values("x") == ["2", "0", "2", "2", "2"]


def test_the_lock_has_one_owner_at_a_time(capsys: pytest.CaptureFixture[str]):
    cluster = cluster_of(LAB, 8)
    owners = [it.value for it in cluster.trace if isinstance(it, Completed)]
    assert owners == ["C1"] * 5 + [None, "C2"]
    assert capsys.readouterr().out.count("wait for C1") == 2
