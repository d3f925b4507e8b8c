"""Writes the files through which the JavaScript gets its types and constants from Python.

types.d.ts has the types of the views' states and of the browser's commands. Each constants.py gets
a constants.js beside it, in which a text with {fields} is a function of these fields.
"""

import inspect
import json
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from string import Formatter
from types import ModuleType, NoneType, UnionType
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

ROOT = Path(__file__).parents[2]
TYPES = Path(__file__).with_name("types.d.ts")
HEADER = "// Written by `make tidy` from {source}. Do not edit.\n"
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


def import_file(file: Path) -> ModuleType:
    return import_module(".".join(file.relative_to(ROOT).with_suffix("").parts))


def types_text() -> str:
    """The text of types.d.ts."""
    header = HEADER.format(source="each state.py and play/commands.py")
    modules = [import_file(file) for file in sorted(ROOT.glob("widgets/**/state.py"))]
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
        [header, *aliases, "", "type KernelCommand =", *commands, "", *map(interface_text, kinds)]
    )


def template_text(name: str, template: str) -> str:
    """A text for `str.format` as a JavaScript function.

    >>> print(template_text("END", "ends at {index}"))
    /** @param {{ index: unknown }} fields */
    export const END = (fields) => `ends at ${fields.index}`;
    """
    body = ""
    field_types = []
    for literal, field, format_spec, conversion in Formatter().parse(template):
        escaped_literal = json.dumps(literal, ensure_ascii=False)[1:-1]
        body += escaped_literal.replace("`", r"\`").replace("$", r"\$")
        if field is None:
            continue
        if format_spec or conversion or not field.isidentifier():
            raise ValueError(f"{name}: the browser can fill only plain fields, such as {{index}}")
        body += "${fields." + field + "}"
        field_types.append(f"{field}: unknown")
    comment = "/** @param {{ " + ", ".join(dict.fromkeys(field_types)) + " }} fields */"
    return f"{comment}\nexport const {name} = (fields) => `{body}`;"


def constant_text(name: str, value: object) -> str:
    """A constant as a JavaScript export. A dict must map texts to texts."""
    if isinstance(value, str) and "{" in value:
        return template_text(name, value)
    export = f"export const {name} = {json.dumps(value, ensure_ascii=False)};"
    if isinstance(value, dict):
        return "/** @type {Record<string, string>} */\n" + export
    return export


def constants_text(file: Path) -> str:
    """The text of the constants.js for this constants.py."""
    members = vars(import_file(file))
    exports = [constant_text(name, value) for name, value in members.items() if name.isupper()]
    return "\n".join([HEADER.format(source=file.name), *exports, ""])


def generated_files() -> dict[Path, str]:
    """The text that each generated file should have."""
    texts = {TYPES: types_text()}
    for file in sorted(ROOT.glob("widgets/**/constants.py")):
        texts[file.with_suffix(".js")] = constants_text(file)
    return texts


if __name__ == "__main__":
    for path, text in generated_files().items():
        path.write_text(text, encoding="utf-8")
