"""Client operations with their calls and answers, which `history` reads from a run.

A "position" counts the events of the trace. An operation's "number" is its place in the order of
calls. Its "execution" is the log entry that carried it out, with the effect (executions.py).
Executions are collected only in runs with custom commands, which can't be checked without them.
"""

from bisect import bisect_left
from collections.abc import Iterable
from math import inf
from typing import Any, Self

from msgspec import UNSET, Struct, UnsetType
from msgspec.structs import force_setattr, replace

from raftcore._support.copying import copy_state
from raftcore._support.reprs import BriefTuple, shortened
from raftcore.arguments.public import public_function
from raftcore.checks.leases import LEASE_EVENTS, LeasePolicy, is_read
from raftcore.checks.linearizability.executions import (
    CommandId,
    Execution,
    Executions,
    ExecutionsSavepoint,
)
from raftcore.checks.reference_kv import known_value_after
from raftcore.statemachine.command_text import parse_command
from raftcore.statemachine.display_text import value_text, whole_command_text
from raftcore.trace.run import Run, require_run
from raftcore.trace.trace import Trace
from raftcore.vocabulary.basic_types import ClientId, Index, ServerId, Term
from raftcore.vocabulary.commands import Call, Get, OpenSession, ReadMode, StoreCommand
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed, Event, Invoked, Started
from raftcore.vocabulary.messages import Entry

EARLIER_CLIENTS: ClientId = "earlier clients"
"""The client that is credited with the commands in a run's initial logs."""


class Operation(Struct, frozen=True):
    """A client's command between its call and its answer.

    Attributes:
        client: The client's name, such as "C1".
        command: The read or write. You may pass it as text, such as "GET city".
        began: The position of the call among the events of a trace, or the lines of a file.
        ended: The position of the answer. Without an answer it is `inf`, and the operation may take
            effect at any later time, or never.
        ok: Whether the command succeeded, or None if that is unknown.
        value: The key's value according to the answer, or UNSET if the answer has none. For a
            custom command, the answer itself.
        stale: Whether Raft allows this read to return an old value. `check` judges it all the same.
        execution: In a run with custom commands, its place in the log and its effect, if known.
    """

    client: ClientId
    command: StoreCommand
    began: float
    ended: float = inf
    ok: bool | None = None
    value: str | UnsetType | None = UNSET
    stale: bool = False
    execution: Execution | None = None

    def __post_init__(self) -> None:
        command: object = self.command
        if isinstance(command, str):
            force_setattr(self, "command", parse_command(command))

    def __repr__(self) -> str:
        return f"<Operation {shortened(self)}>"

    def __str__(self) -> str:
        call = f"{self.client} {whole_command_text(self.command)}"
        if self.ok is None:
            return f"{call} -> no answer"
        if self.value is UNSET:
            return call if self.ok else f"{call} -> failed"
        if isinstance(self.command, Call):
            if not self.ok:
                return f"{call} -> failed: {self.value}"
            return call if self.value is None else f"{call} -> {value_text(self.value)}"
        value = "absent" if self.value is None else value_text(self.value)
        return f"{call} -> {value}" if self.ok else f"{call} -> failed, holds {value}"


@public_function
def history(run: Run) -> tuple[Operation, ...]:
    """Return the operations of all clients, in the order of their calls.

    Reads with `ReadMode.STALE` are marked as `stale`, since Raft allows them to return an old
    value. So are lease reads while clock drift or a forced timeout makes leases unsafe (thesis
    6.4.1).

    Args:
        run: A cluster or a recording.

    Raises:
        ConfigError: `run` is neither.
    """
    require_run(run)
    client_history = ClientHistory(
        run.trace.server_ids, run.scenario.config, bool(run.scenario.commands)
    )
    client_history.absorb(run.trace)
    return BriefTuple(client_history.first(len(client_history)))


def guaranteed_history(run: Run) -> list[Operation]:
    """The operations that correct Raft keeps linearizable: all but the reads that may be stale."""
    return [operation for operation in history(run) if not operation.stale]


class ExemptRead(Struct, frozen=True):
    """A lease read that Raft does not guarantee to be up to date.

    Attributes:
        ended: The position of its answer in the trace.
        why: The reason why leases were not safe at that time.
    """

    ended: int
    why: str


class HistorySavepoint(Struct, frozen=True):
    """The state of a ClientHistory after `position` events, apart from its operations.

    `assigned` is the number of executions that had been assigned to operations by then.
    """

    position: int
    leases: LeasePolicy
    executions: ExecutionsSavepoint
    collects_executions: bool
    assigned: int


class ClientHistory:
    """Collects the operations of a run event by event, from the first one on.

    Commands in the initial logs become unanswered operations of EARLIER_CLIENTS.

    Args:
        server_ids: The initial servers.
        has_calls: Whether the run has custom commands, so that operations need their `execution`.

    Attributes:
        exempt_reads: The lease reads that may be stale, in the order of their answers.
    """

    EVENT_TYPES = (Started, Invoked, Completed, *LEASE_EVENTS)
    """The event types that determine the operations, apart from their `execution`."""

    def __init__(
        self, server_ids: Iterable[ServerId], config: Config, has_calls: bool = False
    ) -> None:
        self.exempt_reads: list[ExemptRead] = []
        self._reads = config.reads
        self._leases = LeasePolicy(server_ids, config)
        self._position = 0
        """The position in the trace of the next event."""
        self._operations: list[Operation] = []
        self._executions = Executions()
        self._collects_executions = has_calls
        self._assigned: list[tuple[int, Execution]] = []
        """Each execution that an unanswered operation got, with its place in `_operations`."""
        self._numbers: dict[CommandId, int] = {}
        """The place of each command in `_operations`, if executions are collected."""
        self._initial_entries: dict[tuple[Index, Term], int] = {}
        """The place in `_operations` of each entry in the initial logs, by index and term."""
        self._open: dict[tuple[ClientId, int], tuple[int, float]] = {}
        """The place in `_operations` and the send time of each unanswered command."""

    def __len__(self) -> int:
        return len(self._operations)

    def count_begun(self, position: int) -> int:
        """The number of operations that had begun by this position."""
        return bisect_left(self._operations, float(position), key=lambda operation: operation.began)

    def count_exempt_reads(self, position: int) -> int:
        """The number of `exempt_reads` that had been answered by this position."""
        return bisect_left(self.exempt_reads, position, key=lambda read: read.ended)

    def first(self, count: int) -> tuple[Operation, ...]:
        return tuple(self._operations[:count])

    def savepoint(self) -> HistorySavepoint:
        return HistorySavepoint(
            self._position,
            copy_state(self._leases),
            self._executions.savepoint(),
            self._collects_executions,
            len(self._assigned),
        )

    def inherit(self, parent: Self, savepoint: HistorySavepoint, trace: Trace) -> None:
        """Restore the state that `parent` had at a savepoint, sharing its answered operations.

        `trace` must have the parent's events up to there.
        """
        position = savepoint.position
        self._position = position
        self._leases = copy_state(savepoint.leases)
        self.exempt_reads = parent.exempt_reads[: parent.count_exempt_reads(position)]
        begun_count = parent.count_begun(position)
        self._initial_entries = {
            entry: number
            for entry, number in parent._initial_entries.items()
            if number < begun_count
        }
        self._executions.inherit(parent._executions, savepoint.executions)
        self._collects_executions = savepoint.collects_executions
        self._assigned = parent._assigned[: savepoint.assigned]
        self._numbers = {
            key: number for key, number in parent._numbers.items() if number < begun_count
        }
        # The parent may have learnt more since the savepoint. So an operation that was unanswered
        # then is rebuilt from its Invoked event, if it has one, with the execution known by then.
        executions = dict(self._assigned)
        for number, operation in enumerate(parent._operations[:begun_count]):
            if operation.ended < position:
                self._operations.append(operation)
                continue
            began = int(operation.began)
            call = trace[began]
            if type(call) is Invoked:
                self._begin(began, call)
            else:
                self._operations.append(operation)
            execution = executions.get(number)
            self._operations[number] = replace(self._operations[number], execution=execution)

    def absorb(self, events: Iterable[Event]) -> None:
        """Read the next events of the trace."""
        position = self._position - 1  # so that `_position` stays the same if there are no events
        relevant_types = frozenset(self.EVENT_TYPES)
        for position, event in enumerate(events, self._position):
            if self._collects_executions:
                entry_and_execution = self._executions.absorb(event)
                if entry_and_execution:
                    self._add_execution(*entry_and_execution)
            if type(event) not in relevant_types:
                continue
            if type(event) is Invoked:
                self._begin(position, event)
            elif type(event) is Started:
                self._add_initial_log(position, event)
            elif type(event) is Completed and event.ok is not None:
                self._end(position, event)
            elif isinstance(event, LEASE_EVENTS):
                self._leases.absorb(event)
        self._position = position + 1

    def _add_initial_log(self, position: int, event: Started) -> None:
        for index, entry in enumerate(event.entries, 1):
            if (index, entry.term) not in self._initial_entries:
                self._initial_entries[index, entry.term] = len(self._operations)
                command: Any = entry.command
                self._operations.append(Operation(EARLIER_CLIENTS, command, position))

    def _add_execution(self, entry: Entry, execution: Execution) -> None:
        if isinstance(entry.command, Get) and not entry.session_id and not execution.changes:
            return  # each retry reads again, so only the answer says which entry counts
        initial_number = self._initial_entries.get((execution.index, entry.term))
        number = self._numbers.get((entry.client_id, entry.sequence_num), initial_number)
        if number is not None and self._operations[number].ok is None:
            self._operations[number] = replace(self._operations[number], execution=execution)
            self._assigned.append((number, execution))
        elif execution.changes:  # no operation explains this change, or the results that follow it
            self._collects_executions = False

    def _begin(self, position: int, call: Invoked) -> None:
        assert not isinstance(call.command, OpenSession)  # opening a session has no Invoked event
        self._open[call.client, call.sequence_num] = len(self._operations), call.at_ms
        if self._collects_executions:
            self._numbers[call.client, call.sequence_num] = len(self._operations)
        is_stale = is_read(call.command, ReadMode.STALE, self._reads)
        self._operations.append(Operation(call.client, call.command, position, stale=is_stale))

    def _end(self, position: int, answer: Completed) -> None:
        number, sent_ms = self._open.pop((answer.client, answer.sequence_num))
        operation = self._operations[number]
        # A read without an execution is placed at the log index that its answer names.
        is_unplaced_read = isinstance(answer.command, Get) and operation.execution is None
        if self._collects_executions and is_unplaced_read:
            operation = replace(operation, execution=Execution(answer.index, ()))
        is_exempt = self._leases.is_exempt(answer.command, sent_ms)
        if is_exempt:
            self.exempt_reads.append(ExemptRead(position, self._leases.violated_because))
        self._operations[number] = replace(
            operation,
            ended=position,
            ok=answer.ok,
            value=answer.value if isinstance(answer.command, Call) else known_value_after(answer),
            stale=operation.stale or is_exempt,
        )
