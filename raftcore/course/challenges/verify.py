"""Checks whether a run solves a challenge, by repeating it from its scenario.

The events in a file are therefore ignored.
"""

from raftcore.cluster.cluster import Cluster, simulation_of
from raftcore.course.challenges.attempt import Attempt, Judgement, refuse, why_other_start
from raftcore.course.challenges.catalogue import find_challenge
from raftcore.course.challenges.challenge import LIMIT_MS, ChallengeSpec, Start
from raftcore.trace.run import Run, require_run
from raftcore.user_code.application import EVERY_SERVER
from raftcore.vocabulary.errors import RaftLabError
from raftcore.vocabulary.public import public_function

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
    started = spec.start(scenario.seed)
    start = Start(spec, started)
    if why := why_other_start(start, scenario):
        return Judgement(why, over=True)
    # An action that is not allowed ends the attempt, and it may not be possible to repeat: custom
    # rules are not in the file.
    first = len(start.scenario.actions)
    place = next(
        (
            place
            for place, action in enumerate(scenario.actions[first:], first)
            if not isinstance(action, spec.allowed)
        ),
        None,
    )
    end_ms = min(
        run.now_ms if place is None else scenario.actions[place].at_ms, start.at_ms + LIMIT_MS
    )
    rulebook = simulation_of(started).world.rules  # a scenario has only the names of the functions
    commands = {server or EVERY_SERVER: verbs for server, verbs in rulebook.commands.items()}
    try:
        replayed = Cluster.from_scenario(
            scenario.until(end_ms, place),
            checks=False,
            commands=commands,
            invariants=rulebook.invariants,
            workload=rulebook.programs or None,
        )
        attempt = Attempt(start, replayed)
        judged = _judge(attempt, replayed, end_ms)
    except RaftLabError as error:
        return Judgement(f"This run can't be repeated: {error}", over=True)
    if attempt.error is not None:  # a teacher's mistake must not cost a student's points
        raise attempt.error
    return (
        judged
        if judged.solved or judged.over or place is None
        else refuse(scenario.actions[place], judged)
    )


def _judge(attempt: Attempt, cluster: Cluster, end_ms: float) -> Judgement:
    while True:
        cluster.run_to(min(cluster.now_ms + SLICE_MS, end_ms))
        judged = attempt.judgement_at(len(cluster.trace))
        if judged.solved or judged.over or cluster.now_ms >= end_ms:
            return judged
