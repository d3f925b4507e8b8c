"""A server sends and applies only what is on its disk, through crashes, pauses and slow syncs."""

import pytest
from helpers.single_server import SYNC_MS, SingleServer, granted

from raftcore.consensus.node_io import ProposeConfChange
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.commands import Get, ReadMode, Set
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import (
    Applied,
    MembershipChangeEnded,
    RoleChanged,
    Synced,
    VoteGranted,
)
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason

# ---- save, then send, then apply


def test_vote_is_sent_only_after_it_is_synced() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(SYNC_MS - 0.1)
    assert stage.sent == []
    stage.run_to(SYNC_MS)
    assert stage.sent == [(SYNC_MS, "S2", granted(1))]
    assert stage.on_disk()[0] == HardState(1, "S2")


def test_unsynced_vote_was_never_sent_and_may_change_after_a_crash() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(2)
    stage.crash()
    stage.run_to(20)
    assert stage.sent == []
    stage.disk.remove("wal.1")  # it was not synced

    stage.start()
    stage.receive(RequestVote(1, "S3", 0, 0))
    stage.run_to(40)
    assert stage.sent == [(25.0, "S3", granted(1))]


def test_synced_vote_survives_a_crash() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(SYNC_MS)
    stage.crash()
    stage.start()
    stage.receive(RequestVote(1, "S3", 0, 0), RequestVote(1, "S2", 0, 0))
    stage.run_to(2 * SYNC_MS)
    answers = [message for _, _, message in stage.sent[1:]]
    assert answers == [
        RequestVoteReply(1, "S1", vote_granted=False, reason=Reason.ALREADY_VOTED),
        granted(1),
    ]


@pytest.mark.parametrize("crash_ms", [0.0, 2.5, 4.9, 5.0, 7.5, 10.0, 12.0])
def test_acknowledged_entries_survive_a_crash_at_any_time(crash_ms: float) -> None:
    stage = SingleServer()
    first, second = log_of("1 1")
    stage.receive(AppendEntries(1, "S2", 0, 0, (first,), 0))
    stage.run_to(1)
    stage.receive(AppendEntries(1, "S2", 1, 1, (second,), 1))
    stage.run_to(max(crash_ms, 1))
    stage.crash()
    acknowledged = max((message.match_index for _, _, message in stage.sent), default=0)
    hard_state, entries = stage.on_disk()

    assert len(entries) >= acknowledged == (0 if crash_ms < 5 else 1 if crash_ms < 10 else 2)
    assert entries == [first, second][: len(entries)]
    assert hard_state.current_term >= bool(acknowledged)


def test_messages_during_a_sync_share_the_next_one() -> None:
    stage = SingleServer()
    first, second, third = log_of("1 1 1")
    stage.receive(AppendEntries(1, "S2", 0, 0, (first,), 0))
    stage.run_to(1)
    stage.receive(
        AppendEntries(1, "S2", 1, 1, (second,), 0),
        AppendEntries(1, "S2", 2, 1, (third,), 3),
        AppendEntries(1, "S2", 3, 1, (), 3),
    )
    stage.run_to(20)

    accepted = [(at_ms, message.match_index) for at_ms, _, message in stage.sent]
    assert accepted == [(5.0, 1), (10.0, 2), (10.0, 3), (10.0, 3)]
    assert [
        (event.at_ms, event.last_index) for event in stage.events if isinstance(event, Synced)
    ] == [(5.0, 1), (10.0, 3)]
    assert [(event.at_ms, event.index) for event in stage.events if isinstance(event, Applied)] == [
        (10.0, 1),
        (10.0, 2),
        (10.0, 3),
    ]


def test_replies_keep_their_order_during_a_sync() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(1)
    stage.receive(RequestVote(1, "S3", 0, 0))
    stage.run_to(20)
    assert [(at_ms, target) for at_ms, target, _ in stage.sent] == [(5.0, "S2"), (5.0, "S3")]


def test_entries_truncated_within_one_sync_are_not_recovered() -> None:
    stage = SingleServer()
    old, new = log_of("1 1 1"), log_of("2")
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(1)
    stage.receive(
        AppendEntries(1, "S2", 0, 0, tuple(old), 0), AppendEntries(2, "S3", 0, 0, tuple(new), 1)
    )
    stage.run_to(20)

    assert stage.on_disk() == (HardState(2, None), list(new))
    assert stage.server.node.state.synced_index == 1
    assert [event.index for event in stage.events if isinstance(event, Applied)] == [1]


def test_replies_keep_their_order_with_an_instant_disk() -> None:
    stage = SingleServer(sync_ms=0)
    entry = log_of("1")[0]
    stage.receive(AppendEntries(1, "S2", 0, 0, (entry,), 1))
    assert [message for _, _, message in stage.sent] == [AppendEntriesReply(1, "S1", True, 1)]
    stage.crash()
    assert stage.on_disk() == (HardState(1, None), [entry])
    kinds = [type(event) for event in stage.events]
    assert kinds.index(Synced) < kinds.index(Applied)


# ---- leaders


def test_leader_sends_and_counts_an_entry_after_its_own_sync() -> None:
    stage = SingleServer(size=1)
    stage.run_to(250)
    stage.receive(ClientRequest("C1", 1, Set("x", "1")))
    stage.run_to(254.9)
    assert stage.sent == []
    stage.run_to(255)
    assert stage.sent == [(255.0, "C1", ClientReply("C1", 1, "S1", ok=True, index=2))]


def test_client_gets_the_result_when_its_command_is_applied() -> None:
    stage = SingleServer()
    stage.lead()
    stage.receive(
        ClientRequest("C1", 1, Set("x", "1")), ClientRequest("C2", 1, Get("x", ReadMode.LOG))
    )
    stage.run_to(262)
    stage.take_sent()
    stage.receive(AppendEntriesReply(1, "S2", True, 3))
    replies = [message for _, target, message in stage.sent if target.startswith("C")]
    assert replies == [
        ClientReply("C1", 1, "S1", ok=True, index=2),
        ClientReply("C2", 1, "S1", ok=True, value="1", index=3),
    ]


def test_follower_applies_without_answering() -> None:
    stage = SingleServer()
    stage.receive(AppendEntries(1, "S2", 0, 0, tuple(log_of("1")), 1))
    stage.run_to(20)
    assert [target for _, target, _ in stage.sent] == ["S2"]
    assert [
        (event.changed_key, event.new_value) for event in stage.events if isinstance(event, Applied)
    ] == [("x1", "1")]


def test_waiting_requests_share_one_record_and_one_message() -> None:
    stage = SingleServer()
    stage.lead()
    stage.receive(*[ClientRequest(f"C{number}", 1, Set("x", str(number))) for number in (1, 2, 3)])
    stage.run_to(249 + 2 * SYNC_MS)
    sent = [
        (target, [entry.client_id for entry in message.entries])
        for _, target, message in stage.sent
    ]
    assert sent == [("S2", ["C1"]), ("S3", ["C1"]), ("S2", ["C2", "C3"]), ("S3", ["C2", "C3"])]


def test_requests_waiting_at_a_follower_are_each_redirected() -> None:
    stage = SingleServer()
    stage.receive(AppendEntries(1, "S2", 0, 0, (), 0))
    stage.receive(
        *[ClientRequest(f"C{number}", 1, Set("x", "1")) for number in (1, 2)],
        RequestVote(0, "S3", 0, 0),
    )
    stage.receive(ClientRequest("C3", 1, Set("x", "1")))
    stage.run_to(20)
    assert [target for _, target, _ in stage.sent] == ["S2", "C1", "C2", "S3", "C3"]
    redirects = [message for _, target, message in stage.sent if target.startswith("C")]
    assert {(reply.reason, reply.leader_id) for reply in redirects} == {(Reason.NOT_LEADER, "S2")}


# ---- pauses


def test_resumed_server_processes_messages_before_its_timer() -> None:
    stage = SingleServer()
    stage.server.pause()
    stage.run_to(1_000)
    stage.receive(AppendEntries(1, "S2", 0, 0, (), 0))
    stage.run_to(1_100)
    assert stage.sent == []

    stage.server.resume()
    stage.run_to(1_200)
    # and no election
    assert [(target, message.success) for _, target, message in stage.sent] == [("S2", True)]
    stage.run_to(1_100 + SYNC_MS + 225)
    assert stage.server.node.state.current_term == 2


def test_resumed_server_without_messages_starts_an_election() -> None:
    stage = SingleServer()
    stage.server.pause()
    stage.run_to(1_000)
    stage.server.resume()
    stage.run_to(1_000 + SYNC_MS)
    assert [(at_ms, type(message)) for at_ms, _, message in stage.sent] == [
        (1_005.0, RequestVote)
    ] * 2


@pytest.mark.parametrize("pause_ms, resume_ms, sent_ms", [(2, 3, 5), (2, 30, 30)])
def test_sync_during_a_pause_sends_nothing_before_the_end_of_the_pause(
    pause_ms: float, resume_ms: float, sent_ms: float
) -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.run_to(pause_ms)
    stage.server.pause()
    stage.run_to(resume_ms)
    stage.server.resume()
    stage.run_to(40)
    assert stage.sent == [(sent_ms, "S2", granted(1))]


def test_resumed_leader_sends_heartbeats() -> None:
    stage = SingleServer()
    stage.lead()
    stage.server.pause()
    stage.run_to(900)
    stage.server.resume()
    assert [(at_ms, target) for at_ms, target, _ in stage.sent] == [(900.0, "S2"), (900.0, "S3")]
    stage.run_to(950)
    assert len(stage.sent) == 4


# ---- restarts


def test_stopped_server_does_nothing() -> None:
    stage = SingleServer()
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.crash()
    stage.run_to(2_000)
    assert stage.sent == []
    assert not [event for event in stage.events if isinstance(event, Synced)]


@pytest.mark.parametrize("sync_fails", [False, True])
def test_stopped_server_ignores_the_end_of_a_sync(sync_fails: bool) -> None:
    """A real disk reports the end of a sync even if the server has stopped meanwhile."""
    stage = SingleServer()
    stage.disk.state = DiskState(SYNC_MS, sync_fails=sync_fails)
    stage.receive(RequestVote(1, "S2", 0, 0))
    stage.server.stop()
    stage.events.clear()
    stage.run_to(2 * SYNC_MS)
    assert (stage.sent, stage.events, stage.halted) == ([], [], [])


def test_server_that_is_stopped_twice_reports_its_failed_membership_change_once() -> None:
    stage = SingleServer()
    stage.lead()
    stage.server.receive(ProposeConfChange(Configuration((*stage.members, "S4"))))
    stage.events.clear()
    stage.server.stop()
    stage.server.stop()
    assert [type(event) for event in stage.events] == [MembershipChangeEnded]


def test_restarted_server_applies_its_log_again() -> None:
    stage = SingleServer()
    stage.receive(AppendEntries(1, "S2", 0, 0, tuple(log_of("1 1")), 2))
    stage.run_to(20)
    stage.crash()
    stage.events.clear()
    stage.start()
    assert stage.server.node.state.commit_index == 0
    stage.receive(AppendEntries(1, "S2", 2, 1, (), 2))
    stage.run_to(25)
    assert [event.index for event in stage.events if isinstance(event, Applied)] == [1, 2]


def test_postponed_deadlines_need_one_wake_up() -> None:
    stage = SingleServer()
    for at_ms in range(10, 1_000, 10):
        stage.receive(AppendEntries(0, "S2", 0, 0, (), 0))
        stage.run_to(at_ms)
    assert not [event for event in stage.events if isinstance(event, RoleChanged)]
    assert len(stage.clock.queue) <= 3
    stage.run_to(990 + 225)
    assert [event.term for event in stage.events if isinstance(event, VoteGranted)] == [1]
    assert stage.server.node.state.role is not LEADER


def test_error_in_a_rule_loses_only_one_message() -> None:
    def answer(me: NodeState, request: RequestVote) -> RequestVoteReply:
        if request.candidate_id == "S2":
            raise ZeroDivisionError
        return Rules().answer_request_vote(me, request)

    stage = SingleServer(rules=Rules(answer_request_vote=answer))
    stage.receive(
        RequestVote(1, "S3", 0, 0), RequestVote(1, "S2", 0, 0), RequestVote(2, "S3", 0, 0)
    )
    with pytest.raises(ZeroDivisionError):
        stage.run_to(2 * SYNC_MS)
    stage.run_to(4 * SYNC_MS)
    assert [(target, message.term) for _, target, message in stage.sent] == [("S3", 1), ("S3", 2)]
    stage.run_to(300)
    assert stage.server.node.state.current_term == 3, "it still hears its own clock"


def test_server_retries_after_an_error_in_its_election_rule() -> None:
    failures = [ZeroDivisionError]

    def start_election(me: NodeState) -> None:
        if failures:
            raise failures.pop()
        Rules().start_election(me)

    stage = SingleServer(rules=Rules(start_election=start_election))
    with pytest.raises(ZeroDivisionError):
        stage.run_to(300)
    stage.run_to(300)
    assert stage.server.node.state.role is CANDIDATE
