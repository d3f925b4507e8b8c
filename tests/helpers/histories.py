"""Reads client histories: porcupine's test data, and the files of `Recording.to_edn`."""

import json
import re
from pathlib import Path
from typing import Any

from msgspec import UNSET
from msgspec.structs import replace

from raftcore.checks import Operation
from raftcore.vocabulary.commands import Append, Cas, Delete, Get, KeyCommand, Set
from raftcore.vocabulary.values import encode_value

TOKEN = re.compile(r'\s*(?:([{}\[\]])|("(?:[^"\\]|\\.)*")|([^\s,{}\[\]"]+)),?')


def parsed(text: str) -> Any:
    """One EDN value: maps, vectors, strings, keywords, whole numbers and nil."""
    tokens = iter(TOKEN.findall(text))

    def value(token: tuple[str, str, str]) -> Any:
        bracket, string, atom = token
        if string:
            return json.loads(string)
        if atom:
            return None if atom == "nil" else atom if atom.startswith(":") else int(atom)
        inner = []
        for following in tokens:
            if following[0] in ("}", "]"):
                break
            inner.append(value(following))
        return dict(zip(inner[::2], inner[1::2], strict=True)) if bracket == "{" else inner

    return value(next(tokens))


def read_edn(path: Path) -> list[Operation]:
    """The operations in a file with one EDN map in each line."""
    return _operations([parsed(line) for line in _lines(path)])


def read_porcupine(path: Path) -> list[Operation]:
    """The operations in a Jepsen log of one register, or in a history of a key-value store."""
    if path.suffix != ".log":  # an absent key has the value "" there
        return [
            replace(operation, value=None) if operation.value == "" else operation
            for operation in read_edn(path)
        ]
    fields = (":process", ":type", ":f", ":value")
    rows = [parsed(f"[{line.partition(' - ')[2]}]") for line in _lines(path)]
    return _operations([dict(zip(fields, row, strict=True)) for row in rows])


def _lines(path: Path) -> list[str]:
    return [line for line in path.read_text(encoding="utf-8").split("\n") if line]


def _operations(lines: list[dict[str, Any]]) -> list[Operation]:
    operations: list[Operation] = []
    open_calls: dict[int, int] = {}  # by process: the call's place in `operations`
    for number, line in enumerate(lines, 1):
        if line[":type"] == ":invoke":
            open_calls[line[":process"]] = len(operations)
            operations.append(Operation(str(line[":process"]), _command(line), number))
        elif line[":type"] != ":info":
            place, ok = open_calls.pop(line[":process"]), line[":type"] == ":ok"
            is_read = ok and isinstance(operations[place].command, Get)
            value = line.get(":value" if is_read else ":result", UNSET)
            operations[place] = replace(operations[place], ended=number, ok=ok, value=_text(value))
    return operations


def _command(line: dict[str, Any]) -> KeyCommand:
    key, value = line.get(":key", "x"), _text(line[":value"])
    match line[":f"]:
        case ":get" | ":read":
            return Get(key)
        case ":put" | ":write":
            return Set(key, value)
        case ":append":
            return Append(key, value)
        case ":cas":
            return Cas(key, *map(_text, value))
    assert line[":f"] == ":delete"
    return Delete(key)


def _text(value: Any) -> Any:
    return encode_value(value) if isinstance(value, int | str) else value
