"""Campaigns that compare the built-in Raft with others."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest
from helpers.needs import needs_pysyncobj
from helpers.paths import PLAIN_RAFT_PROGRAM
from solutions.plain_raft import PlainRaft

from raftcore import Cluster, ConfigError
from raftcore.nodes import Program, PySyncObj
from raftcore.study import LocalProcesses, campaign, grid, under_load
from raftcore.study.raft_paper import crash_leader, repair_logs
from raftcore.study.refloated import elect_leader
from raftcore.study.source_hashes import hash_sources

quiet_campaign = partial(campaign, on_progress=lambda _progress: None)
short_load = partial(under_load, size=3, run_ms=200)


def which_raft(cluster: Cluster) -> dict[str, str]:
    return {"ran": cluster.view.servers["S1"].node}


@pytest.mark.parametrize("run", [short_load, crash_leader, elect_leader, repair_logs])
def test_each_ready_made_run_takes_a_node(run):
    cluster = run(1, node=PlainRaft)
    assert cluster.now_ms > 0
    assert "PlainRaft" in cluster.scenario.to_json()


@pytest.mark.slow
@needs_pysyncobj
def test_classes_programs_and_the_built_in_raft_run_in_workers_and_are_continued(tmp_path):
    program = Program(PLAIN_RAFT_PROGRAM)
    points = grid(node=[None, PySyncObj, program], size=[1])
    with LocalProcesses(2) as workers:
        run = partial(quiet_campaign, short_load, which_raft, parameters=points, executor=workers)
        run(seeds=1, path=tmp_path / "runs")
        table = run(seeds=2, path=tmp_path / "runs")
    assert table["failure"].isna().all()
    assert list(zip(table["node"], table["ran"], table["seed"], strict=True)) == [
        (*names, seed)
        for names in [("built-in", ""), ("PySyncObj",) * 2, (program.title,) * 2]
        for seed in (0, 1)
    ]


@pytest.mark.parametrize("nodes", [lambda node: [node], lambda node: {"mixed": {"S1": node}}])
def test_a_changed_method_of_a_node_is_noticed(nodes):
    def one(self, name):
        return 1

    def other(self, name):
        return 2

    first, same, changed = (
        hash_sources(
            print, [print], grid(node=nodes(type("Mine", (PlainRaft,), {"on_timer": method})))
        )
        for method in (one, one, other)
    )
    assert first == same != changed


def test_two_nodes_of_one_name_need_names():
    twins = [type("Mine", (PlainRaft,), {}) for _ in range(2)]
    with pytest.raises(ConfigError, match="same point twice"):
        quiet_campaign(short_load, which_raft, parameters=grid(node=twins))


@pytest.mark.parametrize("fails", [False, True])
def test_a_cluster_is_closed_also_if_its_run_fails(fails, monkeypatch):
    def run(seed):
        cluster = Cluster(size=1, seed=seed, node=PlainRaft)
        if fails and seed:
            raise ValueError
        return cluster

    closed = []
    monkeypatch.setattr(Cluster, "close", lambda cluster: closed.append(cluster.scenario.seed))
    with ThreadPoolExecutor(1) as thread:
        quiet_campaign(run, which_raft, seeds=2, executor=thread)
    assert sorted(closed) == [0, 1]
