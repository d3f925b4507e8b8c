"""Refuses unknown keyword arguments, and suggests the closest known one."""

from collections.abc import Callable, Collection, Iterable
from difflib import get_close_matches
from functools import wraps
from inspect import signature
from typing import Any, ParamSpec, Self, TypeVar

from msgspec import Struct, StructMeta, structs

from raftcore._support.reprs import short_repr
from raftcore.vocabulary.errors import ConfigError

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


class Replaceable(Struct, frozen=True):
    """An immutable value of which users make changed copies."""

    def replace(self, **changes: Any) -> Self:
        """Return a copy in which some fields have other values.

        Args:
            **changes: The new values, by name.

        Raises:
            ConfigError: A name is unknown, or a setting is invalid.
        """
        _refuse_unknown(type(self).__name__, changes, self.__struct_fields__)
        return structs.replace(self, **changes)


def checks_keywords(function: Callable[P, T], others: Iterable[str] = ()) -> Callable[P, T]:
    """Make a function raise ConfigError for an unknown keyword argument.

    others: the names that its `**` parameter takes.
    """
    own = [
        name
        for name, parameter in signature(function).parameters.items()
        if name != "self" and parameter.kind is not parameter.VAR_KEYWORD
    ]
    known = dict.fromkeys([*own, *others])
    name = function.__qualname__.removesuffix(".__init__").rpartition(".")[2]

    @wraps(function)
    def call(*values: P.args, **named: P.kwargs) -> T:
        _refuse_unknown(name, named, known)
        return function(*values, **named)

    return call


def _refuse_unknown(name: str, given: Iterable[str], known: Collection[str]) -> None:
    for word in given:
        if word not in known:
            advice = _suggestion(word, known)
            raise ConfigError(f"{name} does not accept {short_repr(word)}; {advice}")


def _suggestion(word: str, known: Collection[str]) -> str:
    similar = get_close_matches(word, known, n=1)
    if similar:
        return f"did you mean {similar[0]!r}?"
    return f"the choices are {', '.join(known)}"
