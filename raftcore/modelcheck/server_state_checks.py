"""The state invariants of raftcore.checks.state_invariants, applied to the states of a model.

A server state's `notes` are the summary of its variables that these invariants read. They are None
while the server is down. Its `flaw` is an invariant that the state violates by itself.
"""

from raftcore.checks.invariants.elections import VoteOnce
from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.checks.state_invariants.cross_server import (
    MatchIndexIsReplicated,
    RoundWasDelivered,
    SavedIndexIsDurable,
    TermAndVoteAreDurable,
)
from raftcore.checks.state_invariants.two_state import ServerSummary, check_step
from raftcore.modelcheck.model_invariants import BrokenInvariant, DeliveredRound, GhostState
from raftcore.modelcheck.state import Packet
from raftcore.modelcheck.transitions import ModelServerState, Transition
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.messages import AppendEntries


def check_own_state(transition: Transition) -> BrokenInvariant | None:
    """The first state invariant that the server violates by itself in this transition."""
    before = transition.before
    after = transition.after
    if after.notes is None:
        return None
    if after.flaw:
        return _broken(*after.flaw)
    if before.notes:
        if broken := _check_vote(before.notes, after.notes):
            return broken
        flaws = check_step(before.notes, after.notes)
        if flaws:
            return _broken(*flaws[0])
    sentence = SavedIndexIsDurable.find_violation(after.notes, after.synced_index)
    if sentence:
        return _broken(SavedIndexIsDurable, sentence, (after.server,))
    for packet in transition.outputs:
        if isinstance(packet, Packet):
            sentence = TermAndVoteAreDurable.find_violation(
                packet.source, packet.target, packet.message, after.synced_term, after.synced_vote
            )
            if sentence:
                return _broken(TermAndVoteAreDurable, sentence, (after.server,))
    return None


def _check_vote(before: ServerSummary, after: ServerSummary) -> BrokenInvariant | None:
    """Check that a server keeps its vote within a term. In a cluster, events show this."""
    if before.term != after.term or before.voted_for in (None, after.voted_for):
        return None
    sentence = (
        f"{after.server} changed its vote in term {after.term} from {before.voted_for} to "
        f"{after.voted_for or 'nobody'}"
    )
    return BrokenInvariant(VoteOnce.name, sentence, (after.server,))


def check_match_index(
    leader: ModelServerState, follower: ModelServerState
) -> BrokenInvariant | None:
    """Check a leader's match index against the follower's log.

    A follower in a later term is not checked, since a newer leader may have changed its log.
    """
    if leader.notes is None or follower.current_term > leader.current_term:
        return None
    match = leader.notes.matches.get(follower.server)
    if not match:
        return None
    sentence = MatchIndexIsReplicated.find_violation(
        leader.notes, match, follower, follower.synced_index
    )
    if not sentence:
        return None
    return _broken(MatchIndexIsReplicated, sentence, (leader.server, follower.server))


def record_delivery(ghost_state: GhostState, packet: Packet, me: ModelServerState) -> GhostState:
    """The ghost state after this packet is delivered, with its heartbeat round if that is new."""
    request = packet.message
    if (
        not isinstance(request, AppendEntries)
        or not request.round
        or me.current_term > request.term
    ):
        return ghost_state
    new_round = DeliveredRound(me.server, request.leader_id, request.term, request.round)
    rounds = ghost_state.delivered_rounds
    for old_round in ghost_state.delivered_rounds:
        if old_round.follower == me.server and old_round.leader == request.leader_id:
            if (old_round.term, old_round.round) >= (new_round.term, new_round.round):
                return ghost_state
            rounds -= {old_round}
    return ghost_state._replace(delivered_rounds=rounds | {new_round})


def check_answered_rounds(
    ghost_state: GhostState, leader: ModelServerState
) -> BrokenInvariant | None:
    """Check that the heartbeat rounds that this leader counts as answered were delivered."""
    if leader.notes is None:
        return None
    sentence = RoundWasDelivered.find_violation(
        leader.notes,
        {
            (delivery.follower, delivery.leader): (delivery.term, delivery.round)
            for delivery in ghost_state.delivered_rounds
        },
    )
    return _broken(RoundWasDelivered, sentence, (leader.server,)) if sentence else None


def _broken(
    invariant: type[StateInvariant], sentence: str, servers: tuple[ServerId, ...]
) -> BrokenInvariant:
    return BrokenInvariant(invariant.name, sentence, servers)
