"""A parser for EDN, the format of Jepsen's histories (github.com/edn-format/edn)."""

import json
import re
from collections.abc import Iterator
from math import inf, nan
from typing import Any

from msgspec import Struct

MAX_DEPTH = 64
"""The maximal nesting of collections. Histories need three levels."""


class EdnError(ValueError):
    """The text is no EDN. offset: the position of the error, in characters."""

    def __init__(self, message: str, offset: int) -> None:
        super().__init__(message)
        self.offset = offset


class Keyword(Struct, frozen=True):
    """A name with a colon, such as :invoke."""

    name: str

    def __str__(self) -> str:
        return f":{self.name}"


class Symbol(Struct, frozen=True):
    """A name without a colon."""

    name: str

    def __str__(self) -> str:
        return self.name


class Form(Struct, frozen=True):
    """A top-level value with its position in the text, in characters.

    value: None, bool, int, float, str, Keyword, Symbol, a tuple for a list, vector or set, or a
    dict for a map. Tags are left out.
    So are the entries of a map whose keys are not keywords: histories need none, and a dict can't
    hold all of them.
    """

    value: Any
    begin: int
    end: int


_TOKEN = re.compile(
    r"""[\s,]+ | ;[^\n]* | (?P<string> "(?:[^"\\]++|\\.)*+" ) | (?P<opening> \#?\{ | \( | \[ )
    | (?P<closing> [)\]}] )
    | (?P<discard> \#_ ) | (?P<tag> \#:?[A-Za-z][^\s,;"(){}\[\]]* )
    | (?P<character> \\(?:[A-Za-z]\w* | \S) )
    | (?P<atom> (?:\#\#)?[^\s,;"(){}\[\]\\\#][^\s,;"(){}\[\]\\]* )""",
    re.VERBOSE | re.DOTALL,
)
_CLOSING = {"{": "}", "#{": "}", "(": ")", "[": "]"}
_HEX, _RATIO = (
    re.compile(r"[+-]?0[xX][0-9a-fA-F]{1,250}N?"),
    re.compile(r"[+-]?\d{1,300}/\d{1,300}"),
)
_WHOLE, _REAL = (
    re.compile(r"[+-]?\d{1,300}N?"),
    re.compile(r"[+-]?\d{1,300}(\.\d*)?([eE][+-]?\d{1,3})?M?"),
)
_NAMES: dict[str, Any] = {
    "nil": None,
    "true": True,
    "false": False,
    "##Inf": inf,
    "##-Inf": -inf,
    "##NaN": nan,
}
_CHARACTERS = {"newline": "\n", "return": "\r", "space": " ", "tab": "\t"}
_ESCAPES = {"t": "\t", "r": "\r", "n": "\n", "b": "\b", "f": "\f", "\\": "\\", '"': '"'}
_ESCAPE = re.compile(r"\\(?:u([0-9a-fA-F]{4})|(.))", re.DOTALL)


class _Open(Struct):
    """A collection that is not closed yet.

    skip: the number of next forms to discard, because of #_.
    """

    opening: str
    begin: int
    items: list[Any]
    skip: int = 0
    tagged: bool = False


def parse_forms(text: str) -> Iterator[Form]:
    """The top-level values of a text.

    Raises EdnError for malformed EDN, collections nested deeper than MAX_DEPTH, and maps with a
    duplicate keyword.
    """
    stack = [_Open("", 0, [])]
    position = 0
    while position < len(text):
        match = _TOKEN.match(text, position)
        if match is None:
            raise EdnError(
                "a string is not closed"
                if text[position] == '"'
                else f"unexpected {text[position]!r}",
                position,
            )
        begin, position = position, match.end()
        yield from _take(stack, match, begin)
    if len(stack) > 1 or stack[0].skip or stack[0].tagged:
        raise EdnError(
            f"a {stack[-1].opening} is not closed"
            if len(stack) > 1
            else "a # is followed by nothing",
            stack[-1].begin,
        )


def _take(stack: list[_Open], match: re.Match[str], begin: int) -> Iterator[Form]:
    """Process a token; yields a form when a top-level value is complete."""
    kind, token, top = match.lastgroup, match.group(), stack[-1]
    if kind is None:
        return
    if kind == "opening":
        if len(stack) > MAX_DEPTH:
            raise EdnError(f"collections are nested deeper than {MAX_DEPTH} levels", begin)
        stack.append(_Open(token, begin, []))
    elif kind == "discard":
        top.skip += 1
    elif kind == "tag":
        top.tagged = True
    elif kind != "closing":
        yield from _complete(stack, Form(_atom(kind, token, begin), begin, match.end()))
    elif _CLOSING.get(top.opening) != token:
        raise EdnError(f"a {token} closes nothing", begin)
    elif top.skip or top.tagged:
        raise EdnError(f"a # is followed by nothing, before {token}", begin)
    else:
        stack.pop()
        yield from _complete(stack, Form(_collection(top), top.begin, match.end()))


def _complete(stack: list[_Open], form: Form) -> Iterator[Form]:
    top = stack[-1]
    top.tagged = False
    if top.skip:
        top.skip -= 1
    elif len(stack) > 1:
        top.items.append(form.value)
    else:
        yield form


def _collection(closed: _Open) -> Any:
    if closed.opening != "{":
        return tuple(closed.items)
    keys, values = closed.items[::2], closed.items[1::2]
    if len(keys) != len(values):
        raise EdnError("a map has a key without a value", closed.begin)
    entries = [
        (key, value) for key, value in zip(keys, values, strict=True) if isinstance(key, Keyword)
    ]
    made = dict(entries)
    if len(made) != len(entries):
        raise EdnError("a map has a duplicate key", closed.begin)
    return made


def _atom(kind: str, token: str, begin: int) -> Any:
    if kind == "string":
        return _string(token[1:-1], begin) if "\\" in token else token[1:-1]
    if kind == "character":
        return _CHARACTERS.get(token[1:], token[1:])
    if token in _NAMES:
        return _NAMES[token]
    if token[0] == ":" and len(token) > 1:
        return Keyword(token[1:])
    if _WHOLE.fullmatch(token):
        return int(token.rstrip("N"))
    if _REAL.fullmatch(token):
        return float(token.rstrip("M"))
    if _HEX.fullmatch(token):  # addresses of Java objects, for example
        return int(token.rstrip("N"), 16)
    if _RATIO.fullmatch(token):
        return Symbol(token)
    if token[0].isdigit() or token[0] in ":#":
        raise EdnError(f"{token[:20]!r} is neither a number nor a name", begin)
    return Symbol(token)


def _string(token: str, begin: int) -> str:
    text = _ESCAPE.sub(lambda match: _escaped(match, begin), token)
    try:
        # some characters are two escapes, as in Java
        return text.encode("utf-16", "surrogatepass").decode("utf-16")
    except UnicodeDecodeError:
        raise EdnError("a string has an unpaired surrogate", begin) from None


def _escaped(match: re.Match[str], begin: int) -> str:
    code, letter = match.groups()
    if code:
        return chr(int(code, 16))
    if letter not in _ESCAPES:
        raise EdnError(f"a string has the unknown escape \\{letter}", begin)
    return _ESCAPES[letter]


def to_edn(text: str | None) -> str:
    """A text as an EDN string, which has the same form as in JSON; nil for None."""
    return "nil" if text is None else json.dumps(text, ensure_ascii=False)
