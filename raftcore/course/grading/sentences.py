"""The sentence about a call in which a solution behaved differently from Raft's own rule."""

from collections.abc import Set as AbstractSet
from string import Formatter
from typing import Any

from msgspec.structs import replace

from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.facts.departures import RuleDeparture, differing_fields
from raftcore.facts.rule_effects import DECREASED, NEXT_ABOVE_MATCH, Effects
from raftcore.user_code.rules.departure_text import in_code_names
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.wording import join_with_and

ALWAYS_WRONG = {
    DECREASED: (
        "this index must stay at least as high as it was, even if a message arrives late",
        "Figure 2",
    ),
    NEXT_ABOVE_MATCH: (
        "next_index must be at least match_index + 1, even if a reply arrives late",
        "this lab",
    ),
}
"""The reason and its source for effects that are wrong in any call. They replace a criterion's."""


def explain(criterion: Criterion | None, call: RecordedCall, actual: Effects, effect: str) -> str:
    """Say what the function did in a wrong call, what Raft does, and the criterion's reason."""
    subject = "Your function"
    if isinstance(call.me, NodeState):
        subject = f"On {call.me.id}, your function"
    difference = f"{subject} {in_code_names(call.departure(actual), effect)}"
    if criterion is None:
        return f"{difference}."
    return f"{difference}, because {reason_of(criterion, call)} ({criterion.section})."


def explaining_criterion(
    exercise: Exercise, criterion: Criterion, departure: RuleDeparture, effect: str
) -> Criterion | None:
    """The criterion with a reason that explains the wrong effect; None if it has none."""
    if effect in ALWAYS_WRONG:
        because, section = ALWAYS_WRONG[effect]
        return replace(criterion, because=because, section=section)
    if criterion.effects:
        return criterion if effect in criterion.effects else None
    if not exercise.explained_fields:
        return criterion
    subjects = [effect]
    if effect == "returned":
        subjects = differing_fields(departure.expected[effect], departure.actual[effect])
    is_explained = not subjects or any(name in exercise.explained_fields for name in subjects)
    return criterion if is_explained else None


def reason_of(criterion: Criterion, call: RecordedCall) -> str:
    """Why Raft behaves as it does in this call."""
    return InWords().format(criterion.because, me=call.me, request=call.request)


class InWords(Formatter):
    """Writes groups of servers as words. The format "quorum" says what a configuration needs.

    >>> InWords().format("a majority of {}, as {} says", [("S1", "S2"), ("S2", "S3")], None)
    'a majority of S1 and S2, and a majority of S2 and S3, as nobody says'
    >>> InWords().format("{:quorum}", Configuration(voters=("S1", "S2", "S3")))
    'a majority of S1, S2 and S3'
    """

    def format_field(self, value: Any, format_spec: str) -> str:
        if format_spec == "quorum":
            return _quorum_text(value)
        if isinstance(value, AbstractSet):
            value = sorted(value) or None  # the order of a set differs between processes
        if isinstance(value, list | tuple):
            groups = [value] if all(isinstance(group, str) for group in value) else value
            return ", and a majority of ".join(map(join_with_and, groups))
        return "nobody" if value is None else str(super().format_field(value, format_spec))


def _quorum_text(configuration: Configuration) -> str:
    majorities = [f"a majority of {join_with_and(group)}" for group in configuration.voter_groups]
    text = ", and ".join(majorities)
    if configuration.is_joint:
        return f"two majorities while the membership is changing: {text}"
    return text
