"""The sentence about a call in which a solution behaved differently from Raft's own rule."""

from collections.abc import Set as AbstractSet
from string import Formatter
from typing import Any

from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import Criterion, RecordedCall
from raftcore.user_code.difference_text import difference_text
from raftcore.user_code.effects import Effects
from raftcore.vocabulary.wording import join_with_and


def explain(criterion: Criterion, call: RecordedCall, actual: Effects, effect: str) -> str:
    """Describe a wrong call: the server, what the function did, what Raft does, and why."""
    because = reason_of(criterion, call)
    subject = "Your function"
    if isinstance(call.me, NodeState):
        subject = f"On {call.me.id}, your function"
    return (
        f"{subject} {difference_text(call.request, call.expected, actual, effect)}, "
        f"because {because} ({criterion.section})."
    )


def reason_of(criterion: Criterion, call: RecordedCall) -> str:
    """Why Raft behaves as it does in this call."""
    return InWords().format(criterion.because, me=call.me, request=call.request)


class InWords(Formatter):
    """Writes groups of servers as words.

    >>> InWords().format("a majority of {}, as {} says", [("S1", "S2"), ("S2", "S3")], None)
    'a majority of S1 and S2, and one of S2 and S3, as nobody says'
    """

    def format_field(self, value: Any, format_spec: str) -> str:
        if isinstance(value, AbstractSet):
            value = sorted(value) or None  # the order of a set differs between processes
        if isinstance(value, list | tuple):
            groups = [value] if all(isinstance(group, str) for group in value) else value
            return ", and one of ".join(map(join_with_and, groups))
        return "nobody" if value is None else str(super().format_field(value, format_spec))
