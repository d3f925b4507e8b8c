"""The library PySyncObj as a node."""

import os
import random
import subprocess
import sys
import threading
from importlib import import_module

import pytest

from raftcore import Cluster, Config, Role, RuleError
from raftcore.nodes import PySyncObj


def elected(node=PySyncObj, size=3, **options) -> Cluster:
    cluster = Cluster(size=size, node=node, **options)
    cluster.run_until(lambda view: view.leader)
    return cluster


@pytest.mark.parametrize("size", [1, 2, 5])
def test_values_survive_a_crash_of_all_servers(size):
    cluster = elected(size=size)
    assert cluster.client("C1").set("x", "1").ok
    for name in cluster.server_ids:
        cluster.crash(name)
        cluster.restart(name)
    assert cluster.client("C2").get("x").value == "1"
    assert cluster.violations == ()


@pytest.mark.parametrize("leader", ["S1", "S3"])
def test_it_repairs_logs_together_with_the_built_in_raft(leader):
    logs = {"S1": "1 3 3", "S2": "1 2 2 2", "S3": "1 3 3", "S4": "1 2 2 2", "S5": "1"}
    cluster = Cluster(size=5, node=dict.fromkeys(["S1", "S2"], PySyncObj), logs=logs)
    cluster.time_out(leader)
    cluster.run_for(1_000)
    assert cluster.leader == leader
    assert {server.commit_index for server in cluster.view.servers.values()} == {4}
    assert cluster.violations == ()


def test_a_leader_that_is_cut_off_is_a_follower_before_it_is_a_candidate():
    cluster = elected(config=Config(check_quorum=True))
    leader = cluster.leader
    cluster.run_for(500)
    cluster.isolate(leader)
    cluster.run_for(1_000)
    assert cluster.view.servers[leader].role is Role.CANDIDATE
    assert cluster.violations == ()


def test_it_accepts_timeouts_that_the_library_would_refuse():
    config = Config(election_timeout_ms=(100, 100), heartbeat_ms=50)
    assert elected(size=1, config=config).client("C1").set("x", "1").ok


def test_a_command_that_the_library_would_send_in_pieces_is_an_error():
    with pytest.raises(RuleError, match="64 KiB"):
        elected().client("C1").set("x", "1" * 2**16)


def test_the_library_and_the_process_stay_as_they_were():
    module = import_module("pysyncobj.syncobj")
    before = dict(vars(module)), random.getstate(), threading.active_count()
    elected()
    assert (vars(module), random.getstate(), threading.active_count()) == before


@pytest.mark.slow
def test_a_run_repeats_in_processes_with_other_hashes():
    code = (
        "from raftcore import Cluster; from raftcore.nodes import PySyncObj\n"
        "cluster = Cluster(size=5, node=PySyncObj); cluster.client('C1').set('x', '1')\n"
        "print(cluster.trace[:])"
    )
    first, second = (
        subprocess.check_output(
            [sys.executable, "-c", code], env=os.environ | {"PYTHONHASHSEED": seed}
        )
        for seed in "12"
    )
    assert first == second
    assert b"Committed" in first
