"""Fills in the fields beyond Figure 2 after a rule that a student may write as an exercise.

A student writes only what Figure 2 describes. This Raft also needs the following:
- Replies say which request and heartbeat round they answer, and why they refuse.
- A follower records when it heard from its leader, and a candidate forgets that leader.
- A leader pipelines entries, so it tracks which entries and heartbeats were answered.

No field of Figure 2 is ever changed here. Rules that can't be exercises get no such help.

A field that the rule left out is 0 or None. So `reply.round or request.round` keeps a value that
the rule has set, and otherwise fills it in.
"""

from typing import Any

from msgspec.structs import replace

from raftcore.consensus.extensions.pre_vote import why_no_pre_vote
from raftcore.consensus.state import NodeState
from raftcore.facts.verdicts import vote_reason
from raftcore.user_code.rules.inferred_events import ReportedState
from raftcore.vocabulary.basic_types import CANDIDATE, PROBE, SNAPSHOT, ServerId
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import STALE_TERM, Reason


def complete(
    me: NodeState,
    name: str,
    arguments: tuple[Any, ...],
    answer: Any,
    before: ReportedState,
) -> Any:
    """Fill in the state and the answer after the call `name(me, *arguments)`."""
    match name:
        case "start_election" if me.role is CANDIDATE:
            me.leader_id = None
            me.pre_votes = set()  # otherwise a late pre-vote would start the next election
        case "answer_request_vote":
            return _complete_vote(me, arguments[0], answer, before.voted_for)
        case "answer_append_entries":
            _hear_leader(me, arguments[0], before.leader_id)
            return _complete_append_reply(me, arguments[0], answer)
        case "handle_append_entries_reply":
            _count_answer(me, arguments[0], before)
        case "answer_pre_vote" if answer:
            return _complete_pre_vote(me, arguments[0], answer)
        case "answer_read" | "answer_client_request":
            return _complete_refusal(me, answer)
        case "answer_install_snapshot":
            return _complete_snapshot_reply(me, arguments[0], answer)
    return answer


def _count_answer(me: NodeState, reply: AppendEntriesReply, before: ReportedState) -> None:
    """Update the leader's entries in flight, and record the round that the follower answered."""
    progress = me.progress.get(reply.follower_id)
    leader_state = me.leader_state
    if progress is None or leader_state is None or reply.term != me.current_term:
        return
    if reply.reason is not STALE_TERM:  # otherwise it answers a request of an earlier term
        leader_state.note_answer(reply.follower_id, reply.round)
    old_next_indexes = {follower: next_index for follower, next_index, *_ in before.progress}
    is_lowered = progress.next_index < old_next_indexes.get(reply.follower_id, 1)
    if is_lowered and progress.state is not SNAPSHOT:
        progress.probe_from(progress.next_index)
    progress.forget_arrived()
    if reply.success and progress.state is PROBE and progress.match_index == reply.match_index:
        progress.start_pipelining()


def _hear_leader(me: NodeState, request: AppendEntries, previous_leader: ServerId | None) -> None:
    """Record when the leader was heard from, and in which of its heartbeat rounds."""
    is_current = request.term == me.current_term and request.leader_id == me.leader_id
    is_recorded = me.leader_heard_ms == me.now_ms
    if is_current and not is_recorded:
        me.on_leader_heard(request.round, is_new=request.leader_id != previous_leader)


def _complete_append_reply(
    me: NodeState, request: AppendEntries, reply: AppendEntriesReply
) -> AppendEntriesReply:
    """Fill in the fields other than Figure 2's "term" and "success"."""
    if request.term < me.current_term:
        return reply if reply.success or reply.reason else replace(reply, reason=STALE_TERM)
    heartbeat_round = reply.round or request.round
    prev_log_index = request.prev_log_index
    if reply.success:
        return replace(
            reply,
            match_index=reply.match_index or prev_log_index + len(request.entries),
            round=heartbeat_round,
        )
    reason = reply.reason or (
        Reason.LOG_GAP if prev_log_index > me.log.last_index else Reason.LOG_CONFLICT
    )
    return replace(
        reply,
        prev_log_index=reply.prev_log_index or prev_log_index,
        conflict_index=reply.conflict_index or prev_log_index,
        reason=reason,
        round=heartbeat_round,
    )


def _complete_snapshot_reply(
    me: NodeState, request: InstallSnapshot, reply: InstallSnapshotReply
) -> InstallSnapshotReply:
    """Fill in the fields other than Figure 13's "term"."""
    if request.term < me.current_term:
        return reply if reply.installed or reply.reason else replace(reply, reason=STALE_TERM)
    return replace(reply, round=reply.round or request.round)


def _complete_refusal(me: NodeState, reply: ClientReply | None) -> ClientReply | None:
    """Add the reason for a refusal: not the leader (§8), or transferring (thesis 3.10).

    Any other refusal gets no reason. It then counts as the command's result, and the checks report
    it as a wrong answer.
    """
    if reply is None or reply.ok or reply.reason:
        return reply
    if me.leader_state is None:
        return replace(reply, reason=Reason.NOT_LEADER)
    return replace(reply, reason=Reason.TRANSFERRING) if me.leader_state.transfer else reply


def _complete_vote(
    me: NodeState, request: RequestVote, reply: RequestVoteReply, voted_for: ServerId | None
) -> RequestVoteReply:
    """Fill in the fields other than Figure 2's "term" and "voteGranted"."""
    if reply.vote_granted or reply.reason:
        return reply
    term = max(me.current_term, request.term)  # The rule may have lowered its term.
    log_end = me.log.last_term, me.log.last_index
    return replace(reply, reason=vote_reason(request, term, voted_for, log_end))


def _complete_pre_vote(me: NodeState, request: PreVote, reply: PreVoteReply) -> PreVoteReply:
    """Say which attempt the reply answers, and why it refuses."""
    reply = replace(reply, asked_ms=reply.asked_ms or request.asked_ms)
    if reply.vote_granted or reply.reason:
        return reply
    return replace(reply, reason=why_no_pre_vote(me, request))
