"""A campaign keeps what it takes to understand a failure, or a refusal to resume."""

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


def test_a_refusal_to_resume_names_the_measure_and_both_values(tmp_path):
    weight_file = tmp_path / "weight.txt"
    name = str(weight_file)

    def run(seed):
        return Cluster(seed=seed)

    def measure(_cluster):
        with open(name, encoding="utf-8") as file:  # noqa: PTH123  the campaign sees only the name
            return {"weight": int(file.read())}

    with ThreadPoolExecutor(1) as executor:
        weight_file.write_text("41", encoding="utf-8")
        campaign(run, measure, seeds=2, path=tmp_path / "runs", executor=executor)
        weight_file.write_text("42", encoding="utf-8")
        with pytest.raises(FileError, match=r"weight.*42.*41"):
            campaign(run, measure, seeds=2, path=tmp_path / "runs", executor=executor)
