"""The input of narration: the events of one simulated time, and the views before and after them."""

from collections.abc import Callable, Container
from functools import cached_property
from typing import Any, TypeVar, cast

from msgspec import Struct

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.actions import Submit
from raftcore.vocabulary.basic_types import Address, Index, ServerId
from raftcore.vocabulary.events import Acted, AnyEvent, MessageDelivered
from raftcore.vocabulary.membership import Configuration
from widgets.text.quorums import quorums, tally

E = TypeVar("E", bound=AnyEvent)

MAX_EVENTS = 1_000
"""The maximum number of simultaneous events to read. Even a busy cluster has far fewer."""


class Narration(Struct, frozen=True):
    """A sentence or two, with the section of the rule, and what they are about.

    Attributes:
        servers: Servers and clients.
        message: Its id, 0 if there is none.
        entry: The index of a log entry at `servers[0]`, 0 if there is none.
    """

    text: str
    servers: tuple[Address, ...] = ()
    message: int = 0
    entry: Index = 0


class Moment:
    """The events of one simulated time: what happens at once, mostly from one cause.

    If actions were taken at that time, the moment is about one of them, and has only its events.
    That is the latest action other than a Submit, or else the latest Submit.

    Attributes:
        first: The position of `events[0]` in the trace.
        end: The position after the last event that is considered.
        events: The events to narrate.
        other_actions: The remaining actions at the same time.
    """

    def __init__(self, trace: Trace, end: int) -> None:
        self.trace = trace
        self.end = end
        begin = max(trace.position_before(trace[end - 1].at_ms), end - MAX_EVENTS)
        acted = {
            place: event.action
            for place, event in enumerate(trace[begin:end], begin)
            if isinstance(event, Acted)
        }
        not_submits = [place for place, action in acted.items() if not isinstance(action, Submit)]
        self.first = max(not_submits or acted, default=begin)
        stop = next((place for place in acted if place > self.first), end)
        self.events = cast("tuple[AnyEvent, ...]", tuple(trace[self.first : stop]))
        self.other_actions = [action for place, action in acted.items() if place != self.first]

    @cached_property
    def after(self) -> ClusterView:
        """The cluster after all these events."""
        return self.trace.view_after(self.end)


class EventContext:
    """The event `moment.events[place]`, with ways to look up its neighbours in the moment."""

    def __init__(self, moment: Moment, place: int) -> None:
        self.moment = moment
        self.place = place

    @property
    def position(self) -> int:
        """The event's position in the trace."""
        return self.moment.first + self.place

    @cached_property
    def before(self) -> ClusterView:
        """The cluster just before the event."""
        return self.moment.trace.view_after(self.position)

    @property
    def after(self) -> ClusterView:
        """The cluster after the whole moment."""
        return self.moment.after

    def server(self, name: ServerId) -> ServerView:
        """A server just before the event."""
        return self.before.servers[name]

    def same_kind(self, applies: Callable[[Any], bool]) -> tuple[ServerId, ...]:
        """The servers that have an event of this one's type in the moment, for which `applies`."""
        kind = type(self.moment.events[self.place])
        found = [event for event in self.moment.events if type(event) is kind and applies(event)]
        return tuple(dict.fromkeys(getattr(event, "server", "") for event in found))

    def earlier(self, kind: type[E], server: ServerId) -> E | None:
        """The latest event of this kind at this server before the event, within the moment."""
        found = (
            event for event in reversed(self.moment.events[: self.place]) if isinstance(event, kind)
        )
        return next((event for event in found if getattr(event, "server", None) == server), None)

    def later(self, kind: type[E], server: Address) -> list[E]:
        """The moment's later events of this kind that have `server` as their server or source."""
        found = (event for event in self.moment.events[self.place + 1 :] if isinstance(event, kind))
        return [
            event
            for event in found
            if server in (getattr(event, "server", None), getattr(event, "source", None))
        ]

    def delivery(self, receiver: Address) -> MessageDelivered | None:
        """The message that `receiver` is processing: its latest in the moment, up to the event."""
        found = (
            event
            for event in reversed(self.moment.events[: self.place + 1])
            if isinstance(event, MessageDelivered)
        )
        return next((event for event in found if event.target == receiver), None)


def count_text(configuration: Configuration, counted: Container[ServerId]) -> str:
    """How many of the voters count: "3 of 5"."""
    return tally(quorums(configuration, counted))
