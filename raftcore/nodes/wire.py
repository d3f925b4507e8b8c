"""Encodes a program's inputs and outputs as JSON, and validates the output of a Python node.

A node knows fields by name, but the rest of the lab encodes messages, entries and snapshots as
arrays. So each class that is or contains one of them gets a "layout" here: a class with only the
fields that a node knows, which msgspec encodes as an object and validates. Layouts never leave this
module.
"""

from functools import cache, reduce
from operator import or_
from types import UnionType
from typing import Any, NamedTuple, get_args, get_origin

import msgspec
from msgspec import Struct
from msgspec.structs import asdict, fields

from raftcore.nodes.message_format import NODE_FIELDS
from raftcore.nodes.protocol import UNUSED_FIELDS, AnyOutput, Input, OpaqueOutput, Output
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.node_format import ClientCommand, Number


class _Conversion(NamedTuple):
    """How to copy a value into its layout, or back.

    Attributes:
        target: The class of the copy.
        nested: The fields whose values need a conversion too.
        unused: The fields that the target lacks, with the defaults that they must have.
    """

    target: type[Struct]
    nested: list[str]
    unused: dict[str, object]


_TO_LAYOUT: dict[type, _Conversion] = {}
_FROM_LAYOUT: dict[type, _Conversion] = {}


@cache
def _layout(kind: Any) -> Any:
    """Return this type with a layout in place of each class that needs one."""
    origin = get_origin(kind)
    if origin is UnionType:
        return reduce(or_, map(_layout, get_args(kind)))  # A | B becomes _layout(A) | _layout(B)
    if origin in (list, tuple):
        return origin[tuple(map(_layout, get_args(kind)))]
    if not (isinstance(kind, type) and issubclass(kind, Struct)):
        return kind
    declared_fields = {field.name: field for field in fields(kind)}
    nested = [name for name, field in declared_fields.items() if _layout(field.type) != field.type]
    if kind not in NODE_FIELDS and not nested:
        return kind
    names = NODE_FIELDS.get(kind, [*declared_fields])
    layout = msgspec.defstruct(
        kind.__name__,
        [_layout_field(kind, declared_fields[name]) for name in names],
        # the docstring of a shared class also describes fields that a node does not have
        namespace={"__doc__": None if kind in NODE_FIELDS else kind.__doc__},
        tag=kind.__struct_config__.tag,
        omit_defaults=kind.__struct_config__.omit_defaults,
        forbid_unknown_fields=True,
        gc=False,
    )
    _TO_LAYOUT[kind] = _Conversion(layout, nested, UNUSED_FIELDS.get(kind, {}))
    _FROM_LAYOUT[layout] = _Conversion(kind, nested, {})
    return layout


def _layout_field(kind: type, field: msgspec.structs.FieldInfo) -> tuple[str, Any, Any]:
    """The name, type and default of a field in the layout of `kind`."""
    if kind is Entry and field.name == "command":
        return field.name, ClientCommand | None, None
    field_type = Number if kind in NODE_FIELDS and field.type is int else _layout(field.type)
    if field.name == "data":  # nodes must give it; its default only satisfies the order of fields
        return field.name, field_type, msgspec.NODEFAULT
    default = [] if field.default_factory is list else field.default
    return field.name, field_type, default


def _convert(value: Any, conversions: dict[type, _Conversion]) -> Any:
    """Copy a value into its layout or back, as `conversions` says. Others are returned as is."""
    conversion = conversions.get(type(value))
    if conversion is None:
        return value
    target, nested, unused = conversion
    values = asdict(value)
    if unused:
        for name, default in unused.items():
            if values.pop(name) != default:
                raise ValueError(
                    f"{target.__name__}.{name} is only for the built-in Raft; leave it out, and "
                    "pass the fields after it by name. A node uses only "
                    f"{', '.join(target.__struct_fields__)}"
                )
    for name in nested:
        if not (part := values[name]):
            continue
        if isinstance(part, list):
            values[name] = [_convert(element, conversions) for element in part]
        elif isinstance(part, tuple):
            values[name] = tuple([_convert(element, conversions) for element in part])
        else:
            values[name] = _convert(part, conversions)
    return target(**values)


def _int_if_whole(text: str) -> int | msgspec.Raw:
    """Decode a JSON number such as 1.0 as an integer, and leave any other as it was written."""
    number = float(text)
    return int(number) if number.is_integer() else msgspec.Raw(text)


_ANY_JSON = msgspec.json.Decoder(float_hook=_int_if_whole)
_JSON_INPUT = msgspec.json.Decoder(_layout(Input))
_JSON_OUTPUT = {kind: msgspec.json.Decoder(_layout(kind)) for kind in get_args(AnyOutput)}
_PACKED_OUTPUT = {kind: msgspec.msgpack.Decoder(_layout(kind)) for kind in get_args(AnyOutput)}


def to_json(value: object) -> bytes:
    """The value as JSON, without a newline."""
    return msgspec.json.encode(_convert(value, _TO_LAYOUT))


def input_from_json(line: bytes | str) -> Input:
    """Decode one input. Raises msgspec's errors."""
    node_input: Input = _convert(_JSON_INPUT.decode(line), _FROM_LAYOUT)
    return node_input


def output_from_json(line: bytes | str, is_opaque: bool = False) -> AnyOutput:
    """Decode one output. Raises msgspec's errors."""
    decoder = _JSON_OUTPUT[OpaqueOutput if is_opaque else Output]
    try:
        decoded = decoder.decode(line)
    except msgspec.ValidationError:
        # JSON Schema accepts 1.0 as an integer and msgspec does not, so convert such numbers.
        content = _ANY_JSON.decode(line)
        try:
            decoded = decoder.decode(msgspec.json.encode(content))
        except msgspec.ValidationError:
            match content:
                # nextIndex and matchIndex are optional, so drop them in case they are the problem.
                case {"state": dict(state)} if not is_opaque:
                    state.update(next_index=None, match_index=None)
            decoded = decoder.decode(msgspec.json.encode(content))
    output: AnyOutput = _convert(decoded, _FROM_LAYOUT)
    return output


def validated_copy(output: AnyOutput) -> AnyOutput:
    """Check a Python node's output like a program's. Raises ValueError and msgspec's errors."""
    packed = msgspec.msgpack.encode(_convert(output, _TO_LAYOUT))
    copy: AnyOutput = _convert(_PACKED_OUTPUT[type(output)].decode(packed), _FROM_LAYOUT)
    return copy


def json_schema() -> dict[str, object]:
    """The JSON Schema of a line: an input or an output."""
    kinds = Input, Output, OpaqueOutput
    lines, definitions = msgspec.json.schema_components([_layout(kind) for kind in kinds])
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "anyOf": list(lines),
        "$defs": definitions,
    }
