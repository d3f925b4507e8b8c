"""The model solution in Go passes the tests, and plays in the lab."""

import pytest
from helpers.go_raft import build_go_raft
from helpers.needs import needs_go

from raftcore import Cluster
from raftcore.conformance import check_node
from raftcore.nodes import Program
from widgets import to_html

pytestmark = [pytest.mark.slow, needs_go]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Program:
    return build_go_raft(tmp_path_factory.mktemp("go"))


def test_it_passes_every_scenario(program: Program):
    results = check_node(program, runs=5, cores=1, on_progress=lambda _: None)
    assert len(results) > 30
    assert [(result.name, result.sentence) for result in results if not result.passed] == []


def test_its_run_can_be_forked_and_exported(program: Program, tmp_path):
    with Cluster(size=3, node=program) as cluster:
        cluster.client("C1").set("x", 1)
        leader, moment_ms = cluster.leader, cluster.now_ms
        cluster.run_for(10)
        cluster.crash(leader)
        cluster.run_for(1_000)
        with cluster.fork(at_ms=moment_ms) as fork:
            fork.run_for(1_000)
            assert fork.leader == leader != cluster.leader
    to_html(cluster, tmp_path / "run.html")
    assert (tmp_path / "run.html").stat().st_size
