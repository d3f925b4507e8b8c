"""The types and contents of all columns, and the files to which tables are exported."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pandas as pd
from helpers.public_interface import own_members

from promise.facts import Facts, run_summary, summary
from promise.runs import PRESETS, eventful_run
from raftcore import FIGURE_2, Cluster, Recording
from raftcore.trace.identity import is_behaviour
from widgets import LivePlot

ONLY_TYPES = ("sentence", "detail", "evidence", "size_bytes", "version")
"""These columns' values change with wording, a new kind of event, a new field, or a release."""


def tables_of(cluster: Cluster) -> Iterator[tuple[str, pd.DataFrame]]:
    run = cluster.recording
    for name in own_members(Recording):
        if name == "events":
            yield "Recording.events", run.events[list(map(is_behaviour, run.trace))]
        elif isinstance(table := getattr(run, name), pd.DataFrame):
            yield f"Recording.{name}", table
    for name in ("servers_at", "stores_at"):
        table_at = getattr(run, name)
        yield f"Recording.{name}", pd.concat([table_at(), table_at(900), table_at(every_ms=700)])
    yield "Recording.parameters", pd.DataFrame([run.parameters])
    yield "Servers.to_pandas", cluster.servers.to_pandas()
    yield "ServerLog.to_pandas", cluster.servers["S2"].log.to_pandas()
    for what in (None, "commit_index", "logs", "kv_store"):
        with closing(LivePlot(cluster, what)) as plot:
            yield f"LivePlot({what}).data", plot.data


def table_facts() -> Facts:
    for preset, config in PRESETS.items():
        with eventful_run(config) as cluster:
            yield preset, run_summary(cluster)
            for title, table in tables_of(cluster):
                yield f"{preset}: index of {title}", list(table.index.names)
                for name, column in table.items():
                    contents = "any values" if name in ONLY_TYPES else summary(column.tolist())
                    yield f"{preset}: {title}.{name}", f"{column.dtype}, {contents}"
            if config is FIGURE_2:
                yield from category_facts(cluster.recording)
    with Cluster(3) as cluster:
        for text in ("SET a 1", "GET a", "CAS a 2 3", "APPEND b x", "DELETE a"):
            cluster.submit(text)
        cluster.run_for(1_000)
        yield from export_facts(cluster.recording)


def category_facts(run: Recording) -> Facts:
    """Users filter by these words, so they count even if no row of this run has them."""
    for title in own_members(Recording):
        if isinstance(table := getattr(run, title), pd.DataFrame):
            for name, column in table.select_dtypes("category").items():
                for category in column.cat.categories:
                    yield f"Recording.{title}.{name} can be {category}", True


def export_facts(run: Recording) -> Facts:
    run.to_csv("tables")
    run.save_tables("tables")
    for file in sorted(Path("tables").iterdir()):
        yield f"exports {file.name}", True
    for name, column in pd.read_csv("tables/operations.csv").items():
        yield f"operations.csv: {name}", summary(column.tolist())
    for name, column in pd.read_parquet("tables/operations.parquet").items():
        yield f"operations.parquet: {name}", summary(column.dropna().tolist())
    run.to_edn("history.edn")
    yield "to_edn", summary(Path("history.edn").read_text(encoding="utf-8").splitlines())
