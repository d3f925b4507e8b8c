"""Plain sums, pivots and joins give the numbers that the views of the trace give."""

import re
from collections.abc import Callable
from functools import partial
from itertools import pairwise
from pathlib import Path

import pandas as pd
import plotly.express as px
import pytest
from helpers.recorded_runs import every_run, plain, run_of
from helpers.samples import sample

from raftcore import Cluster, Config, Recording
from raftcore.bugs import PLANTED_BUGS
from raftcore.errors import ConfigError
from raftcore.recording.table_schemas import KEYS, TABLES
from raftcore.vocabulary.events import Committed
from raftcore.vocabulary.values import decode_value


@every_run
def test_keys_identify_rows_and_every_interval_has_a_duration(seed: int) -> None:
    run = run_of(seed).recording
    for name, columns in TABLES.items():
        table = getattr(run, name)
        assert name not in KEYS or not table.duplicated(list(KEYS[name])).any(), name
        assert "open" not in columns or table["duration_ms"].between(0, run.now_ms).all(), name
    assert run.servers.query("server == 'S1'")["duration_ms"].sum() == pytest.approx(run.now_ms)
    assert run.leaderships.eval("duration_ms - stale_ms").sum() <= run.now_ms


def run_from_logs(run_ms: float) -> Cluster:
    """Its first entries have no leader. Early on, whole columns and tables have no values."""
    cluster = Cluster(logs={"S1": "1 1", "S2": "1 2", "S3": "1"})
    cluster.submit("SET x 1")
    cluster.run_for(run_ms)
    return cluster


@pytest.mark.parametrize("option", ["future.distinguish_nan_and_na", "future.python_scalars"])
@pytest.mark.parametrize(
    "make_cluster",
    [
        Cluster,
        *(partial(run_of, seed) for seed in sample(range(3), every=3, start=2)),
        *(partial(run_from_logs, run_ms) for run_ms in (1, 1_000)),
    ],
)
def test_the_future_options_of_pandas_change_no_table(
    option: str, make_cluster: Callable[[], Cluster], tmp_path: Path
) -> None:
    run = make_cluster().recording
    usual = {name: plain(getattr(run, name)) for name in TABLES}

    with pd.option_context(option, True):
        run.save(tmp_path / "run.parquet")
        loaded = Recording.load(tmp_path / "run.parquet")
        for name in TABLES:
            assert plain(getattr(loaded, name)) == usual[name], name


@every_run
def test_each_moment_equals_its_view(seed: int) -> None:
    run = run_of(seed).recording
    step_ms = run.now_ms / 10
    stores, faults = plain(run.stores_at(every_ms=step_ms)), run.faults
    entries = {(row.index, row.term): row for row in run.entries.itertuples()}
    for at_ms, states in run.servers_at(every_ms=step_ms).groupby("at_ms"):
        view = run.trace.view_at(at_ms)
        servers = view.servers.values()
        assert set(plain(states[["server", "term", "last_index"]])) == {
            (it.id, it.current_term, it.log.last_index) for it in servers
        }
        assert set(plain(states[["server", "snapshot_index"]])) == {
            (it.id, it.log.base_index) for it in servers
        }
        if view.leader and view.servers[view.leader].current_term == states["term"].max():
            assert set(states.query("member")["server"]) == set(view.configuration.members)
            assert set(states.query("learner")["server"]) == set(view.configuration.learners)
        assert {row[1:4] for row in stores if row[0] == at_ms} == {
            (it.id, key, decode_value(text))
            for it in servers
            for key, text in it.encoded_store.items()
        }
        active = faults[(faults["from_ms"] <= at_ms) & ~(faults["to_ms"] <= at_ms)]
        stopped = active[active["kind"].isin(["crash", "halt", "pause"])]["servers"]
        assert sorted(stopped) == sorted(it.id for it in servers if it.paused or not it.alive)
        is_cut = any(not link.up for link in view.links.values())
        assert active["kind"].isin(["partition", "isolate", "cut"]).any() == is_cut
        for it in servers:
            for index in range(it.log.base_index + 1, it.commit_index + 1):
                assert entries[index, it.log[index].term].committed_at_ms <= at_ms


def test_plotly_express_colors_by_each_column_that_is_not_a_number() -> None:
    run = run_of(3).recording
    tables = [getattr(run, name) for name in TABLES]
    tables += [run.servers_at(every_ms=100), run.stores_at(every_ms=100)]
    # plotly is slow, and what matters is the dtype and whether a value is missing
    columns = [table[name] for table in tables for name in table.select_dtypes(exclude="number")]
    kinds = {(str(column.dtype), column.hasnans): column for column in columns if column.count()}
    assert {("str", True), ("category", True), ("bool", False)} <= kinds.keys()
    for column in kinds.values():
        sample = column[~column.isna().duplicated()].to_frame("color")
        figure = px.scatter(sample.assign(x=1), x="x", color="color")
        assert str(column.dropna().iloc[0]) in [trace.name for trace in figure.data]


def test_the_length_of_a_log_follows_from_where_its_snapshot_ends() -> None:
    cluster = Cluster(size=3, seed=2, config=Config(snapshot_every=20))
    cluster.start_workload(rate=40)
    cluster.run_for(3_000)
    states = cluster.recording.servers_at()
    assert states["snapshot_index"].min() >= 20
    lengths = [len(cluster.servers[name].log) for name in states["server"]]
    assert list(states["last_index"] - states["snapshot_index"]) == lengths


def test_only_members_lag_even_if_a_removed_server_never_learns_of_it() -> None:
    cluster = Cluster(size=5, seed=1)
    cluster.start_workload()
    cluster.run_for(1_000)
    removed = next(name for name in cluster.server_ids if name != cluster.leader)
    cluster.crash(removed)
    cluster.remove_server(removed)
    outsider = cluster.create_server()
    cluster.run_for(3_000)
    run = cluster.recording
    assert run.servers_at(999)["member"].all()
    states = run.servers_at().set_index("server")
    assert set(states.index[~states["member"]]) == {removed, outsider}
    assert states["lag"].notna().equals(states["member"])
    assert run.servers_at(every_ms=50)["lag"].max() < 10


def test_a_server_is_a_learner_while_it_is_a_member_without_a_vote() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.run_until_converged()
    voters = list(cluster.server_ids)
    new = cluster.create_server()
    for is_voter, learners in [(False, [new]), (True, []), (False, [new]), (False, [])]:
        cluster.change_membership([*voters, new] if is_voter else voters, learners=learners)
        cluster.run_for(1_000)
        assert list(cluster.recording.servers_at().query("learner")["server"]) == learners
    states = cluster.recording.servers_at(every_ms=5)
    assert set(states.query("learner")["server"]) == {new}
    for at_ms, is_learner in plain(states[states["server"] == new][["at_ms", "learner"]]):
        assert is_learner == (new in cluster.trace.view_at(at_ms).configuration.learners)


def test_lost_messages_cause_no_outage_but_a_gap_between_commits() -> None:
    cluster = Cluster(size=3, seed=1, config=Config(election_timeout_ms=(1_000, 2_000)))
    cluster.run_until_elected()
    cluster.start_workload(rate=200, read_share=0)
    cluster.run_for(500)
    cluster.set_clock_rate(cluster.leader, 1.01)  # a harmless fault
    cluster.run_for(500)
    cluster.set_clock_rate(cluster.leader, 1)
    for follower in set(cluster.server_ids) - {cluster.leader}:
        cluster.set_link(cluster.leader, follower, loss=0.6)
    cluster.run_for(2_000)
    harmless, loss = cluster.recording.faults.itertuples()
    assert loss.outage_ms == harmless.outage_ms == 0
    assert loss.longest_commit_gap_ms > 3 * harmless.longest_commit_gap_ms


@every_run
def test_the_longest_commit_gap_of_a_fault_follows_from_the_trace(seed: int) -> None:
    run = run_of(seed).recording
    commits_ms = []
    highest = 0
    for event in run.trace:
        if isinstance(event, Committed) and event.index > highest:
            highest = event.index
            commits_ms.append(event.at_ms)
    for fault in run.faults.fillna({"to_ms": run.now_ms}).itertuples():
        within = [at_ms for at_ms in commits_ms if fault.from_ms < at_ms < fault.to_ms]
        gaps = pairwise([fault.from_ms, *within, fault.to_ms])
        assert fault.longest_commit_gap_ms == max(end - start for start, end in gaps)


def test_open_intervals_grow_even_without_events() -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    run = cluster.recording
    assert run.leaderships["duration_ms"].sum() + run.outages["duration_ms"].sum() == 1_000
    for server in cluster.server_ids:
        cluster.crash(server)
    for down_ms in (4_500, 9_000):
        cluster.run_for(4_500)
        assert plain(run.outages[["to_ms", "duration_ms", "open"]])[-1] == (None, down_ms, True)
        assert run.faults["outage_ms"].sum() == down_ms


def test_each_fault_is_one_row() -> None:
    cluster = Cluster(size=5, seed=7)
    cluster.partition({"S1", "S2"})
    cluster.run_for(100)
    cluster.heal()
    cluster.cut("S3", "S4")
    cluster.isolate("S5")
    cluster.set_clock_rate("S1", 2)
    cluster.set_disk("S2", sync_ms=50)
    cluster.run_for(100)
    cluster.set_clock_rate("S1", 1)
    cluster.heal()
    assert plain(cluster.recording.faults[["kind", "servers", "from_ms", "to_ms"]]) == [
        ("partition", "S1 S2", 0, 100),
        ("cut", "S3 S4", 100, 200),
        ("isolate", "S5", 100, 200),
        ("clock", "S1", 100, 200),
        ("disk", "S2", 100, None),
    ]


@pytest.mark.parametrize("kind", ["crash", "pause", "partition", "loss", "delay"])
@pytest.mark.parametrize("hits_leader", [False, True])
def test_a_fault_of_the_nemesis_is_one_row(kind: str, hits_leader: bool) -> None:
    cluster = Cluster(size=3, seed=1)
    cluster.start_nemesis(kind, every_ms=2_000, leader_share=float(hits_leader))
    cluster.run_for(2_500)
    faults = cluster.recording.faults[["kind", "duration_ms", "hit_leader"]]
    assert plain(faults) == [(kind, 1_000, hits_leader)]


def test_commit_latency_does_not_depend_on_the_clock_of_the_leader() -> None:
    cluster = Cluster(size=3, seed=1, config=Config(delay_ms=(10, 10)))
    cluster.run_for(1_000)
    cluster.set_clock_rate(cluster.leader, 1.5)
    cluster.run_for(1_000)
    cluster.client("C1").set("x", 1)
    assert cluster.recording.entries["commit_latency_ms"].between(20, 50).all()


def test_a_table_can_be_changed_after_the_run_has_gone_on() -> None:
    cluster = Cluster(size=3, seed=1)
    events = cluster.recording.events
    cluster.run_for(500)
    assert len(cluster.recording.events) > len(events)
    events.loc[0, ["at_ms", "term"]] = 7
    assert cluster.recording.events["at_ms"][0] == 0


@pytest.mark.parametrize(
    "arguments",
    [{"at_ms": -1}, {"at_ms": 1e9}, {"at_ms": "1s"}, {"every_ms": 0}, {"at_ms": 0, "every_ms": 1}],
)
def test_a_bad_moment_is_refused(arguments: dict) -> None:
    with pytest.raises(ConfigError, match=next(iter(arguments))):
        run_of(0).recording.servers_at(**arguments)


def test_a_path_in_place_of_a_run_points_to_load() -> None:
    with pytest.raises(ConfigError, match=r"Recording\.load"):
        Recording("run.parquet")


def test_parquet_is_not_saved_as_a_csv_file(tmp_path: Path) -> None:
    with pytest.raises(ConfigError, match="to_csv"):
        Cluster(size=1).recording.save(tmp_path / "run.csv")
    assert not list(tmp_path.iterdir())


def test_the_documented_code_avoids_the_common_mistakes() -> None:
    cluster = Cluster(size=3, seed=1)
    for command in ("SET lock free", "CAS lock free a", "CAS lock free b", "CAS lock a free"):
        cluster.run_for(1_000)
        cluster.submit(command)
    cluster.crash(next(it for it in cluster.server_ids if it != cluster.leader))
    cluster.run_for(1_000)
    page = (Path(__file__).parents[2] / "docs" / "use" / "data.md").read_text(encoding="utf-8")
    section = page.split("## Common mistakes")[1].split("\n## ")[0]
    names = {"pd": pd, "px": px, "run": cluster.recording}
    exec("".join(re.findall(r"```python\n(.*?)```", section, re.DOTALL)), names)
    assert names["longest_gap_ms"] == pytest.approx(2_000, abs=50)
    assert (names["per_100_ms"].sum(), names["per_100_ms"].min()) == (3, 0)
    assert names["stale_ms"].idxmin() == cluster.leader
    assert list(names["during_fault"]) == [False, False, False, True]
    assert list(names["held"]["value"]) == ["free", "a", "free"]
    assert names["held"]["duration_ms"].iloc[1] == pytest.approx(2_000, abs=50)


def test_no_column_has_numbers_as_text() -> None:
    """Only the keys and values of the store may be text that looks like a number."""
    broken = next(iter(PLANTED_BUGS.values())).reproduce()
    assert broken.violations
    for run in (run_of(0).recording, run_of(1).recording, broken.recording):
        tables = [getattr(run, name) for name in TABLES]
        for table in (*tables, run.servers_at(run.now_ms), run.stores_at(run.now_ms)):
            texts = table.select_dtypes(exclude=["number", "bool"])
            for name in set(texts) - {"key", "value", "result"}:
                assert not texts[name].astype(str).str.fullmatch(r"[-\d. ]+").any(), name
