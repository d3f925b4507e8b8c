"""A table shows its answer, even if pandas folds it or a docked lab leaves little room."""

from operator import attrgetter

import pandas as pd
import pytest
from helpers.latency_parts import PARTS
from helpers.three_regions import led_from_us

from raftcore import Cluster

VISIBLE_COLUMNS = 6
"""About this many fit beside a docked lab."""

ANSWERS = {
    "recording.events": "at_ms kind server what",
    "recording.messages": "source target kind outcome",
    "recording.servers": "from_ms server role term commit_index",
    "recording.stores": "server key value",
    "recording.entries": "index command status commit_latency_ms",
    "recording.log": "server index term command committed_at_ms",
    "recording.progress": "at_ms follower next_index match_index",
    "recording.operations": "client command outcome result latency_ms",
    "recording.pre_votes": "server outcome",
    "recording.elections": "term winner duration_ms",
    "recording.leaderships": "leader term duration_ms ended_by",
    "recording.faults": "kind servers outage_ms",
    "recording.outages": "duration_ms cause",
    "recording.removals": "server entries removed_by",
    "recording.violations": "property sentence",
    "recording.printed": "text",
    "recording.servers_at": "server role commit_index lag",
    "recording.stores_at": "server key value",
    "servers.to_pandas": "server role term commit_index last_index",
}


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    cluster = Cluster(size=3, seed=1)
    cluster.client().set("city", "Oslo")
    cluster.client().get("city")
    return cluster


@pytest.mark.parametrize("name", ANSWERS)
def test_the_answer_is_in_the_first_columns(name: str) -> None:
    member = attrgetter(name)(led_from_us())
    table = member() if callable(member) else member
    first_columns = set(table.columns[:VISIBLE_COLUMNS])
    assert set(ANSWERS[name].split()) <= first_columns
    assert not any("region" in column for column in first_columns)


def test_a_log_begins_with_its_commands(cluster: Cluster) -> None:
    assert "command" in cluster.servers["S1"].log.to_pandas().columns[:VISIBLE_COLUMNS]


OF_READS = "read_mode", "outdated_ms"


@pytest.mark.parametrize("name", ["operations", "entries"])
def test_a_notebook_folds_only_empty_or_repeated_columns(cluster: Cluster, name: str) -> None:
    # PARTS and OF_READS are details, for which a notebook's 20 columns have no room.
    table = getattr(cluster.recording, name)
    with pd.option_context("display.max_columns", 20):
        html = table._repr_html_()
    shown = [table[column] for column in table if f"<th>{column}</th>" in html]
    for column in table.dropna(axis="columns", how="all").columns.difference([*PARTS, *OF_READS]):
        assert any(table[column].equals(values) for values in shown), column
