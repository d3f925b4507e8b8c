"""Writes the types against which the JavaScript is checked.

These are the types of the views' states and of the browser's commands.
"""

import inspect
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from types import NoneType, UnionType
from typing import (
    Any,
    Literal,
    NotRequired,
    Union,
    get_args,
    get_origin,
    get_type_hints,
    is_typeddict,
)

from msgspec import Struct, UnsetType
from msgspec.structs import fields

from widgets.play.commands import ACTION_TYPES, ClusterCommand, PlayerCommand

TYPES = Path(__file__).with_name("types.d.ts")
HEADER = (
    "// Written by `python -m widgets.js.write_types` from each state.py and play/commands.py. "
    "Do not edit.\n"
)
SIMPLE_TYPES: dict[Any, str] = {
    str: "string",
    int: "number",
    float: "number",
    bool: "boolean",
    NoneType: "null",
    Any: "any",
}


def type_text(hint: Any) -> str:
    """A Python type as TypeScript.

    >>> type_text(list[int | None]), type_text(tuple[float, str]), type_text(dict[str, bool])
    ('(number | null)[]', '[number, string]', 'Record<string, boolean>')
    """
    if hint in SIMPLE_TYPES:
        return SIMPLE_TYPES[hint]
    if is_typeddict(hint):
        return str(hint.__name__)
    origin = get_origin(hint)
    args = get_args(hint)
    if origin is Literal:
        return " | ".join(f'"{value}"' for value in args)
    parts = [type_text(arg) for arg in args if arg not in (UnsetType, Ellipsis)]
    if origin in (Union, UnionType):
        return " | ".join(dict.fromkeys(parts))
    if origin is list or Ellipsis in args:
        return f"({parts[0]})[]" if " | " in parts[0] else f"{parts[0]}[]"
    if origin is tuple:
        return f"[{', '.join(parts)}]"
    if origin is dict:
        return f"Record<{', '.join(parts)}>"
    return "unknown"


def interface_text(kind: type) -> str:
    """A TypedDict as an interface with all its fields."""
    lines = [f"/** {inspect.getdoc(kind)} */", f"interface {kind.__name__} {{"]
    for name, hint in get_type_hints(kind, include_extras=True).items():
        if get_origin(hint) is NotRequired:
            lines.append(f"  {name}?: {type_text(get_args(hint)[0])};")
        else:
            lines.append(f"  {name}: {type_text(hint)};")
    return "\n".join([*lines, "}", ""])


def command_text(kind: type[Struct]) -> str:
    """A command as the browser sends it. Actions happen at once, so they have no `at_ms`.

    >>> from raftcore.vocabulary.actions import Crash
    >>> command_text(Crash)
    '{ type: "Crash"; server: string; power_loss?: boolean }'
    """
    hints = get_type_hints(kind)
    sent_fields = [
        field
        for field in fields(kind)
        if field.name != "at_ms" or kind.__name__ not in ACTION_TYPES
    ]
    texts = [
        f"{field.name}{'' if field.required else '?'}: {type_text(hints[field.name])}"
        for field in sent_fields
    ]
    texts.insert(0, f'type: "{kind.__name__}"')
    return f"{{ {'; '.join(texts)} }}"


def typed_dicts_in(hint: Any) -> Iterator[type]:
    """The TypedDicts in a type, including nested ones, which other modules may define."""
    parts = get_type_hints(hint).values() if is_typeddict(hint) else get_args(hint)
    for part in parts:
        yield from typed_dicts_in(part)
    if is_typeddict(hint):
        yield hint


def types_text() -> str:
    """The text of types.d.ts."""
    root = Path(__file__).parents[2]
    files = sorted(root.glob("widgets/**/state.py"))
    modules = [
        import_module(".".join(file.relative_to(root).with_suffix("").parts)) for file in files
    ]
    members = [member for module in modules for member in vars(module).values()]
    kinds = dict.fromkeys(kind for member in members for kind in typed_dicts_in(member))
    # The only annotated names at the top level of a state.py are type aliases.
    aliases = [
        f"type {name} = {type_text(vars(module)[name])};"
        for module in modules
        for name in inspect.get_annotations(module)
    ]
    commands = [f"  | {command_text(kind)}" for kind in get_args(ClusterCommand | PlayerCommand)]
    return "\n".join(
        [HEADER, *aliases, "", "type KernelCommand =", *commands, "", *map(interface_text, kinds)]
    )


if __name__ == "__main__":
    TYPES.write_text(types_text(), encoding="utf-8")
