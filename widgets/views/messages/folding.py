"""Which messages the messages panel hides ("folds") until the user asks for them, and why.

Nearly every message can still change something, if only a term or a timer. So each reason states
a fact about the message, and never claims that it has no effect.
"""

from collections.abc import Hashable, Iterable

from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    ClientReply,
    ClientRequest,
    RequestVote,
    RequestVoteReply,
)
from widgets.play.message_meaning import repeat_key

OLDER_TERM = "older term than its receiver"
ELECTION_OVER = "its candidate has stopped asking"
RECEIVER_DOWN = "its receiver is down"
LINK_CUT = "its link is cut"
REPEAT = "repeats a listed one"


def fold_reasons(view: ClusterView, messages: Iterable[MessageSent]) -> dict[int, str]:
    """For each message by id, why it is folded, or "".

    Of equal ones the first is listed. One that a person holds is never folded.
    """
    reasons = {}
    listed: set[Hashable] = set()
    for sent in messages:
        if sent.id in view.held_ms:
            reasons[sent.id] = ""
            continue
        content = sent.source, sent.target, repeat_key(sent.message)
        reasons[sent.id] = (
            why_outdated(view, sent)
            or why_blocked(view, sent)
            or (REPEAT if content in listed else "")
        )
        listed.add(content)
    return reasons


def why_outdated(view: ClusterView, sent: MessageSent) -> str:
    """How a message is behind its receiver or its election, or ""."""
    message = sent.message
    receiver = view.servers.get(sent.target)
    if receiver is None:
        return ""
    # These have no term, or one that does not by itself make them outdated.
    if isinstance(message, ClientRequest | ClientReply | PreVote | PreVoteReply):
        return ""
    if 0 < message.term < receiver.current_term:
        return OLDER_TERM
    if isinstance(message, RequestVote):
        candidate = view.servers.get(sent.source)
    elif isinstance(message, RequestVoteReply) and message.term == receiver.current_term:
        # a later term would depose its receiver
        candidate = receiver
    else:
        return ""
    still_asks = (
        candidate
        and candidate.alive
        and candidate.role is Role.CANDIDATE
        and candidate.current_term == message.term
    )
    return "" if still_asks else ELECTION_OVER


def why_blocked(view: ClusterView, sent: MessageSent) -> str:
    """Why a message would be lost if it arrived now, or ""."""
    receiver = view.servers.get(sent.target)
    link = view.links.get((sent.source, sent.target))
    if receiver and not receiver.alive:
        return RECEIVER_DOWN
    return LINK_CUT if link and not link.up else ""
