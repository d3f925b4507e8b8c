"""Explains refusals, and what a node (another Raft) or a custom rule does, from a server's state.

A "departure" is a step in which a server did not follow one of Raft's rules for making progress (a
ProgressRule).
"""

from collections.abc import Container

from raftcore.explain.answer import join_sentences
from raftcore.explain.refusal import why_refused
from raftcore.explain.refused_requests import (
    Refusal,
    Request,
    find_refusal,
    refused_request,
    request_term,
)
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.events import AppendRefused, Event, VoteDenied
from raftcore.vocabulary.messages import AppendEntries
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

_SECTIONS = {
    Reason.STALE_TERM: "§5.1",
    Reason.ALREADY_VOTED: "§5.2",
    Reason.LOG_BEHIND: "§5.4.1",
    Reason.LOG_GAP: "§5.3",
    Reason.LOG_CONFLICT: "§5.3",
}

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
    """Like `why_refused`, with the step of Figure 2 and the values that decide it."""
    refusal = find_refusal(trace, position)
    if refusal is None:
        return why_refused(trace[position])
    event = trace[refusal.position]
    if not isinstance(event, VoteDenied | AppendRefused):
        return _figure_2_text(refusal, Reason.UNKNOWN, event)
    view = trace.view_after(refusal.position)
    reason = known_reason(view, event.reason)
    if reason is Reason.LEADER_HEARD:
        return f"{event.server} refused by a rule that extends Figure 2. {why_refused(event)}"
    departure = _departure_text(view.servers[event.server], event)
    return join_sentences(departure, _figure_2_text(refusal, reason, event))


def _figure_2_text(refusal: Refusal, given_reason: Reason, event: Event) -> str:
    """What Figure 2 says about the request, whatever reason the server gave."""
    server = refusal.states[0]
    is_append = isinstance(refusal.request, AppendEntries)
    rpc = "AppendEntries" if is_append else "RequestVote"
    verdicts = {_verdict(state, refusal.request) for state in refusal.states}
    if len(verdicts) > 1 or not server.reports_log:
        return (
            f"{server.id} does not report why it refused, and its state at that moment is "
            f"unknown. Steps 1 and 2 of {rpc} in Figure 2 say when it must refuse."
        )
    [(reason, values)] = verdicts
    if reason is None:
        return (
            f"{server.id} refused, although neither step 1 nor step 2 of {rpc} in Figure 2 "
            f"requires that: {values}. {'§5.3' if is_append else '§5.2, §5.4.1'}"
        )
    step = 1 if reason is Reason.STALE_TERM else 2
    # The event alone does not say whom the server has voted for, but the values do.
    adds_to_values = reason is given_reason and reason is not Reason.ALREADY_VOTED
    ending = why_refused(event) if adds_to_values else _SECTIONS[reason]
    return f"{server.id} refused, as step {step} of {rpc} in Figure 2 requires: {values}. {ending}"


def why_node_refused(trace: Trace, position: int) -> str:
    """The refusal at this position, with what the node's state shows about it."""
    event = trace[position]
    assert isinstance(event, VoteDenied | AppendRefused)
    server = trace.view_after(position).servers[event.server]
    if departure := _departure_text(server, event):
        return departure
    if isinstance(event, VoteDenied):
        verb = "pre-vote" if event.pre_vote else "vote"
        opening = f"{server.id} refuses to {verb} for {event.candidate}"
    else:
        opening = f"{server.id} refuses {event.leader}'s AppendEntries"
    if delivery := refused_request(trace, position, event):
        reason, values = _verdict(server, delivery.request)
        if reason:
            return f"{opening}: {values}. {_SECTIONS[reason]}"
        if isinstance(event, AppendRefused):
            index = event.prev_log_index
            return (
                f"{opening}: it does not report why, and its log matches at prevLogIndex {index}."
            )
    return f"{opening}: it does not report why."


def _departure_text(server: ServerView, event: VoteDenied | AppendRefused) -> str:
    """How the node broke a rule with this refusal; "" if no departure was recorded."""
    if isinstance(event, VoteDenied):
        key = ProgressRule.GRANT_VOTE, event.candidate, event.at_ms
    else:
        key = ProgressRule.ACCEPT_ENTRIES, event.leader, event.at_ms
    for departure in server.departures:
        if (departure.rule, departure.peer, departure.at_ms) == key:
            return f"{departure.sentence}."
    return ""


def _verdict(server: ServerView, request: Request) -> tuple[Reason | None, str]:
    """Why Figure 2 refuses the request, or None if it does not; and the values that decide that."""
    term = request_term(request)
    if server.current_term > term:
        values = f"it reports term {server.current_term}, and the request has term {term}"
        return Reason.STALE_TERM, values
    if isinstance(request, AppendEntries):
        return _append_verdict(server, request)
    candidate = request.candidate_id
    if server.current_term == term and server.voted_for not in (None, candidate):
        return Reason.ALREADY_VOTED, f"it reports votedFor {server.voted_for} in term {term}"
    last_term, last_index = server.log.end
    logs = (
        f"its log ends at index {last_index} with term {last_term}, and {candidate}'s at "
        f"index {request.last_log_index} with term {request.last_log_term}"
    )
    if server.log.end > (request.last_log_term, request.last_log_index):
        return Reason.LOG_BEHIND, logs
    return None, (
        f"term {term} is not behind its own, it has voted for no other server in that term, and "
        f"{candidate}'s log is at least as up to date ({logs})"
    )


def _append_verdict(follower: ServerView, request: AppendEntries) -> tuple[Reason | None, str]:
    log = follower.log
    index = request.prev_log_index
    term_text = f"term {request.term} is not behind its own"
    if index > log.last_index:
        return (
            Reason.LOG_GAP,
            f"prevLogIndex is {index}, and its log ends at index {log.last_index}",
        )
    if index < log.base_index:
        return None, f"{term_text}, and its snapshot covers prevLogIndex {index}"
    values = (
        f"prevLogTerm is {request.prev_log_term}, and its log has term {log.term_at(index)} at "
        f"prevLogIndex {index}"
    )
    if log.term_at(index) != request.prev_log_term:
        return Reason.LOG_CONFLICT, values
    return None, f"{term_text}, {values}"
