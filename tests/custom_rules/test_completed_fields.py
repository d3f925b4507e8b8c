"""The fields and events that are filled in for a custom rule, and those that are left alone, on states made by hand."""

import pytest
from helpers.node_states import NOW_MS, THREE, follower, leader, leader_state, snapshot
from msgspec.structs import replace

from raftcore.consensus.leader_state import ConfChange, LeaderTransfer
from raftcore.consensus.log import Log
from raftcore.consensus.state import NodeState
from raftcore.custom_rules.completion import complete, complete_requests
from raftcore.custom_rules.inferred_events import emit_inferred_events, reported_state
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import MembershipChangeEnded, SnapshotInstalled, TransferEnded, VoteGranted
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    InstallSnapshotReply,
    Message,
    PreVote,
    TimeoutNow,
)

NEW = Entry(2, Set("x", "new"))


def sent(me: NodeState, rule: str, message: Message) -> list[Message]:
    """What S2 is sent if this rule sends it the message."""
    me.outbox = [("S2", message)]
    complete_requests(me, rule, 0)
    return [completed for _, completed in me.outbox]


def sent_entries(me: NodeState, previous: int, *entries: Entry) -> list[Entry]:
    requests = sent(me, "start_append_entries", AppendEntries(2, "S1", previous, me.log.term_at(previous), entries, 2))
    return [entry for request in requests for entry in request.entries]


# ---- entries


def test_the_first_entry_of_a_log_gets_its_time() -> None:
    me = leader()
    me.log, before = Log(configuration=THREE), reported_state(me)
    me.log.append(NEW)
    complete(me, "start_leading", (), None, 0, before)
    assert me.log.entries == [replace(NEW, at_ms=NOW_MS)]


def test_a_new_entry_is_sent_as_it_was_completed_in_the_log() -> None:
    me = leader()
    me.log.append(replace(NEW, at_ms=NOW_MS, session_id=1))
    assert sent_entries(me, 1, *me.log.after(1, 2), NEW) == me.log.entries[1:]


@pytest.mark.parametrize("entries", [[], [Entry(2, at_ms=NOW_MS)]], ids=["an empty log", "another last entry"])
def test_an_entry_that_is_not_the_last_of_the_log_is_sent_unchanged(entries: list[Entry]) -> None:
    me = leader()
    me.log = Log(entries, configuration=THREE)
    assert sent_entries(me, 0, NEW) == [NEW]


def test_entries_that_were_sent_one_by_one_are_not_repeated_in_the_same_round() -> None:
    me = leader()
    first, second, _ = me.log.entries
    assert sent_entries(me, 0, first) == [first]
    assert sent_entries(me, 1, second) == [second]
    assert sent_entries(me, 0, first, second) == []


# ---- pre-votes


def test_a_pre_vote_says_when_it_was_asked() -> None:
    assert sent(follower(), "start_pre_vote", PreVote(3, "S1", 3, 2)) == [PreVote(3, "S1", 3, 2, asked_ms=NOW_MS)]


def test_a_server_that_asks_for_pre_votes_knows_no_leader() -> None:
    me = follower()
    me.leader_id = "S2"
    before, me.pre_votes = reported_state(me), {"S1"}
    complete(me, "start_pre_vote", (), None, me.commit_index, before)
    assert me.leader_id is None


def test_a_pre_vote_may_stay_unanswered() -> None:
    me = follower()
    assert complete(me, "answer_pre_vote", (PreVote(3, "S2", 3, 2, NOW_MS),), None, me.commit_index, reported_state(me)) is None


# ---- heartbeat rounds


def test_timeout_now_names_the_rounds_and_voids_the_lease() -> None:
    me = leader()
    assert sent(me, "start_heartbeat", TimeoutNow(2, "S1")) == [TimeoutNow(2, "S1", round=3, answered=2)]
    assert leader_state(me).transferred


@pytest.mark.parametrize("known_leader, first_round", [("S2", 4), (None, 7)])
def test_only_a_new_leader_has_a_new_first_round(known_leader: str | None, first_round: int) -> None:
    me = follower()
    me.leader_id, me.first_round = known_leader, 4
    before, me.leader_id = reported_state(me), "S2"
    heartbeat = AppendEntries(2, "S2", 3, 2, (), 2, round=7)
    complete(me, "answer_append_entries", (heartbeat,), AppendEntriesReply(2, "S1", True), me.commit_index, before)
    assert me.first_round == first_round


def test_a_snapshot_reply_without_a_round_confirms_none() -> None:
    me = leader()
    complete(me, "handle_install_snapshot_reply", (InstallSnapshotReply(2, "S3", 2, 0, False),), None, me.commit_index, reported_state(me))
    assert leader_state(me).answered["S3"] == 0


# ---- events


@pytest.mark.parametrize("index, term, kept", [(2, 1, True), (3, 2, False)])
def test_an_installed_snapshot_keeps_entries_only_if_some_follow_it(index: int, term: int, kept: bool) -> None:
    me = follower()
    before = reported_state(me)
    me.snapshot = me.installed_snapshot = snapshot(index, term)
    emit_inferred_events(me, before, 0)
    assert me.events == [SnapshotInstalled(NOW_MS, "S1", index, term, kept, b"data")]


def test_an_earlier_snapshot_is_not_reported_again() -> None:
    me = follower()
    me.snapshot = snapshot(2, 1)
    before, me.voted_for = reported_state(me), "S2"
    emit_inferred_events(me, before, 0)
    assert me.events == [VoteGranted(NOW_MS, "S1", "S2", 2)]


def test_assigning_none_ends_a_membership_change() -> None:
    me = leader()
    leader_state(me).change = ConfChange(THREE, 3, NOW_MS)
    before, leader_state(me).change = reported_state(me), None
    emit_inferred_events(me, before, 0)
    assert me.events == [MembershipChangeEnded(NOW_MS, "S1", "")]


def test_assigning_none_ends_a_transfer() -> None:
    me = leader()
    leader_state(me).transfer = LeaderTransfer("S2", NOW_MS + 100)
    before, leader_state(me).transfer = reported_state(me), None
    emit_inferred_events(me, before, 0)
    assert me.events == [TransferEnded(NOW_MS, "S1", "S2", done=False)]
