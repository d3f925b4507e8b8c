"""What lab 16 and its reference page say about their runs."""

import re
from typing import Any
from unittest.mock import Mock

import nbformat
import pytest
from helpers.answers import answer_to
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import experiment, names_after
from helpers.paths import ROOT
from helpers.student import Student

from raftcore import Cluster
from raftcore._support.lab_files import LABS
from raftcore.actions import TimeOut
from raftcore.vocabulary.events import Called

LAB = "16_build_on_raft.ipynb"


def code_of(*numbers: int) -> str:
    """These cells, after the first one, which has the imports. They open no labs."""
    code = "\n".join(experiment(LAB, number) for number in (1, *numbers))
    return re.sub(r"lab = Lab.*|lab\.close.*", "pass", code)


def student_after(*numbers: int) -> Student:
    """Runs these cells, after the first one. Only the last one opens its lab."""
    *earlier, last = numbers
    last_code = experiment(LAB, last).replace("lab.close()", "")
    return Student(f"{code_of(*earlier)}\n{last_code}")


def python_blocks(text: str) -> str:
    return "\n".join(re.findall(r"```python\n(.*?)```", text, re.DOTALL))


def stores(cluster: Cluster) -> list[dict[str, object]]:
    cluster.run_for(200)
    return [server.kv_store for server in cluster.servers.values()]


def hunt_after_correction(hunt_cell: str) -> Any:
    answer = python_blocks("\n".join(cell.source for cell in nbformat.read(LABS / LAB, 4).cells))
    return names_after("\n".join([code_of(2, 3), answer, hunt_cell]))["found"]


def test_a_command_runs_once_on_each_server_and_again_after_a_restart():
    cluster = names_after(code_of())["cluster"]
    assert stores(cluster) == [{"visits": 1}] * 3
    cluster.crash("S3")
    cluster.restart("S3")
    cluster.run_for(1_000)
    servers = [event.server for event in cluster.trace if isinstance(event, Called)]
    assert sorted(servers) == ["S1", "S2", "S3", "S3"]


def test_steps_show_the_leader_and_then_a_follower_applying_the_command():
    reader = Reader(LAB, "`INCR visits`")
    assert reader.values("visits") == ["1", "1", "1"]
    assert " ".join(reader.follow()) == Mentions("S1 commits … applies … learns from S1 … applies")
    assert reader.values("visits") == ["2", "2", "2"]


def test_get_and_set_lose_money_although_raft_is_correct():
    cluster = names_after(code_of(2))["cluster"]
    assert stores(cluster) == [{"ada": 70, "bo": 110}] * 3
    assert not cluster.violations


def test_a_refused_transfer_is_committed_and_changes_nothing():
    cluster = names_after(code_of(2, 3, 4))["cluster"]
    committed = cluster.servers[cluster.leader].commit_index
    answer = answer_to(cluster, "TRANSFER ada bo 500")
    assert (answer.ok, answer.index) == (False, committed + 1)
    assert stores(cluster) == [{"ada": 60, "bo": 140}] * 3


@pytest.mark.parametrize("after_ms", [0, 20, 35, 50])
def test_a_crash_during_a_transfer_loses_no_money(after_ms: int):
    cluster = names_after(code_of(2, 3, 4))["cluster"]
    cluster.submit("TRANSFER ada bo 5")
    cluster.run_for(after_ms)
    cluster.crash(cluster.leader)
    cluster.run_for(2_000)
    assert stores(cluster).count({"ada": 55, "bo": 145}) >= 2
    assert not cluster.violations


def test_a_transfer_that_only_the_crashed_leader_had_takes_effect_once():
    student = Reader(LAB, "`TRANSFER ada bo 500`", setup=code_of(2, 3))
    assert student.follow("its answer")[-1] == Mentions("C1 … not enough money")
    student.click("SubmitText", client="C1", text="TRANSFER ada bo 5")
    student.step_until(lambda: student.view.servers["S1"].log.last_index == 9)
    assert student.sentence == Mentions("S1 appends … TRANSFER ada bo 5")
    assert [server.log.last_index for server in student.view.servers.values()] == [9, 8, 8]
    assert list(student.view.pending) == ["C1"]
    student.click("Crash", server=student.view.leader)
    student.follow()
    assert student.values("ada")[1:] == ["55", "55"]
    assert student.values("bo")[1:] == ["145", "145"]


def test_the_lab_of_the_hunt_opens_with_too_much_money():
    student = student_after(2, 3, 5, 6)
    assert "money_is_kept" in student.notice
    assert student.sentence == Mentions("money_is_kept … TRANSFER bo bo 30")
    assert (student.values("ada"), student.values("bo")) == (["100"], ["130"])


def test_the_hunt_finds_a_transfer_to_the_same_account_on_one_server():
    cluster = names_after(code_of(2, 3, 5, 6))["found"].cluster()
    assert len(cluster.servers) == 1
    # a timeout only starts the first election earlier
    _, _, transfer = (it for it in cluster.scenario.actions if not isinstance(it, TimeOut))
    source, target, _ = transfer.command.arguments
    assert source == target
    assert [violation.property for violation in cluster.violations] == ["money_is_kept"]


def test_a_hunt_that_finds_nothing_closes_the_lab_of_the_bug():
    names = names_after(code_of(2, 3, 5))
    names["hunt"] = Mock(return_value=None)
    names["lab"] = Mock()
    exec(experiment(LAB, 6), names)
    names["lab"].close.assert_called_once()


def test_the_corrected_transfer_passes_the_hunt():
    assert hunt_after_correction(code_of(5, 6)) is None


def test_a_negative_amount_overdraws_an_account():
    invariant = '{"no_debt": lambda store: min(store["ada"], store["bo"]) >= 0}'
    cell = code_of(5, 6).replace("500)", "500, -500)").replace("[money_is_kept]", invariant)
    assert "-500" in hunt_after_correction(cell).violation.sentence


def test_the_clock_gives_equal_logs_and_different_stores():
    student = student_after(7)
    assert len({tuple(server.log) for server in student.view.servers.values()}) == 1
    assert len(set(student.values("login")) - {None}) == 3
    assert "Deterministic Commands" in student.notice
    assert student.sentence == Mentions("STAMP login … entries are the same")


def test_the_time_of_the_entry_gives_equal_stores():
    cluster = names_after(code_of(7).replace("time.perf_counter()", "store.now_ms"))["cluster"]
    assert len({store["login"] for store in stores(cluster)}) == 1
    assert not cluster.violations


@pytest.mark.parametrize("cells, text", [((8, 9), "old"), ((8, 9, 10), "new")])
def test_only_the_fencing_token_stops_the_paused_holder(cells: tuple[int, ...], text: str):
    cluster = names_after(code_of(*cells))["cluster"]
    assert cluster.client().get("file") == text
    assert answer_to(cluster, "ACQUIRE").ok is False, "quick still holds the lock"
    writes = [done for done in cluster.view.completed if getattr(done.command, "arguments", ())]
    assert [(done.client, done.ok) for done in writes] == [("C102", True), ("C101", text == "old")]
    assert not cluster.violations


def test_the_lab_of_the_fencing_token_opens_with_the_refused_write():
    student = student_after(8, 9, 10)
    latest = student.view.completed[-1]
    assert (latest.client, latest.ok) == ("C101", False)
    assert student.values("file") == ["new", "new", "new"]
    assert {server.commit_index for server in student.view.servers.values()} == {latest.index}


def test_the_examples_of_the_reference_page_run():
    page = (ROOT / "docs/use/reference/commands.md").read_text(encoding="utf-8")
    assert names_after(python_blocks(page))["found"] is None
