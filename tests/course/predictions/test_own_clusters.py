"""On a user's cluster, a question gives the answer that Raft's rules predict, or a true refusal.

`make course-check` tries all variants. Otherwise, each question gets a few.
"""

import os
import re
from contextlib import suppress
from functools import cache
from itertools import product
from random import Random
from typing import Any

import msgspec
import pytest

from raftcore import PRODUCTION, Cluster, ControlError, Scenario
from raftcore.course.predictions import QUESTIONS, Prediction

TRIES_ALL = "COURSE_SEEDS" in os.environ
TEXTS = {question.answer.__name__: text for text, question in QUESTIONS.items()}
LONG_TIMERS = {"election_timeout_ms": (1_000, 2_000), "heartbeat_ms": 100}
SETTINGS: dict[str, dict[str, Any]] = {
    "default": {},
    "four servers": {"size": 4},
    "seven servers": {"size": 7},
    "long timers": LONG_TIMERS,
    "long delays": {**LONG_TIMERS, "delay_ms": (60, 120)},
    "short timers": {"election_timeout_ms": (20, 40), "heartbeat_ms": 8, "delay_ms": (1, 2)},
    "snapshots": {"snapshot_every": 3},
    "production": {"config": PRODUCTION},
    "loss": {"loss": 0.03},
    "regions": {
        **LONG_TIMERS,
        "regions": {"us": ["S1", "S2", "S3"], "eu": ["S4", "S5"]},
        "round_trips_ms": {("us", "eu"): 80},
    },
}
HEALTHY = ("new", "written", "workload")
SITUATIONS = (*HEALTHY, "slow follower", "follower down", "leader down", "leader cut off")


@cache  # a question leaves its cluster unchanged
def build(settings: str, situation: str, seed: int) -> Cluster:
    cluster = Cluster(seed=seed, **SETTINGS[settings])
    if situation != "new":
        for number in range(1 + seed % 3):
            cluster.client().set("x", number)
    leader = cluster.run_until_converged()
    follower = min(set(cluster.server_ids) - {leader})
    match situation:
        case "workload":
            cluster.start_workload(rate=10)
            cluster.run_for(300)
        case "slow follower":
            cluster.set_disk(follower, sync_ms=200)
        case "follower down":
            cluster.crash(follower)
        case "leader down":
            cluster.crash(leader)
        case "leader cut off":
            cluster.isolate(leader)
            cluster.run_until(lambda: cluster.leader not in (leader, None))
    return cluster


def expected_answers(cluster: Cluster, situation: str) -> dict[str, Any]:
    """What the paper predicts, for the questions that suit the situation."""
    size = len(cluster.server_ids)
    quorum = size // 2 + 1
    running = tuple(name for name, server in cluster.view.servers.items() if server.alive)
    leader = cluster.leader
    if leader is None:
        return {
            "votes_needed": quorum,
            "possible_leaders": running,
            "figure_8": "no",
            "lasting_entries": cluster.view.highest_commit,
            "newest_entry": "yes",
            "losers": (),
        }
    answers: dict[str, Any] = {"copies_needed": quorum, "who_knows": (leader,)}
    if situation == "leader cut off":
        answers["leader_after_healing"] = leader
        answers |= {"removed_entries": 0, "is_violation": "no"}
        return answers
    answers |= {
        "crashes_left": len(running) - quorum,
        "is_answered": "yes",
        "accepting": (leader,),
        "rows_in_log": len(running),
        "leaders_after_split": 1,
        "disruption": "yes",
        "one_way_partition": "no",
        "wide_area": "yes",
        "command_for_old_leader": "it is committed",
        "entries_of_reads": cluster.servers[leader].last_index,
    }
    if situation == "slow follower":
        answers["slow_disk"] = "no"
    elif situation == "follower down":
        answers["after_restart"] = leader
    else:
        answers |= {
            "one_more_server": size // 2,
            "messages_of_command": 2 * (size - 1),
            "idle_messages": (size - 1) * 1_000 / cluster.config.heartbeat_ms,
            "who_compacts": (leader,),
        }
    return answers


TRUE_REFUSALS = {
    "snapshots": "snapshot",
    "regions": "region",
    "loss": "loss|timing",
    "production": "two leaders|pre-vote",
}
"""With other settings, a question that suits the situation is refused only after a split vote."""


@pytest.mark.parametrize("name", TEXTS)
def test_an_answer_follows_from_the_paper_or_the_refusal_is_true(name: str) -> None:
    variants = list(enumerate(product(SETTINGS, SITUATIONS)))
    if not TRIES_ALL:
        variants = Random(name).sample(variants, 2)
    faults = []
    for seed, (settings, situation) in variants:
        cluster = build(settings, situation, seed)
        expected = expected_answers(cluster, situation).get(name)
        if expected is None:
            with suppress(ControlError):  # any other exception is a fault
                Prediction(TEXTS[name], cluster)
            continue
        try:
            answer = Prediction(TEXTS[name], cluster).answer
        except ControlError as error:
            reasons = ["new random timeout", TRUE_REFUSALS.get(settings)]
            if not any(reason and re.search(reason, str(error)) for reason in reasons):
                faults.append(f"{settings}, {situation}: {error}")
        else:
            if not answer.is_right(expected):
                faults.append(f"{settings}, {situation}: {answer.right}, not {expected}")
    assert not faults, "\n".join(faults)


def slowed(value: Any, is_time: bool = False) -> Any:
    """A scenario's fields, with all times multiplied by 8."""
    if isinstance(value, dict):
        return {key: slowed(item, is_time or key.endswith("_ms")) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [slowed(item, is_time) for item in value]
    return value * 8 if is_time and isinstance(value, int | float) else value


# The questions of labs 10 to 12 name absolute times, or play scripts.
@pytest.mark.parametrize("name", [name for name, text in TEXTS.items() if QUESTIONS[text].lab < 10])
def test_a_situation_in_slow_motion_has_the_same_answer(name: str) -> None:
    for seed in range(1, 7 if TRIES_ALL else 2):
        plain = Prediction(TEXTS[name], seed=seed)
        fields = slowed(msgspec.to_builtins(plain.scenario))
        cluster = Cluster.from_scenario(msgspec.convert(fields, Scenario))
        cluster.run_to(8 * plain.at_ms)
        try:
            answer = Prediction(TEXTS[name], cluster).answer
        except ControlError as error:
            if "new random timeout" in str(error):  # Only a built-in situation may split the vote.
                continue
            raise
        if getattr(answer, "unit", "") == "ms":
            assert answer.right == pytest.approx(8 * plain.answer.right, abs=8)
        else:
            assert answer.right == plain.answer.right


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    "name, settings, situation",
    [
        ("figure_8", "snapshots", "leader down"),
        ("lasting_entries", "snapshots", "leader down"),
        ("is_answered", "snapshots", "written"),
        ("crashes_left", "snapshots", "written"),
        ("accepting", "default", "new"),
        ("messages_of_command", "default", "new"),
    ],
)
def test_snapshots_and_new_sessions_change_no_answer(
    name: str, settings: str, situation: str, seed: int
) -> None:
    cluster = build(settings, situation, seed)
    assert (
        Prediction(TEXTS[name], cluster).answer.right == expected_answers(cluster, situation)[name]
    )


def test_opening_a_session_is_not_waiting_for_a_disk() -> None:
    cluster = build("default", "new", 1).fork()
    cluster.set_disk(cluster.followers[-1], sync_ms=100)
    assert Prediction(TEXTS["slow_disk"], cluster).answer.right == "no"


@pytest.mark.parametrize(
    "name, settings, reason",
    [
        ("best_timeout", "long timers", "needs heartbeat_ms"),
        ("more_servers", "regions", "without regions"),
        ("disruption", "loss", "loss"),
    ],
)
def test_a_refusal_names_a_setting_of_the_given_cluster(
    name: str, settings: str, reason: str
) -> None:
    with pytest.raises(ControlError, match=reason):
        Prediction(TEXTS[name], build(settings, "new", 1))


def test_a_workload_stops_only_in_the_fork_and_the_student_is_told() -> None:
    cluster = build("default", "workload", 1)
    assert "workload" in Prediction(TEXTS["idle_messages"], cluster).answer.facts
    assert cluster.view.workload


def test_the_last_entry_of_a_crashed_leader_arrives_before_the_election() -> None:
    cluster = Cluster()
    leader = cluster.run_until_elected()
    cluster.crash(leader)
    answer = Prediction(TEXTS["possible_leaders"], cluster).answer
    assert set(answer.right) == set(cluster.server_ids) - {leader}


def test_a_leader_that_is_busy_with_heartbeats_is_refused_for_its_bandwidth() -> None:
    def predict(bandwidth_mbps: float) -> Prediction:
        cluster = Cluster(seed=1, bandwidth_mbps=bandwidth_mbps)
        cluster.run_until_converged()
        return Prediction(TEXTS["command_for_old_leader"], cluster)

    assert predict(0.03).answer.right == "it is committed"
    with pytest.raises(ControlError, match="bandwidth"):
        predict(0.015)


def test_a_candidate_that_is_about_to_win_is_named_as_the_winner() -> None:
    cluster = Cluster()
    cluster.set_timers({"S2": 20})
    cluster.run_for(21)
    answer = Prediction(TEXTS["next_term"], cluster).answer
    assert answer.right == 1
    assert "S2" in answer.why[2]
