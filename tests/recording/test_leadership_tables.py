"""The tables of pre-vote rounds, leaderships and removals, each compared with a plain walk over the
trace; and tables of several runs in one.
"""

import itertools
from collections import defaultdict
from math import isnan

import pandas as pd
import pytest
from helpers.in_memory_source import InMemorySource
from helpers.recorded_runs import every_run, plain, run_of
from solutions.plain_raft import PlainRaft

from raftcore import PRODUCTION, Cluster, Config, Role, Scenario
from raftcore.cluster.control.scripting import run_until_view
from raftcore.facts.outcomes import step_down_at
from raftcore.recording import Recording
from raftcore.recording.table_schemas import TABLES
from raftcore.trace.fold import apply_event, empty_view
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.messages import Entry

# ---- elections


@pytest.mark.parametrize("node", [None, PlainRaft])
@pytest.mark.parametrize("seed, gap_ms", [(0, 0), (1, 100), (2, 2_000)])
def test_servers_that_stand_alone_in_the_same_terms_split_no_vote(seed, gap_ms, node) -> None:
    cluster = Cluster(size=5, seed=seed, node=node)
    cluster.run_until_converged()
    for follower in cluster.followers[:2]:
        cluster.isolate(follower)
        cluster.run_for(gap_ms)
    cluster.run_for(2_000)
    elections = cluster.recording.elections.query("term > 1")
    assert elections["candidates"].str.contains(" ").any()
    assert not elections["split"].any()


@pytest.mark.parametrize("node", [None, PlainRaft])
def test_servers_that_all_vote_for_themselves_split_the_vote(node) -> None:
    cluster = Cluster(size=3, node=node)
    cluster.set_timers({"S1": 10, "S2": 10, "S3": 10})
    cluster.run_until_elected()
    assert list(cluster.recording.elections["split"]) == [True, False]


# ---- pre-votes


@pytest.mark.slow
@every_run
def test_pre_vote_rounds_equal_the_trace(seed: int) -> None:
    """Its server holds pre-votes in the views from its beginning to its end, but where it gave way
    to another.
    """
    cluster = run_of(seed)
    table = cluster.recording.pre_votes
    started = [
        (event.server, event.term, event.at_ms)
        for event in cluster.trace
        if isinstance(event, ev.PreVoteStarted)
    ]
    assert plain(table[["server", "term", "from_ms"]]) == started
    granted, denied = defaultdict(int), defaultdict(set)
    latest: dict[str, int] = {}
    numbers = itertools.count()  # a server that restarts at once may ask twice in one instant
    for event in cluster.trace:
        if isinstance(event, ev.PreVoteStarted):
            latest[event.server] = next(numbers)
        elif isinstance(event, ev.VoteCounted) and event.pre_vote:
            granted[latest[event.server]] += 1
        elif isinstance(event, ev.VoteDenied) and event.pre_vote and event.candidate in latest:
            row = latest[event.candidate]
            ended_ms = table["to_ms"][row]
            if event.term == started[row][1] and not event.at_ms > ended_ms:
                denied[row].add(event.server)
    assert table["granted"].tolist() == [granted[row] for row in range(len(table))]
    assert table["denied"].tolist() == [len(denied[row]) for row in range(len(table))]


@every_run
def test_every_candidate_had_a_pre_vote_round_or_a_forced_timeout(seed: int) -> None:
    cluster = run_of(seed)
    table = cluster.recording.pre_votes
    stood = {
        (e.server, e.term, e.at_ms)
        for e in cluster.trace
        if isinstance(e, ev.RoleChanged) and e.role is Role.CANDIDATE
    }
    for row in table[table["outcome"] == "stood for election"].itertuples():
        assert (row.server, row.term, row.to_ms) in stood
        assert row.granted >= 1
    running = table[table["outcome"] == "running"]
    assert running["to_ms"].isna().all()
    assert not running["server"].duplicated().any()


def test_every_outcome_of_a_pre_vote_round_occurs() -> None:
    outcomes = pd.concat([run_of(seed).recording.pre_votes for seed in range(16)])["outcome"]
    assert {"stood for election", "asked again", "heard a leader", "later term", "crashed"} <= set(
        outcomes
    )


@pytest.mark.parametrize(
    "winner, outcome", [("S1", "won the previous election"), ("S2", "heard a leader")]
)
def test_a_candidates_pre_vote_round_ends_when_its_election_is_decided(
    winner: str, outcome: str
) -> None:
    cluster = Cluster(
        size=3,
        seed=1,
        config=Config(delay_ms=(10, 10), pre_vote=True, check_quorum=True, leader_guard=False),
    )
    cluster.set_timers({"S1": 3, winner: 2})
    cluster.cut("S1", "S2")
    run_until_view(cluster, lambda view: view.servers["S1"].role is Role.CANDIDATE)
    cluster.heal()
    cluster.run_for(15)
    cluster.time_out("S1")
    cluster.run_for(100)
    assert (cluster.leader, cluster.view.servers["S1"].current_term) == (winner, 1)
    assert plain(cluster.recording.pre_votes[["server", "term", "outcome"]])[-1] == (
        "S1",
        2,
        outcome,
    )


def test_a_server_that_refuses_a_duplicated_request_counts_once() -> None:
    cluster = Cluster(size=3, seed=1, config=PRODUCTION)
    leader = cluster.run_until_elected()
    cluster.run_for(200)
    asking, other = (server for server in cluster.server_ids if server != leader)
    cluster.set_link(leader, asking, up=False)
    cluster.set_link(asking, other, duplication=1)
    cluster.time_out(asking)
    cluster.run_for(100)
    assert plain(cluster.recording.pre_votes[["server", "granted", "denied"]])[-1] == (asking, 1, 2)


# ---- elections


def test_votes_count_only_for_candidates() -> None:
    """With a wrong rule, a server may count a late vote in a later term, in which it is no
    candidate.
    """
    events = [
        ev.RoleChanged(1.0, "S1", Role.CANDIDATE, 1),
        *(ev.VoteCounted(2.0, server, "S3", 1) for server in ("S1", "S2")),
    ]
    table = Recording(
        InMemorySource(Trace(("S1", "S2", "S3"), events), Scenario(size=3, seed=0))
    ).elections
    assert plain(table[["candidates", "votes"]]) == [("S1", 1)]


# ---- leaderships


@pytest.mark.slow
@every_run
def test_leaderships_equal_the_trace(seed: int) -> None:
    cluster = run_of(seed)
    expected: list[list] = []
    leads: dict[str, int] = {}
    view = empty_view(cluster.trace.server_ids)
    for event in cluster.trace:
        view = apply_event(view, event)
        for server in (
            [view.servers[event.server]]
            if hasattr(event, "server") and event.server in view.servers
            else []
        ):
            if server.role is Role.LEADER and server.id not in leads:
                leads[server.id] = len(expected)
                expected.append([server.id, server.current_term, event.at_ms, None, None])
            elif server.role is not Role.LEADER and server.id in leads:
                expected[leads.pop(server.id)][3] = event.at_ms
            if server.id in leads and isinstance(event, ev.Committed):
                expected[leads[server.id]][4] = event.index
    table = cluster.recording.leaderships
    assert plain(table[["leader", "term", "from_ms", "to_ms", "commit_index"]]) == list(
        map(tuple, expected)
    )
    assert table["to_ms"].isna().tolist() == (table["ended_by"] == "leads").tolist()
    assert set(table["term"]) <= set(cluster.recording.elections["term"])


def test_leaderships_have_a_reason_for_their_end() -> None:
    cluster = Cluster(size=3, seed=7, config=PRODUCTION)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.isolate(cluster.leader)
    cluster.run_for(1_000)  # check-quorum
    cluster.heal()
    cluster.run_for(500)
    cluster.transfer_leadership(
        next(server for server in cluster.server_ids if server != cluster.leader)
    )
    cluster.run_for(500)
    cluster.crash(cluster.leader)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster.run_for(500)
    cluster.set_disk(cluster.leader, sync_fails=True)
    cluster.submit("SET x 1", through=cluster.leader)
    cluster.run_for(1_000)
    assert plain(cluster.recording.leaderships[["ended_by", "later_term"]]) == [
        ("stepped down", False),
        ("stepped down", True),
        ("crashed", False),
        ("halted", False),
    ]
    cluster = Cluster(size=3, seed=7, config=PRODUCTION)
    cluster.run_until(lambda cluster: cluster.leader)
    assert cluster.recording.leaderships["ended_by"].tolist() == ["leads"]


def assert_that_both_tables_tell_the_same_endings(run: Recording) -> None:
    """A leader steps down when it becomes a follower while it runs, for whatever reason."""
    words = {ev.RoleChanged: "stepped down", ev.Crashed: "crashed", ev.Halted: "halted"}
    led_terms: dict[str, int] = {}
    endings = {}
    for event in run.trace.select(frozenset(words), 0, len(run.trace)):
        role = getattr(event, "role", None)
        if term := led_terms.pop(event.server, None):
            is_later = role is not None and event.term > term
            endings[event.server, term] = (words[type(event)], is_later, event.at_ms)
        if role is Role.LEADER:
            led_terms[event.server] = event.term
    ended = run.leaderships.query("not open").set_index(["leader", "term"])
    rows = plain(ended[["ended_by", "later_term", "to_ms"]])
    assert dict(zip(ended.index, rows, strict=True)) == endings
    for outage in run.outages.fillna({"to_ms": run.now_ms}).itertuples():
        if outage.cause.removeprefix("leader ") in words.values():
            assert outage.cause in {
                f"leader {word}"
                for (leader, _), (word, _, at_ms) in endings.items()
                if leader == outage.leader and outage.from_ms <= at_ms <= outage.to_ms
            }


@every_run
def test_stepped_down_means_the_same_in_leaderships_and_outages(seed: int) -> None:
    assert_that_both_tables_tell_the_same_endings(run_of(seed).recording)


@every_run
def test_the_table_and_the_sentences_have_the_same_step_downs(seed: int) -> None:
    trace = run_of(seed).trace
    outcomes = [
        (step_down_at(trace, position), event.at_ms)
        for position, event in enumerate(trace)
        if isinstance(event, ev.RoleChanged)
        and trace.view_after(position).servers[event.server].role is Role.LEADER
    ]
    table = run_of(seed).recording.leaderships.query("ended_by == 'stepped down'")
    assert sorted(plain(table[["leader", "to_ms", "later_term"]])) == sorted(
        (outcome.server, at_ms, outcome.reason == "later term") for outcome, at_ms in outcomes
    )


def test_a_leader_that_hears_of_a_later_term_has_stepped_down_in_both_tables(tmp_path) -> None:
    cluster = Cluster(seed=1, loss=0.2)
    cluster.start_workload(rate=5, read_share=0)
    cluster.run_for(60_000)
    cluster.recording.save(tmp_path / "run.parquet")
    run = Recording.load(tmp_path / "run.parquet")
    outage_count = (run.outages["cause"] == "leader stepped down").sum()
    assert 0 < outage_count <= (run.leaderships["ended_by"] == "stepped down").sum()
    assert_that_both_tables_tell_the_same_endings(run)


# ---- removals


@pytest.mark.slow
@every_run
def test_removals_equal_the_views(seed: int) -> None:
    """Each removal and each append, in order, gives the length and the beginning of each log of the
    views.
    """
    cluster = run_of(seed)
    table, trace = cluster.recording.removals, cluster.trace
    told = cluster.recording.log.dropna(subset="removed_at_ms")
    left = table[table["removed_by"] != "compaction"]
    assert sorted(
        zip(told["removed_at_ms"], told["server"], told["removed_by"], told["index"], strict=True)
    ) == sorted(
        (row.at_ms, row.server, row.removed_by, index)
        for row in left.itertuples()
        for index in range(row.first_index, row.last_index + 1)
    )
    assert (table["entries"] == table["last_index"] - table["first_index"] + 1).all()
    truncated = [
        (event.at_ms, event.server, event.last_index + 1)
        for event in trace
        if isinstance(event, ev.LogTruncated)
    ]
    conflicts = table[table["removed_by"] == "conflict"]
    assert plain(conflicts[["at_ms", "server", "first_index"]]) == truncated
    taken = [
        (event.at_ms, event.server, event.last_included_index)
        for event in trace
        if isinstance(event, ev.SnapshotTaken)
    ]
    compacted = table[table["removed_by"] == "compaction"]
    assert set(taken) <= set(plain(compacted[["at_ms", "server", "last_index"]]))
    for row in table.itertuples():
        server = trace.view_at(row.at_ms).servers[row.server]
        assert row.server_term <= server.current_term
        if row.removed_by == "compaction":
            assert server.snapshots[-1].last_included_index >= row.last_index


def test_every_reason_for_a_removal_occurs() -> None:
    found = pd.concat([run_of(seed).recording.removals for seed in range(16)])["removed_by"]
    assert set(found) == {"conflict", "crash", "snapshot", "compaction"}


def test_the_removal_of_a_conflicting_entry_names_the_leader() -> None:
    cluster = Cluster(size=5, seed=7, config=Config(pre_vote=True, leader_guard=True))
    cluster.run_until(lambda cluster: cluster.leader)
    old = cluster.leader
    cluster.run_for(200)
    cluster.isolate(old)
    cluster.submit("SET x 1", through=old)
    cluster.run_until(lambda cluster: cluster.leader not in (None, old))
    cluster.heal()
    cluster.run_for(1_000)
    (removal,) = cluster.recording.removals.itertuples()
    assert (removal.server, removal.removed_by, removal.leader) == (old, "conflict", cluster.leader)
    gone = cluster.recording.log.query("removed_by == 'conflict'")
    assert gone["server"].tolist() == [old] * removal.entries
    assert not isnan(gone["removed_at_ms"].iloc[0])


# ---- tables of several runs


@pytest.mark.parametrize("name", TABLES)
def test_tables_of_several_runs_can_be_concatenated(name: str) -> None:
    clusters = [Cluster(size=size, seed=size) for size in (1, 3, 5)]
    for cluster in clusters:
        cluster.client(f"C{len(cluster.server_ids)}").set("x", "1")
    tables = [getattr(run.recording, name) for run in (*clusters, run_of(3))]
    both = pd.concat(tables, ignore_index=True)
    assert both.dtypes.equals(tables[0].dtypes)
    assert len(both) == sum(map(len, tables))


@pytest.mark.parametrize("name", TABLES)
def test_seed_and_configuration_become_columns(name: str) -> None:
    runs = [
        Cluster(size=3, seed=seed, config=Config(heartbeat_ms=beat)).recording
        for seed, beat in ((1, 50), (2, 20))
    ]
    both = pd.concat([getattr(run, name).assign(**run.parameters) for run in runs])
    assert both.columns.is_unique  # no knob is called as a column
    columns = [column for column in TABLES[name] if "region" not in column]
    assert list(both.columns) == [*columns, *runs[0].parameters]
    assert str(both["seed"].dtype) == "int64"


def test_parameters_include_all_fields_of_the_configuration() -> None:
    parameters = Cluster(
        size=5, seed=1 << 200, config=Config(delay_ms=(1, 2), check_quorum=True, leader_guard=True)
    ).recording.parameters
    assert (
        parameters["size"],
        parameters["seed"],
        parameters["pre_vote"],
        parameters["reads"],
    ) == (5, 1 << 200, False, "read index")
    assert (parameters["delay_ms_min"], parameters["delay_ms_max"]) == (1.0, 2.0)
    assert {name.removesuffix("_min").removesuffix("_max") for name in parameters} >= {
        "size",
        "seed",
        *Config.__struct_fields__,
    }


# ---- restarts, and two leaders in one term


def recorded(*events: ev.Event) -> Recording:
    return Recording(InMemorySource(Trace(("S1", "S2"), events), Cluster(size=2).scenario))


def test_an_entry_that_a_restarted_server_gets_again_is_committed_again() -> None:
    log = recorded(
        ev.EntriesAppended(1.0, "S1", 1, (Entry(1), Entry(1))),
        ev.Committed(2.0, "S1", 2),
        ev.Crashed(3.0, "S1"),
        ev.Restarted(4.0, "S1", 1, None, 1, (), 0),
        ev.EntriesAppended(5.0, "S1", 2, (Entry(1),)),
        ev.Committed(6.0, "S1", 2),
    ).log
    assert plain(log[["index", "appended_at_ms", "committed_at_ms"]]) == [
        (1, 1.0, 2.0),
        (2, 1.0, 2.0),
        (2, 5.0, 6.0),
    ]


def test_a_restarted_server_knows_no_leader() -> None:
    removals = recorded(
        ev.LeaderRecognized(0.0, "S1", "S2", 1),
        ev.EntriesAppended(1.0, "S1", 1, (Entry(1), Entry(1))),
        ev.LogTruncated(2.0, "S1", 1),
        ev.Restarted(3.0, "S1", 2, None, 1, (), 0),
        ev.LogTruncated(4.0, "S1", 0),
    ).removals
    assert plain(removals[["at_ms", "server_term", "leader"]]) == [(2.0, 1, "S2"), (4.0, 2, None)]


def test_the_first_leader_of_a_term_has_won_its_election() -> None:
    """With a wrong rule there may be two."""
    roles = [("S1", Role.CANDIDATE), ("S1", Role.LEADER), ("S2", Role.LEADER)]
    elections = recorded(
        *(
            ev.RoleChanged(float(number), server, role, 1)
            for number, (server, role) in enumerate(roles)
        )
    ).elections
    assert plain(elections[["winner", "won_at_ms"]]) == [("S1", 1.0)]


@pytest.mark.parametrize("seed", range(3))
def test_a_fault_hits_a_leader_even_if_that_was_replaced_without_knowing(seed: int):
    cluster = Cluster(size=5, seed=seed, check_quorum=False)
    cluster.isolate(cluster.run_until_elected())
    cluster.run_until(lambda: len(cluster.view.leaders) == 2)
    expected = {}
    for server in cluster.server_ids:
        expected[server] = server in cluster.view.leaders
        cluster.set_disk(server, sync_ms=5)
    assert sum(expected.values()) == 2
    faults = cluster.recording.faults.query("kind == 'disk'")
    assert dict(zip(faults["servers"], faults["hit_leader"], strict=True)) == expected
