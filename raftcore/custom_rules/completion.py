"""Lets a custom rule follow the steps of Figure 2 literally, and adds what this Raft needs beyond them.

- The figure's box "State" says that commitIndex and matchIndex increase monotonically, and the steps rely on that without repeating it.
  With late or reordered messages, step 5 of AppendEntries and the updates of nextIndex and matchIndex would lower them. Only a value that
  is exactly the result of those steps is corrected. Any other decrease stays, and the checks report it. A late refusal that would take
  nextIndex below 1 does not reach the rule.
- The figure's messages have few fields. Here they also say which request, heartbeat round or attempt they belong to, so that a late one
  does no harm. Fields that a rule leaves out are filled in.
- The figure's leader sends one message at a time. Here it pipelines, and counts which entries and heartbeats are answered.
- The figure has no snapshots. Here a follower that needs compacted entries gets one instead.
"""

from typing import Any

from msgspec.structs import replace

from raftcore.consensus.progress import Progress
from raftcore.consensus.snapshotting import send_chunk, start_install_snapshot
from raftcore.consensus.state import NodeState
from raftcore.custom_rules.inferred_events import ReportedState
from raftcore.vocabulary.basic_types import CANDIDATE, PROBE, REPLICATE, SNAPSHOT, Address, Index, ServerId
from raftcore.vocabulary.events import PreVoteStarted
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    Message,
    PreVote,
    RequestVote,
    RequestVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.reasons import STALE_TERM, Reason


def complete(me: NodeState, name: str, about: tuple[Any, ...], answer: Any, committed: Index, before: ReportedState) -> Any:
    """Complete what the rule wrote, and return its completed answer. `committed`: the commit index before the rule ran."""
    if name == "answer_append_entries":
        _keep_commit(me, about[0], committed)
        _hear_leader(me, about[0], before.leader_id)
        return _complete_append_reply(me, about[0], answer)
    if name == "handle_append_entries_reply":
        _keep_match(me, about[0], before)
        _count_answer(me, about[0], before)
    elif name == "handle_install_snapshot_reply":
        _end_snapshot(me, about[0])
    elif name == "answer_request_vote":
        return _complete_vote(me, about[0], answer, before.voted_for)
    elif name == "answer_pre_vote":
        return replace(answer, asked_ms=answer.asked_ms or about[0].asked_ms) if answer else None
    elif name == "answer_install_snapshot":
        return _complete_snapshot_reply(me, about[0], answer)
    elif name in ("answer_client_request", "answer_read"):
        _complete_entry(me, about[0].session_id)
        return _complete_refusal(me, answer)
    elif name == "start_pre_vote" and me.pre_votes:
        me.leader_id = None
        if not any(isinstance(event, PreVoteStarted) for event in me.events):
            me.emit(PreVoteStarted(me.now_ms, me.id, me.current_term + 1))
    elif name in ("start_leading", "advance_change"):
        _complete_entry(me)
    elif name == "start_election" and me.role is CANDIDATE:
        me.leader_id = None
        me.pre_votes = set()  # else a late pre-vote would start the next election
    return answer


def complete_requests(me: NodeState, name: str, sent: int) -> None:
    """Complete the requests of this rule, which begin at the place `sent` in the outbox.

    A follower that needs compacted entries gets the snapshot instead (§7).
    """
    requests = me.outbox[sent:]
    del me.outbox[sent:]
    for target, message in requests:
        progress = me.progress.get(target)
        if progress is None or not isinstance(message, AppendEntries):
            me.send(target, _complete_request(me, target, message))
        elif progress.state is SNAPSHOT:
            if name == "start_heartbeat" or not message.entries:  # since the last chunk may be lost
                send_chunk(me, target)
        elif message.prev_log_index < me.log.base_index and (message.entries or progress.next_index <= me.log.base_index):
            start_install_snapshot(me, target)
        elif not (message.entries and me.leader_state and _is_repeated(progress, message, me.leader_state.round)):
            me.send(target, _complete_request(me, target, message))


def _is_repeated(progress: Progress, message: AppendEntries, current_round: int) -> bool:
    """Whether a rule sends entries again in the same heartbeat round. Figure 2's leaders wait for an answer before they retry.

    Here the leader continues after each reply. If each caused another request, their number would grow with each command. A refusal lowers
    nextIndex, and then the request is a new one. Rules that count what is in flight limit themselves.
    """
    previous, last_index = message.prev_log_index, message.prev_log_index + len(message.entries)
    if last_index in progress.in_flight:
        return False
    sent_round, sent_after, sent_to = progress.offered
    continues = current_round == sent_round and sent_after <= previous <= sent_to
    if continues and last_index <= sent_to:
        return True
    progress.offered = current_round, sent_after if continues else previous, last_index
    return False


def _complete_request(me: NodeState, target: Address, message: Message) -> Message:
    """Add the heartbeat round, or the time of a pre-vote, to a request without one.

    Otherwise no reply would confirm that this server still leads, or would vote for it, and the target of a transfer would ignore it.
    """
    leader_state = me.leader_state
    if isinstance(message, AppendEntries) and message.entries:
        message = replace(message, entries=(*message.entries[:-1], _as_in_log(me, message.entries[-1])))
    if isinstance(message, PreVote):
        me.asked_ms = message.asked_ms or me.now_ms
        return replace(message, asked_ms=me.asked_ms)
    if leader_state is None or not isinstance(message, AppendEntries | InstallSnapshot | TimeoutNow):
        return message
    if isinstance(message, TimeoutNow):
        leader_state.transferred = True
        answered = leader_state.answered.get(target, 0)
        return message if message.round else replace(message, round=leader_state.round, answered=answered)
    message = _after_what_was_sent(me, target, message)
    return message if message.round else replace(message, round=leader_state.round)


def _after_what_was_sent(me: NodeState, target: Address, message: AppendEntries | InstallSnapshot) -> AppendEntries | InstallSnapshot:
    """Let a heartbeat after matchIndex or after no entry name the last entry that was sent, so that somebody notices if that got lost."""
    progress = me.progress.get(target)
    if progress is None or not isinstance(message, AppendEntries) or message.entries:
        return message
    sent = progress.next_index - 1
    is_right = message.prev_log_index in (0, progress.match_index) and me.log.has(message.prev_log_index, message.prev_log_term)
    if not is_right or sent > me.log.last_index:
        return message
    return replace(message, prev_log_index=sent, prev_log_term=me.log.term_at(sent))


def _keep_commit(me: NodeState, request: AppendEntries, committed: Index) -> None:
    """Step 5: "If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)"."""
    last_new_index = request.prev_log_index + len(request.entries)
    if me.commit_index < committed < request.leader_commit and me.commit_index == min(request.leader_commit, last_new_index):
        me.commit_index = committed


def _keep_match(me: NodeState, reply: AppendEntriesReply, before: ReportedState) -> None:
    """Leaders: "If successful: update nextIndex and matchIndex for follower". Entries that are in flight are not sent again."""
    progress = me.progress.get(reply.follower_id)
    if progress is None or not reply.success or progress.match_index != reply.match_index:
        return
    next_index, matched = _progress_before(before, reply.follower_id)
    progress.match_index = max(matched, reply.match_index)
    if progress.next_index == reply.match_index + 1:
        progress.next_index = max(next_index, reply.match_index + 1)


def is_late_refusal(me: NodeState, reply: AppendEntriesReply) -> bool:
    """Whether a refusal finds nextIndex at 1. No log is inconsistent there, and "decrement nextIndex and retry" has nothing to send."""
    progress = me.progress.get(reply.follower_id)
    return progress is not None and progress.next_index == 1 and not reply.success


def keep_next(me: NodeState, reply: AppendEntriesReply, before: ReportedState) -> None:
    """Leaders: "If AppendEntries fails because of log inconsistency: decrement nextIndex and retry".

    A refusal that arrives late or twice would lower it to what the follower is known to have, and finally to 0. One that answers a message
    of an earlier term says nothing about the log.
    """
    if not isinstance(me.progress, dict):  # the rule may have written anything
        return  # type: ignore[unreachable]
    progress = me.progress.get(reply.follower_id)
    next_index, matched = _progress_before(before, reply.follower_id)
    if not isinstance(progress, Progress) or reply.success:
        return
    if reply.reason is STALE_TERM or progress.next_index == next_index - 1 == matched:
        progress.next_index = next_index


def _progress_before(before: ReportedState, follower: ServerId) -> tuple[Index, Index]:
    """NextIndex and matchIndex of a follower."""
    return next(((next_index, match_index) for name, next_index, match_index, _ in before.progress if name == follower), (1, 0))


def _count_answer(me: NodeState, reply: AppendEntriesReply, before: ReportedState) -> None:
    """Count what is no longer in flight, and the heartbeat round that the follower has answered."""
    progress, leader_state = me.progress.get(reply.follower_id), me.leader_state
    if progress is None or leader_state is None or reply.term != me.current_term:
        return
    if reply.reason is STALE_TERM:
        progress.forget_arrived()  # a retry may have sent what the follower has
        return
    leader_state.answered[reply.follower_id] = max(reply.round, leader_state.answered.get(reply.follower_id, 0))
    if progress.next_index < _progress_before(before, reply.follower_id)[0]:
        progress.in_flight.clear()
        progress.state = PROBE if progress.state is REPLICATE else progress.state
    progress.forget_arrived()
    if reply.success and progress.state is PROBE and progress.match_index == reply.match_index:
        progress.state = REPLICATE
        progress.in_flight.clear()  # if it was lost, nothing else would tell


def _end_snapshot(me: NodeState, reply: InstallSnapshotReply) -> None:
    """Continue with entries once the rule has raised matchIndex to the end of the snapshot."""
    progress, leader_state = me.progress.get(reply.follower_id), me.leader_state
    if progress is None or leader_state is None or reply.term != me.current_term or reply.reason is STALE_TERM:
        return
    leader_state.answered[reply.follower_id] = max(reply.round, leader_state.answered.get(reply.follower_id, 0))
    progress.snapshot_ms = me.now_ms
    if reply.installed and progress.state is SNAPSHOT and progress.next_index > progress.match_index:
        progress.update_match(progress.match_index, leader_state.round)
    progress.forget_arrived()


def _hear_leader(me: NodeState, request: AppendEntries, known_leader: ServerId | None) -> None:
    """Note when the leader was heard, and in which of its heartbeat rounds. known_leader: the one that was followed before."""
    is_current = request.term == me.current_term and request.leader_id == me.leader_id
    if is_current and me.leader_heard_ms != me.now_ms:
        me.leader_heard_ms = me.now_ms
        me.leader_round = max(me.leader_round, request.round)
        if request.leader_id != known_leader:
            me.first_round = request.round
        me.pre_votes = set()


def _complete_append_reply(me: NodeState, request: AppendEntries, reply: AppendEntriesReply) -> AppendEntriesReply:
    """Results: "term" and "success"."""
    if request.term < me.current_term:
        return reply if reply.success or reply.reason else replace(reply, reason=STALE_TERM)
    answered = reply.round or request.round
    tried = request.prev_log_index
    if reply.success:
        return replace(reply, match_index=reply.match_index or tried + len(request.entries), round=answered)
    reason = reply.reason or (Reason.LOG_GAP if tried > me.log.last_index else Reason.LOG_CONFLICT)
    return replace(reply, prev_log_index=tried, conflict_index=reply.conflict_index or tried, reason=reason, round=answered)


def _complete_snapshot_reply(me: NodeState, request: InstallSnapshot, reply: InstallSnapshotReply) -> InstallSnapshotReply:
    """Results: "term" (Figure 13)."""
    if request.term < me.current_term:
        return reply if reply.installed or reply.reason else replace(reply, reason=STALE_TERM)
    return replace(reply, round=reply.round or request.round)


def _complete_entry(me: NodeState, session_id: Index = 0) -> None:
    """Leaders: "append entry to local log". Entries here also have a time, and the client's session, so that no retry is applied twice."""
    entries, is_new = me.log.entries, me.log.changed_from > 0
    if is_new and entries and not entries[-1].at_ms:
        me.log.complete_last(replace(entries[-1], at_ms=me.now_ms, session_id=entries[-1].session_id or session_id))


def _as_in_log(me: NodeState, sent: Entry) -> Entry:
    """The entry that a rule has sent, as `_complete_entry` left it in the log. Otherwise the logs of two servers would differ."""
    last = me.log.entries[-1] if me.log.entries else sent
    is_last = not sent.at_ms and sent == replace(last, at_ms=0.0, session_id=sent.session_id)
    return last if is_last else sent


def _complete_refusal(me: NodeState, reply: ClientReply | None) -> ClientReply | None:
    """A server that is not the leader rejects a request (§8), and so does a leader during a transfer (thesis 3.10).

    A reply without a reason is the result of the command. From any other leader it stays one, and the checks report it.
    """
    if reply is None or reply.ok or reply.reason:
        return reply
    if me.leader_state is None:
        return replace(reply, reason=Reason.NOT_LEADER)
    return replace(reply, reason=Reason.TRANSFERRING) if me.leader_state.transfer else reply


def _complete_vote(me: NodeState, request: RequestVote, reply: RequestVoteReply, voted_for: ServerId | None) -> RequestVoteReply:
    """Results: "term" and "voteGranted". The reason of a refusal is for those who watch."""
    if reply.vote_granted or reply.reason:
        return reply
    if request.term < me.current_term:
        return replace(reply, reason=STALE_TERM)
    if voted_for not in (None, request.candidate_id):
        return replace(reply, reason=Reason.ALREADY_VOTED)
    return replace(reply, reason=Reason.LOG_BEHIND) if me.log.is_ahead_of(request.last_log_index, request.last_log_term) else reply
