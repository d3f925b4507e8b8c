"""Names the lasting causes of a wait, for timeouts, convergence and Why? alike.

An explanation describes one instant, and may quote other explanations. So a cause is added only
if the text does not name it yet. The "awaited" servers are those on which the wait depends.
"""

import re
from collections.abc import Collection, Mapping

from raftcore.explain.connectivity import (
    clause,
    clauses_by_server,
    is_running,
    missing_voters,
    why_unreachable,
)
from raftcore.explain.disruption import disruptive_servers
from raftcore.explain.queues import is_catch_up_limited, names_bandwidth, overload_note
from raftcore.explain.short_timers import timer_note
from raftcore.explain.slow_parts import bad_link, slow_disk
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId

CATCHING_UP = "is catching up"


def with_causes(view: ClusterView, text: str, awaited: Collection[ServerId] = ()) -> str:
    """Add what holds up a majority or the awaited servers to an explanation."""
    obstacles = _obstacles(view, awaited)
    unnamed = [name for name in obstacles if not _is_named(text, name, obstacles[name])]
    if unnamed:
        text += f" {clauses_by_server(unnamed, obstacles.__getitem__)}. §5.3"
    if not names_bandwidth(text):
        text += _catch_up_note(view, obstacles)
    for note in (_disruption_note(view), timer_note(view.config)):
        if note not in text:
            text += note
    return text


def with_timeout_causes(view: ClusterView, text: str, awaited: Collection[ServerId] = ()) -> str:
    """Like `with_causes`, for a wait that ran out, which any long queue may have held up."""
    if not names_bandwidth(text):
        text += overload_note(view, awaited)
    return with_causes(view, text, awaited)


def _obstacles(view: ClusterView, awaited: Collection[ServerId]) -> dict[ServerId, str]:
    """The servers that prolong the wait, each with a phrase to follow its name."""
    configuration = view.configuration
    obstacles = {}
    for name in configuration.members:
        if obstacle := _obstacle(view, view.servers[name]):
            obstacles[name] = obstacle
    running_names = {name for name in configuration.members if is_running(view.servers[name])}
    needed_names = {view.leader, *awaited}
    if view.uses("is_quorum") and not missing_voters(configuration, running_names):
        needed_names.update(missing_voters(configuration, running_names.difference(obstacles)))
    return {name: obstacle for name, obstacle in obstacles.items() if name in needed_names}


def _obstacle(view: ClusterView, server: ServerView) -> str:
    """What keeps a server from storing entries promptly, as a phrase to follow its name, or ""."""
    disk = slow_disk(view, server) if is_running(server) else ""
    if view.leader is None or view.leader == server.id:
        return f"has {disk}" if disk else ""
    leader = view.servers[view.leader]
    if reason := why_unreachable(view, leader, server.id):
        return reason
    if fault := disk or bad_link(view, server.id, [leader.id]):
        return f"has {fault}"
    return CATCHING_UP if _is_catching_up(view, leader, server) else ""


def _is_catching_up(view: ClusterView, leader: ServerView, server: ServerView) -> bool:
    """Whether a server lacks committed entries that the leader is sending to it."""
    if view.has_nodes or view.replaced_rules or leader.paused:  # it may never get them
        return False
    if view.commit_record.is_lost(server.log, server.last_applied):  # it may refuse them forever
        return False
    return server.log.last_index < leader.commit_index


def _is_named(text: str, name: ServerId, obstacle: str) -> bool:
    """Whether a sentence has this server and then its obstacle, whose verb may be plural."""
    _, _, complement = obstacle.partition(" ")
    return bool(re.search(rf"\b{name}\b(?:(?!\. ).)*{re.escape(complement)}", text))


def _catch_up_note(view: ClusterView, obstacles: Mapping[ServerId, str]) -> str:
    """Name the bandwidth that limits a catch-up, even if the queue is empty at this instant."""
    if view.leader is None:
        return ""
    leader = view.servers[view.leader]
    followers = [view.servers[name] for name in obstacles if obstacles[name] == CATCHING_UP]
    if not any(is_catch_up_limited(view, leader, follower) for follower in followers):
        return ""
    return (
        f" {leader.id} can send only {view.config.bandwidth_mbps:g} Mbit/s, so the wait would be "
        "shorter with a higher bandwidth_mbps."
    )


def _disruption_note(view: ClusterView) -> str:
    names = disruptive_servers(view)
    if not names:
        return ""
    return (
        f" {clause(names, 'is outside the configuration')}, but can still start elections, whose "
        "terms depose the leader: crash a removed server, or turn on pre_vote. §6"
    )
