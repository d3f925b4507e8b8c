"""The parameters of a campaign: each point is a dictionary of keyword arguments for its runs."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from enum import Enum, StrEnum
from itertools import product
from math import isnan
from random import Random
from typing import Any, TypeAlias

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_function
from raftcore.arguments.scalars import as_bool, as_float, as_int, check_count
from raftcore.errors import ConfigError
from raftcore.user_code.common.node_plugin import is_node_type, plugin_of
from raftcore.vocabulary.validation import as_ordered_list

Value: TypeAlias = bool | int | float | str | None
"""What one cell of a campaign's table can hold."""

MISSING = {"NAType", "NaTType"}
"""The type names of pandas' missing values, such as the maximum of an empty column.

They are compared by name because worker processes do not import pandas.
"""

Point: TypeAlias = Mapping[str, Any]
"""The keyword arguments of a run. A `Named` argument has a name for the table."""


class Named:
    """An argument that has a name in the table, such as a table of rules."""

    def __init__(self, name: str, value: object) -> None:
        self.name = name
        self.value = value


@public_function
def grid(**values: Iterable[Any] | Mapping[str, Any]) -> list[Point]:
    """Every combination of these values, for `campaign(run, parameters=…)`.

    Args:
        **values: A list for each parameter. For values that a table can't hold, such as rules, pass
            a mapping from names to values.

    Examples:
        >>> grid(size=[3, 5], loss=[0.0, 0.1])[:3]
        [{'size': 3, 'loss': 0.0}, {'size': 3, 'loss': 0.1}, {'size': 5, 'loss': 0.0}]
    """
    choices = [_choices(name, options) for name, options in values.items()]
    return [dict(zip(values, point, strict=True)) for point in product(*choices)]


def _choices(name: str, options: object) -> list[Any]:
    """The values of a list, or those of a mapping with their names.

    Raises ConfigError for a set too: its order may vary.
    """
    values = as_ordered_list(options)
    if values is None:
        raise ConfigError(
            f"{name}={short_repr(options)} must be a list of values, "
            "or a mapping of names to values"
        )
    if not values:
        raise ConfigError(f"{name}={short_repr(options)} must have at least one value")
    if isinstance(options, Mapping):
        return [Named(str(key), options[key]) for key in options]
    return values


@public_function
def draws(
    count: int, **values: Iterable[Any] | Mapping[str, Any] | Callable[[Random], Any]
) -> list[Point]:
    """Random combinations of values, for `campaign(run, parameters=…)`.

    Args:
        count: How many to draw. Duplicates are dropped, so the result may be shorter.
        **values: For each parameter, values as for `grid`, or a function of a random generator.

    Examples:
        >>> draws(2, loss=lambda random: round(random.uniform(0, 0.5), 2), size=[3, 5])
        [{'loss': 0.07, 'size': 3}, {'loss': 0.13, 'size': 5}]
        >>> draws(9, size=[3])
        [{'size': 3}]
    """
    draw_count = check_count("count", count)
    random = Random(1)  # the same points each time, so that a campaign can resume
    choices = {
        name: options if callable(options) else _choices(name, options)
        for name, options in values.items()
    }
    points = [
        {
            name: options(random) if callable(options) else random.choice(options)
            for name, options in choices.items()
        }
        for _ in range(draw_count)
    ]
    distinct_points = {tuple(labels(point).values()): point for point in points}
    return list(distinct_points.values())


def arguments(point: Point) -> dict[str, Any]:
    """A point's parameters as keyword arguments for `run`, with each `Named` unwrapped."""
    return {
        name: value.value if isinstance(value, Named) else value for name, value in point.items()
    }


def labels(point: Point) -> dict[str, Value]:
    """A point's parameters as cells of the table.

    A range such as (150, 300) is written "150–300", a node (another Raft implementation) by its
    name, and `node=None` as "built-in".
    """
    return {name: _label(name, value) for name, value in point.items()}


def sorted_ranges(points: Sequence[Point]) -> dict[str, list[Value]]:
    """For each parameter whose values are ranges, its cells in the order of their numbers."""
    cells_by_name = {}
    for name in points[0]:
        values = [point[name] for point in points if point[name] is not None]
        if values and all(map(_is_range, values)):
            cells_by_name[name] = list(
                dict.fromkeys(_label(name, value) for value in sorted(values))
            )
    return cells_by_name


def _is_range(value: object) -> bool:
    return isinstance(value, tuple) and all(as_float(bound) is not None for bound in value)


def _label(name: str, value: Any) -> Value:
    if isinstance(value, Named):
        return value.name
    if is_node_type(value):
        return plugin_of(value).title
    if name == "node" and value is None:
        return "built-in"
    if _is_range(value):
        return "–".join(f"{as_float(bound):.15g}" for bound in value)
    # NaN is not equal to itself, so a resumed campaign would not recognise its rows.
    if isinstance(value, float) and isnan(value):
        return None
    return check_value(
        f"the parameter {name}", value, f"give such values names: grid({name}={{'mine': …}})"
    )


def check_value(subject: str, value: object, advice: str) -> Value:
    """The value as one of Python's own scalars, and an enum as its name or its text.

    Raises ConfigError if no cell of a table can hold it.

    For Parquet's sake, an integer of more than 64 bits becomes a float, and half of a surrogate
    pair becomes an escape sequence.
    """
    if value is None or type(value).__name__ in MISSING:
        return None
    if isinstance(value, StrEnum):
        return value.value  # so that the cell equals the member
    if isinstance(value, Enum):
        return value.name
    if isinstance(value, str):
        return value.encode(errors="backslashreplace").decode()
    for convert in (as_bool, as_int, as_float):
        scalar = convert(value)
        if scalar is None:
            continue
        fits_in_column = isinstance(scalar, float) or abs(scalar) < 1 << 63
        if fits_in_column:
            return scalar
    raise ConfigError(
        f"{subject} is {short_repr(value)}, but a table can only hold numbers, text, True, False "
        f"and None; {advice}"
    )
