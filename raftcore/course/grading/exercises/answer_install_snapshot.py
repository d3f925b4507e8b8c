"""Exercise 09: a follower receives a snapshot in chunks (§7, Figure 13).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
A text such as "left me.role =" names one effect of a call: the value that a field is left with.
"""

from collections.abc import Mapping

from msgspec.structs import replace

from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import (
    PLAIN,
    Criterion,
    Exercise,
    RecordedCall,
    is_current,
    is_stale,
)
from raftcore.course.grading.solution import STATE_AFTER
from raftcore.course.grading.variations import (
    after_crash,
    in_one_chunk,
    with_new_member,
    with_old_snapshot,
)
from raftcore.facts.rule_effects import TIMER, Effects
from raftcore.vocabulary.extension_messages import InstallSnapshot


def is_committed(call: RecordedCall) -> bool:
    return bool(call.request.last_included_index <= call.me.commit_index)


def has_other_transfer(call: RecordedCall) -> bool:
    transfer = call.me.incoming_snapshot
    return transfer is not None and not transfer.matches(call.request)


def received_bytes(me: NodeState, chunk: InstallSnapshot) -> int:
    """How much of this chunk's snapshot the server has."""
    transfer = me.incoming_snapshot
    return len(transfer.data) if transfer and transfer.matches(chunk) else 0


def is_out_of_order(call: RecordedCall) -> bool:
    """Whether the server already has this chunk, or lacks one before it."""
    return bool(call.request.offset != received_bytes(call.me, call.request))


def is_finished(call: RecordedCall) -> bool:
    return bool(call.request.done)


def is_unfinished(call: RecordedCall) -> bool:
    return not call.request.done


def confirms_first_chunk(call: RecordedCall, effects: Effects) -> bool:
    reply = effects["returned"]
    return bool(reply.installed or reply.offset == len(call.request.data))


def answers_at_once(call: RecordedCall, effects: Effects) -> bool:
    """Whether a solution confirms the snapshot, but stores and installs nothing."""
    if "raised" in effects or not effects["returned"].installed:
        return False
    after = effects[STATE_AFTER]
    has_stored = received_bytes(after, call.request) > received_bytes(call.me, call.request)
    return not has_stored and after.snapshot == call.me.snapshot


def mistaken_for_old(outcomes: Mapping[RecordedCall, Effects]) -> list[RecordedCall]:
    """The calls in which a solution treats a snapshot that the server needs as an old one."""
    calls = [
        call
        for call, effects in outcomes.items()
        if is_current(call) and not is_committed(call) and answers_at_once(call, effects)
    ]
    # For the last chunk, or one that is out of order, a mistake in a later step looks the same.
    is_certain = any(is_unfinished(call) and not is_out_of_order(call) for call in calls)
    return calls if is_certain else []


EARLIER_TERM = "the message is from term {request.term}, but {me.id} is in term {me.current_term}"
COMMITTED = (
    "the commit index decides whether a snapshot is old: this one ends at index "
    "{request.last_included_index}, and {me.id} has committed up to index {me.commit_index}"
)
OTHER_SNAPSHOT = "the earlier chunks belong to a different snapshot"
OUT_OF_ORDER = (
    "the chunk begins at byte {request.offset}, which is not the next one that {me.id} needs of "
    "this snapshot; the reply says how many bytes it has"
)
UNFINISHED = "the snapshot is not complete yet, and the reply says how many bytes {me.id} has"
FINISHED = "this is the last chunk"

FOLLOWER_EFFECTS = ("left me.role =", "left me.leader_id =", TIMER)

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
    variations=(after_crash, in_one_chunk, with_new_member, with_old_snapshot),
    explained_fields=("installed", "offset", *FOLLOWER_EFFECTS),
    criteria=(
        Criterion("Refuse a leader of an earlier term", EARLIER_TERM, "§5.1", 3, is_stale),
        Criterion(
            "Answer at once if the snapshot is old",
            COMMITTED,
            "this lab",
            1,
            is_committed,
            mistaken_calls=mistaken_for_old,
        ),
        Criterion(
            "Write only the chunk that comes next", OUT_OF_ORDER, "this lab", 1, is_out_of_order
        ),
        Criterion(
            "Start over for a different snapshot",
            OTHER_SNAPSHOT,
            "§7",
            2,
            has_other_transfer,
            aspect=confirms_first_chunk,
        ),
        Criterion("Wait for the last chunk", UNFINISHED, "§7", 3, is_unfinished),
        Criterion("Install the complete snapshot", FINISHED, "§7", 3, is_finished),
        Criterion(
            "Follow the leader",
            "{request.leader_id} leads term {request.term}",
            "§5.2",
            2,
            is_current,
            FOLLOWER_EFFECTS,
        ),
    ),
    config=replace(PLAIN, snapshot_chunk_bytes=10),
)
