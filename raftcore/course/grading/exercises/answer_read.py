"""Exercise 08: a leader answers reads without writing them to its log (ReadIndex, thesis 6.4).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call. `call.request` is the message that it receives.
"""

from raftcore.consensus.extensions.reads import has_committed_in_its_term
from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.vocabulary.commands import ReadMode


def is_read_index(call: RecordedCall) -> bool:
    """Whether the read uses ReadIndex. Leases and stale reads are not part of the exercise."""
    return call.request.command.mode is ReadMode.READ_INDEX


def is_not_leader(call: RecordedCall) -> bool:
    return is_read_index(call) and call.me.leader_state is None


def is_early(call: RecordedCall) -> bool:
    return is_read_index(call) and not has_committed_in_its_term(call.me)


NOT_LEADER_REASON = (
    "only a leader answers reads, and {me.id} is a {me.role.value} that follows {me.leader_id}"
)
EARLY = (
    "{me.id} has not committed an entry of term {me.current_term} yet, "
    "and may not know the latest commits"
)
ROUND = (
    "another leader may have been elected, unless a majority answers a heartbeat sent after the "
    "read arrived"
)

READ_EFFECTS = (
    "left me.reads =",
    "left me.leader_state.reads =",
    "left me.leader_state.early_reads =",
)

GIVEN = """
from raftcore.consensus import ClientReply, Reason, await_round


def answer_read(me, request):
    return ClientReply(
        request.client_id,
        request.sequence_num,
        me.id,
        ok=False,
        reason=Reason.NOT_LEADER,
    )
"""

ANSWER_READ = Exercise(
    number="08",
    rule="answer_read",
    given=GIVEN,
    title="Answer a read",
    section="thesis 6.4",
    explained_fields=("ok", "leader_id", "reason", *READ_EFFECTS),
    criteria=(
        Criterion("Refuse reads when you do not lead", NOT_LEADER_REASON, "§8", 4, is_not_leader),
        Criterion("First commit an entry of your own term", EARLY, "§8, thesis 6.4", 5, is_early),
        Criterion("Wait for a heartbeat round", ROUND, "§8, thesis 6.4", 6, is_read_index),
    ),
)
