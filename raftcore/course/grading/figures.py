"""Plays the paper's figures with a solution on every server.

The solution is a student's function for one rule. Each figure must leave the servers in the same
states as it does with Raft's own rules.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from raftcore.cluster.api.cluster import Cluster
from raftcore.course.grading.exercise import Exercise
from raftcore.course.grading.solution import Solution
from raftcore.errors import ControlError, RuleError
from raftcore.trace.view import ServerView
from raftcore.user_code.rulebook import CORRECT, Rulebook
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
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
    """Play Figure 8, in which S5 replaces an entry of term 2 that a majority has.

    S1 copies that entry to S3, which loses the connection before an entry of term 4 arrives.
    """
    cluster.partition({"S1", "S2", "S3"}, {"S4", "S5"})
    time_out(cluster, "S1")
    cluster.run_for(70)
    cluster.crash("S3")
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.run_for(50)
    cluster.restart("S3")
    for _ in range(2):  # S5 has not heard of term 4, so its first election, in that term, fails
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
            actual_states = _final_states(play, exercise.config, solution.rules)
        except RuleError as error:
            return f"{play.name} ({play.section}): {solution.own_words(error)}."
        expected_states = _final_states(play, exercise.config, CORRECT)
        for server, expected_state in expected_states.items():
            if actual_states[server] != expected_state:
                return (
                    f"{play.name} ({play.section}) ends with {server} as {actual_states[server]}. "
                    f"With correct rules it ends as {expected_state}."
                )
    return ""


def _final_states(play: Play, config: Config, rules: Rulebook) -> dict[ServerId, str]:
    """Play a figure, and describe how each server ends up."""
    # The timeouts are so long that only the play starts elections.
    manual_config = replace(
        config,
        election_timeout_ms=(10_000.0, 20_000.0),
        delay_ms=(10.0, 10.0),
        max_entries_per_message=1,
        snapshot_every=0,
    )
    cluster = Cluster(
        max(5, len(play.logs)),
        config=manual_config,
        rules=rules,
        checks=False,
        logs=play.logs,
        term=play.term,
    )
    play.act(cluster)
    return {name: _describe_server(server) for name, server in cluster.view.servers.items()}


def _describe_server(server: ServerView) -> str:
    role = server.role or "crashed server"
    terms = " ".join(str(entry.term) for entry in server.log)
    log = f"the log {terms}" if terms else "an empty log"
    return f"{role} of term {server.current_term} with {log} and commitIndex {server.commit_index}"
