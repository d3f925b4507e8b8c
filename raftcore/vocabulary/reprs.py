"""Short texts for `__repr__`, so that an object at the end of a notebook cell explains itself."""

from collections.abc import Mapping
from enum import Enum

from msgspec import Struct
from msgspec.structs import asdict

LONGEST_VALUE = 160


def summary(owner: object, *attributes: str, **facts: object) -> str:
    """The object's class with these attributes and other facts. Long values are cut off.

    >>> summary(range(2, 5), "start", length=3)
    '<range start=2, length=3>'
    """
    values = {name: getattr(owner, name) for name in attributes} | facts
    return f"<{type(owner).__name__} {_listed(values)}".rstrip() + ">"


def changed_fields(owner: Struct) -> str:
    """The call that makes this struct, without default values. Long values are cut off."""
    defaults = asdict(type(owner)())
    changed = {name: value for name, value in asdict(owner).items() if value != defaults[name]}
    return f"{type(owner).__name__}({_listed(changed)})"


def member_name(member: Enum) -> str:
    """The member as one writes it in Python, such as ReadMode.LEASE."""
    return f"{type(member).__name__}.{member.name}"


def _listed(values: Mapping[str, object]) -> str:
    return ", ".join(f"{name}={_shown(value)}" for name, value in values.items())


def _shown(value: object) -> str:
    if isinstance(value, Enum):
        return member_name(value)
    text = getattr(value, "__name__", "") or repr(value)
    return text if len(text) <= LONGEST_VALUE else f"{text[:LONGEST_VALUE]}…"
