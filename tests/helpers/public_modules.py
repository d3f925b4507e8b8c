"""The modules of the public interface, as docs/develop/packages.md lists them, and their names."""

import inspect
from collections.abc import Iterator
from functools import cached_property
from importlib import import_module
from operator import attrgetter
from typing import Any

OURS = ("raftcore", "widgets")
PACKAGES = (
    "actions",
    "consensus",
    "checks",
    "fuzz",
    "modelcheck",
    "bugs",
    "study",
    "live",
    "course",
    "nodes",
    "conformance",
)
PAPERS = ("raft_paper", "thesis", "refloated", "lease_guard", "partial_connectivity", "etcd")
PUBLIC = (
    "raftcore",
    *(f"raftcore.{name}" for name in PACKAGES),
    *(f"raftcore.study.{name}" for name in PAPERS),
    "widgets",
    "widgets.figures",
    "widgets.course",
)
RETURNED = (
    "raftcore.Client",
    "raftcore.ClientOperation",
    "raftcore.ClusterState",
    "raftcore.Difference",
    "raftcore.LogEntry",
    "raftcore.ProgramClient",
    "raftcore.ServerLog",
    "raftcore.ServerState",
    "raftcore.Servers",
)
"""Classes that users get and may name in a type hint, but never construct."""


def resolve(path: str) -> Any:
    """The object with this path. Raises AttributeError if there is none."""
    module = max((name for name in PUBLIC if path.startswith(f"{name}.")), key=len)
    return attrgetter(path.removeprefix(f"{module}."))(import_module(module))


def public_values() -> dict[str, Any]:
    """What the public modules export, by path."""
    exported = [f"{module}.{name}" for module in PUBLIC for name in import_module(module).__all__]
    return {path: resolve(path) for path in sorted(exported)}


def public_definitions() -> dict[str, Any]:
    """The public classes, functions, methods and getters that this project defines, by path."""
    return {
        name: definition
        for path, value in public_values().items()
        for name, definition in _definitions(path, value)
    }


def _definitions(name: str, value: Any) -> Iterator[tuple[str, Any]]:
    """The object and its public members, if this project defines them."""
    if isinstance(value, property | cached_property):
        value = value.fget if isinstance(value, property) else value.func
    value = getattr(value, "__func__", value)
    if inspect.ismodule(value):
        for key, member in vars(value).items():
            if not key.startswith("_") and getattr(member, "__module__", "") == value.__name__:
                yield from _definitions(f"{name}.{key}", member)
    elif callable(value) and str(getattr(value, "__module__", "")).startswith(OURS):
        yield name, value
        for key, member in inspect.getmembers_static(value) if inspect.isclass(value) else ():
            if key == "__init__" or not key.startswith("_"):
                yield from _definitions(f"{name}.{key}", member)
