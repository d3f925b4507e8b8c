"""A campaign keeps what it takes to understand a failure, or a refusal to resume."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest

from raftcore import Cluster, FileError
from raftcore.study import campaign


def stays_empty(store):
    return not store


def violating_run(seed):
    cluster = Cluster(seed=seed, invariants=[stays_empty])
    cluster.client().set("city", "Oslo")
    return cluster


def test_a_run_with_a_violation_keeps_its_scenario():
    with ThreadPoolExecutor(1) as executor:
        table = campaign(violating_run, lambda run: {"ms": run.now_ms}, seeds=3, executor=executor)
    assert table["failure"].notna().all()
    assert table["scenario"].notna().all()


def test_a_refusal_to_resume_names_the_measure_and_both_values(tmp_path, monkeypatch):
    def run(seed):
        return Cluster(seed=seed)

    def measure(_cluster):
        return {"weight": int(os.environ["WEIGHT"])}  # the campaign sees only the name

    with ThreadPoolExecutor(1) as executor:
        monkeypatch.setenv("WEIGHT", "41")
        campaign(run, measure, seeds=2, path=tmp_path / "runs", executor=executor)
        monkeypatch.setenv("WEIGHT", "42")
        with pytest.raises(FileError, match=r"weight.*42.*41"):
            campaign(run, measure, seeds=2, path=tmp_path / "runs", executor=executor)
