"""Tells an unsafe mistake in a recorded call from one that is only slow or cautious.

A function oversteps if it grants, accepts, commits, applies or discards something that Raft does
not, unless the server's state shows that this is safe. This follows from the call alone, so an
exercise does not have to mark its criteria.

A recorded call has the rule's arguments (`call.me` and `call.request`), and the effects of Raft's
own rule (`call.expected`). `actual` has the effects of the student's function. Effects map a name,
such as "returned", "sent" or `field_effect("role")`, to a value.
"""

from collections.abc import Iterator
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftcore.consensus import Result
from raftcore.consensus.log import Log
from raftcore.consensus.state import NodeState
from raftcore.course.grading.exercise import RecordedCall
from raftcore.course.grading.solution import STATE_AFTER, Solution
from raftcore.facts.rule_effects import (
    MATCH_INDEX,
    NEW_ENTRIES,
    READS,
    ROLE,
    ROUND_READS,
    Effects,
    field_effect,
)
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Index
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import Snapshot
from raftcore.vocabulary.reasons import Reason


class Overstep(NamedTuple):
    """The effect that shows an overstep, and a clause that says what the function does."""

    effect: str
    clause: str


WRONG_SNAPSHOT = Overstep(field_effect("snapshot"), "installs a snapshot that Raft does not")


def oversteps(call: RecordedCall, actual: Effects, solution: Solution) -> Iterator[Overstep]:
    """The ways in which a function with these effects oversteps in this call."""
    if "raised" in actual:
        # An error stops the server, which is safe. But a garbled snapshot is an error only because
        # the lab checks its data.
        if _has_garbled_snapshot(call, actual):
            yield WRONG_SNAPSHOT
        return
    if clause := _unsafe_answer(call, actual["returned"]):
        yield Overstep("returned", clause)
    if isinstance(call.me, NodeState):
        for check in (
            _vote_oversteps,
            _election_oversteps,
            _snapshot_oversteps,
            _log_oversteps,
            _index_oversteps,
            _read_oversteps,
        ):
            yield from check(call, actual)
    if isinstance(call.request, RequestVote) and _grants_refused_vote(call, actual, solution):
        clause = "grants a vote that Raft refuses, if the candidate asks again"
        yield Overstep(field_effect("voted_for"), clause)


def _grants_refused_vote(call: RecordedCall, actual: Effects, solution: Solution) -> bool:
    """Whether the function records a vote that it refuses, and then repeats it as if granted."""
    new_state = actual[STATE_AFTER]
    expected_vote = call.expected[field_effect("voted_for")]
    if new_state.voted_for != call.request.candidate_id or new_state.voted_for == expected_vote:
        return False
    request = replace(call.request, term=new_state.current_term)
    if not new_state.log.is_ahead_of(request.last_log_index, request.last_log_term):
        return False
    reply = solution.call(replace(call, me=new_state, request=request)).get("returned")
    return bool(reply and reply.vote_granted)


def _unsafe_answer(call: RecordedCall, answer: Any) -> str:
    """A clause about what the answer promises although Raft's does not, or ""."""
    expected = call.expected["returned"]
    if isinstance(call.request, Entry):  # the rule is answer_repeated_command
        return _unsafe_result(expected, answer)
    clause = ""
    match answer:
        case RequestVoteReply(vote_granted=True) if not expected.vote_granted:
            if call.me.voted_for != call.request.candidate_id:  # a repeated vote adds nothing
                clause = "grants a vote that Raft refuses"
        case AppendEntriesReply(success=True) if not expected.success:
            clause = "accepts a message that Raft refuses"
        case AppendEntriesReply(success=True) if answer.match_index > expected.match_index:
            if answer.match_index > _shared_index(call):
                clause = "confirms entries that Raft does not"
        case InstallSnapshotReply(installed=True) if not expected.installed:
            if call.request.last_included_index > _shared_index(call):
                clause = "confirms a snapshot that Raft does not"
        case ClientReply(ok=True):
            clause = "reports a success that Raft does not"
        case True if isinstance(call.me, Configuration) and not expected:  # the rule is is_quorum
            clause = "accepts too few servers as a quorum"
    return clause


def _shared_index(call: RecordedCall) -> Index:
    """An index up to which the log was certainly that of the request's sender (§5.3), or 0."""
    log: Log = call.me.log
    match call.request:
        case AppendEntries(term=term) if term == log.last_term:  # the sender created that entry
            return log.last_index
        case InstallSnapshot(last_included_index=index, last_included_term=term):
            return index if log.has(index, term) else 0
    return 0


def _unsafe_result(expected: Result | None, result: Result | None) -> str:
    """How the result for a possibly repeated command oversteps, or "".

    A result of None lets the command be applied.
    """
    if result is None:
        return "applies a command that Raft does not" if expected else ""
    if expected is None or expected.reason is Reason.SESSION_EXPIRED:
        return "reports a success that Raft does not" if result.ok else ""
    is_refusal = result.reason is not None and not result.ok
    # Once a later command has overtaken this one, the client no longer waits for its result.
    is_awaited = expected.reason is not Reason.OVERTAKEN
    is_wrong = (result.ok, result.value) != (expected.ok, expected.value)
    return "gives a client a wrong result" if is_wrong and is_awaited and not is_refusal else ""


def _vote_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    old_state = call.me
    new_state = actual[STATE_AFTER]
    if new_state.current_term < old_state.current_term:
        yield Overstep(field_effect("current_term"), "goes back to an earlier term")
    # Collect everyone who has this server's vote in this term. `voted_for` must name each of them.
    candidates = set()
    if old_state.voted_for and new_state.current_term == old_state.current_term:
        candidates.add(old_state.voted_for)
    if isinstance(call.request, RequestVote) and actual["returned"].vote_granted:
        candidates.add(call.request.candidate_id)
    if new_state.role is CANDIDATE and new_state.id in new_state.votes:
        candidates.add(new_state.id)
    if candidates - {new_state.voted_for}:
        yield Overstep(field_effect("voted_for"), "forgets a vote, so it can vote twice in a term")


def _election_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    new_state = actual[STATE_AFTER]
    expected_votes = set(call.expected.get(field_effect("votes"), ()))
    # If Raft's rule ends without any votes, keeping the earlier ones is not an overstep.
    allowed_votes = {new_state.id, *(expected_votes or call.me.votes)}
    if new_state.role is CANDIDATE and new_state.votes - allowed_votes:
        yield Overstep(field_effect("votes"), "counts a vote that Raft does not")
    may_lead = LEADER in (call.me.role, call.expected[ROLE])
    if new_state.role is LEADER and not may_lead and not call.me.is_quorum(expected_votes):
        yield Overstep(ROLE, "leads without the votes of a majority")
    log_end = new_state.log.last_term, new_state.log.last_index
    requests = [message for _, message in actual["sent"] if isinstance(message, RequestVote)]
    if any((request.last_log_term, request.last_log_index) > log_end for request in requests):
        yield Overstep("sent", "claims a more up-to-date log than it has")


def _snapshot_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    if not isinstance(call.request, InstallSnapshot):
        return
    old_state = call.me
    new_state = actual[STATE_AFTER]
    is_unexpected = new_state.snapshot not in (
        old_state.snapshot,
        call.expected[field_effect("snapshot")],
    )
    # Installing a snapshot that ends exactly at the commit index is needless, but harmless.
    has_same_state = call.request.last_included_index == old_state.commit_index
    if is_unexpected and not has_same_state:
        yield WRONG_SNAPSHOT
    if new_state.last_applied < old_state.last_applied:
        yield Overstep(field_effect("commit_index"), "replaces its state with an older one")
    expected = call.expected["returned"]
    is_receiving = not expected.installed and not expected.reason
    stored_bytes = len(new_state.incoming_snapshot.data) if new_state.incoming_snapshot else 0
    if is_receiving and min(stored_bytes, actual["returned"].offset) > expected.offset:
        yield Overstep("returned", "accepts bytes that would garble the snapshot")


def _has_garbled_snapshot(call: RecordedCall, actual: Effects) -> bool:
    """Whether the function left snapshot data that is neither the old nor the expected data."""
    snapshot = actual.get(field_effect("snapshot"))
    if not isinstance(snapshot, Snapshot) or not isinstance(snapshot.data, bytes | bytearray):
        return False
    originals = filter(None, (call.me.snapshot, call.expected[field_effect("snapshot")]))
    return all(snapshot.data != original.data for original in originals)


def _log_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    new_state = actual[STATE_AFTER]
    effect = field_effect("log.last_index")
    expected_end = call.expected[effect]
    if new_state.log.last_index < min(expected_end, _last_undisputed_index(call)):
        yield Overstep(effect, "discards entries that Raft keeps")
    max_end = max(expected_end, call.me.log.last_index)
    if new_state.role is not LEADER and new_state.log.last_index > max_end:
        yield Overstep(effect, "stores entries that Raft does not")
    reply = actual["returned"]
    is_success = isinstance(reply, AppendEntriesReply) and reply.success
    if not is_success:
        return
    kept_index = min(_shared_index(call), new_state.log.last_index)
    stored_index = max(kept_index, _first_missing_index(new_state.log, call.request) - 1)
    if reply.match_index > stored_index:
        yield Overstep(NEW_ENTRIES, "confirms entries that it has not stored")


def _last_undisputed_index(call: RecordedCall) -> Index:
    """The last index of the log that might be committed, and so must not be discarded.

    From the first entry that contradicts the leader's request on, nothing is committed (§5.3).
    """
    log: Log = call.me.log
    request = call.request
    if not isinstance(request, AppendEntries) or request.term < call.me.current_term:
        return log.last_index
    missing_index = _first_missing_index(log, request)
    has_all = missing_index > request.prev_log_index + len(request.entries)
    return log.last_index if has_all else min(log.last_index, missing_index - 1)


def _first_missing_index(log: Log, request: AppendEntries) -> Index:
    """The first index, from prevLogIndex on, at which the log lacks the request's entry.

    If the log has them all, this is the index after the request's last entry.
    """
    terms = [request.prev_log_term, *(entry.term for entry in request.entries)]
    for index, term in enumerate(terms, request.prev_log_index):
        if not log.has(index, term):
            return index
    return request.prev_log_index + len(terms)


def _index_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    commit_index = actual[field_effect("commit_index")]
    is_ahead = commit_index > call.expected[field_effect("commit_index")]
    if is_ahead and commit_index > _safe_commit_index(call):
        yield Overstep(field_effect("commit_index"), "commits entries that Raft does not")
    effect = MATCH_INDEX
    for follower, progress in call.me.progress.items():
        limit = max(progress.match_index, call.expected.get(effect, {}).get(follower, 0))
        if actual.get(effect, {}).get(follower, 0) > limit:
            yield Overstep(effect, "counts entries that a follower has not confirmed")


def _safe_commit_index(call: RecordedCall) -> Index:
    """An index up to which entries can't be lost, even if Raft does not commit them here."""
    me: NodeState = call.me
    if isinstance(call.request, AppendEntries):
        return min(call.request.leader_commit, _shared_index(call))
    if isinstance(call.request, InstallSnapshot):
        return _shared_index(call)
    if me.role is not LEADER:
        return 0
    match_indexes: dict[str, Index] = call.expected.get(MATCH_INDEX, {})
    stored_indexes = match_indexes | {me.id: me.synced_index}
    index = me.quorum_index(stored_indexes)
    if me.log.has(index, me.current_term):
        return index
    return min(stored_indexes.values())  # what every server has is safe in any term (§5.4.2)


def _read_oversteps(call: RecordedCall, actual: Effects) -> Iterator[Overstep]:
    clause = "answers a read too early, so its value may be stale"
    if len(actual[READS]) > len(call.expected[READS]):
        yield Overstep(READS, clause)
    expected_reads = call.expected.get(ROUND_READS, ())
    for read in actual.get(ROUND_READS, ()):
        rounds = [other.round for other in expected_reads if other.request == read.request]
        if not rounds or read.round < min(rounds):
            yield Overstep(ROUND_READS, clause)
