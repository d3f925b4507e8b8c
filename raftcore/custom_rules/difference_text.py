"""Says in words what a custom rule did, and what Raft does instead."""

from collections.abc import Mapping, Sequence
from enum import Enum
from typing import Any, TypeAlias

from msgspec import Struct
from msgspec.structs import asdict, fields

from raftcore.consensus.leader_state import PendingRead
from raftcore.custom_rules.errors import safe_repr
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientRequest,
    Entry,
    Envelope,
    RequestVoteReply,
)

Effects: TypeAlias = Mapping[str, Any]
"""The effects of a call, by description (comparison.py), such as "returned" or "left me.voted_for
=".
"""

MAX_VALUES = 10
"""How many entries of a message are shown. More would not fit in a sentence."""

TIMER = "reset the election timer:"
LOWERED = "lowered nextIndex:"
DECREASED = "lowered commitIndex or matchIndex:"
NEXT_ABOVE_MATCH = "left me.followers with next_index > match_index ="


def difference_text(request: Any, expected: Effects, actual: Effects, effect: str) -> str:
    """Describe a difference, such as "left me.commit_index = 5; Raft leaves 3"."""
    right = expected[effect]
    wrong = actual[effect]
    if effect == "returned":
        return _answers(request, right, wrong)
    if effect == TIMER:
        return (
            "restarted the election timer; Raft does not"
            if wrong
            else "did not restart the election timer; Raft does"
        )
    if effect == LOWERED:
        return "did not lower nextIndex; Raft does"
    if effect == DECREASED:
        return f"lowered {wrong}; Raft does not" if wrong else f"did not lower {right}; Raft does"
    if effect == "sent":
        return _sent(right, wrong)
    if effect in READS:
        return (
            f"{_DID[_place_of_read(request, actual)]}; Raft "
            f"{_DOES[_place_of_read(request, expected)]}"
        )
    if effect == "wrote the log from index":
        return f"wrote the log from index {wrong} on; Raft writes it from index {right} on"
    if effect.startswith("left me.log.after"):
        place = effect.removeprefix("left me.log.after(").partition(",")[0]
        show = value_text if _terms(wrong) == _terms(right) else _terms
        return f"left {show(wrong)} after index {place} of the log; Raft leaves {show(right)}"
    if isinstance(right, dict) and isinstance(wrong, dict):
        other = [name for name in right if wrong.get(name) != right[name]]
        right, wrong = (
            {name: value[name] for name in other if name in value} for value in (right, wrong)
        )
    if effect == NEXT_ABOVE_MATCH:
        names = ", ".join(sorted(set(right) ^ set(wrong)))
        return f"left the nextIndex of {names} at or below its matchIndex; Raft keeps it above"
    return (
        f"{effect} {value_text(wrong)}; Raft "
        f"{'leaves ' * effect.startswith('left')}{value_text(right)}"
    )


READS = ("left me.reads =", "left me.leader_state.reads =", "left me.leader_state.early_reads =")
_DID = (
    "answered the read immediately",
    "made the read wait for a heartbeat",
    "made the read wait for a commit",
    "forgot the read",
)
_DOES = (
    "answers it immediately",
    "makes it wait for a new heartbeat",
    "makes it wait for a commit",
    "refuses it",
)


def _place_of_read(request: ClientRequest, effects: Effects) -> int:
    """Which of READS has the read, or 3 if none has it."""
    return next(
        (
            place
            for place, effect in enumerate(READS)
            if request in map(_request_of, effects.get(effect, ()))
        ),
        3,
    )


def _request_of(read: ClientRequest | PendingRead) -> ClientRequest:
    return read.request if isinstance(read, PendingRead) else read


def value_text(value: Any) -> str:
    """A value of a rule as a student would write it: a message without the fields that have their
    usual values, and without the times of entries.

    >>> value_text((RequestVoteReply(2, "S1", True), Entry(3, at_ms=12.5)))
    "(RequestVoteReply(term=2, voter_id='S1', vote_granted=True), Entry(term=3))"
    """
    if isinstance(value, Enum):
        return value.name
    if isinstance(value, bytes):
        return f"{len(value)} bytes"
    if isinstance(value, Struct):
        usual = {field.name: field.default for field in fields(value)}
        shown = (
            f"{name}={value_text(part)}"
            for name, part in asdict(value).items()
            if name != "at_ms" and part != usual[name]
        )
        return safe_repr(f"{type(value).__name__}({', '.join(shown)})", show=str)
    if isinstance(value, tuple) and any(isinstance(part, Struct) for part in value[:1]):
        return safe_repr(
            f"({', '.join(map(value_text, value[:MAX_VALUES]))}{',' * (len(value) == 1)})", show=str
        )
    return safe_repr(value)


def _answers(request: Any, right: Any, wrong: Any) -> str:
    if isinstance(right, RequestVoteReply) and right.vote_granted != wrong.vote_granted:
        did, does = ("granted", "refuses") if wrong.vote_granted else ("refused", "grants")
        return f"{did} {request.candidate_id} a vote in term {request.term}; Raft {does} it"
    if isinstance(right, AppendEntriesReply) and right.success != wrong.success:
        did, does = ("accepted", "refuses") if wrong.success else ("refused", "accepts")
        what = (
            f"the entries after index {request.prev_log_index}"
            if request.entries
            else "a heartbeat"
        )
        return (
            f"{did} {what} from {request.leader_id}; Raft {does} "
            f"{'them' if request.entries else 'it'}"
        )
    return f"answered {_fields(wrong, right)}; Raft answers {_fields(right, wrong)}"


def _fields(one: Any, other: Any) -> str:
    """The fields in which a message differs from a similar one; without one, those with unusual
    values.

    >>> _fields(RequestVoteReply(2, "S1", True), RequestVoteReply(3, "S1", True))
    'term=2'
    >>> _fields(RequestVoteReply(2, "S1", True), None)
    "RequestVoteReply(term=2, voter_id='S1', vote_granted=True)"
    """
    if not isinstance(one, Struct) or type(one) is not type(other):
        return value_text(one)
    usual = asdict(other)
    return ", ".join(
        f"{name}={value_text(value)}" for name, value in asdict(one).items() if value != usual[name]
    )


def _terms(entries: Sequence[Entry]) -> str:
    """Entries as the paper's figures draw them.

    >>> _terms((Entry(1), Entry(3))), _terms(())
    ('entries with terms 1 3', 'nothing')
    """
    return (
        f"entries with terms {' '.join(str(entry.term) for entry in entries)}"
        if entries
        else "nothing"
    )


def _sent(right: Sequence[Envelope], wrong: Sequence[Envelope]) -> str:
    """Describe the first message that only one of the two rules sent."""
    expected = dict(right)
    actual = dict(wrong)
    for target, message in right:
        if target not in actual:
            return f"sent nothing to {target}; Raft sends {type(message).__name__}"
        if actual[target] != message:
            return (
                f"sent {target} {_fields(actual[target], message)}; "
                f"Raft sends {_fields(message, actual[target])}"
            )
    extra = next((target for target, _ in wrong if target not in expected), None)
    return (
        f"sent a message to {extra}; Raft sends none"
        if extra
        else "sent a message twice; Raft sends it once"
    )
