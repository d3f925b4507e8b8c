"""Defaults, presets, enums and base classes. tests/api has the names and the parameters' order."""

import inspect
from enum import Enum
from typing import Any

from helpers.stable_names import (
    STABLE_COMMANDS,
    is_called_by_users,
    is_stable_parameter,
    signature_of,
    stable_members,
    stable_object,
)
from msgspec.structs import asdict, fields

from promise.facts import Facts, as_text, stable_bases
from raftcore import Config
from raftcore.cli.main import _lab_parser


def interface_facts() -> Facts:
    for owner, members in stable_members().items():
        yield from definition_facts(owner, stable_object(owner))
        for path in [owner, *(f"{owner}.{member}" for member in members)]:
            if is_called_by_users(path):
                yield from default_facts(path)
    yield from option_facts()


def definition_facts(path: str, value: Any) -> Facts:
    if isinstance(value, Config):
        for name, setting in asdict(value).items():
            yield f"{path}.{name}", setting
    elif isinstance(value, Enum):
        yield path, value
    elif inspect.isclass(value):
        for base in stable_bases(value):
            if base != value.__name__:
                yield f"{path} is a {base}", True
        if path.startswith("raftcore.actions."):
            yield f"{path} in files", value.__struct_config__.tag
            for field in fields(value):
                yield f"{path}.{field.name} in files", field.encode_name
        if issubclass(value, Enum):
            for member in value:
                yield f"{path}.{member.name}", member.value


def default_facts(path: str) -> Facts:
    for name, parameter in signature_of(stable_object(path)).parameters.items():
        if parameter.default is not parameter.empty and is_stable_parameter(path, name):
            yield f"{path}({name}=)", as_text(parameter.default)


def option_facts() -> Facts:
    for command in STABLE_COMMANDS:
        # argparse has no public list of a parser's arguments.
        [commands] = _lab_parser(command)._subparsers._group_actions
        arguments = commands.choices[command]._actions
        positional = [argument for argument in arguments if not argument.option_strings]
        for argument in arguments:
            for name in argument.option_strings or [f"argument {positional.index(argument) + 1}"]:
                if argument.dest != "help":
                    facts = {"default": argument.default, "values": argument.nargs}
                    if argument.option_strings:
                        facts["required"] = argument.required
                    yield f"raft-lab {command} {name}", facts
                for choice in argument.choices or ():
                    yield f"raft-lab {command} {name} accepts {choice}", True
