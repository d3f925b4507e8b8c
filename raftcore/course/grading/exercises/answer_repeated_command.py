"""Exercise 07: the state machine applies each command of a client once (§8, thesis 6.3).

In this rule's calls, `call.me` is the client's session or None, and `call.request` is the entry.

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
"""

from msgspec.structs import replace

from raftcore.course.grading.exercise import PLAIN, Criterion, Exercise, RecordedCall, always
from raftcore.course.grading.variations import (
    after_failed_command,
    after_missing_key,
    after_next_command,
    after_returned_value,
)
from raftcore.facts.rule_effects import Effects


def has_expired(call: RecordedCall) -> bool:
    return call.me is None


def is_latest(call: RecordedCall) -> bool:
    return bool(call.me and call.request.sequence_num == call.me.sequence_num)


def is_older(call: RecordedCall) -> bool:
    return bool(call.me and call.request.sequence_num < call.me.sequence_num)


def returned_value(_call: RecordedCall, effects: Effects) -> object:
    result = effects["returned"]
    return result and result.value  # None if the rule returned None


EXPIRED = "the session has expired, and nobody knows whether the command was applied before"
LATEST = (
    "{me.client_id} repeats its command {request.sequence_num}, and must get the same result as "
    "the first time"
)
OLDER = (
    "{me.client_id} has moved on to command {me.sequence_num}, and the result of command "
    "{request.sequence_num} is not kept"
)
NEW = (
    "{me.client_id}'s latest command was number {me.sequence_num}, so command "
    "{request.sequence_num} is new"
)

GIVEN = """
from raftcore.consensus import Reason, Result


def answer_repeated_command(session, entry):
    return None
"""

ANSWER_REPEATED_COMMAND = Exercise(
    number="07",
    rule="answer_repeated_command",
    given=GIVEN,
    title="Apply each command once",
    section="§8, thesis 6.3",
    config=replace(PLAIN, session_timeout_ms=500.0),
    variations=(after_failed_command, after_missing_key, after_returned_value, after_next_command),
    criteria=(
        Criterion(
            "Refuse a command whose session has expired", EXPIRED, "thesis 6.3", 1, has_expired
        ),
        Criterion(
            "Repeat the value that the latest command has read",
            LATEST,
            "§8",
            3,
            is_latest,
            aspect=returned_value,
        ),
        Criterion("Repeat the result of the latest command", LATEST, "§8", 5, is_latest),
        Criterion("Refuse a command older than the latest", OLDER, "thesis 6.3", 1, is_older),
        Criterion("Let a new command be applied", NEW, "§8", 5, always),
    ),
)
