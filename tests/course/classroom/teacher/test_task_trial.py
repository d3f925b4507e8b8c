"""`raft-lab handout` finds the mistakes in a teacher's own tasks."""

import sys
from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest
from helpers.classes import write_files
from helpers.paths import ROOT

from raftcore.cli.main import main
from raftcore.course import CHALLENGES, EXERCISES, QUESTIONS
from raftcore.course.classroom.teacher import task_trial
from raftcore.course.student_seed import student_seed

TASKS = (ROOT / "docs/teach/example/our_tasks.py").read_text(encoding="utf-8")
QUESTION = "How many servers will get the next command?"
CHALLENGE = "New leader"
KEYS = {QUESTION: "questions", CHALLENGE: "challenges", "10": "exercises"}


@pytest.fixture(autouse=True)
def _forget_tasks() -> Iterator[None]:
    with patch.dict(QUESTIONS), patch.dict(CHALLENGES), patch.dict(EXERCISES):
        yield
    sys.modules.pop("ours", None)


def hand_out(task: str, source: str) -> int:
    course = (
        'seed = 5821\nmodules = ["ours.py"]\nstudents = [{id = "ada"}, {id = "bob"}]\n'
        f'[[assignments]]\nname = "a"\n{KEYS[task]} = ["{task}"]'
    )
    write_files(Path(), {"course.toml": course, "ours.py": source})
    return main(["handout", "course.toml"])


@pytest.mark.parametrize(
    "mistake", ["1 / 0", "next(iter([]))", "cluster_with_leader(1).crash('X')"]
)
@pytest.mark.parametrize(
    "task, line",
    [
        (QUESTION, "    return cluster\n"),
        (QUESTION, "    run.run_for(500)\n"),
        (CHALLENGE, '    _event, view = yield "The first'),
        (CHALLENGE, '    return f"{view.leader} leads"'),
        (CHALLENGE, "    cluster.run_for(1_000)\n"),
        ("10", "    return call.me.now_ms"),
    ],
)
def test_an_error_names_the_task_and_the_line(task: str, line: str, mistake: str, capsys) -> None:
    before, _, after = TASKS.partition(line)
    assert hand_out(task, f"{before}    {mistake}\n{line}{after}") == 2
    message = capsys.readouterr().err
    assert task in message
    assert f"line {len(before.splitlines()) + 1} of " in message
    assert not Path("handout").exists()


@pytest.mark.parametrize(
    "task, right, wrong, cause",
    [
        (QUESTION, "    return Number(", "    Number(", "None"),
        (QUESTION, "= cluster_with_leader(seed)", "= cluster_with_leader(next(COUNT))", "repeat"),
        (CHALLENGE, "start=cluster_with_leader", "start=lambda _: cluster_with_leader(1)", "seed"),
        (CHALLENGE, 'name="New leader"', 'name="Other"', "'Other'"),
        (CHALLENGE, "    cluster.crash(cluster.leader)\n", "", "solution"),
        (CHALLENGE, "in (start.leader, None)", "is None", "without any action"),
        ("10", "no majority has answered {me.id}", "{me.nickname}", "nickname"),
    ],
)
def test_a_task_that_cannot_work_is_refused(task, right, wrong, cause, capsys) -> None:
    assert hand_out(task, f"COUNT = iter(range(99))\n{TASKS.replace(right, wrong)}") == 2
    message = capsys.readouterr().err
    assert task in message
    assert cause in message


def test_a_mistake_for_a_single_id_is_found(capsys) -> None:
    mistake = f"    assert seed != {student_seed('bob', QUESTION)}\n    return cluster\n"
    assert hand_out(QUESTION, TASKS.replace("    return cluster\n", mistake)) == 2
    assert "'bob'" in capsys.readouterr().err


def test_a_solution_that_fails_for_only_some_ids_is_reported(capsys) -> None:
    crash = "cluster.crash(cluster.leader)"
    unlucky = f"if cluster.scenario.seed != {student_seed('bob', CHALLENGE)}: {crash}"
    assert hand_out(CHALLENGE, TASKS.replace(crash, unlucky)) == 0
    output = capsys.readouterr().out
    assert "bob" in output
    assert "ada" not in output


def test_the_teacher_is_told_if_not_all_ids_were_tried(monkeypatch, capsys) -> None:
    monkeypatch.setattr(task_trial, "TASK_LIMIT_S", -1)
    assert hand_out(QUESTION, TASKS) == 0
    assert "1 of 2" in capsys.readouterr().out
