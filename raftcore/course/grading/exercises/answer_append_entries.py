"""Exercise 04: a follower stores the leader's entries (§5.3).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
A text such as "left me.role =" names one effect of a call: the value that a field is left with.
"""

from raftcore.course.grading.exercise import (
    Criterion,
    Exercise,
    RecordedCall,
    always,
    is_current,
    is_stale,
)
from raftcore.course.grading.variations import from_the_start, with_first_entry
from raftcore.facts.rule_effects import DECREASED, NEW_ENTRIES, TIMER


def has_gap(call: RecordedCall) -> bool:
    return bool(call.request.prev_log_index > call.me.log.last_index)


def has_other_previous_entry(call: RecordedCall) -> bool:
    return not call.me.log.has(call.request.prev_log_index, call.request.prev_log_term)


def has_conflict(call: RecordedCall) -> bool:
    """Whether a new entry's term differs from that of the follower's entry at the same index."""
    log = call.me.log
    request = call.request
    new_entries = enumerate(request.entries, request.prev_log_index + 1)
    return any(
        index <= log.last_index and not log.has(index, entry.term) for index, entry in new_entries
    )


def is_heartbeat(call: RecordedCall) -> bool:
    return not call.request.entries


def has_new_entries(call: RecordedCall) -> bool:
    return bool(call.request.prev_log_index + len(call.request.entries) > call.me.log.last_index)


GAP = (
    "the log of {me.id} ends at index {me.log.last_index}, and the message continues after index "
    "{request.prev_log_index}"
)
OTHER_TERM = (
    "the leader's entry {request.prev_log_index} has term {request.prev_log_term}, but {me.id}'s "
    "has a different term"
)
CONFLICT = (
    "{me.id} has an entry whose term differs from the leader's, "
    "so it replaces that entry and all after it"
)
LATE = (
    "{me.id} already has the entries in this message, and any later ones in its log may be "
    "committed"
)
HEARTBEAT = (
    "this heartbeat matches the log of {me.id} and has no entries, "
    "so {me.id} accepts it and keeps its log as it is"
)
COMMIT = (
    "a follower commits up to leaderCommit, here {request.leader_commit}, but not beyond the "
    "last entry that the message confirms"
)
NEW = (
    "the message matches the log of {me.id}, which ends at index {me.log.last_index}, "
    "and has entries after that"
)
EARLIER_TERM = "the message is from term {request.term}, but {me.id} is in term {me.current_term}"
LEADER = (
    "{request.leader_id} leads term {request.term}, so {me.id} follows it, keeps its vote "
    "and puts off its own election"
)

LOG_EFFECTS = ("left me.log.last_index =", "left me.log.last_term =", NEW_ENTRIES)
COMMIT_EFFECTS = (DECREASED, "left me.commit_index =")
FOLLOWER_EFFECTS = ("left me.role =", "left me.leader_id =", "left me.voted_for =", TIMER)

GIVEN = """
from raftcore import AppendEntriesReply


def answer_append_entries(me, request):
    success = False
    return AppendEntriesReply(me.current_term, me.id, success)
"""

ANSWER_APPEND_ENTRIES = Exercise(
    number="04",
    rule="answer_append_entries",
    given=GIVEN,
    title="Store the leader's entries",
    section="§5.3",
    variations=(from_the_start, with_first_entry),
    explained_fields=("success", *LOG_EFFECTS, *COMMIT_EFFECTS, *FOLLOWER_EFFECTS),
    criteria=(
        Criterion("Refuse a leader of an earlier term", EARLIER_TERM, "§5.1", 1, is_stale),
        Criterion("Refuse entries after a gap", GAP, "§5.3", 2, has_gap),
        Criterion(
            "Refuse entries after an entry of another term",
            OTHER_TERM,
            "§5.3",
            2,
            has_other_previous_entry,
        ),
        Criterion("Accept heartbeats, and keep the log", HEARTBEAT, "§5.2", 1, is_heartbeat),
        Criterion(
            "Replace conflicting entries and all that follow", CONFLICT, "§5.3", 2, has_conflict
        ),
        Criterion("Append new entries", NEW, "§5.3", 1, has_new_entries),
        Criterion("Keep entries that the message does not contradict", LATE, "§5.3", 2, always),
        Criterion(
            "Commit as the leader does, up to the last new entry",
            COMMIT,
            "§5.3",
            2,
            is_current,
            COMMIT_EFFECTS,
        ),
        Criterion(
            "Follow the leader, and restart the election timer",
            LEADER,
            "§5.2",
            2,
            is_current,
            FOLLOWER_EFFECTS,
        ),
    ),
)
