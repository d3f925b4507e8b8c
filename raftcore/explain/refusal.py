"""Why a server refused, a command failed or a message was dropped: a sentence for each Reason."""

from collections.abc import Mapping

from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import (
    AppendRefused,
    Event,
    MessageDelivered,
    MessageDropped,
    MessageSent,
    VoteDenied,
)
from raftcore.vocabulary.extension_messages import InstallSnapshotReply, PreVoteReply
from raftcore.vocabulary.messages import AppendEntriesReply, ClientReply, RequestVoteReply
from raftcore.vocabulary.public import public_function
from raftcore.vocabulary.reasons import Reason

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
# Shorter forms of _VOTE_SENTENCES, which follow a server's name in a longer sentence.
_VOTE_PREDICATES = {
    Reason.UNKNOWN: "refused without reporting why",
    Reason.STALE_TERM: "refused because of a later term",
    Reason.ALREADY_VOTED: "refused because of an earlier vote in this term",
    Reason.LOG_BEHIND: "refused because of a more up-to-date log",
    Reason.LEADER_HEARD: (
        "refused after leading, hearing from a leader or starting within the shortest election "
        "timeout"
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
    Reason.LOST: (
        "The network lost this message from {source} to {target}. "
        "Raft retries requests that get no reply. §5.5"
    ),
    Reason.LINK_CUT: (
        "The link from {source} to {target} was cut. Raft retries requests that get no reply. §5.5"
    ),
    Reason.SERVER_FULL: (
        "{target} was paused or waiting for its disk, and its inbox was full. Raft retries "
        "requests that get no reply. §5.5"
    ),
    Reason.SENDER_DOWN: (
        "{source} lost power while this message waited in its queue for {target}. "
        "Raft retries requests that get no reply. §5.5"
    ),
    Reason.QUEUE_FULL: (
        "{source}'s queue for {target} was full, because it had more to send than bandwidth_mbps "
        "allows. Raft retries requests that get no reply. §5.5"
    ),
    Reason.SERVER_DOWN: "{target} is down. Raft retries requests that get no reply. §5.5",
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
            return _DROP_SENTENCES[event.reason].format(source=event.source, target=event.target)
        case MessageSent() | MessageDelivered():
            return _explain_reply(event)
    raise ConfigError(
        f"{type(event).__name__} is not a refusal; ask about a VoteDenied, an AppendRefused, a "
        "MessageDropped or a reply that refuses a request"
    )


def vote_refused(reason: Reason) -> str:
    """Why a server refused a vote or a pre-vote, as a phrase to follow its name."""
    return _VOTE_PREDICATES.get(reason, f"refused: {reason.value}")


def _sentence(
    sentences: Mapping[Reason, str], reason: Reason, server: ServerId, **fields: object
) -> str:
    """Fill in the template for this reason.

    A custom rule may give a reason that has no template here. It then gets a generic sentence.
    """
    template = sentences.get(reason, f"{{server}} refused: {reason.value}.")
    return template.format(server=server, **fields)


def _explain_reply(event: MessageSent | MessageDelivered) -> str:
    reply = event.message
    reason = getattr(event.message, "reason", None)
    if reason is not None:
        match reply:
            case RequestVoteReply():
                return _sentence(
                    _VOTE_SENTENCES,
                    reason,
                    server=event.source,
                    candidate=event.target,
                    term=reply.term,
                )
            case PreVoteReply():
                return _sentence(
                    _VOTE_SENTENCES,
                    reason,
                    server=event.source,
                    candidate=event.target,
                    term=reply.next_term,
                )
            case AppendEntriesReply():
                return _sentence(
                    _APPEND_SENTENCES,
                    reason,
                    server=event.source,
                    leader=event.target,
                    prev=reply.prev_log_index,
                )
            case InstallSnapshotReply():
                return _sentence(
                    _APPEND_SENTENCES,
                    reason,
                    server=event.source,
                    leader=event.target,
                    prev=reply.last_included_index,
                )
            case ClientReply():
                return _sentence(_CLIENT_SENTENCES, reason, server=event.source)
    # Another Raft may refuse without a reason. A message with neither field refuses nothing.
    is_successful = getattr(reply, "success", True)
    is_accepted = getattr(reply, "vote_granted", is_successful)
    if not is_accepted:
        return _UNKNOWN_SENTENCE.format(server=event.source)
    raise ConfigError(
        f"{type(reply).__name__} from {event.source} is not a refusal; ask about a reply with a "
        "reason"
    )
