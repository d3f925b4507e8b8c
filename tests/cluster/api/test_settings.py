"""Whatever takes settings takes the names of Config."""

from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import Path

import pytest
from helpers.needs import needs_posix
from msgspec.structs import asdict

from raftcore import PRODUCTION, Cluster, Config, ConfigError
from raftcore.staging import cluster_with_leader
from raftcore.vocabulary.actions import CHANGEABLE
from raftcore.vocabulary.messages import RequestVote

CLUSTERS = [Cluster, partial(cluster_with_leader, 1)]


@pytest.mark.parametrize("make", CLUSTERS)
def test_keywords_change_the_config(make: Callable[..., Cluster]):
    expected = Config(pre_vote=True, check_quorum=True, leader_guard=True, loss=0.1, reads="log")
    assert make(config=PRODUCTION, loss=0.1, reads="log").config == expected
    assert make(**asdict(expected)).config == expected
    with pytest.raises(ConfigError, match="must be a Config"):
        make(config={}, loss=0.1)


@pytest.mark.parametrize("call", [*CLUSTERS, Config, PRODUCTION.replace, Cluster().set_config])
def test_mistakes_name_the_setting(call: Callable[..., object], subtests: pytest.Subtests):
    for name in asdict(PRODUCTION):
        with subtests.test(name):
            with pytest.raises(ConfigError, match=f"did you mean '{name}'"):
                call(**{f"{name}x": 1})
            with pytest.raises(ConfigError, match=name):
                call(**{name: "wrong"})


def test_a_setting_that_cannot_change_says_so_and_changes_nothing(subtests: pytest.Subtests):
    cluster = Cluster()
    for name in asdict(PRODUCTION).keys() - CHANGEABLE:
        with (
            subtests.test(name),
            pytest.raises(ConfigError, match=rf"can't change.*Cluster\({name}="),
        ):
            cluster.set_config(loss=0.1, **{name: getattr(PRODUCTION, name)})
    assert cluster.config == Config()


@needs_posix("real servers")
def test_a_live_cluster_takes_the_settings_that_apply_to_it():
    live = import_module("raftcore.live").LiveCluster
    with pytest.raises(ConfigError, match="set_link"):
        live(loss=0.1)
    with live(1, heartbeat_ms=20) as cluster:
        assert cluster.config.heartbeat_ms == 20
        assert cluster.config.pre_vote
        parameters = cluster.recording.parameters
    assert parameters["heartbeat_ms"] == 20
    assert parameters["sync_ms"] == parameters["delay_ms_max"] == parameters["seed"] == "live"
    assert parameters["later_changes"] == parameters["workload_rate"] == "live"


def test_a_message_makes_a_changed_copy():
    assert RequestVote(1, "S1", 0, 0).replace(term=2) == RequestVote(2, "S1", 0, 0)


def test_no_lab_needs_msgspec():
    labs = list((Path(__file__).parents[3] / "labs").rglob("*.ipynb"))
    assert labs
    assert [lab.name for lab in labs if "msgspec" in lab.read_text(encoding="utf-8")] == []
