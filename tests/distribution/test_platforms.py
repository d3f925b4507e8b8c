"""Nothing depends on Linux's C library, encoding, file system or commands."""

import ast
import math
import re
import statistics
from pathlib import Path

import pytest
from helpers.classes import write_files
from helpers.paths import ROOT
from helpers.product_code import called_name, files_with

from raftcore import Cluster
from raftcore.cli.main import main
from raftcore.course.classroom.teacher.lab_archive import how_to_start
from raftcore.study import networks

INEXACT = re.compile(r"(log|exp)(2|10|1p|m1)?|pow|a?(sin|cos|tan)h?|erfc?|\w+variate|gauss|\w*cdf")


def is_inexact(node: ast.AST) -> bool:
    """Whether this may call a function whose last bit IEEE 754 leaves to the C library."""
    match node:
        case ast.BinOp(op=ast.Pow(), left=base):
            return not (isinstance(base, ast.Constant) and isinstance(base.value, int))
        case ast.Call(func=ast.Attribute(attr="log", value=owner)):
            return ast.unparse(owner) in ("math", "np")
    return bool(INEXACT.fullmatch(called_name(node)))


def test_no_inexact_function_reaches_a_trace():
    assert files_with(is_inexact, "raftcore") == {
        "raftcore/cluster/engine/simulation.py",  # a power of an integer
        "raftcore/course/grading/recorded_calls.py",  # powers of 1.5, which are exact
        "raftcore/study/networks.py",  # rounded to a few digits
        "raftcore/study/thesis.py",  # a formula to compare with
        "raftcore/vocabulary/connection.py",  # for explanations
    }


def use_another_c_library(monkeypatch: pytest.MonkeyPatch) -> None:
    def one_bit_off(function):
        return lambda *arguments: math.nextafter(function(*arguments), 0)

    monkeypatch.setattr("random._log", one_bit_off(math.log))
    for owner, name in ((math, "log"), (networks, "exp"), (statistics.NormalDist, "inv_cdf")):
        monkeypatch.setattr(owner, name, one_bit_off(getattr(owner, name)))


def test_a_link_to_a_workload_opens_with_another_c_library(monkeypatch):
    cluster = Cluster(size=3, seed=297)
    cluster.start_workload(rate=40)
    cluster.run_for(1_000)
    url = cluster.to_url("https://example.org/lab/")
    use_another_c_library(monkeypatch)
    assert Cluster.from_url(url).trace.to_bytes() == cluster.trace.to_bytes()


@pytest.mark.parametrize("distribution", [networks.normal, networks.lognormal])
def test_delays_are_the_same_with_another_c_library(distribution, monkeypatch):
    points = [(middle, spread) for middle in (0.01, 1, 5, 200) for spread in (1e-20, 0.1, 1, 3)]
    here = [distribution(*point) for point in points]
    use_another_c_library(monkeypatch)
    assert [distribution(*point) for point in points] == here


def uses_the_default_encoding(node: ast.AST) -> bool:
    if not isinstance(node, ast.Call):
        return False
    keywords = {keyword.arg for keyword in node.keywords}
    if "encoding" in keywords:
        return False
    match called_name(node):
        case "read_text":
            return not node.args
        case "write_text":
            return len(node.args) == 1
        case "run" | "Popen" | "check_output":
            return "text" in keywords
        case "open" | "fdopen":
            modes = {ast.unparse(argument) for argument in node.args}
            return bool(modes & {"'r'", "'w'", "'a'"})
    return False


def test_text_is_read_and_written_with_a_named_encoding():
    assert not files_with(uses_the_default_encoding, "raftcore", "widgets")


def has_text_outside_cp1252(node: ast.AST) -> bool:
    if isinstance(node, ast.Expr):  # a docstring
        return False
    constants = (child for child in ast.iter_child_nodes(node) if isinstance(child, ast.Constant))
    characters = set("".join(str(constant.value) for constant in constants))
    return any(char.isprintable() and not char.encode("cp1252", "ignore") for char in characters)


def test_our_text_can_be_printed_to_a_pipe_on_windows():
    """Only widgets show the labels with arrows. `tests/wording` checks the sentences that print."""
    labels = {f"raftcore/texts/{name}.py" for name in ("commands", "events", "messages")}
    assert files_with(has_text_outside_cp1252, "raftcore") == labels


def test_the_readme_and_the_handout_have_the_commands_for_windows(tmp_path: Path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write_files(tmp_path, {"course.toml": '[[assignments]]\nname = "one"\nexercises = ["01"]'})
    assert main(["handout", "course.toml"]) == 0
    guide = (ROOT / "docs/use/troubleshooting.md").read_text("utf-8")
    blocks = re.findall(r"    (?:py -m venv|uv tool run).*\n(?:    .*\n)*", guide)
    assert len(blocks) == 2
    for readme in (ROOT / "README.md", Path("handout/README.md")):
        assert all(block in readme.read_text("utf-8") for block in blocks)


NOT_IN_POWERSHELL = re.compile(
    r"&&|\bdo$|^(source|export|\.) |^\w+=|^(mkdir|rm) -|^mkdir [^ ,]+ |\*\.|\\activate|^sudo"
)


def test_a_command_that_powershell_lacks_comes_with_its_system_or_with_another_version():
    pages = [
        page
        for part in ("use", "teach", "your_raft")
        for page in (ROOT / "docs" / part).rglob("*.md")
    ]
    checked_count = 0
    for page in pages:
        text = re.sub(r"(?s)```(?!sh\n)\w+\n.*?```", "", page.read_text("utf-8"))
        introduction, *sections = text.split("\n## ")
        for section in sections:
            lines = re.findall(r"(?m)^    +(\S.*)", section)
            lines += "".join(re.findall(r"(?s)```sh\n(.*?)```", section)).splitlines()
            if commands := list(filter(NOT_IN_POWERSHELL.search, lines)):
                checked_count += 1
                is_explained = re.search("Debian|In PowerShell", section) or "WSL" in introduction
                assert is_explained, (page, commands)
    assert checked_count


def test_on_windows_the_grader_names_both_ways_to_grade_code(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("platform.system", lambda: "Windows")
    course = 'students = [{id = "ada"}]\n[[assignments]]\nname = "one"\nexercises = ["01"]'
    write_files(tmp_path, {"course.toml": course, "class/ada/a.py": ""})
    assert main(["grade", "class", "--course", "course.toml"]) == 2
    assert re.search("WSL.*--no-isolation", capsys.readouterr().err)


@pytest.mark.parametrize("name", ["one", "One"])
def test_an_assignments_folder_is_found_in_any_case(name, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    course = (
        'students = [{id = "ada"}]\n[[assignments]]\nname = "one"\nchallenges = ["Two leaders"]'
    )
    write_files(tmp_path, {"course.toml": course, f"class/{name}/ada/note.txt": ""})
    assert main(["grade", "class", "--course", "course.toml", "--cores", "1"]) == 0
    assert "ada" in capsys.readouterr().out


def test_a_handout_with_a_wheel_has_the_commands_for_each_system():
    folders = re.findall(r"raft-env.(\w+).* pip install .*lab\.whl", how_to_start("lab.whl"))
    assert folders == ["bin", "Scripts"]
