"""A campaign returns no rows from an earlier version of a file, and takes a new point alone."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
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


def slow_seeds_by_open():
    try:
        with Path("slow.parquet").open("rb") as file:
            return list(pd.read_parquet(file).seed)
    except FileNotFoundError:
        return []


def slow_seeds_by_trying():
    try:
        return list(pd.read_parquet("slow.parquet").seed)
    except FileNotFoundError:
        return []


READERS = {
    "pandas": lambda: list(pd.read_parquet("slow.parquet").seed),
    "keyword": lambda: list(pd.read_parquet(path=Path("slow.parquet")).seed),
    "arrow": lambda: list(pq.read_table("slow.parquet").to_pandas().seed),
    "folder": lambda: list(pd.read_parquet("inputs").seed),
}
OPTIONAL_READERS = {
    "open": slow_seeds_by_open,
    "try": slow_seeds_by_trying,
    "Path.exists": lambda: READERS["pandas"]() if Path("slow.parquet").exists() else [],
    "Path.is_file": lambda: READERS["pandas"]() if Path("slow.parquet").is_file() else [],
    "os.path.exists": lambda: READERS["pandas"]() if os.path.exists("slow.parquet") else [],  # noqa: PTH110
}


def write_slow_seeds(slow_seeds):
    Path("inputs").mkdir(exist_ok=True)
    for name in ("slow.parquet", "inputs/slow.parquet"):
        if slow_seeds is None:
            Path(name).unlink(missing_ok=True)
        else:
            pd.DataFrame({"seed": slow_seeds}).to_parquet(name)


@pytest.mark.parametrize(
    "read, before, after",
    [
        *(pytest.param(read, [99], [5], id=name) for name, read in READERS.items()),
        *(pytest.param(it, None, [5], id=f"{name} new") for name, it in OPTIONAL_READERS.items()),
        *(pytest.param(it, [5], None, id=f"{name} gone") for name, it in OPTIONAL_READERS.items()),
    ],
)
def test_a_file_that_changes_only_a_run_that_is_not_repeated_is_noticed(read, before, after):
    def run_slowly(seed):
        return Cluster(3, seed, delay_ms=20 if seed in read() else 10)

    with ThreadPoolExecutor(1) as executor:
        options = {"seeds": 64, "path": "rows", "executor": executor, "on_progress": len}
        write_slow_seeds(before)
        first_rows = campaign(run_slowly, measure, **options)
        write_slow_seeds(after)
        with pytest.raises(FileError, match=r"the file (slow\.parquet|inputs)"):
            campaign(run_slowly, measure, **options)
        write_slow_seeds(before)
        assert campaign(run_slowly, measure, **options).equals(first_rows)


def test_what_runs_write_or_only_look_for_does_not_stop_a_campaign():
    def read_table(folder):
        """A user's function, which reads only one file of its folder."""
        return Path(folder, "delay.txt").read_text()

    def run_and_save(seed):
        if not Path("figures").exists():
            Path("figures").mkdir()
        assert not Path("never.csv").exists()
        if not Path("out/log.txt").exists():
            Path("out/log.txt").write_text("")
        with Path("out/log.txt").open("a") as log:
            log.write(f"{seed}\n")
        if not Path("rare.txt").exists() and seed == 4:
            Path("rare.txt").write_text("Only this run writes it.")
        assert read_table("out") == "10"
        cluster = Cluster(3, seed)
        pq.write_table(pa.table({"seed": [seed]}), "out/last.parquet")
        assert pq.read_table("out/last.parquet")["seed"].to_pylist() == [seed]
        return cluster

    Path("out").mkdir()
    Path("out/delay.txt").write_text("10")
    with ThreadPoolExecutor(1) as executor:
        options = {"path": "out/rows", "executor": executor, "on_progress": len}
        for count in (3, 6, 6, 7):
            Path(f"notes{count}.txt").write_text("")
            assert len(campaign(run_and_save, measure, seeds=count, **options)) == count


@pytest.mark.parametrize("changed_seed", [5, 33, 62])
def test_a_deleted_input_of_one_seed_is_noticed(changed_seed):
    def run_slowly(seed):
        return Cluster(3, seed, delay_ms=20 if Path(f"slow{seed}.txt").exists() else 10)

    with ThreadPoolExecutor(1) as executor:
        options = {"seeds": 64, "path": "rows", "executor": executor, "on_progress": len}
        Path(f"slow{changed_seed}.txt").write_text("")
        os.utime(f"slow{changed_seed}.txt", (1e9, 1e9))
        campaign(run_slowly, measure, **options)
        Path(f"slow{changed_seed}.txt").unlink()
        with pytest.raises(FileError, match=f"the file slow{changed_seed}"):
            campaign(run_slowly, measure, **options)
