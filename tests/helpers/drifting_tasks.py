"""A teacher's tasks whose code makes another situation than it did in release 2.0.0.

That release wrote the files in tests/course/written_by_2.0.0 with `write_files`. Never do so again.
"""

from pathlib import Path

from msgspec.structs import replace

from raftcore import FIGURE_2, Cluster, Config
from raftcore.course import QUESTIONS, ChallengeSpec, Number, question
from raftcore.course.predictions.prediction import Prediction
from raftcore.course.predictions.saved_answers import save_answer
from raftcore.course.student_seed import student_seed

STUDENTS = "ada", "bo", "cy"


def conflicting_logs(seed):
    logs = {"S1": "1 3 3 3 3 3", "S2": "1 3 3 3 3 3", "S3": "1 2 2 2 2 2"}
    cluster = Cluster(logs=logs, config=FIGURE_2, seed=seed)
    cluster.time_out("S1")
    cluster.run_until_elected()
    return cluster


def flapping_link(seed):
    cluster = Cluster(5, seed, Config(pre_vote=True))
    leader = cluster.run_until_converged()
    cluster.cut(leader, cluster.followers[0])
    cluster.run_for(700)
    cluster.heal()
    cluster.run_for(700)
    return cluster


def crashed_followers(seed):
    cluster = Cluster(5, seed)
    cluster.set_timers({"S1": 10, "S2": 20})
    cluster.set_link("S1", "S2", delay_ms=100)
    cluster.run_until_elected()
    cluster.pause(cluster.followers[0])
    cluster.run_for(10)
    return cluster


def whole_heartbeats(seed):
    cluster = Cluster(3, seed, heartbeat_ms=10 / 3)
    cluster.run_until(lambda: cluster.view.leaders)
    cluster.run_for(100)
    return cluster


def deposed_leader(seed):
    """Today no election follows, so this raises."""
    cluster = Cluster(3, seed, pre_vote=True)
    cluster.cut(cluster.run_until_converged(), cluster.followers[0])
    cluster.run_until_elected(limit_ms=1_000)
    return cluster


def copied_config(seed):
    cluster = Cluster(3, seed, replace(Config(pre_vote=True), sync_ms=2.0))
    cluster.run_until_converged()
    return cluster


STARTS = (
    conflicting_logs,
    flapping_link,
    crashed_followers,
    whole_heartbeats,
    copied_config,
    deposed_leader,
)


def count_events(run):
    """Any guess is wrong."""
    run.run_for(100)
    return Number(right=len(run.trace), unit="events", reason="They were counted. §5")


def own_questions():
    """The questions by their text. They are left out of QUESTIONS."""
    texts = [f"How many events follow {start.__name__}?" for start in STARTS]
    for text, start in zip(texts, STARTS, strict=True):
        question(text, lab=3, start=start)(count_events)
    return {text: QUESTIONS.pop(text) for text in texts}


CHALLENGES = [
    ChallengeSpec(
        name=start.__name__,
        start=start,
        goal="Crash S3.",
        solved=lambda view: not view.servers["S3"].alive,
    )
    for start in STARTS
]


def write_files(folder: Path) -> None:
    questions = own_questions()
    QUESTIONS.update(questions)
    for student in STUDENTS:
        for text in questions:
            prediction = Prediction(text, student=student)
            prediction.commit(prediction.answer.right)
            save_answer(folder / f"{student}.json", prediction)
    for challenge in CHALLENGES:
        cluster = challenge.start(student_seed(STUDENTS[0], challenge.name))
        cluster.recording.save(folder / f"{challenge.name}_unsolved.parquet")
        cluster.crash("S3")
        cluster.run_for(10)
        cluster.recording.save(folder / f"{challenge.name}.parquet")
