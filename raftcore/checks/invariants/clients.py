"""The invariant of client commands and their answers.

Each `@on` handler gets an event and its position in the trace, and sees the state before the event.
A "node" here is an entry at its place in a log (checks/entry_tree.py), and `….at` is a trace
position. `state.reference_kv` is the reference store, with which effects and answers are compared.
"""

from raftcore.checks.coverage.clients import client_command_applied
from raftcore.checks.dispatch import on
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.state_machine import describe_effect
from raftcore.checks.leases import is_read
from raftcore.checks.reference_kv import expected_effect
from raftcore.checks.run_state import Request, RunState
from raftcore.checks.violation import Violation
from raftcore.statemachine.display_text import key_text
from raftcore.statemachine.sentence_text import (
    contrast,
    contrast_entries,
    contrast_keys,
    describe_entry,
    describe_value,
)
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import (
    Get,
    KeyCommand,
    OpenSession,
    ReadMode,
    value_argument,
)
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry


class ClientIntegrity(Invariant):
    """Logs contain only commands that clients sent, each takes effect once, answers match the log,
    and no read is stale.

    With `Config.client_sessions` off, a retry may take effect twice (§8), which violates this. A
    read is stale if it misses an entry that was answered before the read was sent. Reads with
    ReadMode.STALE may be stale, and so may lease reads that LeasePolicy exempts.
    """

    __slots__ = ("has_sessions",)

    name = "Client Integrity"
    section = ""
    premise = client_command_applied

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.has_sessions = state.config.client_sessions

    @on(ev.EntriesAppended, ev.Restarted)
    def appended(self, position: int, event: ev.EntriesAppended | ev.Restarted) -> Violation | None:
        for node in self.state.new_nodes:
            if not is_requested(self.state, node.entry):
                verb = "appended" if isinstance(event, ev.EntriesAppended) else "restarted with"
                # A Raft that does not report its log shows an entry only when it applies it.
                if self.state.known < Known.FIGURE_2:
                    verb = "applied"
                entry_text = describe_entry(node.entry)
                request_clause = ""
                request = self.state.request(node.entry.client_id, node.entry.sequence_num)
                if request:
                    entry_text, request_text = contrast_entries(
                        node.entry, Entry(node.term, request.command)
                    )
                    request_clause = f"; {node.entry.client_id} sent {request_text}"
                sentence = (
                    f"{event.server} {verb} {entry_text} at index {node.index}, "
                    f"which no client has sent{request_clause}"
                )
                return self.violation(
                    position, event, sentence, (event.server,), entries=[(event.server, node)]
                )
        return None

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        state = self.state
        index = event.index
        custom_call = state.call
        changes_store = event.changed_key is not None or (custom_call and custom_call.changes)
        if not changes_store:
            return None
        if index in state.duplicates:
            return self._applied_twice(position, event)
        node = self.servers[event.server].node_at(index)
        reference = state.reference_kv
        # Only the first server to apply an index is checked here. State Machine Safety compares the
        # other servers with that one.
        is_first_to_apply = index == len(reference.applied)
        if node is None or not is_first_to_apply:
            return None
        if custom_call or state.commands_diverged:  # the model does not know the right change
            return None
        if reference.is_right_change(node.entry.command, event):
            return None
        sentence = (
            f"{event.server} applied {describe_entry(node.entry)} at index {index}, "
            f"and it wrongly {self._wrong_effect(node.entry, event)}"
        )
        return self.violation(
            position, event, sentence, (event.server,), node.at, entries=[(event.server, node)]
        )

    def _applied_twice(self, position: int, event: ev.Applied) -> Violation:
        state = self.state
        index = event.index
        first_index = state.duplicates[index]
        entry = state.committed_entry(index)
        sentence = (
            f"{event.server} applied {describe_entry(entry)} of {entry.client_id} twice, "
            f"at index {first_index} and at index {index}"
        )
        if not self.has_sessions:
            sentence += (
                "; without client sessions, a command that is sent again counts as a new one"
            )
        return self.violation(
            position,
            event,
            sentence,
            (event.server,),
            state.commitments[first_index].at,
            state.commitments[index].at,
            entries=[(event.server, state.committed[copy]) for copy in (first_index, index)],
        )

    def _wrong_effect(self, entry: Entry, event: ev.Applied) -> str:
        """Describe how applying an entry went wrong, as a phrase such as "set x to 1"."""
        command = entry.command
        if not isinstance(command, KeyCommand) or value_argument(command) is None:
            return describe_effect(event)
        if event.changed_key is None:
            return f"changed nothing instead of {key_text(command.key)}"
        if command.key != event.changed_key:
            actual_key, expected_key = contrast_keys(event.changed_key, command.key)
            return f"changed {actual_key} instead of {expected_key}"
        old_value = self.state.reference_kv.value(command.key, event.index - 1)
        expected_value = expected_effect(command, old_value).after
        if expected_value == event.new_value:  # a compare-and-set that had to fail
            return describe_effect(event)
        actual_text, expected_text = contrast(event.new_value, expected_value)
        return f"set {key_text(command.key)} to {actual_text} instead of {expected_text}"

    # ---- answers

    @on(ev.Completed)
    def completed(self, position: int, event: ev.Completed) -> Violation | None:
        state = self.state
        index = event.index
        is_outcome_unknown = event.ok is None
        if is_outcome_unknown:
            return None
        request = state.request(event.client, event.sequence_num)
        if request is None:
            return self._wrong_answer(position, event, "was answered, but never sent")
        if index > state.committed_index:
            problem = f"got the result of index {index}, which is not committed"
            return self._wrong_answer(position, event, problem)
        if isinstance(event.command, Get):
            return self._check_read(position, event, event.command, request)
        names_entry = index != 0  # the first entry has index 1
        if not names_entry:
            return self._wrong_answer(position, event, "was answered before it was committed")
        entry = state.committed_entry(index)
        if entry.sequence_num == event.sequence_num and entry.client_id == event.client:
            return self._check_write(position, event, request)
        entry_text = describe_entry(entry)
        if entry.client_id:  # the commands themselves may be equal
            entry_text = f"command {entry.sequence_num} of {entry.client_id}, {entry_text},"
        problem = f"got the result of index {index}, where {entry_text} is committed"
        return self._wrong_answer(position, event, problem, cited_index=index)

    def _check_write(
        self, position: int, event: ev.Completed, request: Request
    ) -> Violation | None:
        reference = self.state.reference_kv
        index = event.index
        # A session answers every retry with the result of the command's first entry.
        if self.has_sessions and request.first_index is not None:
            index = request.first_index
        is_applied = index < len(reference.applied)
        if not is_applied or self.state.commands_diverged:
            return None
        has_raised = index in reference.calls and reference.calls[index].raised
        # The error text has a line number, which depends on the server's version of the command.
        if has_raised and not event.ok:
            return None
        expected_answer = reference.expected_answer(request.command, index)
        is_expected = event.ok == expected_answer.ok and event.value == expected_answer.value
        if is_expected and not reference.is_change_missing(request.command, index):
            return None
        actual_text, expected_text = contrast(event.value, expected_answer.value)
        actual_outcome = _describe_answer(event.ok, event.value, actual_text)
        if is_expected:
            problem = f"the command wrongly changed nothing at index {index}"
        else:
            expected_outcome = _describe_answer(
                expected_answer.ok, expected_answer.value, expected_text
            )
            problem = f"the result at index {index} was {expected_outcome}"
        return self._wrong_answer(
            position,
            event,
            f"returned {actual_outcome}, but {problem}",
            reference.applied_at[index],
            cited_index=index,
        )

    def _check_read(
        self, position: int, event: ev.Completed, read: Get, request: Request
    ) -> Violation | None:
        state = self.state
        index = event.index
        first_index = request.first_index
        # If the read went through the log, its session repeats the first answer on every retry.
        if first_index is not None and state.committed[first_index].entry.session_id:
            index = first_index
        expected_value = state.reference_kv.value(read.key, index)
        if event.value != expected_value and not state.commands_diverged:
            actual_text, expected_text = contrast(event.value, expected_value)
            problem = (
                f"read {actual_text} at index {index}, "
                f"where the value of {key_text(read.key)} was {expected_text}"
            )
            return self._wrong_answer(position, event, problem)
        # The read is fresh if it includes all that any client had seen before the read was sent.
        if index >= request.answered_index:
            return None
        allows_stale = is_read(read, ReadMode.STALE, state.config.reads)
        if allows_stale or state.leases.is_exempt(read, request.at_ms):
            return None
        missed_index = state.reference_kv.last_change(read.key, request.answered_index)
        outcome = f"as of index {index}"
        if missed_index <= index:
            outcome += ", in which that key happened to be up to date"
        cited_index = missed_index if index < missed_index <= state.committed_index else None
        if cited_index:
            missed = state.committed_entry(missed_index)
            owner = f"{missed.client_id}'s " if missed.client_id else ""
            outcome = f"and missed {owner}{describe_entry(missed)} at index {missed_index}"
        problem = (
            f"returned {describe_value(event.value)} from an outdated store, {outcome}; "
            f"a client had seen index {request.answered_index} before the read was sent"
        )
        answered_at = request.answered_at
        return self._wrong_answer(position, event, problem, answered_at, cited_index=cited_index)

    def _wrong_answer(
        self,
        position: int,
        event: ev.Completed,
        problem: str,
        *earlier_positions: int,
        cited_index: Index | None = None,
    ) -> Violation:
        """Build the violation for a wrong answer.

        Its evidence is the request and the events at `earlier_positions`. Give `cited_index` if
        `problem` mentions a committed entry.
        """
        sentence = f"{event.client}'s {describe_entry(Entry(0, event.command))} {problem}"
        state = self.state
        evidence = list(earlier_positions)
        if request := state.request(event.client, event.sequence_num):
            evidence.append(request.at)
        entries = []
        if cited_index is not None:
            entries.append((state.commitments[cited_index].server, state.committed[cited_index]))
        return self.violation(position, event, sentence, (), *evidence, entries=entries)


def _describe_answer(ok: bool | None, value: str | None, value_text: str) -> str:
    outcome = "success" if ok else "failure"
    return outcome if value is None else f"{outcome} with {value_text}"


def is_requested(state: RunState, entry: Entry) -> bool:
    """Whether a client sent the entry's command, or it is one that needs no client request."""
    if not entry.client_id:  # a leader has made the entry itself
        is_no_op = entry.command is None
        return is_no_op or isinstance(entry.command, Configuration)
    if isinstance(entry.command, OpenSession):
        return True
    request = state.request(entry.client_id, entry.sequence_num)
    if request is None:
        return False
    # Two reads count as the same command whatever their read modes.
    if isinstance(request.command, Get) and isinstance(entry.command, Get):
        return request.command.key == entry.command.key
    return entry.command == request.command
