"""A live server ignores messages that no server can have sent."""

import pytest

from raftcore.consensus.node_io import DeadlineReached, Saved
from raftcore.consensus.rule_table import Rules
from raftcore.live.guarded_server import GuardedNode
from raftcore.statemachine.state_machine import StateMachine
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVoteReply,
    Rpc,
)
from raftcore.vocabulary.persistent_state import HardState

BOTH = Configuration(("S1", "S2"))
DATA = StateMachine(1_000).snapshot_data()


def leader() -> GuardedNode:
    """S1 leads term 1, and has committed one entry."""
    config = Config(check_quorum=True, leader_guard=True)
    node = GuardedNode("S1", BOTH, config, lambda: 0.5, Rules(), HardState(0, None))
    node.start(0.0)
    for stimulus in (
        DeadlineReached(),
        RequestVoteReply(1, "S2", True),
        Saved(),
        AppendEntriesReply(1, "S2", True, 1),
    ):
        node.step(stimulus, 1_000.0)
    assert node.state.commit_index == 1
    return node


@pytest.mark.parametrize(
    "message, why",
    [
        (AppendEntriesReply(1, "S2", True, 2), "never sent"),
        (InstallSnapshotReply(1, "S2", 2, 0, True), "never sent"),
        (AppendEntries(2, "S2", -5, 0, (Entry(2),), 0), "negative or too large"),
        (RequestVoteReply(2**64 - 1, "S2", False), "negative or too large"),
        (RequestVoteReply(2**62, "S2", False), "too far ahead"),
        (AppendEntries(2, "S2", 1, 1, (Entry(3),), 0), "not in order"),
        (AppendEntries(2, "S2", 0, 0, (Entry(2),), 0), "replace a committed entry"),
        (AppendEntries(2, "S2", 1, 1, (Entry(2, Configuration()),), 0), "without voters"),
        (InstallSnapshot(2, "S2", 5, 2, Configuration(), 0, DATA, True), "without voters"),
        (InstallSnapshot(2, "S2", 5, 3, BOTH, 0, DATA, True), "later term"),
        (InstallSnapshot(2, "S2", 5, 2, BOTH, 0, b"noise", True), "not a store"),
    ],
)
def test_an_impossible_message_changes_nothing_and_is_logged_once(
    message: Rpc, why: str, caplog: pytest.LogCaptureFixture
):
    node = leader()
    for _ in range(2):
        ready = node.step(message, 1_000.0)
        assert not any((ready.save, ready.send, ready.events))
    [logged] = caplog.messages
    assert why in logged


def test_a_snapshot_is_judged_as_a_whole():
    node = leader()
    node.step(InstallSnapshot(2, "S2", 5, 2, BOTH, 0, DATA[:1], False), 1_000.0)
    assert not node.step(InstallSnapshot(2, "S2", 5, 2, BOTH, 1, DATA, True), 1_000.0).install
    assert node.step(InstallSnapshot(2, "S2", 5, 2, BOTH, 1, DATA[1:], True), 1_000.0).install
