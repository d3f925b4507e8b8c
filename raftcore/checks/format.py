"""How sentences name entries, keys, values and times.

A sentence that compares two things gets both from a `contrast` function, so that they never look
the same.
"""

from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.commands import Command, KeyCommand
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import describe_configuration

MAX_LENGTH = 40

LONGEST_KEY = 80
"""Keys are shown whole. This limit is only for absurd ones, which would fill the screen."""

# Of two long values that look alike, a sentence shows this many characters from the start, and
# this many before their first difference.
_HEAD_LENGTH = 12
_CONTEXT_LENGTH = 8


def shorten(text: str | None, limit: int = MAX_LENGTH) -> str:
    """A value, cut to `limit` characters; "nothing" for None."""
    if text is None:
        return "nothing"
    return text if len(text) <= limit else f"{text[: limit - 1]}…"


def key_text(key: str) -> str:
    """A key in a sentence. Only one of an absurd length is cut."""
    return shorten(key, LONGEST_KEY)


def describe_entry(entry: Entry) -> str:
    command = entry.command
    if command is None:
        return f"the no-op of term {entry.term}"
    if isinstance(command, Configuration):
        return f"the configuration ({describe_configuration(command)})"
    key = key_text(command.key) if isinstance(command, KeyCommand) else ""
    return shorten(format_command(command), MAX_LENGTH + len(key))


def contrast(one: str | None, other: str | None) -> tuple[str, str]:
    """Two values as `shorten` gives them; if these look the same, with the first difference.

    >>> contrast("v" * 99 + "1", "v" * 99 + "2")
    ('vvvvvvvvvvvv…vvvvvvvv1', 'vvvvvvvvvvvv…vvvvvvvv2')
    >>> contrast("nothing", None), contrast("a", "a ")
    (("'nothing'", 'nothing'), ("'a'", "'a '"))
    """
    if one == other or not _look_alike(shorten(one), shorten(other)):
        return shorten(one), shorten(other)
    if one is None or other is None:
        return ("nothing", repr(other)) if one is None else (repr(one), "nothing")
    differing = (at for at, pair in enumerate(zip(one, other, strict=False)) if pair[0] != pair[1])
    first_difference = next(differing, min(len(one), len(other)))
    begin = first_difference - _CONTEXT_LENGTH
    if begin > _HEAD_LENGTH:
        one = f"{one[:_HEAD_LENGTH]}…{one[begin:]}"
        other = f"{other[:_HEAD_LENGTH]}…{other[begin:]}"
    one = shorten(one)
    other = shorten(other)
    return (repr(one), repr(other)) if _look_alike(one, other) else (one, other)


def _look_alike(one: str, other: str) -> bool:
    return one.split() == other.split()  # a browser collapses white space


def contrast_entries(one: Entry, other: Entry) -> tuple[str, str]:
    """Two entries by their commands, and by their terms where the commands are the same."""
    first = describe_entry(one)
    second = describe_entry(other)
    if isinstance(one.command, Command) and isinstance(other.command, Command):
        first, second = contrast(format_command(one.command), format_command(other.command))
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
