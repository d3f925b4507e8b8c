"""Random events of every type: events of real runs with some fields changed."""

from collections import defaultdict
from collections.abc import Iterable
from random import Random
from typing import Any, get_args

from msgspec.structs import replace

from raftcore.vocabulary.events import AnyEvent, Event, MessageSent
from raftcore.vocabulary.messages import Message

EVENT_TYPES: tuple[type, ...] = (
    *(it for it in get_args(AnyEvent) if it is not MessageSent),
    *get_args(Message),
)
"""The type of a message stands for a MessageSent with such a message, as in checks/dispatch.py."""

_FIXED = ("at_ms", "id", "source", "target", "message", "deliver_at_ms")


def type_of(event: Event) -> type:
    """The type of an event, as in EVENT_TYPES."""
    return type(event.message) if type(event) is MessageSent else type(event)


class RandomEvents:
    """A source of events, made from those of real runs."""

    def __init__(self, events: Iterable[Event]) -> None:
        self.examples: defaultdict[type, list[Any]] = defaultdict(list)
        self._values: defaultdict[str, list[Any]] = defaultdict(list)  # by field name
        for event in events:
            message = event.message if type(event) is MessageSent else None
            self.examples[type_of(event)].append(event)
            for struct in (event, message) if message else (event,):
                for field in struct.__struct_fields__:
                    self._values[field].append(getattr(struct, field))

    def draw(self, event_type: type, random: Random) -> Event:
        """An event of this type, with up to two fields changed."""
        return self.change(
            random.choice(self.examples[event_type]), random, random.choice([0, 1, 2])
        )

    def change(self, event: Any, random: Random, count: int = 1) -> Event:
        """An event with so many fields changed, those of the message for a MessageSent."""
        struct = event.message if type(event) is MessageSent else event
        fields = [field for field in struct.__struct_fields__ if field not in _FIXED]
        changed = random.sample(fields, min(len(fields), count))
        struct = replace(
            struct,
            **{field: self._value(field, getattr(struct, field), random) for field in changed},
        )
        return replace(event, message=struct) if type(event) is MessageSent else struct

    def _value(self, field: str, value: Any, random: Random) -> Any:
        if type(value) is int and random.random() < 0.5:
            return max(0, value + random.choice([-1, 1]))
        return random.choice(self._values[field])
