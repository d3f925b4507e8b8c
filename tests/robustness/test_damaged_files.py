"""A damaged scenario is refused or can be used, and a forged recording puts no code into a page."""

import json
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import Path
from typing import Any

import pyarrow as pa
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raftcore import Cluster, Config, Recording, Scenario
from raftcore.errors import FileError, RaftLabError
from raftcore.recording.event_columns import STRING_COLUMNS
from raftcore.recording.parquet_file import Header, from_parquet
from raftcore.recording.sources import FileSource
from raftcore.recording.table_schemas import TABLES
from raftcore.recording.validation import check_names
from widgets import to_html

SCRIPT = "</script><script>alert(1)</script>"
NAMES = st.sampled_from(["S1", "S9", "C1", "", "leader", "Crashed", "Committed", SCRIPT])
JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.just(10**400) | st.floats() | NAMES,
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(NAMES, inner, max_size=2),
    max_leaves=3,
)


@cache
def short_run() -> Cluster:
    cluster = Cluster(size=3, seed=1, config=Config(snapshot_every=3))
    cluster.client("C1").set("x", SCRIPT)
    cluster.set_link("S1", "S2", loss=0.5, delay_ms=(1, 2))
    cluster.partition({"S1", "C1"})
    cluster.crash("S1")
    cluster.create_server("S4")
    cluster.set_clock_rate("S2", 1.1)
    cluster.set_disk("S2", sync_ms=2)
    cluster.heal()
    cluster.client("C1").set("x", 2)
    cluster.restart("S1")
    cluster.run_for(100)
    return cluster


def places(value: Any) -> Iterator[tuple[Any, Any]]:
    """Each container in a JSON value, once for each of its keys."""
    if isinstance(value, dict | list):
        for key in value if isinstance(value, dict) else range(len(value)):
            yield value, key
            yield from places(value[key])


def use_scenario(text: bytes) -> None:
    try:
        loaded = Scenario.from_json(text)
    except FileError:
        return
    assert Scenario.from_json(loaded.to_json()) == loaded
    with suppress(RaftLabError):
        Cluster.from_scenario(loaded).run_for(30)


@settings(max_examples=300)
@given(st.data(), JSON)
def test_a_scenario_with_any_value_in_any_place(data: st.DataObject, value: Any) -> None:
    tree = json.loads(short_run().scenario.to_json())
    container, key = data.draw(st.sampled_from(list(places(tree))))
    container[key] = value
    use_scenario(json.dumps(tree).encode())


@given(st.data(), st.integers(0, 30), st.binary(max_size=4) | st.just(b"[" * 3_000))
def test_a_scenario_with_changed_bytes(data: st.DataObject, length: int, new: bytes) -> None:
    text = short_run().scenario.to_json().encode()
    start = data.draw(st.integers(0, len(text)))
    use_scenario(text[:start] + new + text[start + length :])


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("forged")


def use_recording(table: pa.Table, header: Header, folder: Path) -> None:
    """Load the columns as if their checksum were right, and make the tables and the page."""
    check_names(table, "forged")
    loaded = Recording(FileSource(table, header), table=table, find_violations=lambda: ())
    for name in TABLES:
        getattr(loaded, name)
    to_html(loaded, folder / "run.html")
    assert b"<script>alert" not in (folder / "run.html").read_bytes()


@pytest.fixture(scope="module")
def saved(folder: Path) -> tuple[pa.Table, Header]:
    short_run().recording.save(folder / "run.parquet")
    table, header = from_parquet((folder / "run.parquet").read_bytes(), "run.parquet")
    use_recording(table, header, folder)  # otherwise the test would pass by refusing everything
    return table, header


@pytest.mark.slow
@given(data=st.data())
def test_a_recording_with_a_script_in_a_cell(
    saved: tuple[pa.Table, Header], folder: Path, data: st.DataObject
) -> None:
    table, header = saved
    column = table.schema.get_field_index(data.draw(st.sampled_from(list(STRING_COLUMNS))))
    field, values = table.field(column), table.column(column).to_pylist()
    used = [row for row, value in enumerate(values) if value is not None]
    values[data.draw(st.sampled_from(used or [0]))] = SCRIPT
    with suppress(FileError):
        use_recording(table.set_column(column, field, pa.array(values, field.type)), header, folder)
