"""Refuses to measure lease reads in a cluster that has no leases.

A leader without a lease asks a majority, so such a read is safe, but it is a ReadIndex read under
another name. Clients, `Cluster.submit` and workloads refuse it. The bare action `Submit` and client
programs don't, since hunts run them with and without leases, and replays must repeat that.
"""

from raftcore.cluster.state.world import SimWorld
from raftcore.errors import ConfigError
from raftcore.vocabulary.actions import Action, StartWorkload, read_modes
from raftcore.vocabulary.commands import Command, Get, ReadMode
from raftcore.vocabulary.config import Config


def lacks_lease(command: Command, config: Config) -> bool:
    """Whether this is a lease read, and the built-in Raft has no leases with this config."""
    is_lease_read = isinstance(command, Get) and (command.mode or config.reads) is ReadMode.LEASE
    return is_lease_read and not config.leader_guard


def workload_lacks_lease(action: Action, config: Config) -> bool:
    """Like `lacks_lease`, for an action that may start a workload."""
    if not isinstance(action, StartWorkload) or action.programs:
        return False
    return ReadMode.LEASE in read_modes(action, config) and not config.leader_guard


def check_leases_of_command(world: SimWorld, command: Command) -> None:
    """Raise ConfigError if this is a lease read, and there are no leases."""
    if lacks_lease(command, world.config):
        _require_leases(world)


def check_leases_of_workload(world: SimWorld, action: Action) -> None:
    """Raise ConfigError if this starts a workload with lease reads, and there are no leases."""
    if workload_lacks_lease(action, world.config):
        _require_leases(world)


def _require_leases(world: SimWorld) -> None:
    # Another Raft, or the user's own rule, decides for itself how it answers reads.
    if world.config.leader_guard or world.rules.has_own_reads:
        return
    raise ConfigError(
        "this cluster has no leases, so a lease read would only be a ReadIndex read. Leases need "
        "the leader guard (thesis 6.4.1): start with Cluster(leader_guard=True) or "
        "Cluster(config=PRODUCTION), call set_config(leader_guard=True), or read in another mode"
    )
