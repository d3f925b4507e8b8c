"""The public class `ClientOperation`, which `Cluster.submit` returns."""

from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.cluster.api.submission import Submission
from raftcore.cluster.clients.client_calls import require_outcome, result_of
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.engine.simulation import Simulation
from raftcore.cluster.engine.waits import explain_unknown_outcome, finish
from raftcore.errors import ControlError
from raftcore.statemachine.command_text import format_command
from raftcore.statemachine.display_text import short_command
from raftcore.statemachine.entry_fields import changes_column, command_columns
from raftcore.trace.handle import require_same_run
from raftcore.vocabulary.basic_types import ClientId, Index, ServerId
from raftcore.vocabulary.commands import Call, Command, Get
from raftcore.vocabulary.events import Applied, Called, outcome_of


class _Entries(NamedTuple):
    """The committed entries with one command, and their effects on the first server to apply them.

    There are several entries if retries were committed too. Only a custom command has `calls`.
    """

    indexes: list[Index]
    applied: list[Applied]
    calls: list[Called]


@public_class
class ClientOperation:
    """A submitted command, which works like a `concurrent.futures.Future`.

    Its attributes are the columns of its row in `run.operations` at this moment, with None for a
    missing value. Only `value` is left out, since it would be mistaken for the `result()`. Regions,
    `answered_by`, `read_mode`, `outdated_ms` and the parts of the latency are only in the table.

    `index`, `read_index`, `took_effect` and `changes` come from the cluster's checks, since a
    client may never learn them. They raise ControlError with `checks=False` or `trace=False`.

    As a condition, it is true if its outcome is "ok". It raises ControlError while it is not done,
    and UnknownOutcomeError if its outcome is "unknown".

    It follows its cluster when a lab switches to another run. If that run does not have the
    command, as after Undo, `outcome` is "undone" and `result()` raises ControlError.
    """

    __slots__ = ("_client", "_current_simulation", "_submission")

    def __init__(
        self,
        current_simulation: Callable[[], Simulation],
        command: Command | str,
        client: ClientId,
        through: ServerId | None,
    ) -> None:
        self._client = client
        self._current_simulation = current_simulation
        self._submission = Submission(current_simulation(), command, client, through)

    @property
    def _state(self) -> SubmittedCommand:
        """The command's progress in the current run, or the placeholder `unsent` if undone."""
        return self._submission.state_in(self._current_simulation()) or self._submission.unsent

    @property
    def _is_undone(self) -> bool:
        return self._state is self._submission.unsent

    def __repr__(self) -> str:
        command = self._state.command
        if self._is_undone:
            return f"<{short_command(command)} by {self._client}: undone>"
        answer = self._state.answer
        status = f"outcome {self.outcome} after {self.duration_ms:,.0f} ms"
        if answer and answer.ok:
            status += f", result {short_repr(result_of(answer))}"
        elif answer and answer.value and isinstance(command, Call):
            status += f": {short_repr(answer.value, show=str)}"
        return f"<{short_command(command)} by {self._client}: {status}>"

    def __bool__(self) -> bool:
        if not self.done():
            raise ControlError(
                f"{short_command(self._state.command)} has no outcome yet, so it is neither true "
                "nor false; result() waits for it, and done() says whether it has ended"
            )
        if self.outcome == "unknown":
            self.result()  # raises
        return self.outcome == "ok"

    def done(self) -> bool:
        """Whether the client has an answer or has given up, or it was undone. No time passes."""
        return self._is_undone or self._state.answer is not None

    def result(self) -> Any:
        """Run the cluster until the operation is done, and return what a client would return.

        Raises:
            UnknownOutcomeError: The client gave up. A write may have taken effect, or may still,
                unless the error is an `UnsentError`.
            Refused: A command of your own refused.
            CommandFailedError: A command of your own raised another exception.
            CommandError: An append would have made the value too large.
            ControlError: The operation was undone.
        """
        simulation = self._current_simulation()
        state = self._submission.state_in(simulation)
        if state is None:
            raise ControlError(
                f"{short_command(self._state.command)} was undone: it is not part of the run "
                "that the lab has switched to; submit it again"
            )
        answer = finish(simulation, state)
        require_same_run(simulation, self._current_simulation())
        require_outcome(answer, partial(explain_unknown_outcome, simulation))
        return result_of(answer)

    # ---- from the client

    @property
    def client(self) -> ClientId:
        """The client's name."""
        return self._client

    @property
    def sequence_num(self) -> int:
        """The number of this command among those of its client."""
        return self._state.sequence_num

    @property
    def command(self) -> str:
        """The whole command, such as "SET x 1"."""
        return format_command(self._state.command)

    @property
    def outcome(self) -> str:
        """At first "unsent" or "pending", then "ok", "failed", "unknown", "unsent" or "undone"."""
        if self._is_undone:
            return "undone"
        answer = self._state.answer
        if answer is None:
            return "unsent" if self.called_at_ms is None else "pending"
        return outcome_of(answer)

    @property
    def open(self) -> bool:
        """Whether the operation is not done yet."""
        return not self.done()

    @property
    def attempts(self) -> int | None:
        """How often the client sent the command, or None until it is done."""
        answer = self._state.answer
        return answer.attempts if answer else None

    @property
    def submitted_at_ms(self) -> float:
        """When the client was given the command."""
        return self._state.submitted_at_ms

    @property
    def called_at_ms(self) -> float | None:
        """When the client began it, or None while it waits for earlier commands."""
        return self._state.called_at_ms

    @property
    def returned_at_ms(self) -> float | None:
        """When the client got the answer or gave up, or None until then."""
        answer = self._state.answer
        return answer.at_ms if answer else None

    @property
    def from_ms(self) -> float:
        """The same as `submitted_at_ms`."""
        return self.submitted_at_ms

    @property
    def to_ms(self) -> float | None:
        """The same as `returned_at_ms`."""
        return self.returned_at_ms

    @property
    def duration_ms(self) -> float:
        """How long the operation lasted, or has lasted so far; 0 if it was undone."""
        if self._is_undone:
            return 0.0
        answer = self._state.answer
        until_ms = answer.at_ms if answer else self._current_simulation().world.now_ms
        return until_ms - self.submitted_at_ms

    @property
    def latency_ms(self) -> float | None:
        """The time from submission to the answer, or None without an answer."""
        return self.duration_ms if self.outcome in ("ok", "failed") else None

    # ---- from the committed entries

    @property
    def index(self) -> Index | None:
        """The index of its first committed entry, or None if it has none."""
        return min(self._entries().indexes, default=None)

    @property
    def read_index(self) -> Index | None:
        """The last applied index that a read saw."""
        answer = self._state.answer
        if answer is None or not answer.ok or not isinstance(answer.command, Get):
            return None
        # A session answers a retried read with the value that the read's first entry saw.
        retries = [event.index for event in self._entries().applied if event.repeated]
        return self.index if answer.index in retries else answer.index

    @property
    def took_effect(self) -> bool:
        """Whether it has written to the store, even if its client does not know that."""
        entries = self._entries()
        has_written = any(event.changed_key is not None for event in entries.applied)
        return has_written or any(call.changes for call in entries.calls)

    @property
    def changes(self) -> dict[str, Any] | None:
        """The keys that a command of your own changed, with their new values; None if removed."""
        calls = self._entries().calls
        return changes_column(calls[0].changes) if calls else None

    def _entries(self) -> _Entries:
        simulation = self._current_simulation()
        # The command was undone, and another one may have its sequence number now.
        if self._submission.state_in(simulation) is None:
            return _Entries([], [], [])
        checks = simulation.checks
        if not checks.is_enabled:
            raise ControlError(
                "an operation's index and effects come from the checks; create the cluster "
                "without checks=False and trace=False"
            )
        with simulation.lock:
            state = checks.update_monitor().state
            indexes = state.committed_indexes(self._client, self.sequence_num)
            store = state.reference_kv
            applied_events = [
                store.applied[index] for index in indexes if index < len(store.applied)
            ]
            calls = [store.calls[index] for index in indexes if index in store.calls]
            return _Entries(indexes, applied_events, calls)

    # ---- the parts of the command

    @property
    def operation(self) -> str:
        """The kind of command, such as "set", or "call" for one of your own."""
        return str(command_columns(self._state.command)["operation"])

    @property
    def key(self) -> str | None:
        """The key of a built-in command."""
        return command_columns(self._state.command).get("key")

    @property
    def function(self) -> str | None:
        """The name of a command of your own, such as "TRANSFER"."""
        return command_columns(self._state.command).get("function")

    @property
    def arguments(self) -> list[Any] | None:
        """The values that a command of your own was called with."""
        return command_columns(self._state.command).get("arguments")
