"""The fields of a server that a listing shows, and its text for an error."""

from raftcore.consensus.state import NodeState
from raftcore.user_code.common.errors import error_kind
from raftcore.user_code.rules.value_text import MAX_ITEMS, as_short_code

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
    fields = {name: as_short_code(getattr(me, name)) for name in _PLAIN_FIELDS}
    entries = me.log.entries
    if len(entries) > MAX_ITEMS:  # the text leaves out the middle anyway
        entries = [entries[0], *entries[-MAX_ITEMS:]]
    terms = as_short_code([entry.term for entry in entries])
    fields["log"] = f"<terms {terms}, last index {me.log.last_index}>"
    fields["configuration"] = as_short_code(me.configuration)
    fields["incoming_snapshot"] = as_short_code(me.incoming_snapshot)
    for name in PROGRESS_FIELDS:
        indexes = {peer: getattr(progress, name) for peer, progress in me.progress.items()}
        fields[name] = as_short_code(indexes)
    return fields


def field_path(name: str) -> str:
    """Where a field of `state_fields` is in a server's state."""
    return f"progress[…].{name}" if name in PROGRESS_FIELDS else name


def error_text(error: Exception) -> str:
    """The error's type, and its message if that is plain data. It runs no `__str__` of a user.

    >>> error_text(TypeError("not callable")), error_text(KeyError(3)), error_text(ValueError())
    ('TypeError: not callable', 'KeyError: 3', 'ValueError')
    """
    name = error_kind(error)
    argument = error.args[0] if len(error.args) == 1 else ""
    message = argument if type(argument) is str else as_short_code(argument)
    return f"{name}: {message}" if message else name
