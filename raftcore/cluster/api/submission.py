"""Finds a submitted command again after a lab has pointed its cluster at another run.

A lab does that when the user undoes an action, for example. The other run is usually a fork, which
repeats part of this run with its own clients, and so has its own copy of the command or none.
"""

from weakref import ref

from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.engine.simulation import Simulation
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.events import Completed, Invoked


class Submission:
    """Submits a command, which is then part of this run and of the forks that inherit it.

    Attributes:
        unsent: The command's state at its submission, before it was sent or answered.
    """

    def __init__(
        self,
        simulation: Simulation,
        command: Command | str,
        client: ClientId,
        through: ServerId | None,
    ) -> None:
        simulation.wait_to_act()
        with simulation.lock:
            operation = simulation.submit_for_user(command, client, through)
            self._request_position = len(simulation.requested_actions) - 1
            # Forks share this object. An equal action in another run is another submission.
            self._action = simulation.requested_actions[self._request_position].action
        self._client = client
        self.unsent = _as_unsent(operation)
        self._last_lookup: tuple[ref[Simulation], SubmittedCommand | None] = (
            ref(simulation),
            operation,
        )

    def state_in(self, simulation: Simulation) -> SubmittedCommand | None:
        """The command's state in this run, or None if the run does not include the command."""
        last_simulation, operation = self._last_lookup
        if last_simulation() is not simulation:
            with simulation.lock:
                operation = self._find(simulation)
            self._last_lookup = ref(simulation), operation
        return operation

    def _find(self, simulation: Simulation) -> SubmittedCommand | None:
        requests = simulation.requested_actions
        if self._request_position >= len(requests):
            return None
        request = requests[self._request_position]
        if request.action is not self._action or request.is_void:
            return None
        client = simulation.world.clients[self._client]
        return client.unfinished(self.unsent.sequence_num) or self._read_from_trace(simulation)

    def _read_from_trace(self, simulation: Simulation) -> SubmittedCommand:
        """Rebuild a command that has ended, which its client no longer has."""
        operation = _as_unsent(self.unsent)
        trace = simulation.require_trace()
        for position in range(trace.position_before(operation.submitted_at_ms), len(trace)):
            event = trace[position]
            if not isinstance(event, Invoked | Completed):
                continue
            if (event.client, event.sequence_num) != (self._client, operation.sequence_num):
                continue
            if isinstance(event, Completed):
                operation.answer = event
                break
            operation.called_at_ms = event.at_ms
        return operation


def _as_unsent(operation: SubmittedCommand) -> SubmittedCommand:
    return SubmittedCommand(
        operation.sequence_num, operation.command, operation.through, operation.submitted_at_ms
    )
