"""Leader election (§5.2) with the election restriction (§5.4.1).

Each rule is a function of the server's state and one message.
"""

from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE
from raftcore.vocabulary.messages import Entry, RequestVote, RequestVoteReply
from raftcore.vocabulary.reasons import Reason


def start_election(me: NodeState) -> None:
    """Start a new term as a candidate and request a vote from every other voter (§5.2)."""
    me.become_candidate()
    request = RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term)
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, request)


def answer_request_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    """RequestVote RPC, receiver (Figure 2). The step numbers are the paper's."""
    if request.term < me.current_term:  # 1
        return refuse_vote(me, Reason.STALE_TERM)

    unspent = me.voted_for in (None, request.candidate_id)
    if not unspent:  # 2
        return refuse_vote(me, Reason.ALREADY_VOTED)

    up_to_date = not me.log.is_ahead_of(request.last_log_index, request.last_log_term)
    if not up_to_date:  # 2, §5.4.1
        return refuse_vote(me, Reason.LOG_BEHIND)

    me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, vote_granted=True)


def refuse_vote(me: NodeState, reason: Reason) -> RequestVoteReply:
    return RequestVoteReply(me.current_term, me.id, vote_granted=False, reason=reason)


def handle_request_vote_reply(me: NodeState, reply: RequestVoteReply) -> None:
    """Count a vote, unless it is for an earlier term or the election is already decided."""
    of_this_election = me.role is CANDIDATE and reply.term == me.current_term
    if of_this_election and reply.vote_granted:
        me.count_vote(reply.voter_id)


def start_leading(me: NodeState) -> None:
    """Become the leader and append a no-op entry (§8).

    Committing that entry also commits the entries from earlier terms (§5.4.2). With `no_op` off,
    that is left to the next write, unless a membership change is waiting for it (§6).
    """
    me.become_leader()
    is_changing = me.configuration.is_joint or me.log.configuration_index > me.commit_index
    if me.config.no_op or is_changing:
        me.log.append(Entry(me.current_term, at_ms=me.now_ms))
