"""What a Python server gets of the lab is enough to start it."""

import ast

import pytest
from helpers.paths import ROOT

from raftcore.course.project.python_loader import NODE_MODULES


@pytest.mark.parametrize("name", NODE_MODULES)
def test_a_module_of_the_sandbox_imports_only_what_is_there(name: str) -> None:
    source = (ROOT / "raftcore" / f"{name}.py").read_text(encoding="utf-8")
    available = {f"raftcore.{module.replace('/', '.')}" for module in NODE_MODULES}
    for statement in ast.parse(source).body:
        if not isinstance(statement, ast.ImportFrom):
            continue
        module = statement.module or ""
        if module.partition(".")[0] == "raftcore" and module not in available:
            assert {f"{module}.{alias.name}" for alias in statement.names} <= available
