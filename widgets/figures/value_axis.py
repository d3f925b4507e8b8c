"""Predicts the range of a y axis that the user may have styled, so that labels can be spaced.

Only the browser computes plotly's automatic range. A position is a value in the units of a range:
the value itself, or its logarithm on a logarithmic axis.
"""

from collections.abc import Iterable
from math import isfinite, log10, nan
from numbers import Real
from typing import Self

import numpy as np
from msgspec import Struct

from widgets.figures.canvas import Figure, Span
from widgets.view_data.samples import value_range


class ValueAxis(Struct, frozen=True):
    """The user's choices for a y axis.

    Attributes:
        limits: The positions of its two ends, or None for an end that fits the values.
        extra_values: What else it must hold, such as the height of a line from `add_hline`.
    """

    limits: tuple[float | None, float | None] = (None, None)
    extra_values: tuple[float, ...] = ()
    is_logarithmic: bool = False

    @classmethod
    def of(cls, figure: Figure, own_prefix: str) -> Self:
        """Read a figure's first y axis. A trace is the user's unless its `meta` has this prefix."""
        axis = figure.layout.yaxis
        values: list[object] = [0] if axis.rangemode == "tozero" else []
        if axis.autorangeoptions.include is not None:
            values.extend(np.ravel(axis.autorangeoptions.include))
        for shape in figure.layout.shapes:
            if shape.yref in (None, "y"):
                values += [shape.y0, shape.y1]
        for trace in figure.data:
            is_own = str(trace.meta).startswith(own_prefix)
            has_values = getattr(trace, "y", None) is not None
            if not is_own and has_values and trace.yaxis in (None, "y"):
                values.extend(trace.y)
        numbers = tuple(float(value) for value in values if isinstance(value, Real))
        return cls(axis.range or (None, None), numbers, axis.type == "log")

    def position(self, value: float) -> float:
        """NaN if the axis can't show this value."""
        if not self.is_logarithmic:
            return value
        return log10(value) if value > 0 else nan

    def value(self, position: float) -> float:
        return 10**position if self.is_logarithmic else position

    def span(self, values: Iterable[float]) -> Span:
        """The lowest and the highest position, when the axis is drawn with these values."""
        positions = map(self.position, [*values, *self.extra_values])
        automatic_ends = value_range(filter(isfinite, positions))
        ends = [
            automatic_end if limit is None else limit
            for automatic_end, limit in zip(automatic_ends, self.limits, strict=True)
        ]
        return min(ends), max(ends)
