"""A workload sends commands until it is stopped, and everything that repeats a run repeats them."""

import re

import pytest
from helpers.answers import answer_to

from raftcore import Cluster, Config, ConfigError, ControlError, ReadMode, Recording
from raftcore.actions import StartWorkload, Submit
from raftcore.cluster.api.forks import begin_fork
from raftcore.vocabulary.actions import FAULT_KINDS, client_names
from raftcore.vocabulary.commands import Get, Set
from raftcore.vocabulary.events import Acted, Completed, Invoked, Queued


def submitted(cluster):
    actions = (event.action for event in cluster.trace if isinstance(event, Acted))
    return [action for action in actions if isinstance(action, Submit)]


def busy(seed=1, **options):
    cluster = Cluster(seed=seed, **options)
    cluster.start_workload()
    cluster.start_nemesis(FAULT_KINDS, every_ms=400)
    return cluster


def test_the_latest_settings_hold_until_it_is_stopped():
    cluster = Cluster(3)
    cluster.start_workload(clients=9)
    with pytest.warns(UserWarning, match="clients=2"):
        cluster.start_workload(clients=2, rate=400, read_share=0.25, keys=3)
    cluster.run_for(1_000)
    cluster.stop_workload()
    cluster.run_for(500)
    commands = [action.command for action in submitted(cluster)]
    assert len(commands) == pytest.approx(400, rel=0.15)
    assert sum(isinstance(command, Get) for command in commands) == pytest.approx(100, rel=0.3)
    assert len({command.key for command in commands}) == 3
    assert {action.client for action in submitted(cluster)} == {"C101", "C102"}
    values = [command.value for command in commands if isinstance(command, Set)]
    assert len(set(values)) == len(values)
    assert answer_to(cluster, "SET x 1").latency_ms < 300, "it does not wait for the backlog"


@pytest.mark.parametrize(
    "rate, config", [(1_000, Config()), (200, Config(delay_ms=(40, 50), sync_ms=10))]
)
def test_by_default_there_are_enough_clients_for_the_rate(rate, config):
    cluster = Cluster(3, seed=1, config=config)
    cluster.run_until_elected()
    cluster.start_workload(rate=rate)
    cluster.run_for(2_000)
    operations = cluster.recording.operations
    last_second = operations[operations["returned_at_ms"] > cluster.now_ms - 1_000]
    assert len(last_second) == pytest.approx(rate, rel=0.2)
    assert (last_second["called_at_ms"] - last_second["submitted_at_ms"]).median() == 0


@pytest.mark.parametrize(
    "size, config",
    [
        (3, Config()),
        (1, Config(sync_ms=10)),
        (3, Config(reads=ReadMode.STALE)),
        (3, Config(reads=ReadMode.LOG, sync_ms=20)),
        (3, Config(delay_ms=(0, 40), delay_quantiles=(0, 0.1, 0.2, 1), reply_delays_ms=(1, 3))),
    ],
)
def test_too_few_clients_get_one_warning_with_the_rate_that_they_manage(size, config):
    cluster = Cluster(size, seed=1, config=config)
    cluster.run_until_elected()
    with pytest.warns(UserWarning, match="clients=4 .* 300 ") as caught:
        cluster.start_workload(clients=4, rate=300)
    [warning] = [warning for warning in caught if "stale" not in str(warning.message)]
    assert warning.filename == __file__
    cluster.run_for(2_000)
    cluster.fork(cluster.now_ms)  # another warning would be an error
    answered = (cluster.recording.operations["outcome"] == "ok").sum()
    promised = int(re.search(r"about (\d+)", str(warning.message))[1])
    assert answered / 2 == pytest.approx(promised, rel=0.25)


@pytest.mark.parametrize("seed", range(3))
def test_a_command_is_queued_only_if_all_clients_are_busy(seed):
    cluster = busy(seed, size=3, config=Config(client_limit_ms=400))
    for clients in (6, 3, 8):  # A new workload inherits clients that are still busy.
        cluster.act(StartWorkload(cluster.now_ms, clients, rate=30))
        for name in ("C101", "C102", "C103"):
            cluster.run_for(400)
            cluster.act(Submit(cluster.now_ms, name, Get("by_hand")))
    busy_clients = set()
    queued_count = 0
    for event in cluster.trace:
        match event:
            case Acted(action=StartWorkload() as workload):
                all_clients = set(client_names(workload))
            case Invoked():
                busy_clients.add(event.client)
            case Completed():
                busy_clients.remove(event.client)
            case Queued() if event.command != Get("by_hand"):
                assert all_clients <= busy_clients
                queued_count += 1
    assert queued_count > 0


@pytest.mark.parametrize("rate, clients", [(10, None), (50, None), (50, 500)])
def test_the_tail_latency_of_a_calm_cluster_is_two_round_trips_and_two_syncs(rate, clients):
    cluster = Cluster(3, seed=1)
    cluster.run_until_elected()
    cluster.start_workload(rate=rate, clients=clients, read_share=0)
    cluster.run_for(400 * 1_000 / rate)
    slowest_ms = 4 * max(cluster.config.delay_ms) + 2 * cluster.config.sync_ms
    assert cluster.recording.operations["latency_ms"].quantile(0.95) <= slowest_ms


def test_under_overload_commands_keep_arriving_and_their_wait_counts_as_latency():
    tables = []
    for clients in (2, 50):
        cluster = Cluster(3, seed=1)
        cluster.run_until_elected()
        cluster.act(StartWorkload(cluster.now_ms, clients, rate=100))
        cluster.run_for(1_500)
        tables.append(cluster.recording.operations)
    overloaded, calm = tables
    assert list(overloaded["submitted_at_ms"]) == list(calm["submitted_at_ms"])
    assert overloaded["latency_ms"].median() > 5 * calm["latency_ms"].median()


def test_an_action_without_clients_has_the_same_ones_in_generated_code():
    cluster = Cluster(3)
    cluster.act(StartWorkload(0.0, rate=100))
    cluster.run_for(1_000)
    assert len({action.client for action in submitted(cluster)}) > 10
    cell = {}
    exec(cluster.as_code(), cell)
    assert submitted(cell["cluster"]) == submitted(cluster)


def test_forks_links_code_and_recordings_repeat_load_and_faults(tmp_path):
    cluster = busy()
    cluster.run_for(700)
    cluster.client("C1").set("x", 1)
    cluster.run_to(3_100)
    cluster.recording.save(tmp_path / "run.parquet")
    url, cell = cluster.to_url("https://example.org"), {}
    exec(cluster.as_code(), cell)
    saved = Cluster.from_scenario(Recording.load(tmp_path / "run.parquet").scenario)
    runs = [cluster, cluster.fork(750), Cluster.from_url(url), cell["cluster"], saved]
    for run in runs:
        run.run_to(4_000)
    assert len({run.trace.to_bytes() for run in runs}) == 1
    assert len(url) < 600


def test_undoing_the_nemesis_leaves_the_same_load():
    cluster = busy()
    cluster.run_to(1_000)
    undone = begin_fork(cluster, 1_000, without={1})
    undone.run_to(1_000)
    assert undone.view.nemesis is None
    for action, original in zip(submitted(undone), submitted(cluster), strict=True):
        assert (action.at_ms, action.command) == (original.at_ms, original.command)


def test_the_run_depends_on_the_seed_but_not_on_slices_or_the_trace():
    whole, sliced, other = busy(), busy(trace=False), busy(seed=2)
    whole.run_for(2_000)
    other.run_for(2_000)
    for _ in range(250):
        sliced.run_for(8)
    assert whole.totals == sliced.totals
    assert submitted(whole) != submitted(other)


@pytest.mark.parametrize(
    "method, arguments, named",
    [
        ("start_workload", {"rate": 0}, "rate"),
        ("start_workload", {"rate": "fast"}, "rate"),
        ("start_workload", {"clients": 10_000}, "clients"),
        ("start_workload", {"keys": 1.5}, "keys"),
        ("start_workload", {"read_share": 50}, "read_share"),
        ("start_nemesis", {"kinds": "kill"}, "kill.*crash.*partition"),
        ("start_nemesis", {"kinds": []}, "crash"),
        ("start_nemesis", {"every_ms": 0}, "every_ms"),
        ("start_nemesis", {"duration_ms": 9_000}, "duration_ms.*every_ms"),
        ("stop_workload", {}, "start_workload"),
        ("stop_nemesis", {}, "start_nemesis"),
    ],
)
def test_a_bad_call_is_explained_and_changes_nothing(method, arguments, named):
    cluster = Cluster(3)
    with pytest.raises((ConfigError, ControlError), match=named):
        getattr(cluster, method)(**arguments)
    assert cluster.trace.to_bytes() == Cluster(3).trace.to_bytes()
