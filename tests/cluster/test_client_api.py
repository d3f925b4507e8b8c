"""Clients without a name, answers as conditions, and a compare-and-set that expects absence."""

from pathlib import Path

import pytest
from helpers.needs import needs_pysyncobj

from raftcore import Cluster, Recording, Scenario
from raftcore.checks.linearizability import Verdict, check, history
from raftcore.nodes import Node, PySyncObj
from raftcore.vocabulary.commands import Cas, Set
from raftcore.vocabulary.errors import RaftLabError, UnknownOutcomeError


def test_the_default_client_is_c1():
    cluster = Cluster(size=3)
    cluster.submit("SET x 1")
    cluster.submit(Set("y", "2"), through="S2")
    cluster.submit(command="SET z 3")
    assert cluster.client().get("x").value == "1"
    assert {answer.client for answer in cluster.view.completed} == {"C1"}
    assert cluster.servers[cluster.leader].kv_store == {"x": "1", "y": "2", "z": "3"}


@pytest.mark.parametrize(
    "mistake, choices",
    [
        (lambda cluster: cluster.submit("C1"), "SET x 1, GET x"),
        (lambda cluster: cluster.submit(Set("x", "1"), "C1"), "C1, C2"),
        (lambda cluster: cluster.servers["S4"], "S1, S2, S3"),
    ],
)
def test_a_mistake_names_the_choices_and_changes_nothing(mistake, choices: str):
    cluster = Cluster(size=3)
    with pytest.raises(RaftLabError, match=choices):
        mistake(cluster)
    assert cluster.scenario.actions == ()


@pytest.mark.parametrize("node", [None, pytest.param(PySyncObj, marks=needs_pysyncobj)])
def test_only_one_client_gets_a_lock(node: type[Node] | None):
    cluster = Cluster(size=3, node=node)
    assert [name for name in ("C1", "C2") if cluster.client(name).cas("lock", None, name)] == ["C1"]
    assert cluster.client().set("lock", "")
    assert not cluster.client().cas("lock", None, "C1"), "an empty value is not absent"
    assert cluster.violations == ()
    assert check(history(cluster)).verdict is Verdict.LINEARIZABLE


def test_an_unknown_outcome_is_neither_true_nor_false():
    cluster = Cluster(size=1)
    cluster.crash("S1")
    answer = cluster.client().cas("lock", None, "C1")
    with pytest.raises(UnknownOutcomeError, match=r"\.ok"):
        bool(answer)


@pytest.mark.parametrize("expected", [None, "", "ABSENT"])
def test_files_and_links_keep_what_is_expected(expected: str | None, tmp_path: Path):
    cluster = Cluster(size=3)
    cluster.client().cas("x", expected, "1")
    cluster.recording.save(tmp_path / "run.parquet")
    linked = Cluster.from_url(cluster.to_url("https://example.org/"))
    for run in (Recording.load(tmp_path / "run.parquet"), linked):
        assert run.view.completed[-1].command == Cas("x", expected, "1")
    assert Scenario.from_json(cluster.scenario.to_json()) == cluster.scenario


def test_a_submitted_command_is_true_only_if_it_succeeded():
    cluster = Cluster(size=3)
    first, second = (cluster.submit("CAS lock ABSENT mine") for _ in range(2))
    with pytest.raises(UnknownOutcomeError):
        bool(first)
    cluster.run_for(2_000)
    assert first
    assert not second
