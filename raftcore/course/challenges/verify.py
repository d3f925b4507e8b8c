"""Checks whether a run solves a challenge, by replaying its scenario.

The events in a saved run are only compared with the replay, so editing them earns nothing.
"""

from msgspec.structs import replace

from raftcore.arguments.public import public_function
from raftcore.arguments.server_names import EVERY_SERVER
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.forks import replay_to
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.cluster_checks import CheckLevel
from raftcore.course.challenges.attempt import (
    Attempt,
    Judgement,
    cluster_at_start,
    refuse,
    why_other_start,
)
from raftcore.course.challenges.catalogue import find_challenge
from raftcore.course.challenges.challenge import LIMIT_MS, ChallengeSpec, Start
from raftcore.errors import RaftLabError
from raftcore.formats.scenario import Scenario
from raftcore.trace.identity import run_digest
from raftcore.trace.run import Run, require_run

SLICE_MS = 100.0
"""Simulated time between checks of whether the challenge is solved."""


@public_function
def verify(run: Run, challenge: str | ChallengeSpec, seed: int | None = None) -> Judgement:
    """Replay a run, and judge whether it solves a challenge.

    Args:
        run: A cluster or a recording.
        challenge: A name in CHALLENGES, or your own challenge.
        seed: The seed that the run must have, such as a student's own. None accepts any.

    Returns:
        A judgement with `solved`, `points`, and a `text` that explains them. As a condition, it is
        true if the challenge is solved.

    Raises:
        ConfigError: The challenge is unknown, or `run` is not a run.
    """
    require_run(run)
    spec = find_challenge(challenge)
    scenario = run.scenario
    if seed is not None and scenario.seed != seed:
        return Judgement(
            (
                f"This run has seed {scenario.seed}, but the challenge had to be solved with seed "
                f"{seed}."
            ),
            over=True,
        )
    start_cluster = cluster_at_start(spec, scenario)
    start = Start(spec, start_cluster)
    if why := why_other_start(start, scenario):
        return Judgement(why, over=True, differs=True)
    end_ms, forbidden_position = _end_of_replay(run, start)
    try:
        replay = _begin_replay(
            scenario.until(end_ms, forbidden_position), start_cluster, checks=False
        )
        attempt = Attempt(start, replay)
        judgement = _judge(attempt, replay, end_ms)
    except RaftLabError as error:
        return Judgement(f"This run can't be repeated: {error}", over=True, differs=True)
    if attempt.error is not None:  # a teacher's mistake must not cost a student's points
        raise attempt.error
    if _digest_before(run, replay.now_ms) != _digest_before(replay, replay.now_ms):
        judgement = replace(judgement, differs=True)
    if judgement.solved or judgement.over or forbidden_position is None:
        return judgement
    return refuse(scenario.actions[forbidden_position], judgement)


def continued_run(run: Run, challenge: ChallengeSpec) -> Cluster:
    """A cluster that has repeated the part of an attempt that can count. Raises RaftLabError."""
    start_cluster = cluster_at_start(challenge, run.scenario)
    end_ms, forbidden_position = _end_of_replay(run, Start(challenge, start_cluster))
    scenario = run.scenario.until(end_ms, forbidden_position)
    cluster = _begin_replay(scenario, start_cluster, checks=start_cluster.checks)
    replay_to(cluster, end_ms)
    return cluster


def _end_of_replay(run: Run, start: Start) -> tuple[float, int | None]:
    """The time at which a replay stops, and the position of the first forbidden action, if any.

    It stops before a forbidden action. That action ends the attempt anyway, and it may need custom
    rules that are not in the file.
    """
    scenario = run.scenario
    position = _first_forbidden_position(start.challenge, scenario, len(start.scenario.actions))
    end_ms = run.now_ms if position is None else scenario.actions[position].at_ms
    return min(end_ms, start.at_ms + LIMIT_MS), position


def _begin_replay(scenario: Scenario, start_cluster: Cluster, checks: CheckLevel) -> Cluster:
    # A scenario has only the names of functions, so take them from the challenge's own cluster.
    rulebook = simulation_of(start_cluster).world.rules
    # The rulebook's key for the commands of all servers is None, but Cluster expects EVERY_SERVER.
    commands = {server or EVERY_SERVER: verbs for server, verbs in rulebook.commands.items()}
    return Cluster.from_scenario(
        scenario,
        checks=checks,
        commands=commands,
        invariants=rulebook.invariants,
        workload=rulebook.programs or None,
    )


def _digest_before(run: Run, end_ms: float) -> str:
    """The digest of the events before `end_ms`. A run may have only some of those at `end_ms`."""
    return run_digest(run.trace[: run.trace.position_before(end_ms)])


def _first_forbidden_position(spec: ChallengeSpec, scenario: Scenario, start: int) -> int | None:
    """The position of the first action from `start` on that the challenge does not allow."""
    for position in range(start, len(scenario.actions)):
        if not spec.allows(scenario.actions[position]):
            return position
    return None


def _judge(attempt: Attempt, cluster: Cluster, end_ms: float) -> Judgement:
    """Replay until the attempt is decided or `end_ms` is reached, and return the judgement."""
    while True:
        cluster.run_to(min(cluster.now_ms + SLICE_MS, end_ms))
        judgement = attempt.judgement_at(len(cluster.trace))
        if judgement.solved or judgement.over or cluster.now_ms >= end_ms:
            return judgement
