"""Tells values, for which an equal copy is as good as the original, from other objects, and makes one value equal to another."""

import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterable
from datetime import date, timedelta
from enum import Enum
from functools import partial, reduce
from itertools import chain, islice, repeat
from numbers import Number
from pathlib import PurePath
from typing import Any, cast
from uuid import UUID

from msgspec import Struct, structs

MAX_SIZE = 10_000
"""Items and characters in one value. Values are sent with each batch of a campaign."""

DICTIONARIES = (dict, Counter, OrderedDict, defaultdict)
MUTABLE = (*DICTIONARIES, list, deque, set)


def is_value(value: object) -> bool:
    """Whether it is small, and consists only of values."""
    found = contents(value)
    size = len(found) + sum(len(it) for it in found if isinstance(it, str | bytes))
    return size <= MAX_SIZE and all(_parts(it) is not None for it in found)


def contents(value: object) -> list[object]:
    """The object and what it contains, at any depth. Ends right after MAX_SIZE."""
    found = [value]
    for it in found:
        found.extend(islice(_parts(it) or (), MAX_SIZE + 1 - len(found)))
    return found


def _parts(value: Any) -> Iterable[object] | None:
    """What a value consists of; None for other objects."""
    kind = type(value)
    if value is None or _is_code_of_notebook(value):
        return ()
    if callable(value):
        return () if has_name(value) else None
    if not (has_name(kind) or _is_code_of_notebook(kind)):
        return None
    if isinstance(value, Number | str | bytes | range | PurePath | Enum | date | timedelta | UUID):
        return ()
    if kind in DICTIONARIES:
        return chain(value, value.values(), _options([value]))
    if kind in (list, deque, set, frozenset) or isinstance(value, tuple):
        return cast("Iterable[object]", value)
    if isinstance(value, Struct):
        return structs.astuple(value) if _is_frozen(value.__struct_config__) else None
    return [object.__getstate__(value)] if _is_frozen(getattr(kind, "__dataclass_params__", None)) else None


def _options(values: Iterable[object]) -> list[object]:
    """What `==` ignores in these containers."""
    return [it.maxlen if isinstance(it, deque) else it.default_factory for it in values if isinstance(it, deque | defaultdict)]


def _is_frozen(options: Any) -> bool:
    return options is not None and bool(options.frozen and options.eq)


def _is_code_of_notebook(value: object) -> bool:
    """No import makes such a function or class, so its copy replaces nothing that should stay."""
    function = value.func if isinstance(value, partial) else value
    return callable(function) and getattr(function, "__module__", None) == "__main__"


def has_name(code: Any) -> bool:
    """Whether another process finds this function or class by its name, and needs no copy."""
    try:
        return reduce(getattr, code.__qualname__.split("."), sys.modules[code.__module__]) is code
    except (AttributeError, KeyError):
        return False


def is_equal(own: object, wanted: object) -> bool:
    """Whether an object equals a value."""
    return type(own) is type(wanted) and is_value(own) and own == wanted and _options(contents(own)) == _options(contents(wanted))


def updated(own: Any, wanted: Any, settled: dict[int, object]) -> object:
    """What equals `wanted`: `own` if it does or can be changed in place, so that its other names see the change; else `wanted`.

    settled: the objects that are right under another name and must not change, by their ids. It adds to them.
    """
    if is_equal(own, wanted):
        settled.update((id(it), it) for it in contents(own))
        return own
    can_change = type(own) is type(wanted) and type(own) in MUTABLE and _options([own]) == _options([wanted]) and id(own) not in settled
    if not can_change:
        return wanted
    settled[id(own)] = own
    if isinstance(own, list | deque):
        items = [updated(old, new, settled) for old, new in zip(chain(own, repeat(None)), wanted, strict=False)]
        own.clear()
        own.extend(items)
        return own
    if isinstance(own, dict):
        wanted = {key: updated(own.get(key), new, settled) for key, new in wanted.items()}
    own.clear()
    own.update(wanted)
    return own
