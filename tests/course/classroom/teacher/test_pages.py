"""The templates go wherever the lab goes, and only rendering them needs Jinja."""

import subprocess
import sys
from io import BytesIO
from zipfile import ZipFile

from raftcore.course.classroom.teacher.lab_archive import lab_archive
from raftcore.course.classroom.teacher.pages import TEMPLATES


def test_the_lab_in_a_handout_has_all_templates() -> None:
    _, contents = lab_archive(for_project=True)
    with ZipFile(BytesIO(contents)) as archive:
        names = {name.partition("/classroom/teacher/templates/")[2] for name in archive.namelist()}
    assert names - {""} == {template.name for template in TEMPLATES.iterdir()}


def test_autograders_and_sandboxes_import_their_code_without_jinja() -> None:
    modules = (
        "raftcore.cli.classroom",
        "raftcore.course.classroom.teacher.pages",
        "raftcore.course.submissions.exercise_worker",
        "raftcore.course.submissions.project_runner",
    )
    code = f"import sys; sys.modules['jinja2'] = None; import {', '.join(modules)}"
    subprocess.run([sys.executable, "-c", code], check=True)
