"""Rules as a student writes them beside Figure 2: straight into the state, correct, and simpler
than Raft's own.
"""

from collections.abc import Callable
from typing import Any

from raftcore import Config
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.quorum import quorum_index
from raftcore.vocabulary.reasons import Reason

FIGURE_2_CONFIG = Config()


def majority_index(me: NodeState) -> int:
    return quorum_index(
        me.configuration,
        {peer: it.match_index for peer, it in me.progress.items()} | {me.id: me.synced_index},
    )


def advance_commit_index(me: NodeState) -> None:
    n = majority_index(me)
    if n > me.commit_index and me.log.term_at(n) == me.current_term:
        me.commit_index = n


def start_election(me: NodeState) -> None:
    me.current_term += 1
    me.role = CANDIDATE
    me.voted_for = me.id
    me.votes = {me.id}
    me.reset_election_timer()
    for voter in me.configuration.all_voters:
        if voter != me.id:
            me.send(voter, RequestVote(me.current_term, me.id, me.log.last_index, me.log.last_term))


def answer_request_vote(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if request.term < me.current_term:
        return RequestVoteReply(me.current_term, me.id, False, Reason.STALE_TERM)
    if me.voted_for in (None, request.candidate_id) and not me.log.is_ahead_of(
        request.last_log_index, request.last_log_term
    ):
        me.voted_for = request.candidate_id
        me.reset_election_timer()
        return RequestVoteReply(me.current_term, me.id, True)
    return RequestVoteReply(me.current_term, me.id, False, Reason.ALREADY_VOTED)


def handle_request_vote_reply(me: NodeState, reply: RequestVoteReply) -> None:
    if me.role is CANDIDATE and reply.term == me.current_term and reply.vote_granted:
        me.votes.add(reply.voter_id)


def answer_append_entries(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    if request.term < me.current_term:
        return AppendEntriesReply(me.current_term, me.id, False, reason=Reason.STALE_TERM)
    me.role = FOLLOWER
    me.leader_id = request.leader_id
    me.reset_election_timer()
    if not me.log.has(request.prev_log_index, request.prev_log_term):
        return AppendEntriesReply(
            me.current_term,
            me.id,
            False,
            0,
            request.prev_log_index,
            0,
            request.prev_log_index,
            Reason.LOG_GAP,
            request.round,
        )
    last_new_index = me.log.merge(request.prev_log_index, request.entries)
    if request.leader_commit > me.commit_index:
        me.commit_index = max(me.commit_index, min(request.leader_commit, last_new_index))
    return AppendEntriesReply(me.current_term, me.id, True, last_new_index, round=request.round)


def handle_append_entries_reply(me: NodeState, reply: AppendEntriesReply) -> None:
    progress = me.progress.get(reply.follower_id)
    if progress is None or reply.term != me.current_term:
        return
    progress.in_flight.clear()
    if reply.success:
        progress.match_index = max(progress.match_index, reply.match_index)
        progress.next_index = max(progress.next_index, reply.match_index + 1)
    else:
        progress.next_index = max(progress.match_index + 1, progress.next_index - 1)


FIGURE_2: dict[str, Callable[..., Any]] = {
    "start_election": start_election,
    "answer_request_vote": answer_request_vote,
    "handle_request_vote_reply": handle_request_vote_reply,
    "answer_append_entries": answer_append_entries,
    "handle_append_entries_reply": handle_append_entries_reply,
    "advance_commit_index": advance_commit_index,
}
