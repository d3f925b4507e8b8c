"""Challenges about time (§5.6: broadcast time ≪ election timeout ≪ MTBF).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, GoalMissed, Judge, in_ring_order
from raftcore.course.challenges.judges import leader_status, until_it_lasts
from raftcore.staging import cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Crash,
    Isolate,
    Partition,
    SetClockRate,
    SetConfig,
    SetLink,
    Submit,
)
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.events import Acted, Completed, Crashed, RoleChanged

# ---- a fast failover


def judge_fast_failover(start: ClusterView) -> Judge:
    leader = start.leader
    crash = None
    view = start
    latest_news = ""
    term_at_crash = 0
    while True:
        event, view = yield latest_news or leader_status(view)
        if isinstance(event, Crashed) and event.server == leader:
            crash = event
            latest_news = f"{leader} has crashed"
            term_at_crash = max(server.current_term for server in view.servers.values())
        if isinstance(event, RoleChanged) and event.role is LEADER:
            leader = event.server
            latest_news = ""
            if crash:
                failover_ms = event.at_ms - crash.at_ms
                if failover_ms < 150 and event.term > term_at_crash:
                    return f"{leader} won {failover_ms:.0f} ms after the crash"
                crash = None
                if event.term > term_at_crash:
                    latest_news = f"{leader} won, but only after {failover_ms:.0f} ms"
                else:
                    latest_news = f"{leader} won, but its election began before the crash"


@owns_clock
def solve_fast_failover(cluster: Cluster) -> None:
    # Each call stands for one slider that a student moves: latency, election timeout and spread.
    cluster.set_config(delay_ms=(0.0, 10.0))
    cluster.set_config(election_timeout_ms=(70.0, 220.0))
    cluster.set_config(election_timeout_ms=(70.0, 120.0))
    cluster.run_for(500)
    leader, *_ = in_ring_order(cluster.view)
    cluster.crash(leader)
    cluster.run_for(200)


# ---- timeouts that are too short


def judge_endless_elections(start: ClusterView) -> Judge:
    leaderless_terms = 0
    latest_term = max(server.current_term for server in start.servers.values())
    while leaderless_terms < 10:
        event, view = yield f"{leaderless_terms} of 10 terms without a leader"
        if view.config.loss:
            raise GoalMissed("No messages may be lost.")
        if isinstance(event, RoleChanged):
            leaderless_terms += max(0, event.term - latest_term)
            latest_term = max(latest_term, event.term)
            if event.role is LEADER:
                leaderless_terms = 0
    return "Ten terms began, and nobody was elected in that time"


@owns_clock
def solve_endless_elections(cluster: Cluster) -> None:
    cluster.set_config(delay_ms=(200.0, 210.0))
    cluster.run_for(5_000)


# ---- messages that get lost


def judge_availability(start: ClusterView) -> Judge:
    since_ms = None  # the time of the latest election or change of timing
    has_answer = False  # whether a client was answered since the latest change of timing
    has_new_timing = False
    status = "Change the timing first"
    while True:
        event, view = yield status
        if view.config.loss < 0.3:
            raise GoalMissed("The loss must stay at 30 %.")
        if isinstance(event, Acted) and isinstance(event.action, SetConfig):
            since_ms = view.at_ms
            has_answer = False
            has_new_timing = True
        elif isinstance(event, RoleChanged) and event.role is LEADER:
            since_ms = view.at_ms
        if since_ms is None:
            continue
        if isinstance(event, Completed) and event.ok is True:
            has_answer = True
        if has_answer:
            status = "Let ten seconds pass without an election"
        elif view.pending:
            status = "A client is waiting for its answer"
        elif has_new_timing:
            status = "No client has had an answer with this timing. Send a command"
        else:
            status = "Change the timing first"
        if has_answer and view.at_ms >= since_ms + 10_000 and view.leader:
            return (
                f"{view.leader} led for ten seconds and a client got its answer, "
                "although messages were lost"
            )


def start_lossy(seed: int) -> Cluster:
    cluster = cluster_with_leader(seed, config=Config(check_quorum=True))
    _, first_follower, second_follower, *_ = in_ring_order(cluster.view)
    cluster.crash(first_follower)
    cluster.crash(second_follower)
    cluster.set_config(loss=0.3)
    return cluster


@owns_clock
def solve_availability(cluster: Cluster) -> None:
    cluster.set_config(election_timeout_ms=(1_000.0, 1_150.0))
    cluster.run_for(3_000)
    cluster.submit("SET x 1")
    cluster.run_for(20_000)


# ---- a slow clock


def judge_slow_clock(start: ClusterView) -> Judge:
    yield from until_it_lasts(
        lambda view: len(view.leaders) >= 2,
        100,
        before="No more than one leader",
        during="More than one server leads. Keep it that way a little longer",
    )
    return "For 100 ms, more than one server led"


@owns_clock
def solve_slow_clock(cluster: Cluster) -> None:
    leader, *_ = in_ring_order(cluster.view)
    cluster.set_clock_rate(leader, 0.5)
    cluster.isolate(leader)
    cluster.run_for(2_000)


TIMING = (
    ChallengeSpec(
        name="Fast failover",
        goal=(
            "Get a new leader less than 150 ms after the old one crashes. An election takes "
            "two round trips here: a server first asks who would vote for it (pre-vote)."
        ),
        start=lambda seed: cluster_with_leader(seed, config=PRODUCTION),
        allowed=(SetConfig, Crash),
        budget=7,
        par=4,
        judge=judge_fast_failover,
        hints=(
            "Most of the time passes before anybody notices the crash.",
            (
                "The panel Settings has sliders for the election timeout, its spread, and the "
                "latency of the network."
            ),
            (
                "Set the latency to 0, the election timeout to 70 ms and its spread to 50 ms. "
                "Click Play, and let 100 ms pass, so that all timers use them. Then crash the "
                "leader. If a split vote delays the election, undo the crash, and try a bit later."
            ),
        ),
        solution=solve_fast_failover,
        section="§9.3",
        teaches=(
            "No election starts before a timeout expires. Shorter timeouts replace a crashed "
            "leader sooner, but risk needless elections."
        ),
    ),
    ChallengeSpec(
        name="Endless elections",
        goal=(
            "Get ten terms in a row without a leader by changing only the timing, in "
            "the panel Settings."
        ),
        start=lambda seed: cluster_with_leader(
            seed, config=Config(check_quorum=True, leader_guard=True)
        ),
        allowed=(SetConfig,),
        budget=2,
        par=1,
        judge=judge_endless_elections,
        hints=(
            "A candidate must get its votes before its next election timeout.",
            "Either the timeouts are too short, or the messages are too slow.",
            (
                "Set the latency to 200 ms in the panel Settings: a vote then comes back after 400 "
                "ms, and election timeouts expire within 300."
            ),
        ),
        solution=solve_endless_elections,
        section="§5.6",
        teaches=(
            "Messages must be much faster than the election timeout. Otherwise, "
            "Raft is safe but elects nobody."
        ),
    ),
    ChallengeSpec(
        name="Lossy network",
        goal=(
            "30 % of all messages are lost, and two of five servers are down. "
            "Keep one leader for ten seconds, and serve a client."
        ),
        start=start_lossy,
        allowed=(SetConfig, Submit),
        budget=5,
        par=2,
        judge=judge_availability,
        hints=(
            "A follower starts an election when it has missed a few heartbeats in a row.",
            (
                "The more heartbeats fit into an election timeout, the less likely it is that "
                "all of them are lost."
            ),
            (
                "Set the election timeout to 1000 ms with the slider in the panel Settings. Then "
                "send a command."
            ),
        ),
        solution=solve_availability,
        section="§5.6",
        teaches=(
            "A longer election timeout tolerates a worse network, but a crash is noticed later."
        ),
    ),
    ChallengeSpec(
        name="Slow clock",
        goal=(
            "A leader without a majority steps down after an election timeout. Even so, keep two "
            "leaders for 100 ms."
        ),
        start=lambda seed: cluster_with_leader(seed, config=PRODUCTION),
        allowed=(SetClockRate, Isolate, Partition, SetLink),
        budget=4,
        par=2,
        judge=judge_slow_clock,
        hints=(
            "{leader} measures the election timeout with its own clock.",
            "Let the clock of {leader} run at half speed: click it, More …, Clock and ½×.",
            "Isolate {leader}. The others elect a new leader before it gives up.",
        ),
        solution=solve_slow_clock,
        section="thesis 6.2",
        teaches="Raft's safety does not depend on clocks, but its reaction time does.",
    ),
)
