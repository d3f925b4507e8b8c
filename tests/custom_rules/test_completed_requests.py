"""What is added to the requests, snapshots and answers to clients of a rule that follows the paper literally, on states made by hand."""

import pytest
from helpers.node_states import NOW_MS, THREE, follower, leader, leader_state, snapshot
from msgspec.structs import replace

from raftcore.consensus.leader_state import LeaderTransfer
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.custom_rules.completion import complete, complete_requests
from raftcore.custom_rules.inferred_events import reported_state
from raftcore.vocabulary.basic_types import REPLICATE, SNAPSHOT
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.events import PreVoteStarted
from raftcore.vocabulary.messages import (
    AppendEntries,
    ClientReply,
    ClientRequest,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    PreVote,
    TimeoutNow,
)
from raftcore.vocabulary.reasons import Reason

ENTRY = Entry(2, at_ms=1.0)


def sent(me: NodeState, rule: str, message: Message) -> list[Message]:
    """What S3 is sent if this rule sends it the message."""
    me.outbox = [("S3", message)]
    complete_requests(me, rule, 0)
    return [completed for _, completed in me.outbox]


def append(previous: int, entries: int = 0, previous_term: int = 1) -> AppendEntries:
    return AppendEntries(2, "S1", previous, previous_term, (ENTRY,) * entries, 2)


def compacted_leader(next_index: int) -> NodeState:
    """Its log begins after index 2."""
    me = leader()
    me.log, me.snapshot = Log(me.log.entries[2:], 2, 1, THREE), snapshot(2, 1)
    me.progress["S3"] = Progress(next_index)
    return me


def sending_snapshot() -> NodeState:
    me = compacted_leader(1)
    me.progress["S3"].send_snapshot(snapshot(2, 1), NOW_MS - 10)
    return me


# ---- requests


@pytest.mark.parametrize(
    "next_index, message, kind",
    [(3, append(1, 1), InstallSnapshot), (2, append(0), InstallSnapshot), (3, append(0), AppendEntries), (3, append(2, 1), AppendEntries)],
    ids=["compacted entries", "a heartbeat while the next entry is compacted", "a heartbeat while it is not", "later entries"],
)
def test_a_follower_that_needs_compacted_entries_gets_the_snapshot(next_index: int, message: AppendEntries, kind: type) -> None:
    assert list(map(type, sent(compacted_leader(next_index), "start_append_entries", message))) == [kind]


@pytest.mark.parametrize(
    "rule, entries, kinds",
    [("start_heartbeat", 1, [InstallSnapshot]), ("start_append_entries", 0, [InstallSnapshot]), ("start_append_entries", 1, [])],
)
def test_only_a_heartbeat_repeats_the_chunk_of_a_snapshot(rule: str, entries: int, kinds: list[type]) -> None:
    assert list(map(type, sent(sending_snapshot(), rule, append(2, entries)))) == kinds


@pytest.mark.parametrize(
    "next_index, message, names",
    [(4, append(0, 0, 0), (3, 2)), (4, append(2), (2, 1)), (4, append(1, 0, 9), (1, 9)), (9, append(1), (1, 1))],
    ids=["after no entry", "after another entry", "a wrong term", "nextIndex beyond the log"],
)
def test_a_right_heartbeat_names_the_last_entry_sent(next_index: int, message: AppendEntries, names: tuple[int, int]) -> None:
    me = leader()
    me.progress["S3"] = Progress(next_index, match_index=1)
    assert sent(me, "start_heartbeat", message) == [replace(message, prev_log_index=names[0], prev_log_term=names[1], round=3)]


@pytest.mark.parametrize(
    "offered, is_sent", [((3, 0, 3), False), ((2, 0, 3), True), ((3, 2, 3), True)], ids=["repeated", "a later round", "after a refusal"]
)
def test_entries_are_sent_once_in_a_round(offered: tuple[int, int, int], is_sent: bool) -> None:
    me = leader()
    me.progress["S3"] = Progress(2, offered=offered)
    assert bool(sent(me, "start_append_entries", append(1, 2))) is is_sent
    assert me.progress["S3"].offered == ((3, 1, 3) if is_sent else offered)


@pytest.mark.parametrize("message", [replace(append(1, 1), round=2), TimeoutNow(2, "S1", 2, 1), PreVote(3, "S1", 3, 2, asked_ms=5.0)])
def test_what_the_rule_has_filled_in_stays(message: Message) -> None:
    assert sent(leader(), "start_heartbeat", message) == [message]


def test_a_transfer_to_a_follower_that_never_answered_says_so() -> None:
    me = leader()
    leader_state(me).answered.pop("S3", None)
    assert sent(me, "advance_transfer", TimeoutNow(2, "S1")) == [TimeoutNow(2, "S1", 3, 0)]


def test_a_pre_vote_is_reported_for_the_next_term() -> None:
    me = follower()
    me.pre_votes, me.events = {"S1"}, []
    complete(me, "start_pre_vote", (), None, 2, reported_state(me))
    assert me.events == [PreVoteStarted(NOW_MS, "S1", 3)]


# ---- snapshots

INSTALLED = InstallSnapshotReply(2, "S3", 2, 4, True, round=3)


@pytest.mark.parametrize(
    "reply, next_index, counts, ends",
    [
        (INSTALLED, 3, True, True),
        (INSTALLED, 2, True, False),
        (replace(INSTALLED, installed=False), 3, True, False),
        (replace(INSTALLED, term=1), 3, False, False),
        (replace(INSTALLED, reason=Reason.STALE_TERM), 3, False, False),
    ],
    ids=["installed", "the rule left nextIndex", "a chunk", "an earlier term", "an answer to an earlier term"],
)
def test_entries_follow_an_installed_snapshot(reply: InstallSnapshotReply, next_index: int, counts: bool, ends: bool) -> None:
    me = sending_snapshot()
    before, progress = reported_state(me), me.progress["S3"]
    progress.match_index, progress.next_index = 2, next_index
    complete(me, "handle_install_snapshot_reply", (reply,), None, 2, before)
    assert progress.state is (REPLICATE if ends else SNAPSHOT)
    assert (leader_state(me).answered.get("S3", 0), progress.snapshot_ms) == ((3, NOW_MS) if counts else (0, NOW_MS - 10))


def test_the_reply_to_a_chunk_names_its_round() -> None:
    me, request = follower(), InstallSnapshot(2, "S2", 2, 1, THREE, 0, b"data", True, round=3)
    assert complete(me, "answer_install_snapshot", (request,), replace(INSTALLED, round=0), 2, reported_state(me)) == INSTALLED


# ---- clients


def test_a_new_entry_gets_the_session_of_its_request() -> None:
    me = leader()
    me.log.append(Entry(2, Set("x", "1"), "C1", 9))
    complete(me, "answer_client_request", (ClientRequest("C1", 9, Set("x", "1"), 7),), None, 2, reported_state(me))
    assert me.log.entries[-1] == Entry(2, Set("x", "1"), "C1", 9, 7, NOW_MS)


@pytest.mark.parametrize("rule", ["answer_client_request", "answer_read"])
def test_a_refusal_gets_the_reason_that_the_server_has(rule: str) -> None:
    def reason(me: NodeState, ok: bool = False) -> Reason | None:
        return complete(me, rule, (ClientRequest("C1", 1, Get("x")),), ClientReply("C1", 1, "S1", ok), 2, reported_state(me)).reason

    me = leader()
    assert (reason(follower()), reason(follower(), ok=True), reason(me)) == (Reason.NOT_LEADER, None, None)
    leader_state(me).transfer = LeaderTransfer("S2", NOW_MS + 300)
    assert reason(me) is Reason.TRANSFERRING
