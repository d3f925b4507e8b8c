"""Challenges about snapshots (§7).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from msgspec.structs import replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock
from raftcore.course.challenges.challenge import ChallengeSpec, Judge, in_ring_order
from raftcore.staging import cluster_with_leader
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Crash,
    Heal,
    Isolate,
    Partition,
    Restart,
    SetLink,
    Submit,
    TakeSnapshot,
)
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import Crashed, MessageDelivered, SnapshotInstalled
from raftcore.vocabulary.extension_messages import InstallSnapshot

FEW_IN_FLIGHT = replace(
    PRODUCTION, snapshot_every=0, max_entries_per_message=1, max_messages_in_flight=1
)
"""After a snapshot, a leader keeps as many old entries as it may have in flight to a follower.

These settings make that just one entry, so a follower that has missed two needs the snapshot.
"""

# ---- a follower that is too far behind


def judge_needed_snapshot(start: ClusterView) -> Judge:
    while True:
        event, _ = yield "No follower has installed a snapshot yet"
        if isinstance(event, SnapshotInstalled):
            return (
                f"{event.server} has installed a snapshot up to entry {event.last_included_index}"
            )


@owns_clock
def solve_needed_snapshot(cluster: Cluster) -> None:
    leader, other, *_ = in_ring_order(cluster.view)
    cluster.isolate(other)
    for value in "12":
        cluster.submit(f"SET x {value}")
        cluster.run_for(200)
    cluster.take_snapshot(leader)
    cluster.heal()
    cluster.run_for(1_000)


# ---- a transfer that is interrupted


def judge_interrupted_snapshot(start: ClusterView) -> Judge:
    status = "No transfer was interrupted"
    receivers: set[ServerId] = set()
    crashed_receivers: set[ServerId] = set()
    while True:
        event, view = yield status
        if isinstance(event, MessageDelivered) and isinstance(event.message, InstallSnapshot):
            # A repeated chunk may arrive after the snapshot is complete.
            is_new = view.servers[event.target].log.base_index < event.message.last_included_index
            if is_new and event.message.data and event.target not in receivers:
                receivers.add(event.target)
                status = f"{event.target} has received a piece of the snapshot"
        elif isinstance(event, Crashed) and event.server in receivers:
            crashed_receivers.add(event.server)
            status = f"{event.server} crashed during a transfer"
        elif isinstance(event, SnapshotInstalled):
            if event.server in crashed_receivers:
                return f"{event.server} has the whole snapshot, after a crash in the middle"
            receivers.discard(event.server)
            status = f"Too late: {event.server} has it all. Go back with ‹, and crash it sooner"


def start_interrupted_snapshot(seed: int) -> Cluster:
    cluster = cluster_with_leader(
        seed,
        size=3,
        config=replace(PRODUCTION, snapshot_every=0, snapshot_chunk_bytes=32),
        clients=1,
    )
    leader, other, _ = in_ring_order(cluster.view)
    cluster.crash(other)
    for number in range(6):
        cluster.client("C1").set(f"x{number}", 1)
    cluster.run_for(100)  # until the running follower knows that the last entry is committed
    cluster.take_snapshot(leader)
    return cluster


@owns_clock
def solve_interrupted_snapshot(cluster: Cluster) -> None:
    _, other, _ = in_ring_order(cluster.view)
    cluster.restart(other)
    start_position = len(cluster.trace)
    cluster.run_until(
        lambda _: any(
            isinstance(event, MessageDelivered)
            and isinstance(event.message, InstallSnapshot)
            and event.message.data
            for event in cluster.trace[start_position:]
        )
    )
    cluster.crash(other)
    cluster.restart(other)
    cluster.run_for(2_000)


SNAPSHOTS = (
    ChallengeSpec(
        name="Too far behind",
        goal=(
            "Make a follower need a snapshot, because the leader no longer has the entries it is "
            "missing."
        ),
        start=lambda seed: cluster_with_leader(seed, size=3, config=FEW_IN_FLIGHT, clients=1),
        allowed=(Submit, TakeSnapshot, Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=8,
        par=5,
        judge=judge_needed_snapshot,
        hints=(
            (
                "As long as a leader has the entries, it sends those. "
                "A snapshot replaces them in its log."
            ),
            (
                "Isolate {other}, click Play, and let C1 send two commands. Wait for each answer. "
                "One is not enough, since a leader keeps its latest entry."
            ),
            "Click {leader}, More …, Server and Snapshot. Then click Heal.",
        ),
        solution=solve_needed_snapshot,
        section="§7",
        teaches="Snapshots keep logs short, and let followers catch up after a long absence.",
    ),
    ChallengeSpec(
        name="Interrupted snapshot",
        goal=(
            "{other} was down and needs a snapshot, which takes several messages. "
            "Crash it in the middle, and let it catch up."
        ),
        start=start_interrupted_snapshot,
        allowed=(Crash, Restart),
        budget=5,
        par=3,
        judge=judge_interrupted_snapshot,
        hints=(
            "Pause, restart {other}, and click › to see it refuse the entries of {leader}.",
            "Click › until the first piece of the snapshot reaches {other}. Then crash it.",
            "Restart it again, and click Play. The transfer starts from the beginning.",
        ),
        solution=solve_interrupted_snapshot,
        section="§7, Figure 13",
        teaches=(
            "A snapshot counts only when it is complete, so a crash during a transfer does no harm."
        ),
    ),
)
