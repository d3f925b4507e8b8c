"""python -m tools.bench.publish: make the latest results the baseline, and write docs/benchmarks.md
and the table in README.md.
"""

import re
from collections.abc import Iterable
from pathlib import Path

from tools.bench.results import BASELINE, LATEST, Result, Results, Row, read, write

PAGE = Path(__file__).parents[2] / "docs" / "benchmarks.md"
README = Path(__file__).parents[2] / "README.md"
IN_README = (
    "messages/s, trace on",
    "commands/s, 100 in flight",
    "live commands/s, many in flight",
    "failover in ticks, median",
    "1,000 elections on one core",
    "1,000,000 events to tables",
    "5,000,000 events, loaded as a trace",
)
INTRODUCTION = """# Benchmarks

Each ratio compares two measurements of the same run, so it depends little on the machine. It is the median of up to three runs, with the
lowest and the highest. Other programs still slow some figures down: a load average far above 1 means that they were running.
A time that has no counterpart in another program is compared with a fixed loop, and a size with its limit. A target with a unit
applies to the column *here*, and one without to the ratio.

In the growth curves, the bars are measured. The line continues the first bar in the expected order: O(1) for the length of the run and of
the log, and O(n) for the followers. The sizes below the bars about double or triple, so a cost of O(n) looks like a rising curve.

`make bench` measures all of this, `make bench-publish` writes this page, and `make bench-check` fails where a ratio is 30 % worse.
"""


def table(title: str, rows: Iterable[Row], result: Result) -> str:
    """These rows, and below them where the result was measured."""
    lines = [
        f"| {title} | here | compared with | ratio | target |",
        "| --- | --- | --- | --- | --- |",
    ]
    for row in rows:
        target = f"{row.target}, missed" if row.met is False else row.target
        lines.append(
            f"| {row.name.strip()} | {row.ours} | {row.theirs} | {row.spread} | {target} |"
        )
    return "\n".join(
        [*lines, "", f"{result.date}; {result.machine}; Python {result.versions['python']}", ""]
    )


def chart(row: Row) -> str:
    """A growth curve in Mermaid, which GitHub and JupyterLab draw."""
    sizes = ", ".join(f'"{point.size:,}"' for point in row.curve)
    costs, expected = (
        [round(point.cost) for point in row.curve],
        [round(point.expected) for point in row.curve],
    )
    return f"""```mermaid
%%{{init: {{"xyChart": {{"height": 340}}, "themeVariables": {{"xyChart": {{"plotColorPalette": "#4c9be8, #e8710a"}}}}}}}}%%
xychart-beta
    title "{row.name}"
    x-axis "{row.name.partition(", by ")[2]}" [{sizes}]
    y-axis "µs" 0 --> {round(1.1 * max(costs + expected))}
    bar {costs}
    line {expected}
```
"""


def page(results: Results) -> str:
    parts = [INTRODUCTION]
    for name, result in results.items():
        parts += [
            table(name.replace("_", " "), result.rows, result),
            *(chart(row) for row in result.rows if row.curve),
        ]
    return "\n".join(parts)


def with_summary(readme: str, results: Results) -> str:
    """The README with the present figures in its table. The date is that of the oldest of them."""
    found = {
        row.name: (row, result)
        for result in results.values()
        for row in result.rows
        if row.name in IN_README
    }
    oldest = min((result for _, result in found.values()), key=lambda result: result.date)
    summary = table("benchmark", (found[name][0] for name in IN_README), oldest)
    return re.sub(
        r"^\| benchmark \|.*?\n\n.*?\n", lambda _: summary, readme, flags=re.MULTILINE | re.DOTALL
    )


def main() -> None:
    write(BASELINE, read(LATEST))
    results = read(BASELINE)
    PAGE.write_text(page(results), encoding="utf-8")
    README.write_text(with_summary(README.read_text(encoding="utf-8"), results), encoding="utf-8")


if __name__ == "__main__":
    main()
