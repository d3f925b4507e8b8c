"""The tasks in the documents have the right keys, and use the names that cells use."""

import re
from pathlib import Path

import pytest
from helpers.mentions import Mentions
from helpers.paths import ROOT
from helpers.rule_changes import CHANGES
from helpers.votes import RIGHT

from raftcore import ConfigError
from raftcore.cli.main import main
from raftcore.course import (
    CHALLENGES,
    EXERCISES,
    QUESTIONS,
    ChallengeSpec,
    cluster_with_leader,
    grade,
    verify,
)
from raftcore.course.student_seed import student_seed
from widgets.course import predict

GUIDE = (ROOT / "docs/teach/predictions.md").read_text(encoding="utf-8")
SOURCES = {
    "guide": re.findall(r"```python\n(.*?)```", GUIDE, re.DOTALL)[0],
    "example course": (ROOT / "docs/teach/example/our_tasks.py").read_text(encoding="utf-8"),
}
TEXT = "How many servers will get the next command?"


@pytest.fixture(autouse=True)
def forget_own_tasks():
    tables = [(table, dict(table)) for table in (QUESTIONS, CHALLENGES, EXERCISES)]
    yield
    for table, before in tables:
        for name in table.keys() - before.keys():
            del table[name]


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def names_of(source: str) -> dict:
    names = {}
    exec(SOURCES[source], names)
    return names


@pytest.mark.parametrize("source", SOURCES)
def test_every_server_that_runs_gets_the_command_for_every_student(source):
    names = names_of(source)
    for number in range(100):
        cluster = names["some_crashed"](student_seed(str(1_000 + number), TEXT))
        running_count = sum(server.alive for server in cluster.servers.values())
        assert names["copies"](cluster.fork()).right == running_count


def test_a_handout_shows_how_the_keys_are_spread_and_names_an_odd_one(capsys):
    source = SOURCES["guide"].replace("right=right", "right=9 if is_odd(run) else right")
    odd_seed = student_seed("s7", TEXT)
    Path("odd_tasks.py").write_text(
        f"{source}\nis_odd = lambda run: run.scenario.seed == {odd_seed}"
    )
    students = ", ".join(f'{{ id = "s{number}" }}' for number in range(20))
    course = f'modules = ["odd_tasks.py"]\nstudents = [{students}]\n[[assignments]]\nname = "week"'
    Path("course.toml").write_text(f'{course}\nquestions = ["{TEXT}"]')
    assert main(["handout", "course.toml"]) == 0
    output = " ".join("".join(capsys.readouterr()).split())
    assert output == Mentions("right answers … “9” for s7")
    assert sum(map(int, re.findall(r"“[34]” for (\d+) ids", output))) == 19


def test_predict_takes_the_decorated_function():
    copies = names_of("guide")["copies"]
    by_function, by_text = predict(copies, student="ada"), predict(TEXT, student="ada")
    assert by_function.prediction.scenario == by_text.prediction.scenario
    with pytest.raises(ConfigError, match="@question"):
        predict(len)


@pytest.mark.parametrize("value", [1, "1", "Oslo", [1, 2], {"a": None}])
def test_a_goal_reads_a_server_as_a_cell_does(value):
    def solved(view):
        return all(it.term > 0 and it.kv_store.get("x") == value for it in view.servers.values())

    spec = ChallengeSpec(start=cluster_with_leader, goal="Set x everywhere.", solved=solved)
    cluster = spec.start(1)
    assert not verify(cluster, spec)
    cluster.client().set("x", value)
    cluster.run_for(500)
    assert verify(cluster, spec)


@pytest.mark.slow
def test_a_report_is_true_only_with_full_points():
    wrong = next(it.rules for title, it in CHANGES.items() if "only the last term" in title)
    report = grade(answer_request_vote=wrong.answer_request_vote)
    assert 0 < report.points < report.max_points
    assert not report
    names = {}
    exec(RIGHT, names)
    assert grade(answer_request_vote=names["answer_request_vote"])
