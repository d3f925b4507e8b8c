"""The command `python -m raftcore score`: how many predictions and challenges the students of a
class got right.

A student's name decides the situations. Files name the student, so answers to the questions of
somebody else are noticed.
"""

import argparse
import sys
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec
from msgspec import Struct

from raftcore._support.hidden_files import is_hidden
from raftcore._support.spreadsheet import write_csv
from raftcore.course.challenges import CHALLENGES, verify
from raftcore.course.predictions.saved_answers import (
    FORMAT,
    JudgedAnswer,
    SavedAnswer,
    judge_answers,
    load_answers,
)
from raftcore.vocabulary.errors import UNREADABLE, FileError, RaftLabError
from raftcore.vocabulary.student_seed import student_seed

if TYPE_CHECKING:
    from raftcore.recording import Recording


class StudentScore(Struct):
    """What one student has reached.

    submission: the folder or file. problems: what does not count, and why.

    answers: whether the answer to each question is right. points: for each challenge.
    """

    submission: str
    student: str
    answers: dict[str, bool]
    points: dict[str, int]
    problems: str


def add_commands(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Describe the command."""
    command = commands.add_parser("score", help="score the predictions and challenges of a class")
    command.set_defaults(run=write_scores)
    command.add_argument(
        "submissions",
        type=Path,
        help="a folder with a folder for each student, or with their files predictions.json",
    )
    command.add_argument(
        "--output",
        type=Path,
        default=Path("scores.csv"),
        metavar="FILE",
        help="the table to write (scores.csv)",
    )


def write_scores(wanted: argparse.Namespace) -> int:
    """Write the table, and return the exit code: 0, or 2 where there is nothing to score."""
    scores = score_class(wanted.submissions) if wanted.submissions.is_dir() else []
    if not scores:
        sys.stderr.write(
            f"{wanted.submissions} is no folder with a folder or a file predictions.json "
            "for each student\n"
        )
        return 2
    others = [entry.name for entry in _entries(wanted.submissions) if not _is_submitted(entry)]
    if others:
        sys.stderr.write(
            f"Not scored, since they are neither folders nor JSON files: {', '.join(others)}\n"
        )
    write_csv(wanted.output, _rows(scores))
    sys.stdout.write(f"Scored {len(scores)} students. Table: {wanted.output}\n")
    return 0


def _rows(scores: list[StudentScore]) -> Iterator[list[str | int]]:
    """The table: a row for each student, with a column for each question and each challenge."""
    tasks = dict.fromkeys(task for it in scores for task in (*it.answers, *it.points))
    yield ["submission", "student", "right answers", "challenge points", "problems", *tasks]
    for it in scores:
        results = it.answers | it.points
        yield [
            it.submission,
            it.student,
            sum(it.answers.values()),
            sum(it.points.values()),
            it.problems,
            *(int(results[task]) if task in results else "" for task in tasks),
        ]


def _entries(folder: Path) -> list[Path]:
    return [entry for entry in sorted(folder.iterdir()) if not is_hidden(Path(entry.name))]


def _is_submitted(entry: Path) -> bool:
    return entry.is_dir() or entry.suffix == ".json"


def score_class(folder: Path) -> list[StudentScore]:
    """The scores of all submissions in a folder, one for each name in them."""
    scores = [
        found
        for entry in filter(_is_submitted, _entries(folder))
        for found in _score_submission(entry)
    ]
    names = Counter(student_seed(it.student, "") for it in scores)
    for it in scores:
        if names[student_seed(it.student, "")] > 1:
            it.problems = "; ".join(
                filter(None, [it.problems, "another submission has the same name"])
            )
    return scores


def _score_submission(entry: Path) -> list[StudentScore]:
    # imports pandas, which the list of commands does not need
    from raftcore.recording import Recording  # noqa: PLC0415

    given, runs, problems = list[SavedAnswer](), list[tuple[str, Recording]](), list[str]()
    for file in sorted(entry.rglob("*")) if entry.is_dir() else [entry]:
        if is_hidden(file.relative_to(entry)):
            continue
        # a link could lead to a file of somebody else, or to a device without end
        if file.is_symlink() or not file.is_file():
            continue
        try:
            if file.suffix == ".json":
                given += load_answers(file)
            elif file.suffix == ".parquet":
                runs.append((_challenge_of(file), Recording.load(file)))
        except (RaftLabError, OSError) as error:
            if file == entry or not _is_other_work(file):
                problems.append(str(error))
    answers = judge_answers(given)
    submission = entry.name if entry.is_dir() else entry.stem
    names = dict.fromkeys(answer.student for answer in answers if answer.student)
    if answers and not names:
        problems.append("no answer counts, since none has a student's name: predict(…, student=…)")
    return [
        _score_student(submission, name, answers, runs, problems) for name in names or [submission]
    ]


def _is_other_work(file: Path) -> bool:
    """Whether this is an intact JSON file, but not one of answers."""
    try:
        content = msgspec.json.decode(file.read_bytes()) if file.suffix == ".json" else None
    except (*UNREADABLE, OSError):
        return False
    return content is not None and not (
        isinstance(content, dict) and content.get("format") == FORMAT
    )


def _challenge_of(file: Path) -> str:
    """The challenge whose name is in that of the file, as in "Two_leaders (1).parquet" after a
    download. Raises FileError.
    """
    found = [challenge for challenge in CHALLENGES if _letters(challenge) in _letters(file.stem)]
    if not found:
        raise FileError(f"{file.name} is not named after a challenge")
    return max(found, key=len)  # "Two leaders in one term" is another one than "Two leaders"


def _letters(text: str) -> str:
    return "".join(filter(str.isalnum, text.casefold()))


def _score_student(
    submission: str,
    name: str,
    answers: Iterable[JudgedAnswer],
    runs: "list[tuple[str, Recording]]",
    problems: list[str],
) -> StudentScore:
    own = sorted(
        (answer for answer in answers if answer.student == name),
        key=lambda answer: answer.is_right,
        reverse=True,
    )
    attempts = [
        (challenge, verify(run, challenge, student_seed(name, challenge)))
        for challenge, run in runs
    ]
    # of several runs of a challenge, the best one counts
    solutions = dict(sorted(attempts, key=lambda attempt: attempt[1].points))
    problems = [
        *problems,
        *(f"{answer.question} {answer.problem}" for answer in own if answer.problem),
        *(
            f"{challenge}: {judged.text}"
            for challenge, judged in solutions.items()
            if not judged.solved
        ),
    ]
    return StudentScore(
        submission,
        name,
        # of several answers to a question, a wrong one counts
        answers={answer.question: answer.is_right for answer in own},
        points={challenge: judged.points for challenge, judged in solutions.items()},
        problems="; ".join(problems),
    )
