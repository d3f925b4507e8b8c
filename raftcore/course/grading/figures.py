"""Plays the paper's figures with a solution on every server.

They must end as they do with Raft's own rules.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from raftcore.cluster.cluster import Cluster
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.solution import Solution
from raftcore.trace.view import ServerView
from raftcore.user_code.rulebook import CORRECT, Rulebook
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.errors import ControlError, RuleError
from raftcore.vocabulary.initial_logs import FIGURE_7, FIGURE_8_B


class Play(Struct, frozen=True):
    """A figure of the paper as a test: its logs, its initial term, and the actions that follow."""

    name: str
    section: str
    logs: Mapping[ServerId, str]
    term: int
    act: Callable[[Cluster], object]


def time_out(cluster: Cluster, name: ServerId) -> None:
    """End a server's election timeout, unless a wrong rule has made it a leader."""
    with suppress(ControlError):
        cluster.time_out(name)


def repair_logs(cluster: Cluster) -> None:
    """S1 is elected, and the logs of all others become equal to its own."""
    time_out(cluster, "S1")
    cluster.run_for(100)
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(1_000)


def overwrite_old_entry(cluster: Cluster) -> None:
    """S1 copies its entry of term 2 to S3, which then loses the connection before an entry of term
    4 arrives. S5 replaces the old one.
    """
    cluster.partition({"S1", "S2", "S3"}, {"S4", "S5"})
    time_out(cluster, "S1")
    cluster.run_for(70)
    cluster.crash("S3")
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(50)
    cluster.restart("S3")
    for _ in range(2):  # S5 has not heard of term 4
        time_out(cluster, "S5")
        cluster.run_for(100)


def split_votes(cluster: Cluster) -> None:
    """Two servers start an election together, and a third one some time later."""
    time_out(cluster, "S1")
    time_out(cluster, "S2")
    cluster.run_for(100)
    time_out(cluster, "S3")
    cluster.run_for(500)


PLAYS = (
    Play("Two elections at once", "§5.2", {"S4": ""}, 0, split_votes),
    Play("Figure 7", "§5.3", FIGURE_7, 7, repair_logs),
    Play("Figure 8", "§5.4.2", FIGURE_8_B, 3, overwrite_old_entry),
)


def first_wrong_play(exercise: Exercise, solution: Solution) -> str:
    """Describe the first figure that ends differently than with correct Raft, or return ""."""
    for play in PLAYS:
        try:
            wrong = _end(play, exercise.config, solution.rules)
        except RuleError as error:
            return f"{play.name} ({play.section}): {solution.own_words(error)}."
        right = _end(play, exercise.config, CORRECT)
        for server, state in right.items():
            if wrong[server] != state:
                return (
                    f"{play.name} ({play.section}) ends with {server} as {wrong[server]}. With "
                    f"correct rules it ends as {state}."
                )
    return ""


def _end(play: Play, config: Config, rules: Rulebook) -> dict[ServerId, str]:
    manual = replace(
        config,
        election_timeout_ms=(10_000.0, 20_000.0),
        delay_ms=(10.0, 10.0),
        max_entries_per_message=1,
        snapshot_every=0,
    )
    cluster = Cluster(
        max(5, len(play.logs)),
        config=manual,
        rules=rules,
        checks=False,
        logs=play.logs,
        term=play.term,
    )
    play.act(cluster)
    return {name: _state(server) for name, server in cluster.view.servers.items()}


def _state(server: ServerView) -> str:
    role = server.role or "crashed server"
    log = (
        f"the log {' '.join(str(entry.term) for entry in server.log)}"
        if len(server.log)
        else "an empty log"
    )
    return f"{role} of term {server.current_term} with {log} and commitIndex {server.commit_index}"
