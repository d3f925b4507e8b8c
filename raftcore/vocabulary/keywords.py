"""Checks keyword arguments: an unknown one raises an error that suggests the closest known one.

Also shortens values for error messages.
"""

import re
import sys
from collections.abc import Callable, Collection, Iterable
from difflib import get_close_matches
from functools import wraps
from inspect import signature
from typing import Any, ParamSpec, TypeVar

from msgspec import StructMeta

from raftcore.vocabulary.directions import keyword_directions
from raftcore.vocabulary.errors import ConfigError

MAX_REPR_LENGTH = 80
"""How many characters of an invalid value an error shows."""

LONGEST_REMARK = 300
"""How many characters of another library's message an error repeats."""

_ADDRESS = re.compile(" at 0x[0-9a-fA-F]+(?=>|$)")

T = TypeVar("T")
P = ParamSpec("P")


class KeywordsOnly(StructMeta):
    """The metaclass of Structs with keyword-only fields.

    Raises ConfigError for positional values and unknown names.

    A metaclass, because msgspec does not let a Struct define its own `__init__`.
    """

    def __call__(self, *values: Any, **named: Any) -> Any:
        known = self.__struct_fields__
        if values:
            raise ConfigError(
                f"{self.__name__} takes keyword arguments only; write {self.__name__}({known[0]}=…)"
            )
        _refuse_unknown(self.__name__, named, known)
        return super().__call__(**named)


def checks_keywords(function: Callable[P, T]) -> Callable[P, T]:
    """Make a function raise ConfigError for an unknown keyword argument."""
    known = [name for name in signature(function).parameters if name != "self"]
    name = function.__qualname__.removesuffix(".__init__").rpartition(".")[2]

    @wraps(function)
    def call(*values: P.args, **named: P.kwargs) -> T:
        _refuse_unknown(name, named, known)
        return function(*values, **named)

    return call


def takes_one_argument(function: object) -> bool:
    """Whether this can be called with one positional argument, as far as Python can tell."""
    if not callable(function):
        return False
    try:
        signature(function).bind(None)
    except TypeError:
        return False
    except ValueError:  # some built-in functions have no signature
        return True
    return True


def without_none(**named: object) -> dict[str, Any]:
    return {name: value for name, value in named.items() if value is not None}


def short_repr(
    value: object, limit: int = MAX_REPR_LENGTH, show: Callable[[Any], str] = repr
) -> str:
    """The value as text for an error message, at most `limit` characters.

    Memory addresses are left out, since they differ in each run.

    >>> short_repr("S1"), len(short_repr("x" * 10_000_000))
    ("'S1'", 80)
    """
    text = _ADDRESS.sub("", show(value))
    # half of a surrogate pair can't be sent to a browser
    text = text.encode(errors="backslashreplace").decode()
    return text if len(text) <= limit else f"{text[: limit - 1]}…"


def shortened(words: object) -> str:
    """The beginning and the end of an error's message, which may repeat a whole invalid input.

    >>> shortened("no such field"), len(shortened("x" * 10_000_000))
    ('no such field', 300)
    """
    text = short_repr(words, sys.maxsize, str)
    if len(text) <= LONGEST_REMARK:
        return text
    beginning = text[: LONGEST_REMARK - MAX_REPR_LENGTH - 1]
    return f"{beginning}…{text[-MAX_REPR_LENGTH:]}"


def _refuse_unknown(name: str, given: Iterable[str], known: Collection[str]) -> None:
    for word in given:
        if word not in known:
            advice = keyword_directions(name, word) or _suggestion(word, known)
            raise ConfigError(f"{name} does not accept {short_repr(word)}; {advice}")


def _suggestion(word: str, known: Collection[str]) -> str:
    similar = get_close_matches(word, known, n=1)
    if similar:
        return f"did you mean {similar[0]!r}?"
    return f"the choices are {', '.join(known)}"
