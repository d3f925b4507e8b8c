"""What lab 01 says about its clusters."""

import pytest
from helpers.instructions import Reader
from helpers.mentions import Mentions
from helpers.notebooks import cluster_of, experiment
from helpers.student import on_any_machine

from raftcore import FIGURE_2, Cluster
from raftcore.course.challenges import CHALLENGES
from raftcore.course.challenges.challenge import in_ring_order
from raftcore.course.predictions import Prediction

LAB = "01_elections.ipynb"


def elections(cluster: Cluster) -> list[tuple[str, str, str]]:
    """Of each term: the candidates, their votes, and the winner or ""."""
    table = cluster.recording.elections[["candidates", "votes", "winner"]].fillna("")
    return list(table.itertuples(index=False, name=None))


def test_the_shortest_timer_wins_with_three_votes():
    cluster = cluster_of(LAB, 1)
    assert Prediction(
        "Which servers become candidates in the next term?", cluster
    ).answer.right == ("S2",)
    cluster.run_for(100)
    assert elections(cluster) == [("S2", 3, "S2")]


def test_the_timeouts_and_delays_are_those_in_the_text():
    assert FIGURE_2.election_timeout_ms == (150, 300)
    assert FIGURE_2.delay_ms == (10, 20)


def test_a_majority_of_the_running_servers_is_explained_as_that_mistake():
    prediction = Prediction("How many votes does the next leader need?", cluster_of(LAB, 3))
    assert prediction.question.in_words
    assert "Lab(" not in experiment(LAB, 3), "its ring would state the majority"
    assert prediction.answer.facts == Mentions("5 voters … 3 are running")
    prediction.commit(2)
    assert "3 running servers" in prediction.verdict


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_the_chosen_leader_wins_at_the_time_in_the_hint(seed: int):
    challenge = CHALLENGES["Chosen leader"]
    assert "140 ms" in challenge.hints[-1]
    cluster = challenge.start(seed)
    leader, wanted, *_ = in_ring_order(cluster.view)
    cluster.crash(leader)
    cluster.run_for(140)
    cluster.time_out(wanted)
    cluster.run_for(300)
    assert cluster.leader == wanted


def test_one_of_three_candidates_wins():
    cluster = cluster_of(LAB, 2)
    assert Prediction(
        "Which servers can still give their vote in this term?", cluster
    ).answer.right == ("S1", "S3")
    cluster.run_for(20)
    assert (
        "split"
        not in Prediction(
            "The votes are cast. Who becomes the leader of this term?", cluster
        ).answer.reason
    )
    cluster.run_for(100)
    assert elections(cluster) == [("S4 S2 S5", 3, "S4")]
    assert {server.leader for server in cluster.view.servers.values()} == {"S4"}


def test_three_of_five_servers_elect_a_leader_but_not_two():
    cluster = cluster_of(LAB, 4)
    cluster.run_for(300)
    assert elections(cluster)[-1] == ("S5", 3, "S5")
    cluster.crash("S5")
    cluster.run_for(2_000)
    assert cluster.leader is None
    assert cluster.view.servers["S4"].current_term > 5
    cluster.restart("S2")
    cluster.run_until(lambda cluster: cluster.leader, limit_ms=1_000)


def test_the_vote_is_split_once():
    cluster = cluster_of(LAB, 5)
    cluster.run_for(400)
    assert elections(cluster) == [("S4 S3 S5", 2, ""), ("S4", 3, "S4")]
    counted = cluster.recording.events.query("kind == 'VoteCounted' and term == 1")
    assert sorted(counted.query("server != peer")["server"]) == ["S3", "S4"], "so it is 2 : 2 : 1"


def test_clusters_with_equal_timeouts_elect_nobody(capsys):
    cluster_of(LAB, 6)
    counts = [int(line.split(": ")[1].split()[0]) for line in capsys.readouterr().out.splitlines()]
    assert counts[0] == 0 < counts[1] < counts[2] == 20


def test_the_steps_show_the_first_candidate_and_its_three_votes():
    reader = Reader(LAB, "until one has an **L**")
    sentences = reader.follow("How many votes")
    assert sentences[0] == Mentions("S2 … timer runs out … candidate in term 1")
    assert sentences[-1] == Mentions("S2 leads term 1 … 3 of 5")
    reader.follow()
    assert reader.leaders == {"S2": 1}


def test_the_last_two_servers_try_in_vain_until_a_third_returns():
    reader = Reader(LAB, "crash it, too")
    assert reader.follow() == [Mentions("S5 leads term 2 … S1, S4 and S5 … 3 of 5")]
    reader.play_for(900)
    assert not reader.leaders
    assert reader.view.servers["S4"].current_term > 3
    reader.click("Restart", server="S2")
    reader.play_until(lambda: reader.leaders)
    assert reader.sentence == Mentions("leads term … 3 of 5")


def test_the_steps_show_that_a_timer_ends_the_split_vote():
    sentences = Reader(LAB, "when none of them has won").follow()
    assert Mentions("S4 … timer runs out … term 2") in sentences
    assert sentences[-1] == Mentions("S4 leads term 2")


def test_the_steps_show_the_deciding_votes_and_a_candidate_that_refuses_another():
    sentences = Reader(LAB, "Whose votes decide").follow()
    assert sentences[:2] == [Mentions("S1 votes for S4"), Mentions("S3 votes for S4")]
    assert Mentions("S5 refuses … S4 … itself") in sentences
    assert sentences[-1] == Mentions("S4 leads term 1 … S1, S3 and S4")


def test_the_steps_show_how_an_old_leader_is_refused_and_steps_down():
    reader = Reader(LAB, "until only one server has an **L**")
    assert reader.leaders == {"S2": 1, "S5": 2}
    sentences = reader.follow()
    assert sentences[0] == Mentions("S4 refuses S2 … term 1 … term 2")
    refusers = {name for name, server in reader.view.servers.items() if server.refusal}
    assert refusers == {"S1", "S3", "S4", "S5"}
    assert sentences[-1] == Mentions("S2 … term 2 … steps down")
    assert reader.leaders == {"S5": 2}


def test_the_first_two_challenges_use_no_extension():
    assert [CHALLENGES[name].start(1).config for name in ("Two leaders", "Three split votes")] == [
        FIGURE_2.replace(fast_backtracking=True)
    ] * 2


@on_any_machine
def test_half_of_the_votes_elect_two_leaders_and_the_repaired_rule_one(slice_ms: float):
    reader = Reader(LAB, "repair the rule", slice_ms)
    first, *_, last = reader.follow("two leaders")
    assert reader.leaders == {"S1": 1, "S2": 1}
    assert first == Mentions("Elected by Majority")
    assert last == Mentions("Election Safety … S1 and S2 … term 1")
    reader.follow()
    assert (len(reader.leaders), reader.violated) == (1, set())
