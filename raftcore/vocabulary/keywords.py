"""Refuses unknown keyword arguments, and suggests the closest known one."""

from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Any, Self

from msgspec import Struct, StructMeta, structs

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import drop_own_frames
from raftcore.vocabulary.errors import ConfigError, RaftLabError

ARTICLE_NAMES = {"nodes": ("servers", "size"), "state": ("role",), "StartCommand": ("submit",)}
"""Our names for those in docs/use/article_names.md that don't resemble them."""


class KeywordsOnly(StructMeta):
    """The metaclass of Structs with keyword-only fields.

    Raises ConfigError for positional values and unknown names.

    A metaclass, because msgspec does not let a Struct define its own `__init__`.
    """

    # Only without a return type does pyright see the class and the fields behind this call.
    def __call__(self, *values: Any, **named: Any):  # type: ignore[no-untyped-def]
        known = self.__struct_fields__
        try:
            if values:
                raise ConfigError(
                    f"{self.__name__} takes keyword arguments only; "
                    f"write {self.__name__}({known[0]}=…)"
                )
            refuse_unknown(self.__name__, named, known)
            return super().__call__(**named)
        except RaftLabError as error:
            drop_own_frames(error)
            raise


class Replaceable(Struct, frozen=True):
    """An immutable value of which users make changed copies."""

    def replace(self, **changes: Any) -> Self:
        """Return a copy in which some fields have other values.

        Args:
            **changes: The new values, by name.

        Raises:
            ConfigError: A name is unknown, or a setting is invalid.
        """
        try:
            refuse_unknown(type(self).__name__, changes, self.__struct_fields__)
            return structs.replace(self, **changes)
        except RaftLabError as error:
            drop_own_frames(error)
            raise


def refuse_unknown(name: str, given: Iterable[str], known: Collection[str]) -> None:
    """Raise ConfigError if the function `name` was given a keyword that it does not know."""
    for word in given:
        if word not in known:
            advice = suggestion(word, known) if known else "it takes no keyword arguments"
            raise ConfigError(f"{name} does not accept {short_repr(word)}; {advice}")


def suggestion(word: str, known: Collection[str]) -> str:
    """The known names that resemble an unknown one, or else all of them, to end a message."""
    similar = similar_names(word, known)
    if similar:
        return f"did you mean {' or '.join(map(repr, similar))}?"
    return f"the choices are {', '.join(known)}"


def similar_names(word: str, known: Collection[str]) -> list[str]:
    """The known names that the user may have meant."""
    return (
        [name for name in ARTICLE_NAMES.get(word, ()) if name in known]
        or [name for name in known if f"_{word}_" in f"_{name}_"]
        or get_close_matches(word, known, n=1, cutoff=0.75)
    )
