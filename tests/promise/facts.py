"""Turns values into text that depends neither on wording nor on the machine."""

import re
from collections.abc import Iterable, Iterator, Mapping
from enum import Enum
from hashlib import sha256
from pathlib import PurePath
from typing import Any, TypeAlias

import pandas as pd
from msgspec import Struct
from msgspec.structs import fields

import raftcore
from raftcore import Cluster, LogEntry, RaftLabError, Refused
from raftcore.trace.identity import is_behaviour, run_digest

Facts: TypeAlias = Iterator[tuple[str, object]]


def as_text(value: Any) -> str:
    """A value on one line. Of an object that is not plain data, only its presence counts."""
    match value:
        case Enum():
            return value.name
        case float():
            return repr(round(float(value), 6))
        case None | int() | str() | bytes():
            return repr(value)
        case PurePath():
            return value.as_posix()
        case LogEntry():
            return f"entry {value.index} of term {value.term}"
        case Struct():
            # Leaving out defaults lets a release add a field.
            changed = {
                field.name: getattr(value, field.name)
                for field in fields(value)
                if getattr(value, field.name) != field.default
            }
            return type(value).__name__ + as_text(changed)
        case Mapping():
            return "{" + ", ".join(f"{key}: {as_text(value[key])}" for key in value) + "}"
        case set() | frozenset():
            return "{" + ", ".join(sorted(map(as_text, value))) + "}"
        case list():
            return "[" + ", ".join(map(as_text, value)) + "]"
        case tuple():
            return "(" + ", ".join(map(as_text, value)) + ")"
    return "NA" if value is pd.NA else "an object"


def summary(values: Iterable[object]) -> str:
    """The number of values, their digest, and the first few different ones."""
    texts = list(map(as_text, values))
    digest = sha256("\n".join(texts).encode()).hexdigest()[:12]
    examples = " ".join(dict.fromkeys(texts))[:50]
    return f"{len(texts)} values, {digest}: {examples}".strip()


def run_summary(cluster: Cluster) -> str:
    events = list(filter(is_behaviour, cluster.trace))
    servers = cluster.servers.values()
    term = max(server.term for server in servers)
    last_index = max(server.last_index for server in servers)
    return (
        f"{run_digest(events)}, {len(events)} events, {cluster.now_ms:.3f} ms, "
        f"leader {cluster.leader}, term {term}, last index {last_index}"
    )


def outcome(expression: str, names: dict[str, Any]) -> str:
    """The value of an expression, or the public classes of the error that it raises."""
    try:
        return as_text(eval(expression, names))
    except (RaftLabError, Refused, LookupError, OSError) as error:
        return "raises " + ", ".join(public_bases(type(error)))


def public_bases(kind: type) -> list[str]:
    return [
        base.__name__
        for base in kind.__mro__
        if base not in (object, BaseException)
        and (
            base.__module__ in ("builtins", "collections.abc") or base.__name__ in raftcore.__all__
        )
    ]


def lines(text: str) -> list[str]:
    return re.findall(r"\S.*", text)


def script_facts(title: str, script: str, names: dict[str, Any]) -> Facts:
    """The outcome of each line of a script."""
    for number, expression in enumerate(lines(script), 1):
        yield f"{title} {number}: {expression}", outcome(expression, names)
