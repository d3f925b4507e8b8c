"""Marks methods as handlers of event types.

The monitor collects the handlers once, and then calls only those for the type of each event.
"""

from collections.abc import Callable, Iterator
from typing import Any, TypeAlias

from raftcore.checks.violation import Violation

Handler: TypeAlias = Callable[[int, Any], Violation | None]
"""Takes a position in the trace and the event there; returns a violation or None."""


_EVENT_TYPES: dict[Callable[..., object], tuple[type, ...]] = {}
"""Maps each method that is decorated with `on` to the event types that it handles."""


def on[Method: Callable[..., Violation | None]](*event_types: type) -> Callable[[Method], Method]:
    """Mark a method as the handler of these event types.

    `@on(RequestVote)`, with a message type, receives each MessageSent in which a server sends such
    a message. `@on(MessageSent)` receives only the duplicates that the network makes, possibly long
    after their originals.
    """

    def mark(method: Method) -> Method:
        _EVENT_TYPES[method] = event_types
        return method

    return mark


def handlers_of(subject: object) -> Iterator[tuple[type, Handler]]:
    """Yield each event type that an object handles with its handler, in definition order."""
    for name, method in vars(type(subject)).items():
        if callable(method):
            for event_type in _EVENT_TYPES.get(method, ()):
                yield event_type, getattr(subject, name)
