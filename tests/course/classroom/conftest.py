import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftcore.course import CHALLENGES, EXERCISES, QUESTIONS
from raftcore.course.classroom.teacher.course_file import load_modules


@pytest.fixture(autouse=True)
def _own_folder_and_catalogues(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Commands write into the current folder, and a teacher's module adds to the catalogues."""
    monkeypatch.chdir(tmp_path)
    before = [(registry, set(registry)) for registry in (CHALLENGES, EXERCISES, QUESTIONS)]
    yield
    for catalogue, names in before:
        for name in catalogue.keys() - names:
            del catalogue[name]
    sys.modules.pop("our_tasks", None)
    load_modules.cache_clear()
