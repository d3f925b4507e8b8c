"""Challenges about elections (§5.2).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, Judge, in_ring_order
from raftcore.course.challenges.judges import leader_status
from raftcore.staging import TASK_CONFIG, cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Crash,
    Heal,
    Isolate,
    Partition,
    Restart,
    SetLink,
    SetTimers,
    TimeOut,
)
from raftcore.vocabulary.basic_types import LEADER, ServerId
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import RoleChanged, VoteGranted
from raftcore.vocabulary.quorum import is_quorum

# ---- a chosen leader


def judge_chosen_leader(start: ClusterView) -> Judge:
    _, chosen_server, *_ = in_ring_order(start)
    status = f"{chosen_server} is not the leader yet"
    while True:
        _, view = yield status
        if view.leader == chosen_server:
            return f"{chosen_server} has won term {view.servers[chosen_server].current_term}"
        status = leader_status(view)


def start_chosen_leader(seed: int) -> Cluster:
    cluster = cluster_with_leader(seed, config=PRODUCTION)
    _, chosen_server, *_ = in_ring_order(cluster.view)
    cluster.set_clock_rate(chosen_server, 0.5)  # so that luck does not help
    return cluster


@owns_clock
def solve_chosen_leader(cluster: Cluster) -> None:
    leader, chosen_server, *_ = in_ring_order(cluster.view)
    cluster.crash(leader)

    def wait_and_time_out(run: Cluster, wait_ms: int) -> None:
        run.run_for(wait_ms)
        run.time_out(chosen_server)
        run.run_for(300)

    def wins_after(wait_ms: int) -> bool:
        trial = cluster.fork()
        wait_and_time_out(trial, wait_ms)
        return trial.leader == chosen_server

    # 140 ms usually works, but another timer may run out at the same time.
    wait_ms = next(filter(wins_after, (140, *range(130, 160))))
    wait_and_time_out(cluster, wait_ms)


# ---- split votes


def judge_split_votes(start: ClusterView) -> Judge:
    splits = 0
    votes: dict[ServerId, ServerId] = {}  # each voter's candidate in the latest term
    term = 0
    while splits < 3:
        event, view = yield f"{splits} of 3 split votes"
        if isinstance(event, RoleChanged) and event.role is LEADER:
            splits = 0
        if not isinstance(event, VoteGranted):
            continue
        if event.term > term:
            term = event.term
            votes = {}
        votes[event.server] = event.candidate
        running_servers = {server.id for server in view.servers.values() if server.alive}
        voter_groups = [
            {voter for voter in votes if votes[voter] == candidate}
            for candidate in set(votes.values())
        ]
        have_all_voted = running_servers <= votes.keys()
        has_winner = any(is_quorum(view.configuration, voters) for voters in voter_groups)
        if have_all_voted and not has_winner:
            splits += 1
    return "Three terms in a row had no winner, though all running servers voted"


def start_split_votes(seed: int) -> Cluster:
    cluster = cluster_with_leader(seed, config=TASK_CONFIG)
    leader, *_ = in_ring_order(cluster.view)
    cluster.crash(leader)
    cluster.run_for(140)
    return cluster


@owns_clock
def solve_split_votes(cluster: Cluster) -> None:
    running_servers = [server.id for server in cluster.view.servers.values() if server.alive]
    for _ in range(3):
        cluster.set_timers(
            dict.fromkeys(running_servers, cluster.view.config.election_timeout_ms[0])
        )
        cluster.run_for(200)


# ---- two leaders


def judge_two_leaders(start: ClusterView) -> Judge:
    while True:
        _, view = yield "No more than one leader so far"
        if len(view.leaders) > 1:
            leaders = sorted(view.leaders, key=lambda server: server.current_term)
            old_leader, new_leader = leaders[-2:]
            return (
                f"{old_leader.id} led term {old_leader.current_term} while {new_leader.id} led "
                f"term {new_leader.current_term}"
            )


@owns_clock
def solve_two_leaders(cluster: Cluster) -> None:
    leader, *_ = in_ring_order(cluster.view)
    cluster.isolate(leader)
    cluster.run_for(1_000)


ELECTIONS = (
    ChallengeSpec(
        name="Chosen leader",
        goal="Make {other} the leader. Its election timer runs at half speed.",
        start=start_chosen_leader,
        allowed=(Crash, Restart, Isolate, Heal, TimeOut, SetTimers),
        budget=3,
        par=2,
        judge=judge_chosen_leader,
        hints=(
            "As long as servers hear from a leader, they do not vote for anyone else (§6).",
            "Crash {leader}. For 150 ms after the last heartbeat, nobody votes.",
            (
                "Pause about 140 ms after the crash. Click {other}, then Time out: it asks first, "
                "and gets the votes. If another server wins, start again, and try 5 ms earlier."
            ),
        ),
        solution=solve_chosen_leader,
        section="§5.2",
        teaches="The first server to notice that the leader is gone usually replaces it.",
    ),
    ChallengeSpec(
        name="Three split votes",
        goal="Cause three split votes in a row: all running servers vote, and nobody wins.",
        start=start_split_votes,
        allowed=(TimeOut, SetTimers),
        budget=6,
        par=3,
        judge=judge_split_votes,
        hints=(
            "The leader has crashed. A candidate needs three votes, and four servers are left.",
            "Each server has one vote per term, and a candidate votes for itself.",
            (
                "Click a running server, More …, Clock and Align: "
                "all four timers now run out together. "
                "Pause after each split vote, and repeat it."
            ),
        ),
        solution=solve_split_votes,
        section="§5.2",
        teaches="Election timeouts are random so that servers rarely become candidates together.",
    ),
    ChallengeSpec(
        name="Two leaders",
        goal="Get two servers to lead at the same time.",
        start=lambda seed: cluster_with_leader(seed, config=TASK_CONFIG),
        allowed=(Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=4,
        par=1,
        judge=judge_two_leaders,
        hints=(
            "Each term has at most one leader, but servers can be in different terms.",
            (
                "{leader} leads until it hears of a later term. It may not hear of one for a long "
                "time."
            ),
            "Isolate {leader}, and wait until the others have elected a new leader.",
        ),
        solution=solve_two_leaders,
        section="§5.2",
        teaches=(
            "An old leader may believe that it leads, but without a majority it can't "
            "commit anything."
        ),
    ),
)
