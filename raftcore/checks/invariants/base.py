"""The base class of invariants."""

from collections.abc import Iterable
from typing import ClassVar

from raftcore.checks.coverage.situation import Situation
from raftcore.checks.entry_tree import EntryNode
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import NamedEntry, Violation
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Event


class Invariant:
    """A property that holds at every event.

    A subclass marks its handlers with `@on` (checks/dispatch.py). A handler sees the run state as
    it was before the event, and returns a Violation or None. Users see the subclass's docstring in
    the lab's list of checks. Each subclass must declare `__slots__`, which savepoints need.

    Attributes:
        name: The property's name.
        section: Where the paper or the thesis states it, or "" if neither does.
        premise: The situation without which a run can't violate the property. Until it has
            occurred, the property is not exercised (checks/vacuity.py).
    """

    __slots__ = ("servers", "state")

    name: ClassVar[str]
    section: ClassVar[str]
    premise: ClassVar[Situation]

    def __init__(self, state: RunState) -> None:
        self.state = state
        self.servers = state.servers

    def violation(
        self,
        position: int,
        event: Event,
        sentence: str,
        servers: tuple[ServerId, ...],
        *earlier_positions: int,
        entries: Iterable[tuple[ServerId, EntryNode | None]] = (),
    ) -> Violation:
        """Build a violation of this invariant, detected at the event at `position`.

        `earlier_positions` are the trace positions of earlier events that are evidence; NO_POSITION
        is ignored. `entries` are the entries that the sentence mentions, each with a server that
        has it.
        """
        evidence = (
            *sorted({other for other in earlier_positions if 0 <= other < position}),
            position,
        )
        cited_entries = named_entries(entries)
        index = cited_entries[0].log_index if cited_entries else None
        return Violation(
            self.name, event.at_ms, sentence, servers, evidence, self.section, index, cited_entries
        )


def named_entries(entries: Iterable[tuple[ServerId, EntryNode | None]]) -> tuple[NamedEntry, ...]:
    """Convert (server, node) pairs for a Violation, dropping duplicates and missing nodes."""
    references = (NamedEntry(server, node.index, node.term) for server, node in entries if node)
    return tuple(dict.fromkeys(references))
