"""The benchmarks report medians, measure the tree that they name, and publish only full runs."""

import shutil
from pathlib import Path

import pytest
from helpers.paths import ROOT, SHARED

from tools.bench.__main__ import PAGE, is_full_run, parse_arguments, with_results
from tools.bench.figures import Figure, table
from tools.bench.runner import run_once


def undos(*values: float) -> list[Figure]:
    return [Figure("Undo", value, "ms") for value in values]


def test_a_row_has_the_median_and_the_range_of_its_runs() -> None:
    figures = [*undos(1_900, 1), Figure("saving", 7, "s"), *undos(2.5)]
    assert table(figures, {}).splitlines()[2:] == [
        "| Undo | 2.5 ms (1–1,900) |",
        "| saving | 7 s (7–7) |",
    ]


@pytest.mark.parametrize(
    "other, cells", [((4, 8, 3), "4 ms (3–8) | 0.50"), ((0, 0, 1), "0 ms (0–1) | ")]
)
def test_another_commit_is_compared_by_its_median(other: tuple[float, ...], cells: str) -> None:
    rows = table(undos(9, 1, 2), {"main": undos(*other)}).splitlines()
    assert rows[2:] == [f"| Undo | 2 ms (1–9) | {cells} |"]


def test_a_figure_that_another_commit_lacks_is_not_compared() -> None:
    rows = table(undos(2), {"main": []}).splitlines()
    assert rows[2:] == ["| Undo | 2 ms (2–2) | not measured |  |"]


def test_a_row_says_how_much_more_a_long_run_costs_than_a_short_one() -> None:
    saves = [Figure("saving", value, "ms", short) for value, short in [(30, 2), (90, 1), (20, 9)]]
    assert table([*saves, *undos(2)], {}).splitlines()[2:] == [
        "| saving | 30 ms (20–90) | 2 ms (15.0 times) |",
        "| Undo | 2 ms (2–2) |  |",
    ]


def test_another_tree_gets_the_same_data(tmp_path: Path) -> None:
    probe = """
from helpers.paths import SHARED

def figures():
    yield str(SHARED.resolve()), 0, ""
"""
    (tmp_path / "probe.py").write_text(probe, encoding="utf-8")
    (tmp_path / "pyproject.toml").touch()
    (tmp_path / "tests/helpers").mkdir(parents=True)
    shutil.copy(ROOT / "tests/helpers/paths.py", tmp_path / "tests/helpers")
    (figure,) = run_once("probe:figures", tmp_path)
    assert Path(figure.name) == SHARED.resolve()


def test_a_benchmark_and_its_subprocesses_import_the_given_tree(tmp_path: Path) -> None:
    probe = """
import subprocess, sys
import raftcore

def figures():
    yield "own", raftcore.MARK, ""
    code = "import raftcore; print(raftcore.MARK)"
    yield "child", int(subprocess.check_output([sys.executable, "-P", "-c", code])), ""
"""
    (tmp_path / "probe.py").write_text(probe, encoding="utf-8")
    (tmp_path / "raftcore.py").write_text("MARK = 42", encoding="utf-8")
    assert run_once("probe:figures", tmp_path) == [Figure("own", 42, ""), Figure("child", 42, "")]


def test_a_benchmark_that_fails_ends_the_run(tmp_path: Path) -> None:
    with pytest.raises(SystemExit, match="absent:figures"):
        run_once("absent:figures", tmp_path)


@pytest.mark.parametrize(
    "arguments, is_published",
    [
        ("", True),
        ("--repeat 5", True),
        ("--repeat 1", False),
        ("undo", False),
        ("--against main", True),
    ],
)
def test_only_a_full_run_is_published(arguments: str, is_published: bool) -> None:
    assert is_full_run(parse_arguments(arguments.split())) == is_published


@pytest.mark.parametrize("wrong, right", [("redo", "undo"), ("--repeat=0", "at least 1")])
def test_a_wrong_argument_is_refused(
    wrong: str, right: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit):
        parse_arguments([wrong])
    assert right in capsys.readouterr().err


def test_new_results_replace_the_old_ones_and_keep_the_text() -> None:
    page = PAGE.read_text(encoding="utf-8")
    old = with_results(page, "| old |")
    assert "| old |" in old
    assert with_results(old, "| new |") == old.replace("| old |", "| new |")
    assert old.startswith(page[:100])
    assert old.endswith(page[-100:])
