SOURCE = """
def answer_append_entries(me, request):
    if request.term < me.current_term:
        return AppendEntriesReply(me.current_term, me.id, False)
    me.role = FOLLOWER
    me.leader_id = request.leader_id
    me.reset_election_timer()
    if not me.log.has(request.prev_log_index, request.prev_log_term):
        return AppendEntriesReply(me.current_term, me.id, False)
    last_new_index = me.log.merge(request.prev_log_index, request.entries)
    if request.leader_commit > me.commit_index:
        me.commit_index = max(me.commit_index, min(request.leader_commit, last_new_index))
    return AppendEntriesReply(me.current_term, me.id, True, last_new_index)
"""

OLD_TERM = "request.term < me.current_term"
FOLLOW = (
    "    me.role = FOLLOWER\n    me.leader_id = request.leader_id\n    me.reset_election_timer()\n"
)
MATCH = "me.log.has(request.prev_log_index, request.prev_log_term)"
MERGE = "me.log.merge(request.prev_log_index, request.entries)"
COMMIT = (
    "        me.commit_index = max(me.commit_index, min(request.leader_commit, last_new_index))\n"
)
LOWER = "me.commit_index = min(request.leader_commit, last_new_index)\n"

RIGHT = {
    "as in Figure 2": (),
    "with the method of the state": (FOLLOW, "    me.follow(request.leader_id, request.round)\n"),
    "with the method for the commit index": (
        COMMIT,
        "        me.commit_to(min(request.leader_commit, last_new_index))\n",
    ),
    "without the index in the answer": ("True, last_new_index", "True"),
    "with a loop over the entries": (
        f"    last_new_index = {MERGE}\n",
        """
    last_new_index = request.prev_log_index
    for entry in request.entries:
        last_new_index += 1
        if last_new_index <= me.log.last_index and not me.log.has(last_new_index, entry.term):
            me.log.replace_from(last_new_index, ())
        if last_new_index > me.log.last_index:
            me.log.append(entry)
""",
    ),
    "with the length checked first": (
        f"not {MATCH}",
        f"request.prev_log_index > me.log.last_index or not {MATCH}",
    ),
    "with the entry's term": (
        f"not {MATCH}",
        (
            "request.prev_log_index > me.log.last_index or me.log.term_at(request.prev_log_index) "
            "!= request.prev_log_term"
        ),
    ),
    "with a search for the first conflict": (
        f"    last_new_index = {MERGE}\n",
        """
    first = request.prev_log_index + 1
    last_new_index = request.prev_log_index + len(request.entries)
    numbered = enumerate(request.entries, first)
    new = [index for index, entry in numbered if not me.log.has(index, entry.term)]
    if new:
        me.log.replace_from(new[0], request.entries[new[0] - first :])
""",
    ),
    "without the condition of step 5": (
        "    if request.leader_commit > me.commit_index:\n    ",
        "",
    ),
    "with a helper": """
def accepts(log, request):
    return log.has(request.prev_log_index, request.prev_log_term)

def answer_append_entries(me, request):
    is_current = request.term >= me.current_term
    if is_current:
        me.follow(request.leader_id, request.round)
    success = is_current and accepts(me.log, request)
    last = 0
    if success:
        last = me.log.merge(request.prev_log_index, request.entries)
        me.commit_to(min(request.leader_commit, last))
    return AppendEntriesReply(me.current_term, me.id, success, last)
""",
}

SLIPS = {
    "misspells a method": ("log.merge", "log.merg"),
    "misspells the timer": ("reset_election_timer", "reset_election_timeout"),
    "has the wrong name in each reply": ("me.id", "request.leader_id"),
}

CONSTANT = {
    "always accepts": "return AppendEntriesReply(me.current_term, me.id, True)",
    "always refuses": "return AppendEntriesReply(me.current_term, me.id, False)",
}

WRONG = {
    "accepts an earlier term": (OLD_TERM, "False"),
    "refuses the current term": (OLD_TERM, "request.term <= me.current_term"),
    "does not look at the previous entry": (MATCH, "request.prev_log_index <= me.log.last_index"),
    "accepts a gap": (
        f"not {MATCH}",
        f"request.prev_log_index <= me.log.last_index and not {MATCH}",
    ),
    "keeps conflicting entries": (
        MERGE,
        (
            "request.prev_log_index + len(request.entries)\n"
            "    for entry in request.entries[me.log.last_index - request.prev_log_index :]:\n"
            "        me.log.append(entry)"
        ),
    ),
    "looks only at the length": (MATCH, "request.prev_log_index == me.log.last_index"),
    "always truncates": (MERGE, f"{MERGE}\n    me.log.replace_from(last_new_index + 1, ())"),
    "writes everything again": (
        MERGE,
        (
            "request.prev_log_index + len(request.entries)\n    "
            "me.log.replace_from(request.prev_log_index + 1, request.entries)"
        ),
    ),
    "appends at the end": (
        MERGE,
        (
            "request.prev_log_index + len(request.entries)\n    for entry in request.entries:\n"
            "        me.log.append(entry)"
        ),
    ),
    "stores nothing": (MERGE, "request.prev_log_index + len(request.entries)"),
    "commits all that the leader has": (
        "min(request.leader_commit, last_new_index)",
        "request.leader_commit",
    ),
    "commits all that it has": (
        "min(request.leader_commit, last_new_index)",
        "min(request.leader_commit, me.log.last_index)",
    ),
    "commits what it stores": ("min(request.leader_commit, last_new_index)", "last_new_index"),
    "never commits": (COMMIT, "        pass\n"),
    "confirms all that it has": ("True, last_new_index", "True, me.log.last_index"),
    "confirms one entry less": ("True, last_new_index", "True, max(last_new_index - 1, 0)"),
    "does not follow the leader": (FOLLOW, ""),
    "does not restart the timer": ("    me.reset_election_timer()\n", ""),
    "restarts the timer for earlier terms": (
        "    if request.term",
        "    me.reset_election_timer()\n    if request.term",
    ),
    "follows only if the logs match": (
        FOLLOW,
        "",
        "    last_new_index =",
        f"{FOLLOW}    last_new_index =",
    ),
    "stays a candidate": ("    me.role = FOLLOWER\n", ""),
    "forgets its vote": (
        "    me.role = FOLLOWER\n",
        "    me.role = FOLLOWER\n    me.voted_for = None\n",
    ),
    "refuses heartbeats": (f"if not {MATCH}", f"if not request.entries or not {MATCH}"),
    "accepts what does not match": ("me.id, False", "me.id, True"),
    "always refuses": (
        "def answer_append_entries(me, request):\n    return AppendEntriesReply(me.current_term, "
        "me.id, False)"
    ),
    "returns nothing": (
        "    return AppendEntriesReply(me.current_term, me.id, True, last_new_index)\n",
        "",
    ),
    "returns a pair": (
        "AppendEntriesReply(me.current_term, me.id, True, last_new_index)",
        "me.current_term, True",
    ),
    "answers with the leader's term": (
        "AppendEntriesReply(me.current_term",
        "AppendEntriesReply(request.term",
    ),
    "lowers the commit index": (
        f"    if request.leader_commit > me.commit_index:\n{COMMIT}",
        f"    {LOWER}",
    ),
    "copies step 5 word for word": (COMMIT, f"        {LOWER}"),
    "takes the entries apart": (MERGE, "me.log.merge(request.prev_log_index, request.entries[:1])"),
    "writes into the list": (
        MERGE,
        "request.prev_log_index + len(request.entries)\n    me.log.entries.extend(request.entries)",
    ),
    "appends a no-op": (
        "    return AppendEntriesReply(me.current_term, me.id, True",
        (
            "    me.log.append(Entry(me.current_term))\n    return "
            "AppendEntriesReply(me.current_term, me.id, True"
        ),
    ),
}
