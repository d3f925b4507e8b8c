"""Wrong rules that some challenges start with. raftcore/bugs has more."""

from msgspec.structs import replace

from raftcore.consensus import election
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply


def vote_for_any_log(me: NodeState, request: RequestVote) -> RequestVoteReply:
    """Vote without comparing the logs."""
    request_with_own_log = replace(
        request, last_log_index=me.log.last_index, last_log_term=me.log.last_term
    )
    # wrong: the candidate may lack committed entries (§5.4.1)
    return election.answer_request_vote(me, request_with_own_log)


def vote_for_all(me: NodeState, request: RequestVote) -> RequestVoteReply:
    """Vote for every candidate that asks."""
    if request.term == me.current_term:
        me.voted_for = None  # wrong: a server has one vote in a term (§5.2)
    return election.answer_request_vote(me, request)
