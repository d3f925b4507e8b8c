"""Courses, submissions and results of small classes."""

import csv
from pathlib import Path

from raftcore.course import CHALLENGES
from raftcore.course.predictions import Prediction
from raftcore.course.predictions.saved_answers import FILE_NAME, save_answer
from raftcore.course.student_seed import student_seed

QUESTION = "Can the old leader still commit its newest entry?"


def write_files(folder: Path, texts: dict[str, str]) -> None:
    for name, text in texts.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def answer(folder: Path, student: str, question: str = QUESTION, *, right: bool = True) -> Path:
    """Save this student's answer in the folder, and return the file."""
    asked = Prediction(question, student=student)
    wrong = (option for option in asked.options if option != asked.answer.right)
    asked.commit(asked.answer.right if right else next(wrong))
    folder.mkdir(parents=True, exist_ok=True)
    save_answer(folder / FILE_NAME, asked)
    return folder / FILE_NAME


def solve(folder: Path, student: str, challenge: str) -> Path:
    """Save this student's solution in the folder, and return the file."""
    cluster = CHALLENGES[challenge].start(student_seed(student, challenge))
    CHALLENGES[challenge].solution(cluster)
    folder.mkdir(parents=True, exist_ok=True)
    cluster.recording.save(folder / f"{challenge}.parquet")
    return folder / f"{challenge}.parquet"


def read_table(path: Path) -> dict[str, dict[str, str]]:
    """The rows by student."""
    with path.open(encoding="utf-8-sig", newline="") as file:
        return {row["student"]: row for row in csv.DictReader(file)}
