"""Says in words what a custom rule did, and what Raft does instead.

An effect is one thing that a rule's call did, under a name such as "returned" (effects.py).
`expected` has the effects of Raft's own rule, and `actual` those of the custom rule. `request` is
the last argument of the call.
"""

from collections.abc import Sequence
from enum import Enum
from typing import Any, NamedTuple

from msgspec import Struct
from msgspec.structs import asdict, fields

from raftcore.consensus.leader_state import PendingRead
from raftcore.user_code.effects import (
    DECREASED,
    FIELD_OF_EFFECT,
    LOWERED,
    NEW_ENTRIES,
    NEXT_ABOVE_MATCH,
    TIMER,
    Effects,
    field_effect,
)
from raftcore.user_code.errors import safe_repr
from raftcore.vocabulary.extension_messages import PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    ClientRequest,
    Entry,
    Envelope,
    RequestVoteReply,
)

MAX_VALUES = 10
"""How many entries of a message are shown. More would not fit in a sentence."""

_PROGRESS_EFFECTS = (field_effect("match_index"), field_effect("next_index"))


def difference_text(request: Any, expected: Effects, actual: Effects, effect: str) -> str:
    """Describe a difference, such as "left me.commit_index = 5; Raft leaves 3"."""
    expected_value = expected[effect]
    actual_value = actual[effect]
    if effect == "returned":
        return _contrast_answers(request, expected_value, actual_value)
    if effect == TIMER:
        if actual_value:
            return "restarted the election timer; Raft does not"
        return "did not restart the election timer; Raft does"
    if effect == LOWERED:
        return f"did not lower me.progress[{request.follower_id!r}].next_index; Raft does"
    if effect == DECREASED:
        if actual_value:
            return f"lowered {actual_value}; Raft does not"
        return f"did not lower {expected_value}; Raft does"
    if effect == "sent":
        return _contrast_messages(expected_value, actual_value)
    if effect in _READ_QUEUES:
        return (
            f"{_read_handling(request, actual).did}; Raft {_read_handling(request, expected).does}"
        )
    if effect == "wrote the log from index":
        return (
            f"wrote the log from index {actual_value} on; "
            f"Raft writes it from index {expected_value} on"
        )
    if effect == NEW_ENTRIES:
        have_same_terms = _terms(actual_value.entries) == _terms(expected_value.entries)
        # The terms are enough to show the difference, unless they are equal.
        describe = value_text if have_same_terms else _terms
        return (
            f"left {describe(actual_value.entries)} after index "
            f"{expected_value.after_index} of the log; "
            f"Raft leaves {describe(expected_value.entries)}"
        )
    if isinstance(expected_value, dict) and isinstance(actual_value, dict):
        differing_keys = [
            name for name in expected_value if actual_value.get(name) != expected_value[name]
        ]
        expected_value = {name: expected_value[name] for name in differing_keys}
        actual_value = {name: actual_value[name] for name in differing_keys if name in actual_value}
    if effect in _PROGRESS_EFFECTS and actual_value:
        follower = next(iter(actual_value))
        return (
            f"left me.progress[{follower!r}].{FIELD_OF_EFFECT[effect]} = {actual_value[follower]}; "
            f"Raft leaves {expected_value[follower]}"
        )
    if effect == NEXT_ABOVE_MATCH:
        followers = sorted(set(expected_value) ^ set(actual_value))
        names = ", ".join(f"me.progress[{follower!r}].next_index" for follower in followers)
        return f"left {names} at or below its match_index; Raft keeps it above"
    if effect in _PROGRESS_EFFECTS:
        return "changed which followers are in me.progress; Raft does not"
    # The names of the remaining effects read as the start of a sentence: "left me.role =".
    verb = "leaves " if effect in FIELD_OF_EFFECT else ""
    return f"{effect} {value_text(actual_value)}; Raft {verb}{value_text(expected_value)}"


class _ReadHandling(NamedTuple):
    """One way to handle a read, worded as what the custom rule did and as what Raft does."""

    did: str
    does: str


_READ_QUEUES = {
    "left me.reads =": _ReadHandling("answered the read immediately", "answers it immediately"),
    "left me.leader_state.reads =": _ReadHandling(
        "made the read wait for a heartbeat", "makes it wait for a new heartbeat"
    ),
    "left me.leader_state.early_reads =": _ReadHandling(
        "made the read wait for a commit", "makes it wait for a commit"
    ),
}


def _read_handling(request: ClientRequest, effects: Effects) -> _ReadHandling:
    """How a rule handled this read, judging by the queue in which it left it."""
    for queue, handling in _READ_QUEUES.items():
        if request in map(_request_of, effects.get(queue, ())):
            return handling
    return _ReadHandling("forgot the read", "refuses it")


def _request_of(read: ClientRequest | PendingRead) -> ClientRequest:
    return read.request if isinstance(read, PendingRead) else read


def value_text(value: Any) -> str:
    """A value as a student would write it, without default fields and the times of entries.

    >>> value_text((RequestVoteReply(2, "S1", True), Entry(3, at_ms=12.5)))
    "(RequestVoteReply(term=2, voter_id='S1', vote_granted=True), Entry(term=3))"
    """
    if isinstance(value, Enum):
        return value.name
    if isinstance(value, bytes):
        return f"{len(value)} bytes"
    if isinstance(value, Struct):
        defaults = {field.name: field.default for field in fields(value)}
        field_texts = (
            f"{name}={value_text(field_value)}"
            for name, field_value in asdict(value).items()
            if name != "at_ms" and field_value != defaults[name]
        )
        return safe_repr(f"{type(value).__name__}({', '.join(field_texts)})", show=str)
    if isinstance(value, tuple) and value and isinstance(value[0], Struct):
        items_text = ", ".join(map(value_text, value[:MAX_VALUES]))
        comma = "," if len(value) == 1 else ""
        return safe_repr(f"({items_text}{comma})", show=str)
    return safe_repr(value)


def _contrast_answers(request: Any, expected: Any, actual: Any) -> str:
    if isinstance(expected, RequestVoteReply) and expected.vote_granted != actual.vote_granted:
        did, does = ("granted", "refuses") if actual.vote_granted else ("refused", "grants")
        return f"{did} {request.candidate_id} a vote in term {request.term}; Raft {does} it"
    are_pre_votes = isinstance(expected, PreVoteReply) and isinstance(actual, PreVoteReply)
    if are_pre_votes and expected.vote_granted != actual.vote_granted:
        did, does = ("granted", "refuses") if actual.vote_granted else ("refused", "grants")
        pre_vote = f"a pre-vote for term {request.next_term}"
        return f"{did} {request.candidate_id} {pre_vote}; Raft {does} it"
    if isinstance(expected, AppendEntriesReply) and expected.success != actual.success:
        did, does = ("accepted", "refuses") if actual.success else ("refused", "accepts")
        if request.entries:
            entries = f"the entries after index {request.prev_log_index}"
            return f"{did} {entries} from {request.leader_id}; Raft {does} them"
        return f"{did} a heartbeat from {request.leader_id}; Raft {does} it"
    return (
        f"answered {_fields_text(actual, expected)}; Raft answers {_fields_text(expected, actual)}"
    )


def _fields_text(answer: Any, other: Any) -> str:
    """The fields in which `answer` differs from `other`, or all of it if their types differ.

    >>> _fields_text(RequestVoteReply(2, "S1", True), RequestVoteReply(3, "S1", True))
    'term=2'
    >>> _fields_text(RequestVoteReply(2, "S1", True), None)
    "RequestVoteReply(term=2, voter_id='S1', vote_granted=True)"
    """
    if not isinstance(answer, Struct) or type(answer) is not type(other):
        return value_text(answer)
    other_fields = asdict(other)
    return ", ".join(
        f"{name}={value_text(value)}"
        for name, value in asdict(answer).items()
        if value != other_fields[name]
    )


def _terms(entries: Sequence[Entry]) -> str:
    """Entries as the paper's figures draw them.

    >>> _terms((Entry(1), Entry(3))), _terms(())
    ('entries with terms 1 3', 'nothing')
    """
    if not entries:
        return "nothing"
    return f"entries with terms {' '.join(str(entry.term) for entry in entries)}"


def _contrast_messages(
    expected_envelopes: Sequence[Envelope], actual_envelopes: Sequence[Envelope]
) -> str:
    """Describe the first message that only one of the two rules sent."""
    expected = dict(expected_envelopes)
    actual = dict(actual_envelopes)
    for target, message in expected_envelopes:
        if target not in actual:
            return f"sent nothing to {target}; Raft sends {type(message).__name__}"
        if actual[target] != message:
            return (
                f"sent {target} {_fields_text(actual[target], message)}; "
                f"Raft sends {_fields_text(message, actual[target])}"
            )
    extra_target = next((target for target, _ in actual_envelopes if target not in expected), None)
    if extra_target:
        return f"sent a message to {extra_target}; Raft sends none"
    return "sent a message twice; Raft sends it once"
