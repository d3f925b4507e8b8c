"""Public objects explain themselves briefly at the end of a notebook cell."""

import inspect
import subprocess
import sys
from collections.abc import Mapping
from importlib import import_module

import pytest
from helpers.mentions import Mentions
from helpers.needs import needs_posix
from helpers.public_modules import PUBLIC
from helpers.single_server import SingleServer

from raftcore import Cluster, Config, Rulebook
from raftcore.checks import check, history
from raftcore.course import EXERCISES, Tutorial
from raftcore.fuzz import FaultMix
from raftcore.modelcheck import Bounds, ModelPath
from raftcore.study import LocalProcesses
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from widgets import Lab


def assert_short(value: object) -> None:
    if isinstance(value, Mapping | tuple):
        for item in value.values() if isinstance(value, Mapping) else value:
            assert_short(item)
    elif type(value).__module__.startswith(("raftcore", "widgets")):
        lines = repr(value).splitlines()
        assert len(lines) < 25
        assert max(map(len, lines)) < 500
        assert " at 0x" not in repr(value)


@pytest.mark.parametrize(
    "package",
    [pytest.param(it, marks=[needs_posix(it)] if it == "raftcore.live" else []) for it in PUBLIC],
)
def test_public_classes_have_a_repr_and_public_values_a_short_one(package: str):
    module = import_module(package)
    for name in module.__all__:
        value = getattr(module, name)
        if inspect.isclass(value):
            owner = next(base for base in value.__mro__ if "__repr__" in vars(base))
            assert owner.__name__ not in {"object", "Widget", "AnyWidget"}, name
        else:
            assert_short(value)


def test_the_parts_of_a_long_run_have_short_reprs():
    cluster = Cluster(size=9)
    for number in range(50):
        cluster.client().set(f"key{number}", "value")
    for owner in (cluster, cluster.view, cluster.servers["S1"]):
        names = [name for name in dir(owner) if not name.startswith("_")]
        assert_short((owner, *(getattr(owner, name) for name in names)))
    with Lab(cluster, playing=False) as lab:
        assert_short((lab, cluster.client(), check(history(cluster))))


def test_a_server_and_its_node_show_how_far_they_are():
    stage = SingleServer()
    stage.lead()
    assert repr(stage.server) == Mentions("S1 … applied_index=1")
    assert repr(stage.server.node) == Mentions("S1 … current_term=1 … commit_index=1")


def test_an_incoming_snapshot_shows_its_size_instead_of_its_data():
    stage = SingleServer()
    configuration = Configuration(stage.members)
    stage.receive(InstallSnapshot(1, "S2", 5, 1, configuration, 0, b"x" * 900, done=False))
    transfer = stage.server.node.state.incoming_snapshot
    assert "900" in repr(transfer)
    assert_short(transfer)


def test_settings_and_tools_have_short_reprs():
    assert repr(Config(loss=0.1)) == "Config(loss=0.1)"
    assert_short((Rulebook(), FaultMix(), Tutorial(), EXERCISES["01"].criteria))
    with LocalProcesses(1) as processes:
        assert_short((processes, ModelPath(Bounds())))


@pytest.mark.parametrize("trace", [True, False])
def test_a_command_shows_its_outcome_and_a_cluster_its_leader(trace: bool):
    cluster = Cluster(size=3, trace=trace)
    submitted = cluster.submit("CAS x 1 2")
    assert "pending" in repr(submitted)
    cluster.run_for(1_000)
    assert "failed" in repr(submitted)
    assert cluster.leader in repr(cluster)
    assert (cluster._repr_html_() is not None) == trace


def test_a_cluster_shows_a_table_of_its_servers_without_pandas():
    code = (
        "import sys; sys.modules['pandas'] = None; from raftcore import Cluster; "
        "cluster = Cluster(size=3); cluster.crash('S2'); print(cluster._repr_html_())"
    )
    table = subprocess.check_output([sys.executable, "-c", code], text=True)
    assert table.count("<tr>") == 4
    assert "<td>S2</td><td>down</td>" in table
