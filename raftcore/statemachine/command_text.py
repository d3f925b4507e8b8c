"""Parses and formats commands as text: a verb and its arguments, such as SET x 1.

GET x STALE selects a read mode, and CAS x ABSENT 1 expects that x has no value.

A word needs quotes only if it contains spaces, is empty or begins with a quote: "…" with escapes as
in JSON, or '…' without escapes. Curly quotes, which word processors and phones put in their place,
work like '…'. In quotes, "ABSENT" is ordinary text.
"""

import json
import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from msgspec import UNSET
from msgspec.structs import astuple, replace

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.actions import Action, StartWorkload, Submit
from raftcore.vocabulary.commands import (
    EXAMPLES,
    VERBS,
    Call,
    Cas,
    Command,
    Get,
    KeyCommand,
    OpenSession,
    ReadMode,
    Set,
)
from raftcore.vocabulary.custom_rule import CustomCommand
from raftcore.vocabulary.errors import CommandError, ConfigError
from raftcore.vocabulary.validation import as_list, check_command

ABSENT = "ABSENT"
"""In place of an expected value: the key must be absent."""


_ABBREVIATIONS = {"DEL": "DELETE"}

RESERVED_VERBS = frozenset({*VERBS, *_ABBREVIATIONS})
"""The names that a custom command can't have."""

# An apostrophe opens a quotation only if another one closes it at the end of a word: 'tis is a word
# like any other.
_JSON = r"""(?P<json> "(?:[^"\\]|\\.)*" )"""
_SINGLE = r"""'(?P<single> .*? )'"""
_CURLY = r"""[“„](?P<curly> [^“”„]* )[”“] | ‘(?P<single_curly> [^‘]*? )’"""
_BARE = r"""(?P<bare> [^\s"“„]\S* )"""
_END = r"(?!\S) \s*"
_FLAGS = re.DOTALL | re.VERBOSE
_WORD = re.compile(f"(?: {_JSON} | {_SINGLE} | {_CURLY} | {_BARE} ) {_END}", _FLAGS)
_WORD_WITHOUT_SINGLE_QUOTES = re.compile(f"(?: {_JSON} | {_CURLY} | {_BARE} ) {_END}", _FLAGS)
_CLOSING_QUOTE = re.compile(r"'(?!\S)")
_TO_JSON = json.JSONEncoder(ensure_ascii=False).encode
_NEEDS_NO_QUOTES = re.compile(r"""[^\s"'“„‘]\S*""")


def parse_command(text: str, custom: Iterable[CustomCommand] = ()) -> Command:
    """The command in the text. Raises CommandError, which shows the correct syntax.

    custom: the cluster's custom commands. Their arguments are checked when they are submitted.
    """
    if not isinstance(text, str):
        raise CommandError(f"{short_repr(text)} is not text; type a command: {EXAMPLES}")
    matches = list(_words(text.lstrip()))
    words = [_unquoted(match) for match in matches]
    if not words:
        raise CommandError(f"type a command: {EXAMPLES}")
    name = words[0].upper()
    kind = VERBS.get(_ABBREVIATIONS.get(name, name))
    if kind is None:
        usages = {command.name: command.usage for command in custom}
        if name in usages:
            return check_command(Call(name, tuple(words[1:])))
        examples = ", ".join([*usages.values(), EXAMPLES])
        raise CommandError(
            f"there is no command {short_repr(words[0])}; the commands are {examples}"
        )

    arguments: list[Any] = words[1:]
    _check_argument_count(kind, len(arguments))
    if kind is Cas and matches[2]["bare"] == ABSENT:
        arguments[1] = None
    if kind is Get and len(arguments) == 2:
        arguments[1] = _read_mode(arguments[1])
    return check_command(kind(*arguments))


def parse_commands(
    argument: str, given: object, custom: Collection[CustomCommand]
) -> tuple[Command, ...]:
    """The commands in a list of texts or commands. Raises ConfigError or CommandError."""
    items = as_list(given)
    if items is None:
        raise ConfigError(
            f'{argument}={short_repr(given)} must be a list of commands, such as ["SET x 1"]'
        )
    return tuple(
        parse_command(item, custom) if isinstance(item, str) else check_command(item)
        for item in items
    )


def parse_action(action: Action, custom: Collection[CustomCommand]) -> Action:
    """The action with commands in place of typed text. Raises ConfigError or CommandError."""
    if isinstance(action, Submit):
        (command,) = parse_commands("command", [action.command], custom)
        return replace(action, command=command)
    if isinstance(action, StartWorkload) and action.requests is not UNSET:
        return replace(action, requests=parse_commands("requests", action.requests, custom))
    return action


def format_command(command: Command) -> str:
    """The text from which `parse_command` reads this command.

    Raises CommandError if it is not a command.

    OpenSession also has a text, for display only.
    """
    if not isinstance(command, Command):
        raise CommandError(
            f"{short_repr(command)} is not a command; give one, for example {Set('x', '1')!r}"
        )
    if isinstance(command, OpenSession):
        return "OPEN SESSION"
    if isinstance(command, Call):
        return " ".join([command.name, *map(_format_word, command.arguments)])
    words = [_format_word(value) for value in astuple(command) if value is not None]
    match command:
        case Cas(expected=None):
            words.insert(1, ABSENT)
        case Cas() if command.expected == ABSENT:
            words[1] = _TO_JSON(ABSENT)
    return " ".join([command.verb.name, *words])


def _check_argument_count(kind: type[KeyCommand], count: int) -> None:
    most = len(kind.__struct_fields__)
    least = most - len(kind.__struct_defaults__)
    if least <= count <= most:
        return
    message = f"{kind.verb.name} needs {kind.verb.needs}: {_usage(kind)}"
    if count > most:
        message += (
            f'; got {count} words; put quotes around text that contains spaces, as in "New York"'
        )
    raise CommandError(message)


def _usage(kind: type[KeyCommand]) -> str:
    example = kind.verb.example
    if kind is Get:
        modes = " | ".join(mode.name for mode in ReadMode)
        return f"{example} or {example} {modes}"
    return example


def _read_mode(word: str) -> ReadMode:
    try:
        return ReadMode[word.upper()]
    except KeyError:
        raise CommandError(
            f"there is no read mode {short_repr(word)}; write {_usage(Get)}, and put quotes "
            "around a key that contains spaces"
        ) from None


def _words(text: str) -> Iterator[re.Match[str]]:
    """The words of the text.

    Takes linear time: the search for a closing apostrophe stops at the last one.
    """
    at = 0
    last_closing = max((found.start() for found in _CLOSING_QUOTE.finditer(text)), default=-1)
    while at < len(text):
        pattern = _WORD if at < last_closing else _WORD_WITHOUT_SINGLE_QUOTES
        match = pattern.match(text, at)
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
