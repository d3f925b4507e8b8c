"""Explains refusals, and what a node (another Raft) or a custom rule does, from a server's state.

A "departure" is a step in which a server did not follow one of Raft's rules for making progress (a
ProgressRule).
"""

from collections.abc import Container, Iterator

from raftcore.explain.refusal import why_refused
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import AppendRefused, MessageDelivered, VoteDenied
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import AppendEntries, Message, RequestVote
from raftcore.vocabulary.reasons import Reason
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
"""How long a departure counts as recent.

If a server keeps breaking a rule, a new departure is recorded within this time.
"""

MAX_EVENTS = 1_000
"""How many events before a refusal are searched for the request that was refused."""

# For each reason of a refusal, the names of the rules that can give it.
_DECIDING_RULES = {
    Reason.ALREADY_VOTED: ("answer_request_vote", "answer_pre_vote"),
    Reason.LOG_BEHIND: ("answer_request_vote", "answer_pre_vote"),
    Reason.LEADER_HEARD: ("hears_leader",),
    Reason.LOG_GAP: ("answer_append_entries",),
    Reason.LOG_CONFLICT: ("answer_append_entries",),
}


def known_reason(view: ClusterView, reason: Reason) -> Reason:
    """The reason of a refusal, or UNKNOWN if a custom rule may have given it wrongly."""
    return reason if view.uses(*_DECIDING_RULES.get(reason, ())) else Reason.UNKNOWN


def recent_departure(view: ClusterView, rules: Container[ProgressRule]) -> str:
    """The latest departure from one of these rules, as a sentence; "" if none is recent.

    A departure is left out if its server has entered another term since then.
    """
    departures = []
    for server in view.servers.values():
        for departure in server.departures:
            is_recent = departure.at_ms > view.at_ms - RECENT_MS
            if departure.rule in rules and departure.term == server.current_term and is_recent:
                departures.append(departure)
    latest_departure = max(departures, key=lambda departure: departure.at_ms, default=None)
    if not latest_departure:
        return ""
    return f"At {latest_departure.at_ms:,.0f} ms, {latest_departure.sentence}."


def why_refused_at(trace: Trace, position: int) -> str:
    """Like `why_refused`, with the compared terms and indexes, which only the trace has."""
    event = trace[position]
    if not isinstance(event, VoteDenied | AppendRefused):
        return why_refused(event)
    if known_reason(trace.view_after(position), event.reason) is Reason.UNKNOWN:
        return why_node_refused(trace, position)
    comparison, _, section = _comparison(trace, position, event).partition(" §")
    if not section or event.reason is Reason.LEADER_HEARD:  # no known comparison decided it
        return why_refused(event)
    return f"{event.server} refused because {comparison} {why_refused(event)}"


def why_node_refused(trace: Trace, position: int) -> str:
    """The refusal at this position, with what the node's state shows about it."""
    event = trace[position]
    assert isinstance(event, VoteDenied | AppendRefused)
    server = trace.view_after(position).servers[event.server]
    if isinstance(event, VoteDenied):
        peer = event.candidate
        rule = ProgressRule.GRANT_VOTE
        request_text = f"to {'pre-vote' if event.pre_vote else 'vote'} for {peer}"
    else:
        peer = event.leader
        rule = ProgressRule.ACCEPT_ENTRIES
        request_text = f"{peer}'s AppendEntries"
    for departure in server.departures:
        if (departure.rule, departure.peer, departure.at_ms) == (rule, peer, event.at_ms):
            return f"{departure.sentence}."
    reason = _comparison(trace, position, event)
    return f"{server.id} refuses {request_text}: {reason or 'it does not report why.'}"


def _comparison(trace: Trace, position: int, event: VoteDenied | AppendRefused) -> str:
    """How the server's state compares with the request that it refused; "" if that is unknown."""
    server = trace.view_after(position).servers[event.server]
    if server.current_term > event.term:
        return f"it reports term {server.current_term}, and the request has term {event.term}. §5.1"
    if isinstance(event, VoteDenied):
        messages = _recent_messages(trace, position, event.candidate, server.id)
        return _why_vote_refused(server, event, _refused_vote_request(messages, event))
    messages = _recent_messages(trace, position, event.leader, server.id)
    return _why_entries_refused(server, _refused_append(messages, event))


def _recent_messages(
    trace: Trace, position: int, source: ServerId, target: ServerId
) -> Iterator[Message]:
    """The messages delivered on a link shortly before this position, latest first."""
    for event in reversed(trace[max(position - MAX_EVENTS, 0) : position]):
        if type(event) is MessageDelivered and (event.source, event.target) == (source, target):
            yield event.message


def _refused_vote_request(
    delivered_messages: Iterator[Message], event: VoteDenied
) -> RequestVote | PreVote | None:
    for request in delivered_messages:
        if isinstance(request, RequestVote) and request.term == event.term:
            return request
        if isinstance(request, PreVote) and request.next_term == event.term:
            return request
    return None


def _refused_append(
    delivered_messages: Iterator[Message], event: AppendRefused
) -> AppendEntries | None:
    for request in delivered_messages:
        if type(request) is not AppendEntries:
            continue
        if request.term == event.term and request.prev_log_index == event.prev_log_index:
            return request
    return None


def _why_vote_refused(
    voter: ServerView, event: VoteDenied, request: RequestVote | PreVote | None
) -> str:
    """What in the voter's state forbids this vote; "" if nothing does."""
    if voter.current_term == event.term and voter.voted_for not in (None, event.candidate):
        return f"it reports votedFor {voter.voted_for} in term {event.term}. §5.2"
    last_term, last_index = voter.log.end
    if request and voter.log.end > (request.last_log_term, request.last_log_index):
        return (
            f"its log ends at index {last_index} with term {last_term}, and {event.candidate}'s at "
            f"index {request.last_log_index} with term {request.last_log_term}. §5.4.1"
        )
    return ""


def _why_entries_refused(follower: ServerView, request: AppendEntries | None) -> str:
    """How the follower's log compares with the request at prevLogIndex; "" if that is unknown."""
    log = follower.log
    if request is None or request.prev_log_index < log.base_index:
        return ""
    index = request.prev_log_index
    if index > log.last_index:
        return f"prevLogIndex is {index}, and its log ends at index {log.last_index}. §5.3"
    if log.term_at(index) == request.prev_log_term:
        return f"it does not report why, and its log matches at prevLogIndex {index}."
    return (
        f"prevLogTerm is {request.prev_log_term}, and its log has term {log.term_at(index)} at "
        f"prevLogIndex {index}. §5.3"
    )
