"""The notebooks in `labs` run from top to bottom in a real kernel.

They share it, since its start and its imports take longer than most labs. The build of the site,
which `make test-all` includes, runs each lab and each study in a new kernel. So a sample of
the labs is enough here.
"""

import gc
import os
import shutil
from collections.abc import Iterator
from inspect import getsource
from pathlib import Path

import pytest
from helpers import open_labs
from helpers.notebooks import code_cells
from helpers.samples import sample
from jupyter_client import BlockingKernelClient
from jupyter_client.manager import start_new_kernel

from raftcore._support.lab_files import LABS

# Grading takes long, so `make course-check` runs the other exercises.
EXERCISES = "exercises/*.ipynb" if "COURSE_TOOLS" in os.environ else "exercises/0[14]*.ipynb"


def notebooks(pattern: str) -> list[str]:
    return sorted(path.relative_to(LABS).as_posix() for path in LABS.glob(pattern))


# The Makefile names the first two, and the real servers of the third depend on the system.
ALWAYS_RUN = ("00_tour.ipynb", "11_recorded_runs.ipynb", "13_live.ipynb")
LAB_NAMES = sorted({*ALWAYS_RUN, *sample(notebooks("[0-9]*.ipynb"), every=8)})


@pytest.fixture(scope="module")
def kernel() -> Iterator[BlockingKernelClient]:
    manager, client = start_new_kernel()
    execute(client, f"import gc\ngc.set_threshold{gc.get_threshold()}")  # see tests/conftest.py
    yield client
    client.stop_channels()
    manager.shutdown_kernel(now=True)


def execute(kernel: BlockingKernelClient, code: str) -> None:
    reply = kernel.execute_interactive(
        code, allow_stdin=False, stop_on_error=False, timeout=120, output_hook=lambda _: None
    )
    assert reply["content"]["status"] == "ok", "\n".join(reply["content"]["traceback"])


def run(kernel: BlockingKernelClient, name: str, folder: Path) -> None:
    """Run a notebook in this folder, without the labs and the variables of earlier ones."""
    execute(kernel, f"{getsource(open_labs)}\nclose_labs()")
    execute(kernel, f"import os\nos.chdir({str(folder)!r})")
    execute(kernel, "%reset -f")
    for code in code_cells(name):
        execute(kernel, code.replace("your-id", "ada"))  # as the homework asks of a student


@pytest.mark.parametrize("name", LAB_NAMES)
def test_a_lab_runs(kernel: BlockingKernelClient, name: str, tmp_path: Path) -> None:
    if name == "13_live.ipynb" and os.name != "posix":
        pytest.skip("needs Linux or macOS, for real servers")
    run(kernel, name, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("name", notebooks(EXERCISES))
def test_an_exercise_runs(kernel: BlockingKernelClient, name: str, tmp_path: Path) -> None:
    run(kernel, name, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("name", notebooks("project/*.ipynb"))
def test_a_part_of_the_project_runs_and_the_starter_gets_nothing(
    kernel: BlockingKernelClient, name: str, tmp_path: Path
) -> None:
    shutil.copy(LABS / "project" / "raft.py", tmp_path)
    run(kernel, name, tmp_path)
    execute(kernel, "assert report.points == 0, report")
