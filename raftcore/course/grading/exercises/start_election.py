"""Exercise 02: a follower becomes a candidate (§5.2)."""

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall, always
from raftcore.course.grading.variations import in_joint_configuration, with_learner
from raftcore.custom_rules.difference_text import TIMER


def is_joint(call: RecordedCall) -> bool:
    return bool(call.me.configuration.next_voters)


def has_learners(call: RecordedCall) -> bool:
    return bool(call.me.configuration.learners) and not is_joint(call)


def has_only_voters(call: RecordedCall) -> bool:
    return not (is_joint(call) or has_learners(call))


NEXT_TERM = "each election has a term of its own, the one after {me.current_term}"
OWN_VOTE = "a candidate votes for itself, and needs a majority including that vote"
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
    variations=(in_joint_configuration, with_learner),
    criteria=(
        Criterion("Start the next term", NEXT_TERM, "§5.2", 3, always, ("left me.current_term =",)),
        Criterion(
            "Become a candidate",
            "nobody leads the new term yet",
            "§5.2",
            2,
            always,
            ("left me.role =", "left me.leader_id ="),
        ),
        Criterion(
            "Vote for yourself",
            OWN_VOTE,
            "§5.2",
            3,
            always,
            ("left me.voted_for =", "left me.votes ="),
        ),
        Criterion("Restart the election timer", NEW_TIMEOUT, "§5.2", 2, always, (TIMER,)),
        Criterion(
            "Request a vote from every other voter", ASKS, "§5.2", 2, has_only_voters, ("sent",)
        ),
        Criterion("Do not ask learners", VOTERS, "thesis 4.2.1", 1, has_learners, ("sent",)),
        Criterion(
            "Ask both groups of voters in a joint configuration",
            VOTERS,
            "§6",
            1,
            is_joint,
            ("sent",),
        ),
        Criterion("Change nothing else", NOTHING_ELSE, "Figure 2", 1, always),
    ),
)
