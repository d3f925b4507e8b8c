"""What lab 04 says about its clusters."""

from itertools import combinations

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment, run_cell
from helpers.student import on_any_machine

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
    reader = Reader(LAB, "Which leader has committed")
    assert set(reader.leaders) == {"S2", "S5"}
    assert Mentions("majority … S5 commits … C2") in reader.follow("its *ok*")
    assert set(reader.view.pending) == {"C1"}
    assert reader.values("x")[:2] == [None, None]
    sentences = reader.follow("deletes an entry")
    assert Mentions("S2 … term 2 … steps down") in sentences
    assert sentences[-1] == Mentions("S2 … entry 2 … S5")
    reader.follow()
    reader.play_for(100)  # The lab is still playing.
    assert reader.values("x") == ["1"] * 5


def test_a_repaired_link_gives_the_client_its_answer_in_its_only_session():
    reader = Reader(LAB, "repair as few links", choice="S2 S5")
    assert reader.leaders == {"S2": 1}
    reader.follow("**Play**")
    assert [answer.ok for answer in reader.view.completed] == [True, True]
    assert len(reader.view.servers["S2"].sessions) == 1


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


def test_a_leader_that_hears_nobody_blocks_figure_2():
    cluster = cluster_of(LAB, 3)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending
    assert [entry.command for entry in cluster.view.servers["S2"].log].count(Set("x", "1")) > 8
    assert [entry.command for entry in cluster.view.servers["S1"].log].count(Set("x", "1")) == 8


def test_the_blockade_lasts_while_the_lab_plays():
    reader = Reader(LAB, "wait a few seconds", slice_ms=20)
    assert reader.follow("**Play**") == [Mentions("S2 leads term 1 … can't commit")]
    assert list(reader.view.pending) == ["C1"]


def test_the_offered_fork_ends_the_blockade_with_check_quorum():
    reader = Reader(LAB, "wait a few seconds", slice_ms=20)
    reader.follow()
    assert reader.view.config.check_quorum
    reader.play_for(950)
    assert list(reader.leaders.values()) == [2]
    assert not reader.view.pending
    assert not reader.violated


def test_the_steps_tell_how_a_broken_link_deposes_two_leaders():
    reader = Reader(LAB, "until a server leads term 4")
    assert " ".join(reader.follow()) == Mentions(
        "S1 … leads term 2 … S2 learns from S3 … steps down … S3 refuses to vote for S2 … "
        "S1 learns from S3 … steps down … S3 … leads term 4"
    )
    assert reader.leaders == {"S3": 4}


def test_with_pre_vote_the_terms_stay():
    reader = Reader(LAB, "What do the terms do now?", slice_ms=20)
    reader.follow()
    assert reader.leaders == {"S2": 1}
    assert {server.current_term for server in reader.view.servers.values()} == {1}


def test_a_leader_that_hears_nobody_blocks_a_plain_cluster_too():
    cluster = run_cell(experiment(LAB, 3).replace("config=FIGURE_2,", ""))
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert cluster.view.pending


def test_a_broken_link_deposes_leaders_until_the_server_between_leads():
    cluster = cluster_of(LAB, 4)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2", "S1", "S3"]
    lost = cluster.recording.elections[lambda table: table["winner"].isna()]
    # S3 refuses, and S1 steps down
    assert list(zip(lost["term"], lost["candidates"], strict=True)) == [(3, "S2")]
    cluster = cluster_of(LAB, 5)
    cluster.run_for(5_000)
    assert leaders(cluster) == ["S2"]
    assert {server.term for server in cluster.servers.values()} == {1}


def test_the_steps_show_how_entries_of_an_earlier_term_are_refused():
    reader = Reader(LAB, "read the sentence, and click **Play**")
    late = {
        sent.id
        for sent in reader.view.messages.values()
        if isinstance(sent.message, AppendEntries) and sent.message.term == 1
    }
    assert len(late) == 4
    assert reader.follow()[0] == Mentions("S4 refuses S1 … term 1 … term 2")
    assert late.isdisjoint(reader.view.messages)
    assert all(log.endswith("2 2 2") for log in reader.logs.values())
    assert not reader.violated


@on_any_machine
def test_without_the_rule_the_lab_stops_with_the_committed_entry_deleted(slice_ms: float):
    reader = Reader(LAB, "compare the log of `S4`", slice_ms)
    complete = reader.logs["S5"]
    shortened = "1 1 1 1 1 1"
    assert reader.follow("the others") == [Mentions("Monotonic Commit … S4 … committed … 8")]
    assert (reader.logs["S4"], reader.logs["S3"]) == (shortened, complete)
    reader.follow()
    assert (reader.logs["S5"], reader.leaders) == (shortened, {})
    assert reader.values("x") == ["0", "2", "2", "2", "2"]
    attempt = reader.view.servers["S1"].log[7]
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
