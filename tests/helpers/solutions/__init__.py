"""Solutions of the exercises, right and wrong, as students write them.

Each file has one right function (SOURCE), and changes of its text: RIGHT ones do the same in
another way, and WRONG ones are mistakes. A change is what is replaced and by what, several times if
need be; a text alone replaces the whole function.
"""

import linecache
from collections.abc import Callable, Iterator
from importlib import import_module
from typing import Any, TypeAlias

from raftcore.consensus import state
from raftcore.consensus.extensions import reads, snapshots
from raftcore.course.grading import EXERCISES
from raftcore.vocabulary import basic_types, commands, messages, persistent_state, quorum, reasons

Change: TypeAlias = str | tuple[str, ...]

COMMON_MISTAKES = {
    "never returns": ("", "while True: pass"),
    "prints without end": ("", "while True: print('here')"),
    "calls itself without end": ("", "return {call}"),
    "fails at its fifth call": ("calls = []", "calls.append(1); assert len(calls) != 5"),
    "does nothing in every seventh call": (
        "calls = 0",
        "global calls; calls += 1\n    if calls % 7 == 0: return None",
    ),
    "uses random numbers": ("import random", "if random.random() < 0.01: return None"),
    "uses the clock": ("from time import time", "if time() < 0: return None"),
    "has a typing error": ("", "print(mee)"),
}
"""Mistakes that each function may have: a line before it, and its first line; {call} is a call of
itself with the same arguments.
"""

MODULES = (
    basic_types,
    commands,
    messages,
    persistent_state,
    quorum,
    reads,
    reasons,
    snapshots,
    state,
)


def solutions(number: str, kind: str) -> Iterator[tuple[str, Callable[..., Any]]]:
    """The functions for an exercise with their names. kind: "RIGHT" or "WRONG"."""
    rule = EXERCISES[number].rule
    texts = import_module(f"helpers.solutions.{rule}")
    for name, change in getattr(texts, kind).items():
        yield name, compiled(f"{rule}: {name}", changed(texts.SOURCE, change), rule)
    for name, mistake in COMMON_MISTAKES.items() if kind == "WRONG" else ():
        yield name, compiled(f"{rule}: {name}", with_mistake(texts.SOURCE, *mistake), rule)


def changed(source: str, change: Change) -> str:
    if isinstance(change, str):
        return change
    for old, new in zip(change[::2], change[1::2], strict=True):
        assert old in source, f"{old!r} is not in the solution"
        source = source.replace(old, new)
    return source


def with_mistake(source: str, before: str, first_line: str) -> str:
    definition, _, body = source.strip().partition("\n")
    call = definition.removeprefix("def ").removesuffix(":")
    return f"{before}\n{definition}\n    {first_line.format(call=call)}\n{body}\n"


def compiled(filename: str, source: str, rule: str) -> Callable[..., Any]:
    linecache.cache[filename] = len(source), None, source.splitlines(keepends=True), filename
    names: dict[str, Any] = {}
    for module in MODULES:
        names |= {name: value for name, value in vars(module).items() if not name.startswith("_")}
    exec(compile(source, filename, "exec"), names)
    function: Callable[..., Any] = names[rule]
    return function
