"""Which messages the messages panel hides ("folds") until the user asks for them, and why.

Nearly every message can still change something, if only a term or a timer. So each reason states
a fact about the message, and never claims that it has no effect.
"""

from collections.abc import Hashable, Iterable

from raftcore.texts.message_meaning import repeat_key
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

OLDER_TERM = "older term than its receiver"
ELECTION_OVER = "its candidate has stopped asking"
RECEIVER_DOWN = "its receiver is down"
LINK_CUT = "its link is cut"
REPEAT = "repeats a listed one"


def fold_reasons(view: ClusterView, messages: Iterable[MessageSent]) -> dict[int, str]:
    """For each message by id, why it is folded, or "".

    Of identical messages, only the first is listed. A message that the user holds is never folded.
    """
    reasons = {}
    known_contents: set[Hashable] = set()
    for event in messages:
        if event.id in view.held_ms:
            reasons[event.id] = ""
            continue
        content = event.source, event.target, repeat_key(event.message)
        reasons[event.id] = (
            why_outdated(view, event)
            or why_blocked(view, event)
            or (REPEAT if content in known_contents else "")
        )
        known_contents.add(content)
    return reasons


def why_outdated(view: ClusterView, event: MessageSent) -> str:
    """Why a message is outdated for its receiver or its election, or ""."""
    message = event.message
    receiver = view.servers.get(event.target)
    if receiver is None:
        return ""
    # These messages have no term, or one that does not by itself make them outdated.
    if isinstance(message, ClientRequest | ClientReply | PreVote | PreVoteReply):
        return ""
    has_term = message.term > 0
    if has_term and message.term < receiver.current_term:
        return OLDER_TERM
    if isinstance(message, RequestVote):
        candidate = view.servers.get(event.source)
    elif isinstance(message, RequestVoteReply) and message.term == receiver.current_term:
        # A reply with a later term still matters, because it makes its receiver step down.
        candidate = receiver
    else:
        return ""
    is_campaigning = (
        candidate
        and candidate.alive
        and candidate.role is Role.CANDIDATE
        and candidate.current_term == message.term
    )
    return "" if is_campaigning else ELECTION_OVER


def why_blocked(view: ClusterView, event: MessageSent) -> str:
    """Why a message would be lost if it arrived now, or ""."""
    receiver = view.servers.get(event.target)
    link = view.links.get((event.source, event.target))
    if receiver and not receiver.alive:
        return RECEIVER_DOWN
    return LINK_CUT if link and not link.up else ""
