"""Challenges about what clients see (§8, thesis ch. 6).

A judge is a generator. It yields the status in words, receives each event with the cluster's view
after its step, and returns a sentence once the goal is reached. The `solve_` functions are the
model solutions, and `par` is the number of actions that they need.
"""

from msgspec.structs import replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock, run_until_view
from raftcore.course.challenges.challenge import ChallengeSpec, Judge, in_ring_order
from raftcore.staging import cluster_with_leader, lose_answer
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    DropMessage,
    DuplicateMessage,
    Heal,
    Isolate,
    Partition,
    SetClockRate,
    SetLink,
    Submit,
)
from raftcore.vocabulary.basic_types import ClientId, Index
from raftcore.vocabulary.commands import Append, Get, ReadMode, Set
from raftcore.vocabulary.config import PRODUCTION
from raftcore.vocabulary.events import Applied, Completed, Invoked

# ---- an old value

LEASES = replace(PRODUCTION, reads=ReadMode.LEASE, election_timeout_ms=(800.0, 850.0))
"""The narrow range leaves time for a write between the election of a new leader and the end of the
old one's lease.
"""


def judge_old_value(start: ClusterView) -> Judge:
    """Solved when a read misses a write that had completed before the read began."""
    latest_write: Index = 0
    # For each client, the latest write that had completed when its read began.
    write_before_read: dict[ClientId, Index] = {}
    while True:
        event, _ = yield "No read under a lease has returned an old value"
        if isinstance(event, Invoked) and isinstance(event.command, Get):
            write_before_read[event.client] = latest_write
        if isinstance(event, Completed) and event.ok:
            # A read's index says how much of the log its answer reflects.
            is_outdated = event.index < write_before_read.get(event.client, 0)
            if not isinstance(event.command, Get):
                latest_write = max(latest_write, event.index)
            elif event.command.mode is not ReadMode.STALE and is_outdated:
                return (
                    f"{event.client} read {event.command.key} = {event.value}, although a later "
                    "write had already completed"
                )


@owns_clock
def solve_old_value(cluster: Cluster) -> None:
    leader, *_ = in_ring_order(cluster.view)
    cluster.set_clock_rate(leader, 0.5)
    cluster.isolate(leader)
    cluster.run_until(lambda cluster: cluster.leader not in (leader, None))
    cluster.submit("SET x 1", client="C2", through=cluster.view.leader)
    run_until_view(
        cluster,
        lambda view: any(
            completion.client == "C2" and completion.command == Set("x", "1")
            for completion in view.completed
        ),
    )
    cluster.submit("GET x", client="C1", through=leader)
    cluster.run_for(100)


# ---- one command twice in the log


def judge_repeated(start: ClusterView) -> Judge:
    while True:
        event, _ = yield "No server has noticed a duplicate yet"
        if isinstance(event, Applied) and event.repeated:
            return (
                f"Entry {event.index} repeats a command, and {event.server} has not "
                "applied it again"
            )


@owns_clock
def solve_repeated(cluster: Cluster) -> None:
    cluster.submit("SET x 1")
    lose_answer(cluster)
    cluster.run_for(1_000)


# ---- one command applied twice


def judge_applied_twice(start: ClusterView) -> Judge:
    index_by_command: dict[tuple[ClientId, int], Index] = {}
    while True:
        event, view = yield "No APPEND has been applied twice"
        if not isinstance(event, Applied):
            continue
        entry = view.servers[event.server].log[event.index]
        if isinstance(entry.command, Append):
            first_index = index_by_command.setdefault(
                (entry.client_id, entry.sequence_num), event.index
            )
            if first_index != event.index:
                return (
                    f"{event.server} appended {entry.command.value} to {entry.command.key} twice, "
                    f"for entries {first_index} and {event.index}"
                )


@owns_clock
def solve_applied_twice(cluster: Cluster) -> None:
    cluster.submit("APPEND x 1")
    request_number = next(
        number for number, send in cluster.view.messages.items() if send.source == "C1"
    )
    cluster.duplicate_message(request_number)
    cluster.run_for(500)


# ---- an unknown outcome


def judge_unknown(start: ClusterView) -> Judge:
    applied_commands: set[tuple[ClientId, int]] = set()
    while True:
        event, view = yield "No client has given up on a command that had taken effect"
        if isinstance(event, Applied):
            entry = view.servers[event.server].log[event.index]
            applied_commands.add((entry.client_id, entry.sequence_num))
        if (
            isinstance(event, Completed)
            and event.ok is None  # the client has given up
            and (event.client, event.sequence_num) in applied_commands
        ):
            return f"{event.client} has given up, although its command took effect"


@owns_clock
def solve_unknown(cluster: Cluster) -> None:
    cluster.submit("SET x 1")
    lose_answer(cluster)
    cluster.run_for(3_000)


CLIENTS = (
    ChallengeSpec(
        name="Old value",
        goal=(
            "These leaders answer reads under a lease. Let C2 change x. When it has its answer, "
            "make C1 read the old value."
        ),
        start=lambda seed: cluster_with_leader(seed, size=3, config=LEASES, clients=2),
        allowed=(SetClockRate, Submit, Partition, Isolate, SetLink, Heal),
        budget=7,
        par=4,
        judge=judge_old_value,
        hints=(
            (
                "A lease is safe as long as clocks run at the same speed. Slow down the clock of "
                "{leader}: click it, More …, Clock and ½×."
            ),
            (
                "Isolate {leader}. When the others have a new leader, pause, and let C2 set x to "
                "1 via the new leader. Then continue."
            ),
            (
                "As soon as C2 has its answer, pause again, and let C1 get x via {leader}, "
                "which still trusts its lease."
            ),
        ),
        solution=solve_old_value,
        section="thesis 6.4.1",
        teaches="Leases make reads faster, but rely on clocks. ReadIndex does not.",
    ),
    ChallengeSpec(
        name="Sent twice, applied once",
        goal=(
            "Get one of C1's commands into the log twice. The state machine must notice the "
            "duplicate."
        ),
        start=lambda seed: cluster_with_leader(seed, size=3, clients=1, config=PRODUCTION),
        allowed=(Submit, DropMessage, DuplicateMessage, SetLink, Heal),
        budget=4,
        par=2,
        judge=judge_repeated,
        hints=(
            "A client that gets no answer sends its command again.",
            "Pause, let C1 send a command, and click › until the answer is on its way.",
            "Click the answer, then Drop. Click Play, and wait until C1 tries again.",
        ),
        solution=solve_repeated,
        section="§8",
        teaches="Each command has a number, so that servers recognise it when it is sent again.",
    ),
    ChallengeSpec(
        name="Applied twice",
        goal=(
            "These servers keep no client sessions. Have C1 send “APPEND x 1” once, and get "
            "it applied twice."
        ),
        start=lambda seed: cluster_with_leader(
            seed,
            size=3,
            config=replace(PRODUCTION, client_sessions=False, client_retry_ms=100.0),
            clients=1,
        ),
        allowed=(Submit, DropMessage, DuplicateMessage, SetLink, Heal),
        budget=4,
        par=2,
        judge=judge_applied_twice,
        hints=(
            "Without sessions, a server can't tell a repeated command from a new one.",
            "Pause, and let C1 send: APPEND x 1.",
            "Click this message, then Duplicate. Or drop the answer, so that C1 sends it again.",
        ),
        solution=solve_applied_twice,
        section="§8",
        teaches="Without sessions, a command can take effect every time it arrives.",
    ),
    ChallengeSpec(
        name="Done, but nobody knows",
        goal=(
            "Make C1 give up on a command that has taken effect. Here clients ask once, and give "
            "up after a second."
        ),
        start=lambda seed: cluster_with_leader(
            seed,
            size=3,
            config=replace(PRODUCTION, client_retry_ms=2_000.0, client_limit_ms=1_000.0),
            clients=1,
        ),
        allowed=(Submit, SetLink, DropMessage, Partition, Isolate, Heal),
        budget=5,
        par=2,
        judge=judge_unknown,
        hints=(
            (
                "The command must reach {leader}, but no answer may reach C1. Cutting a link does "
                "not stop an answer that is already on its way."
            ),
            "Pause, let C1 send a command, and click › until the answer is on its way.",
            "Click the answer, then Drop. Click Play, and let a second pass.",
        ),
        solution=solve_unknown,
        section="§8",
        teaches=(
            "A timeout says nothing about the outcome: the command may or may not have taken "
            "effect."
        ),
    ),
)
