"""How sentences name entries, keys, values and times.

A sentence that compares two things gets both from a `contrast` function, so that they never look
the same.
"""

from raftcore.statemachine.display_text import excerpts, key_text, value_text, whole_command_text
from raftcore.vocabulary.commands import Command, KeyCommand
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import describe_configuration

MAX_LENGTH = 40


def shorten(text: str, limit: int = MAX_LENGTH) -> str:
    """A text, cut to `limit` characters."""
    return text if len(text) <= limit else f"{text[: limit - 1]}…"


def describe_value(value: str | None, limit: int | None = MAX_LENGTH) -> str:
    """A value in a sentence; "nothing" for None."""
    return "nothing" if value is None else value_text(value, limit)


def describe_entry(entry: Entry) -> str:
    command = entry.command
    if command is None:
        return f"the no-op of term {entry.term}"
    if isinstance(command, Configuration):
        return f"the configuration ({describe_configuration(command)})"
    key = key_text(command.key) if isinstance(command, KeyCommand) else ""
    return shorten(whole_command_text(command), MAX_LENGTH + len(key))


def contrast(one: str | None, other: str | None) -> tuple[str, str]:
    """Two values in short, with their first difference.

    >>> contrast("nothing", None), contrast("a", "a ")
    (('"nothing"', 'nothing'), ('a', '"a "'))
    """
    return _contrast_texts(describe_value(one, None), describe_value(other, None))


def contrast_keys(one: str, other: str) -> tuple[str, str]:
    """Two keys in short, with their first difference."""
    return _contrast_texts(key_text(one, None), key_text(other, None))


def _contrast_texts(one: str, other: str) -> tuple[str, str]:
    first, second = excerpts((one, other), MAX_LENGTH - 1)
    return shorten(first), shorten(second)


def contrast_entries(one: Entry, other: Entry) -> tuple[str, str]:
    """Two entries by their commands, and by their terms where the commands are the same."""
    first = describe_entry(one)
    second = describe_entry(other)
    if isinstance(one.command, Command) and isinstance(other.command, Command):
        first, second = _contrast_texts(
            whole_command_text(one.command), whole_command_text(other.command)
        )
    if first == second and one.term != other.term:
        return f"{first} of term {one.term}", f"{second} of term {other.term}"
    return first, second


def contrast_times(*times_ms: float) -> list[str]:
    """Times with three decimals, or with full precision if different ones would look the same.

    >>> contrast_times(1, 2.5), contrast_times(1.0, 1.0001)
    (['1.000 ms', '2.500 ms'], ['1.0 ms', '1.0001 ms'])
    """
    texts = [f"{time_ms:.3f} ms" for time_ms in times_ms]
    if len(set(texts)) == len(set(times_ms)):
        return texts
    return [f"{time_ms!r} ms" for time_ms in times_ms]
