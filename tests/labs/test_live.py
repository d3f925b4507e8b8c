"""What lab 13 says about real servers. Only lower bounds on their times can be asserted."""

import ast
import asyncio
import os
import re
from collections.abc import Iterator
from typing import Any

import pytest
from helpers.mentions import Mentions
from helpers.notebooks import code_cells
from helpers.waiting import wait_until

from raftcore import PRODUCTION, Cluster
from raftcore.narration import narrate
from widgets.jupyter.dock_pane import dock_pane
from widgets.play.player_commands import handle_command

CELLS = code_cells("13_live.ipynb")


def run_cell_with(text: str, names: dict[str, Any]) -> None:
    """Runs the cell that contains this text. As in Jupyter, it may use `await`."""
    (cell,) = (code for code in CELLS if text in code)
    coroutine = eval(compile(cell, "cell", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), names)
    if coroutine:
        asyncio.run(coroutine)


@pytest.fixture
def names() -> Iterator[dict[str, Any]]:
    if os.name != "posix":
        pytest.skip("needs Linux or macOS, for real servers")
    names: dict[str, Any] = {}
    run_cell_with("LiveCluster(", names)
    yield names
    run_cell_with("lab.close()", names)
    dock_pane.close()


@pytest.mark.slow
@pytest.mark.real_time
def test_stepping_back_reaches_the_crash_and_the_servers_go_on_meanwhile(names):
    cluster, player = names["cluster"], names["lab"]._player
    wait_until(lambda: player.playhead.view.leader)
    first = player.playhead.view.leader
    handle_command(player, {"type": "Crash", "server": first})
    wait_until(lambda: player.playhead.view.leader not in (None, first))

    crash_ms = cluster.recording.faults["from_ms"].iloc[0]
    while player.playhead.shown_ms > crash_ms:
        handle_command(player, {"type": "PreviousNotable"})

    assert player.playhead.shown_ms == crash_ms
    while not any(server.id != first for server in player.playhead.view.leaders):
        handle_command(player, {"type": "NextNotable"})
    moment = player.playhead.moments[0]
    assert narrate(moment.branch.run.trace, moment.position).text == Mentions("leads term")
    events = len(cluster.recording.trace)
    wait_until(lambda: len(cluster.recording.trace) > events)


@pytest.mark.slow
@pytest.mark.real_time
def test_what_clients_see_of_crashes_and_of_a_slow_link(names, capsys):
    cluster = names["cluster"]
    run_cell_with("cluster.kill()", names)
    assert names["value"] == "safe"

    run_cell_with("def timed_write", names)
    causes = list(cluster.recording.outages["cause"])
    assert causes[0] == "start"
    assert len(causes) > len(re.findall("without S", capsys.readouterr().out)) == 5

    run_cell_with("cluster.pause(", names)
    assert names["latency_ms"] >= 30
    assert cluster.violations == ()


@pytest.mark.slow
@pytest.mark.real_time
def test_the_cells_name_real_processes_and_none_outlives_the_last_cell(names, capsys):
    first_cluster = names["cluster"]
    process_ids = [*first_cluster.process_ids.values()]
    run_cell_with("cluster.kill()", names)
    assert "after the kill: {}" in capsys.readouterr().out
    process_ids += first_cluster.process_ids.values()
    run_cell_with("LiveCluster(", names)
    process_ids += names["cluster"].process_ids.values()
    assert list(map(exists, process_ids)) == [False] * 6 + [True] * 3
    capsys.readouterr()
    run_cell_with("lab.close()", names)
    assert capsys.readouterr().out == "processes: {}\n"
    assert not any(map(exists, process_ids))


def exists(process_id: int) -> bool:
    try:
        os.getpgid(process_id)
    except ProcessLookupError:
        return False
    return True


@pytest.mark.parametrize("seed", range(10))
def test_slow_links_leave_no_leader_until_they_are_healed(seed):
    """Part 5 in a simulation, whose times do not depend on the machine."""
    cluster = Cluster(3, seed, PRODUCTION.replace(delay_ms=(0.1, 1)))
    cluster.client("C1").set("x", 2)
    cluster.run_for(37 * seed)
    for server in cluster.server_ids:
        cluster.set_link(server, delay_ms=200)
    leaders = []
    for _ in range(10):
        cluster.run_for(300)
        leaders.append(cluster.leader)

    assert leaders[1:] == [None] * 9
    assert len(cluster.recording.pre_votes) > 10
    cluster.heal()
    assert cluster.client("C1").get("x") == 2
