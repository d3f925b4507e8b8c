"""The lab works in a copy of the source from which the optional parts were deleted."""

import os
import shutil
import tomllib
from pathlib import Path

import nbformat
import pytest
from helpers.paths import ROOT
from nbclient import NotebookClient

from raftcore._support.lab_files import TOUR

TABLES_AND_FIGURES = """
from raftcore import Cluster
from raftcore.recording.table_schemas import TABLES
from widgets import figures

cluster = Cluster(size=3, seed=7)
cluster.client().set("city", "Paris")
cluster.crash(cluster.leader)
cluster.client().get("city")
tables = {name: getattr(cluster.recording, name) for name in TABLES}
assert len(tables["leaderships"]) == 2
assert figures.commit_index(cluster).data
"""

COMMAND = """
from unittest.mock import patch

from raftcore.cli.main import main

with patch("raftcore.cli.open_tour._run_jupyterlab") as run_jupyterlab:
    assert main([]) == 0
root, tour, _ = run_jupyterlab.call_args.args
assert (root / tour).is_file()
try:
    main(["--help"])
except SystemExit as stopped:
    assert stopped.code == 0
"""

USES_ONLY_THE_COPY = """
import sys
from importlib.util import find_spec
from pathlib import Path

for name in {optional!r}:
    assert find_spec(name) is None, name
for name, module in list(sys.modules.items()):
    if name.partition(".")[0] in ("raftcore", "widgets"):
        assert Path(module.__file__).is_relative_to({copy!r}), module
"""


def optional_modules() -> list[str]:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    contracts = project["tool"]["importlinter"]["contracts"]
    [core] = [contract for contract in contracts if contract.get("id") == "core"]
    assert core["allowed_importers"] == core["protected_modules"]
    return core["protected_modules"]


def copy_core(copy: Path) -> None:
    for folder in ("raftcore", "widgets", "labs", "docs"):
        shutil.copytree(ROOT / folder, copy / folder)
    for module in optional_modules():
        path = copy.joinpath(*module.split("."))
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.with_suffix(".py").unlink()


def test_the_tour_the_tables_and_the_command_need_nothing_optional(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    copy = tmp_path / "core"
    copy_core(copy)
    monkeypatch.setenv("PYTHONPATH", str(copy), prepend=os.pathsep)  # before the installed lab
    notebook = nbformat.read(copy / "labs" / TOUR, as_version=4)
    uses_only_the_copy = USES_ONLY_THE_COPY.format(optional=optional_modules(), copy=str(copy))
    for code in (TABLES_AND_FIGURES, COMMAND, uses_only_the_copy):
        notebook.cells.append(nbformat.v4.new_code_cell(code))
    NotebookClient(notebook, timeout=120, record_timing=False).execute(cwd=tmp_path)
