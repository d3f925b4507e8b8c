"""Invariants of a single server's state: wrong states violate exactly one of them, and states at a
limit none.
"""

from collections import deque
from collections.abc import Callable
from math import inf

import pytest
from helpers.golden import Golden
from helpers.mentions import Mentions
from helpers.node_states import (
    NOW_MS,
    THREE,
    candidate,
    compacted,
    follower,
    leader,
    leader_state,
    snapshot,
)

from raftcore import Config
from raftcore.checks.state_invariants.single_server import (
    ANY_ROLE,
    SINGLE_SERVER_INVARIANTS,
    DeadlinesInBounds,
    check_server,
    inputs_of_any_role,
)
from raftcore.consensus.leader_state import (
    ConfChange,
    LeaderState,
    LeaderTransfer,
    PendingRead,
)
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, SNAPSHOT
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import ClientRequest, Entry
from raftcore.vocabulary.persistent_state import HardState


def read(round_: int) -> PendingRead:
    return PendingRead(ClientRequest("C1", 1, Get("x")), round_)


# ---- one server

State = Callable[[], NodeState]
Spoil = Callable[[NodeState], object]


def put(**values: object) -> Spoil:
    """Set these fields of a server's state."""
    return lambda me: [setattr(me, name, value) for name, value in values.items()]


def put_leader_state(**values: object) -> Spoil:
    """Set these fields of a leader's state."""
    return lambda me: [setattr(me.leader_state, name, value) for name, value in values.items()]


def put_progress(**values: object) -> Spoil:
    """Set these fields of a leader's progress of S2."""
    return lambda me: [setattr(me.progress["S2"], name, value) for name, value in values.items()]


BROKEN: list[tuple[str, State, Spoil, str]] = [
    ("Indexes In Order", follower, put(last_applied=3), "lastApplied 3 and commitIndex 2"),
    ("Indexes In Order", follower, put(commit_index=4), "commitIndex 4"),
    (
        "Indexes In Order",
        follower,
        put(snapshot=snapshot(3, 2)),
        "a snapshot up to 3, lastApplied 2",
    ),
    (
        "Indexes In Order",
        follower,
        put(synced_index=4),
        "synced … 4 … 3",
    ),
    ("Indexes In Order", follower, put(current_term=1), "term 1 … log ends … term 2"),
    (
        "Indexes In Order",
        follower,
        lambda me: setattr(me.log, "last_index", 4),
        "has last_index 4, but 3 entries after index 0",
    ),
    (
        "Indexes In Order",
        follower,
        lambda me: setattr(me.log, "last_term", 1),
        "last_term 1 … term 2",
    ),
    (
        "Snapshot Matches Log",
        follower,
        put(snapshot=snapshot(2, 2)),
        "snapshot … 2 … term 2 … term 1",
    ),
    (
        "Snapshot Matches Log",
        follower,
        put(snapshot=snapshot(3, 1), commit_index=3, last_applied=3),
        "snapshot … 3 … term 1 … term 2",
    ),
    (
        "Snapshot Matches Log",
        lambda: compacted(THREE),
        put(snapshot=snapshot(2, 1, Configuration(("S1",)))),
        "configuration differs",
    ),
    (
        "Latest Configuration In Use",
        follower,
        put(configuration=Configuration(("S1",))),
        "not … configuration … index 0",
    ),
    (
        "Latest Configuration In Use",
        follower,
        lambda me: me.log.configurations.append((9, THREE)),
        "uses a configuration at index 9",
    ),
    (
        "Latest Configuration In Use",
        follower,
        lambda me: me.log.configurations.append((2, THREE)),
        "index 2 … log … different",
    ),
    (
        "Votes Match Role",
        candidate,
        put(voted_for="S2"),
        "candidate … term 2 … voted … S2",
    ),
    ("Votes Match Role", leader, put(voted_for=None), "leader … term 2 … voted … nobody"),
    ("Votes Match Role", candidate, put(votes={"S2"}), "not … vote"),
    ("Votes Match Role", leader, put(pre_votes={"S1"}), "leader … pre-votes … S1"),
    (
        "Votes Match Role",
        follower,
        put(pre_votes={"S2"}),
        "follower … pre-votes … S2",
    ),
    (
        "Leader State Only On Leader",
        leader,
        put(leader_state=None, deadline_ms=NOW_MS + 200),
        "leader … no … state",
    ),
    (
        "Leader State Only On Leader",
        follower,
        put(leader_state=LeaderState(0.0)),
        "follower … state",
    ),
    (
        "Leader State Only On Leader",
        follower,
        put(progress={"S2": Progress(1)}),
        "follower … tracks … progress … S2",
    ),
    (
        "Leader State Only On Leader",
        leader,
        lambda me: me.progress.pop("S3"),
        "S2 and S3 … tracks … progress … S2",
    ),
    (
        "Leader State Only On Leader",
        leader,
        put(leader_id="S2"),
        "leader … S2 … leader",
    ),
    (
        "Leader State Only On Leader",
        follower,
        put(leader_id="S1"),
        "follower … S1 … leader",
    ),
    ("Leader State Only On Leader", candidate, put(leader_id="S2"), "candidate … follows S2"),
    ("Progress In Order", leader, put_progress(next_index=3), "matchIndex 3 and nextIndex 3"),
    ("Progress In Order", leader, put_progress(next_index=5), "its own log ends at 3"),
    ("Progress In Order", leader, put_progress(match_index=-1), "matchIndex -1"),
    (
        "Progress In Order",
        leader,
        put_progress(state=SNAPSHOT),
        "snapshot … none",
    ),
    (
        "Progress In Order",
        leader,
        put_progress(snapshot=snapshot(2, 1)),
        "snapshot … not",
    ),
    (
        "Progress In Order",
        leader,
        put_progress(state=SNAPSHOT, snapshot=snapshot(2, 1), offset=5),
        "5 of 4 … snapshot",
    ),
    (
        "Progress In Order",
        leader,
        lambda me: me.progress["S2"].in_flight.append(3),
        "entries 3 to 3 are in flight",
    ),
    (
        "Progress In Order",
        leader,
        lambda me: me.progress["S3"].in_flight.extend([2, 3]),
        "2 … flight … 1",
    ),
    (
        "Rounds In Order",
        leader,
        lambda me: leader_state(me).answered.update(S2=4),
        "round 4 … answered … S2 … 3",
    ),
    (
        "Rounds In Order",
        leader,
        lambda me: leader_state(me).answered.update(S1=2),
        "round 3 … answered round 2",
    ),
    (
        "Rounds In Order",
        leader,
        lambda me: leader_state(me).sent.append((4, NOW_MS)),
        "2 … 3 to 4 … 3",
    ),
    (
        "Rounds In Order",
        leader,
        lambda me: leader_state(me).sent.appendleft((3, NOW_MS - 5)),
        "keeps 2 rounds from 3 to 3",
    ),
    (
        "Rounds In Order",
        leader,
        lambda me: leader_state(me).sent.appendleft((0, NOW_MS - 5)),
        "keeps 2 rounds from 0 to 3",
    ),
    (
        "Reads In Order",
        leader,
        lambda me: leader_state(me).reads.append(read(4)),
        "4 to 4 … 3",
    ),
    (
        "Reads In Order",
        leader,
        lambda me: leader_state(me).reads.extend([read(3), read(2)]),
        "reads … rounds 3 to 2",
    ),
    (
        "Deadlines In Bounds",
        follower,
        put(deadline_ms=NOW_MS + 301),
        "has a timer until 1301.000 ms",
    ),
    ("Deadlines In Bounds", follower, put(deadline_ms=inf), "timer … inf ms"),
    (
        "Deadlines In Bounds",
        follower,
        put(deadline_ms=NOW_MS + 100),
        "timer … 1100.000 ms … shortest",
    ),
    (
        "Deadlines In Bounds",
        follower,
        put(leader_heard_ms=NOW_MS + 1, deadline_ms=NOW_MS + 200),
        "leader … 1001.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        put_leader_state(quorum_heard_ms=NOW_MS + 1),
        "quorum … 1001.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        put_leader_state(quorum_heard_ms=NOW_MS + 1e-4),
        "quorum … 1000.0001 ms … 1000.0 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        put_leader_state(lease_until_ms=NOW_MS + 200),
        "has a lease until 1200.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        put_leader_state(transfer=LeaderTransfer("S2", NOW_MS + 301)),
        "leadership until 1301.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        put_leader_state(change=ConfChange(THREE, 3, NOW_MS + 1)),
        "started … 1001.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        lambda me: leader_state(me).sent.append((leader_state(me).sent.pop()[0], NOW_MS + 1)),
        "1001.000 ms … 1001.000 ms … 1000.000 ms",
    ),
    (
        "Deadlines In Bounds",
        leader,
        lambda me: leader_state(me).sent.appendleft((2, NOW_MS)),
        "sent … 1000.000 ms … 995.000 ms",
    ),
]


def violations(me: NodeState) -> dict[str, str]:
    return {violation.invariant.name: violation.sentence for violation in check_server(me, NOW_MS)}


@pytest.mark.parametrize("name, state, spoil, sentence", BROKEN)
def test_a_wrong_state_violates_its_invariant(
    name: str, state: State, spoil: Spoil, sentence: str
) -> None:
    me = state()
    assert not violations(me)
    spoil(me)
    assert violations(me)[name] == Mentions(sentence)
    assert list(violations(me)) == [name]


def test_wording_of_state_violations(golden: Golden) -> None:
    sentences = []
    for name, state, spoil, _ in BROKEN:
        me = state()
        spoil(me)
        sentences.append(f"{name}: {violations(me)[name]}")
    golden("\n".join(sentences))


def reconfigured() -> NodeState:
    """A follower with a new configuration after its snapshot."""
    me = compacted(THREE)
    me.configuration = Configuration(("S1", "S2"))
    me.log = Log([Entry(2, me.configuration)], 2, 1, THREE)
    return me


AT_THE_LIMIT: list[tuple[State, Spoil]] = [
    (follower, put(synced_index=3, last_applied=0)),
    (follower, put(commit_index=3, last_applied=3, snapshot=snapshot(3, 2))),
    (lambda: compacted(THREE), put(commit_index=2, last_applied=2)),
    (reconfigured, put()),
    (candidate, put(pre_votes={"S1", "S2"})),
    (leader, put_progress(match_index=0, next_index=1)),
    (leader, put_progress(match_index=0, in_flight=deque([1, 2, 3]))),
    (leader, put_progress(match_index=0, in_flight=deque([1, 1, 1, 2, 2, 2, 3, 3]))),
    (leader, lambda me: me.progress["S3"].in_flight.append(3)),
    (leader, put_progress(state=SNAPSHOT, snapshot=snapshot(2, 1), offset=0)),
    (leader, put_progress(state=SNAPSHOT, snapshot=snapshot(2, 1), offset=4)),
    (leader, lambda me: leader_state(me).answered.update(S2=3)),
    (leader, lambda me: leader_state(me).sent.appendleft((2, NOW_MS - 5))),
    (leader, lambda me: leader_state(me).sent.extendleft([(2, NOW_MS - 6), (1, NOW_MS - 7)])),
    (leader, lambda me: leader_state(me).reads.extend([read(1), read(3), read(3)])),
    (follower, put(deadline_ms=NOW_MS + 300)),
    (follower, put(deadline_ms=NOW_MS - 10 + 150)),
    (follower, put(deadline_ms=NOW_MS)),
    (follower, put(leader_heard_ms=NOW_MS)),
    (leader, put_leader_state(quorum_heard_ms=NOW_MS, lease_until_ms=NOW_MS + 150 / 1.1)),
    (
        leader,
        put_leader_state(
            transfer=LeaderTransfer("S2", NOW_MS + 300), change=ConfChange(THREE, 3, NOW_MS)
        ),
    ),
]


@pytest.mark.parametrize("state, change", AT_THE_LIMIT)
def test_a_state_at_the_limit_is_correct(state: State, change: Spoil) -> None:
    me = state()
    change(me)
    assert not violations(me)


@pytest.mark.parametrize(
    "name, state, spoil, sentence",
    [case for case in BROKEN if case[0] in {invariant.name for invariant in ANY_ROLE}],
)
def test_every_wrong_state_differs_from_the_last_one_that_was_checked(
    name: str, state: State, spoil: Spoil, sentence: str
) -> None:
    """Otherwise these invariants would not be checked again."""
    me = state()
    before = inputs_of_any_role(me)
    assert (before is None) is (me.role is CANDIDATE)
    assert before == inputs_of_any_role(me)
    spoil(me)
    after = inputs_of_any_role(me)
    assert after is None or after != before


def test_there_are_no_votes_in_term_0() -> None:
    me = NodeState("S1", THREE, Config(), lambda: 0.5, HardState(0, "S2"))
    assert violations(me)["Votes Match Role"] == Mentions("S1 … voted … candidate … term 0")


def test_no_read_waits_for_a_first_commit_that_has_happened() -> None:
    me = leader()
    leader_state(me).early_reads.append(ClientRequest("C1", 1, Get("x")))
    assert not violations(me)
    me.commit_index = 3
    assert "1 read waiting" in violations(me)["Reads In Order"]


def test_every_single_server_invariant_is_tested_here() -> None:
    assert {name for name, *_ in BROKEN} == {
        invariant.name for invariant in (*SINGLE_SERVER_INVARIANTS, DeadlinesInBounds)
    }
