"""The public names, parameters and columns of the latest release still work.

If they have changed, they may warn. Run this file at each release, to record them.
"""

import inspect
import warnings
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from enum import Enum
from inspect import Parameter, Signature
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from helpers.needs import needs_posix
from helpers.public_modules import (
    OURS,
    PUBLIC,
    RETURNED,
    public_definitions,
    public_values,
    resolve,
)

from raftcore import Cluster, Recording, study
from raftcore.study.raft_paper import FIGURE_16
from raftcore.vocabulary.public import public_members
from widgets import LivePlot

NAMES = Path(__file__).with_name("released_names.txt")
"""A line has a public name, and then its members if it is a class."""

PARAMETERS = Path(__file__).with_name("released_parameters.txt")
"""A line has a function, method or class, and then its signature. `...` stands for a default."""

COLUMNS = Path(__file__).with_name("released_columns.txt")
"""A line has a table, and then its columns."""

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
KEYWORD = (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)

MEASURES = (
    study.availability,
    study.client_latency,
    study.commit_latency,
    study.elections,
    study.throughput,
    study.traffic,
)

pytestmark = needs_posix("raftcore.live")


def released(file: Path) -> list[str]:
    lines = file.read_text(encoding="utf-8").splitlines()
    assert lines
    return lines


def find(path: str) -> Any:
    """The object with this path, even if it is deprecated, or None."""
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        try:
            return resolve(path)
        except AttributeError:
            return None


# ---- names


def name_lines() -> Iterator[str]:
    for path, value in public_values().items():
        members = own_members(value) if isinstance(value, type) else []
        yield " ".join([path, *members])


def own_members(kind: type) -> list[str]:
    """The public members, without those that come from another project's base class."""
    ours = [base for base in kind.__mro__ if base.__module__.startswith(OURS)]
    return [name for name in public_members(kind) if any(name in vars(base) for base in ours)]


def missing_names(line: str) -> list[str]:
    path, *members = line.split()
    value = find(path)
    if value is None:
        return [path]
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        return [f"{path}.{member}" for member in members if not hasattr(value, member)]


def test_no_released_name_is_gone() -> None:
    assert [name for line in released(NAMES) for name in missing_names(line)] == []


@pytest.mark.parametrize(
    "line, missing",
    [
        ("raftcore.Clustre", "raftcore.Clustre"),
        ("raftcore.Cluster heal mix", "raftcore.Cluster.mix"),
    ],
)
def test_a_removed_name_would_be_noticed(line: str, missing: str) -> None:
    assert missing_names(line) == [missing]


# ---- parameters


def parameter_lines() -> Iterator[str]:
    for path in public_definitions():
        if is_called_by_users(path):
            parameters = signature_of(find(path)).parameters.values()
            bare = Signature([without_details(parameter) for parameter in parameters])
            yield f"{path} {bare}".replace("=Ellipsis", "=...")


def is_called_by_users(path: str) -> bool:
    value = find(path)
    if inspect.isclass(value):
        return path not in RETURNED and not issubclass(value, Enum | Exception)
    owner, _, name = path.rpartition(".")
    if owner not in PUBLIC and inspect.isclass(kind := find(owner)):
        return callable(value) and name in public_members(kind)
    return callable(value)


def signature_of(value: Any) -> Signature:
    # inspect would use the `__new__` of a widget, which accepts anything
    if inspect.isclass(value) and inspect.isfunction(value.__init__):
        _self, *parameters = inspect.signature(value.__init__).parameters.values()
        return Signature(parameters)
    return inspect.signature(value)


def without_details(parameter: Parameter) -> Parameter:
    default = Parameter.empty if parameter.default is Parameter.empty else ...
    return Parameter(parameter.name, parameter.kind, default=default)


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


def test_each_call_of_the_release_is_still_accepted() -> None:
    broken = {}
    for line in released(PARAMETERS):
        path, text = line.split(maxsplit=1)
        value = find(path)
        if not callable(value):
            broken[path] = ["it is gone"]
        elif names := broken_parameters(parse_signature(text), signature_of(value)):
            broken[path] = names
    assert broken == {}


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


# ---- columns


def short_run(seed: int) -> Cluster:
    cluster = Cluster(size=3, seed=seed)
    cluster.client().set("city", "Oslo")
    return cluster


def tables_of_recording(run: Recording) -> Iterator[tuple[str, pd.DataFrame]]:
    for name in public_members(run):
        if isinstance(value := getattr(run, name), pd.DataFrame):
            yield f"Recording.{name}", value
    yield "Recording.servers_at", run.servers_at()
    yield "Recording.stores_at", run.stores_at()
    yield "Recording.parameters", pd.DataFrame([run.parameters])


def tables_of_plots(cluster: Cluster) -> Iterator[tuple[str, pd.DataFrame]]:
    for what in (None, "commit_index", "logs", "kv_store"):
        plot = LivePlot(cluster, what)
        yield f"LivePlot({what}).data", plot.data
        plot.close()


def tables_of_studies() -> Iterator[tuple[str, pd.DataFrame]]:
    with ThreadPoolExecutor(1) as executor:
        for measure in MEASURES:
            table = study.campaign(short_run, measure, seeds=1, executor=executor)
            yield f"campaign({measure.__name__})", table
    results = pd.DataFrame({"timeout_ms": list(FIGURE_16), "downtime_ms": 200.0})
    yield "compare", study.compare(results, FIGURE_16)


def current_columns() -> dict[str, list[str]]:
    with short_run(seed=1) as cluster:
        tables = [
            *tables_of_recording(cluster.recording),
            ("ServerLog.to_pandas", cluster.servers["S1"].log.to_pandas()),
            *tables_of_plots(cluster),
            *tables_of_studies(),
        ]
    return {name: list(table.columns) for name, table in tables}


def column_lines() -> Iterator[str]:
    for table, columns in current_columns().items():
        yield " ".join([table, *columns])


def test_no_released_column_is_gone() -> None:
    current = current_columns()
    missing = []
    for line in released(COLUMNS):
        table, *columns = line.split()
        missing += [f"{table}: {name}" for name in columns if name not in current.get(table, [])]
    assert missing == []


def record(file: Path, lines: Iterator[str]) -> None:
    file.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")


if __name__ == "__main__":
    record(NAMES, name_lines())
    record(PARAMETERS, parameter_lines())
    record(COLUMNS, column_lines())
