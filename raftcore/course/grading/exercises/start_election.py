"""Exercise 02: a follower becomes a candidate (§5.2).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call.
A text such as "left me.role =" names one effect of a call: the value that a field is left with.
"""

from msgspec.structs import replace

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall, always
from raftcore.course.grading.variations import among_seven, in_joint_configuration, with_learner
from raftcore.facts.rule_effects import TIMER, Effects
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.messages import RequestVote


def is_voter(call: RecordedCall) -> bool:
    """A server that is being removed may campaign too (thesis 4.2.2); the exercise omits that."""
    return call.me.id in call.me.configuration.all_voters


def is_joint(call: RecordedCall) -> bool:
    return bool(call.me.configuration.next_voters)


def has_learners(call: RecordedCall) -> bool:
    return bool(call.me.configuration.learners) and not is_joint(call)


def has_only_voters(call: RecordedCall) -> bool:
    return not (is_joint(call) or has_learners(call))


def requests(_call: RecordedCall, effects: Effects) -> list[tuple[ServerId, object]]:
    """The sent messages, with the term of each RequestVote made relative to the sender's term.

    So a wrong term costs only the points of the criterion "Start the next term".
    """
    own_term = effects["left me.current_term ="]
    messages: list[tuple[ServerId, object]] = []
    for target, message in effects["sent"]:
        if isinstance(message, RequestVote):
            messages.append((target, replace(message, term=message.term - own_term)))
        else:
            messages.append((target, message))
    return messages


def asked_learners(call: RecordedCall, effects: Effects) -> set[ServerId]:
    return {target for target, _ in effects["sent"] if target in call.me.configuration.learners}


def asked_voters(call: RecordedCall, effects: Effects) -> set[ServerId]:
    others = set(call.me.configuration.all_voters) - {call.me.id}
    return {target for target, _ in effects["sent"] if target in others}


NEXT_TERM = "each election has a term of its own, the one after {me.current_term}"
OWN_VOTE = "a candidate begins with its own vote alone; votes of earlier terms no longer count"
NEW_TIMEOUT = "the candidate tries again if nobody wins"
ASKS = "a candidate asks every other voter, and tells each its term and its last log entry"
VOTERS = "the voters in me.configuration are {me.configuration.all_voters}"
NOTHING_ELSE = "an election changes nothing else"

GIVEN = """
from raftcore import RequestVote
from raftcore.consensus import CANDIDATE


def start_election(me):
    me.reset_election_timer()
"""

START_ELECTION = Exercise(
    number="02",
    rule="start_election",
    given=GIVEN,
    title="Start an election",
    section="§5.2",
    variations=(in_joint_configuration, with_learner, among_seven),
    criteria=(
        Criterion("Start the next term", NEXT_TERM, "§5.2", 3, always, ("left me.current_term =",)),
        Criterion(
            "Become a candidate",
            "it knows no leader of the new term",
            "§5.2",
            3,
            always,
            ("left me.role =", "left me.leader_id ="),
        ),
        Criterion(
            "Begin with only your own vote",
            OWN_VOTE,
            "§5.2",
            2,
            always,
            ("left me.voted_for =", "left me.votes ="),
        ),
        Criterion("Restart the election timer", NEW_TIMEOUT, "§5.2", 2, always, (TIMER,)),
        Criterion(
            "Request a vote from every other voter",
            ASKS,
            "§5.2",
            2,
            has_only_voters,
            ("sent",),
            requests,
        ),
        Criterion(
            "Do not ask learners",
            VOTERS,
            "thesis 4.2.1",
            1,
            has_learners,
            ("sent",),
            asked_learners,
        ),
        Criterion(
            "Ask both groups of voters in a joint configuration",
            VOTERS,
            "§6",
            1,
            is_joint,
            ("sent",),
            asked_voters,
        ),
        Criterion("Change nothing else", NOTHING_ELSE, "Figure 2", 1, is_voter),
    ),
)
