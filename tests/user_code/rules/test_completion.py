"""What is added to a rule that follows Figure 2 literally: each condition on a state
made by hand.
"""

from collections import deque
from collections.abc import Callable

import pytest
from helpers.node_states import NOW_MS, THREE, follower, leader, leader_state, snapshot
from msgspec.structs import replace

from raftcore.consensus.leader_state import ConfChange, LeaderTransfer
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.user_code.rules.completion import complete
from raftcore.user_code.rules.inferred_events import emit_inferred_events, reported_state
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, PROBE, REPLICATE, SNAPSHOT
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.events import (
    Event,
    LeaderRecognized,
    MembershipChangeEnded,
    ProgressChanged,
    RoleChanged,
    SnapshotInstalled,
    SnapshotTaken,
    TransferEnded,
    VoteCounted,
    VoteGranted,
)
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason

Write = Callable[[NodeState], object]


def put(**values: object) -> Write:
    return lambda me: [setattr(me, name, value) for name, value in values.items()]


# ---- AppendEntries, receiver

REQUEST = AppendEntries(2, "S2", 1, 1, (Entry(1),), 4, round=7)


@pytest.mark.parametrize(
    "leader_id, heard_ms, round_, heard",
    [
        ("S2", NOW_MS - 10, 7, (NOW_MS, 7, set())),
        ("S2", NOW_MS - 10, 3, (NOW_MS, 5, set())),
        ("S2", NOW_MS, 7, (NOW_MS, 5, {"S1"})),
        ("S3", NOW_MS - 10, 7, (NOW_MS - 10, 5, {"S1"})),
    ],
    ids=["heard", "a late round", "the rule used a method", "another leader"],
)
def test_leader_that_the_rule_recognised_counts_as_heard(
    leader_id: str, heard_ms: float, round_: int, heard: tuple[float, int, set[str]]
) -> None:
    me = follower()
    put(leader_id=leader_id, leader_heard_ms=heard_ms, leader_round=5, pre_votes={"S1"})(me)
    complete(
        me,
        "answer_append_entries",
        (replace(REQUEST, round=round_),),
        AppendEntriesReply(2, "S1", True),
        reported_state(me),
    )
    assert (me.leader_heard_ms, me.leader_round, me.pre_votes) == heard


def test_the_first_round_of_a_new_leader_is_noted() -> None:
    """Else a TimeoutNow would be compared with a round of the leader before."""
    me = follower()
    put(leader_id=None, leader_heard_ms=NOW_MS - 10, first_round=148)(me)
    before, me.leader_id = reported_state(me), "S2"
    complete(me, "answer_append_entries", (REQUEST,), AppendEntriesReply(2, "S1", True), before)
    assert me.first_round == 7


@pytest.mark.parametrize("known_leader, first_round", [("S2", 4), (None, 7)])
def test_only_a_new_leader_has_a_new_first_round(
    known_leader: str | None, first_round: int
) -> None:
    me = follower()
    me.leader_id, me.first_round = known_leader, 4
    before, me.leader_id = reported_state(me), "S2"
    heartbeat = AppendEntries(2, "S2", 3, 2, (), 2, round=7)
    complete(me, "answer_append_entries", (heartbeat,), AppendEntriesReply(2, "S1", True), before)
    assert me.first_round == first_round


def test_a_late_message_of_an_earlier_term_does_not_count_as_heard() -> None:
    """Its sender may lead again, and counts its rounds from 1 in each term."""
    me = follower()
    put(leader_id="S2", leader_heard_ms=NOW_MS - 10, leader_round=5)(me)
    complete(
        me,
        "answer_append_entries",
        (replace(REQUEST, term=1),),
        AppendEntriesReply(2, "S1", False),
        reported_state(me),
    )
    assert (me.leader_heard_ms, me.leader_round) == (NOW_MS - 10, 5)


ACCEPTED, REFUSED = AppendEntriesReply(2, "S1", True), AppendEntriesReply(2, "S1", False)


@pytest.mark.parametrize(
    "request_, reply, completed",
    [
        (REQUEST, ACCEPTED, AppendEntriesReply(2, "S1", True, 2, round=7)),
        (
            REQUEST,
            replace(ACCEPTED, match_index=9, round=3),
            AppendEntriesReply(2, "S1", True, 9, round=3),
        ),
        (REQUEST, REFUSED, AppendEntriesReply(2, "S1", False, 0, 1, 0, 1, Reason.LOG_CONFLICT, 7)),
        (
            replace(REQUEST, prev_log_index=3),
            REFUSED,
            AppendEntriesReply(2, "S1", False, 0, 3, 0, 3, Reason.LOG_CONFLICT, 7),
        ),
        (
            replace(REQUEST, prev_log_index=4),
            REFUSED,
            AppendEntriesReply(2, "S1", False, 0, 4, 0, 4, Reason.LOG_GAP, 7),
        ),
        (
            REQUEST,
            replace(REFUSED, conflict_index=6, reason=Reason.LOG_GAP, round=3),
            AppendEntriesReply(2, "S1", False, 0, 1, 0, 6, Reason.LOG_GAP, 3),
        ),
        (replace(REQUEST, term=1), REFUSED, replace(REFUSED, reason=Reason.STALE_TERM)),
        (replace(REQUEST, term=1), ACCEPTED, ACCEPTED),
        (
            replace(REQUEST, term=1),
            replace(REFUSED, reason=Reason.LOG_GAP),
            replace(REFUSED, reason=Reason.LOG_GAP),
        ),
    ],
)
def test_append_reply_is_completed(
    request_: AppendEntries, reply: AppendEntriesReply, completed: AppendEntriesReply
) -> None:
    me = follower()
    assert (
        complete(me, "answer_append_entries", (request_,), reply, reported_state(me)) == completed
    )


@pytest.mark.parametrize(
    "installed, reason",
    [(False, Reason.STALE_TERM), (True, None)],
    ids=["refused", "wrongly installed"],
)
def test_only_a_refused_snapshot_gets_its_reason(installed: bool, reason: Reason | None) -> None:
    me = follower()
    request, reply = (
        InstallSnapshot(1, "S2", 3, 1, THREE, 0, b"", True, 7),
        InstallSnapshotReply(2, "S1", 3, 0, installed),
    )
    assert complete(
        me, "answer_install_snapshot", (request,), reply, reported_state(me)
    ) == replace(reply, reason=reason)


def test_the_reply_to_a_chunk_names_its_round() -> None:
    me, request = follower(), InstallSnapshot(2, "S2", 2, 1, THREE, 0, b"data", True, round=3)
    reply = InstallSnapshotReply(2, "S3", 2, 4, True)
    completed = complete(me, "answer_install_snapshot", (request,), reply, reported_state(me))
    assert completed == replace(reply, round=3)


def test_a_refused_read_gets_the_reason_that_the_server_has() -> None:
    def reason(me: NodeState, ok: bool = False) -> Reason | None:
        request, reply = ClientRequest("C1", 1, Get("x")), ClientReply("C1", 1, "S1", ok)
        return complete(me, "answer_read", (request,), reply, reported_state(me)).reason

    me = leader()
    assert reason(follower()) is Reason.NOT_LEADER
    assert (reason(follower(), ok=True), reason(me)) == (None, None)
    leader_state(me).transfer = LeaderTransfer("S2", NOW_MS + 300)
    assert reason(me) is Reason.TRANSFERRING


def test_a_refused_command_gets_its_reason() -> None:
    me = follower()
    request, reply = ClientRequest("C1", 1, Get("x")), ClientReply("C1", 1, "S1", False)
    completed = complete(me, "answer_client_request", (request,), reply, reported_state(me))
    assert completed.reason is Reason.NOT_LEADER


# ---- leaders


def after_reply(me: NodeState, reply: AppendEntriesReply, write: Write) -> Progress:
    """S2's progress after a rule wrote this while it handled the reply."""
    before = reported_state(me)
    write(me)
    complete(me, "handle_append_entries_reply", (reply,), None, before)
    return me.progress["S2"]


def put_progress(**values: object) -> Write:
    return lambda me: [setattr(me.progress["S2"], name, value) for name, value in values.items()]


REPLY = AppendEntriesReply(2, "S2", True, 2, round=3)


@pytest.mark.parametrize(
    "reply, answered",
    [
        (REPLY, 3),
        (replace(REPLY, round=1), 2),
        (replace(REPLY, term=1), 2),
        (replace(REPLY, reason=Reason.STALE_TERM), 2),
    ],
)
def test_answered_rounds_are_counted(reply: AppendEntriesReply, answered: int) -> None:
    me = leader()
    after_reply(me, reply, put())
    assert leader_state(me).answered["S2"] == answered
    after_reply(me, replace(REPLY, follower_id="S3", round=0), put())
    assert leader_state(me).answered.get("S3", 0) == 0


@pytest.mark.parametrize(
    "state, reply, written, in_flight, expected",
    [
        (REPLICATE, REPLY, {}, [2, 3, 4], (REPLICATE, [4])),
        (REPLICATE, REPLY, {"next_index": 3, "match_index": 1}, [2, 3], (PROBE, [])),
        (SNAPSHOT, REPLY, {"next_index": 3, "match_index": 1}, [], (SNAPSHOT, [])),
        (PROBE, replace(REPLY, match_index=3), {}, [3], (REPLICATE, [])),
        (PROBE, replace(REPLY, match_index=3), {}, [4], (REPLICATE, [])),
        (PROBE, REPLY, {}, [4], (PROBE, [4])),
        (PROBE, replace(REPLY, success=False, match_index=3), {}, [4], (PROBE, [4])),
    ],
    ids=[
        "matched",
        "next index lowered",
        "next index lowered during a snapshot",
        "probe succeeds",
        "heartbeat succeeds",
        "late probe",
        "probe fails",
    ],
)
def test_messages_in_flight_follow_the_progress(
    state: object,
    reply: AppendEntriesReply,
    written: dict[str, int],
    in_flight: list[int],
    expected: tuple[object, list[int]],
) -> None:
    me = leader()
    put_progress(state=state, in_flight=deque(in_flight))(me)
    progress = after_reply(me, reply, put_progress(**written))
    assert (progress.state, list(progress.in_flight)) == expected


def test_follower_that_the_rule_added_keeps_its_progress() -> None:
    me = leader()
    del me.progress["S2"]
    new = Progress(1, state=REPLICATE, in_flight=deque([1]))
    assert after_reply(
        me, replace(REPLY, match_index=0), lambda me: me.progress.update(S2=new)
    ) == Progress(1, state=REPLICATE, in_flight=deque([1]))


# ---- RequestVote

VOTE = RequestVote(2, "S2", 3, 2)
DENIED = RequestVoteReply(2, "S1", vote_granted=False)


@pytest.mark.parametrize(
    "voted_for, request_, reply, reason",
    [
        (None, VOTE, replace(DENIED, vote_granted=True), None),
        (None, replace(VOTE, term=1), replace(DENIED, vote_granted=True), None),
        ("S3", VOTE, replace(DENIED, reason=Reason.LEADER_HEARD), Reason.LEADER_HEARD),
        ("S3", replace(VOTE, term=1), DENIED, Reason.STALE_TERM),
        ("S3", VOTE, DENIED, Reason.ALREADY_VOTED),
        ("S2", VOTE, DENIED, None),
        (None, replace(VOTE, last_log_index=2), DENIED, Reason.LOG_BEHIND),
    ],
)
def test_refused_vote_gets_its_reason(
    voted_for: str | None, request_: RequestVote, reply: RequestVoteReply, reason: Reason | None
) -> None:
    me = follower()
    me.voted_for = voted_for
    assert complete(me, "answer_request_vote", (request_,), reply, reported_state(me)) == replace(
        reply, reason=reason
    )


def test_new_candidate_follows_no_leader() -> None:
    for role, leader_id in ((CANDIDATE, None), (FOLLOWER, "S2")):
        me = follower()
        me.leader_id = "S2"
        before, me.role = reported_state(me), role
        complete(me, "start_election", (), None, before)
        assert me.leader_id == leader_id


# ---- events


def role(role: object, term: int = 2) -> Event:
    return RoleChanged(NOW_MS, "S1", role, term)  # type: ignore[arg-type]


def vote(candidate: str, term: int = 2) -> Event:
    return VoteGranted(NOW_MS, "S1", candidate, term)


def counted(voter: str, term: int = 2, *, pre_vote: bool = False) -> Event:
    return VoteCounted(NOW_MS, "S1", voter, term, pre_vote)


FOLLOWS_S2 = LeaderRecognized(NOW_MS, "S1", "S2", 2)


@pytest.mark.parametrize(
    "write, events",
    [
        (put(), []),
        (put(commit_index=3), []),
        (put(voted_for="S2"), [vote("S2")]),
        (lambda me: me.vote_for("S2"), [vote("S2")]),
        (put(leader_id="S2"), [FOLLOWS_S2]),
        (put(current_term=3), [role(FOLLOWER, 3)]),
        (
            put(current_term=3, role=CANDIDATE, voted_for="S1", votes={"S1"}),
            [role(CANDIDATE, 3), vote("S1", 3), counted("S1", 3)],
        ),
        (
            lambda me: (put(current_term=3, role=CANDIDATE)(me), me.vote_for("S1")),
            [role(CANDIDATE, 3), vote("S1", 3)],
        ),
        (
            lambda me: (
                put(current_term=3, leader_id="S2")(me),
                me.emit(replace(FOLLOWS_S2, term=3)),
            ),
            [role(FOLLOWER, 3), replace(FOLLOWS_S2, term=3)],
        ),
        (
            put(pre_votes={"S3", "S1"}),
            [counted("S1", 3, pre_vote=True), counted("S3", 3, pre_vote=True)],
        ),
        (put(votes={"S3", "S1"}), [counted("S1"), counted("S3")]),
        (
            put(progress={"S2": Progress(4, 3, state=REPLICATE)}),
            [ProgressChanged(NOW_MS, "S1", "S2", 4, 3, REPLICATE)],
        ),
    ],
)
def test_missing_events_are_added(write: Write, events: list[Event]) -> None:
    me = follower()
    me.emit(role(FOLLOWER, 1))  # of an earlier rule in the same step
    before = reported_state(me)
    write(me)
    emit_inferred_events(me, before, 1)
    assert me.events[1:] == events


def test_change_of_role_repeats_what_still_applies_except_for_the_vote() -> None:
    me = follower()
    me.voted_for = me.leader_id = "S2"
    me.emit(FOLLOWS_S2)
    before, me.pre_votes = reported_state(me), {"S1"}
    emit_inferred_events(me, before, 1)
    assert me.events[1:] == [counted("S1", 3, pre_vote=True)]
    before, me.role = reported_state(me), CANDIDATE
    emit_inferred_events(me, before, 2)
    assert me.events[2:] == [role(CANDIDATE), counted("S1", 3, pre_vote=True), FOLLOWS_S2]


# ---- snapshots


def test_an_assigned_snapshot_is_emitted_once() -> None:
    me = follower()
    for expected in ([SnapshotTaken(NOW_MS, me.id, 1, 1, 4)], []):
        before, me.events = reported_state(me), []
        me.snapshot = me.snapshot or Snapshot(1, 1, me.configuration, b"data")
        emit_inferred_events(me, before, 0)
        assert me.events == expected


@pytest.mark.parametrize("index, term, kept", [(2, 1, True), (3, 2, False)])
def test_an_installed_snapshot_keeps_entries_only_if_some_follow_it(
    index: int, term: int, kept: bool
) -> None:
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


# ---- membership changes and transfers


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
