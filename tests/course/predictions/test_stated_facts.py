"""After a plain crash or partition, a question's facts are true, and they decide its answer."""

import re
from contextlib import suppress

import pytest

from raftcore import PRODUCTION, Cluster, ControlError
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Answer

TEXTS = {question.answer.__name__: text for text, question in QUESTIONS.items()}


def ask(name: str, cluster: Cluster) -> Answer:
    return Prediction(TEXTS[name], cluster).answer


def written(size: int, seed: int) -> tuple[Cluster, str]:
    cluster = Cluster(size, seed)
    cluster.client().set("x", 1)
    assert cluster.leader is not None
    return cluster, cluster.leader


def leader_crashed(size: int, seed: int) -> Cluster:
    cluster, leader = written(size, seed)
    cluster.run_for(100)
    cluster.crash(leader)
    return cluster


def stated_timers(answer: Answer) -> dict[str, int]:
    return {name: int(ms) for name, ms in re.findall(r"(S\d) (\d+) ms", answer.facts)}


@pytest.mark.parametrize("seed", range(1, 7))
@pytest.mark.parametrize("size", [3, 5])
def test_the_stated_times_decide_the_election(size: int, seed: int) -> None:
    cluster = leader_crashed(size, seed)
    answer = ask("next_candidates", cluster)
    timers = stated_timers(answer)
    first, second, *_ = sorted(timers, key=lambda name: timers[name])
    candidates = []
    for name, timer_ms in timers.items():
        arrival = re.search(rf"([\d.]+) ms, \S+ request reaches {name}", answer.facts)
        if name == first or (arrival and timer_ms < float(arrival[1])):
            candidates.append(name)
    assert answer.is_right(tuple(candidates))
    if timers[second] - timers[first] > 25:
        assert ask("next_leader", cluster).right == first
        assert ask("outage", cluster).is_right(timers[first] + 32)


def test_no_unmentioned_rival_takes_votes() -> None:
    answers = {}
    for seed in range(10):
        with suppress(ControlError):
            answers[seed] = ask("voters", leader_crashed(5, seed))
    assert len(answers) >= 5, "most crashes lead to a single candidate"
    for seed, answer in answers.items():
        assert answer.right == answer.options, f"seed {seed}"


@pytest.mark.parametrize("size, seed", [(3, 1), (5, 5)])
def test_the_election_that_a_crashed_leader_won_is_not_asked_about(size: int, seed: int) -> None:
    with pytest.raises(ControlError):
        ask("winner_of_term", leader_crashed(size, seed))


@pytest.mark.parametrize("follower_count", [0, 1])
def test_an_old_leader_in_a_minority_has_too_few_copies(follower_count: int) -> None:
    cluster, old = written(5, 7)
    cluster.partition([old, *cluster.followers[:follower_count]])
    cluster.submit("SET x 2", through=old)
    cluster.run_for(900)
    answer = ask("late_commitment", cluster)
    assert answer.right == "no"
    assert f"{follower_count + 1} of 5" in answer.remark("yes")
    assert "refuse" not in answer.reason
    assert old in ask("leaders_after_split", cluster).remark(1)


def test_a_stale_read_names_only_cuts_that_exist() -> None:
    cluster, old = written(5, 7)
    cluster.isolate(old)
    cluster.client().set("x", 2)
    assert "with C1" not in ask("stale_read", cluster).facts
    cluster.heal()
    with pytest.raises(ControlError):
        ask("stale_read", cluster)


def test_a_learner_gets_messages_but_is_no_part_of_a_majority() -> None:
    cluster, _ = written(4, 32)
    followers = cluster.followers
    cluster.change_membership(list(cluster.servers), learners=[cluster.create_server()])
    cluster.run_for(600)
    assert ask("crashes_left", cluster).right == 1
    assert ask("idle_messages", cluster).is_right(80)
    assert ask("rows_in_log", cluster).right == 5
    for name in followers[:2]:
        cluster.crash(name)
    assert "2 of 4" in ask("is_answered", cluster).remark("yes")
    assert "not committed" in ask("command_for_old_leader", cluster).solution


@pytest.mark.parametrize("seed", [2, 3])
def test_with_pre_vote_a_timer_alone_makes_no_candidate(seed: int) -> None:
    cluster = Cluster(5, seed, config=PRODUCTION)
    cluster.client().set("x", 1)
    assert cluster.leader is not None
    cluster.crash(cluster.leader)
    with pytest.raises(ControlError, match="pre-vote"):
        ask("next_candidates", cluster)
    assert "pre-vote" in ask("next_leader", cluster).facts
