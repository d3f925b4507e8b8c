"""Defaults, presets, enums and base classes. tests/api has the names and the parameters' order."""

import inspect
from enum import Enum
from typing import Any

from helpers.public_interface import (
    command_parsers,
    is_called_by_users,
    public_objects,
    signature_of,
)
from msgspec.structs import asdict, fields

from promise.facts import Facts, as_text, public_bases
from raftcore import Config


def interface_facts() -> Facts:
    for path, value in public_objects().items():
        yield from definition_facts(path, value)
        if is_called_by_users(path, value):
            yield from default_facts(path, value)
    yield from option_facts()


def definition_facts(path: str, value: Any) -> Facts:
    if isinstance(value, Config):
        for name, setting in asdict(value).items():
            yield f"{path}.{name}", setting
    elif isinstance(value, Enum):
        yield path, (value, value.value)
    elif inspect.isclass(value):
        for base in public_bases(value):
            if base != value.__name__:
                yield f"{path} is a {base}", True
        if path.startswith("raftcore.actions."):
            yield f"{path} in files", value.__struct_config__.tag
            for field in fields(value):
                yield f"{path}.{field.name} in files", field.encode_name


def default_facts(path: str, function: Any) -> Facts:
    for name, parameter in signature_of(function).parameters.items():
        if parameter.default is not parameter.empty:
            yield f"{path}({name}=)", as_text(parameter.default)


def option_facts() -> Facts:
    for command, parser in command_parsers().items():
        arguments = parser._actions
        positional = [argument for argument in arguments if not argument.option_strings]
        for argument in arguments:
            for name in argument.option_strings or [f"argument {positional.index(argument) + 1}"]:
                if argument.dest != "help":
                    facts = {"default": argument.default, "values": argument.nargs}
                    if argument.option_strings:
                        facts["required"] = argument.required
                    yield f"{command} {name}", facts
                for choice in argument.choices or ():
                    yield f"{command} {name} accepts {choice}", True
