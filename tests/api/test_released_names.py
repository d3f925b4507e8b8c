"""A public name of the latest release still works. If it has changed, it may warn."""

import warnings
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.public_modules import PUBLIC

from raftcore.vocabulary.public import public_members

RELEASED = Path(__file__).with_name("released_names.txt")
"""A line has a public name, and then its members if it is a class."""

RETURNED = (
    "raftcore.cluster.client_api.Client",
    "raftcore.cluster.client_operation.ClientOperation",
    "raftcore.cluster.server_log.LogEntry",
    "raftcore.cluster.server_log.ServerLog",
    "raftcore.cluster.servers.ServerState",
)
"""Classes that users don't import, but get from a cluster."""


def public_names() -> Iterator[str]:
    """The lines of RELEASED for the code as it is now."""
    exported = [f"{module}.{name}" for module in PUBLIC for name in import_module(module).__all__]
    for path in sorted([*exported, *RETURNED]):
        module, _, name = path.rpartition(".")
        value = getattr(import_module(module), name)
        members = own_members(value) if isinstance(value, type) else []
        yield " ".join([path, *members])


def own_members(kind: type) -> list[str]:
    """The public members, without those that come from another project's base class."""
    ours = [base for base in kind.__mro__ if base.__module__.startswith(("raftcore", "widgets"))]
    return [name for name in public_members(kind) if any(name in vars(base) for base in ours)]


def missing_names(line: str) -> list[str]:
    path, *members = line.split()
    module, _, name = path.rpartition(".")
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        if not hasattr(import_module(module), name):
            return [path]
        value = getattr(import_module(module), name)
        return [f"{path}.{member}" for member in members if not hasattr(value, member)]


@needs_posix("raftcore.live")
def test_no_released_name_is_gone() -> None:
    lines = RELEASED.read_text(encoding="utf-8").splitlines()
    assert lines
    assert [name for line in lines for name in missing_names(line)] == []


@pytest.mark.parametrize(
    "line, missing",
    [
        ("raftcore.Clustre", "raftcore.Clustre"),
        ("raftcore.Cluster heal mix", "raftcore.Cluster.mix"),
    ],
)
def test_a_removed_name_would_be_noticed(line: str, missing: str) -> None:
    assert missing_names(line) == [missing]


if __name__ == "__main__":  # a step of each release
    RELEASED.write_text("".join(f"{line}\n" for line in public_names()), encoding="utf-8")
