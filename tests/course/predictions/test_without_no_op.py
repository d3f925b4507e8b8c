"""Questions accept `no_op=False`, unless a missing no-op would change what they say."""

import pytest
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import Cluster, ControlError
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Answer

TEXTS = {question.answer.__name__: text for text, question in QUESTIONS.items()}
NEED_AN_ENTRY = (
    "losers",
    "removed_entries",
    "one_more_server",
    "removes_itself",
    "entries_of_reads",
    "slow_clock",
)
"""The questions that depend on whether a leader has an entry of its own term."""


def ask(name: str, cluster: Cluster) -> Answer:
    return Prediction(TEXTS[name], cluster).answer


def leader_crashed(seed: int) -> Cluster:
    cluster = Cluster(seed=seed, no_op=False)
    cluster.client().set("x", 1)
    cluster.run_for(300)
    cluster.crash(cluster.leader)
    cluster.run_for(30)
    return cluster


def new_leader(seed: int) -> Cluster:
    """The leader has no entry of its own term."""
    cluster = leader_crashed(seed)
    cluster.run_until_elected()
    cluster.restart(*(name for name, server in cluster.view.servers.items() if not server.alive))
    cluster.run_for(200)
    return cluster


@pytest.mark.parametrize("name", TEXTS)
def test_only_a_question_that_needs_the_no_op_refuses_the_setting(name: str) -> None:
    for cluster in (leader_crashed(1), new_leader(1)):
        refusal = ""
        try:
            ask(name, cluster)
        except ControlError as error:
            refusal = str(error)
        assert ("no_op" in refusal) == (name in NEED_AN_ENTRY), refusal


@pytest.mark.parametrize("seed", seeds(2, weekly=20))
def test_answers_about_a_leader_without_an_entry_follow_from_the_paper(seed: int) -> None:
    assert ask("votes_needed", leader_crashed(seed)).right == 3
    cluster = new_leader(seed)
    expected_answers = {
        "copies_needed": 3,
        "crashes_left": 2,
        "is_answered": "yes",
        "who_knows": (cluster.leader,),
        "accepting": (cluster.leader,),
        "persistent_state": ("its term", "its vote", "its log"),
        "volatile_commit_index": 0,
        "rows_in_log": 5,
        "messages_of_command": 8,
        "idle_messages": 80,
    }
    for name, expected in expected_answers.items():
        assert ask(name, cluster).is_right(expected), name


def test_a_write_takes_the_place_of_the_no_op() -> None:
    cluster = new_leader(1)
    cluster.client().set("x", 2)
    assert ask("one_more_server", cluster).right == 2
    assert ask("removes_itself", cluster).right[-1] == "another server leads"
    prediction = Prediction(TEXTS["entries_of_reads"], cluster)
    assert prediction.answer.right == prediction.run.servers[cluster.leader].last_index


@pytest.mark.parametrize("seed", seeds(3, weekly=20))
def test_the_same_entries_are_safe_as_with_a_no_op(seed: int) -> None:
    scenario = Prediction(TEXTS["figure_8"], seed=seed).scenario
    cluster = Cluster.from_scenario(replace(scenario, config=scenario.config.replace(no_op=False)))
    prediction = Prediction(TEXTS["figure_8"], cluster)
    safe_index = ask("lasting_entries", cluster).right
    prediction.run.client().set("x", 1)
    final_log = prediction.run.view.servers[prediction.run.leader].log
    kept_counts = [
        sum(old.term == new.term for old, new in zip(server.log, final_log, strict=False))
        for server in cluster.view.servers.values()
    ]
    assert max(kept_counts) >= safe_index
    assert prediction.answer.right == Prediction(TEXTS["figure_8"], seed=seed).answer.right
