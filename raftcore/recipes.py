"""Situations worth watching: clusters that are paused just before the interesting moment.

    cluster = RECIPES["Figure 8"].cluster()
    cluster.run_for(1_000)

Each recipe is a function that sets up its cluster with ordinary actions.
tests/cluster/test_recipes.py checks that its description is true.
"""

from collections.abc import Callable
from functools import update_wrapper
from typing import Literal, TypeAlias

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import summary
from raftcore.arguments.advice import Catalogue
from raftcore.arguments.public import public_function
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.staging import RECIPE_SEED, entries_in_flight, led_by_s1, lose_answer
from raftcore.vocabulary.actions import SetLink
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.config import PRODUCTION, Config
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_C

BEFORE_TIMEOUT_MS = 20.0
"""How long before an election timeout a recipe pauses, so that the viewer sees it coming."""

Group: TypeAlias = Literal[
    "Elections", "Partitions", "Replication", "Clients", "Membership", "Disks"
]


class Recipe(Struct, frozen=True):
    """A prepared situation, such as a split vote.

    Attributes:
        watch: What to watch for, with the section of the paper.
        cluster: Creates the cluster, which is the same on every call.
    """

    name: str
    group: Group
    watch: str
    cluster: Callable[[], Cluster]

    def __repr__(self) -> str:
        return summary(self, "name", "watch")


RECIPES: dict[str, Recipe] = Catalogue()
"""All recipes by name. The recipes of a group are next to each other."""


def recipe(
    group: Group, name: str, watch: str
) -> Callable[[Callable[[], Cluster]], Callable[[], Cluster]]:
    """A decorator that adds a function to RECIPES."""

    def add(make_cluster: Callable[[], Cluster]) -> Callable[[], Cluster]:
        @public_function
        def cluster() -> Cluster:  # an error about a keyword gives this name, which users call
            return make_cluster()

        RECIPES[name] = Recipe(name, group, watch, update_wrapper(cluster, make_cluster))
        return cluster

    return add


def run_to_next_election(cluster: Cluster) -> None:
    """Run until shortly before a follower's election timer runs out.

    It first lets the last messages of a crashed leader arrive, since they restart the timers.
    """
    cluster.run_for(40)
    deadlines_ms = [
        server.timer_ms[1]  # a timer is the pair of its start and its deadline
        for server in cluster.view.servers.values()
        if server.timer_ms and server.role is Role.FOLLOWER
    ]
    cluster.run_to(min(deadlines_ms) - BEFORE_TIMEOUT_MS)


# ---- elections


@recipe(
    "Elections",
    "Leader crash",
    (
        "S1, the leader, has crashed. Another server replaces it, and keeps x = 1, "
        "which was committed (§5.2)."
    ),
)
def leader_crash() -> Cluster:
    cluster = led_by_s1()
    cluster.client("C1").set("x", 1)
    cluster.crash("S1")
    run_to_next_election(cluster)
    return cluster


@recipe(
    "Elections",
    "Split vote",
    (
        "S2 and S3 become candidates together, and each gets two of five votes: "
        "nobody wins term 2 (§5.2)."
    ),
)
def split_vote() -> Cluster:
    cluster = led_by_s1(config=Config(check_quorum=True, leader_guard=True))
    cluster.crash("S1")
    cluster.run_for(140)
    cluster.set_timers({"S2": BEFORE_TIMEOUT_MS, "S3": BEFORE_TIMEOUT_MS})
    return cluster


def s5_returns(config: Config) -> Cluster:
    """S5 was isolated while the others committed an entry, and now all links work again."""
    cluster = led_by_s1(config=config)
    cluster.isolate("S5")
    cluster.client("C1").set("x", 1)
    cluster.run_for(900)
    cluster.heal()
    return cluster


@recipe(
    "Elections",
    "Disruptive server",
    (
        "S5 was cut off, and started one term after another. Now it deposes S1, but can't win: "
        "its log is behind (thesis 4.2.3)."
    ),
)
def disruptive_server() -> Cluster:
    return s5_returns(Config(check_quorum=True))


@recipe(
    "Elections",
    "Pre-vote",
    (
        "S5 was cut off, but with pre-vote it started no term. It follows S1 again, "
        "which still leads (thesis 9.6)."
    ),
)
def pre_vote() -> Cluster:
    return s5_returns(PRODUCTION)


# ---- partitions


@recipe(
    "Partitions",
    "Minority leader",
    (
        "S1 still leads term 1, and the majority has elected another leader. Only the new leader "
        "can commit what a client sends (§5.3)."
    ),
)
def minority_leader() -> Cluster:
    cluster = led_by_s1(config=Config(pre_vote=True))
    for client in ("C1", "C2"):
        cluster.client(client).set("x", 0)
    cluster.partition(["S1", "S2", "C1"], ["S3", "S4", "S5", "C2"])
    cluster.run_until(lambda cluster: cluster.leader not in ("S1", None))
    cluster.submit("SET x 1", client="C1", through="S1")
    cluster.submit("SET x 2", client="C2", through=cluster.leader)
    return cluster


@recipe(
    "Partitions",
    "One-way partition",
    (
        "S1 can send, but hears no answers, so it can't commit. "
        "After an election timeout it steps down, and another leads (thesis 6.2)."
    ),
)
def one_way_partition() -> Cluster:
    cluster = led_by_s1()
    cluster.client("C1").set("x", 0)
    for follower in ("S2", "S3", "S4", "S5"):
        cluster.set_link(follower, "S1", up=False)
    cluster.submit("SET x 1")
    return cluster


@recipe(
    "Partitions",
    "Flapping link",
    (
        "Only the link between S1 and S2 fails, repeatedly. Without pre-vote that deposes one "
        "leader after another (thesis 9.6)."
    ),
)
def flapping_link() -> Cluster:
    cluster = led_by_s1(config=Config(check_quorum=True))
    for change in range(20):  # the link goes down and comes up in turn, every 300 ms
        for source, target in (("S1", "S2"), ("S2", "S1")):
            cluster.act(SetLink(cluster.now_ms + 300 * change, source, target, up=change % 2 == 1))
    return cluster


@recipe(
    "Partitions",
    "Late entries",
    (
        "x = 1, which S1 sent in term 1, arrives only now. The others are in term 2, and x is 2: "
        "they refuse the old entry (§5.1)."
    ),
)
def late_entries() -> Cluster:
    cluster = led_by_s1()
    for client in ("C1", "C2"):
        cluster.client(client).set("x", 0)
    cluster.submit("SET x 1", client="C1")
    run_until_view(cluster, entries_in_flight)
    for message in entries_in_flight(cluster.view):
        cluster.delay_message(message.id, 600)
    cluster.isolate("S1")
    cluster.run_until(lambda cluster: cluster.leader not in ("S1", None))
    cluster.client("C2").set("x", 2)
    cluster.heal()
    return cluster


# ---- replication


@recipe(
    "Replication",
    "Slow follower",
    (
        "S5 needs 100 ms for each write to its disk. The others commit without it, "
        "and it catches up (§5.3)."
    ),
)
def slow_follower() -> Cluster:
    cluster = led_by_s1()
    cluster.client("C1").set("x", 0)
    cluster.set_disk("S5", sync_ms=100)
    for value in "12345":
        cluster.submit(f"SET x {value}")
    return cluster


@recipe(
    "Replication",
    "Figure 7",
    (
        "S1 is about to lead. It makes the logs of S2 to S7, the figure's six followers, match "
        "its own (§5.3)."
    ),
)
def figure_7() -> Cluster:
    cluster = Cluster(7, seed=42, logs=FIGURE_7)  # only S1 times out
    run_to_next_election(cluster)
    return cluster


@recipe(
    "Replication",
    "Figure 8",
    (
        "Three of five servers have the entry of term 2, but it was never committed: "
        "S5 is elected and replaces it (§5.4.2)."
    ),
)
def figure_8() -> Cluster:
    cluster = Cluster(5, RECIPE_SEED, logs=FIGURE_8_C)
    cluster.crash("S1")
    run_to_next_election(cluster)
    return cluster


@recipe(
    "Replication",
    "Snapshot for a follower",
    "S3 was down, and S1 has compacted the entries that it needs. S1 sends it a snapshot (§7).",
)
def snapshot_for_a_follower() -> Cluster:
    cluster = led_by_s1(3, replace(PRODUCTION, snapshot_every=5, snapshot_chunk_bytes=64))
    cluster.crash("S3")
    for number in range(8):
        cluster.client("C1").set(f"x{number}", 1)
    cluster.restart("S3")
    return cluster


# ---- clients


@recipe(
    "Clients",
    "Lost answer",
    (
        "The answer to “APPEND x b” was lost, so C1 sends it again. The servers recognise it, "
        "and apply it once (§8)."
    ),
)
def lost_answer() -> Cluster:
    cluster = led_by_s1(3, replace(PRODUCTION, client_retry_ms=100))
    cluster.client("C1").append("x", "a")
    cluster.submit("APPEND x b")
    lose_answer(cluster)
    return cluster


@recipe(
    "Clients",
    "Stale lease read",
    (
        "S1's clock is too slow, so it trusts its lease for too long. It answers x = 1, "
        "although x = 2 is committed (thesis 6.4.1)."
    ),
)
def stale_lease_read() -> Cluster:
    cluster = led_by_s1(3, replace(PRODUCTION, reads=ReadMode.LEASE))
    for client in ("C1", "C2"):
        cluster.client(client).set("x", 1)
    cluster.set_clock_rate("S1", 0.1)
    cluster.partition(["S1", "C1"], ["S2", "S3", "C2"])
    cluster.client("C2").set("x", 2)
    cluster.submit("GET x", client="C1")
    return cluster


# ---- membership


@recipe(
    "Membership",
    "Partition in a joint change",
    (
        "The voters change from S1–S3 to S3–S5, which needs a majority of both. "
        "S4 and S5 are cut off: nothing commits until you heal (§6)."
    ),
)
def partition_in_a_joint_change() -> Cluster:
    cluster = led_by_s1(3)
    for name in ("S4", "S5"):
        cluster.create_server(name)
    cluster.change_membership(["S3", "S4", "S5"])
    run_until_view(cluster, lambda view: view.configuration.is_joint)
    cluster.partition(["S1", "S2", "S3"], ["S4", "S5"])
    return cluster


# ---- disks


@recipe(
    "Disks",
    "Full disk",
    (
        "S1's disk is full. S1 can't store x = 2, so it halts. C1 tries again, "
        "and the next leader commits it (Figure 2)."
    ),
)
def full_disk() -> Cluster:
    cluster = led_by_s1(3)
    cluster.client("C1").set("x", 1)
    cluster.set_disk("S1", capacity_bytes=0)
    cluster.submit("SET x 2")
    return cluster


@recipe(
    "Disks",
    "Power failure",
    (
        "All servers lost power while S1 was writing x = 2. They still have x = 1, "
        "which was committed (Figure 2)."
    ),
)
def power_failure() -> Cluster:
    cluster = led_by_s1(3)
    cluster.client("C1").set("x", 1)
    cluster.submit("SET x 2")
    run_until_view(
        cluster, lambda view: view.servers["S1"].log.last_index > view.servers["S1"].synced_index
    )
    for name in cluster.server_ids:
        cluster.crash(name)
    for name in cluster.server_ids:
        cluster.restart(name)
    run_to_next_election(cluster)
    return cluster


@recipe(
    "Disks",
    "Disk that loses writes",
    (
        "S2 and S3 lost x = 1 in a power failure, though their disks had reported it as written. "
        "They elect a leader without it (Figure 2)."
    ),
)
def disk_that_loses_writes() -> Cluster:
    cluster = led_by_s1(3)
    for name in ("S2", "S3"):
        cluster.set_disk(name, loses_writes=True)
    cluster.client("C1").set("x", 1)
    for name in cluster.server_ids:
        cluster.crash(name)
    for name in ("S2", "S3"):
        cluster.restart(name)
    run_to_next_election(cluster)
    return cluster
