"""Each method of a server's state changes exactly the fields that it should
(Figure 2, Figure 4).
"""

from collections.abc import Callable
from copy import deepcopy
from math import inf

import pytest
from msgspec.structs import replace

from raftcore.consensus.leader_state import (
    ConfChange,
    LeaderState,
    LeaderTransfer,
    PendingRead,
)
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import STATE_FIELDS, NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, PROBE
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import (
    LeaderRecognized,
    MembershipChangeEnded,
    ProgressChanged,
    RoleChanged,
    TransferEnded,
    VoteCounted,
    VoteGranted,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Entry
from raftcore.vocabulary.persistent_state import HardState
from raftcore.vocabulary.reasons import Reason

NOW_MS = 1_000.0
TIMEOUT_MS = 225.0  # the middle of 150 to 300
AS_FOLLOWER = {
    "role": FOLLOWER,
    "leader_id": None,
    "votes": set(),
    "pre_votes": set(),
    "progress": {},
    "removed_peers": (),
}
AS_CANDIDATE = {**AS_FOLLOWER, "role": CANDIDATE}
NEW_TERM = {"leader_round": 0, "withdrew_pre_vote": False}


def state_in_term_4() -> NodeState:
    """S1 in term 4, with a value in each field that a transition may have to reset."""
    me = NodeState(
        "S1",
        Configuration(("S1", "S2")),
        PRODUCTION,
        lambda: 0.5,
        HardState(4, "S2"),
        None,
        [Entry(1), Entry(4)],
    )
    me.now_ms, me.deadline_ms, me.leader_heard_ms = NOW_MS, 1_100.0, 900.0
    me.role, me.leader_id, me.leader_round, me.first_round, me.withdrew_pre_vote = (
        LEADER,
        "S3",
        7,
        3,
        True,
    )
    me.votes, me.pre_votes = {"S2"}, {"S3"}
    me.progress, me.removed_peers = {"S3": Progress(1)}, ("S3",)
    return me


def lead(me: NodeState) -> None:
    """Add what only a leader has."""
    me.leader_state = LeaderState(
        NOW_MS,
        round=9,
        transfer=LeaderTransfer("S2", 1_200.0),
        change=ConfChange(Configuration(("S1",)), 2, NOW_MS),
    )
    me.leader_state.early_reads.append(ClientRequest("C1", 1, Get("x")))
    me.leader_state.reads.append(PendingRead(ClientRequest("C2", 5, Get("x")), 9))


def changes(me: NodeState, act: Callable[[NodeState], None]) -> dict[str, object]:
    """The new values of the fields that `act` changes. The log is not compared."""
    fields = [name for name in STATE_FIELDS if name not in ("log", "draw", "quorum_rule")]
    before = {name: deepcopy(getattr(me, name)) for name in fields}
    act(me)
    return {name: getattr(me, name) for name in fields if getattr(me, name) != before[name]}


TRANSITIONS: list[tuple[str, Callable[[NodeState], None], dict[str, object]]] = [
    (
        "become_follower",
        lambda me: me.become_follower(6),
        {
            **AS_FOLLOWER,
            **NEW_TERM,
            "current_term": 6,
            "voted_for": None,
            "events": [RoleChanged(NOW_MS, "S1", FOLLOWER, 6)],
        },
    ),
    (
        "become_candidate",
        lambda me: me.become_candidate(),
        {
            **AS_CANDIDATE,
            **NEW_TERM,
            "current_term": 5,
            "voted_for": "S1",
            "votes": {"S1"},
            "deadline_ms": NOW_MS + TIMEOUT_MS,
            "events": [
                RoleChanged(NOW_MS, "S1", CANDIDATE, 5),
                VoteGranted(NOW_MS, "S1", "S1", 5),
                VoteCounted(NOW_MS, "S1", "S1", 5),
            ],
        },
    ),
    (
        "become_leader",
        lambda me: me.become_leader(),
        {
            **AS_FOLLOWER,
            "role": LEADER,
            "leader_id": "S1",
            "progress": {"S2": Progress(3)},
            "leader_state": LeaderState(NOW_MS),
            "events": [
                RoleChanged(NOW_MS, "S1", LEADER, 4),
                ProgressChanged(NOW_MS, "S1", "S2", 3, 0, PROBE),
                LeaderRecognized(NOW_MS, "S1", "S1", 4),
            ],
        },
    ),
    (
        "follow a new leader",
        lambda me: me.follow("S2", heard_round=8),
        {
            **AS_FOLLOWER,
            "leader_id": "S2",
            "leader_round": 8,
            "first_round": 8,
            "leader_heard_ms": NOW_MS,
            "deadline_ms": NOW_MS + TIMEOUT_MS,
            "events": [
                RoleChanged(NOW_MS, "S1", FOLLOWER, 4),
                LeaderRecognized(NOW_MS, "S1", "S2", 4),
            ],
        },
    ),
    (
        "set_election_timer",
        lambda me: me.set_election_timer(20.0, NOW_MS),
        {"deadline_ms": 1_020.0, "leader_heard_ms": 1_020.0 - 150},
    ),
    (
        "set_election_timer to more than the timeout",
        lambda me: me.set_election_timer(200.0, NOW_MS),
        {"deadline_ms": 1_200.0},
    ),
    (
        "set_config",
        lambda me: me.set_config(
            replace(PRODUCTION, election_timeout_ms=(300.0, 400.0), heartbeat_ms=60.0), 1_010.0
        ),
        {
            "config": replace(PRODUCTION, election_timeout_ms=(300.0, 400.0), heartbeat_ms=60.0),
            "now_ms": 1_010.0,
            "deadline_ms": 1_010.0 + 350,
            "leader_heard_ms": 1_010.0 - 2 * 110,
            "min_timeout_ms": 300.0,
            "timeout_range_ms": 100.0,
            "max_timeout_ms": 400.0,
            "heartbeat_ms": 60.0,
            "lease_ms": pytest.approx(300 / 1.1),
        },
    ),
]


@pytest.mark.parametrize(
    "act, expected", [row[1:] for row in TRANSITIONS], ids=[row[0] for row in TRANSITIONS]
)
def test_transition_changes_exactly_these_fields(
    act: Callable[[NodeState], None], expected: dict[str, object]
) -> None:
    me = state_in_term_4()
    changed = changes(me, act)
    assert {name: getattr(me, name) for name in changed | expected} == expected


def test_leader_that_steps_down_refuses_reads_and_ends_its_transfer_and_change() -> None:
    me = state_in_term_4()
    lead(me)
    found = changes(me, NodeState.step_down)

    refusals = [("C1", ClientReply("C1", 1, "S1", ok=False, reason=Reason.NOT_LEADER))]
    refusals += [("C2", ClientReply("C2", 5, "S1", ok=False, reason=Reason.NOT_LEADER))]
    events = found.pop("events")
    assert found == {
        **AS_FOLLOWER,
        "leader_state": None,
        "outbox": refusals,
        "deadline_ms": NOW_MS + TIMEOUT_MS,
    }
    assert events == [
        TransferEnded(NOW_MS, "S1", "S2", done=False),
        MembershipChangeEnded(NOW_MS, "S1", "S1 is no longer the leader; ask the new one"),
        RoleChanged(NOW_MS, "S1", FOLLOWER, 4),
    ]


@pytest.mark.parametrize("next_leader, done", [("S2", True), ("S3", False)])
def test_deposed_leader_emits_how_its_transfer_ended(next_leader: str, done: bool) -> None:
    me = state_in_term_4()
    lead(me)
    me.become_follower(5)
    assert me.transfer_target == "S2"
    me.events.clear()
    me.follow(next_leader)

    assert me.events == [
        LeaderRecognized(NOW_MS, "S1", next_leader, 5),
        TransferEnded(NOW_MS, "S1", "S2", done=done),
    ]
    assert me.transfer_target is None


def test_new_timeouts_restart_a_leaders_timers() -> None:
    me = state_in_term_4()
    lead(me)
    me.set_config(
        replace(me.config, heartbeat_ms=60.0, election_timeout_ms=(300.0, 400.0)), 1_010.0
    )
    assert me.leader_state
    assert (me.deadline_ms, me.leader_state.transfer) == (1_010.0, LeaderTransfer("S2", 1_410.0))
    assert me.leader_state.quorum_heard_ms == 1_010.0 - 2 * 10
    assert me.leader_state.check_quorum_from_ms == 1_410.0


def test_new_server_has_the_initial_values_of_figure_2() -> None:
    me = NodeState(
        "S1",
        Configuration(("S1", "S2")),
        PRODUCTION,
        lambda: 0.5,
        HardState(4, "S2"),
        None,
        [Entry(1), Entry(4)],
    )
    times = {
        "now_ms": 0.0,
        "deadline_ms": 0.0,
        "asked_ms": 0.0,
        "leader_heard_ms": -inf,
        "clock_rate": 1.0,
    }
    durations = {
        "min_timeout_ms": 150.0,
        "timeout_range_ms": 150.0,
        "max_timeout_ms": 300.0,
        "heartbeat_ms": 50.0,
        "lease_ms": 150 / 1.1,
    }
    counts = {
        "commit_index": 0,
        "last_applied": 0,
        "synced_index": 2,
        "leader_round": 0,
        "first_round": 0,
    }
    unset = dict.fromkeys(
        ["snapshot", "incoming_snapshot", "installed_snapshot", "leader_state", "transfer_target"]
    )
    empty: dict[str, object] = {"outbox": [], "reads": [], "events": []}
    saved = {
        "id": "S1",
        "current_term": 4,
        "voted_for": "S2",
        "config": PRODUCTION,
        "configuration": Configuration(("S1", "S2")),
    }

    expected = {
        **AS_FOLLOWER,
        **times,
        **durations,
        **counts,
        **unset,
        **empty,
        **saved,
        "withdrew_pre_vote": False,
    }
    assert {
        name: getattr(me, name)
        for name in STATE_FIELDS
        if name not in ("log", "draw", "quorum_rule")
    } == expected


@pytest.mark.parametrize("commit_index, campaigning", [(0, ["S1", "S2", "S4"]), (1, ["S1", "S4"])])
def test_server_that_an_uncommitted_configuration_removes_may_campaign(
    commit_index: int, campaigning: list[str]
) -> None:
    """Thesis 4.2.2. S2 is removed, S3 was a learner before, and S4 is added."""
    before, after = Configuration(("S1", "S2"), learners=("S3",)), Configuration(("S1", "S4"))
    servers = [
        NodeState(name, before, PRODUCTION, lambda: 0.5, HardState(1), None, [Entry(1, after)])
        for name in ("S1", "S2", "S3", "S4")
    ]
    for me in servers:
        me.commit_to(commit_index)
    assert [me.id for me in servers if me.can_campaign] == campaigning


@pytest.mark.parametrize(
    "rounds, later_ms, is_recorded", [(2, 10.0, False), (3, 10.0, True), (2, 11.0, True)]
)
def test_a_round_is_skipped_only_if_it_is_close_in_number_and_in_time(
    rounds: int, later_ms: float, is_recorded: bool
) -> None:
    """Close means within a hundredth of the recorded rounds, which here are 200 in 1,000 ms."""
    leader_state = LeaderState(0.0, round=700 + rounds)
    leader_state.sent.extend([(500, 4_000.0), (700, 5_000.0)])
    leader_state.remember_round(5_000.0 + later_ms)
    assert len(leader_state.sent) == 2 + is_recorded
