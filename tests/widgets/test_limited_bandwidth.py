"""The lab with limited bandwidth: its checks, its controls, other Rafts and client programs."""

import pytest
from helpers.needs import needs_pysyncobj
from helpers.opaque_raft import OpaqueRaft

from raftcore import Cluster, Config, ProgramClient
from raftcore.fuzz import hunt
from raftcore.narration import narrate
from raftcore.nodes import Node, PySyncObj
from raftcore.texts.messages import message_text
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Message
from widgets.play.frame import Frame
from widgets.play.player import Player
from widgets.play.player_commands import handle_command
from widgets.play.run_checker import RunChecker
from widgets.views.checks.checks_panel import ChecksPanel
from widgets.views.event_feed.line_kinds import HEARTBEATS, LineKinds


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


BARE_HEARTBEAT = AppendEntries(2, "S1", 0, 0, (), 0)
BARE_REPLY = AppendEntriesReply(2, "S2", True, 0)


@pytest.mark.parametrize("message", [BARE_HEARTBEAT, BARE_REPLY])
def test_a_bare_heartbeat_and_its_reply_report_no_index(message: Message):
    assert "0" not in message_text(message)


@pytest.mark.parametrize(
    "messages",
    [
        (BARE_HEARTBEAT, AppendEntries(2, "S1", 5, 2, (), 4)),
        (BARE_REPLY, AppendEntriesReply(2, "S2", True, 5)),
    ],
)
def test_the_feed_recognises_repeats_of_alternating_heartbeats(messages: tuple[Message, ...]):
    line_kinds = LineKinds()
    kinds = [line_kinds.of(MessageSent(0, 1, "S1", "S2", message, 9)) for message in messages * 2]
    assert [kind == HEARTBEATS for kind in kinds] == [False, False, True, True]


def test_the_narration_promises_no_entry_when_the_leader_probes_without_one():
    cluster = Cluster(size=3, seed=1, bandwidth_mbps=1)
    leader = cluster.run_until_elected()
    cluster.client().set("x", 1)
    follower, successor = cluster.followers
    cluster.crash(follower)
    cluster.client().set("x", "v" * 10_000)
    cluster.crash(leader)
    cluster.restart(follower)
    cluster.time_out(successor)
    start = len(cluster.trace)
    cluster.run_for(500)
    sentences = [
        narrate(cluster.trace, position + 1).text
        for position, event in enumerate(cluster.trace)
        if position >= start
        and type(event) is MessageSent
        and type(event.message) is AppendEntries
        and not event.message.entries
    ]
    assert any("refusal" in sentence for sentence in sentences)
    assert not any("sends entry" in sentence for sentence in sentences)
