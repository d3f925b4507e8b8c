SOURCE = """
def answer_request_vote(me, request):
    if request.term < me.current_term:
        return RequestVoteReply(me.current_term, me.id, False)
    if me.voted_for not in (None, request.candidate_id):
        return RequestVoteReply(me.current_term, me.id, False)
    if (request.last_log_term, request.last_log_index) < (me.log.last_term, me.log.last_index):
        return RequestVoteReply(me.current_term, me.id, False)
    me.voted_for = request.candidate_id
    me.reset_election_timer()
    return RequestVoteReply(me.current_term, me.id, True)
"""

OLD_TERM = "request.term < me.current_term"
VOTED = "me.voted_for not in (None, request.candidate_id)"
BEHIND = "(request.last_log_term, request.last_log_index) < (me.log.last_term, me.log.last_index)"
VOTE = "    me.voted_for = request.candidate_id\n"
TIMER = "    me.reset_election_timer()\n"
FIRST = "    if request.term"
REFUSE = "        return RequestVoteReply(me.current_term, me.id, False)\n"

RIGHT = {
    "as in Figure 2": (),
    "with the methods of the state": (VOTE + TIMER, "    me.vote_for(request.candidate_id)\n"),
    "with the method of the log": (
        BEHIND,
        "me.log.is_ahead_of(request.last_log_index, request.last_log_term)",
    ),
    "with nested conditions": (
        BEHIND,
        (
            "not request.last_log_term > me.log.last_term and (request.last_log_term < "
            "me.log.last_term or BEHIND)"
        ),
        "BEHIND",
        "request.last_log_index < me.log.last_index",
    ),
    "with named arguments": ("me.id, True", "voter_id=me.id, vote_granted=True"),
    "with a reason": ("me.id, False", "me.id, False, Reason.LOG_BEHIND"),
    "with one condition": """
def is_behind(request, log):
    return (request.last_log_term, request.last_log_index) < (log.last_term, log.last_index)

def answer_request_vote(me, request):
    unspent = me.voted_for in (None, request.candidate_id)
    granted = request.term == me.current_term and unspent and not is_behind(request, me.log)
    if granted:
        me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, granted)
""",
    "with the log checked first": (
        f"    if {VOTED}:\n{REFUSE}    if {BEHIND}:\n{REFUSE}",
        f"    if {BEHIND}:\n{REFUSE}    if {VOTED}:\n{REFUSE}",
    ),
    "with output": (FIRST, f"    print(me.id, request)\n{FIRST}"),
    "with the timer first": (VOTE + TIMER, TIMER + VOTE),
}

SLIPS = {
    "misspells a method": ("reset_election_timer", "reset_election_timeout"),
    "has the wrong name in each reply": ("me.id", "request.candidate_id"),
}

CONSTANT = {
    "always grants": "return RequestVoteReply(me.current_term, me.id, True)",
    "always refuses": "return RequestVoteReply(me.current_term, me.id, False)",
    "always votes": (
        "me.vote_for(request.candidate_id); return RequestVoteReply(me.current_term, me.id, True)"
    ),
}

WRONG = {
    "votes in an earlier term": (OLD_TERM, "False"),
    "refuses the current term": (OLD_TERM, "request.term <= me.current_term"),
    "compares the terms the wrong way round": (OLD_TERM, "request.term > me.current_term"),
    "votes twice": (VOTED, "False"),
    "does not repeat its vote": (VOTED, "me.voted_for is not None"),
    "needs a vote to vote": (VOTED, "me.voted_for != request.candidate_id"),
    "votes only for others than before": (VOTED, "me.voted_for == request.candidate_id"),
    "asks for the leader instead of the vote": (VOTED, "me.leader_id is not None"),
    "ignores the logs": (BEHIND, "False"),
    "compares only the lengths": (BEHIND, "request.last_log_index < me.log.last_index"),
    "compares only the last terms": (BEHIND, "request.last_log_term < me.log.last_term"),
    "compares the index before the term": (
        BEHIND,
        "(request.last_log_index, request.last_log_term) < (me.log.last_index, me.log.last_term)",
    ),
    "refuses only if both are behind": (
        BEHIND,
        "request.last_log_term < me.log.last_term and request.last_log_index < me.log.last_index",
    ),
    "refuses if one is behind": (
        BEHIND,
        "request.last_log_term < me.log.last_term or request.last_log_index < me.log.last_index",
    ),
    "refuses an equal log": (BEHIND, BEHIND.replace("<", "<=")),
    "refuses a longer log": (
        BEHIND,
        f"{BEHIND} or request.last_log_index > me.log.last_index",
    ),
    "compares the logs the wrong way round": (BEHIND, BEHIND.replace("<", ">")),
    "compares with what is committed": (BEHIND, "request.last_log_index < me.commit_index"),
    "compares the log's term with its own": (BEHIND, "request.last_log_term < me.current_term"),
    "forgets its vote": (VOTE, ""),
    "votes for itself": (VOTE, "    me.voted_for = me.id\n"),
    "does not restart the timer": (TIMER, ""),
    "always restarts the timer": (FIRST, TIMER + FIRST),
    "saves the vote before it checks the log": (f"    if {BEHIND}", f"{VOTE}    if {BEHIND}"),
    "answers with the candidate's term": (
        "RequestVoteReply(me.current_term",
        "RequestVoteReply(request.term",
    ),
    "answers in the candidate's name": ("me.id, True", "request.candidate_id, True"),
    "enters the next term": (FIRST, f"    me.current_term = request.term + 1\n{FIRST}"),
    "forgets its vote first": (FIRST, f"    me.voted_for = None\n{FIRST}"),
    "returns nothing when it refuses": (
        "return RequestVoteReply(me.current_term, me.id, False)",
        "return None",
    ),
    "returns a bool": ("RequestVoteReply(me.current_term, me.id, True)", "True"),
    "fails on an empty log": (FIRST, f"    last = me.log.entries[-1]\n{FIRST}"),
    "changes the message": (FIRST, f"    request.term = me.current_term\n{FIRST}"),
    "keeps votes in a global variable": "votes = {}\n"
    + SOURCE.replace(
        "me.voted_for not in (None,", "votes.get((me.id, me.current_term)) not in (None,"
    ).replace(VOTE, f"{VOTE}    votes[me.id, me.current_term] = me.voted_for\n"),
    "sends the answer, too": (
        TIMER,
        (
            f"{TIMER}    me.send(request.candidate_id, RequestVoteReply(me.current_term, me.id, "
            "True))\n"
        ),
    ),
}
