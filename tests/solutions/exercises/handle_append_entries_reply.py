SOURCE = """
def handle_append_entries_reply(me, reply):
    follower = me.progress.get(reply.follower_id)
    if follower is None or reply.term != me.current_term:
        return
    if reply.success:
        follower.match_index = max(follower.match_index, reply.match_index)
        follower.next_index = max(follower.next_index, reply.match_index + 1)
    else:
        follower.next_index = max(follower.match_index + 1, follower.next_index - 1)
"""

CURRENT = " or reply.term != me.current_term"
MATCH = "        follower.match_index = max(follower.match_index, reply.match_index)\n"
NEXT = "        follower.next_index = max(follower.next_index, reply.match_index + 1)\n"
RETRY = "follower.next_index = max(follower.match_index + 1, follower.next_index - 1)"

RIGHT = {
    "with the role first": (
        (
            "    follower = me.progress.get(reply.follower_id)\n"
            "    if follower is None or reply.term != me.current_term:\n        return\n"
        ),
        (
            "    if me.role is not LEADER or reply.term != me.current_term:\n        return\n"
            "    follower = me.progress[reply.follower_id]\n"
        ),
    ),
    "as in Figure 2": (),
    "with nextIndex right after matchIndex": (
        NEXT,
        "        follower.next_index = follower.match_index + 1\n",
    ),
    "with the method of the follower": (
        MATCH + NEXT,
        "        follower.update_match(reply.match_index, me.leader_state.round)\n",
    ),
    "with the role": (
        "    if follower is None",
        "    if me.role is not LEADER or follower is None",
    ),
    "with the hint": (
        "follower.next_index - 1)",
        "min(follower.next_index - 1, reply.conflict_index))",
    ),
    "with one comparison": (
        MATCH + NEXT,
        (
            "        if reply.match_index > follower.match_index:\n"
            "            follower.match_index = reply.match_index\n"
            "            follower.next_index = max(follower.next_index, reply.match_index + 1)\n"
        ),
    ),
    "with an exception": (
        "    follower = me.progress.get(reply.follower_id)\n",
        (
            "    try:\n        follower = me.progress[reply.follower_id]\n    except KeyError:\n"
            "        return\n"
        ),
    ),
    "with the last entry that matches": (RETRY, "follower.next_index = follower.match_index + 1"),
    "with a loop over the followers": """
def handle_append_entries_reply(me, reply):
    for name, follower in me.progress.items():
        if name != reply.follower_id or reply.term < me.current_term:
            continue
        if not reply.success and follower.next_index > follower.match_index + 1:
            follower.next_index -= 1
        elif reply.success:
            follower.match_index = max(follower.match_index, reply.match_index)
            follower.next_index = max(follower.next_index, follower.match_index + 1)
""",
    "with output": (MATCH, f"        print(reply.follower_id, reply.match_index)\n{MATCH}"),
}

SLIPS = {
    "misspells a field": ("reply.match_index + 1", "reply.matchIndex + 1"),
}

CONSTANT = {
    "does nothing": "pass",
    "always steps back": "for it in me.progress.values(): it.next_index = it.match_index + 1",
}

WRONG = {
    "sends the last confirmed entry again": (
        NEXT,
        "        follower.next_index = max(1, follower.match_index)\n",
    ),
    "believes a late reply": (MATCH, "        follower.match_index = reply.match_index\n"),
    "decrements nextIndex without a limit": (RETRY, "follower.next_index -= 1"),
    "ignores refusals": (RETRY, "pass"),
    "does nothing": "def handle_append_entries_reply(me, reply):\n    pass",
    "ignores the term": (CURRENT, ""),
    "takes a refusal for a success": (
        "if reply.success:",
        (
            "if True:\n        reply = reply if reply.success else type(reply)(reply.term, "
            "reply.follower_id, True, reply.prev_log_index)"
        ),
    ),
    "learns from refusals": (RETRY, "follower.match_index = reply.prev_log_index"),
    "does not raise matchIndex": (MATCH, ""),
    "does not raise nextIndex": (NEXT, ""),
    "believes that everything is stored": ("reply.match_index)", "me.log.last_index)"),
    "raises matchIndex by one": (
        "max(follower.match_index, reply.match_index)",
        "follower.match_index + 1",
    ),
    "confirms one entry too many": (
        MATCH,
        MATCH.replace("reply.match_index)", "reply.match_index + 1)"),
    ),
    "updates the wrong server": (
        "me.progress.get(reply.follower_id)",
        "next(iter(me.progress.values()), None)",
    ),
    "commits at once": (
        NEXT,
        f"{NEXT}        me.commit_index = max(me.commit_index, reply.match_index)\n",
    ),
    "forgets matchIndex after a refusal": (RETRY, "follower.match_index = 0"),
    "fails where it does not lead": (
        "me.progress.get(reply.follower_id)",
        "me.progress[reply.follower_id]",
    ),
    "steps down after a refusal": (RETRY, "me.step_down()"),
    "only returns matchIndex": (MATCH, "        return reply.match_index\n"),
    "keeps text": (MATCH, "        follower.match_index = str(reply.match_index)\n"),
    "lowers matchIndex": (MATCH, "        follower.match_index = max(reply.match_index - 1, 0)\n"),
    "enters the next term": (NEXT, f"{NEXT}        me.current_term += 1\n"),
    "takes what it has sent for what is stored": (
        "max(follower.match_index, reply.match_index)",
        "follower.next_index - 1",
    ),
    "updates all followers": (
        MATCH,
        (
            "        for it in me.progress.values():\n            it.match_index = "
            "max(it.match_index, reply.match_index)\n"
        ),
    ),
    "steps down after a late reply": (
        "    if follower is None",
        "    if reply.term != me.current_term:\n        me.step_down()\n    if follower is None",
    ),
    "sends the entries itself": (NEXT, f"{NEXT}        me.send(reply.follower_id, reply)\n"),
}
