"""The state invariants of raftcore.checks.state_invariants, applied to the states of a model."""

from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.checks.state_invariants.cross_server import (
    MatchIndexIsReplicated,
    RoundWasDelivered,
    SavedIndexIsDurable,
    TermAndVoteAreDurable,
)
from raftcore.checks.state_invariants.two_state import check_step
from raftcore.modelcheck.model_invariants import BrokenInvariant, DeliveredRound, GhostState
from raftcore.modelcheck.state import Packet
from raftcore.modelcheck.transitions import ModelServerState, Transition
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.messages import AppendEntries


def check_own_state(transition: Transition) -> BrokenInvariant | None:
    before = transition.before
    after = transition.after
    if after.notes is None:
        return None
    if after.flaw:
        return _broken(*after.flaw)
    if before.notes:
        flaws = check_step(before.notes, after.notes)
        if flaws:
            return _broken(*flaws[0])
    wrong = SavedIndexIsDurable.find_violation(after.notes, after.synced_index)
    if wrong:
        return _broken(SavedIndexIsDurable, wrong, (after.server,))
    for packet in transition.outputs:
        if isinstance(packet, Packet):
            wrong = TermAndVoteAreDurable.find_violation(
                packet.source, packet.target, packet.message, after.synced_term, after.synced_vote
            )
            if wrong:
                return _broken(TermAndVoteAreDurable, wrong, (after.server,))
    return None


def check_match_index(
    leader: ModelServerState, follower: ModelServerState
) -> BrokenInvariant | None:
    """Check a leader's match index against the follower's log.

    A follower in a later term may have changed its log.
    """
    if leader.notes is None or follower.current_term > leader.current_term:
        return None
    match = leader.notes.matches.get(follower.server)
    wrong = (
        MatchIndexIsReplicated.find_violation(leader.notes, match, follower, follower.synced_index)
        if match
        else ""
    )
    return (
        _broken(MatchIndexIsReplicated, wrong, (leader.server, follower.server)) if wrong else None
    )


def record_delivery(ghost_state: GhostState, packet: Packet, me: ModelServerState) -> GhostState:
    request = packet.message
    if (
        not isinstance(request, AppendEntries)
        or not request.round
        or me.current_term > request.term
    ):
        return ghost_state
    now = DeliveredRound(me.server, request.leader_id, request.term, request.round)
    before = next(
        (delivered for delivered in ghost_state.delivered_rounds if delivered[:2] == now[:2]), None
    )
    if before and before >= now:
        return ghost_state
    return ghost_state._replace(delivered_rounds=ghost_state.delivered_rounds - {before} | {now})


def check_answered_rounds(
    ghost_state: GhostState, leader: ModelServerState
) -> BrokenInvariant | None:
    """Check that the heartbeat rounds that this leader counts as answered were delivered."""
    if leader.notes is None:
        return None
    wrong = RoundWasDelivered.find_violation(
        leader.notes,
        {
            (delivered.follower, delivered.leader): (delivered.term, delivered.round)
            for delivered in ghost_state.delivered_rounds
        },
    )
    return _broken(RoundWasDelivered, wrong, (leader.server,)) if wrong else None


def _broken(
    invariant: type[StateInvariant], sentence: str, servers: tuple[ServerId, ...]
) -> BrokenInvariant:
    return BrokenInvariant(invariant.name, sentence, servers)
