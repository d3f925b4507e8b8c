"""Finds a submitted command again in the run that its cluster stands for now."""

from weakref import ref

from raftcore.cluster.sim_client import SubmittedCommand
from raftcore.cluster.simulation import Simulation
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.events import Completed, Invoked


class Submission:
    """Submits a command, which is then part of this run and of the forks that inherit it.

    Attributes:
        unsent: The command as it was submitted, without anything that happened to it.
    """

    def __init__(
        self,
        simulation: Simulation,
        command: Command | str,
        client: ClientId,
        through: ServerId | None,
    ) -> None:
        with simulation.lock:
            submitted = simulation.submit(command, client=client, through=through)
            self._place = len(simulation.requested_actions) - 1
            # Forks share this object. An equal action in another run is another submission.
            self._action = simulation.requested_actions[self._place].action
        self._client = client
        self.unsent = _as_unsent(submitted)
        self._found: tuple[ref[Simulation], SubmittedCommand | None] = ref(simulation), submitted

    def state_in(self, simulation: Simulation) -> SubmittedCommand | None:
        """The command in this run; None if it is not part of it."""
        searched, submitted = self._found
        if searched() is not simulation:
            with simulation.lock:
                submitted = self._find(simulation)
            self._found = ref(simulation), submitted
        return submitted

    def _find(self, simulation: Simulation) -> SubmittedCommand | None:
        requests = simulation.requested_actions
        if self._place >= len(requests):
            return None
        request = requests[self._place]
        if request.action is not self._action or request.is_void:
            return None
        client = simulation.world.clients[self._client]
        return client.unfinished(self.unsent.sequence_num) or self._read_from_trace(simulation)

    def _read_from_trace(self, simulation: Simulation) -> SubmittedCommand:
        """Rebuild a command that has ended, which its client no longer has."""
        submitted = _as_unsent(self.unsent)
        trace = simulation.require_trace()
        for position in range(trace.position_before(submitted.submitted_at_ms), len(trace)):
            event = trace[position]
            if not isinstance(event, Invoked | Completed):
                continue
            if (event.client, event.sequence_num) != (self._client, submitted.sequence_num):
                continue
            if isinstance(event, Completed):
                submitted.answer = event
                break
            submitted.called_at_ms = event.at_ms
        return submitted


def _as_unsent(submitted: SubmittedCommand) -> SubmittedCommand:
    return SubmittedCommand(
        submitted.sequence_num, submitted.command, submitted.through, submitted.submitted_at_ms
    )
