"""The names, calls, columns and command options of the previous release still work.

Additions pass. `--rewrite` records today's interface: see "Compatibility" in CONTRIBUTING.md.
"""

import inspect
from collections.abc import Iterator, Mapping
from contextlib import closing
from inspect import Parameter, Signature
from pathlib import Path

import pandas as pd
import pytest
from helpers.needs import needs_posix
from helpers.public_interface import (
    command_parsers,
    is_called_by_users,
    public_objects,
    signature_of,
)
from helpers.records import read_record, write_record

from raftcore import Cluster
from raftcore.arguments.public import public_members
from widgets import LivePlot

RECORD = Path(__file__).with_name("released_interface.txt")
"""Each name with its signature, in which `...` stands for a default, or else with its kind."""

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
KEYWORD = (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


@needs_posix("raftcore.live")
def test_the_interface_of_the_previous_release_still_works(pytestconfig: pytest.Config) -> None:
    current = current_interface()
    if pytestconfig.getoption("--rewrite"):
        write_record(RECORD, current)
    assert breaks(read_record(RECORD), current) == []


# ---- today's interface


def current_interface() -> dict[str, str]:
    interface = {
        path: signature_text(value) if is_called_by_users(path, value) else "name"
        for path, value in public_objects().items()
    }
    with Cluster(size=3, seed=1) as cluster:
        cluster.client().set("city", "Oslo")
        for title, table in tables_of(cluster):
            interface |= {f"{title}[{column!r}]": "column" for column in table.columns}
    for command, parser in command_parsers().items():
        interface[command] = "command"
        for action in parser._actions:
            interface |= {f"{command} {option}": "option" for option in action.option_strings}
    return interface


def signature_text(value: object) -> str:
    parameters = map(without_details, signature_of(value).parameters.values())
    return str(Signature(list(parameters))).replace("=Ellipsis", "=...")


def without_details(parameter: Parameter) -> Parameter:
    default = Parameter.empty if parameter.default is Parameter.empty else ...
    return Parameter(parameter.name, parameter.kind, default=default)


def tables_of(cluster: Cluster) -> Iterator[tuple[str, pd.DataFrame]]:
    run = cluster.recording
    for name in public_members(run):
        if isinstance(value := getattr(run, name), pd.DataFrame):
            yield f"Recording.{name}", value
    yield "Recording.servers_at()", run.servers_at()
    yield "Recording.stores_at()", run.stores_at()
    yield "Recording.parameters", pd.DataFrame([run.parameters])
    yield "Servers.to_pandas()", cluster.servers.to_pandas()
    yield "ServerLog.to_pandas()", cluster.servers["S1"].log.to_pandas()
    for what in (None, "commit_index", "logs", "kv_store"):
        with closing(LivePlot(cluster, what)) as plot:
            yield f"LivePlot({what}).data", plot.data


# ---- what breaks a program


def breaks(released: Mapping[str, str], current: Mapping[str, str]) -> list[str]:
    found = []
    for name, old in released.items():
        new = current.get(name)
        if new is None:
            found.append(f"{name} is gone")
        elif old.startswith("(") and new.startswith("("):
            broken = broken_parameters(parse_signature(old), parse_signature(new))
            found += [f"{name}: {parameter} no longer fits" for parameter in broken]
        elif new != old:
            found.append(f"{name} was {old}, and is {new}")
    return found


def parse_signature(text: str) -> Signature:
    return inspect.signature(eval(f"lambda {text[1:-1]}: None"))


def broken_parameters(old: Signature, new: Signature) -> list[str]:
    """The parameters because of which a call that fits `old` would fail, or mean something else."""
    broken = [name for name in old.parameters if not is_still_accepted(name, old, new)]
    was_required = {counterpart(name, old, new) for name in required(old)}
    return broken + [name for name in required(new) if name not in was_required]


def counterpart(name: str, old: Signature, new: Signature) -> str | None:
    """The parameter of `new` that gets the argument for this parameter of `old`."""
    if old.parameters[name].kind not in POSITIONAL:
        return name
    receivers = dict(zip(names_of(old, *POSITIONAL), names_of(new, *POSITIONAL), strict=False))
    return receivers.get(name)


def is_still_accepted(name: str, old: Signature, new: Signature) -> bool:
    kind = old.parameters[name].kind
    if kind in VARIADIC:
        return bool(names_of(new, kind))
    receiver = counterpart(name, old, new)
    if kind is Parameter.POSITIONAL_ONLY:
        return receiver is not None
    return receiver == name and name in names_of(new, *KEYWORD)


def names_of(signature: Signature, *kinds: object) -> list[str]:
    return [name for name, parameter in signature.parameters.items() if parameter.kind in kinds]


def required(signature: Signature) -> list[str]:
    names = names_of(signature, *POSITIONAL, *KEYWORD)
    return [name for name in names if signature.parameters[name].default is Parameter.empty]


def test_a_loss_counts_and_an_addition_does_not() -> None:
    released = {"same": "name", "lost": "column", "method": "(a)", "grown": "(a)", "cut": "(a)"}
    current = {"same": "name", "new": "name", "method": "name", "grown": "(a, b=...)", "cut": "()"}
    assert breaks(released, current) == [
        "lost is gone",
        "method was (a), and is name",
        "cut: a no longer fits",
    ]


@pytest.mark.parametrize(
    "old, new, broken",
    [
        ("(a, b=1)", "(a)", ["b"]),
        ("(a, b=1)", "(a, c=1)", ["b"]),
        ("(a, b=1)", "(a, *, b=1)", ["b"]),
        ("(a, b=1)", "(a, c=1, b=1)", ["b"]),
        ("(a, b=1)", "(a, b)", ["b"]),
        ("(a)", "(a, /)", ["a"]),
        ("(a)", "(a, *, b)", ["b"]),
        ("(*, a=1, **others)", "(**others)", ["a"]),
        ("(*values, **named)", "()", ["values", "named"]),
        ("(a, /)", "()", ["a"]),
        ("(a, /)", "(b)", []),
        ("(a, *, b, c=1)", "(a=1, b=1, *, d=1, c=1)", []),
    ],
)
def test_a_changed_parameter_would_be_noticed(old: str, new: str, broken: list[str]) -> None:
    assert broken_parameters(parse_signature(old), parse_signature(new)) == broken
