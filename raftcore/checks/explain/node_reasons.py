"""What a node's state and its departures from Figure 2 show, since it reports no reasons."""

from collections.abc import Container

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.events import AppendRefused, MessageDelivered, VoteDenied
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import AppendEntries, RequestVote
from raftcore.vocabulary.step_rules import ProgressRule

ABOUT_ELECTIONS = (
    ProgressRule.GRANT_VOTE,
    ProgressRule.KEEP_ELECTION_TIMER,
    ProgressRule.RANDOM_TIMEOUT,
    ProgressRule.START_ELECTION,
    ProgressRule.LEAD,
    ProgressRule.FOLLOW,
)
ABOUT_COMMITS = (
    ProgressRule.ACCEPT_ENTRIES,
    ProgressRule.REPORT_MATCH,
    ProgressRule.LOWER_NEXT_INDEX,
    ProgressRule.RAISE_MATCH_INDEX,
    ProgressRule.LEADER_COMMIT,
    ProgressRule.SEND_SNAPSHOT,
    ProgressRule.INSTALL_SNAPSHOT,
)

RECENT_MS = 1_500.0
"""A departure that goes on is noted again within this time."""

MAX_EVENTS = 1_000
"""How far back the request of a refusal is looked for."""


def recent_departure(view: ClusterView, rules: Container[ProgressRule]) -> str:
    """The latest departure from one of these rules, as a sentence to append; "" if none is recent.

    A server that has entered another term since then is left out.
    """
    steps = (
        step
        for server in view.servers.values()
        for step in server.departures
        if step.rule in rules
        and step.term == server.current_term
        and step.at_ms > view.at_ms - RECENT_MS
    )
    step = max(steps, key=lambda step: step.at_ms, default=None)
    return f" At {step.at_ms:,.0f} ms, {step.sentence}." if step else ""


def why_node_refused(trace: Trace, position: int) -> str:
    """The refusal at this position, with what the node's state shows about it."""
    event = trace[position]
    assert isinstance(event, VoteDenied | AppendRefused)
    server = trace.view_after(position).servers[event.server]
    if isinstance(event, VoteDenied):
        peer = event.candidate
        rule = ProgressRule.GRANT_VOTE
        what = f"{peer} {'a pre-vote' if event.pre_vote else 'its vote'}"
    else:
        peer = event.leader
        rule = ProgressRule.ACCEPT_ENTRIES
        what = f"{peer}'s AppendEntries"
    for step in server.departures:
        if (step.rule, step.peer, step.at_ms) == (rule, peer, event.at_ms):
            return f"{step.sentence}."
    arrived = (
        earlier.message
        for earlier in reversed(trace[max(position - MAX_EVENTS, 0) : position])
        if type(earlier) is MessageDelivered
        and (earlier.source, earlier.target) == (peer, server.id)
    )
    if server.current_term > event.term:
        why = f"it reports term {server.current_term}, and the request has term {event.term}. §5.1"
    elif isinstance(event, VoteDenied):
        asked = (
            request
            for request in arrived
            if isinstance(request, RequestVote | PreVote)
            and (request.next_term if isinstance(request, PreVote) else request.term) == event.term
        )
        why = _against_vote(server, event, next(asked, None))
    else:
        sent = (
            request
            for request in arrived
            if type(request) is AppendEntries
            and (request.term, request.prev_log_index) == (event.term, event.prev_log_index)
        )
        why = _against_entries(server, next(sent, None))
    return f"{server.id} refuses {what}: {why or 'it does not report why.'}"


def _against_vote(
    voter: ServerView, event: VoteDenied, request: RequestVote | PreVote | None
) -> str:
    if voter.current_term == event.term and voter.voted_for not in (None, event.candidate):
        return f"it reports votedFor {voter.voted_for} in term {event.term}. §5.2"
    last_term, last_index = voter.log.end
    if request and voter.log.end > (request.last_log_term, request.last_log_index):
        return (
            f"its log ends at index {last_index} with term {last_term}, and {event.candidate}'s at "
            f"index {request.last_log_index} with term {request.last_log_term}. §5.4.1"
        )
    return ""


def _against_entries(follower: ServerView, request: AppendEntries | None) -> str:
    log = follower.log
    if request is None or (index := request.prev_log_index) < log.base_index:
        return ""
    if index > log.last_index:
        return f"prevLogIndex is {index}, and its log ends at index {log.last_index}. §5.3"
    if log.term_at(index) == request.prev_log_term:
        return f"it does not report why, and its log matches at prevLogIndex {index}."
    return (
        f"prevLogTerm is {request.prev_log_term}, and its log has term {log.term_at(index)} at "
        f"prevLogIndex {index}. §5.3"
    )
