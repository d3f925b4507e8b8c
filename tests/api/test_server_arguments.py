"""Whatever takes a server's name takes the server, and gets only the name.

The parameters are found by their annotations in the source, since `ServerId` is `str` at run time.
"""

import ast
import inspect
import os
import re
import sys
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from typing import Any

import msgspec
import pytest
from helpers.needs import needs_posix
from helpers.public_modules import PUBLIC, RETURNED, resolve

from raftcore import Cluster, Rules, Scenario
from raftcore.actions import Crash, Partition, SetTimers
from raftcore.arguments.public import public_members

# Code that runs inside a server has no cluster, and the checks make the violations.
NOT_CALLED_WITH_SERVERS = (
    "raftcore.consensus",
    "raftcore.nodes",
    "raftcore.course.tutorial_raft",
    "raftcore.vocabulary.messages",
    "raftcore.vocabulary.extension_messages",
    "raftcore.checks.violation",
)
NAMES_A_SERVER = re.compile(
    r"\b(ServerId|Address|AnyServers?|AnyLogs|AnyRules|AnyNode|AnyCommands)\b"
)


def is_importable(path: str) -> bool:
    return os.name == "posix" or not path.startswith("raftcore.live")


def public_callables() -> Iterator[Any]:
    """The public functions, methods, constructors and structs."""
    importable = [name for name in PUBLIC if is_importable(name)]
    modules = [import_module(name) for name in importable if name not in NOT_CALLED_WITH_SERVERS]
    exported = [getattr(module, name) for module in modules for name in module.__all__]
    never_constructed = [resolve(path) for path in RETURNED if is_importable(path)]
    for value in exported:
        if inspect.isfunction(value) or isinstance(value, msgspec.StructMeta):
            yield value
        if inspect.isclass(value):
            names = public_members(value)
            if value not in never_constructed:
                names.append("__init__")
            members = (getattr(value, name, None) for name in names)
            functions = (getattr(member, "__func__", member) for member in members)
            yield from filter(inspect.isfunction, functions)


@cache
def parsed(module: str) -> ast.Module:
    return ast.parse(inspect.getsource(sys.modules[module]))


def annotations(value: Any) -> dict[str, str]:
    """The annotations of a function's parameters or a struct's fields, as they are written."""
    value = inspect.unwrap(value)
    node: Any = parsed(value.__module__)
    for name in value.__qualname__.split("."):
        nodes = [child for child in node.body if getattr(child, "name", "") == name]
        if not nodes:  # generated, as by a dataclass
            return {}
        node = nodes[-1]
    if isinstance(node, ast.ClassDef):
        fields = [child for child in node.body if isinstance(child, ast.AnnAssign)]
        return {ast.unparse(field.target): ast.unparse(field.annotation) for field in fields}
    parameters = [child for child in ast.walk(node.args) if isinstance(child, ast.arg)]
    return {one.arg: ast.unparse(one.annotation) for one in parameters if one.annotation}


def server_parameters() -> Iterator[Any]:
    for value in dict.fromkeys(public_callables()):
        is_ours = value.__module__.startswith(("raftcore", "widgets"))
        if is_ours and not value.__module__.startswith(NOT_CALLED_WITH_SERVERS):
            for name, annotation in annotations(value).items():
                if NAMES_A_SERVER.search(annotation):
                    yield pytest.param(value, name, annotation, id=f"{value.__qualname__}-{name}")


def argument(annotation: str, server: object) -> object:
    """A value of this type that holds the server."""
    if re.search(r"Mapping|dict|AnyLogs|AnyRules|AnyNode|AnyCommands", annotation):
        return {server: "1"}
    for _ in re.findall(r"tuple|Iterable|Sequence", annotation):
        server = (server,)
    return server


class Entered(Exception):
    """Stops a function before its first line, with its arguments."""


def received_by_function(function: Any, name: str, value: object) -> object:
    """What the body of the function gets for this argument. The body does not run."""

    def stop(frame: Any, _event: str, _argument: object) -> None:
        if frame.f_code is inspect.unwrap(function).__code__:
            raise Entered(frame.f_locals[name])

    values, named = [], {}
    for parameter in inspect.signature(function).parameters.values():
        given = value if parameter.name == name else None
        if parameter.kind in (parameter.POSITIONAL_OR_KEYWORD, parameter.VAR_POSITIONAL):
            values.append(given)
        elif parameter.name == name:
            named[name] = given
    tracer = sys.gettrace()
    sys.settrace(stop)
    try:
        function(*values, **named).send(None)  # only a coroutine gets this far
    except Entered as entered:
        return entered.args[0]
    finally:
        sys.settrace(tracer)
    raise AssertionError(f"{function} was not called")


def received_by_struct(kind: Any, name: str, value: object) -> object:
    """What the struct holds in this field, or its error if it refuses the value."""
    required = {field.name: 1 for field in msgspec.structs.fields(kind) if field.required}
    try:
        return getattr(kind(**(required | {name: value})), name)
    except ValueError as error:
        return error


@pytest.mark.parametrize("callee, name, annotation", list(server_parameters()))
def test_a_server_is_taken_as_its_name(callee, name, annotation):
    received = received_by_struct if inspect.isclass(callee) else received_by_function
    server = Cluster(size=1).servers["S1"]
    with_server = received(callee, name, argument(annotation, server))
    with_name = received(callee, name, argument(annotation, "S1"))
    assert repr(with_server) == repr(with_name)  # == would hold for a server, too


@needs_posix("raftcore.live")
def test_the_search_finds_each_kind_of_callable():
    found = {case.id for case in server_parameters()}
    assert found >= {
        "Cluster.__init__-logs",
        "LiveCluster.kill-servers",
        "ProgramClient.run-through",
        "Partition-groups",
        "why_not_committed-server",
        "Step.__init__-servers",
    }


def play(cluster: Cluster, servers: dict[str, Any]) -> bytes:
    one, two, three = servers.values()
    cluster.set_timers({one: 1})
    cluster.run_until_elected()
    cluster.client().run("SET x 1", through=two)
    cluster.swap_rules(Rules(), three)
    cluster.change_membership(iter([one, two]), learners=[three])
    cluster.partition({one, two}, (server for server in [three]))
    cluster.act(Crash(cluster.now_ms + 10, two))
    cluster.run_for(100)
    by_hand = Scenario(size=3, seed=1, actions=(Partition(0, [{one}]), SetTimers(0, {two: 1})))
    return msgspec.json.encode([cluster.scenario, by_hand, list(cluster.trace)])


def test_traces_and_scenarios_are_the_same_as_with_names():
    cluster = Cluster(size=3)
    names = {name: name for name in cluster.server_ids}
    assert play(cluster, dict(cluster.servers)) == play(Cluster(size=3), names)


def test_a_client_stands_for_its_name_too():
    def run(name_of) -> bytes:
        cluster = Cluster(size=3)
        client = name_of(cluster.client("C2"))
        cluster.submit("SET x 1", client=client)
        cluster.cut(client, "S2")
        cluster.partition({"S1", client})
        cluster.run_for(500)
        return cluster.trace.to_bytes()

    assert run(lambda client: client) == run(lambda client: client.id)
