"""What a test or a hunt leaves out, because the Raft is not expected to handle it."""

from collections.abc import Sequence
from typing import Self

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import int_argument
from raftcore.errors import ConfigError
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.fuzz.reports.run_statistics import ALL_PROPERTIES
from raftcore.vocabulary.step_rules import SafetyRule
from raftcore.vocabulary.validation import as_list


class Exclusions(Struct, frozen=True):
    """What a hunt leaves out: `ignored` properties, and clusters smaller than `min_size`.

    `str` says that in words, and is "" if nothing is left out.
    """

    ignored: tuple[str, ...] = ()
    min_size: int = 1

    @classmethod
    def of(cls, ignore: object, min_size: object, custom: Sequence[str] = ()) -> Self:
        """Validate the arguments `ignore` and `min_size`. Raises ConfigError."""
        names = as_list(ignore)
        if names is None:  # a single name
            names = [ignore]
        size = int_argument("min_size", min_size)
        if size is None or not 1 <= size <= SMALL_CLUSTER:
            raise ConfigError(
                f"min_size={short_repr(min_size)} must be a whole number from 1 to {SMALL_CLUSTER}"
            )
        return cls(tuple(check_property(name, custom) for name in names), size)

    def __str__(self) -> str:
        parts = [f"violations of {', '.join(self.ignored)}"] if self.ignored else []
        if self.min_size > 1:
            parts.append(f"clusters of fewer than {self.min_size} servers")
        return f"left out: {'; '.join(parts)}" if parts else ""


def check_property(name: object, custom: Sequence[str] = ()) -> str:
    """Return the name, or raise ConfigError if no built-in or `custom` property has it."""
    known_names = *custom, *ALL_PROPERTIES, *SafetyRule
    if not isinstance(name, str) or name not in known_names:
        raise ConfigError(
            f"unknown property {short_repr(name)}; choose from {', '.join(known_names)}"
        )
    return name
