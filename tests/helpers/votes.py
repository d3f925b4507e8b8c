"""A right and a wrong solution of exercise 01, each as the text of a file."""

RIGHT = """from raftcore import RequestVoteReply

def answer_request_vote(me, request):
    free = me.voted_for in (None, request.candidate_id)
    behind = me.log.is_ahead_of(request.last_log_index, request.last_log_term)
    granted = request.term == me.current_term and free and not behind
    if granted:
        me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
"""

WRONG = RIGHT.replace(" and not behind", "")
