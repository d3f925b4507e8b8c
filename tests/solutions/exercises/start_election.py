SOURCE = """
def start_election(me):
    me.current_term += 1
    me.role = CANDIDATE
    me.voted_for = me.id
    me.votes = {me.id}
    me.reset_election_timer()
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term))
"""

TERM = "    me.current_term += 1\n"
ROLE = "    me.role = CANDIDATE\n"
VOTE = "    me.voted_for = me.id\n"
COUNT = "    me.votes = {me.id}\n"
TIMER = "    me.reset_election_timer()\n"
VOTERS = "me.configuration.all_voters"
SEND = "me.send(voter, RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term))"

RIGHT = {
    "as in Figure 2": (),
    "with the method of the state": (
        TERM + ROLE + VOTE + COUNT + TIMER,
        "    me.become_candidate()\n",
    ),
    "with methods for the vote": (
        VOTE + COUNT + TIMER,
        "    me.vote_for(me.id)\n    me.votes = set()\n    me.count_vote(me.id)\n",
    ),
    "with the timer first": (TERM, TIMER + TERM, f"{COUNT}{TIMER}", COUNT),
    "with the role first": (TERM + ROLE, ROLE + TERM),
    "with one message for all": (
        f"    for voter in {VOTERS}",
        (
            "    request = RequestVote(me.current_term, me.id, me.log.last_index, "
            f"me.log.last_term)\n    for voter in {VOTERS}"
        ),
        SEND,
        "me.send(voter, request)",
    ),
    "with sets": (VOTERS, "sorted(set(me.configuration.all_voters) - {me.id})"),
    "with the voters in another order": (VOTERS, "reversed(me.configuration.all_voters)"),
    "with the groups of voters": (
        VOTERS,
        "{*me.configuration.voters, *me.configuration.next_voters}",
    ),
    "with the last entry": ("me.log.last_term", "me.log.term_at(me.log.last_index)"),
}

SLIPS = {
    "misspells a method": ("reset_election_timer", "reset_election_timeout"),
    "has the wrong name in its request": ("me.current_term, me.id", "me.current_term, voter"),
}

CONSTANT = {
    "does nothing": "pass",
    "only restarts the timer": "me.reset_election_timer()",
}

WRONG = {
    "stays in its term": (TERM, ""),
    "skips a term": ("+= 1", "+= 2"),
    "stays a follower": (ROLE, ""),
    "leads at once": (ROLE, "    me.become_leader()\n"),
    "does not vote for itself": (VOTE, ""),
    "votes for nobody": (VOTE, "    me.voted_for = None\n"),
    "does not count its own vote": (COUNT, "    me.votes = set()\n"),
    "keeps the votes from before": (COUNT, "    me.votes.add(me.id)\n    me.votes.add('S9')\n"),
    "counts all votes at once": (COUNT, "    me.votes = set(me.configuration.all_voters)\n"),
    "does not restart the timer": (TIMER, ""),
    "asks nobody": (SEND, "pass"),
    "asks itself": ("if voter != me.id", "if True"),
    "asks one server": (SEND, f"{SEND}\n            break"),
    "asks twice": (SEND, f"{SEND}\n            {SEND}"),
    "asks only the old voters": (VOTERS, "me.configuration.voters"),
    "asks the learners, too": (VOTERS, "me.configuration.members"),
    "always asks S1 to S5": (VOTERS, "('S1', 'S2', 'S3', 'S4', 'S5')"),
    "asks for the next term": ("RequestVote(me.current_term", "RequestVote(me.current_term + 1"),
    "asks before it enters the term": (TERM, "", SEND, f"{SEND}\n{TERM}"),
    "asks in the leader's name": (
        "RequestVote(me.current_term, me.id",
        "RequestVote(me.current_term, voter",
    ),
    "tells its commit index": ("me.log.last_index,", "me.commit_index,"),
    "tells the length of the list": ("me.log.last_index,", "len(me.log.entries) + 1,"),
    "tells its own term": ("me.log.last_term", "me.current_term"),
    "swaps index and term": (
        "me.log.last_index, me.log.last_term",
        "me.log.last_term, me.log.last_index",
    ),
    "sends a heartbeat": (
        SEND,
        "me.send(voter, AppendEntries(me.current_term, me.id, 0, 0, (), 0))",
    ),
    "returns the request": ("me.send(voter, ", "return (voter, "),
    "sends text": (SEND, "me.send(voter, 'vote for me')"),
    "commits its log": (TIMER, f"{TIMER}    me.commit_index = me.log.last_index\n"),
    "does nothing": "def start_election(me):\n    pass",
    "adds an entry": (TIMER, f"{TIMER}    me.log.append(Entry(me.current_term))\n"),
}
