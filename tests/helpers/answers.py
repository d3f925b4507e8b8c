"""The engine's own answer to a command."""

from raftcore import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import finish
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.events import Completed


def answer_to(
    cluster: Cluster, command: Command | str, client: str = "C1", through: str | None = None
) -> Completed:
    """Run a command, and return the event that ends it, whatever its outcome."""
    simulation = simulation_of(cluster)
    return finish(simulation, simulation.submit(command, client=client, through=through))
