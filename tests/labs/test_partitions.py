"""What lab 04 says about its clusters."""

from itertools import combinations

import pytest
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, run_cell
from helpers.student import Student, on_any_machine

from raftcore import PRODUCTION, Cluster, Role
from raftcore.cluster.control.scripting import run_until_view
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import RoleChanged
from raftcore.vocabulary.messages import AppendEntries

LAB = "04_partitions.ipynb"


def leaders(cluster: Cluster) -> list[str]:
    """Who has won an election, in order."""
    return [
        it.server for it in cluster.trace if isinstance(it, RoleChanged) and it.role is Role.LEADER
    ]


def stores(cluster: Cluster) -> list[str | None]:
    """The value of x in each server."""
    return [server.encoded_store.get("x") for server in cluster.view.servers.values()]


def test_the_minority_leader_answers_nobody_and_its_client_succeeds_later():
    student = Student(experiment(LAB, 1))
    assert set(student.leaders) == {"S2", "S5"}
    sentences = student.step_until(lambda: "C2" not in student.view.pending)
    assert Mentions("majority … S5 commits … C2") in sentences
    assert set(student.view.pending) == {"C1"}
    assert student.values("x")[:2] == [None, None]
    student.click("Heal")
    sentences = student.step_until(lambda: student.logs["S2"] != "1 1")
    assert Mentions("S2 … term 2 … steps down") in sentences
    assert student.sentence == Mentions("S2 … entry 2 … S5")
    student.play_until(lambda: not student.view.pending)
    student.play_for(100)
    assert student.values("x") == ["1"] * 5


def test_a_repaired_link_gives_the_client_its_answer_in_its_only_session():
    student = Student(experiment(LAB, 2))
    assert student.leaders == {"S2": 1}
    for source, target in (("S2", "S5"), ("S5", "S2")):
        student.click("SetLink", source=source, target=target, up=True)
    student.play_until(lambda: not student.view.pending)
    assert student.sentence == Mentions("majority … S2 commits … answers C1")
    assert len(student.view.servers["S2"].sessions) == 1


def test_any_link_between_the_islands_is_enough():
    islands = {"S1": 1, "S2": 1, "S3": 2, "S4": 2, "S5": 3}
    start = cluster_of(LAB, 2)
    alone = start.fork()
    alone.run_for(3_000)
    assert alone.view.pending
    for one, other in combinations(islands, 2):
        if islands[one] != islands[other]:
            cluster = start.fork()
            cluster.mend(one, other)
            run_until_view(
                cluster,
                lambda view: not view.pending,
                limit_ms=200 if "S2" in (one, other) else 3_000,
            )


@pytest.mark.parametrize(
    "link", ["S1 S3", "S1 S4", "S2 S3", "S2 S4", "S1 S5", "S2 S5", "S3 S5", "S4 S5"]
)
def test_leaders_keep_changing_unless_the_link_leads_to_s5(link: str):
    cluster = cluster_of(LAB, 2)
    cluster.mend(*link.split())
    cluster.run_for(2_000)
    earlier_leaders = leaders(cluster)
    cluster.run_for(3_000)
    assert (leaders(cluster) == earlier_leaders) == ("S5" in link)


def test_a_leader_that_hears_nobody_blocks_figure_2_but_not_check_quorum():
    cluster = cluster_of(LAB, 3)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending
    assert [entry.command for entry in cluster.view.servers["S2"].log].count(Set("x", "1")) > 8
    assert [entry.command for entry in cluster.view.servers["S1"].log].count(Set("x", "1")) == 8
    cluster = cluster_of(LAB, 4)
    cluster.run_for(2_000)
    assert len(leaders(cluster)) == 2
    assert not cluster.view.pending


def test_the_steps_tell_why_check_quorum_ends_the_blockade():
    student = Student(experiment(LAB, 4))
    sentences = student.step_until(lambda: set(student.leaders) - {"S2"})
    assert Mentions("No majority … S2 … election timeout … steps down") in sentences
    assert student.sentence == Mentions("leads term 2")


def test_the_steps_tell_how_a_broken_link_deposes_two_leaders():
    student = Student(experiment(LAB, 5))
    sentences = student.step_until(lambda: not student.leaders)
    sentences += student.step_until(lambda: 4 in student.leaders.values())
    assert " ".join(sentences) == Mentions(
        "S1 … leads term 2 … S2 learns from S3 … steps down … S3 refuses to vote for S2 … "
        "S1 learns from S3 … steps down … S3 … leads term 4"
    )
    student.play_for(700)
    assert student.leaders == {"S3": 4}


def test_a_leader_that_hears_nobody_blocks_a_plain_cluster_too():
    cluster = run_cell(experiment(LAB, 3).replace(", config=FIGURE_2", ""))
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending


def test_a_broken_link_deposes_leaders_until_the_server_between_leads():
    cluster = cluster_of(LAB, 5)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2", "S1", "S3"]
    lost = cluster.recording.elections[lambda table: table["winner"].isna()]
    # S3 refuses, and S1 steps down
    assert list(zip(lost["term"], lost["candidates"], strict=True)) == [(3, "S2")]
    cluster = cluster_of(LAB, 6)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert {server.term for server in cluster.servers.values()} == {1}


def test_the_steps_show_how_entries_of_an_earlier_term_are_refused():
    student = Student(experiment(LAB, 7))
    late = {
        sent.id
        for sent in student.view.messages.values()
        if isinstance(sent.message, AppendEntries) and sent.message.term == 1
    }
    assert len(late) == 4
    student.click("NextNotable")
    assert student.sentence == Mentions("S4 refuses S1 … term 1 … term 2")
    student.play_until(lambda: late.isdisjoint(student.view.messages))
    for server in ("S2", "S3", "S4", "S5"):
        assert student.view.servers[server].refusal.term == 1
        assert student.logs[server].endswith("2 2 2")


@on_any_machine
def test_without_the_rule_the_lab_stops_with_the_committed_entry_deleted(slice_ms: float):
    student = Student(experiment(LAB, 8), slice_ms)
    complete = student.logs["S5"]
    shortened = "1 1 1 1 1 1"
    student.play_to_stop()
    assert (student.logs["S4"], student.logs["S3"]) == (shortened, complete)
    assert student.sentence == Mentions("S4 … committed … 8")
    student.step_until(lambda: list(student.logs.values())[1:] == [shortened] * 4)
    assert "S5" not in student.leaders
    assert student.values("x") == ["0", "2", "2", "2", "2"]
    attempt = student.view.servers["S1"].log[7]
    assert (attempt.term, attempt.command) == (1, Set("x", "2"))


@pytest.mark.parametrize("size, commits", [(5, True), (7, False)])
def test_a_circle_of_five_can_commit_but_not_one_of_seven(size: int, commits: bool):
    cluster = Cluster(size=size, config=PRODUCTION)
    cluster.run_for(500)
    for (place, one), (later, other) in combinations(enumerate(cluster.server_ids), 2):
        if later - place not in (1, size - 1):
            cluster.cut(one, other)
    cluster.run_for(2_000)
    assert (cluster.leader is not None) == commits
