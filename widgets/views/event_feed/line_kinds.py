"""The kinds by which the event feed filters its lines."""

from raftcore.texts.events import PRINTED, STEPS, event_kind
from raftcore.texts.message_meaning import heartbeat_content, is_bare
from raftcore.vocabulary.basic_types import Address
from raftcore.vocabulary.events import AnyEvent, MessageDropped, MessageSent

HEARTBEATS = "idle heartbeats"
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
    """Classifies events for the feed's filter. It must be given the events in order.

    A heartbeat or a successful reply is idle if it repeats the previous one on its link. One that
    brings a new term, commit index or match index counts as an ordinary message. So does the first
    of several identical heartbeats that are dropped.
    """

    def __init__(self) -> None:
        self._latest_content: dict[tuple[type, Address, Address, bool], tuple[object, ...]] = {}
        """The latest content for each type of event (sent or dropped), source and target.

        Bare heartbeats are kept apart, since they alternate with ordinary ones.
        """

    def of(self, event: AnyEvent) -> str:
        """Return the event's kind, and remember its message in order to recognise repeats."""
        if type(event) is not MessageSent and type(event) is not MessageDropped:
            return event_kind(event)
        content = heartbeat_content(event.message)
        if content is None:
            return event_kind(event)
        link = type(event), event.source, event.target, is_bare(event.message)
        if self._latest_content.get(link) == content:
            return HEARTBEATS
        self._latest_content[link] = content
        return event_kind(event)
