"""The API reference: the modules that ARCHITECTURE.md calls public."""

import inspect
import re
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from textwrap import indent

from ipywidgets import Widget
from msgspec import Struct
from sphinx.pycode import ModuleAnalyzer
from sphinx.util.inspect import signature, stringify_signature

from tools.site.docs.docstrings import as_rst
from tools.site.paths import ROOT
from widgets.views.base import View

OURS = ("raftcore", "widgets")


FIRST = ("raftcore.Cluster", "widgets.Lab")
"""The pages with which the reference begins."""

PARTS = {
    "raftcore": {
        "Cluster": "Cluster",
        "Config": "Config|BASIC|FIGURE_2",
        "Server": "Server|Role",
        "Rules": "Rules|Rulebook",
        "Recording": "Recording|Scenario|diff",
        "Commands": r".*\.commands",
        "Messages": r".*messages|Reason",
        "Actions": r".*\.actions",
        "Errors": r".*\.errors",
    },
    "raftcore.consensus": {
        "NodeState": "NodeState",
        "RaftNode": "RaftNode|Ready",
        "Elections": "election|pre_vote|stickiness|transfer",
        "Replication": "replication|reads|await_round",
        "Snapshots": "snapshots|install_snapshot|Snapshot.*",
        "Membership": "membership",
    },
    "raftcore.course": {
        "Challenges": r"CHALLENGES|.*\.challenges\..*",
        "Predictions": r"QUESTIONS|Answer|.*\.predictions\..*",
        "Grading": r"EXERCISES|.*\.(grading|classroom|project)\..*",
    },
    "raftcore.study": {
        "Measures": r".*\.measures",
        "Networks": r".*_NETWORK|.*\.networks",
        "Experiments": r"[A-Z_\d]+|.*\.(?!campaign|parameters|workload|executor)\w+",
    },
    "widgets": {"Lab": "Lab", "Views": r"Timeline|.*Plot|widgets\.views\..*"},
}
"""The pages into which a long module is split, by title.

A name goes to the first page whose pattern matches it or the module that defines it. Other names
stay on the module's page.
"""


def write(sources: Path) -> None:
    (sources / "api").mkdir()
    for module in public_modules():
        for name, text in _pages(module):
            (sources / "api" / f"{name}.rst").write_text(text, encoding="utf-8")
    with (sources / "api.md").open("a", encoding="utf-8") as index:
        pages = "\n".join(f"api/{name}" for name in (*FIRST, *public_modules()))
        index.write(f"\n```{{toctree}}\n:maxdepth: 2\n:titlesonly:\n\n{pages}\n```\n")


def public_modules() -> list[str]:
    text = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8")
    section = text.partition("## Public interface")[2].partition("\n## ")[0]
    return re.findall(r"`([\w.]+)`", " ".join(re.findall(r"(?m)^\| (.*?) \|", section)))


def _pages(module: str) -> Iterator[tuple[str, str]]:
    """The name and text of the module's page, and of its parts."""
    imported = import_module(module)
    left = {name: getattr(imported, name) for name in sorted(imported.__all__)}
    head = [_heading(module, "="), f".. automodule:: {module}"]
    listed = []
    for title, pattern in PARTS.get(module, {}).items():
        members = {
            name: left.pop(name)
            for name, value in list(left.items())
            if any(re.fullmatch(pattern, it) for it in (name, getattr(value, "__module__", "")))
        }
        assert members, f"no name of {module} belongs on the page {title}"
        page = f"{module}.{title}"
        start = [_heading(title, "="), f".. currentmodule:: {module}", f"From :py:mod:`{module}`."]
        yield page, _page(start, module, members)
        if page in FIRST:
            head.append(f"Begin with :doc:`{page}`.")
        else:
            listed.append(page)
    if listed:
        head.append(".. toctree::\n   :titlesonly:\n\n" + indent("\n".join(listed), "   "))
    yield module, _page(head, module, left)


def _page(head: list[str], module: str, members: dict[str, object]) -> str:
    groups: dict[str, list[str]] = {
        title: [] for title in ("Classes", "Functions", "Values", "Errors", "Modules")
    }
    for name, value in members.items():
        title, entry = _entry(module, name, value)
        groups[title].append(entry)
    filled = {title: entries for title, entries in groups.items() if entries}
    parts = list(head)
    for title, entries in filled.items():
        parts += [_heading(title, "-"), *entries] if len(filled) > 1 else entries
    return "\n\n".join(parts) + "\n"


def _heading(title: str, line: str) -> str:
    return f"{title}\n{line * len(title)}"


def _entry(module: str, name: str, value: object) -> tuple[str, str]:
    """The title of its group, and its directive."""
    if inspect.ismodule(value):
        heading = _heading(name, "~")
        return "Modules", f"{heading}\n\n.. automodule:: {value.__name__}\n   :members:"
    if inspect.isfunction(value):
        return "Functions", f".. autofunction:: {name}"
    if not inspect.isclass(value):
        return "Values", f".. py:data:: {name}\n\n{indent(as_rst(_about(name, value)), '   ')}"
    if issubclass(value, BaseException):
        return "Errors", f".. autoexception:: {name}\n   :show-inheritance:"
    first = next(other for other in public_modules() if _exports(other, name, value))
    if first != module:
        return "Classes", f"``{name}`` is :py:class:`{first}.{name}`."
    directive = f".. autoclass:: {name}{_signature(value) if issubclass(value, Widget) else ''}"
    return "Classes", "\n   ".join([directive, ":members:", *_options(value)])


def _exports(module: str, name: str, value: object) -> bool:
    imported = import_module(module)
    return name in imported.__all__ and getattr(imported, name) is value


def _signature(widget: type[Widget]) -> str:
    """That of `__init__`. Autodoc would show the `*args` of the `__new__` of traitlets."""
    found = signature(widget.__init__, bound_method=True)
    return stringify_signature(found, show_return_annotation=False, unqualified_typehints=True)


def _options(kind: type) -> list[str]:
    """Which members of a class are shown."""
    if issubclass(kind, View):  # most of its members serve the player and the browser
        return [f":exclude-members: {', '.join([*dir(View), *kind.class_trait_names()])}"]
    foreign = [base.__name__ for base in kind.__mro__ if not base.__module__.startswith(OURS)]
    inherited = f":inherited-members: {', '.join(foreign)}"
    # the fields of a struct are in its signature
    return [inherited] if issubclass(kind, Struct) else [inherited, ":undoc-members:"]


def _about(name: str, value: object) -> str:
    """The docstring below a constant, which autodoc seeks only in the module that exports it."""
    for module_name, module in list(sys.modules.items()):
        if module_name.startswith(OURS) and vars(module).get(name) is value:
            docstrings = ModuleAnalyzer.for_module(module_name).find_attr_docs()
            if ("", name) in docstrings:
                return "\n".join(docstrings["", name])
    is_our_function = callable(value) and type(value).__module__.startswith(OURS)
    return (is_our_function and inspect.getdoc(value)) or ""
