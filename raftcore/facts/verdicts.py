"""What Figure 2 answers to a request, whatever the server that got it has answered."""

from typing import TypeAlias

from msgspec import Struct

from raftcore.trace.view import ServerView
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import AppendEntries, RequestVote
from raftcore.vocabulary.reasons import Reason

Request: TypeAlias = AppendEntries | RequestVote | PreVote


class Verdict(Struct, frozen=True):
    """Figure 2's answer to a request.

    Attributes:
        reason: Why steps 1 and 2 refuse the request, or None if they accept it.
        server: The receiver, whose term, vote and log decide.
    """

    reason: Reason | None
    server: ServerView
    request: Request


def verdict(server: ServerView, request: Request) -> Verdict:
    """Figure 2's answer. `server` is the receiver before its step, and must report its log.

    A PreVote is judged like the RequestVote that would follow it (thesis 9.6). Whether the server
    has just heard from a leader is not part of Figure 2.
    """
    if request_term(request) < server.current_term:
        return Verdict(Reason.STALE_TERM, server, request)
    if isinstance(request, AppendEntries):
        reason = _log_reason(server, request.prev_log_index, request.prev_log_term)
    else:
        reason = _vote_reason(server, request)
    return Verdict(reason, server, request)


def request_term(request: Request) -> Term:
    """The term of the request, or of the election that a PreVote asks about."""
    return request.next_term if isinstance(request, PreVote) else request.term


def _log_reason(follower: ServerView, index: Index, term: Term) -> Reason | None:
    log = follower.log
    if index > log.last_index:
        return Reason.LOG_GAP
    is_compacted = index < log.base_index
    return None if is_compacted or log.term_at(index) == term else Reason.LOG_CONFLICT


def _vote_reason(voter: ServerView, request: RequestVote | PreVote) -> Reason | None:
    vote: ServerId | None = voter.voted_for if voter.current_term == request_term(request) else None
    if vote not in (None, request.candidate_id):
        return Reason.ALREADY_VOTED
    if voter.log.end > (request.last_log_term, request.last_log_index):
        return Reason.LOG_BEHIND
    return None
