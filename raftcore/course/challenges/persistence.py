"""Challenges about disks. A server must store its state before it answers (Figure 2).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from msgspec.structs import replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, GoalMissed, Judge, in_ring_order
from raftcore.course.challenges.judges import judge_lost_write, leader_status
from raftcore.staging import cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import Crash, FlipBit, Restart, SetDisk, Submit
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import LOG_TOO_SHORT, Completed, Halted

# ---- a slow disk

SHORT_TIMEOUTS = replace(
    PRODUCTION, election_timeout_ms=(40.0, 80.0), heartbeat_ms=10.0, delay_ms=(1.0, 3.0)
)


def judge_slow_disk(start: ClusterView) -> Judge:
    first_leader = start.leader
    view = start
    while True:
        _, view = yield leader_status(view)
        if not all(server.alive for server in view.servers.values()):
            raise GoalMissed("All servers must keep running.")
        if view.leader not in (first_leader, None):
            return f"{view.leader} has replaced {first_leader}, which was still running"


@owns_clock
def solve_slow_disk(cluster: Cluster) -> None:
    leader, *_ = in_ring_order(cluster.view)
    cluster.set_disk(leader, sync_ms=80)
    cluster.submit("SET x 1")
    cluster.run_for(1_000)


# ---- disks that lose writes


def start_lossy_disks(seed: int) -> Cluster:
    cluster = cluster_with_leader(seed, size=3, config=PRODUCTION)
    for name in cluster.server_ids:
        cluster.set_disk(name, loses_writes=True)
    return cluster


@owns_clock
def solve_lossy_disks(cluster: Cluster) -> None:
    leader, *followers = in_ring_order(cluster.view)
    cluster.submit("SET x 1")
    cluster.run_for(200)
    for name in (leader, *followers):
        cluster.crash(name)
    for name in followers:
        cluster.restart(name)
    cluster.run_for(1_000)


# ---- a full disk


def judge_full_disk(start: ClusterView) -> Judge:
    leader = start.leader
    view = start
    has_halted = False
    while True:
        status = f"{leader} has halted" if has_halted else f"{leader} runs"
        if view.pending:
            status += ", and a client is waiting"
        event, view = yield status
        if isinstance(event, Halted) and event.server == leader:
            has_halted = True
        if isinstance(event, Completed) and event.ok and has_halted and event.attempts > 1:
            return f"{event.client} has its answer, though {leader} could not store the command"


@owns_clock
def solve_full_disk(cluster: Cluster) -> None:
    leader, *_ = in_ring_order(cluster.view)
    cluster.set_disk(leader, capacity_bytes=0)
    cluster.submit("SET x 1")
    cluster.run_for(2_000)


# ---- a damaged disk


def judge_damaged_disk(start: ClusterView) -> Judge:
    while True:
        event, _ = yield "No server has refused to start"
        # A server whose log is too short halts only after it has started.
        if isinstance(event, Halted) and not event.reason.startswith(LOG_TOO_SHORT):
            return f"{event.server} refused to start: {event.reason}"


@owns_clock
def solve_damaged_disk(cluster: Cluster) -> None:
    _, other, *_ = in_ring_order(cluster.view)
    cluster.flip_bit(other)
    cluster.crash(other)
    cluster.restart(other)
    cluster.run_for(10)


PERSISTENCE = (
    ChallengeSpec(
        name="Slow disk",
        goal=(
            "Get {leader} replaced while all servers are running and no link is slow. Election "
            "timeouts are only 40 to 80 ms here."
        ),
        start=lambda seed: cluster_with_leader(seed, size=3, config=SHORT_TIMEOUTS, clients=1),
        allowed=(SetDisk, Submit),
        budget=4,
        par=2,
        judge=judge_slow_disk,
        hints=(
            "A server sends nothing until its changes are on disk.",
            "Click {leader}, More …, Disk and Slow: each sync of its disk then takes 80 ms.",
            "Let C1 send a command. While {leader} writes it, its heartbeats have to wait.",
        ),
        solution=solve_slow_disk,
        section="Figure 2",
        teaches="To the others, a server with a slow disk looks like a crashed one.",
    ),
    ChallengeSpec(
        name="Disks that lose writes",
        goal=(
            "These disks report writes as done, but lose them in a crash. Lose a write "
            "that a client was told had succeeded."
        ),
        start=start_lossy_disks,
        allowed=(Submit, Crash, Restart),
        budget=9,
        par=6,
        judge=judge_lost_write,
        hints=(
            "A majority that has lost the entry can elect a leader without it.",
            "Let C1 send a command, and wait for the answer.",
            (
                "Crash all three, and restart {other} and one more. "
                "They elect a leader without the entry."
            ),
        ),
        solution=solve_lossy_disks,
        section="Figure 2",
        teaches="Raft is safe only if the disk keeps what it has reported as written.",
    ),
    ChallengeSpec(
        name="Full disk",
        goal="Make {leader} halt because of its disk, and still get C1 its answer.",
        start=lambda seed: cluster_with_leader(seed, size=3, clients=1, config=PRODUCTION),
        allowed=(SetDisk, Submit),
        budget=4,
        par=2,
        judge=judge_full_disk,
        hints=(
            "A leader that can't store an entry must not go on.",
            "Click {leader}, More …, Disk and Full: its disk has no space left.",
            "Let C1 send a command. {leader} halts, and C1 asks the next leader.",
        ),
        solution=solve_full_disk,
        section="Figure 2",
        teaches=(
            "A server with a broken disk counts as a crashed server, and the cluster survives that."
        ),
    ),
    ChallengeSpec(
        name="Damaged disk",
        goal="Make a server refuse to start because of a single flipped bit.",
        start=lambda seed: cluster_with_leader(seed, size=3, clients=2, config=PRODUCTION),
        allowed=(FlipBit, Crash, Restart),
        budget=5,
        par=3,
        judge=judge_damaged_disk,
        hints=(
            "A server reads its log only when it starts.",
            "Click {other}, More …, Disk and Flip a bit.",
            "Crash {other}, and restart it: a checksum shows the damage.",
        ),
        solution=solve_damaged_disk,
        section="thesis 3.8",
        teaches=(
            "A server that has lost part of its log must not vote, since it may have "
            "acknowledged the lost entries."
        ),
    ),
)
