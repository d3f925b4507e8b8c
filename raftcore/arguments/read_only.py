"""Read-only objects for a server's state. A write raises an error that suggests using a client.

The lists and dicts are subclasses of Python's own, so that `==`, json and pandas work. Functions
that bypass a list's methods, such as `heapq.heappop`, are not refused. They change only a copy of
the state, never the server.
"""

from typing import Any, NoReturn

from raftcore.errors import WrongTypeError

USE_A_CLIENT = (
    'a server\'s state is read-only; write through a client, as in cluster.client().set("x", 1), '
    'or act on the cluster, as in cluster.crash("S1")'
)

WRITING_METHODS = frozenset(
    {"append", "clear", "extend", "insert", "pop", "popitem", "remove", "setdefault", "update"}
    | {"cas", "delete", "set"}
)
"""The methods of lists, dicts and clients that users may try to call in order to write."""

_CONTAINERS = frozenset({list, dict})


class ReadOnly:
    """Refuses to assign or delete attributes and items."""

    __slots__ = ()

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise AttributeError(f"can't assign to {name}: {USE_A_CLIENT}")

    def __delattr__(self, name: str) -> NoReturn:
        raise AttributeError(f"can't delete {name}: {USE_A_CLIENT}")

    def __setitem__(self, key: object, value: object) -> NoReturn:
        raise WrongTypeError(USE_A_CLIENT)

    def __delitem__(self, key: object) -> NoReturn:
        raise WrongTypeError(USE_A_CLIENT)


def _refuse(*_args: object, **_kwargs: object) -> NoReturn:
    raise WrongTypeError(f"{USE_A_CLIENT}. To get a copy that you can change, use copy.deepcopy")


class ReadOnlyDict(ReadOnly, dict[str, Any]):
    """A dict that can't be changed. Copying or pickling it gives a plain dict."""

    __slots__ = ()

    __ior__ = clear = pop = popitem = setdefault = update = _refuse

    def __reduce__(self) -> tuple[Any, ...]:
        return dict, (dict(self),)


class ReadOnlyList(ReadOnly, list[Any]):
    """A list that can't be changed. Copying or pickling it gives a plain list."""

    __slots__ = ()

    __iadd__ = __imul__ = append = clear = extend = insert = _refuse
    pop = remove = reverse = sort = _refuse

    def __reduce__(self) -> tuple[Any, ...]:
        return list, (list(self),)


def read_only(value: Any) -> Any:
    """A copy of the JSON value, with read-only lists and dicts at every depth."""
    if type(value) is list:
        is_flat = _CONTAINERS.isdisjoint(map(type, value))
        return ReadOnlyList(value if is_flat else map(read_only, value))
    if type(value) is dict:
        if _CONTAINERS.isdisjoint(map(type, value.values())):
            return ReadOnlyDict(value)
        return ReadOnlyDict({key: read_only(item) for key, item in value.items()})
    return value
