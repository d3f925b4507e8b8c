"""A teacher's question and challenge on FIGURE_2, whose runs depend on how a leader goes back.

Earlier releases saved work for them, so they must stay as they are.
"""

from raftcore import FIGURE_2, Cluster
from raftcore.course import Answer, Number
from raftcore.course.challenges import ChallengeSpec
from raftcore.course.predictions.question import Question

LOGS = {"S1": "1 2 2 2 2 2", "S2": "1 3 3 3 3 3", "S3": "1 3 3 3 3 3"}


def before_repair(seed: int) -> Cluster:
    cluster = Cluster(seed=seed, config=FIGURE_2.replace(heartbeat_ms=100), logs=LOGS)
    cluster.time_out("S2")
    return cluster


def after_repair(seed: int) -> Cluster:
    cluster = before_repair(seed)
    cluster.run_until_converged()
    return cluster


def refusals(run: Cluster) -> Answer:
    run.run_until_converged()
    count = len(run.recording.messages.query("answer == 'refused'"))
    return Number(right=count, unit="refusals", why={}, reason="S1 has other entries. §5.3")


REFUSALS = Question("How often will S1 refuse?", 2, "", before_repair, refusals, False)
NO_LEADER = ChallengeSpec(
    start=after_repair, goal="Have no leader.", solved=lambda view: not view.leaders
)
