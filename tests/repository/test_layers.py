"""What the import contracts in pyproject.toml cannot say: what consensus may use, and what a bare
import loads.
"""

import ast
import re
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from importlib.util import find_spec
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT

CONSENSUS = sorted((ROOT / "raftcore" / "consensus").rglob("*.py"))


def imported_by(path: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
        if isinstance(node, ast.Import):
            yield from (name.name for name in node.names)
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{path}:{node.lineno}: name the package in full"
            yield node.module or ""


@pytest.mark.parametrize("path", CONSENSUS, ids=lambda path: path.name)
def test_consensus_uses_only_the_vocabulary_the_standard_library_and_msgspec(path):
    support = ("raftcore._support.reprs", "raftcore._support.signatures")
    below = ("raftcore.vocabulary", "raftcore.arguments", "raftcore.errors", *support)
    allowed = ("raftcore.consensus", *below, "msgspec")
    strangers = [
        name
        for name in imported_by(path)
        if name.split(".")[0] not in sys.stdlib_module_names
        and not any(name == package or name.startswith(f"{package}.") for package in allowed)
    ]
    assert strangers == []


TABLES_AND_PLOTS = {"pandas", "pyarrow", "plotly", "numpy"}


@pytest.mark.slow
@pytest.mark.parametrize(
    "package, heavy",
    [
        ("raftcore", {*TABLES_AND_PLOTS, "ipywidgets", "anywidget", "IPython"}),
        ("widgets", TABLES_AND_PLOTS),
    ],
)
def test_an_import_loads_no_tables_and_no_plots(package: str, heavy: set[str]):
    program = f"import sys, {package}; print(sorted({heavy} & set(sys.modules)))"
    said = subprocess.run(
        [sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout
    assert said.strip() == "[]"


def test_a_lab_opens_without_the_course_and_the_tools_for_testing():
    program = (
        "import sys; from raftcore import Cluster; from widgets import Lab\n"
        "Lab(Cluster(), playing=False).close()\n"
        "print(*sys.modules, file=sys.stderr)"
    )
    loaded = subprocess.run(
        [sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=True
    ).stderr.split()
    packages = "course", "fuzz", "bugs", "modelcheck", "conformance", "study", "live", "told_runs"
    assert "widgets.lab" in loaded
    assert (
        loaded_among(loaded, ["widgets.course", *(f"raftcore.{name}" for name in packages)]) == []
    )


def loaded_among(loaded: list[str], modules: list[str]) -> list[str]:
    """Fails for a module that has moved, which could otherwise never be found."""
    assert [module for module in modules if not find_spec(module)] == []
    return [module for module in modules if module in loaded]


def test_each_module_that_a_contract_names_exists():
    """import-linter ignores a forbidden module that does not exist."""
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    contracts = str(settings["tool"]["importlinter"])
    paths = [
        ROOT / name.replace(".", "/")
        for name in re.findall(r"(?:raftcore|widgets)(?:\.\w+)+", contracts)
    ]
    assert [
        path for path in paths if not path.is_dir() and not path.with_suffix(".py").is_file()
    ] == []


def test_each_folder_says_what_belongs_there():
    files = [file for top in ("raftcore", "widgets") for file in (ROOT / top).rglob("__init__.py")]
    trees = {file: ast.parse(file.read_text(encoding="utf-8")) for file in files}
    assert [file for file, tree in trees.items() if not ast.get_docstring(tree)] == []


@pytest.mark.slow
def test_no_test_module_imports_another():
    """What several of them need stands in tests/helpers, or in a helper of tests/browser."""
    borrowed = [
        f"{path.relative_to(ROOT).as_posix()} imports {name}"
        for path in sorted((ROOT / "tests").rglob("*.py"))
        for name in imported_by(path)
        if name.split(".")[-1].startswith("test_")
    ]
    assert borrowed == []


@pytest.mark.parametrize(
    "command, module, needless",
    [
        ("server", "server_process", ["checks", "cluster.api", "explain", "trace"]),
        ("get", "client", ["server", "consensus"]),
    ],
)
@needs_posix("real servers")
def test_live_processes_load_only_what_they_need(command: str, module: str, needless: list[str]):
    """Each server is a process, and so is each command of the client."""
    program = (
        "import sys, raftcore.cli.main\n"
        f"try: raftcore.cli.main.main(['live', '{command}', '--help'])\n"
        f"except SystemExit: import raftcore.live.{module}\n"
        "print(*sys.modules, file=sys.stderr)"
    )
    loaded = subprocess.run(
        [sys.executable, "-c", program], cwd=ROOT, capture_output=True, text=True, check=True
    ).stderr.split()
    assert f"raftcore.live.{module}" in loaded
    assert (
        loaded_among(loaded, [f"raftcore.{name}" for name in (*needless, "fuzz", "course")]) == []
    )


@pytest.mark.slow
def test_pytest_can_collect_the_tests_on_windows():
    """One module that fails to import ends the whole run. tests/live skips itself."""
    for path in (ROOT / "tests").rglob("*.py"):
        imports = re.findall(r"(?m)^from raftcore\.(?:live|cli\.live)\b", path.read_text("utf-8"))
        assert not imports or path.is_relative_to(ROOT / "tests/live"), path
