"""A table has the rows of one program, in a sensible order, and its warnings fit the run."""

import os
import warnings
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from random import Random

import pandas as pd
import pytest
from helpers.seeds import seeds

from raftcore import Cluster, FileError
from raftcore.study import campaign, client_latency, grid, throughput, under_load

SOURCES = {
    "file": "int(Path(FOLDER, 'value').read_text())",
    "environment": "int(os.environ.get('RAFT_' + 'VALUE'))",
    "library": "sys.raft_value",
    "late import": "__import__('runpy').run_path(FOLDER + '/late.py')['VALUE']",
}

# In most of these, the measures of a run stay the same.
USES = {
    "setting": "cluster = Cluster(3, seed, heartbeat_ms=10 * {})",
    "one point": "cluster = Cluster(3 if kind != 'c' else {}, seed)",
    "action": "cluster = Cluster(3, seed); cluster.set_link('S1', 'S2', delay_ms={})",
    "length": "cluster = Cluster(3, seed); cluster.run_for({})",
    "failure": "cluster = Cluster(3, seed); assert {} == 3 or seed < 5",
    "measure": "cluster = Cluster(3, seed); sys.raft_note = seed > 5 and {} > 3",
}


@pytest.fixture
def resume(tmp_path):
    with ThreadPoolExecutor(1) as thread:
        yield partial(campaign, path=tmp_path / "rows", executor=thread, on_progress=str)


@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.parametrize("use", USES)
def test_a_change_outside_the_code_is_noticed(source, use, resume, tmp_path, monkeypatch):
    def change_to(value: int) -> None:
        (tmp_path / "value").write_text(str(value))
        (tmp_path / "late.py").write_text(f"VALUE = {value}")
        monkeypatch.setitem(os.environ, "RAFT_VALUE", str(value))
        monkeypatch.setattr("sys.raft_value", value, raising=False)

    names = {"__name__": "__main__", "FOLDER": str(tmp_path)}
    exec(
        "import os, sys\nfrom pathlib import Path\nfrom raftcore import Cluster\n"
        f"def run(seed, kind):\n {USES[use].format(SOURCES[source])}\n return cluster\n"
        "def measure(cluster): return {'note': vars(__import__('sys')).pop('raft_note', False)}",
        names,
    )
    start = partial(resume, names["run"], names["measure"], parameters=grid(kind=[*"abc"]))
    change_to(3)
    first_rows = start(seeds=10)
    change_to(4)
    cause = "the file" if source == "file" else r"seed \d+"
    for count in 10, 12:
        with pytest.raises(FileError, match=rf"{cause}.*new path"):
            start(seeds=count)
    assert len(pd.read_parquet(tmp_path / "rows")) == 30
    change_to(3)
    rows = start(seeds=12).query("seed < 10").reset_index(drop=True)
    pd.testing.assert_frame_equal(rows, first_rows)


def test_a_corrected_annotation_is_noticed(resume):
    def start(hint: str) -> None:
        names = {"__name__": "__main__", "Cluster": Cluster}
        exec(
            f"def double(store, amount: {hint}): store['total'] = amount * 2\n"
            "def run(seed):\n cluster = Cluster(1, seed, commands=[double])\n"
            " cluster.client().run('DOUBLE 21')\n return cluster",
            names,
        )
        resume(names["run"], lambda run: {"total": str(run.client().get("total"))}, seeds=2)

    start("str")
    with pytest.raises(FileError):
        start("int")


def test_missing_and_rounded_values_are_no_change(resume):
    values = [None, float("nan"), 1, 0.1, 2**60 + 1]
    for count in 1, 3, 5, 6:
        resume(partial(Cluster, 1), lambda run: {"a": values[run.scenario.seed % 5]}, seeds=count)


@pytest.mark.parametrize("seed", seeds(5, weekly=50))
def test_ranges_sort_as_numbers(seed: int, resume):
    random = Random(seed)
    ranges = {
        (low, low * random.choice([2, 10])) for low in random.choices([5, 90, 150, 1_000], k=6)
    }
    points = grid(timeout=random.sample(sorted(ranges), len(ranges)))
    table = resume(
        lambda seed, **_: Cluster(1, seed), lambda _: {"a": 1}, seeds=2, parameters=points
    )
    expected = [f"{low}–{high}" for low, high in sorted(ranges)]
    assert list(table.groupby("timeout")["a"].mean().index) == expected
    assert list(table.sort_values("timeout")["timeout"].unique()) == expected
    assert (table["timeout"] == expected[0]).sum() == 2


SLOW = {"run_ms": 2_000, "sync_ms": 20, "max_entries_per_message": 1}


@pytest.mark.parametrize(
    "measure, settings, advice, needless_advice",
    [
        (
            throughput,
            {**SLOW, "always_busy": True, "clients": 32},
            "client_retry_ms",
            "always_busy",
        ),
        (throughput, {**SLOW, "commands_per_s": 300}, "always_busy=True", "open_loop"),
        (client_latency, {"run_ms": 3_000, "loss": 0.2}, "client_retry_ms", "open_loop"),
        (
            client_latency,
            {"run_ms": 3_000, "commands_per_s": 100, "clients": 2},
            "open_loop",
            "always_busy",
        ),
    ],
)
def test_a_warning_advises_only_what_is_missing(measure, settings, advice, needless_advice):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        measure(under_load(0, **settings))
    text = " ".join(str(warning.message) for warning in caught)
    assert advice in text
    assert needless_advice not in text


def test_a_point_that_was_added_on_its_own_is_kept_with_the_others(resume):
    start = partial(resume, lambda seed, size: Cluster(size, seed), lambda _: {"a": 1}, seeds=1)
    start(parameters=grid(size=[1]))
    assert len(start(parameters=grid(size=[2]))) == 1
    assert len(start(parameters=grid(size=[1, 2]))) == 2


def test_a_file_keeps_its_digests_if_its_types_change(resume, monkeypatch):
    def run(seed, size):
        return Cluster(size, seed, heartbeat_ms=int(os.environ[f"RAFT_{size}"]))

    def measure(cluster):
        return {"a": [0.5, 1][len(cluster.server_ids) - 1]}

    for size in 1, 2:
        monkeypatch.setenv(f"RAFT_{size}", "50")
        resume(run, measure, seeds=1, parameters=grid(size=range(1, size + 1)))
    monkeypatch.setenv("RAFT_2", "40")
    with pytest.raises(FileError, match="size=2"):
        resume(run, measure, seeds=1, parameters=grid(size=[1, 2]))
