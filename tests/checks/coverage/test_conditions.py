"""Runs in which a single condition of a situation decides whether it occurs."""

import pytest
from helpers.coverage_plays import (
    CLIENT_CUT,
    CLIENT_WHOLE,
    HEARTBEAT,
    JOINT,
    QUORUM,
    WITHOUT_S1,
    Play,
    alone,
    answered,
    arrives,
    came_to,
    chunks,
    commit_by_s3,
    configured,
    elected,
    emits,
    followed_by_a_split,
    halted,
    leading,
    leading_alone,
    matched,
    nothing_more,
    old_entry,
    on_a_lossy_link,
    plays,
    restarted,
    role,
    snapshot_sent,
)
from helpers.trace_builder import no_op, put

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, REPLICATE
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.reasons import Reason

LIMITS: list[tuple[str, bool, Play]] = [
    (
        "leader elected after a commit",
        False,
        plays(leading, lambda trace: trace.elect("S2", 1, by="S3")),
    ),
    (
        "leader elected after a commit",
        False,
        plays(leading, lambda trace: trace.become_candidate("S2", 2)),
    ),
    (
        "leader with uncommitted entries",
        False,
        plays(leading_alone, lambda trace: trace.become_candidate("S1", 3)),
    ),
    ("contested election", False, role(("S1", CANDIDATE, 2), ("S2", FOLLOWER, 2))),
    ("split vote", True, followed_by_a_split(lambda trace: trace.become_candidate("S1", 2))),
    (
        "split vote",
        False,
        plays(
            role(("S3", CANDIDATE, 1)),
            followed_by_a_split(
                emits(
                    (ev.RoleChanged, "S2", LEADER, 1),
                    (ev.PreVoteStarted, "S1", 2),
                    first=nothing_more,
                )
            ),
        ),
    ),
    (
        "split vote",
        False,
        followed_by_a_split(
            emits(
                (ev.RoleChanged, "S2", LEADER, 1), (ev.PreVoteStarted, "S1", 2), first=nothing_more
            )
        ),
    ),
    ("split vote", False, role(("S1", CANDIDATE, 2), ("S2", CANDIDATE, 3), ("S1", CANDIDATE, 4))),
    ("two leaders at once", False, role(("S2", CANDIDATE, 2), first=elected)),
    (
        "two leaders at once",
        False,
        emits((ev.Crashed, "S1"), (ev.RoleChanged, "S2", LEADER, 2), first=elected),
    ),
    ("step-down by check-quorum", False, role(("S1", CANDIDATE, 2), ("S1", FOLLOWER, 2))),
    (
        "step-down by check-quorum",
        False,
        configured(WITHOUT_S1, lambda trace: trace.follow(1, "S1")),
    ),
    ("log mismatch", True, emits((ev.AppendRefused, "S2", "S1", 1, 4, Reason.LOG_CONFLICT))),
    ("entry committed", False, emits((ev.Committed, "S2", 1), first=leading_alone)),
    (
        "entry of an earlier term committed",
        False,
        plays(old_entry("S2"), lambda trace: trace.emit(ev.Committed, "S1", 1)),
    ),
    (
        "entry of an earlier term committed",
        False,
        plays(old_entry("S2", own=True), lambda trace: trace.emit(ev.Committed, "S2", 2)),
    ),
    (
        "entry of an earlier term committed",
        False,
        plays(leading_alone, lambda trace: trace.elect("S1", 3, by="S2"), commit_by_s3),
    ),
    ("Figure 8", False, old_entry()),
    (
        "Figure 8",
        False,
        plays(
            old_entry(), commit_by_s3, lambda trace: trace.elect("S2", 5, by="S3"), matched("S2", 2)
        ),
    ),
    (
        "Figure 8",
        False,
        plays(
            leading,
            lambda trace: trace.elect("S1", 3, by="S2"),
            emits((ev.ProgressChanged, "S1", "S2", 2, 1, REPLICATE)),
        ),
    ),
    (
        "Figure 8, overwritten",
        False,
        plays(old_entry("S2"), lambda trace: trace.emit(ev.LogTruncated, "S2", 1)),
    ),
    (
        "Figure 8, overwritten",
        False,
        plays(old_entry("S2"), lambda trace: trace.emit(ev.LogTruncated, "S3", 0)),
    ),
    (
        "Figure 8, overwritten",
        False,
        plays(
            old_entry("S2"),
            lambda trace: trace.append_and_save("S1 S2", no_op(3)),
            emits((ev.Committed, "S1", 2), (ev.LogTruncated, "S2", 0)),
        ),
    ),
    ("snapshot during appends", True, chunks(True)),
    (
        "snapshot during appends",
        False,
        plays(
            leading, snapshot_sent(0), lambda trace: trace.append("S1", no_op(1)), snapshot_sent(0)
        ),
    ),
    ("membership change", True, emits((ev.ConfigurationChanged, "S1", 1, WITHOUT_S1))),
    ("joint decision", True, configured(JOINT, lambda trace: trace.elect("S1", 2, by="S2"))),
    ("joint decision", False, configured(JOINT, lambda trace: trace.emit(ev.Committed, "S2", 2))),
    ("joint decision", False, configured(JOINT, lambda trace: trace.follow(2, "S1"))),
    (
        "joint decision",
        False,
        configured(
            JOINT,
            emits(
                (ev.ConfigurationChanged, "S1", 3, WITHOUT_S1),
                (ev.Committed, "S1", 2),
                first=nothing_more,
            ),
        ),
    ),
    (
        "leader removed",
        False,
        emits((ev.ConfigurationChanged, "S2", 2, Configuration(("S1", "S3"))), first=leading),
    ),
    ("read completed", False, answered(Get("x"), ok=None)),
    ("read by log", False, answered(Get("x", ReadMode.LOG), ok=None)),
    ("quorum heard", False, alone(QUORUM)),
    (
        "quorum heard",
        True,
        emits((ev.ConfigurationChanged, "S1", 0, Configuration(("S1", "S2"))), QUORUM),
    ),
    ("lease held", False, alone(QUORUM)),
    (
        "lease held",
        True,
        emits((ev.ConfigurationChanged, "S1", 0, Configuration(("S1", "S2"))), QUORUM),
    ),
    ("lease held", False, emits((ev.QuorumHeard, "S1", 1.0, 3.0))),
    (
        "retry across leaders",
        False,
        plays(
            leading,
            lambda trace: trace.append("S1", put(1, 1)),
            lambda trace: trace.append("S1", put(1, 1)),
        ),
    ),
    (
        "retry across leaders",
        False,
        plays(
            leading,
            lambda trace: trace.elect("S2", 2, by="S3"),
            lambda trace: trace.append("S2", no_op(2)),
        ),
    ),
    ("unsynced data lost", True, restarted(0, 1)),
    ("unsynced data lost", False, restarted(1, 0, saved=False, entries=(no_op(1),))),
    ("unsynced data lost", False, restarted(1, 0, saved=False, snapshot_index=1)),
    ("unsynced data survived", True, restarted(2, 1)),
    ("unsynced data survived", True, restarted(1, 0, saved=False, entries=(no_op(1),))),
    (
        "unsynced data survived",
        False,
        emits(
            (ev.SnapshotInstalled, "S3", 1, 1, False, b""),
            (ev.Crashed, "S3"),
            (ev.Restarted, "S3", 0, None, 0, (), 1),
            first=leading,
        ),
    ),
    ("partition healed", False, emits(CLIENT_CUT, CLIENT_WHOLE)),
    (
        "unreliable link",
        True,
        emits((ev.LinkChanged, "S1", "S2", Link((1.0, 2.0), duplication=0.5))),
    ),
    (
        "unreliable link",
        True,
        emits((ev.LinkChanged, "S1", "S2", Link((1.0, 2.0), reordering=0.5))),
    ),
    ("message reordered", False, on_a_lossy_link(arrives(1), arrives(1))),
    ("message reordered", False, on_a_lossy_link(arrives(0))),
    (
        "message reordered",
        False,
        on_a_lossy_link(arrives(2), (ev.MessageDelivered, 1, "S2", "S1", HEARTBEAT)),
    ),
    (
        "sync failed",
        False,
        emits((ev.DiskChanged, "S1", DiskState(sync_fails=True)), (ev.Halted, "S2", "its disk")),
    ),
    ("disk full", False, halted(capacity_bytes=9, sync_fails=True)),
]


@pytest.mark.parametrize("name, occurs, play", LIMITS)
def test_each_condition_of_a_situation_counts(name: str, occurs: bool, play: Play) -> None:
    assert (name in came_to(play)) is occurs
