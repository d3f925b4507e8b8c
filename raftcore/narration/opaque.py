"""Sentences for an opaque node, which shows only its term, whether it leads and what it applies."""

from collections.abc import Callable
from typing import Any

from raftcore.narration import elections, faults, replication
from raftcore.narration.moment import EventContext, Narration
from raftcore.texts.events import event_text
from raftcore.vocabulary import events
from raftcore.vocabulary.wording import entries_text


def applied(event: events.Committed, context: EventContext) -> Narration:
    """A server has applied entries. Each has its own event, and `event` is the last of them."""
    name = event.server
    trace = context.moment.trace
    last_applied = trace.view_after(context.moment.first).servers[name].last_applied
    first_index = min(last_applied + 1, event.index)
    repeats = context.moment.repeats(name, first_index, event.index)
    entries = entries_text(first_index, event.index)
    step = replication.application_text(entries, event.index - first_index + 1, repeats)
    return Narration(f"{name} {step}.", (name,), entry=event.index)


def term_entered(event: events.RoleChanged, _: EventContext) -> Narration:
    """The server may have started an election, or learned of one."""
    return Narration(f"{event.server} enters term {event.term}. §5.1", (event.server,))


def as_in_feed(event: Any, context: EventContext) -> Narration:
    """Use the event feed's text."""
    return Narration(f"{event_text(event, context.moment.after)}.", (event.server,))


REPLACEMENTS: dict[object, Callable[[Any, EventContext], Narration | None]] = {
    elections.term_entered: term_entered,
    faults.restarted: as_in_feed,
    replication.committed: applied,
    replication.appended: as_in_feed,
    replication.snapshot_installed: as_in_feed,
    replication.snapshot_taken: as_in_feed,
    replication.synced: as_in_feed,
}
"""Maps each function that would claim too much about an opaque node to the one to use instead."""
