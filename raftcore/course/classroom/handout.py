"""Writes the students' handout: a folder for each assignment, without roster, seed or tests."""

import json
from collections.abc import Container, Iterator, Sequence
from pathlib import Path
from typing import Any

from raftcore._support.atomic_files import save_together
from raftcore._support.lab_files import lab_files, rewrite_links
from raftcore.course.classroom.assignment_notebooks import new_cell
from raftcore.course.classroom.course_file import Assignment, Course
from raftcore.course.classroom.lab_archive import how_to_start, lab_archive
from raftcore.course.classroom.markdown_text import markdown_text
from raftcore.course.classroom.pages import slug
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import EXERCISES
from raftcore.course.grading.recorded_calls import recorded_calls
from raftcore.course.predictions.saved_answers import FILE_NAME
from raftcore.course.project import PARTS
from raftcore.vocabulary.errors import ConfigError

STARTERS = ("raft.py", "raft.go", "protocol.go")
HOMEWORK = "homework.ipynb"

README = """# {title}

You need Python 3.11 or newer, and the Raft lab.
{how_to_start}
The lab tells you which folder your labs are in. Move each assignment's folder from here
into that folder, so that its links to the labs work. Then open its notebooks in JupyterLab.
"""

HOMEWORK_START = """# Homework

Write your id in the next cell, in place of `your-id`, exactly as your teacher has it on the list \
of the class. Then run the cell with **Shift + Enter**.

Your id determines the situations below. Work done with another id gets no points.

This notebook needs the installed lab, which saves the files that you hand in."""

TRY_IT = """## Try it

The next cell opens a small cluster in which all servers use your function. Click **Play**. The \
lab pauses as soon as your function behaves differently from Raft's own, and says how. If this run \
shows no difference, the cell looks for one that does. Then change your function, and run both \
cells again."""

TRY_IT_CODE = """from raftcore import Cluster
from raftcore.course import EXERCISES
from widgets import Lab
from widgets.course import try_it

cluster = Cluster(3, seed=2, config=EXERCISES[{number}].config)
for value in (1, 2, 3):
    cluster.submit(f"SET x {{value}}")
lab = Lab(cluster, playing=False).dock()
try_it({rule}={rule})"""

PREDICTIONS = """## Predictions

Run each cell, and answer its question. Your first answer counts. After it, you see the reason, \
and **Another one** asks the same question about a new situation, for practice."""

CHALLENGE = """## Challenge: {name}

Reach the goal above the servers with as few actions as possible. The *Goal* menu has hints, and \
**Undo** takes back a mistake."""


def write_handout(course: Course, folder: Path, only: str | None = None) -> None:
    """Write the handout for all assignments, or only one, into a new folder.

    Raises ConfigError and OSError.
    """
    if folder.exists():
        raise ConfigError(
            f"{folder} already exists; remove it, or name another folder with --output"
        )
    files = [(f"{folder.name}/{name}", contents) for name, contents in _handout_files(course, only)]
    save_together(folder.parent, files)


def _handout_files(course: Course, only: str | None) -> Iterator[tuple[str, bytes]]:
    assignments = course.only(only).assignments
    modules = [Path(module) for module in course.modules]
    for assignment in assignments:
        for name, contents in _assignment_files(assignment, modules).items():
            yield f"{assignment.name}/{name}", contents
    has_project = any(assignment.project for assignment in course.assignments)
    archive, contents = lab_archive(for_project=has_project)
    yield archive, contents
    text = README.format(title=markdown_text(course.title), how_to_start=how_to_start(archive))
    text += "".join(map(_instructions, assignments))
    yield "README.md", text.encode()


def _assignment_files(assignment: Assignment, modules: list[Path]) -> dict[str, bytes]:
    """The contents of an assignment's folder, by file name. `modules` are the teacher's own.

    The lab's notebooks are copied. Those for homework and the teacher's exercises are generated.
    """
    imports = [f"import {module.stem}" for module in modules]
    lab_contents = lab_files()
    copied_names = [f"project/{PARTS[part].notebook}" for part in assignment.project]
    copied_names += [f"project/{starter}" for starter in STARTERS if assignment.project]
    generated_notebooks = {}
    for exercise in (EXERCISES[number] for number in assignment.exercises):
        original = f"exercises/{_notebook_name(exercise)}"
        if original in lab_contents:
            copied_names.append(original)
        else:
            # This raises an error for a faulty criterion now, before any student runs into it.
            recorded_calls(exercise)
            generated_notebooks[_notebook_name(exercise)] = _exercise_cells(exercise, imports)
    if assignment.questions or assignment.challenges:
        generated_notebooks[HOMEWORK] = homework_cells(assignment, imports)
    files = {name: notebook_bytes(_notebook(cells)) for name, cells in generated_notebooks.items()}
    files |= {Path(name).name: lab_contents[name] for name in copied_names}
    if generated_notebooks:
        files |= {module.name: module.read_bytes() for module in modules}
    for part, points in assignment.points.items():
        name = PARTS[part].notebook
        files[name] = _with_points(files[name], part, points)
    for name, contents in files.items():
        if name.endswith(".ipynb") and name not in generated_notebooks:
            files[name] = _without_dead_links(contents, files)
    return files


def _with_points(notebook: bytes, part: str, points: dict[str, int]) -> bytes:
    """Pass the teacher's points to each call that grades this part."""
    call = f'grade_project(load_raft(FILE), "{part}"'
    call_with_points = f"{call}, points={json.dumps(points)}"
    # In the notebook's JSON, the calls are escaped like strings, but have no quotes around them.
    escaped_call = _quoted(call)[1:-1]
    escaped_call_with_points = _quoted(call_with_points)[1:-1]
    return notebook.decode().replace(escaped_call, escaped_call_with_points).encode()


def _without_dead_links(notebook: bytes, names: Container[str]) -> bytes:
    """Remove links to exercises or parts that are not in this assignment."""
    text = rewrite_links(
        notebook.decode(), lambda link: link if link.startswith("../") or link in names else None
    )
    return text.encode()


def _notebook_name(exercise: Exercise) -> str:
    return f"{exercise.number}_{exercise.rule}.ipynb"


def _instructions(assignment: Assignment) -> str:
    lines = [
        f"Solve `{_notebook_name(EXERCISES[number])}`, save it, and hand it in."
        for number in assignment.exercises
    ]
    if assignment.project:
        notebooks = ", ".join(f"`{PARTS[part].notebook}`" for part in assignment.project)
        lines.append(
            f"Work through {notebooks}. Hand in `raft.py` or `raft.go`. If you started that file "
            "in an earlier assignment, copy it over the one in this folder."
        )
    if assignment.questions or assignment.challenges:
        lines.append(f"Work through `{HOMEWORK}`. Hand in {_homework_files(assignment)}.")
    heading = f"\n## {markdown_text(assignment.name)}\n\n"
    return heading + "".join(f"- {line}\n" for line in lines)


def _homework_files(assignment: Assignment) -> str:
    answers = [FILE_NAME] if assignment.questions else []
    return ", ".join(f"`{name}`" for name in (*answers, *map(_run_file, assignment.challenges)))


def _run_file(challenge: str) -> str:
    return f"{slug(challenge)}.parquet"


def homework_cells(assignment: Assignment, imports: Sequence[str]) -> Iterator[dict[str, Any]]:
    """The cells for the questions and challenges. `imports` load the teacher's modules."""
    yield new_cell("markdown", HOMEWORK_START)
    yield new_cell("code", "\n".join([*imports, 'student = "your-id"']))
    if assignment.questions:
        yield new_cell("markdown", PREDICTIONS)
    for question in assignment.questions:
        call = f"predict(\n    {_quoted(question)},\n    student=student,\n)"
        yield new_cell("code", f"from widgets.course import predict\n\n{call}")
    for number, name in enumerate(assignment.challenges, start=1):
        # Each challenge has its own variable, or a cell could save another challenge's run.
        variable = "lab" if number == 1 else f"lab_{number}"
        call = f"{variable} = Challenge({_quoted(name)}, student=student).dock()"
        yield new_cell("markdown", CHALLENGE.format(name=markdown_text(name)))
        yield new_cell("code", f"from widgets.course import Challenge\n\n{call}")
        yield new_cell("markdown", "When the lab says that you have solved it, save the run:")
        yield new_cell("code", f"{variable}.cluster.recording.save({_quoted(_run_file(name))})")
    files = _homework_files(assignment)
    yield new_cell("markdown", f"## Hand in\n\nFrom the folder of this notebook, hand in {files}.")


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _exercise_cells(exercise: Exercise, imports: Sequence[str]) -> Iterator[dict[str, Any]]:
    """The cells for a teacher's own exercise."""
    criteria = "".join(
        f"\n- {markdown_text(criterion.name)} ({markdown_text(criterion.section)})"
        for criterion in exercise.criteria
    )
    section = markdown_text(exercise.section)
    yield new_cell(
        "markdown",
        f"# Exercise {markdown_text(exercise.number)}: {markdown_text(exercise.title)}\n\n"
        f"Write the rule `{exercise.rule}` ({section}). You get points for:\n{criteria}",
    )
    yield new_cell("code", exercise.given.strip())
    yield new_cell("markdown", TRY_IT)
    try_it_code = TRY_IT_CODE.format(number=_quoted(exercise.number), rule=exercise.rule)
    yield new_cell("code", "\n".join([*imports, try_it_code]))
    yield new_cell("markdown", "## Grade it")
    lines = [*imports, "from raftcore.course import grade", ""]
    call = f"report = grade({exercise.rule}={exercise.rule})\nreport"
    yield new_cell("code", "\n".join([*lines, call]))


def _notebook(cells: Iterator[dict[str, Any]]) -> dict[str, Any]:
    kernel = {"display_name": "Python 3 (ipykernel)", "language": "python", "name": "python3"}
    return {
        "cells": [cell | {"id": str(position)} for position, cell in enumerate(cells)],
        "metadata": {"kernelspec": kernel, "language_info": {"name": "python"}},
        "nbformat": 4,
        "nbformat_minor": 5,
    }


def notebook_bytes(notebook: dict[str, Any]) -> bytes:
    """The contents of a notebook's file, in Jupyter's formatting."""
    text = json.dumps(notebook, indent=1, ensure_ascii=False, sort_keys=True)
    return f"{text}\n".encode()
