"""Workloads whose clients are always busy, and whose values have a given size."""

import pytest

from raftcore import Cluster, ConfigError, Scenario
from raftcore.study import throughput, under_load


@pytest.mark.parametrize("clients", [1, 4])
def test_each_client_writes_once_in_two_round_trips(clients):
    cluster = under_load(
        1, size=3, run_ms=2_000, clients=clients, always_busy=True, delay_ms=(25, 25), sync_ms=0
    )
    assert throughput(cluster)["answered_per_s"] == pytest.approx(10 * clients, rel=0.06)
    assert cluster.recording.parameters["workload_rate"] == 0


@pytest.mark.parametrize("always_busy", [False, True])
def test_values_have_their_size_and_files_and_tests_repeat_the_run(always_busy):
    load = {"always_busy": True, "clients": 10} if always_busy else {}
    cluster = under_load(1, size=3, run_ms=100, value_bytes=300, **load)
    copy = Cluster.from_scenario(Scenario.from_json(cluster.scenario.to_json()))
    copy.run_to(cluster.now_ms)
    assert copy.totals == cluster.totals
    namespace = {}
    exec(cluster.as_test(), namespace)
    (test,) = (value for name, value in namespace.items() if name.startswith("test_"))
    test()
    cluster.run_for(1_000)
    assert len(cluster.client().get("order:1")) == 300


@pytest.mark.parametrize("reads", ["lease", "read index", "stale", "log"])
def test_reads_of_large_values_are_limited_by_the_bandwidth(reads):
    load = {"always_busy": True, "clients": 10, "read_share": 1, "value_bytes": 20_000}
    cluster = under_load(1, run_ms=2_000, bandwidth_mbps=10, reads=reads, trace=False, **load)
    senders = 5 if reads == "stale" else 1
    assert 40 < throughput(cluster)["answered_per_s"] < 70 * senders
    assert len(cluster.client().get("order:1")) == 20_000


@pytest.mark.parametrize("read_share", [0.5, 1])
def test_every_key_has_a_value_for_the_reads(read_share):
    cluster = under_load(
        1, size=3, run_ms=1, read_share=read_share, value_bytes=300, bandwidth_mbps=10
    )
    store = cluster.servers[cluster.leader].kv_store
    assert [len(store[key]) for key in store if key != "warm-up"] == [300] * 10


def test_without_a_limit_no_key_is_written_in_advance_as_in_1_1():
    cluster = under_load(1, size=3, run_ms=1, read_share=1, value_bytes=300)
    assert list(cluster.servers[cluster.leader].kv_store) == ["warm-up"]


def test_a_value_that_cannot_be_written_in_time_is_refused():
    settings = {"bandwidth_mbps": 1, "client_limit_ms": 500}
    with pytest.raises(ConfigError, match=r"value_bytes=100000 .* client_limit_ms=500"):
        under_load(1, size=3, run_ms=1, read_share=1, value_bytes=100_000, **settings)


def test_time_passes_without_delays_and_the_clients_can_be_stopped():
    cluster = Cluster(size=1, seed=1, delay_ms=(0, 0), sync_ms=0)
    cluster.run_for(500)
    cluster.start_workload(clients=1, always_busy=True)
    cluster.run_for(1)
    cluster.stop_workload()
    submitted = cluster.totals.submitted
    cluster.run_for(10)
    assert cluster.totals.answered == submitted > 1


@pytest.mark.parametrize(
    "options",
    [
        {"value_bytes": 0},
        {"value_bytes": "4 kB"},
        {"value_bytes": 2_000_000},
        {"always_busy": "yes"},
        {"commands_per_s": 20, "always_busy": True},
    ],
)
def test_a_bad_option_is_named(options):
    with pytest.raises(ConfigError, match=next(iter(options))):
        under_load(1, **options)


@pytest.mark.parametrize("wrong, right", [("rate", "commands_per_s"), ("busy", "always_busy")])
def test_an_unknown_option_leads_to_the_right_one(wrong, right):
    with pytest.raises(ConfigError, match=right):
        under_load(1, **{wrong: 1})


def test_the_advice_to_add_clients_mentions_a_limited_bandwidth():
    with pytest.warns(UserWarning, match="bandwidth_mbps"):
        Cluster(bandwidth_mbps=8).start_workload(clients=1, rate=160)
