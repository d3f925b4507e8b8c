"""What grading changes in a node's outputs, so that a run judges only what it gives points for."""

from collections.abc import Collection
from typing import Any

from msgspec.structs import replace

from raftcore.conformance.script import NOT_SAVED
from raftcore.nodes import AppendEntries, Entry, Role
from raftcore.nodes.mirror import WRONG_SAVE, Mirror
from raftcore.nodes.protocol import (
    Input,
    OnCommand,
    OnMessage,
    Output,
    SaveEntries,
    SaveTermAndVote,
    without_progress,
)


def hide_progress(_saved: Mirror, _given: Input, output: Output) -> Output:
    """Remove nextIndex and matchIndex, which are reported only for display."""
    return without_progress(output)


def add_missing_saves(
    ignored: Collection[str], saved: Mirror, given: Input, output: Output
) -> Output:
    """Save what a node changed only in memory, if that mistake is among the `ignored` ones.

    This is for a second run of a scenario, after the first has reported the mistake.
    """
    output = without_progress(output)
    if NOT_SAVED in ignored:
        record = SaveTermAndVote(output.state.current_term, output.state.voted_for)
        output = replace(output, save=[*output.save, record])
    if WRONG_SAVE in ignored:
        output = _add_missing_entries(saved, given, output)
    return output


def _add_missing_entries(saved: Mirror, given: Input, output: Output) -> Output:
    state = output.state
    log = saved.log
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
