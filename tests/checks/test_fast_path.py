"""The fast path finds the same violations as all invariants, and leaves the same state."""

from collections.abc import Sequence
from functools import cache
from random import Random

import pytest
from helpers.monitors import monitor_without_fast_path, state_of
from helpers.plain_raft import PlainRaft
from helpers.random_events import EVENT_TYPES, RandomEvents, type_of
from helpers.recorded_runs import run_of
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS, PlantedBug
from raftcore.checks.monitor import Monitor
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntriesReply


def test_a_leader_that_appends_a_second_entry_with_the_same_index_and_term_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.invoke(1, Set("x", "1"))
    trace.append("S2", no_op(1))
    trace.append("S1", put(1, 1))
    assert trace.violated == ["Log Matching"]


def test_a_leader_that_appends_an_entry_of_an_earlier_term_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 2, by="S2")
    trace.append("S1", no_op(2))
    trace.append("S1", no_op(1))
    assert trace.violated == ["Terms Ordered"]


def test_a_leader_with_a_log_of_a_later_term_is_found() -> None:
    trace = TraceBuilder()
    trace.follow(5, "S1")
    trace.append("S1", no_op(5))
    trace.emit(ev.RoleChanged, "S1", LEADER, 3)
    trace.append("S1", no_op(3))
    assert (
        trace.found("Terms Ordered")[-1].sentence
        == "the log of S1 goes from term 5 back to term 3 at index 2"
    )


def test_a_leader_that_lowers_its_commit_index_is_found() -> None:
    trace = TraceBuilder()
    trace.elect("S1", 1, by="S2")
    trace.append_and_save("S1 S2", no_op(1))
    trace.emit(ev.Committed, "S1", 9)
    trace.append_and_save("S1 S2", no_op(1))
    trace.emit(ev.Committed, "S1", 2)
    assert [violation.sentence for violation in trace.found("Monotonic Commit")] == [
        "S1 committed index 9 but has written its log only up to 1",
        "S1 committed index 2 after index 9",
    ]


def test_a_leader_that_commits_after_a_conflicting_entry_is_found() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.LogTruncated, "S2", 0)
    trace.elect("S3", 2, by="S2")
    trace.append_and_save("S3 S2", no_op(2), no_op(2))
    trace.emit(ev.Committed, "S3", 2)
    (violation,) = trace.found("State Machine Safety")
    assert (
        violation.sentence
        == "S3 committed the no-op of term 2 at index 1, where S1 had committed the no-op of term 1"
    )


def test_a_replica_with_a_conflicting_entry_does_not_count() -> None:
    trace = TraceBuilder()
    trace.follow(1, "S3")
    trace.append_and_save("S3", no_op(1))
    trace.elect("S1", 2, by="S2")
    trace.append_and_save("S1", no_op(2))
    trace.emit(ev.Committed, "S1", 1)
    assert trace.violated == ["Committed Is Durable"]


def test_a_server_may_claim_to_apply_an_entry_that_no_log_has() -> None:
    trace = TraceBuilder()
    trace.lead()
    trace.emit(ev.Committed, "S1", 9)
    trace.emit(ev.Synced, "S1", 1, "S1", 9)
    trace.emit(ev.Applied, "S1", 2, None, None)
    assert trace.violated == ["Monotonic Commit", "Committed Is Durable"]


def test_correct_events_are_not_passed_to_all_invariants() -> None:
    trace = TraceBuilder(3)
    trace.lead("S2 S3")
    trace.invoke(1, Set("x", "1"))
    trace.emit(ev.ConfigurationChanged, "S1", 0, Configuration(tuple(trace.names)))
    fast_path = trace.monitor._dispatch[ev.Synced].__self__  # type: ignore[attr-defined]
    fast_path.check_all = lambda _position, event: pytest.fail(
        f"{event} was passed to all invariants"
    )
    trace.append_and_save("S1 S2 S3", put(1, 1), no_op(1))
    trace.send("S2", "S1", AppendEntriesReply(1, "S2", True, 3))
    for index in (2, 3):
        trace.commit("S1 S2 S3", index)
    trace.emit(ev.Committed, "S2", 3)
    assert [trace.server(name).last_applied for name in trace.names] == [3, 3, 3]


# ---- compared with all invariants

SERVERS = [f"S{number}" for number in range(1, 10)]
RUNS = 21
"""Random runs of the built-in Raft, and last a run of another one."""

FAST_TYPES = (ev.EntriesAppended, ev.Synced, ev.Committed, ev.Applied, AppendEntriesReply)


def compare(
    events: Sequence[ev.Event], config: Config, server_ids: Sequence[str] = SERVERS
) -> None:
    fast, full = Monitor(server_ids, config), monitor_without_fast_path(server_ids, config)
    for monitor in (fast, full):
        monitor.absorb(events)
    assert fast.violations == full.violations
    assert state_of(fast) == state_of(full)


class ForgetsVote(PlainRaft):
    def follow(self, leader: str) -> None:
        print("following", leader)
        self.voted_for = None
        super().follow(leader)


@cache
def events_of(seed: int) -> Sequence[ev.Event]:
    if seed != RUNS - 1:
        return tuple(run_of(seed).trace)
    cluster = Cluster(size=3, node=ForgetsVote)
    cluster.client("C1").set("x", "1")
    return tuple(cluster.trace)


@cache
def random_events() -> RandomEvents:
    return RandomEvents(event for seed in range(RUNS) for event in events_of(seed))


@cache
def places_of(event_type: type) -> list[tuple[Sequence[ev.Event], int]]:
    """The random runs with an event of this type, each with the positions of the first few."""
    places = []
    for run in map(events_of, range(RUNS)):
        places += [
            (run, position) for position, event in enumerate(run) if type_of(event) is event_type
        ][:40]
    return places


@pytest.mark.slow
@pytest.mark.parametrize("event_type", EVENT_TYPES, ids=lambda event_type: event_type.__name__)
def test_inserted_events_of_every_type_have_the_same_result(event_type: type) -> None:
    for seed in range(10):
        random = Random(f"{event_type.__name__} {seed}")
        run = events_of(random.randrange(RUNS))
        position = random.randrange(min(len(run), 600))
        inserted = [random_events().draw(event_type, random) for _ in range(3)]
        compare([*run[:position], *inserted, *run[position : position + 100]], Config())


@pytest.mark.slow
@pytest.mark.parametrize("event_type", EVENT_TYPES, ids=lambda event_type: event_type.__name__)
def test_changed_events_of_every_type_have_the_same_result(event_type: type) -> None:
    """A single wrong field in an otherwise correct run is the hardest case for the fast path."""
    for seed in range(60 if event_type in FAST_TYPES else 5):
        random = Random(f"{event_type.__name__} {seed}")
        run, position = random.choice(places_of(event_type))
        compare(
            [
                *run[:position],
                random_events().change(run[position], random),
                *run[position + 1 : position + 50],
            ],
            Config(),
        )


@pytest.mark.slow
@pytest.mark.parametrize("bug", PLANTED_BUGS.values(), ids=lambda bug: bug.number)
def test_planted_bugs_have_the_same_result(bug: PlantedBug) -> None:
    cluster = bug.reproduce()
    compare(cluster.trace, cluster.config, cluster.trace.server_ids)


@pytest.mark.parametrize("gap", [3, 20, 50])
@pytest.mark.parametrize("seed", range(6))
def test_incomplete_traces_have_the_same_result(seed: int, gap: int) -> None:
    events = [
        event
        for number, event in enumerate(events_of(seed))
        if number % gap or isinstance(event, ev.Created)
    ]
    compare(events, Config())
