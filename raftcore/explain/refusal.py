"""Why a server refused, a command failed or a message was lost, with one wording at each length.

- A label: `reason_text`.
- A phrase: `reason_phrase`, and `vote_refused` after a server's name.
- A sentence with the values that decide: `refusal_sentence`, and `loss_clause` for a lost message.
- The answer of Why?: `why_refused_at`, or `why_refused` for an event without its trace.
"""

from collections.abc import Mapping

from raftcore.arguments.public import public_function
from raftcore.errors import ConfigError
from raftcore.explain.answer import join_sentences
from raftcore.facts.refusals import Refusal, refusal_at
from raftcore.facts.verdicts import Request, Verdict, request_term
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import LEADER, ServerId
from raftcore.vocabulary.events import (
    AppendRefused,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    VoteDenied,
)
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.reasons import Reason

REFUSAL_SECTIONS = {
    Reason.STALE_TERM: "§5.1",
    Reason.ALREADY_VOTED: "§5.2",
    Reason.LOG_BEHIND: "§5.4.1",
    Reason.LOG_GAP: "§5.3",
    Reason.LOG_CONFLICT: "§5.3",
    Reason.LEADER_HEARD: "thesis 4.2.3",
}

# Plain wording for the reasons whose values are technical terms.
_LABELS = {
    Reason.STALE_TERM: "older term",
    Reason.LOG_BEHIND: "older log",
    Reason.LOG_GAP: "missing entry",
    # A custom rule's refusal gets this reason even if the logs match, so claim no conflict.
    Reason.LOG_CONFLICT: "log check failed",
    Reason.LEADER_HEARD: "heard from a leader",
    Reason.UNKNOWN: "reason unknown",
}
_PHRASES = {
    Reason.STALE_TERM: "a later term",
    Reason.ALREADY_VOTED: "an earlier vote in this term",
    Reason.LOG_BEHIND: "a more up-to-date log",
}
_LOSS_CLAUSES = {
    Reason.LINK_CUT: "the link is cut",
    Reason.SERVER_DOWN: "{target} is down",
    Reason.SERVER_FULL: "{target}'s inbox is full",
    Reason.SENDER_DOWN: "its sender lost power",
    Reason.QUEUE_FULL: "the queue for {target} is full",
}
_REFUSED_REQUESTS: dict[type, str] = {
    RequestVote: "to vote for {}",
    PreVote: "to pre-vote for {}",
    AppendEntries: "{}'s AppendEntries",
}

_UNKNOWN_SENTENCE = "{server} does not report why it refused."
_VOTE_SENTENCES = {
    Reason.UNKNOWN: _UNKNOWN_SENTENCE,
    Reason.STALE_TERM: "{server} is in a later term than the election. §5.1",
    Reason.ALREADY_VOTED: (
        "{server} has already voted in term {term}, for itself or another candidate; "
        "a second vote could elect two leaders. §5.2"
    ),
    Reason.LOG_BEHIND: (
        "{server}'s log is more up to date than {candidate}'s: its last entry has a later term, "
        "or the same term and a "
        "higher index. {candidate} may lack committed entries. §5.4.1"
    ),
    Reason.LEADER_HEARD: (
        "Within the shortest election timeout, {server} led a majority, heard from a leader or "
        "started up, so a leader may still be alive. §6, thesis 4.2.3"
    ),
}
# These sentences say what the leader must do, not what it does, since another Raft may differ.
_APPEND_SENTENCES = {
    Reason.UNKNOWN: _UNKNOWN_SENTENCE,
    Reason.STALE_TERM: (
        "{server} is in a later term than {leader}, which must step down when it learns that. §5.1"
    ),
    Reason.LOG_GAP: (
        "{server}'s log ends before index {prev}, which the new entries must follow; "
        "{leader} must retry from an earlier index. "
        "§5.3"
    ),
    Reason.LOG_CONFLICT: (
        "{server} refused the entries. Raft requires this when {server}'s entry at index {prev} "
        "has a different term from {leader}'s; {leader} must retry from an earlier index. §5.3"
    ),
}
_DROP_SENTENCES = {
    Reason.LOST: "The network lost this message from {source} to {target}.",
    Reason.LINK_CUT: "The link from {source} to {target} was cut.",
    Reason.SERVER_FULL: "{target} was paused or waiting for its disk, and its inbox was full.",
    Reason.SENDER_DOWN: "{source} lost power while this message waited in its queue for {target}.",
    Reason.QUEUE_FULL: (
        "{source}'s queue for {target} was full, because it had more to send than bandwidth_mbps "
        "allows."
    ),
    Reason.SERVER_DOWN: "{target} is down.",
}
# The server may have changed by the time its refusal arrives, hence the past tense.
_CLIENT_SENTENCES = {
    Reason.NOT_LEADER: (
        "{server} was not the leader, and only a leader accepts commands; it names the leader if "
        "it knows one. §8"
    ),
    Reason.TRANSFERRING: (
        "{server} was transferring its leadership and accepted no new commands, "
        "so that its successor could catch up. "
        "Thesis 3.10"
    ),
    Reason.TOO_MANY_REQUESTS: (
        "{server} already had as many reads waiting for a majority as it can hold; "
        "the client retries. Thesis 6.4"
    ),
    Reason.OVERTAKEN: (
        "{server} has applied a later command from the client's session, which keeps only its "
        "latest answer. Thesis 6.3"
    ),
    Reason.SESSION_EXPIRED: (
        "The client's session has expired, so {server} can't know whether an earlier attempt was "
        "applied. Thesis 6.3"
    ),
    Reason.REFUSED: (
        "The command was carried out: its function refused or raised an exception, "
        "so nothing changed. This is the final answer. §8"
    ),
    Reason.RAISED: (
        "The command failed: its function raised an exception, or {server} does not have it, "
        "so nothing changed. This is the final answer. §8"
    ),
    Reason.MISMATCH: (
        "The command was carried out: the key does not hold the expected value, "
        "so nothing changed. This is the final answer. "
        "§8"
    ),
    Reason.TOO_LARGE: (
        "The command was carried out: the appended value would exceed the size limit, "
        "so nothing changed. This is the final "
        "answer. §8"
    ),
}


@public_function
def why_refused(event: Event) -> str:
    """Explain why a vote, entries or a request were refused, or a message was dropped.

    Args:
        event: A VoteDenied, AppendRefused or MessageDropped from the trace, or the MessageSent or
            MessageDelivered of a reply that refuses a request.

    Raises:
        ConfigError: The event is not a refusal.
    """
    match event:
        case VoteDenied():
            return _sentence(
                _VOTE_SENTENCES,
                event.reason,
                server=event.server,
                candidate=event.candidate,
                term=event.term,
            )
        case AppendRefused():
            return _sentence(
                _APPEND_SENTENCES,
                event.reason,
                server=event.server,
                leader=event.leader,
                prev=event.prev_log_index,
            )
        case MessageDropped():
            cause = _DROP_SENTENCES[event.reason].format(source=event.source, target=event.target)
            return f"{cause} Raft retries requests that get no reply. §5.5"
        case MessageSent() | MessageDelivered():
            return _explain_reply(event)
    raise ConfigError(
        f"{type(event).__name__} is not a refusal; ask about a VoteDenied, an AppendRefused, a "
        "MessageDropped or a reply that refuses a request"
    )


def reason_text(reason: Reason) -> str:
    """A reason in a few words that need no knowledge of Raft.

    >>> reason_text(Reason.LOG_BEHIND), reason_text(Reason.LINK_CUT)
    ('older log', 'link cut')
    """
    return _LABELS.get(reason, reason.value)


def reason_suffix(reason: Reason | None) -> str:
    """The text of a reason after a comma; "" without a reason."""
    return f", {reason_text(reason)}" if reason else ""


def reason_phrase(reason: Reason) -> str:
    """What a voter has that makes it refuse, for a reason of Figure 2.

    >>> f"S2 has {reason_phrase(Reason.LOG_BEHIND)}"
    'S2 has a more up-to-date log'
    """
    return _PHRASES[reason]


def vote_refused(reason: Reason) -> str:
    """Why a server refused a vote or a pre-vote, as a phrase to follow its name."""
    if reason in _PHRASES:
        return f"refused because of {_PHRASES[reason]}"
    if reason is Reason.LEADER_HEARD:
        return (
            "refused after leading, hearing from a leader or starting within the shortest election "
            "timeout"
        )
    if reason is Reason.UNKNOWN:
        return "refused without reporting why"
    return f"refused: {reason.value}"


def loss_clause(event: MessageDropped, view: ClusterView) -> str:
    """Why a message was lost, as a clause; "" if there is nothing to add to the loss itself."""
    link = view.links.get((event.source, event.target), view.config.healthy_link)
    if event.reason is Reason.LOST:
        return "the link loses some messages" if link.loss else ""
    if event.reason is Reason.LINK_CUT and link.up:
        return "the link was cut when it was sent"
    return _LOSS_CLAUSES.get(event.reason, event.reason.value).format(target=event.target)


def refusal_sentence(refusal: Refusal) -> str:
    """Who refuses what, with the values that decide it and the section of the paper."""
    if departure := _departure_text(refusal):
        return departure
    request_text = _REFUSED_REQUESTS[refusal.request_type].format(refusal.peer)
    opening = f"{refusal.server.id} refuses {request_text}"
    verdict = refusal.verdict
    if refusal.reason is Reason.LEADER_HEARD:
        return f"{opening}: {_leader_activity(refusal.server)}. Thesis 4.2.3"
    if refusal.reason in REFUSAL_SECTIONS:
        return f"{opening}: {_plain_values(refusal)}. {REFUSAL_SECTIONS[refusal.reason]}"
    if refusal.reason is not Reason.UNKNOWN:
        return f"{opening}: {refusal.reason.value}."
    if verdict and verdict.reason:
        return f"{opening}: {_figure_2_values(verdict)}. {REFUSAL_SECTIONS[verdict.reason]}"
    if verdict and isinstance(verdict.request, AppendEntries):
        index = verdict.request.prev_log_index
        return f"{opening}, although its log matches at prevLogIndex {index}. §5.3"
    event = refusal.event
    record = event.message if isinstance(event, MessageSent | MessageDelivered) else event
    if getattr(record, "reason", None) in (None, Reason.UNKNOWN):
        return f"{opening}: it does not report why."
    return f"{opening}, although Figure 2 does not require that." if verdict else f"{opening}."


def why_refused_at(trace: Trace, position: int) -> str:
    """Like `why_refused`, with the step of Figure 2 and the values that decide it."""
    refusal = refusal_at(trace, position)
    if refusal is None:
        return why_refused(trace[position])
    if refusal.reason is Reason.LEADER_HEARD:
        name = refusal.server.id
        return f"{name} refused by a rule that extends Figure 2. {why_refused(refusal.event)}"
    return join_sentences(_departure_text(refusal), _figure_2_text(refusal))


def _figure_2_text(refusal: Refusal) -> str:
    """What Figure 2 says about the request, whatever reason the server gave."""
    name = refusal.server.id
    verdict = refusal.verdict
    is_append = refusal.request_type is AppendEntries
    rpc = "AppendEntries" if is_append else "RequestVote"
    if verdict is None and refusal.reason is not Reason.UNKNOWN:
        return why_refused(refusal.event)
    if verdict is None:
        return (
            f"{name} does not report why it refused, and its state at that moment is "
            f"unknown. Steps 1 and 2 of {rpc} in Figure 2 say when it must refuse."
        )
    values = _figure_2_values(verdict)
    if verdict.reason is None:
        return (
            f"{name} refused, although neither step 1 nor step 2 of {rpc} in Figure 2 "
            f"requires that: {values}. {'§5.3' if is_append else '§5.2, §5.4.1'}"
        )
    step = 1 if verdict.reason is Reason.STALE_TERM else 2
    # The event alone does not say whom the server has voted for, but the values do.
    adds_to_values = verdict.reason is refusal.reason is not Reason.ALREADY_VOTED
    ending = why_refused(refusal.event) if adds_to_values else REFUSAL_SECTIONS[verdict.reason]
    return f"{name} refused, as step {step} of {rpc} in Figure 2 requires: {values}. {ending}"


def _departure_text(refusal: Refusal) -> str:
    """How a node broke a rule with this refusal; "" if no departure was recorded."""
    return f"{refusal.departure.sentence}." if refusal.departure else ""


def _leader_activity(voter: ServerView) -> str:
    """Why a server believes that there is a leader."""
    if voter.role is LEADER:
        return f"{voter.id} is the leader"
    activity = f"heard from {voter.leader}" if voter.leader else "started, or heard from a leader,"
    return f"{voter.id} {activity} less than an election timeout ago"


def _plain_values(refusal: Refusal) -> str:
    """The values for which Figure 2 refuses the request, in words that a beginner can follow."""
    server = refusal.server
    name = server.id
    match refusal.reason, refusal.event:
        case Reason.STALE_TERM, AppendRefused(term=term, leader=leader):
            return f"{leader} sent it in term {term}, and {name} is in term {server.current_term}"
        case Reason.STALE_TERM, VoteDenied():
            return f"{name} is already in term {server.current_term}"
        case Reason.LOG_GAP, AppendRefused(prev_log_index=index):
            return f"{name} lacks the preceding entry, at index {index}"
        case Reason.LOG_CONFLICT, AppendRefused(prev_log_index=index):
            return f"the preceding entry, at index {index}, has a different term on {name}"
        case Reason.ALREADY_VOTED, VoteDenied() if server.voted_for:
            choice = "itself" if server.voted_for == name else server.voted_for
            return f"it has already voted for {choice} in term {server.current_term}"
        case Reason.LOG_BEHIND, _ if refusal.verdict:
            return _log_comparison(server, refusal.verdict.request)
        case reason, _:
            return f"it has {_PHRASES[reason]}" if reason in _PHRASES else reason_text(reason)


def _log_comparison(server: ServerView, request: Request) -> str:
    """Why the voter's log is more up to date than the candidate's (§5.4.1)."""
    assert not isinstance(request, AppendEntries)
    name = server.id
    candidate = request.candidate_id
    last_term, last_index = server.log.end
    if not request.last_log_index:
        return f"{candidate}'s log is empty, and {name}'s is not"
    if request.last_log_term != last_term:
        return (
            f"{candidate}'s last entry is from term {request.last_log_term}, "
            f"and {name}'s from term {last_term}"
        )
    return (
        f"{candidate}'s log ends at entry {request.last_log_index}, "
        f"and {name}'s at entry {last_index}"
    )


def _figure_2_values(verdict: Verdict) -> str:
    """The values that decide the verdict, by their names in Figure 2."""
    server = verdict.server
    request = verdict.request
    log = server.log
    term = request_term(request)
    if verdict.reason is Reason.STALE_TERM:
        return f"it reports term {server.current_term}, and the request has term {term}"
    if verdict.reason is Reason.ALREADY_VOTED:
        return f"it reports votedFor {server.voted_for} in term {term}"
    term_text = f"term {term} is not behind its own"
    if isinstance(request, AppendEntries):
        index = request.prev_log_index
        if verdict.reason is Reason.LOG_GAP:
            return f"prevLogIndex is {index}, and its log ends at index {log.last_index}"
        if index < log.base_index:
            return f"{term_text}, and its snapshot covers prevLogIndex {index}"
        values = (
            f"prevLogTerm is {request.prev_log_term}, and its log has term {log.term_at(index)} at "
            f"prevLogIndex {index}"
        )
        return values if verdict.reason else f"{term_text}, {values}"
    candidate = request.candidate_id
    last_term, last_index = log.end
    logs = (
        f"its log ends at index {last_index} with term {last_term}, and {candidate}'s at "
        f"index {request.last_log_index} with term {request.last_log_term}"
    )
    if verdict.reason:
        return logs
    return (
        f"{term_text}, it has voted for no other server in that term, and "
        f"{candidate}'s log is at least as up to date ({logs})"
    )


def _sentence(
    sentences: Mapping[Reason, str], reason: Reason, server: ServerId, **fields: object
) -> str:
    """Fill in the template for this reason.

    A custom rule may give a reason that has no template here. It then gets a generic sentence.
    """
    template = sentences.get(reason, f"{{server}} refused: {reason.value}.")
    return template.format(server=server, **fields)


def _explain_reply(event: MessageSent | MessageDelivered) -> str:
    server = event.source
    peer = event.target
    reply = event.message
    match reply:
        case (
            RequestVoteReply(reason=Reason() as reason, term=term)
            | PreVoteReply(reason=Reason() as reason, next_term=term)
        ):
            return _sentence(_VOTE_SENTENCES, reason, server, candidate=peer, term=term)
        case (
            AppendEntriesReply(reason=Reason() as reason, prev_log_index=index)
            | InstallSnapshotReply(reason=Reason() as reason, last_included_index=index)
        ):
            return _sentence(_APPEND_SENTENCES, reason, server, leader=peer, prev=index)
        case ClientReply(reason=Reason() as reason):
            return _sentence(_CLIENT_SENTENCES, reason, server)
    # Another Raft may refuse without a reason. A message with neither field refuses nothing.
    is_successful = getattr(reply, "success", True)
    is_accepted = getattr(reply, "vote_granted", is_successful)
    if not is_accepted:
        return _UNKNOWN_SENTENCE.format(server=event.source)
    raise ConfigError(
        f"{type(reply).__name__} from {event.source} is not a refusal; ask about a reply with a "
        "reason"
    )
