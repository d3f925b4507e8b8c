"""The library PySyncObj as a node."""

import os
import random
import subprocess
import sys
import threading
from importlib import import_module

import pytest
from helpers.needs import needs_pysyncobj
from helpers.paths import ROOT
from solutions.plain_raft import PlainRaft

from raftcore import FIGURE_2, Cluster, Config, Role, RuleError
from raftcore.cluster.control.scripting import run_until_view
from raftcore.nodes import PySyncObj, pysyncobj

pytestmark = needs_pysyncobj


def elected(node=PySyncObj, size=3, **options) -> Cluster:
    cluster = Cluster(size=size, node=node, **options)
    cluster.run_until(lambda cluster: cluster.leader)
    return cluster


@pytest.mark.parametrize("size", [1, 2, 5])
def test_values_survive_a_crash_of_all_servers(size):
    cluster = elected(size=size)
    assert cluster.client("C1").set("x", 1)
    for name in cluster.server_ids:
        cluster.crash(name)
        cluster.restart(name)
    assert cluster.client("C2").get("x") == 1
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


def test_it_repairs_the_log_of_a_node_that_refuses_without_a_hint():
    logs = {"S1": "1 3 3", "S2": "1 2"}
    cluster = Cluster(size=2, node={"S1": PySyncObj, "S2": PlainRaft}, logs=logs)
    cluster.time_out("S1")
    cluster.run_for(1_000)
    assert cluster.view.servers["S2"].commit_index == 4


def test_a_leader_that_is_cut_off_is_a_follower_before_it_is_a_candidate():
    cluster = elected(config=Config(check_quorum=True, pre_vote=True, leader_guard=True))
    leader = cluster.leader
    cluster.run_for(500)
    cluster.isolate(leader)
    cluster.run_for(1_000)
    assert cluster.view.servers[leader].role is Role.CANDIDATE
    assert cluster.violations == ()


def test_it_accepts_timeouts_that_the_library_would_refuse():
    config = Config(election_timeout_ms=(100, 100), heartbeat_ms=50)
    assert elected(size=1, config=config).client("C1").set("x", 1)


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
        "cluster = Cluster(size=5, node=PySyncObj); cluster.client('C1').set('x', 1)\n"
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


# ---- the library's documented faults; the built-in Raft withstands each

BOTH = pytest.mark.parametrize("node", [PySyncObj, None])
CALM = Config(election_timeout_ms=(1_000, 1_200), delay_ms=(1, 1), check_quorum=True)


def violated(cluster: Cluster) -> set[str]:
    return {violation.property for violation in cluster.violations}


def elect(cluster: Cluster, server: str) -> None:
    cluster.time_out(server)
    cluster.run_for(120)


def hold_next(cluster: Cluster, *link: str) -> int:
    def on_link(view):
        return [
            message.id
            for message in view.messages.values()
            if (message.source, message.target) == link
        ]

    run_until_view(cluster, on_link)
    [number] = on_link(cluster.view)
    cluster.hold_message(number)
    return number


@BOTH
def test_a_repeated_vote_makes_two_leaders_in_one_term(node):
    cluster = Cluster(size=5, node=node, config=FIGURE_2)
    cluster.partition(["S1", "S2"], ["S3", "S4", "S5"])
    cluster.set_link("S2", "S1", duplication=1)
    cluster.time_out("S1")
    cluster.time_out("S3")
    cluster.run_for(100)
    expected = {"Count Each Vote Once", "Elected by Majority", "Election Safety"}
    assert violated(cluster) == (expected if node else set())


@BOTH
def test_a_heartbeat_that_was_overtaken_deletes_a_committed_write(node):
    cluster = Cluster(size=3, node=node, config=CALM)
    elect(cluster, "S1")
    cluster.isolate("S3")
    heartbeat = hold_next(cluster, "S1", "S2")
    assert cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    cluster.run_for(10)
    cluster.release_message(heartbeat)
    cluster.run_for(10)
    cluster.heal()
    elect(cluster, "S2")
    assert cluster.client("C2").get("x") == (None if node else 1)
    assert [found.property for found in cluster.violations[:1]] == [
        "Delete Only on Conflict"
    ] * bool(node)


@BOTH
def test_a_reply_of_an_earlier_term_commits_an_entry_without_a_majority(node):
    logs = dict.fromkeys(["S1", "S2"], "1 1 1 1") | dict.fromkeys(["S3", "S4", "S5"], "1")
    cluster = Cluster(size=5, node=node, config=CALM, logs=logs)
    cluster.time_out("S1")
    cluster.run_until_elected()
    reply = hold_next(cluster, "S2", "S1")  # S2 has index 5, and sends S1 nothing after this
    cluster.partition(["S1"], ["S2"])
    elect(cluster, "S3")
    cluster.partition(["S2"])
    cluster.run_for(300)  # S3 cuts the log of S1 back to index 2
    elect(cluster, "S1")
    cluster.partition(["S1", "S2", "S4"])
    cluster.set_link("S1", "S2", up=False)
    cluster.release_message(reply)
    cluster.submit("set x 1", through="S1")
    cluster.run_for(120)
    cluster.partition(["S1", "S4"])
    elect(cluster, "S3")
    expected = {"Match Only What Is Acknowledged", "Leader Completeness"}
    assert expected <= violated(cluster) if node else not violated(cluster)


@pytest.mark.slow
@BOTH
def test_a_log_is_not_repaired_if_replies_take_longer_than_a_heartbeat_interval(node):
    logs = dict.fromkeys(["S1", "S2"], "1" + " 3" * 30) | {"S3": "1" + " 2" * 20}
    cluster = Cluster(3, config=Config(heartbeat_ms=20, delay_ms=(1, 30)), logs=logs, node=node)
    cluster.time_out("S1")
    cluster.run_for(10_000)
    assert cluster.view.servers["S3"].commit_index == (0 if node else 32)
    assert cluster.violations == ()


@pytest.mark.parametrize("version", [None, "0.3.12"])
def test_without_the_right_version_a_cluster_says_what_to_install(monkeypatch, version):
    assert not PySyncObj.why_missing
    if version:
        monkeypatch.setattr("pysyncobj.version.VERSION", version)
    else:
        monkeypatch.setitem(sys.modules, "pysyncobj", None)
    pysyncobj._library.cache_clear()
    wanted = f"pysyncobj=={pysyncobj.VERSION}"

    with pytest.raises(RuleError, match=f"pip install {wanted}"):
        Cluster(node=PySyncObj)
    assert f'pysyncobj = ["{wanted}"]' in (ROOT / "pyproject.toml").read_text(encoding="utf-8")
