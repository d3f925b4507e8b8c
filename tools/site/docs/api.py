"""A Sphinx extension that adapts autodoc to our structs, widgets and re-exported constants.

Autosummary writes the API reference, from pages/api.md and the templates.
"""

import re
import sys
from collections.abc import Iterator
from pkgutil import resolve_name

from ipywidgets import Widget
from msgspec import Struct
from sphinx.application import Sphinx
from sphinx.pycode import ModuleAnalyzer
from sphinx.util.inspect import signature, stringify_signature

import raftcore
from raftcore import consensus
from raftcore.nodes import Node
from widgets import Lab
from widgets.views.base import View

OURS = ("raftcore", "widgets")

NEVER_CONSTRUCTED = (
    "raftcore.Client",
    "raftcore.ClientOperation",
    "raftcore.ClusterState",
    "raftcore.ProgramClient",
    "raftcore.Recording",
    "raftcore.ServerLog",
    "raftcore.ServerState",
    "raftcore.Servers",
    "raftcore.Store",
    "raftcore.conformance.ScenarioResult",
    "raftcore.course.Report",
)
"""Only the lab creates these, so their pages show no constructor."""


def by_topic(module: str, classes: list[str]) -> dict[str, list[str]]:
    """Group a module's classes under headings, by the files that define them."""
    topics: dict[str, list[str]] = {"Classes": [], "Messages": [], "Actions": []}
    for name in classes:
        home = resolve_name(f"{module}:{name}").__module__
        topics[next((it for it in topics if home.endswith(it.lower())), "Classes")].append(name)
    return topics


def class_options(module: str, name: str) -> Iterator[str]:
    """The options of `autoclass` for this class."""
    kind = resolve_name(f"{module}:{name}")
    homes = (it.__name__ for it in (raftcore, consensus) if name in it.__all__)
    if next(homes, module) != module:  # links lead to the first module that exports it
        yield ":no-index:"
    if hasattr(kind, "__all__"):
        yield f":exclude-members: {', '.join(sorted(set(dir(kind)) - set(kind.__all__)))}"
    if {Lab, Node} & set(kind.__mro__[1:]):  # these bases have their own pages
        yield ":show-inheritance:"
    elif not issubclass(kind, View):
        foreign = [base.__name__ for base in kind.__mro__ if not base.__module__.startswith(OURS)]
        yield f":inherited-members: {', '.join(foreign)}"
        if not issubclass(kind, Struct):  # the fields of a struct are in its signature
            yield ":undoc-members:"


def document_constant(
    _app: Sphinx, what: str, name: str, value: object, _options: object, lines: list[str]
) -> None:
    """Find a constant's docstring, which autodoc seeks only in the module that exports it."""
    if what != "data":
        return
    if not (callable(value) and type(value).__module__.startswith(OURS)):
        lines.clear()  # the docstring of its type, such as dict
    name = name.rpartition(".")[2]
    for module_name, module in list(sys.modules.items()):
        if module_name.startswith(OURS) and vars(module).get(name) is value:
            lines[:] = (
                ModuleAnalyzer.for_module(module_name).find_attr_docs().get(("", name), lines)
            )


def mark_untyped(_app: Sphinx, what: str, *event: object) -> None:
    """Napoleon reads "a: b" as the type a, in Returns and for values. Give it an empty type."""
    lines = event[-1]
    assert isinstance(lines, list)
    if what in ("attribute", "data", "property") and lines and lines[0]:
        lines[0] = f": {lines[0]}"
    lines[:] = re.sub(r"(?m)^(Returns|Yields):\n +", r"\g<0>: ", "\n".join(lines)).split("\n")


def link_documents(_app: Sphinx, *event: object) -> None:
    """Turn paths such as docs/use/live.md into links."""
    lines = event[-1]
    assert isinstance(lines, list)
    lines[:] = [re.sub(r"`?\b(docs/[\w/]+)\.md`?", r":doc:`/\1`", line) for line in lines]


def tidy_signature(_app: Sphinx, *event: object) -> tuple[str, object] | None:
    """Sphinx formats a signature only if it is Python, which `<factory>` is not."""
    _, name, value, _, text, returned = event
    if name in NEVER_CONSTRUCTED:
        return "", None
    if not isinstance(text, str):
        return None
    if isinstance(value, type) and issubclass(value, Widget):  # autodoc found traitlets' __new__
        found = signature(value.__init__, bound_method=True)
        text = stringify_signature(found, show_return_annotation=False, unqualified_typehints=True)
    text = re.sub(r"<function (\w+)[^<>]*>", r"\1", text)
    text = re.sub(r"\bConfig\((?:[^()]|\([^()]*\))+\)", "Config(...)", text)
    return re.sub(r"<[^<>]*>", "...", text).replace("~typing.~", ""), returned


def setup(app: Sphinx) -> None:
    app.connect("autodoc-process-docstring", document_constant, priority=400)  # before napoleon
    app.connect("autodoc-process-docstring", mark_untyped, priority=450)
    app.connect("autodoc-process-docstring", link_documents)
    app.connect("autodoc-process-signature", tidy_signature)
