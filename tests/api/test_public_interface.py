"""Notebooks, documents and the starters of exercises import only the public interface, and they
use or name all of it.
"""

import ast
import inspect
import json
import re
from collections import defaultdict
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any, get_args, get_origin

import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT
from helpers.public_modules import (
    OURS,
    PUBLIC,
    RETURNED,
    public_definitions,
    public_values,
    resolve,
)

from raftcore._support.lab_files import LABS
from raftcore.arguments.public import public_members

IMPORT = re.compile(r"\bfrom ((?:raftcore|widgets)[\w.]*) import (?:\(([^)]*)\)|([\w, ]+))")
PLAIN_IMPORT = re.compile(r"^\s*import ((?:raftcore|widgets)[\w.]*)", re.MULTILINE)
MARKDOWN_CODE = re.compile(r"```.*?```|`[^`]+`", re.DOTALL)
FILES = [
    *(ROOT / name for name in ("README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md")),
    *(path for path in ROOT.glob("docs/**/*.md") if path.parent.name != ".ipynb_checkpoints"),
    *LABS.glob("**/*.ipynb"),
]
PACKAGES = [
    pytest.param(name, marks=[needs_posix(name)] if name == "raftcore.live" else [])
    for name in PUBLIC
]


def text_of(path: Path) -> str:
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".md":
        return text
    return "\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])


def private_imports(text: str) -> list[str]:
    found = [module for module in PLAIN_IMPORT.findall(text) if module not in PUBLIC]
    for module, several_lines, one_line in IMPORT.findall(text):
        for name in re.findall(r"(?:^|,)\s*(\w+)", several_lines or one_line):
            is_public = module in PUBLIC and name in import_module(module).__all__
            if not is_public and f"{module}.{name}" not in PUBLIC:
                found.append(f"{module}.{name}")
    return found


@needs_posix("raftcore.live")
def test_notebooks_and_documents_import_nothing_deeper():
    found = {path.name: private_imports(text_of(path)) for path in FILES}
    assert {name: imports for name, imports in found.items() if imports} == {}


def test_a_deeper_import_would_be_noticed():
    text = (
        "from raftcore.consensus.log import Log\nfrom raftcore import (\n    Cluster,\n    trace)"
    )
    assert private_imports(text) == ["raftcore.consensus.log.Log", "raftcore.trace"]


@needs_posix("raftcore.live")
def test_no_public_name_means_two_classes():
    classes = defaultdict(set)
    for module in map(import_module, PUBLIC):
        for name in module.__all__:
            if isinstance(value := getattr(module, name), type):
                classes[name].add(value)
    assert {name: found for name, found in classes.items() if len(found) > 1} == {}


@pytest.mark.parametrize("package", PACKAGES)
def test_each_public_name_exists(package: str):
    module = import_module(package)
    assert [name for name in module.__all__ if not hasattr(module, name)] == []


def words_in_code(path: Path) -> set[str]:
    """The names in a file's code: in Markdown, those in code blocks and backticks."""
    if path.suffix == ".ipynb":
        cells = json.loads(path.read_text(encoding="utf-8"))["cells"]
        parts = [("".join(cell["source"]), cell["cell_type"] == "code") for cell in cells]
    else:
        parts = [(path.read_text(encoding="utf-8"), path.suffix == ".py")]
    code = (text if is_code else " ".join(MARKDOWN_CODE.findall(text)) for text, is_code in parts)
    return set(re.findall(r"\w+", " ".join(code)))


@needs_posix("raftcore.live")
def test_each_public_name_is_used_in_a_lab_or_named_in_a_guide():
    files = [
        ROOT / "README.md",
        *ROOT.glob("docs/**/*.md"),
        *ROOT.glob("docs/teach/example/*.py"),
        *LABS.glob("**/*.ipynb"),
    ]
    known = set().union(*map(words_in_code, files))
    public = [(module, name) for module in PUBLIC for name in import_module(module).__all__]
    assert [f"{module}.{name}" for module, name in public if name not in known] == []


def our_errors() -> set[str]:
    """The names of the exception classes in all of our modules."""
    classes = [
        node
        for package in OURS
        for path in (ROOT / package).rglob("*.py")
        for node in ast.parse(path.read_text(encoding="utf-8")).body
        if isinstance(node, ast.ClassDef)
    ]
    bases = defaultdict(list)
    for node in classes:  # two classes may have the same name
        bases[node.name].extend(map(ast.unparse, node.bases))

    def is_error(name: str) -> bool:
        if name not in bases:  # another project's class
            return name.endswith(("Error", "Exception", "Warning"))
        return any(is_error(base) for base in bases[name] if base != name)

    return set(filter(is_error, bases))


@needs_posix("raftcore.live")
def test_each_error_that_users_read_about_can_be_imported():
    texts = {str(path.relative_to(ROOT)): text_of(path) for path in FILES}
    texts |= {name: import_module(name).__doc__ or "" for name in PUBLIC}
    texts |= {name: inspect.getdoc(value) or "" for name, value in public_definitions().items()}
    errors = our_errors()
    assert {"Refused", "ServerNotFound", "Endless"} <= errors

    private = errors - {path.rpartition(".")[2] for path in public_values()}
    private.discard("Endless")  # the documents use it as an ordinary word
    found = {place: private.intersection(re.findall(r"\w+", text)) for place, text in texts.items()}
    assert {place: names for place, names in found.items() if names} == {}


def routines(value: Any) -> Iterator[Any]:
    """The function itself, or the public functions and methods of a module or class."""
    if inspect.isfunction(value):
        yield value
    elif inspect.isclass(value) or inspect.ismodule(value):
        for name, member in inspect.getmembers_static(value):
            is_public = name == "__init__" or not name.startswith("_")
            home = value.__name__ if inspect.ismodule(value) else OURS
            if is_public and str(getattr(member, "__module__", "")).startswith(home):
                yield from routines(getattr(member, "__func__", member))


def is_positional_flag(parameter: inspect.Parameter) -> bool:
    """Whether it is an optional boolean that can be passed without its name."""
    is_boolean = isinstance(parameter.default, bool) or parameter.annotation == bool | None
    return is_boolean and parameter.kind is not parameter.KEYWORD_ONLY


@pytest.mark.parametrize("package", PACKAGES)
def test_flags_are_keyword_only(package: str):
    module = import_module(package)
    found = {
        f"{routine.__qualname__}({parameter.name})"
        for name in module.__all__
        for routine in routines(getattr(module, name))
        for parameter in inspect.signature(routine).parameters.values()
        if is_positional_flag(parameter)
    }
    assert found <= {"LocalProcesses.shutdown(wait)"}  # the signature of concurrent.futures


def returned_classes(annotation: object) -> set[str]:
    """The names of our classes in an annotation, also inside a union or a container."""
    if get_origin(annotation):
        return set().union(*map(returned_classes, get_args(annotation)))
    if isinstance(annotation, type) and annotation.__module__.startswith(OURS):
        return {annotation.__name__}
    if isinstance(annotation, str):
        return set(re.findall(r"\b[A-Z]\w+", annotation))
    return set()


@needs_posix("raftcore.live")
def test_the_classes_that_the_core_returns_can_be_imported():
    owners = (*RETURNED, "raftcore.Cluster", "raftcore.Recording", "raftcore.diff", "widgets.Lab")
    returned = set()
    for path, definition in public_definitions().items():
        owner, _, name = path.rpartition(".")
        if path in owners or (owner in owners and name in public_members(resolve(owner))):
            returned |= returned_classes(inspect.get_annotations(definition).get("return"))

    public = {path.rpartition(".")[2] for path in public_values()}
    lower_level = {"ClusterView", "Trace", "ForkPoint", "Totals", "Run", "StaticPicture"}
    not_our_classes = {"DataFrame", "Index", "MaybeNone"}
    assert {"Client", "Difference", "ServerLog"} <= returned
    assert returned - public - lower_level - not_our_classes == set()
