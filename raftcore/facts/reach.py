"""Which servers are running, and which of them can reach each other.

Two servers are connected unless their link is cut, too lossy or too slow; the exact limits are in
`vocabulary/connection.py`.
"""

from collections.abc import Collection, Container, Sequence

from raftcore._support.last_call import cache_last_call
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.connection import LinkProblem, link_problem
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import distance_ms


def is_running(server: ServerView) -> bool:
    return server.alive and not server.paused


def problem_between(view: ClusterView, server: ServerView, peer: ServerView) -> LinkProblem | None:
    """Why `server` is not connected to `peer`; None if it is."""
    return link_problem(
        view.config,
        view.links.get((server.id, peer.id)),
        view.links.get((peer.id, server.id)),
        server.clock_rate,
        peer.clock_rate,
        distance_ms(view.config, server.id, peer.id),
    )


def reaches(view: ClusterView, server: ServerView, peer: ServerId) -> bool:
    """Whether another server is running, and can reply to `server` in time."""
    return is_running(view.servers[peer]) and not problem_between(view, server, view.servers[peer])


def reachable_voters(
    view: ClusterView, server: ServerView, configuration: Configuration
) -> list[ServerId]:
    """The running voters that a server is connected to, and the server itself if it is a voter."""
    return [
        name
        for name in configuration.all_voters
        if name == server.id or reaches(view, server, name)
    ]


def possible_followers(view: ClusterView, leader: ServerView) -> list[ServerId]:
    """The voters that a leader reaches and that are in no later term, itself included."""
    names = reachable_voters(view, leader, leader.configuration)
    return [name for name in names if view.servers[name].current_term <= leader.current_term]


@cache_last_call
def can_commit(view: ClusterView, leader: ServerView) -> bool:
    """Whether a quorum can hear this leader, answer it in time, and is in no later term."""
    return is_running(leader) and is_quorum(leader.configuration, possible_followers(view, leader))


def eventual_followers(view: ClusterView, leader: ServerView) -> list[ServerId]:
    """Like `possible_followers`, but also those behind slow or lossy links."""
    voters = [view.servers[name] for name in leader.configuration.all_voters]
    return [
        voter.id
        for voter in filter(is_running, voters)
        if voter.current_term <= leader.current_term
        and problem_between(view, leader, voter) is not LinkProblem.CUT
    ]


def may_commit_late(view: ClusterView, leader: ServerView) -> bool:
    """Whether a leader has a quorum only with slow or lossy links, over which it may commit."""
    if not is_running(leader) or view.config.loss == 1 or can_commit(view, leader):
        return False
    return is_quorum(leader.configuration, eventual_followers(view, leader))


def true_followers(view: ClusterView, leader: ServerView) -> set[ServerId]:
    """The voters that recognise this leader and can answer it, itself among them.

    A voter that is cut off may still recognise this leader, but does not count.
    """
    reachable_names = reachable_voters(view, leader, leader.configuration)
    return {leader.id, *view.followers_of(leader).intersection(reachable_names)}


def is_cut(view: ClusterView, first: Address, second: Address) -> bool:
    """Whether no message gets through between the two, in either direction."""
    return (first, second) in view.cut_ms and (second, first) in view.cut_ms


def is_cut_off_from_all(view: ClusterView, name: ServerId) -> bool:
    """What "cut off" means in a sentence that does not say from whom."""
    return all(is_cut(view, name, peer) for peer in view.servers if peer != name)


def cut_off_from_majority(
    groups: Sequence[Collection[ServerId]], configuration: Configuration
) -> set[ServerId]:
    """What "cut off" means as a label: on a side of a partition that has no majority."""
    if len(groups) == 1:
        return set()
    return {name for side in groups if not is_quorum(configuration, side) for name in side}


def sides(view: ClusterView) -> list[list[ServerId]]:
    """The sides of a partition, or one group of all servers. A lossy link does not divide them."""
    cuts = {ends for ends, link in view.links.items() if not link.up}
    return connected_groups(list(view.servers), cuts)


def connected_groups(
    servers: Sequence[ServerId], cuts: Container[tuple[Address, Address]]
) -> list[list[ServerId]]:
    """The sides of a partition: groups between which every link is cut in both directions.

    >>> connected_groups(
    ...     ["S1", "S2", "S3"], {("S1", "S2"), ("S2", "S1"), ("S3", "S2"), ("S2", "S3")}
    ... )
    [['S1', 'S3'], ['S2']]
    """
    groups: list[list[ServerId]] = []
    for server in servers:
        merged_group = [server]
        other_groups = []
        for group in groups:
            if all((server, other) in cuts and (other, server) in cuts for other in group):
                other_groups.append(group)
            else:
                merged_group += group
        groups = [*other_groups, merged_group]
    return sorted(sorted(group, key=servers.index) for group in groups)
