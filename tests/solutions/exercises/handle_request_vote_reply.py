SOURCE = """
def handle_request_vote_reply(me, reply):
    if me.role is CANDIDATE and reply.term == me.current_term and reply.vote_granted:
        me.votes.add(reply.voter_id)
"""

CONDITION = "me.role is CANDIDATE and reply.term == me.current_term and reply.vote_granted"
COUNT = "me.votes.add(reply.voter_id)"

RIGHT = {
    "as in Figure 2": (),
    "with the role as text": ("me.role is CANDIDATE", "me.role == 'candidate'"),
    "with the method of the state": (COUNT, "me.count_vote(reply.voter_id)"),
    "with a new set": (COUNT, "me.votes = me.votes | {reply.voter_id}"),
    "with early returns": """
def handle_request_vote_reply(me, reply):
    if me.role is not CANDIDATE:
        return
    if reply.term != me.current_term or not reply.vote_granted:
        return
    me.votes.add(reply.voter_id)
""",
    "with later terms excluded": (
        "reply.term == me.current_term",
        "not reply.term < me.current_term",
    ),
    "with a check for repeated votes": (
        COUNT,
        "me.votes.add(reply.voter_id) if reply.voter_id not in me.votes else None",
    ),
    "with output": (COUNT, f"{COUNT}\n        print(me.votes)"),
    "with update": (COUNT, "me.votes.update([reply.voter_id])"),
    "in another order": (
        CONDITION,
        "reply.vote_granted and me.role is CANDIDATE and me.current_term == reply.term",
    ),
    "with the role's name": ("me.role is CANDIDATE", "me.role.value == 'candidate'"),
}

SLIPS = {
    "misspells a method": ("votes.add", "votes.append"),
}

CONSTANT = {
    "does nothing": "pass",
    "always counts": "me.votes.add(reply.voter_id)",
}

WRONG = {
    "does nothing": "def handle_request_vote_reply(me, reply):\n    pass",
    "counts refusals": (" and reply.vote_granted", ""),
    "counts only refusals": ("and reply.vote_granted", "and not reply.vote_granted"),
    "counts votes of earlier terms": ("reply.term == me.current_term and ", ""),
    "counts only votes of earlier terms": ("==", "<"),
    "is elected again by a late vote": (
        "    if me",
        (
            "    if me.role is LEADER and reply.term == me.current_term and reply.vote_granted:\n"
            "        me.become_leader()\n    if me"
        ),
    ),
    "counts messages": (COUNT, "me.votes.add(f'S{len(me.votes) + 1}')"),
    "counts repeated votes": (
        COUNT,
        "me.votes.add(reply.voter_id if reply.voter_id not in me.votes else reply.voter_id + '0')",
    ),
    "counts itself": (COUNT, "me.votes.add(me.id)"),
    "forgets earlier votes": (COUNT, "me.votes = {reply.voter_id}"),
    "removes the vote": (COUNT, "me.votes.discard(reply.voter_id)"),
    "keeps a number": (COUNT, "me.votes = len(me.votes) + 1"),
    "keeps a list": (COUNT, "me.votes = [*me.votes, reply.voter_id]"),
    "votes for the voter": (COUNT, f"{COUNT}\n        me.voted_for = reply.voter_id"),
    "leads after the first vote": (COUNT, f"{COUNT}\n        me.become_leader()"),
    "leads without a majority": (
        COUNT,
        f"{COUNT}\n        if len(me.votes) >= 2:\n            me.become_leader()",
    ),
    "gives up after a refusal": (
        SOURCE,
        f"{SOURCE}    elif not reply.vote_granted:\n        me.step_down()\n",
    ),
    "restarts the timer": (COUNT, f"{COUNT}\n        me.reset_election_timer()"),
    "enters the next term": (COUNT, f"{COUNT}\n        me.current_term += 1"),
    "only returns the votes": (COUNT, "return me.votes | {reply.voter_id}"),
    "answers the voter": (COUNT, f"{COUNT}\n        me.send(reply.voter_id, reply)"),
    "reads a field that is not there": ("reply.vote_granted", "reply.granted"),
    "counts only S2 and S3": (
        "and reply.vote_granted",
        "and reply.vote_granted and reply.voter_id in ('S2', 'S3')",
    ),
    "stops at three votes": (CONDITION, f"{CONDITION} and len(me.votes) < 2"),
    "keeps votes in a global variable": (
        SOURCE,
        f"votes = set(){SOURCE}        votes.add(reply.voter_id)\n        me.votes = set(votes)\n",
    ),
    "divides by zero": (COUNT, "me.votes.add(reply.voter_id / 0)"),
    "counts all voters": (COUNT, "me.votes = set(me.configuration.all_voters)"),
    "raises on a refusal": ("    if me", "    assert reply.vote_granted\n    if me"),
}
