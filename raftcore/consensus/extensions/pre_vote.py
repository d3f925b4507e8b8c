"""Pre-vote (thesis 9.6): a server asks whether it would win before it starts a new term."""

from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import PreVoteStarted, PreVoteWithdrawn, VoteCounted
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.reasons import Reason


def start_pre_vote(me: NodeState) -> None:
    """Ask every other voter whether it would vote for this server, without starting a term."""
    me.reset_election_timer()
    me.leader_id = None
    me.pre_votes = set()
    me.asked_ms = me.now_ms
    next_term = me.current_term + 1
    me.emit(PreVoteStarted(me.now_ms, me.id, next_term))
    count_pre_vote(me, me.id)
    request = PreVote(next_term, me.id, me.log.last_index, me.log.last_term, me.asked_ms)
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, request)


def answer_pre_vote(me: NodeState, request: PreVote) -> PreVoteReply:
    """Answer whether this server would grant the vote.

    Answering does not change its term, its vote or its timer.
    """
    reason = why_no_pre_vote(me, request)
    return PreVoteReply(
        me.current_term, request.next_term, me.id, reason is None, reason, request.asked_ms
    )


def why_no_pre_vote(me: NodeState, request: PreVote) -> Reason | None:
    """Why this server would refuse its vote in the next term; None if it would grant it."""
    if request.next_term < me.current_term:
        return Reason.STALE_TERM
    if request.next_term == me.current_term and me.voted_for not in (None, request.candidate_id):
        return Reason.ALREADY_VOTED
    if me.log.is_ahead_of(request.last_log_index, request.last_log_term):
        return Reason.LOG_BEHIND
    return None


def withdraw_pre_vote(me: NodeState, candidate_id: ServerId) -> None:
    """After granting a pre-vote, stop asking for pre-votes if the candidate has the lower name.

    This avoids a split vote between the two (§5.2). A server withdraws only once per term, because
    it may be the only one that can reach a majority. The thesis has no such rule. It only affects
    when a server stands for election, never who it votes for.
    """
    if me.pre_votes and candidate_id < me.id and not me.withdrew_pre_vote:
        me.pre_votes = set()
        me.withdrew_pre_vote = True
        me.emit(PreVoteWithdrawn(me.now_ms, me.id, candidate_id, me.current_term + 1))


def refuse_pre_vote(me: NodeState, request: PreVote, reason: Reason) -> PreVoteReply:
    return PreVoteReply(me.current_term, request.next_term, me.id, False, reason, request.asked_ms)


def handle_pre_vote_reply(me: NodeState, reply: PreVoteReply) -> None:
    """Count a pre-vote.

    A pre-vote for an earlier attempt is ignored: the voter may have heard from a leader since.
    """
    of_this_attempt = reply.next_term == me.current_term + 1 and reply.asked_ms == me.asked_ms
    if me.pre_votes and of_this_attempt and reply.vote_granted:
        count_pre_vote(me, reply.voter_id)


def count_pre_vote(me: NodeState, voter: str) -> None:
    """Add a voter to the pre-votes. They are a set, so a repeated reply counts once."""
    if voter not in me.pre_votes:
        me.pre_votes.add(voter)
        me.emit(VoteCounted(me.now_ms, me.id, voter, me.current_term + 1, pre_vote=True))
