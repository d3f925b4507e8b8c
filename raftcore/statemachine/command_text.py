"""Parses and formats commands as text: SET x 1, GET x, DELETE x, APPEND x abc, CAS x 1 2; GET x
STALE selects a read mode, and CAS x ABSENT 1 expects that x has no value.

A word needs quotes only if it contains spaces, is empty or begins with a quote: "…" with escapes as
in JSON, or '…' without escapes. Curly quotes, which word processors and phones put in their place,
work like '…'. In quotes, "ABSENT" is ordinary text.
"""

import json
import re
from collections.abc import Iterator
from typing import Any

from msgspec import Struct
from msgspec.structs import astuple

from raftcore.vocabulary.commands import Append, Cas, Command, Delete, Get, ReadMode, Set
from raftcore.vocabulary.errors import CommandError
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.validation import EXAMPLES, check_command

ABSENT = "ABSENT"
"""In place of an expected value: the key must be absent."""


class _Form(Struct, frozen=True):
    """The syntax of a command. longer: its optional form."""

    command: type[Any]
    needs: str
    longer: str = ""

    def __str__(self) -> str:
        return EXAMPLES[self.command] + self.longer


_FORMS = {
    "SET": _Form(Set, "a key and a value"),
    "GET": _Form(Get, "a key", " or GET x " + " | ".join(mode.name for mode in ReadMode)),
    "DELETE": _Form(Delete, "a key"),
    "APPEND": _Form(Append, "a key and the text to append"),
    "CAS": _Form(Cas, "a key, the expected value or ABSENT, and a new value"),
}
_SHORT = {"DEL": "DELETE"}
_VERBS = {form.command: verb for verb, form in _FORMS.items()}
_EXAMPLES = ", ".join(EXAMPLES.values())

# An apostrophe opens a quotation only if another one closes it at the end of a word: 'tis is a word
# like any other.
_JSON = r"""(?P<json> "(?:[^"\\]|\\.)*" )"""
_PLAIN = r"""'(?P<plain> .*? )'"""
_CURLY = r"""[“„](?P<curly> [^“”„]* )[”“] | ‘(?P<single_curly> [^‘]*? )’"""
_BARE = r"""(?P<bare> [^\s"“„]\S* )"""
_WORD, _NOT_PLAIN = (
    re.compile(rf"(?: {' | '.join(forms)} ) (?!\S) \s*", re.DOTALL | re.VERBOSE)
    for forms in ((_JSON, _PLAIN, _CURLY, _BARE), (_JSON, _CURLY, _BARE))
)
_CLOSES = re.compile(r"'(?!\S)")
_TO_JSON = json.JSONEncoder(ensure_ascii=False).encode
_NEEDS_NO_QUOTES = re.compile(r"""[^\s"'“„‘]\S*""")


def parse_command(text: str) -> Command:
    """The command in the text. Raises CommandError, which shows the correct syntax."""
    if not isinstance(text, str):
        raise CommandError(f"{short_repr(text)} is not text; type a command: {_EXAMPLES}")
    matches = list(_words(text.lstrip()))
    words = [_unquoted(match) for match in matches]
    if not words:
        raise CommandError(f"type a command: {_EXAMPLES}")
    verb = _SHORT.get(words[0].upper(), words[0].upper())
    form = _FORMS.get(verb)
    if form is None:
        raise CommandError(
            f"there is no command {short_repr(words[0])}; the commands are {_EXAMPLES}"
        )

    values = words[1:]
    most = len(form.command.__struct_fields__)
    least = most - len(form.command.__struct_defaults__)
    if len(values) < least:
        raise CommandError(f"{verb} needs {form.needs}: {form}")
    if len(values) > most:
        raise CommandError(
            f"{verb} needs {form.needs}: {form}; got {len(values)} words; put quotes around text "
            'that contains spaces, as in "New York"'
        )
    if form.command is Cas and matches[2]["bare"] == ABSENT:
        return check_command(Cas(values[0], None, values[2]))
    if len(values) == least:
        return check_command(form.command(*values))
    # no other command has a word that may be left out
    return check_command(Get(values[0], _read_mode(values[1])))


def format_command(command: Command) -> str:
    """The text from which `parse_command` reads this command.

    Raises CommandError if it is not a command.

    OpenSession also has a text, for display only.
    """
    if not isinstance(command, Command):
        raise CommandError(
            f"{short_repr(command)} is not a command; give one, for example {Set('x', '1')!r}"
        )
    words = [_format_word(value) for value in astuple(command) if value is not None]
    match command:
        case Cas(expected=None):
            words.insert(1, ABSENT)
        case Cas() if command.expected == ABSENT:
            words[1] = _TO_JSON(ABSENT)
    return " ".join([_VERBS.get(type(command), "OPEN SESSION"), *words])


def _read_mode(word: str) -> ReadMode:
    try:
        return ReadMode[word.upper()]
    except KeyError:
        raise CommandError(
            f"there is no read mode {short_repr(word)}; write {_FORMS['GET']}, and put quotes "
            "around a key that contains spaces"
        ) from None


def _words(text: str) -> Iterator[re.Match[str]]:
    """The words of the text.

    Takes linear time: the search for a closing apostrophe stops at the last one.
    """
    at = 0
    last_closing = max((found.start() for found in _CLOSES.finditer(text)), default=-1)
    while at < len(text):
        match = (_WORD if at < last_closing else _NOT_PLAIN).match(text, at)
        if match is None:
            raise CommandError(
                f"the quotes must close at the end of a word: {text[at : at + 30]}; "
                'use the same kind of quote at both ends, and write \\" for a " inside quotes'
            )
        yield match
        at = match.end()


def _unquoted(match: re.Match[str]) -> str:
    word = match[match.lastgroup or 0]
    return _read_json(word) if match.lastgroup == "json" else word


def _read_json(word: str) -> str:
    try:
        text: str = json.loads(word, strict=False)
    except json.JSONDecodeError:
        raise CommandError(
            f"{word[:40]} contains an unknown escape sequence; write \\\\ for a backslash, or use "
            "'…'"
        ) from None
    return text


def _format_word(word: object) -> str:
    if type(word) is ReadMode:
        return word.name
    if not isinstance(word, str):
        raise CommandError(f"{short_repr(word)} is not text; write {short_repr(word)!r}")
    return word if _NEEDS_NO_QUOTES.fullmatch(word) else _TO_JSON(word)
