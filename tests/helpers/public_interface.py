"""The members, signatures and commands of the public interface, which releases are compared by."""

import inspect
from argparse import ArgumentParser, _SubParsersAction
from enum import Enum
from inspect import Signature
from typing import Any

from helpers.public_modules import OURS, RETURNED, public_values
from raftcore.arguments.public import public_members
from raftcore.cli.main import _lab_parser, _live_parser
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.log import Log
from raftcore.consensus.progress import Progress
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import Session

RULE_OBJECTS = {
    "me.log": Log,
    "me.configuration": Configuration,
    "me.progress[follower]": Progress,
    "me.leader_state": LeaderState,
    "session": Session,
}
"""The classes that rules use but never import, under the names that the exercises have for them."""

NEVER_CONSTRUCTED = (
    *RETURNED,
    *RULE_OBJECTS,
    "raftcore.Recording",
    "raftcore.Store",
    "raftcore.checks.Violation",
    "raftcore.consensus.NodeState",
    "raftcore.course.Report",
)
"""The classes whose constructors only the lab calls."""


def public_objects() -> dict[str, Any]:
    """Each public name, each of the RULE_OBJECTS, and each of their members, by path."""
    objects = {}
    for path, value in (public_values() | RULE_OBJECTS).items():
        objects[path] = value
        for name in own_members(value):
            objects[f"{path}.{name}"] = getattr(value, name, None)  # None for an instance's own
    return objects


def own_members(value: Any) -> list[str]:
    """The public members, without those that come from another project's base class."""
    if inspect.ismodule(value):
        return [
            name
            for name, member in vars(value).items()
            if not name.startswith("_") and getattr(member, "__module__", "") == value.__name__
        ]
    if not callable(value):
        return []
    kind = value if inspect.isclass(value) else type(value)  # `predict` has methods too
    ours = [base for base in kind.__mro__ if base.__module__.startswith(OURS)]
    return [name for name in public_members(kind) if any(name in vars(base) for base in ours)]


def is_called_by_users(path: str, value: Any) -> bool:
    if inspect.isclass(value):
        return path not in NEVER_CONSTRUCTED and not issubclass(value, Enum | Exception)
    return callable(value) and str(getattr(value, "__module__", "")).startswith(OURS)


def signature_of(value: Any) -> Signature:
    # inspect would use the `__new__` of a widget, which accepts anything
    if inspect.isclass(value) and inspect.isfunction(value.__init__):
        _self, *parameters = inspect.signature(value.__init__).parameters.values()
        return Signature(parameters)
    return inspect.signature(value)


def command_parsers() -> dict[str, ArgumentParser]:
    """The parser of each command, such as "raft-lab live serve"."""
    # A parser knows only the options of the command that it was made for.
    lab_parsers = {
        f"raft-lab {name}": _subparsers(_lab_parser(name))[name]
        for name in _subparsers(_lab_parser("--help"))
    }
    live_parsers = _subparsers(_live_parser())
    return lab_parsers | {f"raft-lab live {name}": each for name, each in live_parsers.items()}


def _subparsers(parent: ArgumentParser) -> dict[str, ArgumentParser]:
    # argparse has no public list of a parser's arguments
    [commands] = [action for action in parent._actions if isinstance(action, _SubParsersAction)]
    return commands.choices
