"""The kinds by which the event feed filters its lines."""

from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.events import AnyEvent, MessageDropped, MessageSent
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply, Opaque
from raftcore.vocabulary.opaque_notes import is_heartbeat
from widgets.text.events import PRINTED, STEPS, event_kind

HEARTBEATS = "heartbeats"
"""The kind of idle heartbeats and their replies. The feed hides it until a person asks for it."""

KINDS = (
    "messages",
    HEARTBEATS,
    "elections",
    "membership",
    "log",
    "clients",
    "faults",
    STEPS,
    PRINTED,
)


class LineKinds:
    """Gives each event its kind. It must get the events in their order.

    A heartbeat or a successful reply is idle if it says the same as the one before it on its link.
    So one that brings a new term, commit index or match index is a message like any other, and so
    is the first of equal ones that are dropped.
    """

    def __init__(self) -> None:
        self._latest: dict[tuple[type, Address, Address], tuple[object, ...]] = {}
        """The latest content for each type of event (sent or dropped), source and target."""

    def of(self, event: AnyEvent) -> str:
        """Return the event's kind, and remember its message in order to recognise repeats."""
        if type(event) is not MessageSent and type(event) is not MessageDropped:
            return event_kind(event)
        message = event.message
        content: tuple[object, ...]
        if type(message) is AppendEntries and not message.entries:
            content = message.term, message.prev_log_index, message.leader_commit
        elif type(message) is AppendEntriesReply and message.success:
            content = message.term, message.match_index
        elif type(message) is Opaque and is_heartbeat(message):
            content = message.term, message.fields
        else:
            return event_kind(event)
        link = type(event), event.source, event.target
        if self._latest.get(link) == content:
            return HEARTBEATS
        self._latest[link] = content
        return event_kind(event)
