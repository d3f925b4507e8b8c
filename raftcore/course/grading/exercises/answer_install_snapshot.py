"""Exercise 09: a follower receives a snapshot in chunks (§7, Figure 13)."""

from msgspec.structs import replace

from raftcore.course.grading.exercise import (
    PLAIN,
    Criterion,
    Exercise,
    RecordedCall,
    always,
)
from raftcore.course.grading.variations import after_crash, with_new_member
from raftcore.custom_rules.difference_text import TIMER


def is_stale(call: RecordedCall) -> bool:
    return bool(call.request.term < call.me.current_term)


def is_current(call: RecordedCall) -> bool:
    return not is_stale(call)


def is_committed(call: RecordedCall) -> bool:
    return bool(call.request.last_included_index <= call.me.commit_index)


def has_other_transfer(call: RecordedCall) -> bool:
    return call.me.incoming_snapshot is not None and not call.me.incoming_snapshot.matches(
        call.request
    )


def received(call: RecordedCall) -> int:
    """How many bytes of a snapshot the server holds."""
    return len(call.me.incoming_snapshot.data) if call.me.incoming_snapshot else 0


def has_gap(call: RecordedCall) -> bool:
    """Whether the server lacks a chunk before this one; it lost that chunk in a crash."""
    return bool(call.request.offset > received(call))


def is_repeated(call: RecordedCall) -> bool:
    return bool(call.request.offset < received(call))


def is_unfinished(call: RecordedCall) -> bool:
    return not call.request.done


EARLIER = "the message is from term {request.term}, but {me.id} is in term {me.current_term}"
COMMITTED = (
    "{me.id} has committed up to index {me.commit_index}, so it needs no snapshot that ends at "
    "index {request.last_included_index}"
)
OTHER = "the earlier chunks belong to a different snapshot"
GAP = "the chunk begins at byte {request.offset}, but {me.id} lost the earlier ones in a crash"
REPEATED = (
    "the chunk begins at byte {request.offset}, and {me.id} already has it; the reply says how "
    "many bytes it has"
)
UNFINISHED = "the snapshot is not complete yet"
FINISHED = "this is the last chunk"

GIVEN = """
from raftcore.consensus import (
    InstallSnapshotReply,
    Snapshot,
    SnapshotTransfer,
    install_snapshot,
)


def answer_install_snapshot(me, request):
    return InstallSnapshotReply(
        me.current_term,
        me.id,
        request.last_included_index,
        offset=0,
        installed=False,
        round=request.round,
    )
"""

ANSWER_INSTALL_SNAPSHOT = Exercise(
    number="09",
    rule="answer_install_snapshot",
    given=GIVEN,
    title="Receive a snapshot",
    section="§7",
    variations=(after_crash, with_new_member),
    criteria=(
        Criterion("Refuse a leader of an earlier term", EARLIER, "§5.1", 2, is_stale),
        Criterion("Keep the log if the snapshot is old", COMMITTED, "§7", 3, is_committed),
        Criterion("Start over for a different snapshot", OTHER, "§7", 2, has_other_transfer),
        Criterion("Do not write a chunk after a gap", GAP, "§7", 1, has_gap),
        Criterion("Do not write a chunk twice", REPEATED, "§7", 2, is_repeated),
        Criterion("Wait for the last chunk", UNFINISHED, "§7", 2, is_unfinished),
        Criterion("Install the complete snapshot", FINISHED, "§7", 2, always),
        Criterion(
            "Follow the leader",
            "{request.leader_id} leads term {request.term}",
            "§5.2",
            1,
            is_current,
            ("left me.leader_id =", TIMER),
        ),
    ),
    config=replace(PLAIN, snapshot_chunk_bytes=10),
)
