"""Compares what inspector.js has read from the page with the view of a run.

It uses neither the widgets' models nor their texts, so that it does not repeat their mistakes.
"""

import re
from collections.abc import Iterator
from typing import Any, TypeAlias

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.commands import Set

Reading: TypeAlias = dict[str, Any]

MIN_KEYS = 6
ABSENT = ("not set", "–")


def differences(run: Reading, view: ClusterView) -> Iterator[str]:
    """A part of the run is None if a panel or a fork has taken its place."""
    if run["servers"] is not None and sorted(run["servers"]) != sorted(view.servers):
        yield f"ring: it has the servers {run['servers']}"
    if run["logs"] is not None:
        yield from _logs(run["logs"], view)
    if run["commits"] is not None:
        yield from _commit_plot(run["commits"], view)
    if run["stores"] is not None:
        yield from _keys(run, view)
        for line in run["stores"]:
            yield from _store_line(line, view)


def _stands_for(label: str, value: str | None) -> bool:
    """Whether the label is this value, apart from quotes, spaces and what "…" leaves out."""
    if value is None:
        return label in ABSENT
    label, value = (re.sub(r'["\s]', "", text) for text in (label, value))
    pattern = ".*".join(map(re.escape, label.split("…")))
    return re.fullmatch(pattern, value) is not None


def _logs(rows: dict[str, Reading], view: ClusterView) -> Iterator[str]:
    if rows.keys() != view.servers.keys():
        yield f"log: there are rows for {list(rows)}"
        return
    columns = {cell["last"] for row in rows.values() for cell in row["cells"] if "term" in cell}
    for name, row in rows.items():
        yield from _entries(row["cells"], view.servers[name])
        yield from _commit_bar(row, view.servers[name], columns)


def _entries(cells: list[Reading], server: ServerView) -> Iterator[str]:
    """Each index is in a snapshot, in a fold, or in a cell with its term and its command."""
    log = server.log
    shown = {index for cell in cells for index in range(cell["first"], cell["last"] + 1)}
    if shown != set(range(1, log.last_index + 1)):
        yield f"log: {server.id} shows {len(shown)} of {log.last_index} indexes"
        return
    for cell in (cell for cell in cells if "term" in cell):
        index = cell["last"]
        entry = log[index]
        if cell["term"] != str(entry.term or "?"):
            yield f"log: entry {index} of {server.id} shows term {cell['term']}, not {entry.term}"
        if isinstance(entry.command, Set) and not _shows_write(cell, entry.command):
            yield f"log: entry {index} of {server.id} shows {cell['key']} {cell['value']}"
        if cell["isUncommitted"] != (index > max(server.commit_index, server.lost_commit_index)):
            yield f"commit: entry {index} of {server.id} has the wrong outline"


def _shows_write(cell: Reading, write: Set) -> bool:
    """A small cell may leave out the key or the value."""
    pairs = (cell["key"], write.key), (cell["value"], write.value)
    return all(_stands_for(label, text) for label, text in pairs if label)


def _commit_bar(row: Reading, server: ServerView, columns: set[int]) -> Iterator[str]:
    """The bar follows the cell that ends at the commit index. A crashed server has none.

    That cell is empty if a wrong rule has deleted committed entries.
    """
    bars = row["bars"]
    ends = {cell["last"] for cell in row["cells"]}
    has_place = server.commit_index in ends | columns
    if bars != ([server.commit_index] if server.alive and has_place else []):
        yield f"commit: {server.id} is at {server.commit_index}, and has bars after {bars}"


def _commit_plot(description: str, view: ClusterView) -> Iterator[str]:
    shown = {name: int(index) for name, index in re.findall(r"(\w+): (\d+)", description)}
    actual = {name: it.commit_index for name, it in view.servers.items() if it.alive}
    if shown != actual:
        yield f"commit: the plot has {shown}, not {actual}"


def _keys(run: Reading, view: ClusterView) -> Iterator[str]:
    """It holds six keys and a stale value. The title of a compared run takes two lines."""
    lines = run["stores"]
    room = MIN_KEYS - 1 if run["isCompared"] else MIN_KEYS + 1
    actual = {key for it in view.servers.values() if it.alive for key in it.encoded_store}
    shown = {line["key"] for line in lines}
    if not shown <= actual:
        yield f"store: no server has {sorted(shown - actual)}"
    if len(shown) < min(MIN_KEYS, len(actual)) and len(lines) < room:
        yield f"keys: only {len(shown)} of {len(actual)} are shown"


def _store_line(line: Reading, view: ClusterView) -> Iterator[str]:
    key = line["key"]
    cells = line["cells"]
    if cells.keys() != view.servers.keys():
        yield f"store: {key} has cells for {list(cells)}"
        return
    values = {name: it.encoded_store.get(key) for name, it in view.servers.items() if it.alive}
    marked = [name for name, cell in cells.items() if cell["has"]]
    groups = [[name for name in values if values[name] == value] for value in values.values()]
    if marked not in groups:
        yield f"store: a value of {key} is marked for {marked}"
    for name, value in values.items():
        is_written = line["value"] is None or name in marked
        label = line["value"] or cells[name]["text"]
        if is_written and not _stands_for(label, value):
            yield f"store: {key} of {name} reads {label}, not {value!s:.50}"
