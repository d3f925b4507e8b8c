"""What grading changes in a node's outputs, so that a run judges only what it gives points for."""

from typing import Any

from msgspec.structs import replace

from raftcore.nodes import AppendEntries, Entry, Role
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import (
    Input,
    OnCommand,
    OnMessage,
    Output,
    SaveEntries,
    without_progress,
)


def hide_progress(_saved: Mirror, _given: Input, output: Output) -> Output:
    """Remove nextIndex and matchIndex, which are reported only for display."""
    return without_progress(output)


def add_missing_save(saved: Mirror, given: Input, output: Output) -> Output:
    """Save the entries that a node appended only in memory, so that the run can continue.

    This is for runs that ignore safety, after another run has reported the mistake.
    """
    output, state, log = without_progress(output), output.state, saved.log
    if any(type(record) is SaveEntries for record in output.save):
        return output
    if state.role is Role.LEADER:
        command: Any = given.command if type(given) is OnCommand else None
        before = log.last_index
        entries = [Entry(state.current_term, command)]
    elif (
        type(given) is OnMessage
        and type(request := given.message) is AppendEntries
        and any(getattr(send.message, "success", False) for send in output.send)
    ):
        before = max(request.prev_log_index, log.base_index)
        entries = list(request.entries[before - request.prev_log_index :])
    else:
        return output
    if not entries or state.last_log_index != before + len(entries):
        return output
    return replace(output, save=[*output.save, SaveEntries(before + 1, entries)])
