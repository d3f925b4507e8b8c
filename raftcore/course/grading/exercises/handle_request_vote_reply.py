"""Exercise 03: a candidate counts its votes (§5.2).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
"""

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.course.grading.variations import among_seven
from raftcore.facts.rule_effects import Effects, field_effect
from raftcore.vocabulary.basic_types import CANDIDATE


def is_of_earlier_election(call: RecordedCall) -> bool:
    return bool(call.request.term < call.me.current_term and call.request.vote_granted)


def is_refused(call: RecordedCall) -> bool:
    return not call.request.vote_granted


def is_counted(call: RecordedCall) -> bool:
    return is_valid_vote(call) and call.request.voter_id in call.me.votes


def is_late_or_valid(call: RecordedCall) -> bool:
    return call.me.role is not CANDIDATE or is_valid_vote(call)


def is_valid_vote(call: RecordedCall) -> bool:
    me = call.me
    reply = call.request
    return bool(me.role is CANDIDATE and reply.term == me.current_term and reply.vote_granted)


def counted_votes(_call: RecordedCall, effects: Effects) -> object:
    return effects.get(field_effect("votes"))


EARLIER_TERM = (
    "{request.voter_id} voted in term {request.term}, but {me.id} is in term {me.current_term}"
)

VOTES = (field_effect("votes"),)

GIVEN = """
from raftcore.consensus import CANDIDATE


def handle_request_vote_reply(me, reply):
    pass
"""

HANDLE_REQUEST_VOTE_REPLY = Exercise(
    number="03",
    rule="handle_request_vote_reply",
    given=GIVEN,
    title="Count votes",
    section="§5.2",
    variations=(among_seven,),
    explained_fields=VOTES,
    criteria=(
        Criterion(
            "Count a vote",
            "{request.voter_id} has voted for {me.id} in term {me.current_term}",
            "§5.2",
            3,
            is_valid_vote,
            aspect=counted_votes,
        ),
        Criterion(
            "Ignore a refusal", "{request.voter_id} has refused its vote", "§5.2", 5, is_refused
        ),
        Criterion(
            "Ignore a vote of an earlier term", EARLIER_TERM, "§5.2", 5, is_of_earlier_election
        ),
        Criterion(
            "Count each voter once",
            "the network may deliver a reply twice",
            "§5.2",
            1,
            is_counted,
            VOTES,
        ),
        Criterion(
            "Change nothing but the votes",
            "only a candidate counts votes, and {me.id} is a {me.role.value}",
            "§5.2",
            1,
            is_late_or_valid,
        ),
    ),
)
