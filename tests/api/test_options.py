"""Options are passed by name, so that we can add and reorder them without breaking a call."""

import inspect
from typing import Any

import pytest
from helpers.needs import needs_posix
from helpers.public_modules import public_definitions

from raftcore import Config, ConfigError, Rulebook

BY_POSITION = {
    # the labs pass these by position
    "Cluster.__init__": ["size", "seed", "config", "rules"],
    "crash_leader": ["timeout_ms", "config", "logs"],
    # what an exam problem gives, in its order
    "can_arise": ["term", "leader"],
    # what is on the disk, in its order
    "NodeState.__init__": ["snapshot", "entries"],
    "RaftNode.__init__": ["snapshot", "entries"],
    # not in the class's `__all__`
    "Rulebook.of": ["node", "commands", "invariants", "workload"],
    # the signature of traitlets
    "PlayerTraits.observe": ["names", "type"],
}


def positional_options(value: Any) -> list[str]:
    return [
        name
        for name, parameter in inspect.signature(value).parameters.items()
        if parameter.default is not parameter.empty and parameter.kind is not parameter.KEYWORD_ONLY
    ]


def function_of(value: Any) -> Any:
    """What runs when a function or a callable object, such as `predict`, is called."""
    return value if inspect.isroutine(value) else type(value).__call__


@needs_posix("raftcore.live")
def test_at_most_one_option_can_be_passed_by_position():
    # A class is here with its `__init__`. Messages, actions and other records have none.
    values = public_definitions().values()
    functions = [function_of(value) for value in values if not inspect.isclass(value)]
    options = {function.__qualname__: positional_options(function) for function in functions}
    assert {name: row for name, row in options.items() if len(row) > 1} == BY_POSITION


@pytest.mark.parametrize("kind", [Config, Rulebook])
def test_a_struct_of_settings_takes_only_keywords(kind: type):
    with pytest.raises(ConfigError, match="keyword"):
        kind({})
