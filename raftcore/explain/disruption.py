"""Finds servers whose elections depose the leaders of the cluster (thesis 4.2.3)."""

from raftcore.explain.connectivity import has_enough_support
from raftcore.explain.eligible_leaders import has_disruptive_server, is_healthy
from raftcore.explain.obstacles import Kind, Obstacle
from raftcore.facts.reach import is_running, reachable_voters
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, ServerId
from raftcore.vocabulary.quorum import is_quorum


def disruptive_servers(view: ClusterView) -> list[ServerId]:
    """The removed servers that campaign, if nothing protects the members from their terms."""
    if not has_disruptive_server(view, view.config):
        return []
    if view.has_nodes or not view.uses("hears_leader", "start_election"):
        return []
    members = view.configuration.members
    outsiders = [server for server in view.servers.values() if server.id not in members]
    names = [server.id for server in outsiders if _disrupts(view, server)]
    can_elect = any(has_enough_support(view, server) for server in view.servers.values())
    return names if can_elect else []


def disconnected_candidates(view: ClusterView) -> list[Obstacle]:
    """The candidates that can't hear the last leader, but whose terms reach it and depose it."""
    may_ignore_terms = view.config.leader_guard or view.has_nodes or not view.uses("hears_leader")
    if may_ignore_terms or view.last_elected is None:
        return []
    leader = view.servers[view.last_elected]
    listeners = reachable_voters(view, leader, leader.configuration)
    if not is_running(leader) or not is_quorum(leader.configuration, listeners):
        return []  # The leader was lost in any case.
    obstacles = []
    for server in filter(is_running, view.servers.values()):
        is_rival = server.role is CANDIDATE and server.current_term > view.last_elected_term
        is_heard = any((server.id, name) not in view.cut_ms for name in listeners)
        if is_rival and is_heard and (leader.id, server.id) in view.cut_ms:
            kind = Kind.DEAF_CANDIDATE if _is_deaf(view, server) else Kind.DISCONNECTED_CANDIDATE
            obstacles.append(Obstacle(kind, server.id, leader.id))
    return obstacles


def _is_deaf(view: ClusterView, server: ServerView) -> bool:
    """Whether a candidate hears no server but reaches all, and nothing ends its elections."""
    if view.config.pre_vote or view.replaced_rules or not is_healthy(server, view.config):
        return False
    peers = [name for name in server.configuration.all_voters if name != server.id]
    hears_nobody = all((peer, server.id) in view.cut_ms for peer in peers)
    return hears_nobody and all((server.id, peer) not in view.cut_ms for peer in peers)


def deposing_servers(view: ClusterView) -> list[Obstacle]:
    """The members whose later term has deposed the last leader."""
    names = [name for name in view.deposed_by if name in view.configuration.members]
    leader = view.last_elected or ""
    if view.successor in names:
        return [Obstacle(Kind.TRANSFER, view.successor, leader)]
    return [Obstacle(Kind.LATER_TERM, name, leader) for name in names]


def _disrupts(view: ClusterView, server: ServerView) -> bool:
    # A server that can win may be needed to commit its own removal (thesis 4.2.2).
    return _campaigns(server) and _is_heard(view, server) and not has_enough_support(view, server)


def _campaigns(server: ServerView) -> bool:
    """Whether it is a candidate, or a voter without a leader, as between two of its elections."""
    is_voter = server.id in server.configuration.all_voters
    is_between_elections = server.role is FOLLOWER and is_voter and server.leader is None
    return is_running(server) and (server.role is CANDIDATE or is_between_elections)


def _is_heard(view: ClusterView, server: ServerView) -> bool:
    """Whether its requests for votes reach a running member."""
    members = view.configuration.members
    return any(
        is_running(view.servers[name]) and (server.id, name) not in view.cut_ms
        for name in server.configuration.all_voters
        if name in members
    )
