"""Exercise 05: a leader learns what a follower has stored (§5.3).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
"""

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.course.grading.variations import as_third_of_seven
from raftcore.facts.rule_effects import DECREASED, LOWERED, Effects, field_effect


def is_stale(call: RecordedCall) -> bool:
    return is_from_follower(call) and call.request.term < call.me.current_term


def is_not_leader(call: RecordedCall) -> bool:
    return call.me.leader_state is None


def is_from_follower(call: RecordedCall) -> bool:
    """Whether the leader still sends to this server.

    Replies from removed servers are not part of the exercise, since Figure 2 has none.
    """
    return call.request.follower_id in call.me.progress


def is_refused(call: RecordedCall) -> bool:
    return is_from_follower(call) and not is_stale(call) and not call.request.success


def is_late_success(call: RecordedCall) -> bool:
    """Whether a reply of this term confirms only what the leader already knows."""
    if not is_from_follower(call) or is_stale(call) or is_refused(call):
        return False
    return bool(call.request.match_index <= call.me.progress[call.request.follower_id].match_index)


def confirms_nothing_new(call: RecordedCall) -> bool:
    return is_refused(call) or is_late_success(call)


def lowered_index(_call: RecordedCall, effects: Effects) -> object:
    return effects[DECREASED]


NOT_LEADER_REASON = "only a leader uses these replies, and {me.id} is a {me.role.value}"
KNOWN = (
    "{me.id} already knows that {request.follower_id} has the entries up to index "
    "{request.match_index}"
)
REFUSED = "{request.follower_id} did not have the leader's entry {request.prev_log_index}"
UNCONFIRMED = "a refusal does not say which entries {request.follower_id} has"
LATE = "the reply confirms no new entries of {request.follower_id}"
STORED = "{request.follower_id} has all entries up to index {request.match_index}"
EARLIER_TERM = "the reply is from term {request.term}, but {me.id} is in term {me.current_term}"

MATCH_EFFECTS = (DECREASED, field_effect("match_index"))

GIVEN = """
def handle_append_entries_reply(me, reply):
    pass
"""

HANDLE_APPEND_ENTRIES_REPLY = Exercise(
    number="05",
    rule="handle_append_entries_reply",
    given=GIVEN,
    title="Learn what a follower has stored",
    section="§5.3",
    variations=(as_third_of_seven,),
    explained_fields=(*MATCH_EFFECTS, field_effect("next_index")),
    criteria=(
        Criterion(
            "Ignore replies when you do not lead", NOT_LEADER_REASON, "§5.2", 1, is_not_leader
        ),
        Criterion("Ignore replies of an earlier term", EARLIER_TERM, "§5.1", 5, is_stale),
        Criterion(
            "After a late reply, keep nextIndex above matchIndex",
            LATE,
            "this lab",
            1,
            confirms_nothing_new,
        ),
        Criterion(
            "After a refusal, keep matchIndex", UNCONFIRMED, "§5.3", 1, is_refused, MATCH_EFFECTS
        ),
        Criterion(
            "Try an earlier entry after a refusal", REFUSED, "§5.3", 2, is_refused, (LOWERED,)
        ),
        Criterion(
            "Never lower matchIndex",
            KNOWN,
            "Figure 2, State",
            1,
            is_late_success,
            MATCH_EFFECTS,
            lowered_index,
        ),
        Criterion("Raise matchIndex and nextIndex", STORED, "§5.3", 4, is_from_follower),
    ),
)
