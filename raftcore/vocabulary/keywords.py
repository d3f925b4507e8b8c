"""Refuses unknown keyword arguments, and suggests the closest known one."""

from collections.abc import Collection, Iterable
from difflib import get_close_matches
from typing import Any, Self

from msgspec import Struct, StructMeta, structs

from raftcore._support.reprs import short_repr
from raftcore._support.source_lines import drop_own_frames
from raftcore.vocabulary.errors import ConfigError, RaftLabError

ARTICLE_NAMES = {"nodes": ("servers", "size"), "state": ("role",), "StartCommand": ("submit",)}
"""Maps names from the article (docs/use/article_names.md) to ours, where they are not similar."""

THROUGH_A_CLIENT = "use a client, as in cluster.client().set(key, value) or .get(key)"

RIGHT_CALLS = {
    ("Cluster", "set"): THROUGH_A_CLIENT,
    ("Cluster", "get"): THROUGH_A_CLIENT,
    ("Cluster", "put"): THROUGH_A_CLIENT,
    ("Cluster", "delete"): THROUGH_A_CLIENT,
    ("Cluster", "chaos"): "for random faults, use cluster.start_nemesis()",
    ("Cluster", "slow_disk"): "use cluster.set_disk(server, sync_ms=…)",
    ("Cluster", "slow_link"): "use cluster.set_link(source, target, delay_ms=…)",
    ("Cluster", "availability"): "use raftcore.study.availability(cluster)",
    ("Recording", "availability"): "use raftcore.study.availability(recording)",
    ("cut", "one_way"): "to cut one direction, use cluster.set_link(source, target, up=False)",
    ("restart", "wipe"): "call cluster.wipe(server) while the server is down",
}
"""Advice for likely guesses, by the class or function and the name that it doesn't have."""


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
            advice = (
                suggestion(keyword, known_names) if known_names else "it takes no keyword arguments"
            )
            advice = RIGHT_CALLS.get((name, keyword), advice)
            raise ConfigError(f"{name} does not accept {short_repr(keyword)}; {advice}")


def suggestion(word: str, known: Collection[str]) -> str:
    """Advice for an error message: the known names that resemble `word`, or else all of them."""
    similar = similar_names(word, known)
    if similar:
        return f"did you mean {' or '.join(map(repr, similar))}?"
    return f"the choices are {', '.join(known)}"


def similar_names(word: str, known: Collection[str]) -> list[str]:
    """The known names that the user may have meant."""
    synonyms = [name for name in ARTICLE_NAMES.get(word, ()) if name in known]
    if synonyms:
        return synonyms
    # The word may be a part of a name, as "timeout" is of "election_timeout_ms".
    longer_names = [name for name in known if f"_{word}_" in f"_{name}_"]
    if longer_names:
        return longer_names
    return get_close_matches(word, known, n=1, cutoff=0.75)
