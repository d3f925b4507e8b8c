"""Parses and formats commands as text: a verb and its arguments, such as SET x 1.

GET x STALE selects a read mode, and CAS x ABSENT 1 expects that x has no value.

A word needs quotes only if it contains spaces, is empty or begins with a quote: "…" with escapes as
in JSON, or '…' without escapes. Curly quotes, which word processors and phones put in their place,
work like '…'. In quotes, "ABSENT" is ordinary text. CAS refuses a bare absent, which could be
meant either way.

A value in quotes is a string, and one that begins with [ or { is JSON, which may contain spaces.
Any other word is a number, true, false or null if JSON would write it that way, and otherwise a
string: 12 is a number, but 007 and Oslo are strings. A float as Python prints it, such as 5e-05, is
a number too.

A command holds each value encoded as text (vocabulary/values.py). The encoding is JSON, except that
a string has no quotes unless it could be mistaken for something else: Oslo, 12, "12", [1,2].
"""

import json
import re
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import suppress
from typing import Any

from msgspec import UNSET
from msgspec.structs import asdict, replace

from raftcore._support.reprs import short_repr
from raftcore.errors import CommandError, ConfigError
from raftcore.vocabulary.actions import Action, StartWorkload, Submit
from raftcore.vocabulary.commands import (
    EXAMPLES,
    VERBS,
    Append,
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
from raftcore.vocabulary.validation import as_ordered_list, check_command
from raftcore.vocabulary.values import BRACKETS, as_string, encode_value, is_string

ABSENT = "ABSENT"
"""The word that CAS takes in place of an expected value, if the key must be absent."""


_ABBREVIATIONS = {"DEL": "DELETE"}

RESERVED_VERBS = frozenset({*VERBS, *_ABBREVIATIONS})
"""The names that a custom command can't have."""

# An apostrophe opens a quotation only if another one closes it at the end of a word: 'tis is a word
# like any other.
_JSON = r"""(?P<json> "(?:[^"\\]|\\.)*" )"""  # "New York", with escapes such as \n
_SINGLE = r"""'(?P<single> .*? )'"""  # 'New York'
# New York in curly quotes, double or single
_CURLY = r"""[“„](?P<curly> [^“”„]* )[”“] | ‘(?P<single_curly> [^‘]*? )’"""
_BARE = r"""(?P<bare> [^\s"“„]\S* )"""  # Oslo or 12: a word without quotes
_END = r"(?!\S) \s*"  # the end of a word, and the spaces after it
_FLAGS = re.DOTALL | re.VERBOSE
_WORD = re.compile(f"(?: {_JSON} | {_SINGLE} | {_CURLY} | {_BARE} ) {_END}", _FLAGS)
_WORD_WITHOUT_SINGLE_QUOTES = re.compile(f"(?: {_JSON} | {_CURLY} | {_BARE} ) {_END}", _FLAGS)
_CLOSING_QUOTE = re.compile(r"'(?!\S)")
_TO_JSON = json.JSONEncoder(ensure_ascii=False).encode
_FROM_JSON = json.JSONDecoder().raw_decode
_END_OF_WORD = re.compile(_END, _FLAGS)
_ABSENT_WORD = re.compile(f"(?P<word> {ABSENT} ) {_END}", _FLAGS | re.IGNORECASE)
_WITH_EXPONENT = re.compile(r"-?[0-9](?:\.[0-9]+)?e[+-][0-9]+")
_NEEDS_NO_QUOTES = re.compile(r"""[^\s"'“„‘]\S*""")


def parse_command(text: str, custom: Iterable[CustomCommand] = ()) -> Command:
    """The command in the text. Raises CommandError, which shows the correct syntax.

    custom: the cluster's custom commands. Their arguments are checked when they are submitted.
    """
    if not isinstance(text, str):
        raise CommandError(f"{short_repr(text)} is not text; type a command: {EXAMPLES}")
    reader = _Reader(text)
    if reader.is_at_end():
        raise CommandError(f"type a command: {EXAMPLES}")
    verb = reader.read_word()
    name = verb.upper()
    kind = VERBS.get(_ABBREVIATIONS.get(name, name))
    if kind is None:
        usages = {command.name: command.usage for command in custom}
        if name in usages:
            return check_command(Call(name, tuple(reader.read_values())))
        examples = ", ".join([*usages.values(), EXAMPLES])
        raise CommandError(f"there is no command {short_repr(verb)}; the commands are {examples}")

    arguments: list[Any] = [] if reader.is_at_end() else [reader.read_word()]
    if kind is Cas and (absent := reader.read(_ABSENT_WORD)):
        check_absent_spelling(absent["word"])
        arguments.append(None)
    arguments.extend(reader.read_values(keeps_spelling=kind is Append))
    _check_argument_count(kind, len(arguments))
    if kind is Get and len(arguments) == 2:
        arguments[1] = _read_mode(arguments[1])
    return check_command(kind(*arguments))


def check_absent_spelling(word: str) -> None:
    """Raise CommandError if this expected value of a CAS is ABSENT, but not in capitals."""
    if word != ABSENT and word.upper() == ABSENT:
        raise CommandError(
            f"{word} is ambiguous in a CAS; write {ABSENT} for a key that has no value, or "
            f'"{word}" for that string'
        )


def parse_shell_value(argument: str, keeps_spelling: bool = False) -> str:
    """Encode a value that was typed on the command line, where spaces need no further quotes.

    `keeps_spelling` is for APPEND, which must add 5e-05 exactly as typed. Raises CommandError.

    >>> [parse_shell_value(argument) for argument in ("New York", "12", '"12"', "[1, 2]")]
    ['New York', '12', '"12"', '[1,2]']
    """
    if not argument.startswith(('"', *BRACKETS)):
        return argument if keeps_spelling else encode_word(argument)
    value, *extra_values = _Reader(argument).read_values()
    if extra_values:
        raise CommandError(
            f"{short_repr(argument)} is more than one value; for a string, put double quotes "
            "around all of it"
        )
    return value


def encode_word(word: str) -> str:
    """Encode a value that was typed without quotes.

    It is its own encoding, unless it is a float that Python spells differently from the encoding.

    >>> [encode_word(word) for word in ("Oslo", "0.5", "3.2e-07", "1e3")]
    ['Oslo', '0.5', '3.2e-7', '1e3']
    """
    if _WITH_EXPONENT.fullmatch(word) and repr(float(word)) == word:
        return encode_value(float(word))
    return word


def parse_commands(
    parameter_name: str, commands: object, custom: Collection[CustomCommand]
) -> tuple[Command, ...]:
    """Parse the texts in a list of commands, and check its other members.

    Raises ConfigError, which mentions `parameter_name`, or CommandError.
    """
    members = as_ordered_list(commands)
    if members is None:
        raise ConfigError(
            f"{parameter_name}={short_repr(commands)} must be a list of commands, "
            'such as ["SET x 1"]'
        )
    return tuple(
        parse_command(member, custom) if isinstance(member, str) else check_command(member)
        for member in members
    )


def parse_action(action: Action, custom: Collection[CustomCommand]) -> Action:
    """The action with commands in place of typed text. Raises ConfigError or CommandError."""
    if isinstance(action, Submit):
        (command,) = parse_commands("command", [action.command], custom)
        return replace(action, command=command)
    if isinstance(action, StartWorkload) and action.requests is not UNSET:
        return replace(action, requests=parse_commands("requests", action.requests, custom))
    return action


def format_word(word: str) -> str:
    """The word, in quotes if it needs them."""
    return word if _NEEDS_NO_QUOTES.fullmatch(word) else _TO_JSON(word)


def _format_value(text: str) -> str:
    """Write an encoded value as it would be typed in a command."""
    if not text.startswith(('"', *BRACKETS)):
        return format_word(text) if encode_word(text) == text else _TO_JSON(text)
    return _TO_JSON(as_string(text)) if is_string(text) else text


def format_command(
    command: Command,
    format_key: Callable[[str], str] = format_word,
    format_value: Callable[[str], str] = _format_value,
) -> str:
    """The text from which `parse_command` reads this command.

    Raises CommandError if it is not a command.

    OpenSession also has a text, for display only.

    Views pass the functions of display_text.py as `format_key` and `format_value`.
    """
    if not isinstance(command, Command):
        raise CommandError(
            f"{short_repr(command)} is not a command; give one, for example {Set('x', '1')!r}"
        )
    if isinstance(command, OpenSession):
        return "OPEN SESSION"
    if isinstance(command, Call):
        words = [format_value(argument) for argument in command.arguments]
        return " ".join([command.name, *words])
    words = []
    for field, content in asdict(command).items():
        if field == "mode":
            if content is not None:
                words.append(content.name)
        elif field == "expected" and content is None:
            words.append(ABSENT)
        elif not isinstance(content, str):
            raise CommandError(f"{short_repr(content)} is not text; write {short_repr(content)!r}")
        elif field == "expected" and content.upper() == ABSENT:
            words.append(_TO_JSON(content))  # without quotes, it would not be read as a string
        elif field == "key":
            words.append(format_key(content))
        else:
            words.append(format_value(content))
    return " ".join([command.verb.name, *words])


def _check_argument_count(kind: type[KeyCommand], count: int) -> None:
    maximum = len(kind.__struct_fields__)
    minimum = maximum - len(kind.__struct_defaults__)
    if minimum <= count <= maximum:
        return
    message = f"{kind.verb.name} needs {kind.verb.needs}: {_usage(kind)}"
    if count > maximum:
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


class _Reader:
    """Reads the words of a command from left to right.

    After the last closing apostrophe, it stops looking for '…'. Otherwise each word such as 'tis
    would start a search to the end of the text, which takes quadratic time.
    """

    def __init__(self, text: str) -> None:
        self._text = text.lstrip()
        self._position = 0
        quote_positions = (match.start() for match in _CLOSING_QUOTE.finditer(self._text))
        self._last_closing_quote = max(quote_positions, default=-1)

    def is_at_end(self) -> bool:
        return self._position == len(self._text)

    def read(self, pattern: re.Pattern[str]) -> re.Match[str] | None:
        """Move past the pattern, if it comes next."""
        match = pattern.match(self._text, self._position)
        if match:
            self._position = match.end()
        return match

    def read_word(self) -> str:
        """The next word, without its quotes."""
        return _unquoted(self._match_word())

    def read_values(self, keeps_spelling: bool = False) -> Iterator[str]:
        """Yield each remaining value, encoded. With `keeps_spelling`, 5e-05 stays as typed."""
        while not self.is_at_end():
            if self._text.startswith(BRACKETS, self._position):
                yield encode_value(self._read_list_or_dict())
            else:
                match = self._match_word()
                if match["bare"] is not None:
                    yield match["bare"] if keeps_spelling else encode_word(match["bare"])
                else:
                    yield encode_value(_unquoted(match))

    def _match_word(self) -> re.Match[str]:
        can_close_quote = self._position < self._last_closing_quote
        match = self.read(_WORD if can_close_quote else _WORD_WITHOUT_SINGLE_QUOTES)
        if match is None:
            raise CommandError(
                f"the quotes must close at the end of a word: {self._excerpt()}; "
                'use the same kind of quote at both ends, and write \\" for a " inside quotes'
            )
        return match

    def _read_list_or_dict(self) -> object:
        excerpt = self._excerpt()
        with suppress(ValueError, RecursionError):
            value, self._position = _FROM_JSON(self._text, self._position)
            if self.read(_END_OF_WORD):
                return value
        raise CommandError(
            f'{excerpt} is not a list or dict in JSON, such as ["a", true] or {{"a": null}}; '
            "for a string, put double quotes around it"
        )

    def _excerpt(self) -> str:
        return self._text[self._position : self._position + 30]


def _unquoted(match: re.Match[str]) -> str:
    assert match.lastgroup, "each kind of word has a named group"
    word = match[match.lastgroup]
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
