"""`Cluster()` is the paper's Raft."""

import json

import pytest
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config, ReadMode, Role, Scenario
from widgets.views.commands.command_bar import examples


def leaders_after_partition(cluster: Cluster) -> list[str]:
    """The servers that believe that they lead, after the leader was left in a minority."""
    cluster.client().set("city", "Oslo")
    leader = cluster.leader
    assert leader
    others = [name for name in cluster.server_ids if name != leader]
    cluster.partition({leader, others[0]}, set(others[1:]))
    cluster.run_for(2_000)
    return [server.id for server in cluster.servers.values() if server.role == Role.LEADER]


def test_a_leader_in_the_minority_stays_as_in_the_tour():
    assert len(leaders_after_partition(Cluster(size=5, seed=7))) == 2


def test_with_production_a_leader_in_the_minority_steps_down():
    assert len(leaders_after_partition(Cluster(size=5, seed=7, config=PRODUCTION))) == 1


def test_the_default_is_figure_2_with_snapshots_sessions_and_fast_backtracking():
    additions = {"snapshot_every": 1_000, "client_sessions": True, "fast_backtracking": True}
    assert Config() == replace(FIGURE_2, **additions)


@pytest.mark.parametrize("config", [Config(), PRODUCTION, FIGURE_2, Config(check_quorum=True)])
def test_links_files_and_code_keep_the_configuration(config: Config):
    cluster = Cluster(size=3, config=config)
    cluster.run_for(400)
    assert Cluster.from_url(cluster.to_url("site")).config == config
    assert Scenario.from_json(cluster.scenario.to_json()).config == config
    names: dict[str, Cluster] = {}
    exec(cluster.as_code(), names)
    assert names["cluster"].config == config


def test_settings_that_a_scenario_file_omits_have_their_defaults():
    file = json.loads(Scenario(size=3, seed=1).to_json())
    file["scenario"]["config"] = {"check_quorum": True}
    assert Scenario.from_json(json.dumps(file)).config == Config(check_quorum=True)
    del file["scenario"]["config"]
    assert Scenario.from_json(json.dumps(file)).config == Config()


# ---- leases


def test_a_workload_without_reads_needs_no_leases():
    cluster = Cluster(size=3, reads=ReadMode.LEASE, leader_guard=False)
    cluster.start_workload(read_share=0)
    cluster.run_for(1_000)
    assert cluster.totals.answered > 0


@pytest.mark.parametrize("config, has_leases", [(Config(), False), (PRODUCTION, True)])
def test_the_command_bar_says_if_there_are_no_leases(config: Config, has_leases: bool):
    about = {one["text"]: one["about"] for one in examples(Cluster(config=config).view, {})}
    assert ("refuses" not in about["GET mykey LEASE"]) == has_leases
