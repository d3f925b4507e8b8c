"""Registers methods as handlers of event types, so that a dispatcher looks them up once and not for
every event.
"""

from collections.abc import Callable, Iterator
from typing import Any, TypeAlias, TypeVar

from raftcore.checks.violation import Violation

Handler: TypeAlias = Callable[[int, Any], Violation | None]
"""Takes a position in the trace and the event there; returns what the event violates,
if anything.
"""

Method = TypeVar("Method", bound=Callable[..., Violation | None])

_EVENT_TYPES: dict[Callable[..., object], tuple[type, ...]] = {}


def on(*event_types: type) -> Callable[[Method], Method]:
    """Mark a method as the handler of these event types.

    The type of a message stands for the MessageSent with such a message.

    MessageSent itself stands for copies, which the network may send long after their originals.
    """

    def mark(method: Method) -> Method:
        _EVENT_TYPES[method] = event_types
        return method

    return mark


def handlers_of(subject: object) -> Iterator[tuple[type, Handler]]:
    """The event types that an object handles, with their methods, in the order of definition."""
    for name, method in vars(type(subject)).items():
        if callable(method):
            for event_type in _EVENT_TYPES.get(method, ()):
                yield event_type, getattr(subject, name)
