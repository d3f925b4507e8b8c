"""The public class `ClientOperation`, which `Cluster.submit` returns."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, cast

from raftcore._support.reprs import short_repr
from raftcore.cluster.client_calls import result_of, short_command
from raftcore.cluster.sim_client import SubmittedCommand
from raftcore.cluster.simulation import Simulation
from raftcore.statemachine.command_text import format_command
from raftcore.vocabulary.basic_types import ClientId, Index
from raftcore.vocabulary.commands import OUTCOMES, Call
from raftcore.vocabulary.public import public_class

if TYPE_CHECKING:
    from raftcore.recording import Recording


@public_class
class ClientOperation:
    """A submitted command, which works like a `concurrent.futures.Future`.

    Its attributes are the columns of its row in `run.operations` at this moment, with None for a
    missing value. Only `value` is left out, since it would be mistaken for the `result()`.

    `command`, `outcome`, `attempts` and the times come from the client. `index`, the effects and
    the parts of the command are looked up in that table. This needs a trace, and builds the table
    again if time has passed.
    """

    __slots__ = ("_client", "_recording", "_simulation", "_submitted")

    def __init__(
        self,
        client: ClientId,
        submitted: SubmittedCommand,
        simulation: Simulation,
        recording: Callable[[], "Recording"],
    ) -> None:
        self._client = client
        self._submitted = submitted
        self._simulation = simulation
        self._recording = recording

    def __repr__(self) -> str:
        command = self._submitted.command
        answer = self._submitted.answer
        state = f"outcome {self.outcome} after {self.duration_ms:,.0f} ms"
        if answer and answer.ok:
            state += f", result {short_repr(result_of(answer))}"
        elif answer and answer.value and isinstance(command, Call):
            state += f": {short_repr(answer.value, show=str)}"
        return f"<{short_command(command)} by {self._client}: {state}>"

    def done(self) -> bool:
        """Whether the client has an answer or has given up. No time passes."""
        return self._submitted.answer is not None

    def result(self) -> Any:
        """Run the cluster until the operation is done, and return what a client would return.

        Raises:
            UnknownOutcomeError: The client gave up. A write may have taken effect, or may still.
            Refused: A command of your own refused.
            CommandFailedError: A command of your own raised another exception.
            CommandError: An append would have made the value too large.
        """
        return result_of(self._simulation.finish(self._submitted))

    # ---- from the client

    @property
    def client(self) -> ClientId:
        """The client's name."""
        return self._client

    @property
    def sequence_num(self) -> int:
        """The number of this command among those of its client."""
        return self._submitted.sequence_num

    @property
    def command(self) -> str:
        """The whole command, such as "SET x 1"."""
        return format_command(self._submitted.command)

    @property
    def outcome(self) -> str:
        """First "unsent" or "pending", and in the end "ok", "failed" or "unknown"."""
        answer = self._submitted.answer
        if answer is None:
            return "unsent" if self.called_at_ms is None else "pending"
        return OUTCOMES[answer.ok]

    @property
    def open(self) -> bool:
        """Whether the operation is not done yet."""
        return not self.done()

    @property
    def attempts(self) -> int | None:
        """How often the client sent the command, or None until it is done."""
        answer = self._submitted.answer
        return answer.attempts if answer else None

    @property
    def submitted_at_ms(self) -> float:
        """When the client was given the command."""
        return self._submitted.submitted_at_ms

    @property
    def called_at_ms(self) -> float | None:
        """When the client began it, or None while it waits for earlier commands."""
        return self._submitted.called_at_ms

    @property
    def returned_at_ms(self) -> float | None:
        """When the client got the answer or gave up, or None until then."""
        answer = self._submitted.answer
        return answer.at_ms if answer else None

    @property
    def duration_ms(self) -> float:
        """How long the operation lasted, or has lasted so far."""
        answer = self._submitted.answer
        until_ms = answer.at_ms if answer else self._simulation.world.now_ms
        return until_ms - self.submitted_at_ms

    @property
    def latency_ms(self) -> float | None:
        """The time from submission to the answer, or None without an answer."""
        return self.duration_ms if self.outcome in ("ok", "failed") else None

    # ---- from the table

    @property
    def index(self) -> Index | None:
        """The index of its first committed entry, or None if it has none."""
        return cast("Index | None", self._from_table("index"))

    @property
    def read_index(self) -> Index | None:
        """The last applied index that a read saw."""
        return cast("Index | None", self._from_table("read_index"))

    @property
    def took_effect(self) -> bool:
        """Whether it has written to the store, even if its client does not know that."""
        return cast("bool", self._from_table("took_effect"))

    @property
    def changes(self) -> str | None:
        """What a command of your own changed in the store, as JSON."""
        return cast("str | None", self._from_table("changes"))

    @property
    def operation(self) -> str:
        """The kind of command, such as "set", or "call" for one of your own."""
        return cast("str", self._from_table("operation"))

    @property
    def key(self) -> str | None:
        """The key of a built-in command."""
        return cast("str | None", self._from_table("key"))

    @property
    def function(self) -> str | None:
        """The name of a command of your own, such as "TRANSFER"."""
        return cast("str | None", self._from_table("function"))

    @property
    def arguments(self) -> str | None:
        """The arguments of a command of your own, as JSON."""
        return cast("str | None", self._from_table("arguments"))

    def _from_table(self, column: str) -> object:
        table = self._recording().operations
        is_own = (table["client"] == self._client) & (table["sequence_num"] == self.sequence_num)
        values = table.loc[is_own, column].dropna().tolist()
        return values[0] if values else None
