"""Marks methods as handlers of event types.

The monitor collects the handlers once, and then calls only those for the type of each event.
"""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, TypeAlias, TypeVar

from raftcore.checks.violation import Violation
from raftcore.vocabulary.facts import Facts

Handler: TypeAlias = Callable[[int, Any], Violation | None]
"""Takes a position in the trace and the event there; returns a violation or None."""

Method = TypeVar("Method", bound=Callable[..., Violation | None])


class _Registration(NamedTuple):
    """The arguments of `on`."""

    event_types: tuple[type, ...]
    needs: Facts
    unless: Facts | None

    def applies(self, known: Facts) -> bool:
        is_superseded = self.unless is not None and known >= self.unless
        return known >= self.needs and not is_superseded


_REGISTRATIONS: dict[Callable[..., object], _Registration] = {}


def on(
    *event_types: type, needs: Facts = Facts.OUTCOMES, unless: Facts | None = None
) -> Callable[[Method], Method]:
    """Mark a method as the handler of these event types.

    `@on(RequestVote)`, with a message type, receives each MessageSent in which a server sends such
    a message. `@on(MessageSent)` receives only the duplicates that the network makes, possibly long
    after their originals.

    Args:
        *event_types: Types of events or of messages.
        needs: The handler is used only if these facts are known.
        unless: The handler is a fallback, used only if these facts are not known.
    """

    def mark(method: Method) -> Method:
        _REGISTRATIONS[method] = _Registration(event_types, needs, unless)
        return method

    return mark


def handlers_of(subject: object, known: Facts) -> Iterator[tuple[type, Handler]]:
    """The event types that an object handles, with their methods, in the order of definition."""
    for name, method in vars(type(subject)).items():
        registration = _REGISTRATIONS.get(method) if callable(method) else None
        if registration and registration.applies(known):
            for event_type in registration.event_types:
                yield event_type, getattr(subject, name)
