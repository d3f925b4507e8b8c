"""Short texts for the values in a listing, and the fields of a server that it shows."""

from enum import Enum
from types import NoneType
from typing import Any

from raftcore.consensus.state import NodeState
from raftcore.user_code.errors import error_kind
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

MAX_ITEMS = 8
MAX_VALUE_LENGTH = 60

PROGRESS_FIELDS = ("match_index", "next_index")
_PLAIN_FIELDS = (
    "role",
    "current_term",
    "voted_for",
    "votes",
    "leader_id",
    "commit_index",
    "last_applied",
    "synced_index",
)


def state_fields(me: NodeState) -> dict[str, str]:
    """The text of each field that the exercises are about."""
    fields = {name: value_text(getattr(me, name)) for name in _PLAIN_FIELDS}
    entries = me.log.entries
    if len(entries) > MAX_ITEMS:  # the text leaves out the middle anyway
        entries = [entries[0], *entries[-MAX_ITEMS:]]
    terms = value_text([entry.term for entry in entries])
    fields["log"] = f"<terms {terms}, last index {me.log.last_index}>"
    fields["configuration"] = value_text(me.configuration)
    for name in PROGRESS_FIELDS:
        indexes = {peer: getattr(progress, name) for peer, progress in me.progress.items()}
        fields[name] = value_text(indexes)
    return fields


def field_path(name: str) -> str:
    """Where a field of `state_fields` is in a server's state."""
    return f"progress[…].{name}" if name in PROGRESS_FIELDS else name


def value_text(value: Any, depth: int = 0) -> str:
    """A short text for plain data, or "". It runs no `__repr__` of a user, and no iterator.

    >>> value_text({"S2", "S1"}), value_text((Entry(3),)), value_text(iter([1]))
    ("{'S1', 'S2'}", '(<term 3>,)', '')
    """
    kind = type(value)
    if kind in (bool, int, float, str, NoneType):
        return shortened(repr(value), MAX_VALUE_LENGTH)
    if kind in (bytes, bytearray):
        return f"<{len(value)} bytes>"
    if issubclass(kind, Enum):
        return str(value.name)
    if kind is Entry:
        return f"<term {value_text(value.term)}>"
    if kind is Configuration:
        return f"<{' + '.join(' '.join(voters) for voters in value.voter_groups)}>"
    if kind in (list, tuple, set, frozenset, dict) and depth < 2:
        return _collection_text(value, depth + 1)
    return ""


def error_text(error: Exception) -> str:
    """The error's type, and its message if that is plain data. It runs no `__str__` of a user.

    >>> error_text(TypeError("not callable")), error_text(KeyError(3)), error_text(ValueError())
    ('TypeError: not callable', 'KeyError: 3', 'ValueError')
    """
    name = error_kind(error)
    argument = error.args[0] if len(error.args) == 1 else ""
    message = argument if type(argument) is str else value_text(argument)
    return f"{name}: {message}" if message else name


def _collection_text(collection: Any, depth: int) -> str:
    items = [value_text(item, depth) or "…" for item in collection]
    if isinstance(collection, list):
        return f"[{joined(items)}]"
    if isinstance(collection, tuple):
        return f"({items[0]},)" if len(items) == 1 else f"({joined(items)})"
    if isinstance(collection, dict):
        values = [value_text(value, depth) or "…" for value in collection.values()]
        pairs = [f"{key}: {value}" for key, value in zip(items, values, strict=True)]
        return f"{{{joined(pairs)}}}"
    return f"{{{joined(sorted(items))}}}" if items else "set()"


def joined(texts: list[str], separator: str = ", ") -> str:
    """Join the texts. Of too many, keep the first and the last few."""
    if len(texts) > MAX_ITEMS:
        texts = [texts[0], "…", *texts[2 - MAX_ITEMS :]]
    return separator.join(texts)


def shortened(text: str, length: int) -> str:
    """Cut out the middle of a long text, since a note ends with its result."""
    if len(text) <= length:
        return text
    return f"{text[: length // 2]}…{text[1 - length // 2 :]}"
