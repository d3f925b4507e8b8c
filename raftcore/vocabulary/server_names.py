"""Lets a server or a client stand for its name. The engine, traces and scenarios get only names."""

from typing import Any, TypeAlias

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore.vocabulary.basic_types import ServerId

SERVER_PARAMETERS = frozenset(
    {"server", "servers", "through", "source", "target", "one", "other", "senders"}
    | {"client", "groups", "voters", "learners"}
    | {"by_server", "commands", "logs", "node", "remaining_ms", "rules"}
)
"""The parameters and fields that take a name, a group of names, or a dict by name.

`public_function` and `store_plain_names` look for them.
"""


class Named:
    """The base class of `ServerState` and `Client`, for the packages that can't import them."""

    __slots__ = ("_id",)

    _id: ServerId

    def __str__(self) -> str:
        return self._id

    def __format__(self, spec: str) -> str:
        return format(self._id, spec)

    @property
    def id(self) -> ServerId:
        """Its name, such as "S1"."""
        return self._id


AnyServer: TypeAlias = ServerId | Named | None
"""A name, or what stands for it. `plain_name` turns it into the name, also for type checkers.

None is listed so that `cluster.crash(cluster.leader)` needs no check. It raises ServerNotFound.
"""


def plain_name(value: Any) -> Any:
    """A server's name, or a string subclass converted to `str`; any other value unchanged."""
    if isinstance(value, Named):
        return value.id
    return str.__str__(value) if isinstance(value, str) else value


def plain_names(value: Any, depth: int = 2) -> Any:
    """The argument with names in place of servers, also in groups and among the keys of a dict.

    The deepest argument is a partition's groups. The limit protects from a list that holds itself.
    """
    if isinstance(value, Named):
        return value.id
    if isinstance(value, dict) and any(isinstance(key, Named) for key in value):
        return {plain_name(key): item for key, item in value.items()}
    if depth and type(value) in (list, tuple, set, frozenset):
        return type(value)(plain_names(item, depth - 1) for item in value)
    return value


def store_plain_names(struct: Struct) -> None:
    """Put names in place of the servers in a new struct. Call it in `__post_init__`."""
    for field in SERVER_PARAMETERS.intersection(struct.__struct_fields__):
        force_setattr(struct, field, plain_names(getattr(struct, field)))
