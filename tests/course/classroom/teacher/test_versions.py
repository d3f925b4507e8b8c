"""Of two versions the newer counts, in whatever ordinary form they were uploaded."""

import os
import shutil
import time
from itertools import product
from pathlib import Path
from zipfile import ZipFile, ZipInfo

import pytest
from helpers.classes import QUESTION, answer, read_table, solve, write_files
from helpers.notebooks import write_notebook
from helpers.votes import RIGHT

from raftcore.cli.main import main
from raftcore.course import EXERCISES, score
from raftcore.course.classroom.common.assignment import Assignment, Student
from raftcore.course.classroom.teacher.class_grading import _copy_files as copy_files
from raftcore.course.classroom.teacher.uploads import collect
from raftcore.course.project.project_files import find_raft
from raftcore.course.submissions.definitions import find_definition
from raftcore.course.submissions.source_text import read_submission

MOODLE = "Ada Lovelace_4_assignsubmission_file"
GRADE = ["grade", "submitted", "--course", "course.toml", "--cores", "1", "--no-replays"]


def code(version: str) -> str:
    # The older version is longer, which would decide between two Rafts.
    more = "    more = 1\n" if version == "older" else ""
    return (
        f"def answer_request_vote(me, request): return '{version}'\nclass Raft:\n{more}    a = 1\n"
    )


def upload(path: Path, kind: str, version: str, day: int) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    if kind == "notebook":
        write_notebook(path, code(version))
    elif kind == "script":
        path.write_text(code(version))
    else:
        with ZipFile(path, "w") as archive:
            for name in ["vote.py", "receipt.txt"] if kind == "hand-in" else ["vote.py"]:
                archive.writestr(ZipInfo(name, (2026, 3, day, 12, 0, 0)), code(version))


def counted_versions(tmp_path: Path, *, with_raft: bool = True) -> set[str]:
    students = [Student("1001", "Ada Lovelace")]
    collection = collect([Path("download")], students, Assignment("week"), tmp_path)
    files = copy_files(collection.submissions["1001"].files, tmp_path / "copy")
    cells = read_submission(file for file in files if file.suffix in (".py", ".ipynb"))
    texts = [find_definition(cells, EXERCISES["01"]).statement.cell.text]
    if with_raft:
        raft = find_raft(files)
        texts.append(raft.sources[raft.main].decode())
    return {version for version in ("older", "newer") for text in texts if version in text}


NAMES = {"hand-in": "week.zip", "archive": "work.zip", "script": "vote.py", "notebook": "01.ipynb"}


@pytest.mark.parametrize("kind", NAMES)
@pytest.mark.parametrize("older, newer", [("", " (1)"), (" (2)", " (10)")])
def test_the_number_of_a_copy_decides_in_moodle(kind, older, newer, tmp_path):
    for version, number in (("older", older), ("newer", newer)):
        upload(Path("download", MOODLE, NAMES[kind].replace(".", f"{number}.")), kind, version, 1)

    assert counted_versions(tmp_path, with_raft=kind != "notebook") == {"newer"}


@pytest.mark.parametrize(
    "older, newer",
    [pair for pair in product(NAMES, repeat=2) if len({*pair, "script", "notebook"}) > 2],
)
def test_the_number_of_the_upload_decides_in_canvas(older, newer, tmp_path):
    name = NAMES[newer].replace(".", "-1.") if older == newer else NAMES[newer]
    upload(Path("download", f"lovelaceada_1001_99_{NAMES[older]}"), older, "older", 2)
    upload(Path("download", f"lovelaceada_1001_100_{name}"), newer, "newer", 1)

    assert counted_versions(tmp_path, with_raft=newer != "notebook") == {"newer"}


@pytest.mark.parametrize("older", ["hand-in", "script", "notebook"])
@pytest.mark.parametrize("name", ["a.zip", "z.ZIP", "week.zip.txt", "Ada Lovelace"])
def test_the_date_decides_whatever_the_zip_file_is_called(older, name, tmp_path):
    upload(Path("download/1001", NAMES[older]), older, "older", 1)
    os.utime(Path("download/1001", NAMES[older]), (0, 1_700_000_000))
    upload(Path("download/1001", name), "hand-in", "newer", 2)

    assert counted_versions(tmp_path) == {"newer"}


def test_a_file_that_was_saved_after_the_zip_file_counts(tmp_path):
    upload(Path("download/1001/vote.py"), "script", "newer", 2)
    upload(Path("download/1001/week.zip"), "hand-in", "older", 1)
    os.utime("download/1001/vote.py", (0, time.time() - 3_600))  # the ZIP file is copied here later

    assert counted_versions(tmp_path) == {"newer"}


def write_course(tasks: str, roster: str = "ID,Name\nada,Ada Lovelace", encoding="utf-8") -> None:
    Path("roster.csv").write_text(roster, encoding=encoding)
    course = f'roster = "roster.csv"\n[[assignments]]\nname = "week"\n{tasks}'
    Path("course.toml").write_text(course, encoding=encoding)


def total() -> str:
    return read_table(Path("grades/totals.csv"))["ada"]["total"]


@pytest.mark.parametrize("kind", ["notebook", "answers", "run", "too large"])
def test_work_that_cannot_be_read_is_not_graded(kind: str) -> None:
    folder = Path("submitted/ada")
    folder.mkdir(parents=True)
    if kind == "answers":
        file = answer(folder, "ada")
        write_course(f'questions = ["{QUESTION}"]')
    elif kind == "run":
        file = solve(folder, "ada", "Two leaders").rename(folder / "Two-leaders.parquet")
        write_course('challenges = ["Two leaders"]')
    else:
        file = write_notebook(folder / "01.ipynb", RIGHT)
        write_course('exercises = ["01"]')
    content = file.read_bytes()
    file.write_bytes(content + b" " * 21_000_000 if kind == "too large" else content[:-20])

    assert main([*GRADE, "--no-isolation"]) == 1
    assert total() == ""


def test_files_of_another_kind_do_not_keep_missing_work_from_getting_0() -> None:
    write_files(Path("submitted/ada"), {"predictions.json": "{}", "survey.parquet": "PAR1"})
    write_course(f'questions = ["{QUESTION}"]\nchallenges = ["Two leaders"]')

    assert main(GRADE) == 0
    assert total() == "0"


@pytest.mark.parametrize("outer", ["week", "DS101-week-4711", "Archive/week"])
@pytest.mark.parametrize("sender", [MOODLE, "ADA"])
def test_a_download_that_was_compressed_again_is_graded(outer: str, sender: str) -> None:
    answer(Path("unpacked", outer, sender), "ada")
    write_files(Path("unpacked"), {"__MACOSX/._week": "", ".DS_Store": ""})
    shutil.make_archive("submitted/week", "zip", "unpacked")
    write_course(f'questions = ["{QUESTION}"]')

    assert main(GRADE) == 0
    assert total() == "1"


@pytest.mark.parametrize("group", ["Team #1", "Mira & Jonas", "A/B: (best?)", "../..", "Go!"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_a_group_may_have_any_name_in_any_unicode_file(group: str, encoding: str) -> None:
    roster = f"ID\tName\tGroup\nada\tAda Lovelace\t{group}"
    write_course(f'groups = true\nquestions = ["{QUESTION}"]', roster, encoding)
    answer(Path("submitted/week/ada"), group.upper())

    assert main(GRADE) == 0
    assert total() == "1"
    with ZipFile("grades/feedback-week.zip") as archive:
        assert [len(Path(name).parts) for name in archive.namelist()] == [1]


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-8"])
def test_code_with_a_byte_order_mark_is_read_like_any_other(encoding: str) -> None:
    notebook = write_notebook(Path("01.ipynb"), RIGHT)
    texts = {
        "01.ipynb": notebook.read_text(),
        "mine.py": "import log\nclass Raft: ...",
        "log.py": "",
    }
    for name, text in texts.items():
        Path(name).write_text(f"\ufeff{text}", encoding=encoding)

    assert find_definition(read_submission([notebook.absolute()]), EXERCISES["01"])
    sources = find_raft([Path("mine.py").absolute()]).sources
    assert sources == {name: texts[name].encode() for name in ("mine.py", "log.py")}


@pytest.mark.parametrize(
    "typed, asked", [("Zoë@X.org", "zoe\u0308@x.org "), (1001, 1001), (7, "7")]
)
def test_score_counts_the_answers_of_an_id_however_it_is_written(typed, asked) -> None:
    answer(Path(), "somebody else")

    assert score(answer(Path(), typed), student=asked).right == 1
