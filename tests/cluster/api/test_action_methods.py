"""The public methods of the two kinds of clusters, as `help` and an editor show them."""

import ast
import inspect
import pydoc
import re
from importlib import import_module
from typing import get_args

import pytest
from helpers.needs import needs_posix

from raftcore import Cluster
from raftcore.vocabulary.actions import (
    Action,
    ReleaseMessage,
    SetDisk,
    StartWorkload,
    Submit,
    method_name,
)


def public_methods(kind: type) -> set[str]:
    return {name for name, _ in inspect.getmembers(kind, inspect.isfunction) if name[0] != "_"}


@needs_posix("real servers")
def test_a_live_cluster_has_the_signatures_of_a_simulated_one() -> None:
    kinds = Cluster, import_module("raftcore.live").LiveCluster
    for name in public_methods(kinds[0]) & public_methods(kinds[1]):
        simulated, live = (inspect.signature(getattr(kind, name)) for kind in kinds)
        # only a live cluster refuses a change that would end it, so only there one can be forced
        shared = [parameter for parameter in live.parameters.values() if parameter.name != "force"]
        assert live.replace(parameters=shared) == simulated, name


def test_help_shows_no_internal_names() -> None:
    shown = pydoc.render_doc(Cluster, renderer=pydoc.plaintext)
    assert re.search(r"crash\(self, \*servers: '?AnyServers'?, power_loss: bool = True\)", shown)
    for name in ("self:", "UnsetType", "UNSET", "begin_fork", "requested_actions", "act_now"):
        assert name not in shown


def test_each_method_is_defined_in_the_source_text() -> None:
    """An editor reads only that."""
    tree = ast.parse("".join(map(inspect.getsource, Cluster.__mro__[:-3])))
    functions = [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)]
    assert public_methods(Cluster) <= {
        function.name for function in functions if ast.get_docstring(function)
    }


@pytest.mark.parametrize("kind", get_args(Action), ids=method_name)
def test_the_method_of_an_action_takes_its_fields(kind: type[Action]) -> None:
    """Code that is copied from a run relies on that."""
    parameters = inspect.signature(getattr(Cluster, method_name(kind))).parameters
    named = [name for name, it in parameters.items() if it.kind is not it.VAR_KEYWORD]
    named = ["server" if name == "servers" else name for name in named]  # as in crash(*servers)
    fields = list(kind.__struct_fields__[1:])
    if kind is Submit:  # its client is optional, so the command comes first
        fields[:2] = "command", "client"
    if kind is StartWorkload:  # the method takes functions, and the action has their names
        fields.remove("programs")
        fields.insert(0, "workload")
    if kind is ReleaseMessage:  # the method can also find the message by its ends
        fields.append("target")
    assert named[1:] == fields


def test_the_capacity_of_a_disk_changes_only_if_it_is_given() -> None:
    cluster = Cluster(size=1)
    cluster.set_disk("S1", sync_ms=2.0)
    cluster.set_disk("S1", capacity_bytes=None)
    assert cluster.scenario.actions == (
        SetDisk(0.0, "S1", sync_ms=2.0),
        SetDisk(0.0, "S1", capacity_bytes=None),
    )
