"""Repeats each walk through a lab on a student's second try (helpers/student.py)."""

from inspect import getsource, isfunction, unwrap
from re import findall
from typing import Any

import pytest
from helpers.student import Student


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if {"Student", "Reader"} & names_used_by(metafunc.function, vars(metafunc.module)):
        tries = [
            pytest.param(False, id="first_try"),
            pytest.param(True, id="second_try", marks=pytest.mark.slow),
        ]
        metafunc.parametrize("_student_try", tries, indirect=True)


@pytest.fixture(autouse=True)
def _student_try(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Student, "is_second_try", getattr(request, "param", False))


def names_used_by(test: Any, module: dict[str, Any]) -> set[str]:
    """The words in a test's code, and in the functions and fixtures of its file that it uses."""
    names: set[str] = set()
    functions = [test]
    while functions:
        new_names = set(findall(r"\w+", getsource(functions.pop()))) - names
        names |= new_names
        for name in new_names & module.keys():
            value = unwrap(module[name])
            if isfunction(value) and value.__module__ == test.__module__:
                functions.append(value)
    return names
