"""With default settings, a run measures what the user asked for."""

from contextlib import suppress
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, Config, ConfigError, Rules, Scenario, diff
from raftcore.actions import StartWorkload, Submit
from raftcore.consensus.extensions.reads import answer_read
from raftcore.fuzz import hunt
from raftcore.study import under_load


@pytest.mark.parametrize("seed", seeds(6, weekly=60))
def test_the_action_and_the_method_start_the_same_workload(seed: int):
    random = Random(seed)
    size, rate, delay_ms = random.choice([1, 3]), random.choice([5, 500]), random.choice([2, 60])
    by_method = Cluster(size, delay_ms=delay_ms)
    by_method.run_to(100)
    by_method.start_workload(rate=rate)
    scheduled = Cluster(size, delay_ms=delay_ms)
    scheduled.act(StartWorkload(100, rate=rate))
    linked = Cluster.from_url(scheduled.to_url("https://example.org"))
    handwritten = Cluster.from_scenario(
        Scenario(
            size=size, seed=1, config=scheduled.config, actions=[StartWorkload(100, rate=rate)]
        )
    )
    by_method.run_to(300)
    for cluster in (scheduled, linked, handwritten):
        cluster.run_to(300)
        assert diff(cluster, by_method) is None
        assert cluster.scenario == by_method.scenario


def test_an_action_that_is_always_busy_needs_clients():
    with pytest.raises(ConfigError, match="needs `clients`"):
        Cluster().act(StartWorkload(10, always_busy=True))


async def reader(client):
    while True:
        await client.set("x", 1)
        await client.get("x", mode="stale")


STALE_WORKLOADS = {
    "setting": ({"reads": "stale"}, {}),
    "only reads": ({"reads": "stale"}, {"read_share": 1}),
    "one client": ({"reads": "stale"}, {"clients": 1, "rate": 10}),
    "open loop": ({"reads": "stale"}, {"open_loop": True}),
    "always busy": ({"reads": "stale"}, {"always_busy": True, "clients": 2}),
    "requests": ({}, {"requests": ["SET x 1", "GET x STALE"]}),
    "program": ({}, {"workload": reader}),
}


@pytest.mark.parametrize("name", STALE_WORKLOADS)
def test_each_server_answers_its_share_of_a_workloads_stale_reads(name: str):
    settings, workload = STALE_WORKLOADS[name]
    cluster = Cluster(size=3, **settings)
    leader = cluster.run_until_elected()
    cluster.start_workload(**workload)
    cluster.run_for(8_000)
    operations = cluster.recording.operations.dropna(subset="answered_by")
    is_read = operations["command"].str.startswith("GET")
    shares = operations.loc[is_read, "answered_by"].value_counts(normalize=True)
    assert all(0.25 < shares[server] < 0.42 for server in cluster.server_ids)
    # The reads don't make a client forget who leads.
    later_writes = operations[~is_read & (operations["called_at_ms"] > 4_000)]
    assert set(later_writes["answered_by"]) <= {leader}
    assert set(later_writes["attempts"]) <= {1}


def test_stale_reads_avoid_a_server_that_is_down():
    cluster = Cluster(size=3, reads="stale")
    cluster.run_until_converged()
    cluster.crash(cluster.followers[0])
    cluster.start_workload(clients=1, read_share=1, rate=10)
    cluster.run_for(6_000)
    assert (cluster.recording.operations["attempts"] > 1).mean() < 0.1


def test_a_lease_read_takes_one_round_trip():
    cluster = Cluster(reads="lease", delay_ms=10)
    cluster.client().set("x", 1)
    read = cluster.submit("GET x")
    read.result()
    assert read.latency_ms == pytest.approx(20)


LEASE_READS = {
    "get": lambda: Cluster().client().get("x", mode="lease"),
    "run": lambda: Cluster().client().run("GET x LEASE"),
    "submit": lambda: Cluster().submit("GET x LEASE"),
    "setting": lambda: Cluster(reads="lease", leader_guard=False).client().get("x"),
    "workload": lambda: Cluster(reads="lease", leader_guard=False).start_workload(),
    "requests": lambda: Cluster().start_workload(requests=["GET x LEASE"]),
    "action": lambda: Cluster().act(StartWorkload(50, requests=["GET x LEASE"])),
    "study": lambda: under_load(seed=1, read_share=0.5, reads="lease", leader_guard=False),
}


@pytest.mark.parametrize("name", LEASE_READS)
def test_lease_reads_are_refused_if_there_are_no_leases(name: str):
    with pytest.raises(ConfigError, match="leader_guard=True"):
        LEASE_READS[name]()


def test_a_refused_lease_read_is_not_sent():
    cluster = Cluster()
    with pytest.raises(ConfigError):
        cluster.client().get("x", mode="lease")
    assert cluster.scenario.actions == ()


def test_generated_code_repeats_a_lease_read_that_a_hunt_has_sent_without_leases():
    cluster = Cluster(size=3)
    cluster.act(Submit(300, "C1", "GET x LEASE", "S2"))
    cluster.run_for(600)
    namespace: dict = {}
    exec(cluster.as_code(), namespace)
    assert diff(namespace["cluster"], cluster) is None


async def lease_reader(client):
    with suppress(TimeoutError):
        await client.get("x", mode="lease")


def test_a_hunt_runs_a_program_with_and_without_leases():
    for has_guard in (False, True):
        config = Config(reads="lease", leader_guard=has_guard)
        assert hunt(workload=lease_reader, config=config, seeds=3, cores=1) is None


def test_a_rule_for_reads_may_have_its_own_leases():
    def own_read(me, request):
        return answer_read(me, request)

    cluster = Cluster(size=3, rules=Rules(answer_read=own_read))
    assert cluster.client().get("x", mode="lease") is None


@pytest.mark.parametrize("intervals", [1, 2, 10, 20])
def test_run_for_includes_the_heartbeat_at_its_end(intervals: int):
    for seed in seeds(40, weekly=200):
        cluster = Cluster(size=3, seed=seed, checks=False)
        cluster.run_until(lambda cluster: cluster.view.leaders)
        cluster.run_for(50 * intervals)
        sent_count = cluster.totals.messages
        cluster.run_for(1e-6)
        assert cluster.totals.messages == sent_count, seed
