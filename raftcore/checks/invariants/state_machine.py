"""Raft's main guarantee: all servers apply the same entries, with the same effects."""

import msgspec

from raftcore.checks.coverage.log import entry_applied_again
from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import EntryNode, is_same_entry
from raftcore.checks.format import contrast, contrast_entries, contrast_keys, describe_value
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.reference_kv import is_same_outcome
from raftcore.checks.violation import Violation
from raftcore.statemachine.display_text import key_text
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.facts import Facts
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import SnapshotData
from raftcore.vocabulary.wording import join_with_and

_DECODER = msgspec.msgpack.Decoder(SnapshotData)


class StateMachineSafety(Invariant):
    """All servers commit the same entry at an index and apply it with the same effect.

    A snapshot contains the effects of its entries.
    """

    __slots__ = ()

    name = "State Machine Safety"
    section = "§5.4.3"
    premise = entry_applied_again

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        state = self.state
        server = self.servers[event.server]
        known = min(event.index, state.committed_index, server.last.index)
        if state.contains(server, state.committed[known]):
            return None
        other = state.first_missing(server, known)
        own = server.node_at(other.index)
        first = state.commitments[other.index]
        assert own  # a snapshot would contain the committed entry
        mine, theirs = contrast_entries(own.entry, other.entry)
        if is_same_entry(own.entry, other.entry):
            conflict = (
                f"but its log does not extend the log in which {first.server} had committed it"
            )
        else:
            conflict = f"where {first.server} had committed {theirs}"
        sentence = f"{event.server} committed {mine} at index {other.index}, {conflict}"
        return self.violation(
            position,
            event,
            sentence,
            (first.server, event.server),
            first.at,
            other.at,
            own.at,
            entries=[(first.server, other), (event.server, own)],
        )

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        state = self.state
        reference = state.reference_kv
        if event.index >= len(reference.applied) or state.commands_diverged:
            return None
        first = reference.applied[event.index]
        if event.changed_key != first.changed_key or event.new_value != first.new_value:
            one, other = _contrast_effects(first, event)
            if state.call:
                other = _describe_call(state.call)
            if event.index in reference.calls:
                one = _describe_call(reference.calls[event.index])
        elif state.call or event.index in reference.calls:
            first_call = reference.calls.get(event.index)
            if is_same_outcome(first_call, state.call):
                return None
            one, other = contrast_calls(first_call, state.call)
        else:
            return None
        state.raft_diverged = True
        sentence = f"index {event.index} {one} on {first.server}, but {other} on {event.server}"
        servers = first.server, event.server
        # the first server's log may have changed since it applied the entry
        committed = state.committed[event.index] if event.index <= state.committed_index else None
        entries = [
            (first.server, committed),
            (event.server, self.servers[event.server].node_at(event.index)),
        ]
        variant = self._latest_variant(event.index, *servers)
        if variant:
            mine, theirs = _contrast_sessions(
                state.entry_tree.entry_on(variant, first.server),
                state.entry_tree.entry_on(variant, event.server),
            )
            sentence += (
                f"; entry {variant.index} has {mine} on {first.server}, "
                f"but {theirs} on {event.server}"
            )
            entries += [(server, variant) for server in servers]
        return self.violation(
            position, event, sentence, servers, reference.applied_at[event.index], entries=entries
        )

    def _latest_variant(self, index: Index, first: ServerId, second: ServerId) -> EntryNode | None:
        """The latest entry up to this index that two servers have with different sessions or times.

        It may explain why they applied the index differently.
        """
        state = self.state
        for node in reversed(state.entry_tree.variants):
            one = state.entry_tree.entry_on(node, first)
            other = state.entry_tree.entry_on(node, second)
            is_applied = node.index <= min(index, state.committed_index)
            if is_applied and state.committed[node.index] is node and one != other:
                return node
        return None

    @on(ev.SnapshotTaken)
    def snapshot_taken(self, position: int, event: ev.SnapshotTaken) -> Violation | None:
        server = self.servers[event.server]
        index = event.last_included_index
        if index <= server.last_applied:
            return None
        sentence = (
            f"{event.server} took a snapshot up to index {index}, "
            f"but has applied its log only up to {server.last_applied}"
        )
        return self.violation(position, event, sentence, (event.server,))

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> Violation | None:
        state = self.state
        index = event.last_included_index
        installed = f"{event.server} installed a snapshot up to index {index}"
        if index > state.committed_index:
            return self.violation(
                position, event, f"{installed}, which no server has committed", (event.server,)
            )
        node = state.committed[index]
        commitment = state.commitments[index]
        if node.term != event.last_included_term and state.known >= Facts.FIGURE_2:
            problem = (
                f"of term {event.last_included_term}, but {commitment.server} committed an entry "
                f"of term {node.term} there"
            )
        else:
            right = state.reference_kv.contents(index)
            held = decode_kv_store(event.data)
            if held == right or state.commands_diverged:
                return None
            state.raft_diverged = True
            difference = _first_wrong_key(held, right)
            problem = f"whose contents differ from the effects of its entries: {difference}"
        return self.violation(
            position,
            event,
            f"{installed} {problem}",
            (event.server, commitment.server),
            commitment.at,
        )


def _contrast_effects(one: ev.Applied, other: ev.Applied) -> tuple[str, str]:
    if one.changed_key is None or other.changed_key is None:
        return describe_effect(one), describe_effect(other)
    keys = contrast_keys(one.changed_key, other.changed_key)
    values = contrast(one.new_value, other.new_value)
    return f"set {keys[0]} to {values[0]}", f"set {keys[1]} to {values[1]}"


def contrast_calls(one: ev.Called | None, other: ev.Called | None) -> tuple[str, str]:
    """The first difference between two outcomes of a custom command, as two predicates."""
    if one is None or other is None or one.ok != other.ok:
        return _describe_call(one), _describe_call(other)
    if one.changes == other.changes:
        verb = "answered" if one.ok else "failed with"
        answers = contrast(one.value, other.value)
        return f"{verb} {answers[0]}", f"{verb} {answers[1]}"
    key = min(key for key, _ in set(one.changes) ^ set(other.changes))
    mine = dict(one.changes)
    theirs = dict(other.changes)
    values = contrast(mine.get(key), theirs.get(key))
    return _describe_change(mine, key, values[0]), _describe_change(theirs, key, values[1])


def _describe_call(call: ev.Called | None) -> str:
    if call is None:
        return "changed nothing"
    if not call.ok:
        return f"failed ({call.value})" if call.value else "was refused"
    if not call.changes:
        return "succeeded"
    key, value = call.changes[0]
    return _describe_change({key: value}, key, describe_value(value))


def _describe_change(changes: dict[str, str | None], key: str, shown: str) -> str:
    if key not in changes:
        return f"left {key_text(key)} unchanged"
    if changes[key] is None:
        return f"removed {key_text(key)}"
    return f"set {key_text(key)} to {shown}"


def _contrast_sessions(one: Entry, other: Entry) -> tuple[str, str]:
    """The fields other than term and command in which two entries differ."""
    fields = "client_id", "sequence_num", "session_id", "at_ms"
    differing = [name for name in fields if getattr(one, name) != getattr(other, name)]
    first = join_with_and(f"{name}={getattr(one, name)!r}" for name in differing)
    second = join_with_and(f"{name}={getattr(other, name)!r}" for name in differing)
    return first, second


def _first_wrong_key(held: dict[str, str] | None, right: dict[str, str]) -> str:
    if held is None:
        return "they can't be read"
    key = min(key for key in held | right if held.get(key) != right.get(key))
    return f"{key_text(key)} is {' instead of '.join(contrast(held.get(key), right.get(key)))}"


def describe_effect(event: ev.Applied) -> str:
    """The effect of an entry on the store, as a predicate."""
    if event.changed_key is None:
        return "changed nothing"
    return f"set {key_text(event.changed_key)} to {describe_value(event.new_value)}"


def decode_kv_store(data: bytes) -> dict[str, str] | None:
    """The key-value store in a snapshot; None if the data is malformed."""
    try:
        return _DECODER.decode(data).kv_store
    except (msgspec.DecodeError, UnicodeDecodeError):
        return None
