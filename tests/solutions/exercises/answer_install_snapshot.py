SOURCE = """
def answer_install_snapshot(me, request):
    index = request.last_included_index
    if request.term < me.current_term:
        return InstallSnapshotReply(me.current_term, me.id, 0, 0, False, reason=Reason.STALE_TERM)
    me.follow(request.leader_id, request.round)
    if index <= me.commit_index:
        return InstallSnapshotReply(me.current_term, me.id, index, 0, True, request.round)
    if me.incoming_snapshot is None or not me.incoming_snapshot.matches(request):
        me.incoming_snapshot = SnapshotTransfer(request)
    received = me.incoming_snapshot.data
    if request.offset == len(received):
        received += request.data
        if request.done:
            install_snapshot(me, Snapshot(
                index, request.last_included_term, request.configuration, bytes(received)
            ))
            return InstallSnapshotReply(me.current_term, me.id, index, 0, True, request.round)
    return InstallSnapshotReply(me.current_term, me.id, index, len(received), False, request.round)
"""

RIGHT = {
    "with the bytes of a complete snapshot": (
        "index, 0, True",
        "index, request.offset + len(request.data), True",
    ),
    "as in Figure 13": (),
    "with the chunk joined in another way": (
        "received += request.data",
        "received.extend(request.data)",
    ),
    "with the chunk checked the other way round": (
        "request.offset == len(received)",
        "not request.offset != len(received)",
    ),
    "with the old snapshot's range": ("index <= me.commit_index", "not index > me.commit_index"),
    "without the number of the heartbeat": (
        "index, len(received), False, request.round",
        "index, len(received), False",
    ),
    "without a reason": (", reason=Reason.STALE_TERM", ""),
    "with output": ("    index = ", "    print(me.id, request.offset)\n    index = "),
    "with one answer": """
def answer_install_snapshot(me, request):
    index, offset, installed = request.last_included_index, 0, False
    if request.term < me.current_term:
        return InstallSnapshotReply(
            me.current_term, me.id, index, offset, installed, reason=Reason.STALE_TERM
        )
    me.follow(request.leader_id, request.round)
    if index <= me.commit_index:
        installed = True
    else:
        if not (me.incoming_snapshot and me.incoming_snapshot.matches(request)):
            me.incoming_snapshot = SnapshotTransfer(request)
        if len(me.incoming_snapshot.data) == request.offset:
            me.incoming_snapshot.data += request.data
            installed = request.done
        offset = len(me.incoming_snapshot.data)
        if installed:
            data = bytes(me.incoming_snapshot.data)
            snapshot = Snapshot(index, request.last_included_term, request.configuration, data)
            install_snapshot(me, snapshot)
            offset = 0
    return InstallSnapshotReply(me.current_term, me.id, index, offset, installed, request.round)
""",
    "with a new bytearray": (
        "        received += request.data\n",
        (
            "        me.incoming_snapshot.data = received = bytearray(bytes(received) + "
            "request.data)\n"
        ),
    ),
    "with an early return for a wrong offset": (
        "    if request.offset == len(received):",
        (
            "    if request.offset != len(received):\n"
            "        return InstallSnapshotReply(me.current_term, me.id, index, len(received), "
            "False, request.round)\n    if True:"
        ),
    ),
    "with the methods of the state": (
        "    me.follow(request.leader_id, request.round)\n",
        (
            "    if me.role is not FOLLOWER:\n        me.step_down()\n"
            "    me.follow(request.leader_id, request.round)\n"
        ),
    ),
}

SLIPS = {
    "misspells a method": (".matches(", ".match("),
    "has the wrong name in each reply": ("me.id", "request.leader_id"),
}

CONSTANT = {
    "always says that it is installed": (
        "return InstallSnapshotReply(me.current_term, me.id, request.last_included_index, 0, True)"
    ),
    "always refuses": "return InstallSnapshotReply(me.current_term, me.id, 0, 0, False)",
}

WRONG = {
    "installs despite a gap": ("        if request.done", "    if request.done"),
    "accepts an earlier term": ("request.term < me.current_term", "False"),
    "installs old snapshots": ("index <= me.commit_index", "False"),
    "keeps the chunks of another snapshot": (" or not me.incoming_snapshot.matches(request)", ""),
    "begins again with each chunk": (
        "me.incoming_snapshot is None or not me.incoming_snapshot.matches(request)",
        "True",
    ),
    "writes every chunk": ("request.offset == len(received)", "True"),
    "skips the first chunk": (
        "request.offset == len(received)",
        "request.offset == len(received) > 0",
    ),
    "installs the first chunk": ("if request.done", "if True"),
    "never installs": ("if request.done", "if False"),
    "installs only the last chunk": ("bytes(received)", "request.data"),
    "does not follow the leader": ("    me.follow(request.leader_id, request.round)\n", ""),
    "says too early that it is installed": ("len(received), False", "len(received), True"),
    "does not say how much it has": ("len(received), False", "0, False"),
    "forgets the configuration": ("request.configuration", "me.configuration"),
    "returns nothing": (
        (
            "return InstallSnapshotReply(me.current_term, me.id, index, len(received), False, "
            "request.round)"
        ),
        "return None",
    ),
    "takes the wrong term": ("index, request.last_included_term", "index, request.term"),
    "compares with its last entry": ("index <= me.commit_index", "index <= me.log.last_index"),
    "installs what it has just committed": ("index <= me.commit_index", "index < me.commit_index"),
    "answers with the offset of the chunk": (
        "index, len(received), False",
        "index, request.offset, False",
    ),
    "answers with the size of the chunk": (
        "index, len(received), False",
        "index, len(request.data), False",
    ),
    "accepts a gap": ("request.offset == len(received)", "request.offset >= len(received)"),
    "accepts a chunk twice": ("request.offset == len(received)", "request.offset <= len(received)"),
    "follows only when it installs": (
        "    me.follow(request.leader_id, request.round)\n",
        "",
        "            install_snapshot(",
        "            me.follow(request.leader_id, request.round)\n            install_snapshot(",
    ),
    "only raises the commit index": (
        (
            "install_snapshot(me, Snapshot(\n"
            "                index, request.last_included_term, request.configuration, "
            "bytes(received)\n            ))"
        ),
        "me.commit_index = index",
    ),
    "refuses an old snapshot": (
        "index, 0, True, request.round)\n    if",
        "index, 0, False, request.round)\n    if",
    ),
}
