"""After a plain crash or partition, a question's facts are true, and they decide its answer."""

import re
from collections.abc import Callable
from contextlib import suppress
from itertools import product
from random import Random

import pytest
from helpers.mentions import Mentions

from raftcore import PRODUCTION, Cluster, ControlError, ReadMode
from raftcore.checks.linearizability import check
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Answer
from raftcore.course.predictions.bank.clients import (
    READ_MODE_TEXTS,
    contradiction_text,
    random_history,
)
from raftcore.course.predictions.situations import running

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


def test_a_student_who_starts_the_timers_now_is_told_that_they_already_run() -> None:
    cluster = leader_crashed(5, 1)
    cluster.run_for(60)
    answer = ask("next_election", cluster)
    shortest_ms = min(int(ms) for ms in re.findall(r"runs for (\d+) ms", answer.facts))
    assert "already running" in answer.remark(round(cluster.now_ms + shortest_ms))
    assert "how long" in answer.remark(shortest_ms)


def test_a_crashed_server_is_not_counted_as_a_vote() -> None:
    cluster = Cluster(logs={"S1": "1 1", "S2": "1 1 1", "S3": "1 1 1", "S4": "1", "S5": "1"})
    cluster.crash("S5")
    answer = ask("possible_leaders", cluster)
    assert answer.right == ("S2", "S3")
    assert answer.why["S1"] == Mentions("2 of 5 … S2 and S3 … log … S5")
    assert answer.why["S2"] == Mentions("4 of 5")


@pytest.mark.parametrize("is_in_flight", [False, True])
def test_a_crashed_leaders_messages_are_mentioned_only_if_in_flight(is_in_flight: bool) -> None:
    cluster = Cluster()
    cluster.crash(cluster.run_until_elected())
    if not is_in_flight:
        cluster.run_for(50)
    assert ("still arrives" in ask("possible_leaders", cluster).facts) == is_in_flight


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
    neighbours = cluster.followers[:follower_count]
    cluster.partition([old, *neighbours])
    cluster.submit("SET x 2", through=old)
    cluster.run_for(900)
    answer = ask("late_commitment", cluster)
    assert answer.right == "no"
    assert f"{follower_count + 1} of 5" in answer.remark("yes")
    assert "refuse" not in answer.reason
    reach = neighbours[0] if neighbours else "no other"
    assert answer.facts == Mentions(f"{old} … reaches … {reach} … confirmed")
    assert old in ask("leaders_after_split", cluster).remark(1)


def test_a_stale_read_is_refused_if_both_leaders_have_the_same_value() -> None:
    cluster, old = written(5, 7)
    cluster.run_for(100)
    cluster.isolate(old)
    cluster.run_until_elected()
    with pytest.raises(ControlError, match="missed"):
        ask("stale_read", cluster)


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


TIMER_QUESTIONS = ["next_candidates", "next_leader", "next_term", "outage", "newest_entry"]
UNSTATED_FACTS: dict[str, Callable[[Cluster], object]] = {
    "paused": lambda cluster: cluster.pause("S2"),
    "clock": lambda cluster: cluster.set_clock_rate("S2", 1.05),
    "disk": lambda cluster: [cluster.set_disk(name, sync_ms=40) for name in cluster.server_ids],
    "loss": lambda cluster: cluster.set_config(loss=0.5),
    "from S2 to S3": lambda cluster: cluster.set_link("S2", "S3", delay_ms=3),
    "from S3 to S2": lambda cluster: cluster.set_link("S3", "S2", duplication=0.5),
    "partition": lambda cluster: cluster.cut("S2", "S3"),
    "one-way": lambda cluster: cluster.set_link("S2", "S3", up=False),
    "delayed": lambda cluster: cluster.delay_message(min(cluster.view.messages), 50),
}


@pytest.mark.parametrize("difference", UNSTATED_FACTS)
@pytest.mark.parametrize("name", TIMER_QUESTIONS)
def test_a_question_that_states_timers_refuses_what_it_does_not_state(name: str, difference: str):
    cluster, leader = written(5, 1)
    cluster.run_until(lambda: cluster.view.messages)
    UNSTATED_FACTS[difference](cluster)
    cluster.crash(leader)
    with pytest.raises(ControlError, match=f"does not fit: .*{difference}"):
        ask(name, cluster)


@pytest.mark.parametrize("name", TIMER_QUESTIONS)
def test_a_question_that_states_timers_takes_a_clean_partition(name: str):
    cluster, leader = written(5, 1)
    cluster.isolate(cluster.followers[0])
    cluster.crash(leader)
    assert stated_timers(ask(name, cluster))


def test_after_a_split_vote_only_the_candidates_can_be_worked_out():
    cluster = Cluster()
    cluster.set_timers(dict.fromkeys(cluster.server_ids, 20))
    assert ask("next_candidates", cluster).right == tuple(cluster.server_ids)
    with pytest.raises(ControlError, match="new random timeout"):
        ask("next_term", cluster)


@pytest.mark.parametrize("name", TIMER_QUESTIONS)
def test_with_pre_vote_the_timers_decide_no_election(name: str) -> None:
    cluster = Cluster(5, 2, config=PRODUCTION)
    cluster.crash(cluster.run_until_converged())
    with pytest.raises(ControlError, match="pre-vote"):
        ask(name, cluster)


@pytest.mark.parametrize("timer_ms, order", [(61.4, "before"), (60.6, "after")])
def test_a_close_race_says_whether_the_request_beats_the_timer(timer_ms: float, order: str):
    cluster = Cluster(3, delay_ms=10)
    cluster.set_timers({"S1": 50, "S2": timer_ms, "S3": 200})  # S1's requests arrive at 61 ms
    assert f"reaches S2, just {order}" in ask("next_leader", cluster).facts


def test_a_timer_that_only_a_slow_request_would_miss_is_a_race():
    cluster = Cluster(3, delay_ms=(5, 40))
    cluster.set_timers({"S1": 50, "S2": 90, "S3": 200})
    answer = ask("next_candidates", cluster)
    assert answer.right == ("S1",)
    assert "S1's request reaches S2" in answer.facts


def test_candidates_of_different_terms_are_not_in_a_race():
    logs = {"S1": "1", "S2": "1 1", "S3": "1 1 1", "S4": "1 1 1", "S5": "1 1 1"}
    cluster = Cluster(logs=logs, delay_ms=10)
    cluster.set_timers({"S1": 20, "S2": 60, "S3": 100, "S4": 200, "S5": 250})
    answer = ask("next_leader", cluster)
    assert answer.right == "S3"
    assert "request reaches" not in answer.facts


def test_a_granted_request_is_stated_although_a_refused_one_came_first():
    cluster = Cluster(logs={"S1": "1", "S2": "1 1", "S3": "1 1"}, delay_ms=10)
    cluster.set_timers({"S1": 50, "S2": 55, "S3": 200})
    answer = ask("next_candidates", cluster)
    assert "S2's request reaches S3" in answer.facts
    assert "first" not in answer.why["S3"]


def test_the_question_about_healing_says_when_the_network_heals():
    cluster, leader = written(5, 44)
    cluster.partition([leader, cluster.followers[0]])
    assert "heals now" in ask("disruption", cluster).facts


@pytest.mark.parametrize("is_first_cut_off", [False, True])
@pytest.mark.parametrize("seed", range(1, 4))
def test_an_outage_is_explained_by_the_timer_of_the_winner(seed: int, is_first_cut_off: bool):
    cluster = leader_crashed(5, seed)
    cluster.run_for(25)
    first, second, third, fourth = running(cluster.view)
    timers = {first: 100, second: 140, third: 250, fourth: 290}
    cluster.set_timers(timers)
    if is_first_cut_off:
        cluster.isolate(first)
    winner = second if is_first_cut_off else first
    answer = ask("outage", cluster)
    vote_ms = answer.right - timers[winner]
    assert answer.reason == Mentions(f"{timers[winner]} ms … {winner} … {vote_ms} ms")
    assert not answer.is_right(timers[winner]), "the votes take time too"


def test_the_question_about_an_old_leaders_command_needs_no_picture():
    cluster, leader = written(5, 7)
    follower = cluster.followers[0]
    cluster.partition([leader, follower])
    prediction = Prediction(TEXTS["command_for_old_leader"], cluster)
    assert prediction.question.in_words
    assert prediction.answer.facts == Mentions(f"5 voters … {leader} … {follower}")
    assert "commit" not in prediction.answer.facts


@pytest.mark.parametrize("check_quorum, role", [(False, "still"), (True, "stepped down")])
def test_the_student_is_told_whether_the_old_leader_still_leads(check_quorum: bool, role: str):
    cluster = Cluster(3, check_quorum=check_quorum)
    leader = cluster.run_until_converged()
    cluster.isolate(leader)
    cluster.run_for(700)
    assert ask("command_for_old_leader", cluster).facts == Mentions(f"{leader} … {role}")


@pytest.mark.parametrize(
    "mode, wrong_count, remark",
    [(ReadMode.LOG, 0, "like writes"), (ReadMode.READ_INDEX, 3, "no entry")],
)
def test_a_student_who_counts_entries_for_the_other_read_mode_is_told_why(
    mode: ReadMode, wrong_count: int, remark: str
):
    cluster = Cluster(3, reads=mode)
    leader = cluster.run_until_converged()
    answer = ask("entries_of_reads", cluster)
    assert remark in answer.remark(cluster.servers[leader].last_index + wrong_count)


@pytest.mark.parametrize("seed", range(1, 7))
@pytest.mark.parametrize("name", ["stale_read", "entries_of_reads"])
def test_a_question_about_reads_names_the_mode_and_explains_it_only_afterwards(
    name: str, seed: int
):
    prediction = Prediction(TEXTS[name], seed=seed)
    mode = prediction.cluster.config.reads
    assert mode.name in prediction.answer.facts
    assert READ_MODE_TEXTS[mode] not in prediction.answer.facts
    assert READ_MODE_TEXTS[mode] in prediction.answer.reason


def test_a_history_that_is_not_linearizable_is_explained_by_the_order_of_its_operations():
    for seed in range(300):
        operations = random_history(Random(seed))
        if check(operations):
            continue
        text = contradiction_text(operations)
        by_client = {operation.client: operation for operation in operations}
        named = [by_client[client] for client in re.findall(r"C\d", text)]
        if "Both writes" in text:
            writes = [operation for operation in operations if "SET" in str(operation)]
            pairs = list(product(writes, named))
            assert named[0].value != named[1].value, text
        else:
            pairs = list(zip(named[::2], named[1::2], strict=True))
        if "must be written" in text:
            values = [re.search(r"\b[12]\b", str(operation))[0] for operation in named]
            assert values == ["1", "2", "2", "1"], text
        assert pairs, text
        assert all(earlier.ended < later.began for earlier, later in pairs), text
    assert Prediction(TEXTS["linearizable"], seed=5).answer.reason == Mentions("writes … C5 … C4")
