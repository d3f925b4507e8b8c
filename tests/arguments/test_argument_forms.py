"""Each way to write an argument gives the same run and the same file."""

from typing import Any

import numpy as np
import pytest

from raftcore import Cluster, Config, ConfigError, ServerNotFound, diff
from raftcore.actions import SetConfig, SetLink


def run_with_delay(delay_ms: Any) -> Cluster:
    cluster = Cluster(size=3, delay_ms=delay_ms)
    cluster.set_link("S1", "S2", delay_ms=delay_ms)
    cluster.set_config(delay_ms=delay_ms)
    cluster.act(SetLink(10, "S2", "S1", delay_ms=delay_ms))
    cluster.act(SetConfig(20, delay_ms=delay_ms))
    cluster.run_for(400)
    return cluster


@pytest.mark.parametrize("delay_ms", [0, 5, 2.5, np.int64(5)])
def test_one_number_is_a_constant_delay(delay_ms: Any):
    pair = (delay_ms, delay_ms)
    assert Config(delay_ms=delay_ms).delay_ms == pair
    cluster = run_with_delay(delay_ms)
    expected = run_with_delay(pair)
    assert diff(cluster, expected) is None
    assert cluster.scenario.to_json() == expected.scenario.to_json()


@pytest.mark.parametrize("delay_ms", [-1, True, "5", np.nan, np.inf, [5]])
def test_an_invalid_delay_is_refused(delay_ms: Any):
    with pytest.raises(ConfigError, match="delay_ms"):
        Config(delay_ms=delay_ms)


@pytest.mark.parametrize("group", [list, tuple, set])
def test_a_group_crashes_and_restarts_in_one_gesture(group: type):
    cluster = Cluster()
    cluster.crash(group(["S1", cluster.servers["S2"]]))
    assert [name for name, server in cluster.servers.items() if not server.alive] == ["S1", "S2"]
    cluster.restart(group(["S1", "S2"]))
    assert all(server.alive for server in cluster.servers.values())
    assert cluster.scenario.gestures == (0, 0, 2, 2)


@pytest.mark.parametrize("names", [[], ["S1", "S1"], ["S1", "S9"], ["S1", ["S2"]]])
def test_an_invalid_list_crashes_no_server(names: list[Any]):
    cluster = Cluster()
    with pytest.raises((ConfigError, ServerNotFound)):
        cluster.crash(names)
    assert not cluster.scenario.actions


@pytest.mark.parametrize("others", [[], ["S3"]])
@pytest.mark.parametrize("method", ["crash", "restart", "pause", "resume", "wipe"])
def test_the_error_for_a_region_shows_the_call_for_its_servers(method: str, others: list[str]):
    regions = {"us": ["S1", "S2", "C1"], "eu": ["S3"]}
    cluster = Cluster(regions=regions, round_trips_ms={("us", "eu"): 70})
    with pytest.raises(ServerNotFound) as error:
        getattr(cluster, method)("us", *others)
    assert f"{method}('S1', 'S2')" in str(error.value)
    assert "partition" not in str(error.value)


@pytest.mark.parametrize("log", ["1, 1, 2", "1,1,2", " 1 , 1 2\n", [1, 1, 2], (1, 1, np.int64(2))])
def test_a_log_can_have_commas_or_be_a_list(log: Any):
    assert Cluster(logs={"S1": log, "S2": []}).scenario.logs == {"S1": "1 1 2", "S2": ""}


@pytest.mark.parametrize("log", ["1,,2", ",", [0], [True], ["1 2"], [2, 1], {1}, 1, [1] * 10_001])
def test_an_invalid_log_is_refused(log: Any):
    with pytest.raises(ConfigError, match="S1"):
        Cluster(logs={"S1": log})
