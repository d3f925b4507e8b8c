"""Partial partitions: links are cut for good, often one way, but one quorum stays connected.

In most of them the leader is not part of that quorum. Omni-Paxos (EuroSys 2023) names three such
networks: the leader loses its quorum, the only server with a quorum is not connected to the leader,
and a chain of servers.

The "hub" is the server that stays connected to a quorum, and so could lead.
"""

from collections.abc import Iterator
from contextlib import suppress
from itertools import permutations
from random import Random

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached
from raftcore.explain.connectivity import voters_for
from raftcore.explain.eligible_leaders import has_quorum_from
from raftcore.fuzz.liveness.liveness_after_heal import heal_all
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.vocabulary.basic_types import ServerId


def keep_one_quorum_connected(cluster: Cluster, random: Random) -> None:
    """Heal everything, then cut links permanently so that one server stays connected to a quorum.

    The logs of that quorum are not ahead of the server's own, so that it can be elected.
    """
    heal_all(cluster)
    if random.random() < 0.8:
        with suppress(ConditionNotReached):
            run_until_view(
                cluster,
                lambda view: view.leader is not None,
                2 * cluster.config.election_timeout_ms[1],
                LEADERSHIP,
            )
    view = cluster.view
    quorum = _random_quorum(view, random)
    if not quorum:
        return
    kept_links = {*_kept_links(quorum, view, random), *_links_of_learners(view, random)}
    for source, target in permutations(cluster.server_ids, 2):
        if (source, target) not in kept_links:
            cluster.set_link(source, target, up=False)
    for name, server in view.servers.items():
        if server.alive and name not in (*quorum, view.leader) and random.random() < 0.1:
            fault = random.choice([cluster.crash, cluster.pause])
            fault(name)


def _random_quorum(view: ClusterView, random: Random) -> list[ServerId]:
    """A hub, followed by the other servers of its quorum, usually without the leader.

    The list is empty if no server could lead.
    """
    names = [name for name, server in view.servers.items() if server.alive]
    random.shuffle(names)
    if random.random() < 0.8:
        names.sort(key=lambda name: name == view.leader)  # the leader comes last
    for hub in names:
        server = view.servers[hub]
        quorum = [hub]
        voters = voters_for(view, server)
        for name in names:
            if not has_quorum_from(server, quorum) and name != hub and name in voters:
                quorum.append(name)
        if has_quorum_from(server, quorum):
            return quorum
    return []


def _kept_links(
    quorum: list[ServerId], view: ClusterView, random: Random
) -> Iterator[tuple[ServerId, ServerId]]:
    """Yield the links that stay up.

    These are the links between `quorum[0]` and the rest of its quorum, usually the link from the
    leader to `quorum[0]`, and a random share of all others.
    """
    hub = quorum[0]
    share = random.choice([0.0, 0.0, 0.2, 0.5])
    for name in quorum[1:]:
        yield from ((hub, name), (name, hub))
    if view.leader and random.random() < 0.8:
        yield view.leader, hub
    yield from (pair for pair in permutations(view.servers, 2) if random.random() < share)


def _links_of_learners(view: ClusterView, random: Random) -> Iterator[tuple[ServerId, ServerId]]:
    """Keep most learners connected to the leader, which must not count them for its quorum."""
    for learner in view.configuration.learners:
        if view.leader and random.random() < 0.8:
            yield from ((view.leader, learner), (learner, view.leader))
