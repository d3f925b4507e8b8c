"""Checks of a user's commands, invariants and client programs. A failure is not Raft's fault.

A "call" is one server's execution of a user's command, which a Called event reports. A "node" is an
entry at its place in a log (checks/entry_tree.py).
"""

from raftcore.checks.coverage.log import entry_applied_again
from raftcore.checks.dispatch import on
from raftcore.checks.invariants.base import Invariant, named_entries
from raftcore.checks.invariants.state_machine import contrast_calls
from raftcore.checks.reference_kv import is_same_outcome
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.statemachine.sentence_text import describe_entry
from raftcore.vocabulary import events as ev

CLIENT_PROGRAMS = "Client Programs"
"""The property that no client program returns False, fails an assert or raises an exception."""


class DeterministicCommands(Invariant):
    """A command of your own has the same result on every server that applies the same log.

    Only the first difference is reported. Stores and answers are not checked after it.
    """

    __slots__ = ()

    name = "Deterministic Commands"
    section = "§2"
    premise = entry_applied_again

    @on(ev.Called)
    def called(self, position: int, event: ev.Called) -> Violation | None:
        state = self.state
        index = event.index
        first_call = state.reference_kv.calls.get(index)
        if first_call is None or is_same_outcome(first_call, event):
            return None
        if state.commands_diverged or not self._had_same_input(first_call, event):
            return None
        state.commands_diverged = True
        first_outcome, second_outcome = contrast_calls(first_call, event)
        restart_clause = " after its restart" if first_call.server == event.server else ""
        sentence = (
            f"{describe_entry(state.committed_entry(index))} at index {index} {first_outcome} on "
            f"{first_call.server}, but {second_outcome} on {event.server}{restart_clause}. "
            "Their entries are the same, "
            "so look for a clock, randomness, a global variable or two versions of the command"
        )
        servers = tuple(dict.fromkeys((first_call.server, event.server)))
        # The first Called event comes just before the first Applied event of this index.
        first_at = state.reference_kv.applied_at[index] - 1
        entries = [(server, state.committed[index]) for server in servers]
        return self.violation(position, event, sentence, servers, first_at, entries=entries)

    def _had_same_input(self, first_call: ev.Called, event: ev.Called) -> bool:
        """Whether both servers applied the same entry to the same store."""
        state = self.state
        if state.raft_diverged or event.index > state.committed_index:
            return False
        node = state.committed[event.index]
        has_entry = state.contains(self.servers[event.server], node)
        tree = state.entry_tree
        first_entry = tree.entry_on(node, first_call.server)
        second_entry = tree.entry_on(node, event.server)
        return has_entry and first_entry == second_entry


def violation_of_invariant(
    state: RunState, position: int, event: ev.InvariantChecked
) -> Violation | None:
    """The violation of a user's invariant, with the entry that caused it; None if it holds."""
    if event.holds:
        return None
    node = state.servers[event.server].node_at(event.index)
    entry = describe_entry(node.entry) if node else "the entry"
    sentence = f"after {event.server} applied {entry} at index {event.index}, {event.sentence}"
    entries = named_entries([(event.server, node)])
    return Violation(
        event.name,
        event.at_ms,
        sentence,
        (event.server,),
        (position,),
        index=event.index,
        entries=entries,
    )


def violation_of_program(position: int, event: ev.ProgramFailed) -> Violation:
    """The violation by a client program that failed."""
    sentence = f"the program {event.name} of {event.client} {event.sentence}"
    return Violation(CLIENT_PROGRAMS, event.at_ms, sentence, (), (position,))
