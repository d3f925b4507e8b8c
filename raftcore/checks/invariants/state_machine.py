"""The invariant that all others serve: all servers apply the same entries, with the
same effects.
"""

import msgspec

from raftcore.checks.coverage.log import entry_applied_again
from raftcore.checks.dispatch import on
from raftcore.checks.format import describe_entry, shorten
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.violation import Violation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.persistent_state import SnapshotData

_DECODER = msgspec.msgpack.Decoder(SnapshotData)


class StateMachineSafety(Invariant):
    """All servers commit the same entry at an index and apply it with the same effect.

    A snapshot contains the effects of its entries.
    """

    name = "State Machine Safety"
    section = "§5.4.3"
    premise = entry_applied_again

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        state, server = self.state, self.servers[event.server]
        known = min(event.index, state.committed_index, server.last.index)
        if state.contains(server, state.committed[known]):
            return None
        other = state.first_missing(server, known)
        own, first = server.node_at(other.index), state.commitments[other.index]
        assert own  # a snapshot would contain the committed entry
        where = (
            f"at index {other.index}, where {first.server} had committed "
            f"{describe_entry(other.entry)}"
        )
        sentence = f"{event.server} committed {describe_entry(own.entry)} {where}"
        return self.violation(
            position, event, sentence, (first.server, event.server), first.at, other.at, own.at
        )

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        reference = self.state.reference_kv
        if event.index >= len(reference.applied):
            return None
        first = reference.applied[event.index]
        if event.changed_key == first.changed_key and event.new_value == first.new_value:
            return None
        sentence = (
            f"index {event.index} {describe_effect(first)} on {first.server}, "
            f"but {describe_effect(event)} on {event.server}"
        )
        return self.violation(
            position,
            event,
            sentence,
            (first.server, event.server),
            reference.applied_at[event.index],
        )

    @on(ev.SnapshotTaken)
    def snapshot_taken(self, position: int, event: ev.SnapshotTaken) -> Violation | None:
        server, index = self.servers[event.server], event.last_included_index
        if index <= server.last_applied:
            return None
        sentence = (
            f"{event.server} took a snapshot up to index {index}, "
            f"but has applied its log only up to {server.last_applied}"
        )
        return self.violation(position, event, sentence, (event.server,))

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> Violation | None:
        state, index = self.state, event.last_included_index
        installed = f"{event.server} installed a snapshot up to index {index}"
        if index > state.committed_index:
            return self.violation(
                position, event, f"{installed}, which no server has committed", (event.server,)
            )
        node, commitment = state.committed[index], state.commitments[index]
        problem = ""
        if node.term != event.last_included_term:
            problem = (
                f"of term {event.last_included_term}, but {commitment.server} committed an entry "
                f"of term {node.term} there"
            )
        elif state.reference_kv.contents(index) != decode_kv_store(event.data):
            problem = "whose contents differ from the effects of its entries"
        if not problem:
            return None
        return self.violation(
            position,
            event,
            f"{installed} {problem}",
            (event.server, commitment.server),
            commitment.at,
        )


def describe_effect(event: ev.Applied) -> str:
    """The effect of an entry on the store, as a predicate."""
    return (
        "changed nothing"
        if event.changed_key is None
        else f"set {shorten(event.changed_key)} to {shorten(event.new_value)}"
    )


def decode_kv_store(data: bytes) -> dict[str, str] | None:
    """The key-value store in a snapshot; None if the data is malformed."""
    try:
        return _DECODER.decode(data).kv_store
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None
