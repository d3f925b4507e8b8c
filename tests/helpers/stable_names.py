"""What is stable, as docs/use/reference/stability.md lists it."""

import inspect
import re
import warnings
from enum import Enum
from functools import cache
from inspect import Signature
from typing import Any

from helpers.paths import ROOT
from helpers.public_modules import OURS, RETURNED, resolve
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import Session
from raftcore.vocabulary.public import public_members

PAGE = ROOT / "docs/use/reference/stability.md"

RULE_OBJECTS = {
    "me.log": Log,
    "me.configuration": Configuration,
    "me.progress[follower]": Progress,
    "me.leader_state": LeaderState,
    "session": Session,
}
"""The classes that rules use but never import, under the names that the page has for them."""

NEVER_CONSTRUCTED = (
    "raftcore.Recording",
    "raftcore.Store",
    "raftcore.checks.Violation",
    "raftcore.consensus.NodeState",
    "raftcore.course.Report",
)
"""Like the RETURNED classes, these have constructors that only the lab calls."""

STABLE_COMMANDS = ("open", "labs", "handout", "grade", "assignment")


def table(heading: str) -> dict[str, list[str]]:
    """Map the name in each row's first column to the names in its second."""
    section = PAGE.read_text(encoding="utf-8").partition(f"## {heading}\n")[2].partition("\n## ")[0]
    rows: dict[str, list[str]] = {}
    for owner, cell in re.findall(r"(?m)^\| `(.+?)` \| (.+) \|$", section):
        rows.setdefault(owner, []).extend(re.findall(r"`(.+?)`", cell))
    assert rows, heading
    return rows


STABLE_NAMES = table("Stable names")
PROVISIONAL_PARTS = table("Provisional parts of stable names")
STABLE_RULE_PARTS = table("Rules")


def stable_paths() -> list[str]:
    return sorted(f"{module}.{name}" for module, names in STABLE_NAMES.items() for name in names)


def stable_object(path: str) -> Any:
    """The object with this path, which may begin with one of the RULE_OBJECTS."""
    if path in RULE_OBJECTS:
        return RULE_OBJECTS[path]
    owner, _, member = path.rpartition(".")
    if owner in RULE_OBJECTS:
        return getattr(RULE_OBJECTS[owner], member)
    return resolve(path)


def short_name(path: str) -> str:
    """What the page's second and third tables call the object with this path."""
    return path if path in RULE_OBJECTS else path.rpartition(".")[2]


def own_members(kind: type) -> list[str]:
    """The public members, without those that come from another project's base class."""
    ours = [base for base in kind.__mro__ if base.__module__.startswith(OURS)]
    return [name for name in public_members(kind) if any(name in vars(base) for base in ours)]


@cache
def stable_members() -> dict[str, list[str]]:
    """Map the path of each stable name, and of the RULE_OBJECTS, to its stable members."""
    return {path: _members_of(path) for path in [*stable_paths(), *RULE_OBJECTS]}


def _members_of(path: str) -> list[str]:
    name = short_name(path)
    if name in STABLE_RULE_PARTS:
        return sorted(STABLE_RULE_PARTS[name])
    value = stable_object(path)
    if not callable(value):
        return []
    kind = value if inspect.isclass(value) else type(value)  # `predict` has methods too
    provisional = PROVISIONAL_PARTS.get(name, [])
    return [member for member in own_members(kind) if member not in provisional]


def is_stable_parameter(path: str, parameter: str) -> bool:
    name = short_name(path)
    if name in STABLE_RULE_PARTS:
        return parameter in STABLE_RULE_PARTS[name]
    return not any(
        path.endswith(f".{owner}") and f"{parameter}=" in parts
        for owner, parts in PROVISIONAL_PARTS.items()
    )


def find(path: str) -> Any:
    """The object with this path, even if it is deprecated, or None."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        try:
            return stable_object(path)
        except AttributeError:
            return None


def is_called_by_users(path: str) -> bool:
    value = find(path)
    if not inspect.isclass(value):
        return callable(value)
    is_given_to_users = path in RETURNED or path in NEVER_CONSTRUCTED or path in RULE_OBJECTS
    return not is_given_to_users and not issubclass(value, Enum | Exception)


def signature_of(value: Any) -> Signature:
    # inspect would use the `__new__` of a widget, which accepts anything
    if inspect.isclass(value) and inspect.isfunction(value.__init__):
        _self, *parameters = inspect.signature(value.__init__).parameters.values()
        return Signature(parameters)
    return inspect.signature(value)
