"""The lab with limited bandwidth: its checks, its controls, other Rafts and client programs."""

import pytest
from helpers.needs import needs_pysyncobj
from helpers.opaque_raft import OpaqueRaft

from raftcore import Cluster, Config, ProgramClient
from raftcore.fuzz import hunt
from raftcore.nodes import Node, PySyncObj
from widgets.play.frame import Frame
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.run_checker import RunChecker
from widgets.views.checks.checks_panel import ChecksPanel


@pytest.mark.parametrize("mbps", [0, 10])
def test_the_checks_panel_shows_that_liveness_is_skipped(mbps: float):
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=mbps)
    report = RunChecker(cluster).report_at(len(cluster.trace), paused=True)
    rows = ChecksPanel().view_state(Frame(view=cluster.view, check_report=report))["invariants"]
    states = [row["state"] for row in rows if "bandwidth_mbps" in row["about"]]
    assert states == (["skipped"] if mbps else [])


@pytest.mark.parametrize("mbps", [0, 10])
def test_a_hunt_says_why_liveness_is_not_checked(mbps: float):
    lines: list[str] = []
    hunt(config=Config(bandwidth_mbps=mbps), size=3, seeds=1, cores=1, on_progress=lines.append)
    assert ("bandwidth_mbps" in lines[-1]) == bool(mbps)


async def write_large_values(client: ProgramClient) -> None:
    while True:
        await client.set(client.id, "x" * 1_000)


@pytest.mark.parametrize("node", [None, OpaqueRaft, pytest.param(PySyncObj, marks=needs_pysyncobj)])
def test_any_raft_answers_programs_within_the_limit(node: type[Node] | None):
    with Cluster(size=3, seed=1, node=node, bandwidth_mbps=0.4, delay_ms=(1, 2)) as cluster:
        cluster.start_workload(workload=write_large_values, clients=2)
        cluster.run_for(2_000)
        # Two seconds carry 100 kB, and each value goes to two followers.
        assert 0 < cluster.totals.answered <= 50
        assert not cluster.violations
        with cluster.fork() as fork:
            assert list(fork.trace) == list(cluster.trace)


@pytest.mark.parametrize(
    "command",
    [
        {"type": "Crash", "server": "S1"},
        {"type": "SetConfig", "loss": 0.5},
        {"type": "SetLink", "source": "S1", "target": "S2", "delay_ms": [50, 50]},
    ],
)
def test_undo_restores_the_queues(command: dict[str, object]):
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=0.001)
    cluster.time_out("S1")
    cluster.run_for(10)
    untouched = cluster.fork()
    player = Player(cluster)
    handle_command(player, command)
    assert cluster.scenario != untouched.scenario
    player.undo_now()
    player.close()
    for run in (cluster, untouched):
        run.run_for(1_000)
    assert list(cluster.trace) == list(untouched.trace)
