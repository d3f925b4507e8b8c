"""Whatever ends a cell shows its content, briefly and with rounded times, however long the run."""

import re

import pytest
from IPython.core.formatters import DisplayFormatter

from raftcore import Cluster, Recording, Rulebook
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks import check, history
from raftcore.fuzz import Counterexample
from raftcore.modelcheck import Bounds, explore
from raftcore.recording.table_schemas import TABLES
from raftcore.trace.diff import diff

CELLS = {
    "cluster": "leader",
    "cluster.servers": "S3",
    "cluster.servers['S1']": "S1",
    "cluster.servers['S1'].log": "key299",
    "cluster.servers['S1'].log[-1]": "key299",
    "write": "SET last",
    "read": "GET key0",
    "cluster.client()": "C1",
    "cluster.config": "heartbeat_ms",
    "cluster.scenario": "key299",
    "cluster.scenario.actions": "key299",
    "cluster.trace": "AppendEntries",
    "cluster.totals": "commit_index",
    "cluster.view": "leader",
    "cluster.view.messages": "Map",
    "cluster.view.servers['S1'].encoded_store": "key",
    "cluster.recording": "elections",
    "loaded": "elections",
    "loaded.trace": "AppendEntries",
    "loaded.scenario": "key299",
    "fork.origin": "Cluster",
    "difference": "Crash",
    "operations": "SET key299",
    "operations[0]": "SET key0",
    "verdict": "LINEARIZABLE",
    "verdict.longest_prefix": "SET key0",
    "broken.violations": "S",
    "found": "seed",
    "found.violation": " ms",
    "found.diagnosis": " ms",
    "explored": "states",
}
"""The last line of a cell, and a part of what it shows."""


@pytest.fixture(scope="module")
def notebook(tmp_path_factory: pytest.TempPathFactory) -> dict[str, object]:
    cluster = Cluster(size=3, heartbeat_ms=40)
    for number in range(300):
        cluster.client().set(f"key{number}", "long" * 1_500)
    fork = cluster.fork()
    fork.crash("S1")
    read = fork.submit("GET key0")
    read.result()
    write = fork.submit("SET last " + "long" * 1_500)
    cluster.run_for(100)
    path = tmp_path_factory.mktemp("displays") / "run.parquet"
    cluster.recording.save(path)
    broken = next(iter(PLANTED_BUGS.values())).reproduce()
    return {
        "cluster": cluster,
        "fork": fork,
        "read": read,
        "write": write,
        "loaded": Recording.load(path),
        "difference": diff(cluster, fork),
        "operations": history(cluster),
        "verdict": check(history(cluster)),
        "broken": broken,
        "found": Counterexample(1, broken.scenario, broken.violations[0], 10, Rulebook()),
        "explored": explore(Bounds(size=1, terms=1, commands=0)),
    }


@pytest.mark.parametrize("cell", CELLS)
def test_the_end_of_a_cell_is_brief(notebook: dict[str, object], cell: str):
    formats, _ = DisplayFormatter().format(eval(cell, notebook))
    for text in formats.values():
        assert CELLS[cell] in text
        assert len(text) < 4_000
        assert text.count("\n") < 40
        assert not re.search(r"\d\.\d{4}| at 0x", text)


def test_a_recording_lists_its_tables_without_building_them():
    run = Cluster().recording
    formats, _ = DisplayFormatter().format(run)
    for text in formats.values():
        assert all(name in text for name in TABLES)
    assert not run._frames
