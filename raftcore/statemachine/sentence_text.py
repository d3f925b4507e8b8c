"""Formats entries, keys, values and times for the sentences of violations, reports and stories.

Shortening can make two different values look the same. The `contrast` functions shorten a pair so
that the difference stays visible.
"""

from raftcore.statemachine.display_text import (
    cut_end,
    excerpts,
    key_text,
    value_text,
    whole_command_text,
)
from raftcore.vocabulary.commands import Command, KeyCommand
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import describe_configuration

MAX_LENGTH = 40


def shorten(text: str, limit: int = MAX_LENGTH) -> str:
    """A text, cut to `limit` characters."""
    return text if len(text) <= limit else f"{cut_end(text, limit - 1)}…"


def describe_value(value: str | None, limit: int | None = MAX_LENGTH) -> str:
    """Format a value for use in a sentence. None becomes "nothing"."""
    return "nothing" if value is None else value_text(value, limit)


def describe_entry(entry: Entry) -> str:
    command = entry.command
    if command is None:
        return f"the no-op of term {entry.term}"
    if isinstance(command, Configuration):
        return f"the configuration ({describe_configuration(command)})"
    key = key_text(command.key) if isinstance(command, KeyCommand) else ""
    return shorten(whole_command_text(command), MAX_LENGTH + len(key))


def contrast(left: str | None, right: str | None) -> tuple[str, str]:
    """Format two values briefly, keeping their first difference visible.

    >>> contrast("nothing", None), contrast("a", "a ")
    (('"nothing"', 'nothing'), ('a', '"a "'))
    """
    return _contrast_texts(describe_value(left, None), describe_value(right, None))


def contrast_keys(left: str, right: str) -> tuple[str, str]:
    """Format two keys briefly, keeping their first difference visible."""
    return _contrast_texts(key_text(left, None), key_text(right, None))


def _contrast_texts(left: str, right: str) -> tuple[str, str]:
    left_text, right_text = excerpts((left, right), MAX_LENGTH - 1)
    return shorten(left_text), shorten(right_text)


def contrast_entries(left: Entry, right: Entry) -> tuple[str, str]:
    """Describe two entries by their commands, adding the terms if the commands look the same."""
    left_text = describe_entry(left)
    right_text = describe_entry(right)
    if isinstance(left.command, Command) and isinstance(right.command, Command):
        left_text, right_text = _contrast_texts(
            whole_command_text(left.command), whole_command_text(right.command)
        )
    if left_text == right_text and left.term != right.term:
        return f"{left_text} of term {left.term}", f"{right_text} of term {right.term}"
    return left_text, right_text


def contrast_times(*times_ms: float) -> list[str]:
    """Times with three decimals, or with full precision if different ones would look the same.

    >>> contrast_times(1, 2.5), contrast_times(1.0, 1.0001)
    (['1.000 ms', '2.500 ms'], ['1.0 ms', '1.0001 ms'])
    """
    texts = [f"{time_ms:.3f} ms" for time_ms in times_ms]
    if len(set(texts)) == len(set(times_ms)):
        return texts
    return [f"{time_ms!r} ms" for time_ms in times_ms]
