"""Lets users pass a server or a client in place of its name. The engine only ever sees names."""

from collections.abc import Iterable, Sequence
from collections.abc import Set as AbstractSet
from typing import Any

from msgspec import Struct
from msgspec.structs import force_setattr

EVERY_SERVER = "*"
"""Stands for all servers in an argument."""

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

    _id: str

    def __str__(self) -> str:
        return self._id

    def __format__(self, spec: str) -> str:
        return format(self._id, spec)

    @property
    def id(self) -> str:
        """Its name, such as "S1"."""
        return self._id


type AnyServer = str | Named | None
"""A server's name, or the server itself. `plain_name` converts either to the name.

None is included so that type checkers accept `cluster.crash(cluster.leader)`. Passing None raises
ServerNotFound.
"""

type AnyServers = AnyServer | Sequence[AnyServer] | AbstractSet[AnyServer]
"""One server, or a group of them."""


def plain_name(value: Any) -> Any:
    """A server's name, or a string subclass converted to `str`; any other value unchanged."""
    if isinstance(value, Named):
        return value.id
    # Unlike `str(value)`, `str.__str__` ignores a subclass's own `__str__`.
    return str.__str__(value) if isinstance(value, str) else value


def plain_names(value: Any, depth: int = 2) -> Any:
    """The argument with names in place of servers, also in groups and among the keys of a dict.

    `depth` limits the recursion, in case a list contains itself. Two levels are enough for the most
    deeply nested argument, the groups of a partition.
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


def named_links(source: Any, target: Any, servers: Iterable[str]) -> list[tuple[str, str]]:
    """The ends of the link that `set_link` names, or of all those between a server and the rest."""
    name = plain_name(source)
    if target != EVERY_SERVER:
        return [(name, plain_name(target))]
    return [ends for other in servers if other != name for ends in ((name, other), (other, name))]
