"""Tells whether a dataset belongs to a campaign, by the source text of `run` and `measure`.

A change in a variable or a function that these use is not noticed.

A dataset is the folder of Parquet files from which a campaign resumes. A node is another Raft
implementation, which a campaign may have among its parameters.
"""

import sys
from collections.abc import Mapping, Sequence
from functools import partial
from hashlib import sha256
from inspect import getsource, isfunction
from linecache import getline
from types import CodeType

from msgspec import Struct
from msgspec.structs import asdict

from raftcore._support.persistent_map import Map
from raftcore._support.reprs import BriefTuple, short_repr
from raftcore._support.source_lines import code_of, is_user_code
from raftcore.study.parameters import Named, Point, arguments, labels
from raftcore.user_code.node_plugin import is_node_type


def hash_sources(
    run: object, measures: Sequence[object], parameters: Sequence[Point]
) -> dict[str, str]:
    """Hash each part of a campaign. To resume, the parts that the dataset has too must be equal.

    Named values and nodes among the parameters are hashed too, since columns show only their names.
    """
    texts = {
        f"{name}={labels(point)[name]}": _describe(arguments(point)[name])
        for point in parameters
        for name, value in point.items()
        if isinstance(value, Named) or is_node_type(value)
    }
    texts |= {
        "run": _describe(run),
        "measure": ", ".join(map(_describe, measures)),
        "parameters": ", ".join(sorted(parameters[0])),
    }
    return {name: sha256(ascii(text).encode()).hexdigest() for name, text in texts.items()}


def _describe(value: object) -> str:
    """The source text of a user's function or node, and the `repr` of everything else."""
    if isinstance(value, partial):
        parts = (value.func, *value.args, *value.keywords, *value.keywords.values())
        return ", ".join(map(_describe, parts))
    if isinstance(value, Mapping) and any(map(is_node_type, value.values())):
        return ", ".join(f"{server}: {_describe(node)}" for server, node in value.items())
    if isinstance(value, type) and is_node_type(value):
        # Describe a class by its methods, since Python can't find the source of a class in a
        # notebook.
        methods = (
            member for kind in value.__mro__ for member in vars(kind).values() if isfunction(member)
        )
        return ", ".join([value.__name__, *map(_describe, methods)])
    code = code_of(value)
    if code and is_user_code(code.co_filename):
        return _source_text(code)
    return short_repr(value, sys.maxsize, show=_full_repr)


def _full_repr(value: object) -> str:
    """The `repr` with all fields of each struct, whose own `repr` may be only a summary."""
    if isinstance(value, Struct):
        fields = (f"{name}={_full_repr(member)}" for name, member in asdict(value).items())
        return f"{type(value).__name__}({', '.join(fields)})"
    if type(value) is dict or isinstance(value, Map):
        return (
            "{" + ", ".join(f"{key!r}: {_full_repr(member)}" for key, member in value.items()) + "}"
        )
    if type(value) is list:
        return f"[{', '.join(map(_full_repr, value))}]"
    if type(value) is tuple or isinstance(value, BriefTuple):
        return f"({', '.join(map(_full_repr, value))}{',' if len(value) == 1 else ''})"
    return repr(value)


def _source_text(code: CodeType) -> str:
    """The source text of a function; its name if there is none.

    For a lambda, only its body: the rest of the line may change, for example to add seeds.
    """
    try:
        text = getsource(code)
    except OSError:
        return code.co_name
    # The body of a lambda reaches from the earliest start of an instruction to the latest end.
    spans = [
        (line, column or 0, end_line, end)
        for line, end_line, column, end in code.co_positions()
        if line and end_line and end
    ]
    if code.co_name != "<lambda>" or not spans:
        return text
    first_line, start_column = min(span[:2] for span in spans)
    last_line, end = max(span[2:] for span in spans)
    lines = [getline(code.co_filename, line).encode() for line in range(first_line, last_line + 1)]
    # Cut the end before the start, since both may be on the same line.
    lines[-1] = lines[-1][:end]
    return b"".join([lines[0][start_column:], *lines[1:]]).decode()
