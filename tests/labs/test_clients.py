"""What lab 09 says about its runs."""

import pytest
from helpers.notebooks import cluster_of, experiment, names_after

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


def judged(cluster: Cluster) -> LinearizabilityResult:
    return check(history(cluster))


def test_two_reads_during_a_write_may_differ():
    cluster = cluster_of(LAB, 1)
    assert reads(cluster) == {"C2": "1", "C3": "2"}
    assert judged(cluster).verdict is Verdict.LINEARIZABLE


def test_the_old_leader_answers_only_after_the_heal():
    cluster = cluster_of(LAB, 2)
    assert [server.id for server in cluster.view.leaders] == ["S2", "S3"]
    cluster.submit("GET x", client="C1", through="S2")
    cluster.run_for(1_000)
    assert reads(cluster) == {}
    cluster.heal()
    cluster.run_for(1_000)
    assert reads(cluster) == {"C1": "2"}


def test_only_a_stale_read_is_answered_by_the_old_leader(capsys):
    names_after(experiment(LAB, 3))
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    latency_ms, answer = ({row[0]: row[column] for row in rows} for column in (1, -1))
    assert answer == {"LOG": "nothing", "READ_INDEX": "nothing", "LEASE": "nothing", "STALE": "0"}
    log, read_index, lease, stale = map(int, latency_ms.values())
    assert stale == pytest.approx(lease, rel=0.1)
    assert log == pytest.approx(read_index, rel=0.1) == pytest.approx(2 * lease, rel=0.2)


def test_a_lease_outlasts_its_leadership_if_the_clock_is_slow(capsys):
    cluster = cluster_of(LAB, 4)
    cluster.run_for(100)
    assert reads(cluster) == {"C1": "1"}
    assert (cluster.leader != "S1", cluster.violations) == (True, ())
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


def test_an_answer_from_the_store_contradicts_the_others():
    cluster = cluster_of(LAB, 7)
    culprit = judged(cluster).cannot_follow
    assert culprit
    assert (culprit.client, culprit.value) == ("C3", "0")


def test_the_lock_has_one_owner_at_a_time(capsys: pytest.CaptureFixture[str]):
    cluster = cluster_of(LAB, 8)
    owners = [it.value for it in cluster.trace if isinstance(it, Completed)]
    assert owners == ["C1"] * 5 + [None, "C2"]
    assert capsys.readouterr().out.count("wait for C1") == 2
