"""The data of a timeline: bands, commit steps, faults and operations."""

from collections.abc import Callable
from math import inf
from unittest.mock import ANY

import pytest
from msgspec.structs import replace

from raftcore import Cluster, Config
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import (
    Committed,
    Completed,
    Crashed,
    Created,
    Event,
    Halted,
    Invoked,
    LinkChanged,
    Paused,
    PreVoteStarted,
    Restarted,
    Resumed,
    RoleChanged,
)
from raftcore.vocabulary.link_state import Link
from widgets.view_data.series import (
    BANDS,
    STEP_MS,
    WINDOW_MS,
    Band,
    Condition,
    FaultBand,
    TimelineSeries,
)

F, C, L = Role.FOLLOWER, Role.CANDIDATE, Role.LEADER
RUNNING, PAUSED, CRASHED = Condition
HEALTHY = Link((10.0, 20.0))
CUT = replace(HEALTHY, up=False)


def series_of(*events: Event, servers: str = "S1 S2 S3") -> TimelineSeries:
    series = TimelineSeries(servers.split(), Config())
    for event in events:
        series.absorb(event)
    return series


def election(at_ms: float = 100.0, term: int = 1) -> list[Event]:
    return [
        RoleChanged(at_ms, "S1", C, term),
        RoleChanged(at_ms + 5, "S2", F, term),
        RoleChanged(at_ms + 10, "S1", L, term),
    ]


def operation(
    at_ms: float, sequence_num: int, *, key: str = "x", client: str = "C1", ok: bool | None = True
) -> list[Event]:
    return [
        Invoked(at_ms, client, sequence_num, Set(key, "1")),
        Completed(at_ms + 10, client, sequence_num, Set(key, "1"), ok, None, 4, 1, 10.0),
    ]


def cut(at_ms: float) -> Event:
    return LinkChanged(at_ms, "S1", "S2", CUT)


def test_an_election_becomes_bands_of_role_and_term():
    series = series_of(*election())
    assert list(series.servers["S1"].bands) == [
        Band(0.0, 100.0, F, 0, RUNNING),
        Band(100.0, 110.0, C, 1, RUNNING),
        Band(110.0, inf, L, 1, RUNNING),
    ]
    assert list(series.servers["S2"].bands) == [
        Band(0.0, 105.0, F, 0, RUNNING),
        Band(105.0, inf, F, 1, RUNNING),
    ]


def test_a_role_of_no_duration_has_no_band():
    series = series_of(RoleChanged(100.0, "S1", C, 1), RoleChanged(100.0, "S1", L, 1))
    assert list(series.servers["S1"].bands) == [
        Band(0.0, 100.0, F, 0, RUNNING),
        Band(100.0, inf, L, 1, RUNNING),
    ]


def test_a_crash_and_a_restart_end_bands_and_interrupt_the_commit_index():
    server = series_of(
        *election(),
        Committed(200.0, "S1", 3),
        Crashed(300.0, "S1"),
        Restarted(400.0, "S1", 1, "S1", 3, ()),
    ).servers["S1"]
    assert list(server.bands)[2:] == [
        Band(110.0, 300.0, L, 1, RUNNING),
        Band(300.0, 400.0, L, 1, CRASHED),
        Band(400.0, inf, F, 1, RUNNING),
    ]
    assert list(server.commits.steps) == [(0.0, 0), (200.0, 3), (300.0, None), (400.0, 0)]


def test_a_pause_keeps_role_and_term():
    server = series_of(*election(), Paused(300.0, "S1"), Resumed(400.0, "S1")).servers["S1"]
    assert list(server.bands)[2:] == [
        Band(110.0, 300.0, L, 1, RUNNING),
        Band(300.0, 400.0, L, 1, PAUSED),
        Band(400.0, inf, L, 1, RUNNING),
    ]


def faults_of(*happenings: Callable[[Cluster], None]) -> list[FaultBand]:
    """The faults in the timeline of three servers, to which these things happen at
    100 ms, 200 ms …
    """
    cluster = Cluster(size=3)
    for happening in happenings:
        cluster.run_for(100)
        happening(cluster)
    series = TimelineSeries(cluster.server_ids, cluster.config)
    for event in cluster.trace:
        series.absorb(event)
    return list(series.faults.bands)


def test_a_partition_lasts_until_the_next_one_or_until_healed():
    assert faults_of(
        lambda it: it.partition({"S1", "S2"}, {"S3"}), lambda it: it.partition({"S1"}), Cluster.heal
    ) == [
        FaultBand(100.0, 200.0, "S3 cut off", ("partition",), ANY),
        FaultBand(200.0, 300.0, "S1 cut off", ("partition",), ANY),
    ]


def test_a_partition_has_a_name_however_its_links_were_cut():
    assert faults_of(
        lambda it: (it.cut("S1", "S2"), it.cut("S1", "S3")),
        Cluster.heal,
        lambda it: it.isolate("S1"),
    ) == [
        FaultBand(100.0, 200.0, "S1 cut off", ("partition",), ANY),
        FaultBand(300.0, inf, "S1 cut off", ("partition",), ANY),
    ]


def test_a_partition_that_cuts_nothing_is_no_fault():
    assert faults_of(lambda it: it.partition(it.server_ids)) == []


def test_faults_that_overlap_share_a_band():
    happenings = [
        lambda it: it.isolate("S1"),
        lambda it: it.set_link("S2", "S3", up=False),
        lambda it: it.set_link("S3", "S2", up=False),
        lambda it: it.set_link("S1", "S3", loss=0.3),
        lambda it: it.set_link("S2", "S1", delay_ms=(50, 80)),
        lambda it: it.set_clock_rate("S2", 2),
    ]
    assert [fault.label for fault in faults_of(*happenings)] == [
        "S1 cut off",
        "S1 cut off · S2 → S3 cut",
        "partition S1 | S2 | S3",
        "partition S1 | S2 | S3 · S1 → S3 30 % lost",
        "partition S1 | S2 | S3 · S1 → S3 30 % lost · S2 → S1 50–80 ms",
        "partition S1 | S2 | S3 · S2 clock 2× · S1 → S3 30 % lost · 1 more",
    ]


@pytest.mark.parametrize("act", [lambda it: it.partition({"S1"}), lambda it: it.isolate("S1")])
def test_a_name_holds_only_while_all_its_links_are_cut(act):
    broken, whole = (lambda it: it.mend("S1", "S2")), (lambda it: it.mend("S1", "S3"))
    assert faults_of(act, broken, whole)[1:] == [
        FaultBand(200.0, 300.0, "S1 ↔ S3 cut", ("cut link",), ANY)
    ]


def test_a_link_that_is_restored_ends_its_fault():
    assert faults_of(
        lambda it: it.set_link("S1", "S2", up=False), lambda it: it.set_link("S1", "S2", up=True)
    ) == [FaultBand(100.0, 200.0, "S1 → S2 cut", ("cut link",), ANY)]


def test_a_link_with_the_configured_delay_is_no_fault():
    assert faults_of(lambda it: it.set_link("S1", "S2", delay_ms=it.config.delay_ms, loss=0)) == []


def test_faulty_clocks_and_disks_are_faults_until_they_are_repaired():
    happenings = [
        lambda it: it.set_clock_rate("S1", 2),
        lambda it: it.set_disk("S2", sync_fails=True),
        lambda it: it.set_clock_rate("S1", 1),
        lambda it: it.set_disk("S2", sync_fails=False),
    ]
    assert [fault.label for fault in faults_of(*happenings)] == [
        "S1 clock 2×",
        "S1 clock 2× · S2 disk fails to sync",
        "S2 disk fails to sync",
    ]


def test_a_server_that_is_created_later_has_a_band_from_then_on():
    series = series_of(*election(), Created(300.0, "S4"), RoleChanged(400.0, "S4", F, 1))
    assert list(series.servers["S4"].bands) == [
        Band(300.0, 400.0, F, 0, RUNNING),
        Band(400.0, inf, F, 1, RUNNING),
    ]


def test_a_server_that_halts_by_itself_is_down():
    server = series_of(*election(), Halted(300.0, "S1", "its disk is full")).servers["S1"]
    assert server.open == Band(300.0, inf, L, 1, CRASHED)


def test_pre_votes_are_no_election():
    assert len(list(series_of(PreVoteStarted(100.0, "S1", 1)).servers["S1"].bands)) == 1


def test_memory_is_bounded_however_long_the_run():
    series = TimelineSeries(["S1", "S2"], Config())
    for number in range(10_000):
        at_ms = float(number)
        series.absorb(RoleChanged(at_ms, "S1", Role(["follower", "candidate"][number % 2]), number))
        series.absorb(Committed(at_ms, "S2", number))
        series.absorb(LinkChanged(at_ms, "S1", "S2", CUT if number % 2 else HEALTHY))
        series.absorb(Invoked(at_ms, "C1", number, Set("x", "y" * 1_000)))
        if number % 3:
            series.absorb(Completed(at_ms, "C1", number, Set("x", "1"), True, None, number, 1, 1.0))
    kept = [series.servers["S1"].ended, series.faults.ended, series.pending]
    assert [len(part) for part in kept] == [BANDS] * 3
    assert BANDS / 2 <= len(series.completed) <= BANDS
    assert len(series.servers["S2"].commits.steps) <= 1 + 10_000 / STEP_MS
    assert all(len(one.text) <= 80 for one in series.operations())


def test_a_busy_commit_line_covers_the_window_and_is_never_early():
    steps = (
        series_of(*(Committed(float(number), "S1", number) for number in range(75_000)))
        .servers["S1"]
        .commits.steps
    )
    assert steps[0][0] <= 74_999 - WINDOW_MS < steps[2][0]
    assert steps[-1] == (74_999.0, 74_999)
    assert all(index == at_ms for at_ms, index in steps)


def test_what_ended_before_the_retained_period_is_dropped():
    later = WINDOW_MS + 1_000
    series = series_of(
        *election(),
        *operation(150.0, 1),
        cut(200.0),
        LinkChanged(300.0, "S1", "S2", HEALTHY),
        RoleChanged(later, "S1", F, 2),
    )
    series.absorb(cut(later))
    for event in operation(later, 2):
        series.absorb(event)
    assert [band.term for band in series.servers["S1"].bands] == [1, 2]
    assert [fault.begin_ms for fault in series.faults.bands] == [later]
    assert [one.begin_ms for one in series.operations()] == [later]
