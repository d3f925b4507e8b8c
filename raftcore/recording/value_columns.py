"""Columns of the values that clients write and read, which can have any type of JSON."""

import json
from collections.abc import Sequence
from types import NoneType
from typing import Any

import numpy as np
import pandas as pd

SHARED_TEXT = pd.StringDtype("python", na_value=np.nan)
"""The dtype `str` with references to strings. By default, pandas copies the text for each row."""

_INT64 = range(-(2**63), 2**63)
_EXACT_AS_FLOAT = range(-(2**53), 2**53 + 1)


def value_column(values: Sequence[Any]) -> "pd.Series[Any]":
    """A column with the dtype that fits all of these values. None is a missing value.

    >>> [str(value_column(values).dtype) for values in ([1, None], [1, 0.5], ["1"], [1, "1"])]
    ['Int64', 'float64', 'str', 'object']
    """
    # NumPy would take lists of the same length for a second dimension
    objects = np.fromiter(values, object, len(values))
    column: pd.Series[Any] = pd.Series(objects, dtype=_dtype(values))
    return column


def _dtype(values: Sequence[Any]) -> Any:
    """As pandas infers it, except that no integer is rounded or becomes a float beside None."""
    types = set(map(type, values)) - {NoneType}
    integers = (value for value in values if type(value) is int)
    if types == {str}:
        return SHARED_TEXT
    if types == {bool}:
        return "boolean"
    if types == {int} and all(number in _INT64 for number in integers):
        return "Int64"
    if types in ({float}, {int, float}) and all(number in _EXACT_AS_FLOAT for number in integers):
        return "float64"
    return object


def objects_as_json(table: pd.DataFrame, *, quote_strings: bool = True) -> pd.DataFrame:
    """The table with JSON in each column of Python objects, since a file's column has one type."""

    def to_text(value: object) -> str | None:
        if value is None or (isinstance(value, str) and not quote_strings):
            return value
        return json.dumps(value, ensure_ascii=False)

    texts = {
        str(name): pd.array(list(map(to_text, column)), dtype="str")
        for name, column in table.items()
        if column.dtype == object
    }
    return table.assign(**texts)


def parquet_table(table: pd.DataFrame) -> pd.DataFrame:
    """The table as `Recording.save_tables` writes it."""
    values = {name: table[name] for name in ("value", "result") if name in table}
    # These get Parquet's null type. As text, they would turn the numbers of other runs into text.
    all_missing = {name: column for name, column in values.items() if column.isna().all()}
    # Also beside a column of numbers, so that one query fits the files of all runs.
    numbers = {f"{name}_number": _numbers(column) for name, column in values.items()}
    exported = objects_as_json(table).assign(**all_missing, **numbers)
    exported.attrs["json_columns"] = [
        name for name, column in table.items() if column.dtype == object and name not in all_missing
    ]
    return exported


def _numbers(column: "pd.Series[Any]") -> "pd.Series[float]":
    # By way of text, an integer that is too large for a float becomes infinite instead of raising.
    numbers = [
        float(str(value)) if type(value) in (int, float) else np.nan for value in column.tolist()
    ]
    return pd.Series(numbers, index=column.index, dtype="float64")
