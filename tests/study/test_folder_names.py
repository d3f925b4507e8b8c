"""Results can be kept under any name that the system allows, also one that looks like a URL."""

import ntpath
import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftcore import Cluster, Recording
from raftcore.study import campaign

NAMES = ["elections-2027-01-09T12:30", "mock:a", "file:b", "Jürgen's [1] 50% #2", "a=1", "_a?b*"]


def run(seed):
    cluster = Cluster(size=1, seed=seed)
    cluster.run_for(10 + seed)
    return cluster


@pytest.mark.parametrize("name", NAMES)
def test_a_campaign_and_a_recording_are_saved_and_read(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    if os.name == "nt" and ntpath.isreserved(name):
        with pytest.raises(OSError, match="Windows does not allow"):
            run(0).recording.save(f"{name}.parquet")
        assert not list(tmp_path.iterdir())
        return
    with ThreadPoolExecutor(1) as thread:
        for count in (2, 3):
            table = campaign(
                run, measure=lambda it: {"ms": it.now_ms}, seeds=count, path=name, executor=thread
            )
    assert list(table["ms"]) == [10, 11, 12]
    run(0).recording.save(f"{name}.parquet")
    assert Recording.load(f"{name}.parquet").now_ms == 10
    assert {path.name for path in tmp_path.iterdir()} == {name, f"{name}.parquet"}
