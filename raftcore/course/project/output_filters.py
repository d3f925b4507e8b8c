"""Filters of a node's outputs during grading, which decide what a mistake costs.

A node is one server of the student's Raft. For each input it returns an Output: its state, the
records to save and the messages to send. A filter may change that Output before the lab checks it.
The Mirror is the lab's copy of what the node has reported and saved so far.
"""

from collections.abc import Collection
from typing import Any

from msgspec.structs import replace

from raftcore.conformance.script import NOT_SAVED
from raftcore.nodes import AppendEntries, Entry, Role
from raftcore.nodes.errors import node_error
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

VOTE_NOT_SAVED = "Vote is not saved"


def hide_progress(_mirror: Mirror, _node_input: Input, output: Output) -> Output:
    """Remove nextIndex and matchIndex, which are reported only for display."""
    return without_progress(output)


def require_saved_vote(mirror: Mirror, _node_input: Input, output: Output) -> Output:
    """Like `hide_progress`, but raise RuleError if a leader has not saved its term and its vote.

    Otherwise a Raft that never saves them would pass each scenario in which that does no harm.
    """
    state = output.state
    records = [record for record in output.save if type(record) is SaveTermAndVote]
    saved = records[-1] if records else mirror.hard_state
    is_saved = saved.current_term == state.current_term and bool(saved.voted_for)
    if state.role is Role.LEADER and not is_saved:
        vote = f"a vote for {saved.voted_for}" if saved.voted_for else "no vote"
        raise node_error(
            f"{mirror.title} leads term {state.current_term}, but has saved term "
            f"{saved.current_term} and {vote}; a candidate must save its term and its own vote",
            VOTE_NOT_SAVED,
        )
    return without_progress(output)


def add_missing_saves(
    ignored: Collection[str], mirror: Mirror, node_input: Input, output: Output
) -> Output:
    """Save what a node changed only in memory, if that mistake is among the `ignored` ones.

    This is for a second run of a scenario, after the first has reported the mistake.
    """
    output = without_progress(output)
    if NOT_SAVED in ignored:
        record = SaveTermAndVote(output.state.current_term, output.state.voted_for)
        output = replace(output, save=[*output.save, record])
    if WRONG_SAVE in ignored:
        output = _add_missing_entries(mirror, node_input, output)
    return output


def _add_missing_entries(mirror: Mirror, node_input: Input, output: Output) -> Output:
    """Save the entries that the node has evidently appended in this step, if it saved none."""
    state = output.state
    log = mirror.log
    if any(type(record) is SaveEntries for record in output.save):
        return output
    if state.role is Role.LEADER:
        # A leader appends one entry: a client's command, or else a no-op.
        command: Any = node_input.command if type(node_input) is OnCommand else None
        prev_index = log.last_index
        entries = [Entry(state.current_term, command)]
    elif type(node_input) is OnMessage and type(node_input.message) is AppendEntries:
        was_accepted = any(getattr(send.message, "success", False) for send in output.send)
        if not was_accepted:
            return output
        request = node_input.message
        # Leave out the entries that the follower's snapshot covers.
        prev_index = max(request.prev_log_index, log.base_index)
        entries = list(request.entries[prev_index - request.prev_log_index :])
    else:
        return output
    # The entries are only a guess. Use it only if the node reports a log that ends with them.
    if not entries or state.last_log_index != prev_index + len(entries):
        return output
    return replace(output, save=[*output.save, SaveEntries(prev_index + 1, entries)])
