SOURCE = """
def answer_read(me, request):
    if me.leader_state is None:
        return ClientReply(request.client_id, request.sequence_num, me.id, ok=False,
                           leader_id=me.leader_id, reason=Reason.NOT_LEADER)
    if me.log.term_at(me.commit_index) != me.current_term:
        me.leader_state.early_reads.append(request)
    else:
        await_round(me, me.leader_state, request)
    return None
"""

EARLY = "me.log.term_at(me.commit_index) != me.current_term"
REFUSAL = (
    "ClientReply(request.client_id, request.sequence_num, me.id, ok=False,\n"
    "                           leader_id=me.leader_id, reason=Reason.NOT_LEADER)"
)
WAIT = "await_round(me, me.leader_state, request)"

RIGHT = {
    "as in the thesis": (),
    "with the role": ("me.leader_state is None", "me.role is not LEADER"),
    "with two conditions": (f"    if {EARLY}", f"    is_early = {EARLY}\n    if is_early"),
    "with early returns": (
        f"    else:\n        {WAIT}\n    return None",
        f"        return None\n    {WAIT}",
    ),
    "without the last line": ("    return None\n", ""),
    "with the round by hand": (
        WAIT,
        (
            "it = me.leader_state\n        it.round_is_sent and start_round(me)\n"
            "        it.reads.append(PendingRead(request, it.round))"
        ),
    ),
    "with the helper": (EARLY, "not has_committed_in_its_term(me)"),
    "with the leader's name": ("me.leader_state is None", "me.leader_id != me.id"),
    "with the steps in another order": """
def answer_read(me, request):
    if me.role is LEADER and has_committed_in_its_term(me):
        return await_round(me, me.leader_state, request)
    if me.role is LEADER:
        return me.leader_state.early_reads.append(request)
    return ClientReply(request.client_id, request.sequence_num, me.id, ok=False,
                       leader_id=me.leader_id, reason=Reason.NOT_LEADER)
""",
    "without a reason": (", reason=Reason.NOT_LEADER", ""),
    "with output": (
        "    if me.leader_state",
        "    print(me.role, request)\n    if me.leader_state",
    ),
}

SLIPS = {
    "misspells a method": ("early_reads.append", "early_reads.add"),
    "has the wrong name in each reply": ("me.id", "me.leader_id or me.id"),
}

CONSTANT = {
    "does nothing": "pass",
    "always refuses": "return refuse(me, request, Reason.NOT_LEADER, me.leader_id)",
}

WRONG = {
    "waits until everything is committed": (
        EARLY,
        f"{EARLY} or me.commit_index < me.log.last_index",
    ),
    "does nothing": "def answer_read(me, request):\n    return None",
    "answers at once": (WAIT, "me.reads.append(request)"),
    "answers on every server": (
        "    if me.leader_state is None:\n",
        "    me.reads.append(request)\n    if me.leader_state is None:\n",
    ),
    "does not wait for a commit": (EARLY, "False"),
    "always waits for a commit": (EARLY, "True"),
    "does not name the leader": (" leader_id=me.leader_id,", ""),
    "says that the read succeeded": ("ok=False", "ok=True"),
    "answers early reads at once": (
        "me.leader_state.early_reads.append(request)",
        "me.reads.append(request)",
    ),
    "writes the read to the log": (
        WAIT,
        "me.log.append(Entry(me.current_term, request.command, request.client_id))",
    ),
    "drops the read": (WAIT, "pass"),
    "waits for a round that was sent before": (
        WAIT,
        "me.leader_state.reads.append(PendingRead(request, me.leader_state.round))",
    ),
    "fails where it does not lead": ("me.leader_state is None", "me.leader_state.round is None"),
    "names itself as the leader": ("leader_id=me.leader_id", "leader_id=me.id"),
    "lets clients wait where it does not lead": (REFUSAL, "None"),
    "asks whether anything is committed": (EARLY, "me.commit_index == 0"),
    "asks for its last entry instead of a committed one": (
        EARLY,
        "me.log.last_term != me.current_term",
    ),
    "waits for both at once": ("    else:\n        await", "    if True:\n        await"),
    "refuses early reads": ("me.leader_state.early_reads.append(request)", f"return {REFUSAL}"),
    "forgets that a candidate does not lead": ("me.leader_state is None", "me.role is FOLLOWER"),
    "asks whether there is a leader": ("me.leader_state is None", "me.leader_id is None"),
    "answers with success, without a value": (
        WAIT,
        "return ClientReply(request.client_id, request.sequence_num, me.id, ok=True)",
    ),
    "returns the request": ("    return None", "    return request"),
    "swaps client and server": (
        "request.client_id, request.sequence_num, me.id",
        "me.id, request.sequence_num, request.client_id",
    ),
}
