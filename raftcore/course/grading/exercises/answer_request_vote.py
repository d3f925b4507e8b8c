"""Exercise 01: a server answers a candidate (§5.2, §5.4.1).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
A text such as "left me.role =" names one effect of a call: the value that a field is left with.
"""

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall, always, is_stale
from raftcore.facts.rule_effects import TIMER


def has_voted_for_another(call: RecordedCall) -> bool:
    return call.me.voted_for not in (None, call.request.candidate_id)


def has_earlier_last_term(call: RecordedCall) -> bool:
    return bool(call.request.last_log_term < call.me.log.last_term)


def has_shorter_log(call: RecordedCall) -> bool:
    return bool(
        call.request.last_log_term == call.me.log.last_term
        and call.request.last_log_index < call.me.log.last_index
    )


def has_voted_for_candidate(call: RecordedCall) -> bool:
    return bool(call.me.voted_for == call.request.candidate_id)


def has_shorter_log_of_later_term(call: RecordedCall) -> bool:
    return bool(
        call.request.last_log_term > call.me.log.last_term
        and call.request.last_log_index < call.me.log.last_index
    )


def has_equal_log(call: RecordedCall) -> bool:
    return bool(
        call.request.last_log_term == call.me.log.last_term
        and call.request.last_log_index == call.me.log.last_index
    )


def is_granted(call: RecordedCall) -> bool:
    return not (
        is_stale(call)
        or has_voted_for_another(call)
        or has_earlier_last_term(call)
        or has_shorter_log(call)
    )


def has_better_log(call: RecordedCall) -> bool:
    return is_granted(call) and not has_equal_log(call)


LOGS = (
    "{request.candidate_id}'s log ends with index {request.last_log_index}, term "
    "{request.last_log_term}, and {me.id}'s with index {me.log.last_index}, term "
    "{me.log.last_term}"
)
LATER_TERM = f"{LOGS}; the later term wins"
LONGER = f"{LOGS}; with equal terms, the longer log wins"
HAS_NO_VOTE = (
    "{me.id} has not voted in this term, and {request.candidate_id}'s log is at least as "
    "up-to-date as {me.id}'s"
)
VOTED = "{me.id} has already voted for {me.voted_for} in this term"
EARLIER_TERM = "the request is from term {request.term}, but {me.id} is in term {me.current_term}"
REPEATED = (
    "{me.id} has already voted for {request.candidate_id} in this term, and that answer may have "
    "been lost"
)
ONE_VOTE = "a server remembers which candidate it has granted its vote in this term, if any"
TIMER_RULE = "a server restarts its timer when it grants a vote, but not when it refuses one"

GIVEN = """
from raftcore import RequestVoteReply


def answer_request_vote(me, request):
    granted = False
    return RequestVoteReply(me.current_term, me.id, granted)
"""

ANSWER_REQUEST_VOTE = Exercise(
    number="01",
    rule="answer_request_vote",
    given=GIVEN,
    title="Answer a candidate",
    section="§5.2, §5.4.1",
    explained_fields=("vote_granted",),
    criteria=(
        Criterion("Refuse a candidate of an earlier term", EARLIER_TERM, "§5.1", 1, is_stale),
        Criterion("Vote for one candidate in a term", VOTED, "§5.2", 3, has_voted_for_another),
        Criterion(
            "Refuse a log whose last term is earlier",
            LATER_TERM,
            "§5.4.1",
            2,
            has_earlier_last_term,
        ),
        Criterion(
            "Refuse a shorter log with the same last term", LONGER, "§5.4.1", 2, has_shorter_log
        ),
        Criterion(
            "Vote for a shorter log of a later term",
            LATER_TERM,
            "§5.4.1",
            2,
            has_shorter_log_of_later_term,
        ),
        Criterion(
            "Repeat the vote for the same candidate", REPEATED, "§5.2", 1, has_voted_for_candidate
        ),
        Criterion("Vote for a log that ends like yours", HAS_NO_VOTE, "§5.4.1", 1, has_equal_log),
        Criterion("Otherwise grant the vote", HAS_NO_VOTE, "§5.2", 1, has_better_log),
        Criterion("Remember the vote", ONE_VOTE, "§5.2", 1, always, ("left me.voted_for =",)),
        Criterion(
            "Restart the election timer only when you grant a vote",
            TIMER_RULE,
            "§5.2",
            1,
            always,
            (TIMER,),
        ),
    ),
)
