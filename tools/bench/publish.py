"""python -m tools.bench.publish: make the latest results the baseline, and write its page."""

import sys
from collections.abc import Iterator
from pathlib import Path

from tools.bench.results import BASELINE, LATEST, NAMES, Result, Results, Row, read, write

PAGE = Path(__file__).parents[2] / "docs" / "benchmarks.md"
WAITS = {
    "the lab's first picture": "first picture of the lab",
    "its first leader": "first leader",
    "a click in a lab with nine servers (95th percentile)": "click to paint, 95 % within",
    "the same in a browser throttled 4 times": "click to paint, throttled 4 times, 95 % within",
    "Undo after 30 simulated minutes of load and faults": "after 30 minutes: Undo, slowest of 5",
    "ten simulated minutes of load and crashes": "ten minutes of load and crashes",
    "saving a run of a million events": "1,000,000 events saved",
    "all pandas tables of that run": "1,000,000 events to tables",
    "the points for the slowest exercise": "the slowest exercise, in a notebook",
    "grading one student's whole project": "a whole project in isolation",
    "finding and shrinking a planted bug (median)": "held out: found and shrunk, median",
    "the tour's lab in JupyterLite, from a local server": "JupyterLite: the tour shows its lab",
}
"""What users wait for, and the name of the row that measures it."""

INTRODUCTION = """# Benchmarks

| you wait for | time | target |
| --- | --- | --- |
{waits}

The first four are elapsed time, and the others are processor time.

**These figures come from a slow, shared machine whose speed varied.** The *fixed loop* in the
tables below took 0.2 to 0.5 s there, and 0.12 s when 0.2.0 was measured. So you can't compare the
times of the two releases, and ratios to that loop are uncertain by a factor of two.

## All measurements

A target with a unit applies to the column *here*, and one without to the ratio. Rows without a
target, such as the comparisons with simpy and PySyncObj, are for reference.

The ratio is the median of up to three runs, with the lowest and the highest. A ratio of two
measurements from the same run depends little on the machine, but a ratio to a limit does. A load
average far above 1 means that other programs were running. A tick is one heartbeat interval.

The *live* rows measure three server processes with real fsync, sessions and no trace. Each client
sets 16 bytes, one command after another, as in `raft-lab live bench`.

`make bench` measures all of this, `make bench-publish` writes this page, and `make bench-check`
fails where a ratio is 30 % worse. The table *search* takes about an hour. The tables *live*,
*live lab* and *site* were measured alone, and the others beside other programs.

All rows were measured at commit {commit}.
"""


def commit_of(results: Results) -> str:
    """The commit at which all benchmarks ran. Ends the program if there is no such commit."""
    commits = {name: results[name].commit if name in results else "not run" for name in NAMES}
    if len(set(commits.values())) > 1 or not results:
        found = ", ".join(f"{name} ({commit})" for name, commit in commits.items())
        sys.exit(f"all benchmarks must have run at one commit, so run make bench. Found: {found}")
    return results[NAMES[0]].commit


def target_text(row: Row) -> str:
    """The row's target, for a table that has no ratios."""
    if row.target.endswith("s"):
        return row.target
    if row.theirs.startswith("a limit of"):
        return row.theirs.replace("a limit of", "≤")
    return f"{row.target} × ({row.theirs})"


def waits(results: Results) -> Iterator[str]:
    rows = {row.name: row for result in results.values() for row in result.rows}
    for what, name in WAITS.items():
        row = rows[name]
        yield f"| {what} | {row.ours} | {target_text(row)}{'' if row.met else ', missed'} |"


def table(title: str, result: Result) -> str:
    """The rows of a result, and below them where it was measured."""
    lines = [
        f"| {title} | here | compared with | ratio | target |",
        "| --- | --- | --- | --- | --- |",
    ]
    for row in result.rows:
        target = f"{row.target}, missed" if row.met is False else row.target
        lines.append(
            f"| {row.name.strip()} | {row.ours} | {row.theirs} | {row.spread} | {target} |"
        )
    return "\n".join(
        [*lines, "", f"{result.date}; {result.machine}; Python {result.versions['python']}", ""]
    )


def page(results: Results) -> str:
    tables = (table(name.replace("_", " "), results[name]) for name in NAMES)
    introduction = INTRODUCTION.format(commit=commit_of(results), waits="\n".join(waits(results)))
    return "\n".join([introduction, *tables])


def main() -> None:
    results = read(LATEST)
    PAGE.write_text(page(results), encoding="utf-8")
    write(BASELINE, results)


if __name__ == "__main__":
    main()
