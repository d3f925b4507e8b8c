"""What lab 14 says about three real Rafts, and about the mistakes of a tutorial's."""

import re
import sys
from inspect import getsource
from typing import Any

import nbformat
import pytest
from helpers.mentions import Mentions
from helpers.needs import needs, needs_pysyncobj
from helpers.notebooks import code_cells, names_after
from helpers.student import MOST_STEPS, Student

from raftcore._support.lab_files import LABS
from raftcore.course import Tutorial
from raftcore.fuzz import hunt
from raftcore.nodes import Etcd, Hashicorp, InstallSnapshot
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Set

LAB = "14_other_rafts.ipynb"


def cells_with(*texts: str) -> str:
    return "\n".join(code for code in code_cells(LAB) if any(text in code for text in texts))


def code_of_answers() -> str:
    """`check`, and the four classes as the folded answers have them."""
    text = "\n".join(cell.source for cell in nbformat.read(LABS / LAB, 4).cells)
    imports = re.findall(r"^from raftcore.*", text, re.MULTILINE)
    classes = re.findall(r"```python\n(.*?)```", text, re.DOTALL)
    check = cells_with("QUICK = ", "def find_new_mistake", "def check", "check(Tutorial)")
    return "\n".join([*imports, check, *classes])


@pytest.fixture(scope="module")
def answers() -> dict[str, Any]:
    return names_after(code_of_answers())


def student_after_hunt(node: str) -> Student:
    """Opens the lab on the run that `check` finds for this class."""
    cells = [code_of_answers(), f"found = check({node})", cells_with("if found:")]
    return Student("\n".join(cells))


def next_message_to(student: Student, server: str) -> Any:
    on_the_way = [it for it in student.view.messages.values() if it.target == server]
    return min(on_the_way, key=lambda it: it.deliver_at_ms).message


@pytest.mark.slow
@needs_pysyncobj
def test_only_pysyncobj_is_disturbed_by_a_follower_that_comes_back():
    table = names_after(cells_with("is left out", "play(cluster)"))["table"]
    assert ("etcd" in table) == (not Etcd.why_missing)
    others = table.drop(columns="PySyncObj")
    assert set(others.loc["elections"]) == set(others.loc["leaders"]) == {2}
    assert table["PySyncObj"]["elections"] > 5
    assert table["PySyncObj"]["leaders"] > 2
    assert others.loc["command, ms"].between(55, 70).all()
    assert table["PySyncObj"]["command, ms"] > 75
    assert table.loc["failover, ms"].max() < 500
    assert not table.loc["violations"].any()


def test_without_pysyncobj_the_lab_says_what_to_install_and_goes_on(monkeypatch, capsys):
    monkeypatch.setitem(sys.modules, "pysyncobj", None)
    code = cells_with("node = PySyncObj", "is left out").replace("lab = Lab", "# ")

    names = names_after(code)

    assert names["cluster"].leader
    assert "PySyncObj" not in names["nodes"]
    command = re.search(
        r"pip install pysyncobj==[\d.]+", " ".join(capsys.readouterr().out.split())
    )[0]
    assert command in (LABS / LAB).read_text(encoding="utf-8")


@needs(Etcd)
def test_the_first_cell_switches_to_etcd_without_pysyncobj(monkeypatch):
    monkeypatch.setitem(sys.modules, "pysyncobj", None)
    choice, _, _ = cells_with("node = PySyncObj").partition("cluster = ")
    code = choice.replace("node = PySyncObj", "from raftcore.nodes import Etcd\nnode = Etcd")
    assert names_after(code)["node"] is Etcd


@needs(Hashicorp)
def test_hashicorp_sends_the_same_snapshot_again_and_again():
    with names_after(cells_with("def come_back"))["come_back"](Hashicorp) as cluster:
        new = cluster.leader
        snapshot_index = cluster.view.servers[new].log.base_index
        cluster.run_for(2_000)
        since = len(cluster.trace)
        cluster.run_for(2_000)
        sent = [event for event in list(cluster.trace)[since:] if type(event) is ev.MessageSent]
        again = [event for event in sent if type(event.message) is InstallSnapshot]
        assert len(again) > 20
        (target,) = {event.target for event in again}
        old = cluster.view.servers[target]
        assert old.commit_index == snapshot_index < old.log.last_index
        assert cluster.violations[0].property == "Log After a Snapshot"
        assert cluster.client("C11").get("y") == 2


@needs(Hashicorp)
def test_the_lab_stops_while_the_old_leader_has_stale_entries_after_the_snapshot():
    student = Student(cells_with("come_back(node)"))
    student.play_to_stop()
    assert "Log After a Snapshot" in student.notice
    assert student.view.servers["S1"].log.base_index == 26
    assert set(student.logs["S1"].split()) == {"1"}
    student.play_for(1_000)
    assert [server.commit_index for server in student.view.servers.values()] == [26, 37, 37]


def test_with_the_built_in_raft_the_old_leader_catches_up():
    cluster = names_after(cells_with("def come_back"))["come_back"](None)
    cluster.run_for(2_000)
    [install] = [event for event in cluster.trace if type(event) is ev.SnapshotInstalled]
    assert not install.kept  # step 7 of Figure 13
    assert len({server.commit_index for server in cluster.view.servers.values()}) == 1
    assert not cluster.violations


def test_the_tutorial_has_about_200_lines():
    assert round(len(getsource(Tutorial).splitlines()), -2) == 200


def test_the_first_hunt_finds_the_wrong_entry_with_one_server_and_one_command(answers):
    found = answers["found"]
    assert "applied an entry at index 1" in str(found)
    assert (found.scenario.size, len(found.scenario.actions)) == (1, 1)


def test_check_begins_with_its_verdict(answers, capsys):
    answers["check"](Tutorial, fixed=1)
    assert capsys.readouterr().out.startswith("Not corrected")
    answers["check"](answers["Fix1"], fixed=1)
    assert capsys.readouterr().out.startswith("The first failure is now another mistake")


@pytest.mark.slow
def test_check_rejects_a_commit_index_that_is_limited_only_by_the_log(answers, capsys):
    class Wrong(answers["Fix2"]):
        def learn_commit(self, leader_commit, last_new):
            if leader_commit > self.commit_index:
                self.commit(min(leader_commit, len(self.log) - 1))

    answers["check"](Wrong, fixed=3)
    assert capsys.readouterr().out == Mentions("Not corrected … raised its commitIndex")


@pytest.mark.slow
def test_check_rejects_a_candidate_that_does_not_follow_its_leader(answers, capsys):
    class Wrong(answers["Fix3"]):
        def follow(self, leader):
            self.leader = leader
            self.wait()

    answers["check"](Wrong, fixed=4)
    assert capsys.readouterr().out == Mentions("Not corrected … is still a candidate")


def test_the_second_hunt_finds_an_entry_that_only_the_leader_has():
    student = student_after_hunt("Fix1")
    assert "Committed Is Durable" in student.notice
    assert student.sentence == Mentions("Committed Is Durable … S1")
    assert student.logs == {"S1": "1", "S2": "", "S3": ""}
    assert student.view.servers["S1"].commit_index == 1
    student.click("StepBack")
    assert next_message_to(student, "S1").success
    assert next_message_to(student, "S3").entries


@pytest.mark.slow
def test_the_third_hunt_finds_a_commit_index_that_goes_back_after_a_partition(capsys):
    student = student_after_hunt("Fix2")
    assert "the network is split" in capsys.readouterr().out
    assert "Monotonic Commit" in student.notice
    assert student.sentence == Mentions("Monotonic Commit … S3")
    assert student.view.servers["S3"].commit_index == 3
    student.click("StepBack")
    request = next_message_to(student, "S3")
    assert request.prev_log_index + len(request.entries) == 3
    assert student.view.servers["S3"].commit_index == 4


@pytest.mark.slow
def test_the_fourth_hunt_finds_a_candidate_that_forgets_its_own_vote(answers):
    found = answers["check"](answers["Fix3"], fixed=3)
    assert found.violation.property == "Vote Once"
    assert re.search(r"(S\d) forgot its vote for \1", str(found))


@pytest.mark.slow
def test_the_corrected_raft_passes_also_with_all_kinds_of_faults(answers):
    assert answers["check"](answers["Fix4"], fixed=4) is None
    assert hunt(node=answers["Fix4"], seeds=30, cores=1) is None


def test_a_hunt_without_choices_finds_the_forgotten_vote_first():
    found = hunt(node=Tutorial, cores=1)
    assert found
    assert found.violation.property == "Vote Once"


def test_the_first_hunt_names_the_mistake_and_its_one_step(answers):
    said: list[str] = []
    found = hunt(node=Tutorial, on_progress=said.append, **answers["QUICK"])
    assert said[-1] == "seed 0: Entry is applied wrongly"
    assert "1 step, shrunk from" in str(found)


@needs_pysyncobj
def test_the_first_command_goes_straight_to_the_leader_and_waits_there_for_a_heartbeat():
    student = Student(cells_with("node = PySyncObj"))
    begun_ms = student.view.at_ms
    student.click("NextNotable")
    assert student.view.at_ms - begun_ms <= student.view.config.delay_ms[1]
    log = student.view.servers[student.view.leader].log
    assert log[log.last_index].command == Set("x", "1")
    assert student.sentence == Mentions("appends … SET x 1")
    appended_ms = student.view.at_ms
    presses = 0
    while not any(getattr(it.message, "entries", ()) for it in student.view.messages.values()):
        student.click("StepForward")
        presses += 1
        assert presses <= MOST_STEPS
    assert student.view.at_ms - appended_ms > 5
    crashed = student.view.leader
    student.click("Crash", server=crashed)
    student.play_until(lambda: student.leaders)
    assert student.sentence == Mentions("leads term 2")
