"""Compares what inspector.js has read from the page with the view of a run.

It uses neither the widgets' models nor their texts, so that it does not repeat their mistakes.
"""

import re
from collections.abc import Iterator
from typing import Any, TypeAlias

from browser.screen.read_logs import log_differences
from raftcore._support.natural_order import natural_sort_key
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.trace.view import ClusterView

Reading: TypeAlias = dict[str, Any]

MIN_KEYS = 6
VALUE_LINES = 3
ABSENT = "not set"


def differences(run: Reading, view: ClusterView) -> Iterator[str]:
    """A part of the run is None if a panel or a fork has taken its place."""
    if run["servers"] is not None and sorted(run["servers"]) != sorted(view.servers):
        yield f"ring: it has the servers {run['servers']}"
    if run["logs"] is not None:
        yield from log_differences(run["logs"], view)
    if run["commits"] is not None:
        yield from _commit_plot(run["commits"], view)
    if run["stores"] is not None:
        yield from _keys(run, view)
        for row in run["stores"]["rows"]:
            yield from _store_row(row, view)


def _commit_plot(description: str, view: ClusterView) -> Iterator[str]:
    shown = {name: int(index) for name, index in re.findall(r"(\w+): (\d+)", description)}
    actual = {name: it.commit_index for name, it in view.servers.items() if it.alive}
    if shown != actual:
        yield f"commit: the plot has {shown}, not {actual}"


def _keys(run: Reading, view: ClusterView) -> Iterator[str]:
    """Scrolling finds all keys, whole and in order.

    Six are in sight, unless further values or long lines take their room. A compared run's title
    takes some too.
    """
    stores = run["stores"]
    actual = {key for it in view.servers.values() if it.alive for key in it.encoded_store}
    shown = [row["key"] for row in stores["rows"]]
    if invented := set(shown) - actual:
        yield f"store: no server has {sorted(invented)}"
    if shown != sorted(actual, key=natural_sort_key):
        yield f"keys: {len(shown)} are listed, which are not the {len(actual)} keys in order"
    has_further_values = any(len(row["lines"]) > 1 for row in stores["rows"])
    has_less_room = run["isCompared"] or has_further_values or stores["hasLongLine"]
    is_full = stores["linesInSight"] >= (MIN_KEYS - 1 if run["isCompared"] else MIN_KEYS + 1)
    if stores["keysInSight"] < min(MIN_KEYS, len(actual)) and not (has_less_room and is_full):
        yield f"keys: only {stores['keysInSight']} of {len(actual)} are in sight"


def _store_row(row: Reading, view: ClusterView) -> Iterator[str]:
    """A line has full dots for exactly the servers with its value, and dashes for those without
    the key. A value may lack a line only if its servers are behind and not cut off.
    """
    key = row["key"]
    if row["label"] != key_text(key, None):
        yield f"store: the key {key} reads {row['label']}"
    values = {name: it.encoded_store.get(key) for name, it in view.servers.items() if it.alive}
    signs = {
        name: (not it.alive, it.alive and key not in it.encoded_store)
        for name, it in view.servers.items()
    }
    shown = []
    for line in row["lines"]:
        marked = [name for name, it in line["dots"].items() if it["has"]]
        value = values.get(marked[0]) if marked else None
        holders = [name for name, it in values.items() if it is not None and it == value]
        if marked != holders or value in shown:
            yield f"store: a value of {key} is marked for {marked}"
        if {name: (it["isDown"], it["lacks"]) for name, it in line["dots"].items()} != signs:
            yield f"store: {key} has the wrong servers, crosses or dashes"
        if not _shows_value(line, value):
            yield f"store: {key} of {marked} reads {line['value']:.50}, not {value!s:.50}"
        shown.append(value)
    applied = max(view.servers[name].last_applied for name in values)
    leader = view.latest_leader
    for name, value in values.items():
        is_cut_off = (
            leader and name in view.configuration.members and (leader.id, name) in view.cut_ms
        )
        needs_line = is_cut_off or view.servers[name].last_applied == applied
        if needs_line and value not in (None, *shown):
            yield f"store: {key} of {name} has no line"


def _shows_value(line: Reading, value: str | None) -> bool:
    """Whether it is whole, an excerpt, or cut at its end after three lines."""
    if value is None:
        return line["value"] == ABSENT
    label = line["value"]
    pattern = ".+".join(map(re.escape, label.split("…")))
    if not re.fullmatch(pattern, value_text(value)):
        return False
    is_cut = line["isCut"] or label.endswith("…")
    return line["height"] >= VALUE_LINES or not is_cut
