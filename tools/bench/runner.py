"""Runs one benchmark in a new process, on the working tree or on a copy of another commit.

Both are measured by the working tree's benchmarks, with the same installed dependencies.
"""

import compileall
import json
import os
import pkgutil
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tools.bench.figures import Figure

ROOT = Path(__file__).parents[2]


def git(*arguments: str) -> str:
    """The output of a git command. Exits with git's message if it fails."""
    done = subprocess.run(
        ["git", *arguments], cwd=ROOT, capture_output=True, encoding="utf-8", check=False
    )
    if done.returncode:
        sys.exit(f"git {arguments[0]}: {done.stderr.strip()}")
    return done.stdout.strip()


def export_commit(commit: str, folder: Path) -> Path:
    """Copy a commit into the folder, without its own benchmarks, and return the copy's root."""
    archive = folder / "commit.zip"
    tree = folder / "tree"
    git("archive", f"--output={archive}", commit)
    shutil.unpack_archive(archive, tree)
    shutil.rmtree(tree / "tools")
    # The benchmarks start and drive JupyterLab with these helpers.
    shutil.copytree(ROOT / "tests/browser", tree / "tests/browser", dirs_exist_ok=True)
    # Otherwise its first run would include the time to compile it.
    for package in ("raftcore", "widgets"):
        compileall.compile_dir(tree / package, quiet=1)
    return tree


def run_once(benchmark: str, tree: Path) -> list[Figure]:
    """Call "module:function" with the tree's packages and test helpers. Exits if it fails."""
    # Kernels and live servers inherit this path.
    path = os.pathsep.join(map(str, [tree, tree / "tests", ROOT]))
    # The copy of another commit has no data next to it.
    data = Path(os.environ.get("RAFT_LAB_DATA", ROOT / "../shared/data")).resolve()
    with TemporaryDirectory() as folder:
        output = Path(folder, "figures.json")
        done = subprocess.run(
            [sys.executable, "-m", "tools.bench.runner", benchmark, output],
            cwd=tree,
            env=os.environ | {"PYTHONPATH": path, "RAFT_LAB_DATA": str(data)},
            check=False,
        )
        if done.returncode:
            sys.exit(f"{benchmark} failed in {tree}")
        return [Figure(*fields) for fields in json.loads(output.read_bytes())]


def _write_figures(benchmark: str, output: str) -> None:
    function = pkgutil.resolve_name(benchmark)
    figures = list(function())
    Path(output).write_text(json.dumps(figures), encoding="utf-8")


if __name__ == "__main__":
    _write_figures(*sys.argv[1:])
