"""The sentence about the state of the cluster."""

import re
from random import Random

import pytest
from helpers.golden import Golden
from helpers.mentions import Mentions
from helpers.recorded_runs import every_run, run_of
from helpers.view_builders import CUT, cluster_view, server, split_brain
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.explain import why_no_leader
from raftcore.staging import NO_TIMEOUTS, with_logs
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.connection import link_problem
from raftcore.vocabulary.events import TransferStarted
from raftcore.vocabulary.membership import Configuration
from widgets.text.cluster_status import cluster_status


def leader(term: int = 2, **more: object) -> ServerView:
    return server("S1", term, Role.LEADER, leader="S1", **more)


def follower(name: str, **more: object) -> ServerView:
    return server(name, 2, **{"leader": "S1", **more})


def without_links(view: ClusterView, *sides: str) -> ClusterView:
    """The links between these groups of servers are cut."""
    groups = [side.split() for side in sides]
    cut = [
        (one, other)
        for side in groups
        for one in side
        for other in view.servers
        if other not in side
    ]
    return replace(view, links=dict.fromkeys(cut, CUT), cut_ms=dict.fromkeys(cut, 900.0))


FIVE = (leader(), *map(follower, ("S2", "S3", "S4", "S5")))
JOINT = Configuration(("S1", "S2", "S3"), next_voters=("S2", "S4", "S5"))

CASES = {
    "no follower": (
        cluster_view(leader(quorum_heard_ms=900.0), server("S2", 2)),
        "calm",
    ),
    "joint configuration": (
        cluster_view(*(replace(it, configuration=JOINT, alive=it.id != "S3") for it in FIVE)),
        "calm",
    ),
    "five servers": (cluster_view(*FIVE), "calm"),
    "three servers": (cluster_view(*FIVE[:3]), "calm"),
    "two servers": (cluster_view(*FIVE[:2]), "calm"),
    "one server": (cluster_view(leader()), "calm"),
    "crashed follower": (
        cluster_view(leader(), follower("S2"), follower("S3", alive=False)),
        "calm",
    ),
    "minority cut off": (
        without_links(cluster_view(*FIVE), "S4 S5", "S1 S2 S3"),
        "calm",
    ),
    "just elected": (
        cluster_view(leader(), server("S2", 1), server("S3", 2)),
        "calm",
    ),
    "leader in the minority": (
        without_links(cluster_view(*FIVE), "S1 S2", "S3 S4 S5"),
        "notable",
    ),
    "isolated leader": (
        without_links(cluster_view(*FIVE), "S1", "S2 S3 S4 S5"),
        "notable",
    ),
    "all followers crashed": (
        cluster_view(leader(), follower("S2", alive=False), follower("S3", alive=False)),
        "alarm",
    ),
    "later term": (
        cluster_view(leader(), server("S2", 3), server("S3", 3)),
        "notable",
    ),
    "paused leader": (
        cluster_view(
            leader(paused=True), follower("S2", timer_ms=(900.0, 1_100.0)), follower("S3")
        ),
        "notable",
    ),
    "two leaders": (
        without_links(split_brain(), "S1 S2", "S3 S4 S5"),
        "notable",
    ),
    "first timer": (
        cluster_view(server("S1"), server("S2", timer_ms=(900.0, 1_100.0)), server("S3")),
        "calm",
    ),
    "pre-vote": (
        cluster_view(server("S1"), server("S2", pre_votes=("S2",)), server("S3")),
        "calm",
    ),
    "one candidate": (
        cluster_view(server("S1"), server("S2", role=Role.CANDIDATE, votes=("S2",)), server("S3")),
        "calm",
    ),
    # It does not say who wins, which the labs ask.
    "split vote": (
        cluster_view(
            *(
                server(name, role=Role.CANDIDATE, votes=(name,), voted_for=name)
                for name in ("S1", "S2", "S3")
            )
        ),
        "calm",
    ),
    "no majority running": (
        cluster_view(server("S1"), server("S2", alive=False), server("S3", paused=True)),
        "alarm",
    ),
    "no majority connected": (
        without_links(cluster_view(server("S1"), server("S2"), server("S3")), "S1", "S2", "S3"),
        "alarm",
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_the_tone_of_the_status(case: str) -> None:
    view, tone = CASES[case]
    assert cluster_status(view).tone == tone


def test_cluster_status(golden: Golden) -> None:
    golden("\n".join(f"{case}: {cluster_status(view).text}" for case, (view, _) in CASES.items()))


def test_a_joint_configuration_and_a_transfer_are_named():
    joint = Configuration(("S1", "S2", "S3"), next_voters=("S2", "S3", "S4"))
    servers = [
        replace(it, configuration=joint)
        for it in (leader(), follower("S2"), follower("S3"), follower("S4"))
    ]
    assert cluster_status(cluster_view(*servers)).text == Mentions("Old and new … majority … §6")
    handing = leader(transfer=TransferStarted(1.0, "S1", "S3", 9.0))
    assert (
        "leadership to S3."
        in cluster_status(cluster_view(handing, follower("S2"), follower("S3"))).text
    )


def test_nothing_is_alarming_from_the_start_to_the_first_commits_and_after_a_crash():
    cluster = Cluster(size=5, seed=7)
    seen = set()
    for _ in range(2):
        while cluster.now_ms < 2_000 and (
            cluster.leader is None or not cluster.view.servers[cluster.leader].commit_index
        ):
            cluster.step()
            seen.add(cluster_status(cluster.view).tone)
        cluster.crash(cluster.leader)
    assert seen == {"calm"}


def test_an_isolated_leader_is_reported_before_any_timeout():
    cluster = Cluster(size=5, seed=7)
    run_until_view(
        cluster, lambda view: view.leader and all(it.leader for it in view.servers.values())
    )
    cluster.isolate(cluster.leader)
    assert cluster_status(cluster.view).text == Mentions("can't commit … cut off … not timed out")


# ---- what it claims, checked against the links and servers of random runs


def answers(view: ClusterView, leader: str, name: str) -> bool:
    """Whether a server runs, and messages pass in time in both directions."""
    server = view.servers[name]
    there = view.links.get((leader, name))
    back = view.links.get((name, leader))
    problem = link_problem(
        view.config, there, back, view.servers[leader].clock_rate, server.clock_rate
    )
    return server.alive and not server.paused and problem is None


def check_leadership(view: ClusterView, text: str, name: str, term: int) -> None:
    """The claims about a single leader."""
    it = view.servers[name]
    others = [peer for peer in it.configuration.all_voters if peer != name]
    answering = [peer for peer in others if answers(view, name, peer)]
    assert (it.role, it.current_term, it.alive) == (Role.LEADER, term, True)
    if found := re.search(r"but (?:can't|may be slow to) commit: ([^.]*)", text):
        blamed = re.findall(r"S\d+", found[1].replace(f"cut off from {name}", "cut off"))
        able = set(answering)
        if "later term" in found[1]:
            later = {peer for peer in answering if view.servers[peer].current_term > term}
            assert later.intersection(blamed)
            able -= later
        assert able.isdisjoint(blamed)
        assert it.configuration.is_joint or {*blamed, *able} == set(others)
        if "not timed out yet" in found[1]:
            assert all(view.servers[peer].leader == name for peer in blamed)
    if "is announcing itself" in text:
        assert it.quorum_heard_ms is None
    if found := re.search(r"(?:(\d+) of the|all) (\d+) other servers follows? it", text):
        following = [
            peer
            for peer in answering
            if (view.servers[peer].leader, view.servers[peer].current_term) == (name, term)
        ]
        assert int(found[2]) == len(others)
        assert int(found[1] or found[2]) == len(following)
        if re.search(r"(slow|lossy) link", text):  # such a server may still follow, but late
            assert " in time" in text


@pytest.mark.slow
@every_run
def test_what_it_says_of_random_runs_is_true(seed: int) -> None:
    trace = run_of(seed).trace
    for position in Random(seed).sample(range(len(trace)), min(200, len(trace))):
        view = trace.view_after(position)
        status = cluster_status(view)
        leaders = [it for it in view.servers.values() if it.alive and it.role is Role.LEADER]
        assert ("No leader" in status.text.partition(".")[0]) == (not leaders)
        assert ("believe they lead" in status.text) == (len(leaders) > 1)
        if len(leaders) == 1:
            check_leadership(view, status.text, leaders[0].id, leaders[0].current_term)


def test_a_leader_is_possible_by_another_configuration_than_the_latest():
    """Only S1 knows that S2 is removed, so S2, S3 and S4 are still three of five (§6)."""
    cluster = Cluster(size=5, seed=1, config=PRODUCTION)
    leader = cluster.run_until_elected()
    cluster.run_for(100)
    one, two, three, other = (name for name in cluster.server_ids if name != leader)
    cluster.partition({leader}, {one, two, three}, {other})
    cluster.remove_server(one)
    cluster.run_until(lambda cluster: not cluster.leader)
    assert cluster_status(cluster.view).tone == "notable"
    assert "for pre-votes" in why_no_leader(cluster.view)
    assert cluster.run_until_elected() in (one, two, three)


def test_a_timer_that_nobody_would_wait_for_gives_advice_instead_of_its_time():
    view = with_logs(1, {"S1": "1", "S2": "1", "S3": "1"}, NO_TIMEOUTS).view
    for text in (cluster_status(view).text, why_no_leader(view)):
        assert "600,000" not in text
        assert "time out" in text
