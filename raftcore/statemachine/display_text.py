"""Formats keys, values and commands for display, in the same way for every view.

A value is written as you would type it. Whatever a browser would hide, merge or reorder becomes a
JSON escape, so a view only has to escape its own markup. Traces and tables don't use these texts.

Values arrive encoded as the store keeps them: as JSON, except that a string has no quotes unless it
could be mistaken for something else.
"""

import json
import re
import unicodedata
from bisect import bisect_left
from collections.abc import Sequence
from functools import lru_cache, partial

import msgspec

from raftcore._support.reprs import short_repr
from raftcore.statemachine.command_text import ABSENT, encode_word, format_command, format_word
from raftcore.vocabulary.commands import (
    Command,
)
from raftcore.vocabulary.values import as_string, is_string

LONGEST_KEY = 80
"""Keys are normally shown in full. This limit keeps a very long key from filling the screen."""

# An excerpt keeps this many characters at the start, and this many before each difference.
_HEAD_LENGTH = 8
_CONTEXT_LENGTH = 8

_WORDS_FOR_NO_VALUE = (ABSENT, "absent", "nothing")
"""Views write these words for a missing value, so a string that equals one gets quotes."""

_BLANK = re.compile(
    r"[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u2800\u3164\ufe00-\ufe0f\uffa0\ufffc"
    r"\U000e0100-\U000e01ef]"
)
"""Python calls these characters printable, but they have no visible form."""

_VIEW_MARK = re.compile(r"[\N{HORIZONTAL ELLIPSIS}\N{RIGHTWARDS ARROW}]")
"""The views write these marks themselves, so a word that contains one gets quotes."""

_REPEATED_SPACE = re.compile(r"(?<=[ \u3000])[ \u3000]")  # a space that follows another space
_LAST_NUMBER = re.compile(r"(?<=[ \[])[-\d.]{1,20}$")
_NOT_PLAIN_ASCII = re.compile(r"[^ -~]")  # any character that is not printable ASCII
_RIGHT_TO_LEFT = re.compile(
    r"[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\U00010800-\U00010fff\U0001e800-\U0001efff]"
    r'(?:[^"\\]|\\.)*+"?'
)
"""This matches from a letter of a script such as Hebrew to the end of its string."""


@lru_cache(maxsize=512)  # Every frame shows the same values, which may be long.
def value_text(value: str, limit: int | None = None, *, indent: int = 0) -> str:
    r"""An encoded value for display, cut after `limit` characters.

    It has one line, unless it is a list or dict and has an `indent`.

    >>> print(*map(value_text, ["Oslo", "1", '"1"', "", "a b\n", "a\u200b", "[1,2]"]))
    Oslo 1 "1" "" "a b\n" "a\u200b" [1, 2]
    """
    if not is_string(value):
        text = msgspec.json.format(_escape_hidden(value), indent=indent)
    elif value.startswith(('"', "[", "{")) or value in _WORDS_FOR_NO_VALUE:
        text = _quote(as_string(value))
    elif encode_word(value) != value:  # a string that looks like a float
        text = _quote(value)
    else:
        text = _word_text(value)
    return _keep_order(_cut(text, limit))


@lru_cache(maxsize=512)
def key_text(key: str, limit: int | None = LONGEST_KEY) -> str:
    """A key for display. It is always a string, so the key 1 needs no quotes."""
    return _keep_order(_cut(_word_text(key), limit))


def whole_command_text(command: Command) -> str:
    """A command for display, with nothing cut."""
    return format_command(command, partial(key_text, limit=None), value_text)


@lru_cache(maxsize=128)
def excerpts(texts: tuple[str, ...], visible: int) -> tuple[str, ...]:
    """Shorten texts that agree in their first `visible` characters, to show where they differ.

    The shared parts become "…". If no two texts begin alike, all are returned unchanged.

    >>> excerpts(("v" * 99 + "1", "v" * 99 + "2"), 40)
    ('vvvvvvvv…vvvvvvvv1', 'vvvvvvvv…vvvvvvvv2')
    """
    if len({text[:visible] for text in texts}) == len(set(texts)):
        return texts
    return tuple(_excerpt(text, first_differences(text, texts)) for text in texts)


def first_differences(text: str, others: Sequence[str]) -> list[int]:
    """The positions at which the text first differs from each of the others, in order."""
    return sorted({_first_difference(text, other) for other in others if other != text})


def _first_difference(text: str, other: str) -> int:
    # A value may have a million characters, which are too many for a loop in Python. So use binary
    # search to find the shortest beginning of `text` that `other` does not share.
    lengths = range(1, len(text) + 1)
    return bisect_left(lengths, True, key=lambda length: not other.startswith(text[:length]))


def _excerpt(text: str, differences: list[int]) -> str:
    """The text's beginning and the parts around these positions, joined by "…"."""
    parts = []
    start = 0
    end = _HEAD_LENGTH
    for position in differences:
        if position - _CONTEXT_LENGTH > end:
            parts.append(text[start:end])
            start = position - _CONTEXT_LENGTH
        end = position + _CONTEXT_LENGTH
    return "…".join([*parts, text[start:]])


def cut_end(text: str, length: int) -> str:
    """At most the first `length` characters. Half a number would read as another, so it goes too.

    >>> cut_end("[10, 250, 3]", 7), cut_end("[10, 250, 3]", 8)
    ('[10, ', '[10, 250')
    """
    is_within_number = re.match(r"\.?\d", text[length : length + 2])
    return _LAST_NUMBER.sub("", text[:length]) if is_within_number else text[:length]


def _word_text(word: str) -> str:
    is_plain = format_word(word) == word and _escape_hidden(word) == word
    return word if is_plain and not _VIEW_MARK.search(word) else _quote(word)


def _quote(string: str) -> str:
    text = _escape_hidden(json.dumps(string, ensure_ascii=False))
    # JSON text is easier to read in single quotes, but these allow no escapes.
    is_json = string.startswith(("{", "[")) and '"' in string and "'" not in string
    escapes_only_quotes = text.count("\\") == string.count('"')
    return f"'{string}'" if is_json and escapes_only_quotes else text


def _escape_hidden(text: str) -> str:
    """Escape repeated spaces, invisible characters, and letters that look like others."""
    text = _REPEATED_SPACE.sub(lambda space: f"\\u{ord(space[0]):04x}", text)
    if text.isascii() and text.isprintable():
        return text
    hidden_characters = filter(_is_hidden, set(text))
    text = text.translate({ord(character): _escape(character) for character in hidden_characters})
    if unicodedata.is_normalized("NFC", text):
        return text
    return _NOT_PLAIN_ASCII.sub(_escape_unless_canonical, text)


def _is_hidden(character: str) -> bool:
    if character == "\N{IDEOGRAPHIC SPACE}":  # the usual space of East Asian text, and visibly wide
        return False
    return not character.isprintable() or bool(_BLANK.match(character))


def _escape_unless_canonical(match: re.Match[str]) -> str:
    # An e followed by a combining accent looks exactly like the single letter é.
    pair = match.string[max(match.start() - 1, 0) : match.end()]
    return match[0] if unicodedata.is_normalized("NFC", pair) else _escape(match[0])


def _escape(character: str) -> str:
    """The character's JSON escape, without the quotes around it."""
    return json.dumps(character)[1:-1]


def _cut(text: str, limit: int | None) -> str:
    """Shorten the text to `limit` characters. A string keeps both quotes, which don't count."""
    quote = text[0] if text.startswith(('"', "'")) else ""
    if limit is None or len(text) <= limit + 2 * len(quote):
        return text
    return f"{cut_end(text, limit - 1 + len(quote))}…{quote}"


def _keep_order(text: str) -> str:
    """Add a mark after right-to-left text, or a browser would swap a Hebrew key and its value."""
    if text.isascii():
        return text
    return _RIGHT_TO_LEFT.sub("\\g<0>\N{LEFT-TO-RIGHT MARK}", text)


def short_command(command: Command) -> str:
    """The command as one types it, cut off if it is long."""
    return short_repr(whole_command_text(command), show=str)
