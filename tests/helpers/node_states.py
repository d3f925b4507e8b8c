"""States of single servers, made by hand."""

from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, REPLICATE
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import HardState, Snapshot

THREE = Configuration(("S1", "S2", "S3"))
NOW_MS = 1_000.0


def follower(name: str = "S1") -> NodeState:
    """A follower in term 2, with a log of three entries, two of which are committed."""
    log = [
        Entry(term, Set("x", str(index)), "C1", index) for index, term in enumerate((1, 1, 2), 1)
    ]
    me = NodeState(name, THREE, PRODUCTION, lambda: 0.5, HardState(2, None), None, log)
    me.commit_index = me.last_applied = 2
    me.now_ms, me.leader_heard_ms, me.deadline_ms = NOW_MS, NOW_MS - 10, NOW_MS + 200
    return me


def leader() -> NodeState:
    """S1 as leader of term 2.

    S2 has all its entries and has answered round 2 of 3; nothing is known of S3.
    """
    me = follower()
    me.role, me.voted_for, me.leader_id, me.deadline_ms = LEADER, "S1", "S1", NOW_MS + 50
    me.progress = {"S2": Progress(4, 3, state=REPLICATE), "S3": Progress(4)}
    me.leader_state = LeaderState(
        NOW_MS - 20, round=3, answered={"S1": 3, "S2": 2}, lease_until_ms=NOW_MS + 100
    )
    me.leader_state.sent.append((3, NOW_MS - 5))
    return me


def candidate() -> NodeState:
    """S1 as candidate in term 2, with its own vote."""
    me = follower()
    me.role, me.voted_for, me.votes = CANDIDATE, "S1", {"S1"}
    return me


def leader_state(me: NodeState) -> LeaderState:
    assert me.leader_state
    return me.leader_state


def snapshot(index: int, term: int, configuration: Configuration = THREE) -> Snapshot:
    return Snapshot(index, term, configuration, b"data")


def compacted(configuration: Configuration) -> NodeState:
    """A follower whose log begins after a snapshot up to index 2."""
    me = follower()
    me.log = Log(me.log.entries[2:], 2, 1, THREE)
    me.snapshot = snapshot(2, 1, configuration)
    return me
