"""Refuses unknown keyword arguments, and suggests the closest known one."""

from collections.abc import Collection, Iterable
from typing import Any, Self

from msgspec import Struct, StructMeta, structs

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import drop_own_frames
from raftcore.arguments.advice import suggestion
from raftcore.errors import ConfigError, RaftLabError


class KeywordsOnly(StructMeta):
    """The metaclass of Structs with keyword-only fields.

    Raises ConfigError for positional values and unknown names.

    This is a metaclass because msgspec does not let a Struct define its own `__init__`.
    """

    # There is no return type, because pyright would then no longer see the class and its fields.
    def __call__(self, *args: Any, **kwargs: Any):  # type: ignore[no-untyped-def]
        field_names = self.__struct_fields__
        try:
            if args:
                raise ConfigError(
                    f"{self.__name__} takes keyword arguments only; "
                    f"write {self.__name__}({field_names[0]}=…)"
                )
            refuse_unknown(self.__name__, kwargs, field_names)
            value = super().__call__(**kwargs)
        except RaftLabError as error:
            drop_own_frames(error)
            raise
        if isinstance(value, Replaceable):
            return value._with_dependent_defaults(kwargs)  # noqa: SLF001
        return value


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
            copy: Self = structs.replace(self, **changes)
            return copy._with_dependent_defaults(changes, self)
        except RaftLabError as error:
            drop_own_frames(error)
            raise

    def _with_dependent_defaults(
        self, _given_names: Collection[str], _original: Self | None = None, /
    ) -> Self:
        """Apply the defaults that depend on other fields, after a user has made or copied this."""
        return self


def refuse_unknown(name: str, keywords: Iterable[str], known_names: Collection[str]) -> None:
    """Raise ConfigError if the function `name` was given a keyword that it does not know."""
    for keyword in keywords:
        if keyword not in known_names:
            advice = suggestion(keyword, known_names, f"{name}()")
            raise ConfigError(f"{name} does not accept {short_repr(keyword)}; {advice}")
