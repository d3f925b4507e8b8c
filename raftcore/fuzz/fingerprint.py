"""A hash of the data in an object, which is the same in each process. A pickle is not: it depends on aliases and on the order of sets."""

import copyreg
import marshal
import re
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cached_property
from hashlib import sha256
from types import CellType, CodeType, FunctionType, ModuleType
from typing import Any

from raftcore.cluster.cluster import Cluster
from raftcore.fuzz.plain_values import has_name

ATOMS = frozenset({type(None), bool, int, float, complex, str, bytes})

NO_DATA = (
    *("random.", "numpy.random.", "logging.", "threading.", "queue.", "concurrent.", "multiprocessing.", "tempfile."),
    *("os._Environ", "typing.ForwardRef", "rich.console.", "hypothesis."),
)
"""Classes whose objects change by being used. They count as None, as do iterators, files and locks, which are often made on first use."""


def is_cache(name: object) -> bool:
    """Whether an attribute of this name holds only what can be computed again.

    >>> is_cache("_CACHE"), is_cache("fib_memo"), is_cache("MEMORY")
    (True, True, False)
    """
    return isinstance(name, str) and re.search("cache|memo(?!r)", name.lower()) is not None


def fingerprint(value: object) -> str:
    """The hash. All objects that are nested too deeply have the same one."""
    with suppress(RecursionError):
        return _hash(value, {}).hex()
    return ""


def _hash(value: Any, known: dict[int, tuple[object, bytes]]) -> bytes:
    """known: the hashes so far by id, each with its object, so that the id is not used again."""
    kind = type(value)
    if kind in ATOMS or (kind in (list, tuple) and ATOMS.issuperset(map(type, value))):
        return sha256(marshal.dumps(value, 2)).digest()  # later versions depend on aliases
    if id(value) not in known:
        known[id(value)] = value, b"cycle"
        parts = _parts(value)
        hashes = [_hash(part, known) for part in parts or ()]
        content = kind.__name__.encode() + b"".join(sorted(hashes) if kind is dict or isinstance(value, set | frozenset) else hashes)
        known[id(value)] = value, _hash(None, known) if parts is None else sha256(content).digest()
    return known[id(value)][1]


def _parts(value: Any) -> Iterable[object] | None:
    """What an object consists of; None if it holds no data."""
    kind = type(value)
    if kind in (list, tuple) or isinstance(value, set | frozenset):
        return list(value)
    if kind is dict:
        return list(value.items())
    if isinstance(value, ModuleType | type) or (kind is FunctionType and has_name(value)):
        return [value.__name__]
    if kind is FunctionType:
        cells = dict(zip(value.__code__.co_freevars, value.__closure__ or (), strict=True))
        if is_cache(value.__qualname__):  # the wrapper of a decorator such as `memoize`
            cells = {name: it for name, it in cells.items() if any(map(callable, _state(it) or ()))}
        return value.__code__, value.__defaults__, value.__kwdefaults__, _without_caches(kind, cells)
    if kind is CodeType:  # without its lines, which a comment may move
        return value.co_code, value.co_consts, value.co_names, value.co_varnames, value.co_argcount, value.co_exceptiontable
    if isinstance(value, Iterator) or any(f"{base.__module__}.{base.__name__}".startswith(NO_DATA) for base in kind.__mro__):
        return None
    if isinstance(value, Cluster):
        return [it for name, it in vars(value).items() if name not in ("_forks", "_recording")]
    return _table_parts(value) or _state(value)


def _table_parts(value: Any) -> list[object] | None:
    """The labels and cells of an object of pandas, which stores them in another way after some reads. None for other objects."""
    pandas = sys.modules.get("pandas")
    if pandas is None or not isinstance(value, pandas.DataFrame | pandas.Series | pandas.Index):
        return None
    if isinstance(value, pandas.Index):
        return [list(value.names), *_cells(value)]
    if isinstance(value, pandas.Series):
        return [value.attrs, value.index, value.name, *_cells(value)]
    return [value.attrs, value.index, value.columns, *(_cells(column) for _, column in value.items())]


def _cells(column: Any) -> tuple[object, object]:
    return column.dtype, column.values.__array__()  # to_numpy makes an object of each time that has a zone


def _state(value: Any) -> Iterable[object] | None:
    """What pickle would save of an object, or else its attributes."""
    kind = type(value)
    try:
        if isinstance(value, CellType):
            return [value.cell_contents]
        reduced = copyreg.dispatch_table[kind](value) if kind in copyreg.dispatch_table else value.__reduce_ex__(4)
    except Exception:  # noqa: BLE001  any object may refuse in its own way
        reduced = [getattr(value, "__dict__", None)]
        if not reduced[0]:
            return None
    return [list(it) if isinstance(it, Iterator) else _without_caches(kind, it) if type(it) is dict else it for it in reduced]


def _without_caches(kind: type, attributes: dict[Any, Any]) -> dict[Any, Any] | None:
    lazy = {name for base in kind.__mro__ for name, it in vars(base).items() if isinstance(it, cached_property)}
    return {name: it for name, it in attributes.items() if not is_cache(name) and name not in lazy} or None
