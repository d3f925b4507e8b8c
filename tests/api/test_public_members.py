"""A class offers the members that users need, and its docstring presents no others."""

import inspect
import re
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from helpers.paths import ROOT
from helpers.public_modules import OURS, public_values

from raftcore import Config, Recording, Rulebook, RuleError, Scenario, Store
from raftcore._support.lab_files import LABS
from raftcore.arguments.public import public_members
from raftcore.conformance import ScenarioResult
from raftcore.consensus import NodeState, RaftNode
from raftcore.course import Report

OTHER_WORDS = {
    "ClientOperation": {"answered_by", "outdated_ms", "read_mode", "value"},
    "Cluster": {"regions"},
    "Config": {"heal"},
    "LiveClient": {"client_limit_ms"},
    "LiveCluster": {"with"},
    "LivePlot": {"followers", "leader", "now_ms", "servers", "view"},
    "NodeState": {"me"},
    "Operation": {"inf"},
    "Rulebook": {"rules"},
    "Rules": {"check_quorum", "client_sessions", "leader_guard"},
    "ServerLog": {"len"},
}
"""Names in a class's docstring that belong to Python or to another object."""


def public_classes() -> list[type]:
    classes = filter(inspect.isclass, public_values().values())
    return [kind for kind in classes if kind.__module__.startswith(OURS)]


def declared_members(kind: type) -> set[str]:
    """The attributes of a class, and those that it declares for its objects."""
    return set(dir(kind)).union(*map(inspect.get_annotations, kind.__mro__))


def presented_names(kind: type) -> set[str]:
    """The lower-case names in backticks in a class's docstring, and those under Attributes."""
    text = inspect.cleandoc(kind.__doc__ or "")
    names = re.findall(r"`([a-z]\w*)(?:\(\))?`", text)
    if section := re.search(r"(?ms)^Attributes:\n(.*?)(?=^\S|\Z)", text):
        names += re.findall(r"(?m)^    (\w+):", section[1])
    return set(names)


@needs_posix("raftcore.live")
def test_a_docstring_presents_only_public_members():
    exported = {path.rpartition(".")[2] for path in public_values()}
    unknown = {}
    for kind in public_classes():
        members = getattr(kind, "__all__", declared_members(kind))
        parameters = inspect.signature(kind.__init__).parameters
        if names := presented_names(kind).difference(members, parameters, exported):
            unknown[kind.__name__] = names
    assert unknown == OTHER_WORDS


@needs_posix("raftcore.live")
def test_each_listed_member_exists():
    missing = [
        f"{kind.__name__}.{name}"
        for kind in public_classes()
        for name in set(public_members(kind)) - declared_members(kind)
    ]
    assert missing == []


@pytest.mark.parametrize(
    "kind, internals",
    [
        (NodeState, {"outbox", "draw", "withdrew_pre_vote"}),
        (RaftNode, {"emits_timers"}),
        (Rulebook, {"node_filter", "node_steps"}),
        (RuleError, {"is_mid_step", "finding"}),
        (Config, {"healthy_link"}),
        (Store, {"changes", "used_keys"}),
        (Scenario, {"has_fates"}),
    ],
)
def test_internals_are_not_public(kind: type, internals: set[str]):
    assert internals <= declared_members(kind) - set(public_members(kind))


@pytest.mark.parametrize("kind", [Config, Scenario])
def test_each_field_of_a_file_is_public(kind: type[Config | Scenario]):
    assert set(kind.__struct_fields__) <= set(public_members(kind))


def test_the_state_that_students_read_about_and_need_is_public():
    files: list[Path] = [
        *LABS.glob("**/*.ipynb"),
        *ROOT.glob("docs/use/**/*.md"),
        *ROOT.glob("docs/teach/**/*.md"),
        *ROOT.glob("docs/teach/example/*.py"),
        *ROOT.glob("tests/solutions/exercises/*.py"),
    ]
    text = "\n".join(path.read_text(encoding="utf-8") for path in files)
    used = set(re.findall(r"\b(?:me|NodeState)\.(\w+)", text)) & declared_members(NodeState)
    assert "voted_for" in used
    assert used - set(public_members(NodeState)) == set()


@pytest.mark.parametrize("kind", [Recording, Report, ScenarioResult])
def test_a_class_that_users_only_receive_documents_no_constructor(kind: type):
    assert "Args:" not in inspect.getdoc(kind)
