"""Everything that writes a user's files, as functions of a folder."""

from collections.abc import Callable
from contextlib import chdir
from functools import cache
from pathlib import Path

import pyarrow as pa

from helpers.classes import answer, write_files
from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.cli.main import _run
from raftcore.course import hand_in
from raftcore.study.part_files import write_parquet
from widgets import Step, Story, to_html

COURSE = """students = [{ id = "ada" }]
[[assignments]]
name = "one"
challenges = ["Two leaders"]
"""
GRADE = ["grade", "submitted", "--course", "course.toml", "--cores", "1"]

Writer = Callable[[Path], object]


@cache
def short_run() -> Cluster:
    cluster = Cluster(size=1)
    cluster.run_for(400)
    return cluster


def command(*words: object) -> None:
    _run([str(word) for word in words])


def create_live_cluster(folder: Path) -> None:
    from raftcore.live.cluster_file import create_cluster  # noqa: PLC0415  not on Windows

    create_cluster(folder, 1, traced=True, addresses=["127.0.0.1:7001"])


def save_campaign_part(folder: Path) -> None:
    write_parquet(folder / "part.parquet", pa.table({"seed": [1]}))


def write_assignment(folder: Path) -> None:
    notebook = LABS / "exercises/01_answer_request_vote.ipynb"
    command("assignment", notebook, "--for", "nbgrader", "--output", folder / "01.ipynb")


def pack_homework(folder: Path) -> None:
    with chdir(folder):
        hand_in("week", student="ada", exercises=["01"])


def write_story(folder: Path) -> None:
    Story("A story", short_run(), [Step(0, "It starts.")]).to_html(folder / "story.html")


REPLACE_FILES: dict[str, Writer] = {
    "recording": lambda folder: short_run().recording.save(folder / "run.parquet"),
    "to_csv": lambda folder: short_run().recording.to_csv(folder / "csv"),
    "save_tables": lambda folder: short_run().recording.save_tables(folder / "tables"),
    "to_edn": lambda folder: short_run().recording.to_edn(folder / "run.edn"),
    "scenario": lambda folder: short_run().scenario.save(folder / "run.json"),
    "page": lambda folder: to_html(short_run(), folder / "run.html"),
    "story": write_story,
    "answers": lambda folder: answer(folder, "ada"),
    "hand-in": pack_homework,
    "campaign": save_campaign_part,
    "grades": lambda folder: command(*GRADE, "--output", folder),
}
ADD_FILES: dict[str, Writer] = {
    "assignment": write_assignment,
    "handout": lambda folder: command("handout", "course.toml", "--output", folder / "handout"),
    "live cluster": create_live_cluster,
}


def contents(folder: Path) -> dict[Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in folder.rglob("*")}


def work_folder(parent: Path) -> Path:
    """Prepare the current folder, `parent`, for the writers, and return an empty folder in it."""
    write_files(parent, {"course.toml": COURSE, "submitted/ada/note.txt": ""})
    folder = parent / "Jürgen"
    folder.mkdir(mode=0o700)
    return folder
