"""Challenges about replication and commitment (§5.3).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock, run_until_view
from raftcore.course.challenges.challenge import ChallengeSpec, Judge, in_ring_order
from raftcore.course.challenges.judges import StepViews, removed_entries
from raftcore.staging import cluster_with_leader, entries_in_flight
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    Crash,
    DelayMessage,
    DropMessage,
    Heal,
    HoldMessage,
    Isolate,
    Partition,
    ReleaseMessage,
    Restart,
    SetLink,
    Submit,
)
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import AppendRefused, LogTruncated
from raftcore.vocabulary.reasons import Reason

# ---- entries that are removed


def judge_removed_entries(start: ClusterView) -> Judge:
    views = StepViews(start)
    most_removed = 0
    while most_removed < 3:
        event, view = yield f"{most_removed} of 3 commands removed at once"
        views.absorb(view)
        if isinstance(event, LogTruncated):
            entries = removed_entries(views.before, event)
            # An entry without a client, such as a leader's no-op, is not a command.
            command_count = sum(entry.client_id != "" for _, entry in entries)
            most_removed = max(most_removed, command_count)
    return f"A server removed {most_removed} uncommitted commands. Clients may send them again"


@owns_clock
def solve_removed_entries(cluster: Cluster) -> None:
    leader, other, *_ = in_ring_order(cluster.view)
    cluster.partition([leader, other])
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x 1", client=client, through=leader)
    cluster.run_until(lambda cluster: cluster.leader not in (leader, None))
    cluster.heal()
    cluster.run_for(300)


# ---- a missing entry


def judge_missing_entry(start: ClusterView) -> Judge:
    while True:
        event, _ = yield "No follower has refused entries after a gap yet"
        if isinstance(event, AppendRefused) and event.reason is Reason.LOG_GAP:
            return f"{event.server} lacked entry {event.prev_log_index}, and refused what followed"


@owns_clock
def solve_missing_entry(cluster: Cluster) -> None:
    cluster.submit("SET x 1")
    run_until_view(cluster, entries_in_flight)
    cluster.drop_message(entries_in_flight(cluster.view)[0].id)
    cluster.run_for(200)


REPLICATION = (
    ChallengeSpec(
        name="Removed entries",
        goal="Make a server remove three client commands from its log at once.",
        start=lambda seed: cluster_with_leader(seed, clients=3, config=PRODUCTION),
        allowed=(Submit, Crash, Restart, Isolate, Partition, SetLink, Heal),
        budget=9,
        par=5,
        judge=judge_removed_entries,
        hints=(
            (
                "Only entries that are not committed can be removed. "
                "A leader without a majority commits nothing."
            ),
            "Isolate {leader}, and let C1, C2 and C3 each send it a command.",
            (
                "When the others have a new leader, click Heal: {leader} then follows it, "
                "and removes what conflicts."
            ),
        ),
        solution=solve_removed_entries,
        section="§5.3",
        teaches=(
            "An entry in a leader's log can still be lost. Only committed entries are permanent."
        ),
    ),
    ChallengeSpec(
        name="Missing entry",
        goal="Make a follower refuse entries because it lacks the one before them.",
        start=lambda seed: cluster_with_leader(seed, size=3, clients=1, config=PRODUCTION),
        allowed=(Submit, DropMessage, HoldMessage, ReleaseMessage, DelayMessage),
        budget=4,
        par=2,
        judge=judge_missing_entry,
        hints=(
            (
                "Each AppendEntries names the entry just before the ones it carries. A follower "
                "that lacks it refuses."
            ),
            (
                "Set the speed to 10 ms/s. Let C1 send a command, click Play, "
                "and pause when {leader} sends it to the followers."
            ),
            (
                "Click one of these two messages, then Drop. The next heartbeat shows the follower "
                "that an entry is missing."
            ),
        ),
        solution=solve_missing_entry,
        section="§5.3",
        teaches="The consistency check finds every gap, and the leader then sends what is missing.",
    ),
)
