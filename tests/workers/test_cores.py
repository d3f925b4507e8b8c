"""The number of workers follows the cores that the process may use, on a machine with 64."""

import os
from pathlib import Path

import pytest

from raftcore.workers import cores, count_cores


def v1(folder: str, quota: int) -> dict[str, str]:
    return {
        f"{folder}/cpu.cfs_quota_us": f"{quota}\n",
        f"{folder}/cpu.cfs_period_us": "100000\n",
    }


@pytest.fixture(autouse=True)
def _large_machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "cpu_count", lambda: 64)
    monkeypatch.setattr(os, "process_cpu_count", lambda: 8)
    monkeypatch.setattr(cores, "OWN_CGROUPS", tmp_path / "cgroup")
    monkeypatch.setattr(cores, "CGROUPS", tmp_path)


def test_affinity_limits_the_workers() -> None:
    assert count_cores(None) == 8


def test_a_system_that_does_not_know_its_cores_uses_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(os, "process_cpu_count", lambda: None)

    assert count_cores(None) == 1


def test_a_given_number_is_not_limited() -> None:
    assert count_cores(12) == 12


@pytest.mark.parametrize(
    "own, files, expected",
    [
        ("0::/", {"cpu.max": "200000 100000\n"}, 2),
        ("0::/", {"cpu.max": "150000 100000\n"}, 2),
        ("0::/", {"cpu.max": "10000 100000\n"}, 1),
        ("0::/", {"cpu.max": "max 100000\n"}, 8),
        ("0::/", {"cpu.max": "1600000 100000\n"}, 8),
        ("0::/hub/ada", {"hub/ada/cpu.max": "150000 50000\n"}, 3),
        ("0::/hub/ada", {"hub/ada/cpu.max": "max 100000\n", "hub/cpu.max": "100000 100000\n"}, 1),
        ("0::/hub/ada", {"hub/bob/cpu.max": "100000 100000\n"}, 8),
        ("4:cpu,cpuacct:/hub/ada\n0::/", v1("cpu", -1) | v1("cpu/hub/ada", 300_000), 3),
        ("4:cpu:/docker/1f3a", v1("cpu", 200_000), 2),
        ("4:cpu:/\n3:cpuset:/other", v1("cpu", -1) | v1("cpu/other", 100_000), 8),
    ],
)
def test_the_lowest_quota_of_the_cgroups_limits_the_workers(
    own: str, files: dict[str, str], expected: int, tmp_path: Path
) -> None:
    for name, text in (files | {"cgroup": f"{own}\n"}).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")

    assert count_cores(None) == expected
