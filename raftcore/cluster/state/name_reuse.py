"""Decides whether a new server with an empty disk may take the name of a removed one.

Raft assumes that a server keeps its votes and the entries that it has acknowledged (Figure 2), and
it knows servers only by name. So a name is free only when no other server can still rely on the old
server's votes or entries (thesis 4.4).
"""

from raftcore.cluster.state.world import SimWorld
from raftcore.server import Server
from raftcore.vocabulary.basic_types import ServerId


def why_name_is_taken(world: SimWorld, name: ServerId) -> str:
    """Why a new server can't reuse this name, or "" if it can."""
    if world.servers[name].alive:
        return "it is running"
    # A new server goes through all former configurations while it receives the log.
    if name in world.sole_voters:
        return "it was once the only voter, so it could elect itself with only part of the log"
    other_servers = [server for server in world.servers.values() if server.id != name]
    for server in other_servers:
        if reason := _why_not_forgotten(server, name):
            return reason
    states = [server.node.state for server in other_servers]
    if len({(state.current_term, state.log.configuration_index) for state in states}) > 1:
        return "the other servers have different terms or configurations"
    if world.network.has_message_from(name):
        return "one of its messages is still in flight"
    return ""


def _why_not_forgotten(server: Server, name: ServerId) -> str:
    me = server.node.state
    if name in me.configuration.members:
        return f"{server.id} has it in its configuration"
    if not server.alive:
        return f"{server.id} is down"
    if me.log.configuration_index > min(me.commit_index, me.synced_index):
        return f"{server.id} has not saved and committed its configuration yet"
    if name in me.removed_peers:
        return f"{server.id} is still sending to it"
    if server.inbox:
        return f"{server.id} has yet to process messages, which may be from it"
    return ""
