"""Names the effects of a rule's call, which are compared with those of Raft's own rule.

An effect is one thing that the call did, such as returning a reply or changing a field. The names
look like fragments of sentences, but they are only dictionary keys. Never parse one:
FIELD_OF_EFFECT gives the field that it stands for.
"""

from collections.abc import Mapping
from enum import Enum
from typing import Any, NamedTuple, TypeAlias

from raftcore.consensus.state import STATE_FIELDS
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.messages import Entry

Effects: TypeAlias = Mapping[str, Any]
"""The effects of a call, by names such as "returned". user_code/rules/comparison.py finds them."""

TIMER = "reset the election timer:"
LOWERED = "lowered nextIndex:"
DECREASED = "lowered commitIndex or matchIndex:"
NEXT_ABOVE_MATCH = "left me.followers with next_index > match_index ="
NEW_ENTRIES = "left in the log:"
REWRITTEN = "wrote the log from index"
UNREAD_VALUE = "returned a value that nobody reads:"
"""This effect is never a difference, but it may explain one."""


class Unread(Enum):
    """Stands for whatever a custom rule has returned, if its result is never used."""

    VALUE = "value"


class NewEntries(NamedTuple):
    """The value of NEW_ENTRIES: what the log holds where the rule may write."""

    after_index: Index
    entries: tuple[Entry, ...]


def field_effect(field: str) -> str:
    """The name of the effect "the call left `me.<field>` with this value"."""
    return f"left me.{field} ="


ROLE = field_effect("role")
MATCH_INDEX = field_effect("match_index")
READS = field_effect("reads")
ROUND_READS = field_effect("leader_state.reads")
EARLY_READS = field_effect("leader_state.early_reads")

# Only `what_breaks` compares these two, since the first takes time and the second is partly free.
LOG_TERMS = "left entries with the terms:"
NEXT_INDEX = "left as nextIndex:"

LOG_FIELDS = ("log.base_index", "log.last_index", "log.last_term", "log.configuration")
LEADER_FIELDS = (
    "leader_state.reads",
    "leader_state.early_reads",
    "leader_state.lease_until_ms",
    "leader_state.transfer",
    "leader_state.transferred",
    "leader_state.change",
)
_FIELDS = (
    *STATE_FIELDS,
    *LOG_FIELDS,
    *LEADER_FIELDS,
    "leader_state.answered",
    "match_index",
    "next_index",
)

FIELD_OF_EFFECT: Mapping[str, str] = {
    NEXT_INDEX: "next_index",
    **{field_effect(field): field for field in _FIELDS},
}
"""The field that each effect reports, if its value is a field of the state."""
