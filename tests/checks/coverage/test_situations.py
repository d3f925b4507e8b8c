"""For each situation, a run in which it occurs, and a similar one in which it does not."""

from itertools import chain
from math import inf

import pytest
from helpers.coverage_plays import (
    CUT,
    HEARTBEAT,
    JOINT,
    QUORUM,
    WHOLE,
    WITHOUT_S1,
    Play,
    X,
    answered,
    applied,
    arrives,
    came_to,
    chunks,
    commit_of_both,
    configured,
    denied,
    elected,
    emits,
    followed_by_a_split,
    halted,
    leading,
    leading_alone,
    nothing,
    old_entry,
    on_a_lossy_link,
    overwritten,
    read,
    restarted,
    role,
    truncated,
    two_writers,
)
from helpers.trace_builder import TraceBuilder, no_op, put

from raftcore import Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.coverage import SITUATIONS
from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.checks.monitor import Monitor
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import SetConfig, TimeOut
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, REPLICATE
from raftcore.vocabulary.commands import Cas, Get, ReadMode
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.reasons import Reason

PLAYS: dict[str, tuple[Play, Play]] = {
    # elections
    "timer set": (emits((ev.TimerSet, "S1", 9.0)), nothing),
    "election started": (role(("S1", CANDIDATE, 2)), role(("S1", FOLLOWER, 2))),
    "vote granted": (
        emits((ev.VoteGranted, "S2", "S1", 2)),
        emits((ev.VoteGranted, "S1", "S1", 2)),
    ),
    "leader elected": (elected, role(("S1", CANDIDATE, 2))),
    "leader elected after a commit": (
        lambda trace: (leading(trace), trace.elect("S2", 2, by="S3")),
        leading,
    ),
    "leader with uncommitted entries": (
        old_entry(),
        lambda trace: (leading(trace), trace.elect("S2", 2, by="S3")),
    ),
    "contested election": (
        role(("S1", CANDIDATE, 2), ("S2", CANDIDATE, 2)),
        role(("S1", CANDIDATE, 2), ("S2", CANDIDATE, 3)),
    ),
    "split vote": (
        followed_by_a_split(lambda trace: trace.emit(ev.PreVoteStarted, "S1", 2)),
        followed_by_a_split(lambda trace: trace.follow(1, "S1")),
    ),
    "second vote refused": (
        denied(Reason.ALREADY_VOTED),
        denied(Reason.ALREADY_VOTED, pre_vote=True),
    ),
    "vote refused for a log behind": (denied(Reason.LOG_BEHIND), denied(Reason.STALE_TERM)),
    "pre-vote refused": (denied(Reason.LOG_BEHIND, pre_vote=True), denied(Reason.LOG_BEHIND)),
    "leader guard": (denied(Reason.LEADER_HEARD), denied(Reason.STALE_TERM)),
    "two leaders at once": (
        lambda trace: (elected(trace), trace.elect("S2", 2, by="S3")),
        lambda trace: (elected(trace), trace.follow(2, "S1"), trace.elect("S2", 2, by="S3")),
    ),
    "step-down by check-quorum": (
        role(("S1", FOLLOWER, 1), first=elected),
        role(("S1", FOLLOWER, 2), first=elected),
    ),
    "leader crashed": (
        emits((ev.Crashed, "S1"), first=elected),
        emits((ev.Crashed, "S2"), first=elected),
    ),
    "leadership transfer done": (
        emits((ev.TransferEnded, "S1", "S2", True)),
        emits((ev.TransferEnded, "S1", "S2", False)),
    ),
    "leadership transfer aborted": (
        emits((ev.TransferEnded, "S1", "S2", False)),
        emits((ev.TransferEnded, "S1", "S2", True)),
    ),
    # logs
    "entry appended by a leader": (
        leading_alone,
        lambda trace: trace.append_and_save("S2", no_op(1)),
    ),
    "entry replicated": (leading, leading_alone),
    "log synced": (leading_alone, lambda trace: trace.save("S1")),
    "follower matched": (
        emits((ev.ProgressChanged, "S1", "S2", 2, 1, REPLICATE), first=leading),
        emits((ev.ProgressChanged, "S1", "S2", 2, 0, REPLICATE), first=leading),
    ),
    "entry committed": (leading, leading_alone),
    "entry of an earlier term committed": (commit_of_both(1), commit_of_both(3)),
    "entry applied again": (applied(no_op(1), "S1", "S2"), applied(no_op(1), "S1")),
    "log mismatch": (
        emits((ev.AppendRefused, "S2", "S1", 1, 4, Reason.LOG_GAP)),
        emits((ev.AppendRefused, "S2", "S1", 1, 4, Reason.STALE_TERM)),
    ),
    "truncation": (truncated(1), configured(JOINT)),
    "Figure 8": (old_entry("S2"), old_entry("S2", own=True)),
    "Figure 8, overwritten": (overwritten("S2"), old_entry("S2")),
    "log compacted": (emits((ev.SnapshotTaken, "S1", 1, 1, 9), first=leading), leading),
    "snapshot sent": (chunks(False), leading),
    "snapshot sent in chunks": (chunks(False), chunks()),
    "snapshot during appends": (chunks(False, True), chunks(False, False)),
    "snapshot installed": (
        emits((ev.SnapshotInstalled, "S3", 1, 1, False, b""), first=leading),
        chunks(False),
    ),
    # membership
    "membership change": (
        configured(WITHOUT_S1),
        emits((ev.ConfigurationChanged, "S1", 0, WITHOUT_S1)),
    ),
    "joint configuration": (configured(JOINT), configured(WITHOUT_S1)),
    "joint decision": (
        configured(JOINT, lambda trace: trace.emit(ev.Committed, "S1", 2)),
        configured(JOINT),
    ),
    "crash in a joint configuration": (
        configured(JOINT, lambda trace: trace.emit(ev.Crashed, "S3")),
        configured(
            JOINT, lambda trace: (trace.emit(ev.Created, "S5"), trace.emit(ev.Crashed, "S5"))
        ),
    ),
    "membership change truncated": (truncated(1), truncated(2)),
    "membership change given up": (
        emits((ev.MembershipChangeEnded, "S1", "too slow")),
        emits((ev.MembershipChangeEnded, "S1", "")),
    ),
    "leader removed": (configured(WITHOUT_S1), configured(JOINT)),
    # clients
    "client command applied": (applied(put(1, 1), "S1"), applied(no_op(1), "S1")),
    "read completed": (answered(Cas("x", "1", "2"), ok=False), answered(X)),
    "outcome unknown": (answered(X, ok=None), answered(X)),
    "read awaits a majority": (read(ReadMode.READ_INDEX, awaits=True), read(ReadMode.LEASE)),
    "read by ReadIndex": (read(ReadMode.READ_INDEX, awaits=True), read(ReadMode.LEASE)),
    "read by lease": (read(ReadMode.LEASE), read(ReadMode.LEASE, awaits=True)),
    "read by log": (answered(Get("x", ReadMode.LOG)), answered(Get("x", ReadMode.READ_INDEX))),
    "stale read": (read(ReadMode.STALE), read(ReadMode.LEASE)),
    "quorum heard": (emits(QUORUM), nothing),
    "lease held": (emits(QUORUM), emits((ev.Acted, TimeOut(1.0, "S2")), QUORUM)),
    "lease refused": (read(ReadMode.LEASE, awaits=True), read(ReadMode.READ_INDEX, awaits=True)),
    "retry across leaders": (two_writers("S2", 1), two_writers("S2", 2)),
    "duplicate suppressed": (applied(put(1, 1), "S1", repeated=True), applied(put(1, 1), "S1")),
    "session expired": (emits((ev.SessionExpired, "S1", "C1", 1)), nothing),
    # faults
    "power loss": (emits((ev.Crashed, "S1")), emits((ev.Crashed, "S1", False))),
    "process crash": (emits((ev.Crashed, "S1", False)), emits((ev.Crashed, "S1"))),
    "unsynced data lost": (restarted(1, 0, saved=False), restarted(1, 1, saved=False)),
    "unsynced data survived": (restarted(1, 1, saved=False), restarted(1, 1)),
    "server paused": (emits((ev.Paused, "S1")), nothing),
    "partition healed": (
        emits((ev.LinkChanged, "S1", "S2", CUT), (ev.LinkChanged, "S1", "S2", WHOLE)),
        emits((ev.LinkChanged, "S1", "S2", CUT), (ev.LinkChanged, "S2", "S1", WHOLE)),
    ),
    "unreliable link": (on_a_lossy_link(), emits((ev.LinkChanged, "S1", "S2", CUT))),
    "message held": (
        emits((ev.MessageRescheduled, 1, "S1", "S2", HEARTBEAT, inf)),
        emits((ev.MessageRescheduled, 1, "S1", "S2", HEARTBEAT, 99.0)),
    ),
    "message lost": (
        on_a_lossy_link((ev.MessageDropped, 1, "S1", "S2", HEARTBEAT, Reason.LOST)),
        on_a_lossy_link((ev.MessageDropped, 1, "S1", "S2", HEARTBEAT, Reason.LINK_CUT)),
    ),
    "message duplicated": (
        on_a_lossy_link((ev.MessageSent, 2, "S1", "S2", HEARTBEAT, 9.0, 1)),
        on_a_lossy_link((ev.MessageSent, 2, "S1", "S2", HEARTBEAT, 9.0, 0)),
    ),
    "message reordered": (
        on_a_lossy_link(arrives(2), arrives(1)),
        on_a_lossy_link(arrives(1), arrives(2)),
    ),
    "clock rate changed": (emits((ev.ClockRateChanged, "S1", 1.1)), nothing),
    "timing changed": (
        emits((ev.Acted, SetConfig(0.0, loss=0.1))),
        emits((ev.Acted, SetConfig(0.0, check_quorum=True))),
    ),
    "sync failed": (halted(sync_fails=True), halted(capacity_bytes=9)),
    "disk full": (halted(capacity_bytes=9), halted(sync_ms=40.0)),
    "disk damaged": (emits((ev.DiskDamaged, "S1", "a bit")), nothing),
}


@pytest.mark.parametrize("name", [other.name for other in SITUATIONS])
def test_a_situation_is_seen_where_it_comes_about_and_nowhere_else(name: str) -> None:
    occurs, does_not = PLAYS[name]
    assert name in came_to(occurs)
    assert name not in came_to(does_not)


def test_a_situation_is_made_from_a_function() -> None:
    first = SITUATIONS[0]

    def server_at_rest(run: CoverageState, event: ev.Event) -> bool:
        """A server rests,
        or ends that."""
        return True

    assert situation(ev.Paused, name="Server at REST")(server_at_rest).name == "Server at REST"
    server_at_rest = situation(ev.Paused, ev.Resumed, requires=first)(server_at_rest)
    made = (
        server_at_rest.name,
        server_at_rest.about,
        server_at_rest.event_types,
        server_at_rest.requires,
    )
    assert made == (
        "server at rest",
        "A server rests, or ends that.",
        (ev.Paused, ev.Resumed),
        first,
    )


def test_each_situation_has_a_name_of_its_own_and_a_definition() -> None:
    assert list(dict.fromkeys(other.name for other in SITUATIONS)) == [
        other.name for other in SITUATIONS
    ]
    assert all(other.about.endswith((".", ")")) for other in SITUATIONS)


def test_a_situation_is_kept_with_where_it_first_came_about() -> None:
    trace = TraceBuilder()
    first = trace.elect("S1", 1, by="S2")
    trace.elect("S2", 2, by="S1")
    assert trace.monitor.coverage.first_seen["leader elected"] == first


def test_situations_do_not_depend_on_portions() -> None:
    cluster = Cluster(5, seed=3, config=PRODUCTION)
    cluster.run_for(1_000)
    cluster.crash(cluster.leader)
    cluster.submit("SET x 1")
    cluster.run_for(2_000)
    whole = Monitor(cluster.trace.server_ids, cluster.config)
    whole.absorb(cluster.trace)
    single = Monitor(cluster.trace.server_ids, cluster.config)
    for event in cluster.trace:
        single.absorb([event])
    assert cluster.situations == whole.coverage.first_seen == single.coverage.first_seen
    assert (
        cluster.situations["leader crashed"] < cluster.situations["leader elected after a commit"]
    )


def test_a_situation_that_has_occurred_is_no_longer_pending() -> None:
    trace = TraceBuilder()
    trace.lead()
    coverage = trace.monitor.coverage
    awaited = {other.name for other in chain.from_iterable(coverage.pending.values())}
    assert not awaited & coverage.first_seen.keys()
    assert ev.Synced not in coverage.pending


def test_figure_8_of_the_paper_is_recognised_in_a_real_cluster() -> None:
    bug = PLANTED_BUGS["1"]
    cluster = Cluster(bug.size, config=bug.config)
    bug.trigger(cluster)
    assert {"Figure 8", "Figure 8, overwritten", "truncation"} <= cluster.situations.keys()
    assert cluster.violations == ()
