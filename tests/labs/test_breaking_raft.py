"""What lab 10 says about its runs and searches."""

import json
import re

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, names_after
from helpers.student import Student

from raftcore._support.lab_files import LABS
from raftcore.bugs import PLANTED_BUGS
from raftcore.vocabulary.events import VoteGranted

LAB = "10_breaking_raft.ipynb"


def test_crashes_in_a_healthy_network_do_not_show_the_mistake():
    cluster = cluster_of(LAB, 1)
    assert len(cluster.recording.elections) == 21
    assert (cluster.client("C1").get("x"), cluster.violations) == (19, ())
    assert cluster.client("C1").get("y") == 19


@pytest.mark.slow
def test_the_second_random_run_shows_it():
    found = names_after(experiment(LAB, 2))["found"]
    assert (found.seed, found.actions, len(found.scenario.actions)) == (1, 22, 5)
    view, trace = found.cluster().view, found.cluster().trace
    votes = [it for it in trace if isinstance(it, VoteGranted) and it.term == 4]
    assert {it.server for it in votes if it.candidate == "S1"} == {"S1", "S3"}
    voter, leader = view.servers["S3"], view.servers["S1"]
    assert ([entry.term for entry in voter.log], voter.commit_index) == ([1, 2], 2)
    assert [entry.term for entry in leader.log] == [1, 1, 1, 4]


@pytest.mark.slow
def test_the_lab_shows_the_wrong_leader_and_some_steps_back_its_longer_log():
    reader = Reader(LAB, "until `S1` becomes a candidate")
    assert reader.leaders == {"S1": 4}
    assert "Leader Completeness" in reader.notice
    assert reader.sentence == Mentions("S1 … lacks the no-op … committed")
    assert reader.follow() == [Mentions("S3 votes for S1"), Mentions("S1 … becomes a candidate")]
    assert reader.view.servers["S1"].status == "candidate"
    assert (reader.logs["S1"], reader.logs["S3"]) == ("1 1 1", "1 2")
    assert reader.view.servers["S3"].commit_index == 2


@pytest.mark.slow
def test_a_model_of_one_term_shows_only_the_mistake_that_needs_no_other():
    missed, found = (names_after(experiment(LAB, number))["explored"] for number in (3, 4))
    assert (missed.complete, missed.violation) == (True, None)
    assert (len(found.path), found.violation.property) == (3, "Votes Match Role")


def test_the_answer_leads_to_two_leaders_in_the_model():
    path = names_after(experiment(LAB, 4))["explored"].model_path()
    path.back()
    assert path.descriptions == ("S1 times out", "S2 times out")
    for candidate in ("S1", "S2"):
        for link in (f"{candidate} -> S3", f"S3 -> {candidate}"):
            (step,) = (step for step in path.enabled if "Vote" in step and step.endswith(link))
            path.choose(path.enabled.index(step))
    assert [(it.id, it.current_term) for it in path.view.leaders] == [("S1", 1), ("S2", 1)]


def test_the_lab_of_bug_21_opens_with_two_leaders_of_one_term():
    student = Student(experiment(LAB, 5))
    assert student.leaders == {"S2": 2, "S4": 2}
    assert student.sentence == Mentions("Joint Quorum … S2 … not a majority of S3, S4 and S5")
    assert all(server.configuration.is_joint for server in student.view.servers.values())


def test_two_majorities_elect_two_leaders():
    cluster = PLANTED_BUGS["21"].reproduce()
    votes = [it for it in cluster.trace if isinstance(it, VoteGranted) and it.term == 2]
    assert {(it.candidate, it.server) for it in votes} == {
        ("S2", "S1"),
        ("S2", "S2"),
        ("S4", "S3"),
        ("S4", "S4"),
        ("S4", "S5"),
    }


@pytest.mark.parametrize(
    "action, fields, waiting", [("Restart", {"server": "S3"}, ["C1"]), ("Heal", {}, [])]
)
def test_only_healing_ends_the_wait(action: str, fields: dict[str, str], waiting: list[str]):
    student = Student(experiment(LAB, 6))
    assert student.leaders == {"S2": 1}
    assert list(student.view.pending) == ["C1"]
    student.click(action, **fields)
    student.play_for(1_000)  # 20 seconds
    assert list(student.view.pending) == waiting


def test_with_both_majorities_nobody_is_elected_while_the_network_is_cut():
    cluster = PLANTED_BUGS["21"].fixed().reproduce()
    cluster.run_for(2_000)
    assert not cluster.view.leaders


def test_most_of_more_than_forty_bugs_are_from_real_systems():
    real = [bug for bug in PLANTED_BUGS.values() if "this project" not in bug.seen_in]
    assert len(PLANTED_BUGS) > 40
    assert len(real) > len(PLANTED_BUGS) / 2


@pytest.mark.slow
def test_the_code_of_exercise_1_finds_a_server_that_follows_two_leaders(capsys):
    cells = json.loads((LABS / LAB).read_text(encoding="utf-8"))["cells"]
    exercises = "".join(cells[-1]["source"])
    (code,) = re.findall(r"```python\n(.*?)```", exercises, re.DOTALL)
    names_after(code.replace("config=FIGURE_2", "config=FIGURE_2, cores=1"))
    assert "One Leader Per Term" in capsys.readouterr().out
    assert "*One Leader Per Term*" in exercises


def test_the_third_client_reads_an_old_value_in_bug_27a():
    write, read = PLANTED_BUGS["27a"].reproduce().view.completed[-2:]
    assert (write.client, write.command.value, write.ok) == ("C2", "2", True)
    assert (read.client, read.value) == ("C3", "1")
