"""Sweeps vary any option of a run, and the measures say what happened in it."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial
from math import inf

import pytest
from msgspec.structs import asdict

from raftcore import Cluster, Config, ReadMode, Rules
from raftcore.actions import Submit
from raftcore.cluster.state.warm_up import WARM_UP_MS
from raftcore.errors import ConfigError
from raftcore.study import campaign, grid, measures
from raftcore.study.load_trial import under_load
from raftcore.study.raft_paper import downtime
from raftcore.study.thesis import earliest_timeout, expected_downtime

constant = partial(
    under_load, size=3, run_ms=1_000, commands_per_s=200, clients=20, delay_ms=(10, 10), sync_ms=0
)
"""A second of commands. Without faults, a round trip takes 20 ms."""


def with_a_crash(seed: int, **options: object) -> Cluster:
    run = constant(seed, run_ms=1, **options)
    run.start_nemesis("crash", every_ms=600, leader_share=1)
    run.run_for(890)
    return run


def test_measures_of_a_run_in_which_the_leader_crashed():
    run = with_a_crash(1, read_share=0.5, reads=ReadMode.STALE)
    start, crash = run.recording.outages.itertuples()
    available = measures.availability(run)
    assert available["availability"] == pytest.approx(
        1 - crash.duration_ms / (run.now_ms - start.to_ms)
    )
    assert (available["outages"], available["longest_outage_ms"]) == (1, crash.duration_ms)
    assert measures.elections(run)["elections"] == 2
    assert (
        measures.elections(run)["election_p50_ms"]
        == measures.commit_latency(run)["commit_p50_ms"]
        == 20
    )
    assert measures.client_latency(run)["latency_p99_ms"] > 200
    assert measures.traffic(run)["messages_per_command"] > 2


@pytest.mark.filterwarnings("ignore:.* the clients' own time")  # true with loss
@pytest.mark.filterwarnings("ignore:client_latency leaves")  # true soon after a crash
def test_throughput_is_the_same_without_a_trace():
    run, untraced = (
        with_a_crash(3, clients=None, loss=0.1, trace=trace) for trace in (True, False)
    )
    assert measures.throughput(run) == measures.throughput(untraced)
    rates, traffic = measures.throughput(untraced), measures.traffic(run)
    assert rates["answered_per_s"] == measures.client_latency(run)["answered_per_s"]
    assert rates["messages_per_s"] == pytest.approx(traffic["messages"] / 0.891)
    for rate, cost in [("answered", "command"), ("entries", "entry")]:
        messages_per_s = rates[f"{rate}_per_s"] * traffic[f"messages_per_{cost}"]
        assert messages_per_s == pytest.approx(rates["messages_per_s"])
    assert run.totals.commit_index == run.recording.servers["commit_index"].max()
    assert run.totals.term == run.recording.servers["term"].max()


def test_throughput_counts_what_was_committed_before_all_servers_restarted():
    run = constant(3, trace=False)
    before = measures.throughput(run)
    for server in run.server_ids * 2:
        run.crash(server)
        run.restart(server)
    assert measures.throughput(run)["entries_per_s"] == before["entries_per_s"] > 0


def test_measures_of_a_run_without_anything_to_measure():
    run = Cluster(3)
    assert measures.availability(run)["availability"] == 0
    for measure in (measures.commit_latency, measures.client_latency):
        assert set(measure(run).values()) == {None}


def test_nothing_is_measured_during_the_warm_up():
    run = Cluster(1)
    run.start_workload(rate=50)
    run.run_for(499)
    assert run.totals.answered > 0
    assert measures.throughput(run)["answered_per_s"] is None
    for measure in (measures.commit_latency, measures.client_latency, measures.traffic):
        assert set(measure(run).values()) == {None}


def test_only_the_first_workload_warms_up_also_in_a_fork():
    run = constant(1, commands_per_s=20)
    run.start_workload(rate=100)
    run.run_for(1_000)
    rates = measures.throughput(run.fork())
    assert rates["answered_per_s"] == measures.client_latency(run.recording)["answered_per_s"]
    assert rates["submitted_per_s"] == pytest.approx(60, rel=0.25)


@pytest.mark.parametrize("name", ["commit_latency", "client_latency", "throughput", "traffic"])
def test_the_help_names_the_warm_up_and_what_the_simulator_leaves_out(name):
    for function in (getattr(measures, name), under_load):
        assert "bandwidth" in function.__doc__
        assert f"{WARM_UP_MS:g} ms" in function.__doc__


def test_a_session_is_no_command():
    run = Cluster(3, seed=2)
    run.client("C1").set("x", 1)
    latency = measures.commit_latency(run)
    assert latency["commit_p50_ms"] == latency["commit_p99_ms"], "only one command was committed"


def test_sweep_varies_configuration_workload_and_rules():
    points = grid(loss=[0.0, 0.2], commands_per_s=[20, 200], rules={"Raft": Rules()})
    with ThreadPoolExecutor(1) as thread:
        table = campaign(
            partial(constant, clients=None),
            measure=measures.traffic,
            seeds=1,
            parameters=points,
            executor=thread,
            on_progress=lambda _progress: None,
        )
    assert table["failure"].isna().all()
    assert (table["rules"] == "Raft").all()
    assert table["messages"].nunique() == len(points) == 4


def test_each_field_of_config_can_be_a_parameter():
    point = asdict(Config())
    with ThreadPoolExecutor(1) as thread:
        table = campaign(
            under_load,
            measures.throughput,
            seeds=1,
            parameters=[{**point, "run_ms": 50}],
            executor=thread,
            on_progress=str,
        )
    assert table["failure"].isna().all()
    assert table["reads"].tolist() == [ReadMode.READ_INDEX]


def test_a_recording_is_measured_like_its_cluster():
    run = constant(3)
    assert measures.commit_latency(run.recording) == measures.commit_latency(run)


@pytest.mark.parametrize(
    "call, sentence",
    [
        (
            lambda: measures.availability("run.parquet"),
            "'run.parquet'.*cluster or a recording",
        ),
        (lambda: downtime(3), "3 is not a run"),
        (lambda: measures.throughput(None), "None is not a run"),
        (lambda: earliest_timeout("4"), "servers='4' must be a whole number"),
        (lambda: expected_downtime(5, 4, "0.1"), "latency='0.1' must be a fraction"),
    ],
)
def test_wrong_arguments_are_named(call, sentence):
    with pytest.raises(ConfigError, match=sentence):
        call()


@pytest.mark.parametrize(
    "wrong",
    [
        {"clients": 0},
        {"run_ms": -1},
        {"run_ms": inf},
        {"commands_per_s": inf},
        {"read_share": 2},
        {"losses": 0.1},
    ],
)
def test_wrong_options_are_named(wrong):
    [name] = wrong
    with pytest.raises((ConfigError, TypeError), match=name):
        under_load(1, **wrong)


def test_commands_that_wait_at_their_client_count_for_latency_and_as_unanswered():
    run = Cluster(3, 1, Config(delay_ms=(10, 10), sync_ms=0))
    run.client("C1").set("x", 0)
    begin_ms = run.now_ms
    for value in range(10):
        run.submit(f"SET x {value}")
    run.run_for(170)  # each takes 40 ms
    table = run.recording.operations[1:]
    assert list(table["outcome"]) == [*["ok"] * 4, "pending", *["unsent"] * 5]
    assert list(table["called_at_ms"][:5] - begin_ms) == pytest.approx([0, 40, 80, 120, 160])
    assert list(table["latency_ms"][:4]) == pytest.approx([40, 80, 120, 160])
    # The pending command is left out, since the first write took longer than it has waited.
    assert measures.client_latency(run)["unanswered"] == pytest.approx(5 / 10)
    for server in run.server_ids:
        run.crash(server)
    run.run_for(1_000)
    assert measures.client_latency(run)["unanswered"] == pytest.approx(6 / 11)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.* the clients' own time")
def test_on_a_lossy_network_the_unanswered_share_is_that_of_all_submitted_commands():
    with pytest.warns(UserWarning, match="clients=5"):
        run = under_load(0, loss=0.3, clients=5)
    answered = run.recording.operations["outcome"].isin(["ok", "failed"]).sum()
    unanswered = measures.client_latency(run)["unanswered"]
    submitted = sum(type(getattr(event, "action", None)) is Submit for event in run.trace)
    warm_up = (run.recording.operations["returned_at_ms"] < run.now_ms - 10_000).sum()
    # Each client may have one command on its way, which is not overdue yet.
    shares = [(due - answered) / (due - warm_up) for due in range(submitted - 5, submitted + 1)]
    assert unanswered in shares
    assert unanswered > 0.8


def test_a_run_that_never_has_a_leader_is_one_outage():
    cluster = Cluster(size=3)
    cluster.partition({"S1"}, {"S2"}, {"S3"})
    cluster.run_for(1_000)
    expected = {"availability": 0, "outages": 1, "longest_outage_ms": 1_000}
    expected |= {"answered_in_time": None, "longest_wait_ms": None}
    assert measures.availability(cluster) == expected
