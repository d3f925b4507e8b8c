"""Challenges: situations with a goal to reach in a few actions, judged from the trace.

For example, this plays a challenge's model solution and gets its points:

    challenge = CHALLENGES["Three split votes"]
    cluster = challenge.start(seed=1)
    challenge.solution(cluster)
    verify(cluster, challenge.name).points
"""

from raftcore.course.challenges.attempt import Judgement
from raftcore.course.challenges.catalogue import CHALLENGES, find_challenge
from raftcore.course.challenges.challenge import ChallengeSpec, GoalMissed
from raftcore.course.challenges.verify import verify

__all__ = [
    "CHALLENGES",
    "ChallengeSpec",
    "GoalMissed",
    "Judgement",
    "find_challenge",
    "verify",
]
