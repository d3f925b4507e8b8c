"""The API reference: a page for each module that ARCHITECTURE.md calls public."""

import inspect
import re
import sys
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


def write(sources: Path) -> None:
    (sources / "api").mkdir()
    for module in public_modules():
        (sources / "api" / f"{module}.rst").write_text(_page(module), encoding="utf-8")


def public_modules() -> list[str]:
    text = (ROOT / "ARCHITECTURE.md").read_text(encoding="utf-8")
    section = text.partition("## Public interface")[2].partition("\n## ")[0]
    return re.findall(r"`([\w.]+)`", " ".join(re.findall(r"(?m)^\| (.*?) \|", section)))


def _page(name: str) -> str:
    module = import_module(name)
    groups: dict[str, list[str]] = {
        title: [] for title in ("Classes", "Functions", "Values", "Errors", "Modules")
    }
    for member in sorted(module.__all__):
        title, entry = _entry(name, member, getattr(module, member))
        groups[title].append(entry)
    parts = [f"{name}\n{'=' * len(name)}", f".. automodule:: {name}"]
    for title, entries in groups.items():
        if entries:
            parts += [f"{title}\n{'-' * len(title)}", *entries]
    return "\n\n".join(parts) + "\n"


def _entry(module: str, name: str, value: object) -> tuple[str, str]:
    """The title of its group, and its directive."""
    if inspect.ismodule(value):
        heading = f"{name}\n{'~' * len(name)}"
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
