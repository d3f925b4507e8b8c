"""A campaign returns no rows from an earlier version of a file, and takes a new point alone."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, FileError
from raftcore.study import LocalProcesses, campaign, grid


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def run(seed, size=3):
    delay_ms = float(Path("delays.csv").read_text().split()[seed])
    delay_ms += float(os.environ.get("EXTRA_DELAY", "0"))
    Path("scratch.txt").write_text(str(seed))  # A run's own files are not its inputs.
    Path("scratch.txt").read_text()
    return Cluster(size=size, seed=seed, delay_ms=(delay_ms, delay_ms))


def measure(cluster):
    return {"delay_ms": cluster.config.delay_ms[0]}


def table(executor_type=ThreadPoolExecutor, path="rows", **options):
    with executor_type(1) as executor:
        options = {"seeds": 64, "executor": executor, "on_progress": len} | options
        return campaign(run, measure, path=path, **options)


def write_delays(changed_seed=None):
    Path("delays.csv").write_text(
        "\n".join("12" if it == changed_seed else "10" for it in range(64))
    )
    os.utime("delays.csv", (1e9, 1e9))  # as after a copy that keeps the time


@pytest.mark.parametrize("seed", seeds(4, weekly=64))
def test_a_changed_row_is_noticed_and_both_pieces_of_advice_help(seed):
    executor_type = LocalProcesses if seed == 0 else ThreadPoolExecutor
    changed_seed = Random(seed).randrange(64)
    write_delays()
    first_rows = table(executor_type)
    write_delays(changed_seed)
    with pytest.raises(FileError, match=r"the file delays\.csv"):
        table(executor_type)
    assert table(executor_type, path="new").delay_ms[changed_seed] == 12
    write_delays()
    assert table(executor_type).equals(first_rows)


def test_a_new_point_is_added_on_its_own_unless_the_stored_runs_now_differ(monkeypatch):
    write_delays()
    table(parameters=grid(size=[3]), seeds=2)
    assert list(table(parameters=grid(size=[5]), seeds=2)["size"]) == [5, 5]
    monkeypatch.setenv("EXTRA_DELAY", "1")
    with pytest.raises(FileError, match="another program"):
        table(parameters=grid(size=[7]), seeds=2)


@pytest.mark.parametrize("texts", [("", "5"), ("5", ""), ("5", "6")])
def test_a_file_may_be_empty_and_the_current_folder_may_change(texts, tmp_path, monkeypatch):
    file = tmp_path / "slow_seeds.txt"

    def run_slowly(seed):
        return Cluster(3, seed, delay_ms=20 if str(seed) in file.read_text().split() else 10)

    with ThreadPoolExecutor(1) as executor:
        options = {"seeds": 64, "path": tmp_path / "rows", "executor": executor, "on_progress": len}
        file.write_text(texts[0])
        campaign(run_slowly, measure, **options)
        file.write_text(texts[1])
        monkeypatch.chdir("rows")
        with pytest.raises(FileError, match=r"the file .*slow_seeds\.txt"):
            campaign(run_slowly, measure, **options)
