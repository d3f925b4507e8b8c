"""State invariants that compare a server before and after a step, by a summary of its state.

A leader numbers its heartbeats in "rounds", and must remember a round until a quorum has answered.
"""

from collections.abc import Mapping
from typing import NamedTuple

from raftcore.checks.coverage.clients import quorum_heard
from raftcore.checks.coverage.elections import vote_granted
from raftcore.checks.state_invariants.base import StateInvariant, StateViolation
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.quorum import quorum_index


class Match(NamedTuple):
    """A leader's matchIndex for a follower, and that entry's term (None if it is compacted)."""

    follower: ServerId
    match_index: Index
    term: Term | None


class ServerSummary(NamedTuple):
    """The part of a server's state that the next step is compared with.

    The fields after `is_leader` are set only for a leader.

    Attributes:
        leader: The leader that it follows, or last followed in this term.
        round: Its latest heartbeat round.
        answered: The latest round that each server has answered.
        quorum_round: The latest round that a quorum has answered.
        oldest_pending_round: The oldest round that still waits for a quorum, or 0.
        matches: The matchIndex of each follower, unless it is 0.
    """

    server: ServerId
    term: Term
    voted_for: ServerId | None
    synced_index: Index
    leader: ServerId | None
    configuration_index: Index
    is_leader: bool = False
    round: int = 0
    answered: Mapping[ServerId, int] = {}
    quorum_round: int = 0
    oldest_pending_round: int = 0
    matches: Mapping[ServerId, Match] = {}


def summarize_server(me: NodeState) -> ServerSummary:
    leader_state = me.leader_state
    summary = ServerSummary(
        me.id,
        me.current_term,
        me.voted_for,
        me.synced_index,
        me.leader_id,
        me.log.configuration_index,
    )
    if leader_state is None or me.role is not LEADER:
        return summary
    return summary._replace(
        is_leader=True,
        round=leader_state.round,
        answered=dict(leader_state.answered),
        quorum_round=quorum_index(me.configuration, leader_state.answered),
        oldest_pending_round=leader_state.sent[0][0] if leader_state.sent else 0,
        matches=_matches(me),
    )


def _matches(me: NodeState) -> dict[ServerId, Match]:
    log = me.log
    matches = {}
    for follower, progress in me.progress.items():
        index = progress.match_index
        if index:
            matches[follower] = Match(
                follower,
                index,
                log.term_at(index) if log.base_index <= index <= log.last_index else None,
            )
    return matches


class OneLeaderPerTerm(StateInvariant):
    """Within a term, a server follows at most one leader, even if it has no leader in between."""

    name = "One Leader Per Term"
    section = "§5.2"
    premise = vote_granted

    @staticmethod
    def find_violation(before: ServerSummary, after: ServerSummary) -> str:
        """What is wrong, as a phrase to follow the server's name; "" if nothing is."""
        if before.term != after.term:
            return ""
        if before.leader and after.leader and after.leader != before.leader:
            leaders = f"first {before.leader} and then {after.leader}"
            return f"regarded {leaders} as the leader of term {after.term}"
        return ""


class MonotonicRounds(StateInvariant):
    """While a server leads, its heartbeat rounds and the answered rounds never decrease, and each
    is kept until a quorum answers.
    """

    name = "Monotonic Rounds"
    section = ""
    premise = quorum_heard

    @staticmethod
    def find_violation(before: ServerSummary, after: ServerSummary) -> str:
        """What is wrong, as a phrase to follow the server's name; "" if nothing is."""
        if not (before.is_leader and after.is_leader and before.term == after.term):
            return ""
        if after.round < before.round:
            return (
                f"went back from round {before.round} to round {after.round} in term {after.term}"
            )
        for name, old_round in before.answered.items():
            new_round = after.answered.get(name, 0)
            if new_round < old_round:
                return f"lowered the answered round of {name} from {old_round} to {new_round}"
        quorum_round = max(before.quorum_round, after.quorum_round)
        has_forgotten_round = (
            before.oldest_pending_round > quorum_round
            and after.oldest_pending_round != before.oldest_pending_round
        )
        # A new configuration has other quorums, so the round may have been answered by one of them.
        if has_forgotten_round and before.configuration_index == after.configuration_index:
            return (
                f"forgot round {before.oldest_pending_round}, but a quorum has answered only up to "
                f"round {quorum_round}"
            )
        return ""


TWO_STATE_INVARIANTS: tuple[type[OneLeaderPerTerm | MonotonicRounds], ...] = (
    OneLeaderPerTerm,
    MonotonicRounds,
)


def check_step(before: ServerSummary, after: ServerSummary) -> list[StateViolation]:
    violations: list[StateViolation] = []
    for invariant in TWO_STATE_INVARIANTS:
        problem = invariant.find_violation(before, after)
        if problem:
            violations.append(
                StateViolation(invariant, f"{after.server} {problem}", (after.server,))
            )
    return violations


def keep_last_leader(before: ServerSummary, after: ServerSummary) -> ServerSummary:
    """Return `after`, keeping the term's previous leader if the server now follows none."""
    if before.term == after.term and before.leader and not after.leader:
        return after._replace(leader=before.leader)
    return after
