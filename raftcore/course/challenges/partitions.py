"""Challenges about partitions and partial connectivity (§5.2, thesis 6.2 and 9.6).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from itertools import combinations

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, GoalMissed, Judge, in_ring_order
from raftcore.course.challenges.judges import until_it_lasts
from raftcore.facts.reach import is_cut
from raftcore.staging import cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import Heal, Isolate, Partition, SetLink, Submit
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import Completed, Invoked, LinkChanged, RoleChanged

# ---- no majority


def judge_no_majority(start: ClusterView) -> Judge:
    yield from until_it_lasts(
        lambda view: not view.leaders,
        2_000,
        before="A server leads",
        during="There is no leader. Let two seconds pass",
    )
    return "All servers were running, and for two seconds none of them led"


@owns_clock
def solve_no_majority(cluster: Cluster) -> None:
    first, second, third, *_ = cluster.server_ids
    cluster.partition([first, second])
    cluster.isolate(third)
    cluster.run_for(3_000)


# ---- one cut link


def judge_one_cut_link(start: ClusterView) -> Judge:
    leader = start.leader
    changes = 0
    changed_links = set[frozenset[str]]()
    while changes < 2:
        event, _ = yield f"{changes} of 2 leader changes"
        if isinstance(event, LinkChanged):
            changed_links.add(frozenset((event.source, event.target)))
        if len(changed_links) > 1:
            raise GoalMissed("Only one link may change.")
        if isinstance(event, RoleChanged) and event.role is LEADER and event.server != leader:
            leader = event.server
            changes += 1
    return "One faulty link has changed the leader twice"


@owns_clock
def solve_one_cut_link(cluster: Cluster) -> None:
    leader, other, *_ = in_ring_order(cluster.view)
    cluster.cut(leader, other)
    cluster.run_for(5_000)


# ---- a leader that hears nothing


def judge_deaf_leader(start: ClusterView) -> Judge:
    leader = start.leader
    while True:
        event, view = yield f"{leader} leads, and can send to every server"
        if isinstance(event, LinkChanged) and event.source == leader:
            raise GoalMissed(f"The links from {leader} to the others must not change.")
        if leader not in [server.id for server in view.leaders]:
            return f"{leader} could send to all servers, but heard from too few and stepped down"


@owns_clock
def solve_deaf_leader(cluster: Cluster) -> None:
    leader, *others = in_ring_order(cluster.view)
    for other in others[:3]:
        cluster.set_link(other, leader, up=False)
    cluster.run_for(1_000)


# ---- as few links as possible


def judge_two_links(start: ClusterView) -> Judge:
    pairs = list(combinations(start.servers, 2))
    view = start
    cut_count = 0
    has_sent_command = False  # since the eighth link was cut
    while True:
        status = f"{cut_count} of 8 links cut"
        if cut_count > 8:
            status = f"{cut_count} links cut, which is too many"
        elif cut_count == 8:
            status += ", and a client is waiting" if view.pending else ", now send a command"
        event, view = yield status
        if isinstance(event, LinkChanged):
            cut_count = sum(is_cut(view, *pair) for pair in pairs)
        if cut_count < 8:
            has_sent_command = False
        elif isinstance(event, Invoked):
            has_sent_command = True
        if isinstance(event, Completed) and event.ok and has_sent_command:
            return f"With {cut_count} of the 10 links down, a client still got its answer"


@owns_clock
def solve_two_links(cluster: Cluster) -> None:
    _, second, third, fourth, fifth = in_ring_order(cluster.view)
    cluster.isolate(fourth)
    cluster.isolate(fifth)
    cluster.cut(second, third)
    cluster.submit("SET x 1")
    cluster.run_for(500)


PARTITIONS = (
    ChallengeSpec(
        name="No majority",
        goal="Keep the cluster without a leader for two seconds while all servers are running.",
        start=lambda seed: cluster_with_leader(seed, config=PRODUCTION),
        allowed=(Partition, Isolate, SetLink, Heal),
        budget=4,
        par=2,
        judge=judge_no_majority,
        hints=(
            "A candidate needs three of five votes.",
            "In a group of two servers, nobody gets three votes.",
            "Click Partition, then Leader in the minority. Isolate one of the other three.",
        ),
        solution=solve_no_majority,
        section="§5.2",
        teaches="If no group has a majority, the cluster waits. Safety comes before availability.",
    ),
    ChallengeSpec(
        name="One cut link",
        goal="Cut a single link, so that the leader changes twice. These servers have no pre-vote.",
        start=lambda seed: cluster_with_leader(seed, config=Config(check_quorum=True)),
        allowed=(SetLink,),
        budget=1,
        par=1,
        judge=judge_one_cut_link,
        hints=(
            (
                "A follower that hears nothing from its leader starts an election, "
                "even if all others hear it."
            ),
            (
                "It wins in a later term. But the old leader does not hear it, "
                "and soon starts an election as well."
            ),
            (
                "Click the line between {leader} and a follower, then Cut both directions. "
                "Let some seconds pass."
            ),
        ),
        solution=solve_one_cut_link,
        section="thesis 9.6",
        teaches=(
            "Without pre-vote, one server behind a broken link can depose leaders that "
            "all others hear."
        ),
    ),
    ChallengeSpec(
        name="Deaf leader",
        goal="Make {leader} step down even though every message that it sends arrives.",
        start=lambda seed: cluster_with_leader(seed, config=PRODUCTION),
        allowed=(SetLink,),
        budget=5,
        par=3,
        judge=judge_deaf_leader,
        hints=(
            "Each direction of a link can be cut separately.",
            "A leader steps down if no majority has answered it for an election timeout.",
            (
                "Click the line between {leader} and a follower, "
                "and cut only what the follower sends. Do that for three of them."
            ),
        ),
        solution=solve_deaf_leader,
        section="thesis 6.2",
        teaches=(
            "With check quorum, a leader that does not hear from a majority steps down, so that "
            "another one can serve clients."
        ),
    ),
    ChallengeSpec(
        name="Two links are enough",
        goal=(
            "Cut eight of the ten links between servers, and then get a client's command committed."
        ),
        start=lambda seed: cluster_with_leader(seed, clients=1, config=PRODUCTION),
        allowed=(Partition, Isolate, SetLink, Heal, Submit),
        budget=10,
        par=4,
        judge=judge_two_links,
        hints=(
            (
                "To commit, the leader needs answers from two followers. "
                "Followers need no links to each other."
            ),
            "Isolating one server cuts four links, and isolating a second cuts three more.",
            (
                "Isolate two followers. Click the line between the other two, then Cut both "
                "directions. Then let C1 send a command."
            ),
        ),
        solution=solve_two_links,
        section="§5.3",
        teaches="A leader only needs to reach a majority.",
    ),
)
