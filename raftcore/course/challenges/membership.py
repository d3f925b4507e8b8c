"""Challenges about membership changes (§6).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock, run_until_view
from raftcore.course.challenges.challenge import ChallengeSpec, Judge, in_ring_order
from raftcore.course.challenges.judges import until_it_lasts
from raftcore.staging import cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    ChangeMembership,
    Crash,
    Heal,
    Isolate,
    Partition,
    SetLink,
    Submit,
)
from raftcore.vocabulary.basic_types import ClientId, ServerId, Term
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import Completed, Invoked, RoleChanged

OLD_SERVERS = ("S1", "S2", "S3")
NEW_SERVERS = ("S4", "S5", "S6")


def with_new_servers(seed: int) -> Cluster:
    """S1 to S3 are the voters, and S4 to S6 exist, but belong to no cluster yet."""
    cluster = cluster_with_leader(seed, size=3, clients=1, config=PRODUCTION)
    for name in NEW_SERVERS:
        cluster.create_server(name)
    return cluster


# ---- a change that stops halfway


def judge_halfway(start: ClusterView) -> Judge:
    yield from until_it_lasts(
        lambda view: view.configuration.is_joint,
        1_000,
        before="The configuration is not joint",
        during="The joint configuration holds. Let a second pass",
    )
    return "The change was stuck in the joint configuration for a second"


@owns_clock
def solve_halfway(cluster: Cluster) -> None:
    cluster.change_membership((*OLD_SERVERS, *NEW_SERVERS))
    run_until_view(cluster, lambda view: view.configuration.is_joint)
    cluster.partition(OLD_SERVERS, NEW_SERVERS)
    cluster.run_for(2_000)


# ---- all servers replaced


def judge_all_replaced(start: ClusterView) -> Judge:
    view = start
    waiting_clients = set[ClientId]()  # they asked after the old servers went down
    while True:
        voters = " to ".join(", ".join(group) for group in view.configuration.voter_groups)
        if view.configuration.is_joint:
            event, view = yield f"The voters are changing from {voters}"
        else:
            event, view = yield f"The voters are {voters}"
        if isinstance(event, Invoked) and not any(view.servers[name].alive for name in OLD_SERVERS):
            waiting_clients.add(event.client)
        if isinstance(event, Completed) and event.ok and event.client in waiting_clients:
            return "All the original servers are down, and a client still got its answer"


@owns_clock
def solve_all_replaced(cluster: Cluster) -> None:
    cluster.change_membership((*OLD_SERVERS, *NEW_SERVERS))
    run_until_view(
        cluster,
        lambda view: len(view.configuration.voters) == 6 and not view.configuration.is_joint,
    )
    cluster.run_for(100)
    cluster.change_membership(NEW_SERVERS)
    run_until_view(
        cluster,
        lambda view: view.configuration.voters == NEW_SERVERS and view.leader in NEW_SERVERS,
    )
    for name in OLD_SERVERS:
        cluster.crash(name)
    cluster.submit("SET x 1")
    cluster.run_for(3_000)


# ---- a removed server


def judge_removed_server(start: ClusterView) -> Judge:
    """Solved when the leader is forced into a term that a removed server has started."""
    leader = start.leader
    assert leader
    starter_by_term: dict[Term, ServerId] = {}  # the first server to enter each term
    view = start
    while True:
        if len(view.configuration.members) == len(start.servers):
            status = "All servers are members"
        else:
            status = f"The members are {', '.join(view.configuration.members)}"
        event, view = yield status
        members = view.servers[leader].configuration.members
        if isinstance(event, RoleChanged):
            term_starter = starter_by_term.setdefault(event.term, event.server)
            if event.server == leader and leader in members and term_starter not in members:
                return (
                    f"{term_starter}, which was removed, has deposed {leader} by starting "
                    f"term {event.term}"
                )


@owns_clock
def solve_removed_server(cluster: Cluster) -> None:
    _, other, *_ = in_ring_order(cluster.view)
    cluster.isolate(other)
    cluster.remove_server(other)
    cluster.run_for(500)
    cluster.heal()
    cluster.run_for(2_000)


MEMBERSHIP = (
    ChallengeSpec(
        name="Halfway",
        goal=(
            "Start making S4, S5 and S6 voters, and stall the change halfway for a second, while "
            "both configurations must agree."
        ),
        start=with_new_servers,
        allowed=(ChangeMembership, Partition, Isolate, SetLink, Heal, Crash),
        budget=5,
        par=2,
        judge=judge_halfway,
        hints=(
            (
                "During a change, a decision needs a majority of the old voters and a majority of "
                "the new ones."
            ),
            "Select S4, S5 and S6 with Shift + click. Then click More …, Members and Voter.",
            (
                "Click › until the joint configuration is in the leader's log. Select S4, S5 and "
                "S6, and click Partition in their menu. Then click Play."
            ),
        ),
        solution=solve_halfway,
        section="§6",
        teaches="During a change, neither the old majority nor the new one can decide alone.",
    ),
    ChallengeSpec(
        name="All servers replaced",
        goal=(
            "Replace S1, S2 and S3 with S4, S5 and S6, crash the old ones, and get a client's "
            "command answered."
        ),
        start=with_new_servers,
        allowed=(ChangeMembership, Crash, Submit),
        budget=10,
        par=6,
        judge=judge_all_replaced,
        hints=(
            "S4, S5 and S6 must have the data before the others go.",
            (
                "Select S4, S5 and S6 with Shift + click, then click More …, Members and Voter. "
                "Click Play: Members is missing from the menu until that change is done. Then "
                "remove the others in the same way."
            ),
            (
                "Wait until one of the new servers leads. Only then crash S1, S2 and S3, "
                "and let C1 send a command."
            ),
        ),
        solution=solve_all_replaced,
        section="§6",
        teaches="The data moves with the membership. No client has to wait for a restart.",
    ),
    ChallengeSpec(
        name="Removed server",
        goal=(
            "Make a removed server depose {leader}. These servers have neither pre-vote nor "
            "the leader guard."
        ),
        start=lambda seed: cluster_with_leader(seed, size=4, config=Config(check_quorum=True)),
        allowed=(ChangeMembership, Isolate, Partition, SetLink, Heal),
        budget=6,
        par=3,
        judge=judge_removed_server,
        hints=(
            (
                "A server that learns of its removal keeps quiet. One that does not keeps trying "
                "to get elected."
            ),
            "Isolate {other}. Then click More …, Members and Remove.",
            "Click Play. When {other} has started an election in a higher term, click Heal.",
        ),
        solution=solve_removed_server,
        section="thesis 4.2.3",
        teaches=(
            "Servers must ignore requests for votes while they hear from a leader, or removed "
            "servers will disrupt the cluster."
        ),
    ),
)
