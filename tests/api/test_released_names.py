"""The stable names, parameters, columns and commands of the latest release still work.

If they have changed, they may warn. Run this file to record new ones, which makes them stable.
"""

import inspect
import re
import warnings
from collections.abc import Iterable, Iterator
from contextlib import redirect_stdout, suppress
from inspect import Parameter, Signature
from io import StringIO
from pathlib import Path

import pandas as pd
import pytest
from helpers.stable_names import (
    PROVISIONAL_PARTS,
    STABLE_COMMANDS,
    find,
    is_called_by_users,
    is_stable_parameter,
    signature_of,
    stable_members,
)

from raftcore import Cluster, Recording
from raftcore.cli.main import main
from raftcore.vocabulary.public import public_members
from widgets import LivePlot

NAMES = Path(__file__).with_name("released_names.txt")
"""A line has a stable name, and then its stable members."""

PARAMETERS = Path(__file__).with_name("released_parameters.txt")
"""A line has a function, method or class, and then its signature. `...` stands for a default."""

COLUMNS = Path(__file__).with_name("released_columns.txt")
"""A line has a table, and then its columns."""

COMMANDS = Path(__file__).with_name("released_commands.txt")
"""A line has a command of `raft-lab`, and then its options."""

POSITIONAL = (Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD)
KEYWORD = (Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY)
VARIADIC = (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD)


def released(file: Path) -> list[str]:
    lines = file.read_text(encoding="utf-8").splitlines()
    assert lines
    return lines


# ---- names


def name_lines() -> Iterator[str]:
    for path, members in stable_members().items():
        yield " ".join([path, *members])


def missing_names(line: str) -> list[str]:
    path, *members = line.split()
    value = find(path)
    if value is None:
        return [path]
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        return [f"{path}.{member}" for member in members if not hasattr(value, member)]


def test_the_record_has_the_names_that_the_page_calls_stable() -> None:
    assert [line.split()[0] for line in released(NAMES)] == list(stable_members())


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
    for owner, members in stable_members().items():
        for path in [owner, *(f"{owner}.{member}" for member in members)]:
            if is_called_by_users(path):
                yield f"{path} {stable_signature(path)}".replace("=Ellipsis", "=...")


def stable_signature(path: str) -> Signature:
    parameters = signature_of(find(path)).parameters.values()
    stable = [parameter for parameter in parameters if is_stable_parameter(path, parameter.name)]
    return Signature([without_details(parameter) for parameter in stable])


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


def current_columns() -> dict[str, list[str]]:
    with Cluster(size=3, seed=1) as cluster:
        cluster.client().set("city", "Oslo")
        tables = [
            *tables_of_recording(cluster.recording),
            ("Servers.to_pandas", cluster.servers.to_pandas()),
            ("ServerLog.to_pandas", cluster.servers["S1"].log.to_pandas()),
            *tables_of_plots(cluster),
        ]
    return {name: list(table.columns) for name, table in tables}


def column_lines() -> Iterator[str]:
    for table, columns in current_columns().items():
        provisional = PROVISIONAL_PARTS.get(table, [])
        yield " ".join([table, *(column for column in columns if column not in provisional)])


def test_no_released_column_is_gone() -> None:
    current = current_columns()
    missing = []
    for line in released(COLUMNS):
        table, *columns = line.split()
        missing += [f"{table}: {name}" for name in columns if name not in current.get(table, [])]
    assert missing == []


# ---- commands


def options_of(command: str) -> list[str]:
    with redirect_stdout(StringIO()) as help_text, suppress(SystemExit):
        main([command, "--help"])
    # Descriptions may mention the options of other programs, so only the lines of options count.
    assert f"raft-lab {command}" in help_text.getvalue()
    return re.findall(r"(?m)^  (--[a-z-]+)", help_text.getvalue())


def command_lines() -> Iterator[str]:
    for command in STABLE_COMMANDS:
        yield " ".join([command, *options_of(command)])


def test_no_released_option_is_gone() -> None:
    for line in released(COMMANDS):
        command, *options = line.split()
        assert set(options) <= set(options_of(command))


RECORDS = {
    NAMES: name_lines,
    PARAMETERS: parameter_lines,
    COLUMNS: column_lines,
    COMMANDS: command_lines,
}


def parts(lines: Iterable[str]) -> set[tuple[str, str]]:
    """Each owner in these lines with each of its members, parameters, columns or options."""
    pairs = set()
    for line in lines:
        owner, _, rest = line.partition(" ")
        pairs |= {(owner, part) for part in re.findall(r"[\w-]+", rest)}
    return pairs


@pytest.mark.parametrize("file", RECORDS, ids=lambda file: file.stem)
def test_nothing_becomes_stable_unnoticed(file: Path) -> None:
    new_parts = parts(RECORDS[file]()) - parts(released(file))
    assert not new_parts, "list these as provisional in stability.md, or run this file"


def record(file: Path, lines: Iterator[str]) -> None:
    file.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")


if __name__ == "__main__":
    for path, current_lines in RECORDS.items():
        record(path, current_lines())
