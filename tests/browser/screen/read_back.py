"""Compares what inspector.js has read from the page with the view of a run.

It uses neither the widgets' models nor their texts, so that it does not repeat their mistakes.
"""

import re
from collections.abc import Iterator
from typing import Any, TypeAlias

from browser.screen.read_logs import log_differences
from browser.screen.read_stores import store_differences
from raftcore.trace.view import ClusterView

Reading: TypeAlias = dict[str, Any]


def differences(run: Reading, view: ClusterView) -> Iterator[str]:
    """A part of the run is None if a panel or a fork has taken its place."""
    if run["servers"] is not None and sorted(run["servers"]) != sorted(view.servers):
        yield f"ring: it has the servers {run['servers']}"
    if run["logs"] is not None:
        yield from log_differences(run["logs"], view)
    if run["commits"] is not None:
        yield from _commit_plot(run["commits"], view)
    if run["stores"] is not None:
        yield from store_differences(run["stores"], view, is_compared=run["isCompared"])


def _commit_plot(description: str, view: ClusterView) -> Iterator[str]:
    shown = {name: int(index) for name, index in re.findall(r"(\w+): (\d+)", description)}
    actual = {name: it.commit_index for name, it in view.servers.items() if it.alive}
    if shown != actual:
        yield f"commit: the plot has {shown}, not {actual}"
