"""What a benchmark measures, and the table of medians that is made from it."""

import time
from collections.abc import Callable, Mapping, Sequence
from statistics import median
from typing import NamedTuple


class Figure(NamedTuple):
    """One measurement from one run. Those with the same name make a row of the table.

    `short_value` is the same measurement for a tenth of the simulated time, if there is one.
    """

    name: str
    value: float
    unit: str
    short_value: float | None = None


def processor_s(work: Callable[[], object]) -> float:
    """The processor time of one call."""
    start_s = time.process_time()
    work()
    return time.process_time() - start_s


def table(here: Sequence[Figure], others: Mapping[str, Sequence[Figure]]) -> str:
    """A Markdown table of medians and ranges, beside those of other commits if there are any."""
    header = ["what", "median (lowest–highest)"]
    has_growth = any(figure.short_value for figure in here)
    if has_growth:
        header.append("a tenth of the run (growth)")
    for commit in others:
        header += [f"at {commit}", f"here / {commit}"]
    rows = [header, ["---"] * len(header)]
    units = {figure.name: figure.unit for figure in here}
    for name, unit in units.items():
        values = _values(here, name)
        row = [name, _summary(values, unit)]
        if has_growth:
            row.append(_growth(here, name, unit))
        for figures in others.values():
            other_values = _values(figures, name)
            if other_values:
                row += [_summary(other_values, unit), _ratio(values, other_values)]
            else:
                row += ["not measured", ""]
        rows.append(row)
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _values(figures: Sequence[Figure], name: str) -> list[float]:
    return [figure.value for figure in figures if figure.name == name]


def _growth(figures: Sequence[Figure], name: str, unit: str) -> str:
    """The median of the short run, and how many times as much the long run costs."""
    short_values = [
        figure.short_value for figure in figures if figure.name == name and figure.short_value
    ]
    if not short_values:
        return ""
    factor = median(_values(figures, name)) / median(short_values)
    return f"{_rounded(median(short_values))} {unit} ({factor:.1f} times)"


def _summary(values: list[float], unit: str) -> str:
    return f"{_rounded(median(values))} {unit} ({_rounded(min(values))}–{_rounded(max(values))})"


def _ratio(values: list[float], other_values: list[float]) -> str:
    if median(other_values) == 0:
        return ""
    return f"{median(values) / median(other_values):.2f}"


def _rounded(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
