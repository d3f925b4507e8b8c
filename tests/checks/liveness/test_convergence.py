"""The time limits of liveness, when a cluster has converged, and the events on which
that depends.
"""

import pytest
from helpers.mentions import Mentions
from helpers.recorded_runs import run_of
from helpers.view_builders import cluster_view, server
from msgspec.structs import replace

from raftcore import Config
from raftcore._support.persistent_map import Map
from raftcore.checks.liveness.convergence import (
    ANSWERED,
    CONVERGING,
    NotConverged,
    answer_limit_ms,
    can_answer_in_time,
    catches_up,
    check_answered,
    check_convergence,
    check_not_refused,
    convergence_limit_ms,
    makes_progress,
    snapshot_ms,
    still_catches_up,
)
from raftcore.trace.fold import apply_event, empty_view
from raftcore.trace.view import OperationView, ServerView, SessionView
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Completed, SnapshotTaken
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.timing import broadcast_ms

TWICE_MS = 12 * 20 + 8 * 2  # twelve messages and eight syncs


@pytest.mark.parametrize(
    "client_ms, session_ms, sessions, in_time",
    [
        (TWICE_MS + 1, 2 * TWICE_MS + 1, True, True),
        (TWICE_MS, 2 * TWICE_MS + 1, True, False),
        (TWICE_MS + 1, 2 * TWICE_MS, True, False),
        (TWICE_MS + 1, 2 * TWICE_MS, False, True),
    ],
)
def test_clients_and_sessions_must_wait_for_two_attempts(
    client_ms: int, session_ms: int, sessions: bool, in_time: bool
) -> None:
    config = Config(
        sync_ms=2,
        client_limit_ms=client_ms,
        session_timeout_ms=session_ms,
        client_sessions=sessions,
    )
    assert can_answer_in_time(config, 3) is in_time


def test_no_other_event_changes_whether_a_cluster_has_converged() -> None:
    trace = run_of(1).trace
    view, reason = empty_view(trace.server_ids, Config()), None
    for event in trace:
        view, before = apply_event(view, event), reason
        reason = check_convergence(view)
        assert type(event) in CONVERGING or reason == before, event


def test_time_limits() -> None:
    config = Config(election_timeout_ms=(100, 200), client_retry_ms=300)
    assert (convergence_limit_ms(config), answer_limit_ms(config, 5)) == (
        1_000 + 30 * 200,
        1_000 + 30 * 200 + 2 * 5 * 300,
    )


def test_client_that_has_waited_longest_for_an_answer() -> None:
    pending = {
        name: OperationView(name, 7, Set("x", "1"), at_ms)
        for name, at_ms in (("C1", 1_300.0), ("C2", 1_200.0), ("C3", 1_400.0))
    }
    sentence = "C2 … waited … 1,200 ms … command 7"
    assert check_answered(cluster_view(server("S1"), pending=pending)) == NotConverged(
        "unanswered", Mentions(sentence), ANSWERED
    )
    assert check_answered(cluster_view(server("S1"))) is None


OTHERS = Configuration(("S2", "S3"))
JOINT = Configuration(("S1", "S2", "S3"), next_voters=("S1", "S2"))


def member(name: str, entries: int = 2, **more: object) -> ServerView:
    """A member of a cluster that S1 leads, which has applied its whole log."""
    role = {"role": LEADER} if name == "S1" else {}
    return server(
        name,
        1,
        entries=(Entry(1),) * entries,
        **{"leader": "S1", "last_applied": entries, **role, **more},
    )


@pytest.mark.parametrize(
    "servers, kind",
    [
        ([member("S1"), member("S2"), member("S3")], ""),
        ([member("S1"), member("S2"), member("S3", alive=False, entries=0)], ""),
        (
            [
                member("S1"),
                member("S2"),
                member("S3"),
                member("S4", alive=False),
                member("S5", last_applied=1),
            ],
            "behind",
        ),
        ([member("S1"), member("S2"), member("S3", leader=None)], "not following"),
        ([member("S1"), member("S2"), member("S3", last_applied=1)], "behind"),
        ([member("S1"), member("S2"), member("S3", entries=3, last_applied=2)], "behind"),
        (
            [
                member("S1", configuration=OTHERS, configuration_index=2, commit_index=1),
                member("S2"),
                member("S3"),
            ],
            "",
        ),
        (
            [
                member("S1", configuration=OTHERS, configuration_index=2, commit_index=2),
                member("S2"),
                member("S3"),
            ],
            "removed leader",
        ),
        ([member("S1"), member("S2", leader="S3"), member("S3", leader=None)], "no leader"),
        ([member("S1", configuration=JOINT), member("S2"), member("S3")], "joint configuration"),
    ],
)
def test_cluster_has_converged_if_all_running_members_follow_and_applied_the_whole_log(
    servers: list[ServerView], kind: str
) -> None:
    missing = check_convergence(cluster_view(*servers))
    assert (missing.kind if missing else "") == kind


def test_entries_of_an_earlier_term_may_wait_for_the_next_command() -> None:
    """§5.4.2: Figure 2 has no no-op, which would commit them."""
    applied = {"S1": 1, "S2": 2, "S3": 1}  # the old leader S2 knew more than S1
    servers = [
        replace(member(name, last_applied=index, commit_index=index), current_term=2)
        for name, index in applied.items()
    ]
    assert check_convergence(cluster_view(*servers)) is None
    # no heartbeat removes an entry
    longer = replace(member("S3", 3, last_applied=1), current_term=2)
    assert check_convergence(cluster_view(*servers[:2], longer)) is None
    missing = check_convergence(cluster_view(*servers[:2], replace(servers[2], last_applied=0)))
    assert missing
    assert missing.kind == "behind"


def test_a_follower_may_still_receive_a_snapshot_that_was_larger_than_the_latest_one() -> None:
    view, config = empty_view(["S1"]), Config(snapshot_chunk_bytes=1)
    for size_bytes in (10, 500, 40):
        view = apply_event(view, SnapshotTaken(1.0, "S1", 0, 0, size_bytes))
    assert snapshot_ms(view, config) == 500 * broadcast_ms(config)


@pytest.mark.parametrize(
    "applied, still",
    [((1, 2), True), ((2, 2), False), ((2, 3), False)],
    ids=["slowly", "not any more", "with little left to send"],
)
def test_a_follower_that_lacks_many_entries_still_catches_up(
    applied: tuple[int, int], still: bool
) -> None:
    then, now = (
        cluster_view(member("S1", 5), member("S2", 5), member("S3", index)) for index in applied
    )
    assert (
        still_catches_up(then, now, Config(max_entries_per_message=1, max_messages_in_flight=2))
        is still
    )


@pytest.mark.parametrize("retry_ms, needed_ms", [(44, TWICE_MS + 2 * 4 * 44), (45, TWICE_MS)])
def test_a_client_that_retries_before_a_reply_needs_time_for_all_five_servers(
    retry_ms: int, needed_ms: int
) -> None:
    configs = (
        Config(sync_ms=2, client_retry_ms=retry_ms, client_limit_ms=limit_ms)
        for limit_ms in (needed_ms, needed_ms + 1)
    )
    assert [can_answer_in_time(config, 5) for config in configs] == [False, True]


def test_a_snapshot_of_one_chunk_takes_no_extra_time() -> None:
    assert (
        snapshot_ms(
            cluster_view(server("S1"), largest_snapshot_bytes=99),
            Config(snapshot_chunk_bytes=100),
        )
        == 0
    )


def follower_with(entries: int) -> ServerView:
    return server("S2", 1, entries=(Entry(1),) * entries)


def test_a_server_catches_up_while_it_receives_entries_and_still_lacks_some() -> None:
    assert [catches_up(follower_with(entries), follower_with(1), 3) for entries in (1, 2, 3)] == [
        False,
        True,
        False,
    ]
    assert not catches_up(follower_with(2), None, 3)


@pytest.mark.parametrize(
    "led_before, leads_now", [(True, True), (True, False), (False, True), (False, False)]
)
def test_received_entries_are_progress_if_a_leader_of_then_or_now_had_more(
    led_before: bool, leads_now: bool
) -> None:
    first = server("S1", 1, entries=(Entry(1),) * 5)
    before = cluster_view(replace(first, role=LEADER) if led_before else first, follower_with(1))
    now = cluster_view(replace(first, role=LEADER) if leads_now else first, follower_with(2))
    assert makes_progress(before, now) is (led_before or leads_now)


def test_nobody_catches_up_while_all_members_are_down() -> None:
    down = cluster_view(server("S1", 1, alive=False))
    assert not still_catches_up(down, down, Config())


@pytest.mark.parametrize(
    "changes, is_refused",
    [
        ({}, True),
        ({"ok": True}, False),
        ({"latency_ms": 10_000.0}, False),
        ({"client": "C2"}, False),
        ({"sequence_num": 5}, False),
    ],
    ids=["refused", "answered", "the client gave up", "no session", "not applied"],
)
def test_an_outcome_that_a_session_stores_must_not_be_unknown(
    changes: dict[str, object], is_refused: bool
) -> None:
    view = cluster_view(
        server("S1"), server("S2", last_applied=9, sessions=Map({2: SessionView("C1", 4, 0.0)}))
    )
    outcome = replace(Completed(900.0, "C1", 4, Set("x", "1"), None, None, 0, 2, 600.0), **changes)
    refused = NotConverged(
        "refused",
        Mentions("retry … C1 … refused … session … command 4"),
        ANSWERED,
    )
    assert check_not_refused(view, outcome, Config()) == (refused if is_refused else None)
