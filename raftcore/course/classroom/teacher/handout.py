"""Writes the students' handout: a folder for each assignment, without roster, seed or tests."""

import json
from collections.abc import Container, Iterator, Sequence
from pathlib import Path
from typing import Any

from raftcore._support.atomic_files import save_together
from raftcore._support.lab_files import lab_files, rewrite_links
from raftcore._support.portable_paths import portable_name
from raftcore.course.classroom.common.assignment import Assignment
from raftcore.course.classroom.common.needed_files import notebook_name
from raftcore.course.classroom.teacher.assignment_notebooks import new_cell
from raftcore.course.classroom.teacher.course_file import Course
from raftcore.course.classroom.teacher.lab_archive import how_to_start, lab_archive
from raftcore.course.classroom.teacher.markdown_text import markdown_text
from raftcore.course.classroom.teacher.released_files import notebook_bytes, without_outputs
from raftcore.course.classroom.teacher.task_trial import try_own_tasks
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.exercises import BUILT_IN, EXERCISES
from raftcore.course.project import PARTS
from raftcore.errors import ConfigError

STARTERS = ("raft.py", "raft.go", "protocol.go")
HOMEWORK = "homework.ipynb"

README = """# {title}

## Get the lab

**On a JupyterHub of your course**, the lab is installed. Run `!raft-lab labs labs` in a notebook's
cell, which copies the labs into the folder `labs`.

**On your own computer**, you need Python 3.15 or 3.14, and the Raft lab.
{how_to_start}
The lab tells you which folder your labs are in.

## Do an assignment

Move the assignment's folder into the folder of your labs, so that its links to them work. Then open
its `homework.ipynb` in JupyterLab. The last cell there makes the ZIP file that you hand in.
"""

HOMEWORK_START = """# Homework

Write your id in the next cell, in place of `your-id`, exactly as your teacher has it on the list \
of the class. On a JupyterHub, that is often your user name. Then run the cell with \
**Shift + Enter**.

This notebook needs the installed lab, which saves the files that you hand in."""

GROUP_ID = "\n\nIf you work in a group, write the group's name instead of your id."
OWN_SITUATIONS = (
    "\n\nYour id determines the situations below. Work done with another id gets no points."
)

HAND_IN = """## Hand in

Save your other notebooks and files, and run the next cell. It packs your work into `{name}.zip`, \
in the folder of this notebook, and prints a receipt. Read the receipt: whatever is in \
capitals may cost you points.

The cell sends nothing. Upload the ZIP file, or if your course uses nbgrader, run \
`!nbgrader submit {name}` in a new cell. To get the ZIP file from a JupyterHub, right-click it in \
the file browser (*File Browser* in the menu *View*), and choose *Download*."""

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

Reach the goal above the servers with as few actions as possible. **Play** lets time pass, and \
is not an action. The *Goal* menu has hints, and **Undo** takes back a mistake. \
Your best solution is saved automatically."""


def write_handout(course: Course, folder: Path, only: str | None = None) -> list[str]:
    """Write the handout for all assignments, or only one, into a new folder.

    Returns notes about the teacher's own tasks. Raises ConfigError and OSError.
    """
    if folder.exists():
        raise ConfigError(
            f"{folder} already exists; remove it, or name another folder with --output"
        )
    assignments = course.only(only).assignments
    notes = [note for assignment in assignments for note in try_own_tasks(course, assignment)]
    files = [(f"{folder.name}/{name}", contents) for name, contents in _handout_files(course, only)]
    save_together(folder.parent, files)
    return notes


def _handout_files(course: Course, only: str | None) -> Iterator[tuple[str, bytes]]:
    # This comes first, since it refuses notebooks and starters that the teacher has edited.
    has_project = any(assignment.project for assignment in course.assignments)
    archive, contents = lab_archive(for_project=has_project)
    yield archive, contents
    assignments = course.only(only).assignments
    modules = [Path(module) for module in course.modules]
    for assignment in assignments:
        for name, contents in _assignment_files(assignment, modules).items():
            yield f"{portable_name(assignment.name)}/{name}", contents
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
        if exercise in BUILT_IN:
            copied_names.append(f"exercises/{notebook_name(exercise)}")
        else:
            generated_notebooks[notebook_name(exercise)] = _exercise_cells(exercise, imports)
    needs_modules = bool(generated_notebooks or assignment.questions or assignment.challenges)
    generated_notebooks[HOMEWORK] = homework_cells(assignment, imports if needs_modules else [])
    files = {name: notebook_bytes(_notebook(cells)) for name, cells in generated_notebooks.items()}
    files |= {Path(name).name: lab_contents[name] for name in copied_names}
    if needs_modules:
        files |= {module.name: module.read_bytes() for module in modules}
    for part, points in assignment.points.items():
        name = PARTS[part].notebook
        files[name] = _with_points(files[name], part, points)
    for name, contents in files.items():
        if name.endswith(".ipynb") and name not in generated_notebooks:
            files[name] = _without_dead_links(without_outputs(contents), files)
    return files


def _with_points(notebook: bytes, part: str, points: dict[str, int]) -> bytes:
    """Pass the teacher's points to each call that grades this part, and say so in the text."""
    call = f'grade_project(load_raft(FILE), "{part}"'
    call_with_points = f"{call}, points={json.dumps(points)}"
    # In the notebook's JSON, the calls are escaped like strings, but have no quotes around them.
    escaped_call = _quoted(call)[1:-1]
    escaped_call_with_points = _quoted(call_with_points)[1:-1]
    text = notebook.decode().replace(escaped_call, escaped_call_with_points)
    exception = "Unless `points=` in the cell below says otherwise, each scenario is worth"
    return text.replace("Each scenario is worth", exception).encode()


def _without_dead_links(notebook: bytes, names: Container[str]) -> bytes:
    """Remove links to exercises or parts that are not in this assignment."""
    text = rewrite_links(
        notebook.decode(), lambda link: link if link.startswith("../") or link in names else None
    )
    return text.encode()


def _instructions(assignment: Assignment) -> str:
    lines = list(_code_instructions(assignment))
    zip_name = f"{portable_name(assignment.name)}.zip"
    if assignment.questions or assignment.challenges:
        lines.append(f"- Work through `{HOMEWORK}`.")
    lines.append(f"- Run the cells of `{HOMEWORK}`, and hand in `{zip_name}`.")
    return f"\n### {markdown_text(assignment.name)}\n\n" + "".join(f"{line}\n" for line in lines)


def _code_instructions(assignment: Assignment) -> Iterator[str]:
    """A list item for each exercise, and one for the project."""
    for number in assignment.exercises:
        yield f"- Solve `{notebook_name(EXERCISES[number])}`, and save it."
    if assignment.project:
        notebooks = ", ".join(f"`{PARTS[part].notebook}`" for part in assignment.project)
        yield (
            f"- Work through {notebooks}, and save `raft.py` or `raft.go`. If you started that "
            "file in an earlier assignment, copy it over the one in this folder."
        )


def homework_cells(assignment: Assignment, imports: Sequence[str]) -> Iterator[dict[str, Any]]:
    """The cells of the notebook that each assignment has. `imports` load the teacher's modules."""
    start = HOMEWORK_START
    if assignment.groups:
        start += GROUP_ID
    if assignment.questions or assignment.challenges:
        start += OWN_SITUATIONS
    yield new_cell("markdown", start)
    yield new_cell("code", "\n".join([*imports, 'student = "your-id"']))
    if assignment.questions:
        yield new_cell("markdown", PREDICTIONS)
    for question in assignment.questions:
        call = f"predict(\n    {_quoted(question)},\n    student=student,\n)"
        yield new_cell("code", f"from widgets.course import predict\n\n{call}")
    for number, name in enumerate(assignment.challenges, start=1):
        variable = "lab" if number == 1 else f"lab_{number}"
        call = f"{variable} = Challenge({_quoted(name)}, student=student).dock()"
        yield new_cell("markdown", CHALLENGE.format(name=markdown_text(name)))
        yield new_cell("code", f"from widgets.course import Challenge\n\n{call}")
    # On a hub, students get only the assignment's folder, without the README.
    if code_instructions := list(_code_instructions(assignment)):
        yield new_cell("markdown", "\n".join(["## Code", "", *code_instructions]))
    yield new_cell("markdown", HAND_IN.format(name=portable_name(assignment.name)))
    yield new_cell("code", _hand_in_code(assignment))


def _hand_in_code(assignment: Assignment) -> str:
    # The lists come before the call, since a question indented twice is too wide beside a lab.
    lines = ["from raftcore.course import hand_in", ""]
    arguments = [_quoted(assignment.name), "student=student"]
    for kind in ("exercises", "project", "questions", "challenges"):
        if names := getattr(assignment, kind):
            lines += [f"{kind} = [", *(f"    {_quoted(name)}," for name in names), "]"]
            arguments.append(f"{kind}={kind}")
    lines += ["hand_in(", *(f"    {argument}," for argument in arguments), ")"]
    return "\n".join(lines)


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
