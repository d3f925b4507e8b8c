"""The files that 1.0.0 wrote still open, and give the same runs. Never regenerate them.

Only a fix of a wrong result may change the run that a seed and calls give with the built-in Raft.
The changelog must then name that fix.
"""

from pathlib import Path

import pytest

from raftcore import PRODUCTION, Cluster, Recording, Scenario, diff
from raftcore.cli.main import main
from raftcore.course import score
from raftcore.course.classroom.teacher.course_file import load_course

FILES = Path(__file__).parent / "written_by_1.0.0"

VALUES = {
    "city": "Tromsø",
    "pin": "007",
    "seats": 12,
    "price": 2.5,
    "open": True,
    "jobs": [1, {"owner": None}],
}


def scripted_run() -> Cluster:
    """The calls behind run.parquet, scenario.json and link.txt."""
    cluster = Cluster(size=3, seed=7, snapshot_every=8, overload_protection=False)
    first_leader = cluster.run_until_elected()
    client = cluster.client()
    for key, value in VALUES.items():
        client.set(key, value)
    cluster.crash(first_leader)
    client.append("trail", "ab")
    client.cas("seats", 12, 11)
    client.delete("open")
    cluster.restart(first_leader)
    cluster.add_server()
    cluster.run_for(500)
    cluster.isolate("S4")
    client.get("city")
    cluster.heal()
    cluster.run_for(300)
    return cluster


def random_run() -> Cluster:
    """The calls behind random_link.txt, whose commands, faults and losses follow from the seed."""
    cluster = Cluster(seed=11, config=PRODUCTION, loss=0.05)
    cluster.start_workload()
    cluster.start_nemesis(every_ms=500)
    cluster.run_for(5_000)
    return cluster


@pytest.fixture(scope="module")
def run() -> Recording:
    return Recording.load(FILES / "run.parquet")


def open_link(name: str) -> Cluster:
    """Replay a link. This warns if the trace does not match the link's digest."""
    return Cluster.from_url((FILES / name).read_text(encoding="utf-8").strip())


def test_the_recording_has_its_values(run: Recording):
    expected = VALUES | {"seats": 11, "trail": "ab"}
    del expected["open"]
    stores = run.stores_at()
    for server in ("S1", "S2", "S3", "S4"):
        rows = stores[stores["server"] == server]
        assert dict(zip(rows["key"], rows["value"], strict=True)) == expected

    operations = run.operations
    written = list(operations["value"][:6])
    assert written == list(VALUES.values())
    assert all(map(isinstance, written, map(type, VALUES.values()), strict=True))  # since True == 1
    assert list(operations["operation"][6:]) == ["append", "cas", "delete", "get"]
    assert list(operations["result"][6:]) == ["ab", 11, None, "Tromsø"]
    assert set(operations["outcome"]) == {"ok"}


def test_the_recording_has_its_faults_leaders_snapshots_and_members(run: Recording):
    assert run.faults[["kind", "servers"]].values.tolist() == [["crash", "S1"], ["isolate", "S4"]]
    assert run.leaderships[["leader", "term"]].values.tolist() == [["S1", 1], ["S3", 2]]
    assert list(run.entries["configuration"].dropna()) == ["S1 S2 S3 + S4", "S1 S2 S3 S4"]
    servers = run.servers_at()
    assert list(servers["snapshot_index"]) == [8, 9, 9, 9]
    assert list(servers["commit_index"]) == [14] * 4
    assert servers["member"].all()


def test_the_recording_has_all_its_rows(run: Recording):
    rows = {
        "events": 983,
        "messages": 240,
        "servers": 92,
        "stores": 38,
        "entries": 14,
        "log": 47,
        "operations": 10,
        "pre_votes": 0,
        "elections": 2,
        "leaderships": 2,
        "faults": 2,
        "outages": 2,
        "removals": 3,
        "violations": 0,
        "printed": 0,
    }
    assert {name: len(getattr(run, name)) for name in rows} == rows


def test_the_scenario_repeats_the_recording(run: Recording):
    scenario = Scenario.load(FILES / "scenario.json")
    assert scenario == run.scenario
    cluster = Cluster.from_scenario(scenario)
    cluster.run_to(run.now_ms)
    assert diff(cluster, run) is None


def test_the_link_repeats_the_recording(run: Recording):
    cluster = open_link("link.txt")
    assert cluster.now_ms == run.now_ms
    assert diff(cluster, run) is None


def test_the_same_seed_and_calls_give_the_recording(run: Recording):
    assert diff(scripted_run(), run) is None


def test_the_link_of_a_corrected_run_warns_and_gives_the_run_of_its_seed():
    """The changelog's "A client leaves a silent server" has corrected this run."""
    cluster = random_run()
    with pytest.warns(UserWarning, match="may differ"):
        assert diff(cluster, open_link("random_link.txt")) is None
    assert set(cluster.recording.faults["kind"]) == {"crash", "partition"}
    assert (cluster.recording.operations["outcome"] == "ok").sum() == 96


def test_the_answers_keep_their_score():
    """An answer with a student's name counts only if that student is still asked about its run."""
    answers = score(FILES / "answers.json").answers
    assert [answer.is_right for answer in answers] == [True, False, True, True, True]
    assert [answer.problem for answer in answers] == [""] * 5
    assert [answer.given for answer in answers[:3]] == [("S2", "S3", "S4"), "S1", 715]
    assert score(FILES / "answers.json", student="ada").right == 3


def test_the_course_keeps_its_students_tasks_and_points():
    course = load_course(FILES / "course.toml")
    assert (course.title, course.seed) == ("Distributed Systems", 4711)
    assert sum(part.weighted(part.max_points) for part in course.assignments) == 100
    groups = {student.id: student.group for student in course.students}
    assert groups == {"1002": "Team A", "1006": "", "ada": "Team A"}

    homework, rules, project = course.assignments
    assert homework.questions == ("Who can win the election?", "Who will be the next leader?")
    assert homework.challenges == ("Two leaders",)
    assert rules.exercises == ("01", "09")
    assert project.project == ("elections", "replication")
    assert project.points == {"elections": {"safety": 5, "first-election": 4, "same-replay": 2}}
    assert [assignment.max_points for assignment in course.assignments] == [12, 40, 40]
    assert [assignment.groups for assignment in course.assignments] == [False, True, True]
    [override] = course.overrides
    assert (override.student, override.assignment, override.points) == ("1002", "homework", 7.5)


def test_the_course_gives_a_handout(tmp_path: Path):
    handout = tmp_path / "handout"
    assert main(["handout", str(FILES / "course.toml"), "--output", str(handout)]) == 0
    folders = {path.name for path in handout.iterdir() if path.is_dir()}
    assert folders == {"homework", "rules", "project"}
