"""The questions: each has one right answer, which comes from the run, and says something about
every wrong one.
"""

import os
import re
import subprocess
import sys
from collections.abc import Mapping

import pytest
from helpers.course_seeds import SEEDS
from msgspec.structs import replace

from raftcore import FIGURE_2, PRODUCTION, Cluster, Config
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Number
from raftcore.errors import ConfigError, ControlError


def wrong_answers(prediction: Prediction) -> Mapping[object, str]:
    """Plausible wrong answers, with what a student would be told."""
    answer = prediction.answer
    return {wrong: answer.why[wrong] for wrong in answer.why if wrong != answer.right}


@pytest.mark.slow
@pytest.mark.parametrize("text", QUESTIONS)
def test_a_question_has_one_right_answer_for_every_seed(text: str) -> None:
    asked = {seed: Prediction(text, seed=seed) for seed in SEEDS}
    for seed, prediction in asked.items():
        answer = prediction.answer
        assert answer.is_right(answer.parse(answer.right)), seed
        assert re.search("§|[Tt]hesis|Figure", answer.reason), answer.reason
        if isinstance(answer, Number):
            assert not any(answer.is_right(wrong) for wrong in answer.why), (seed, answer)
        else:
            assert len(answer.options) >= 2, seed
            assert set(answer.right if isinstance(answer.right, tuple) else [answer.right]) <= set(
                answer.options
            ), seed
        assert all(wrong_answers(prediction).values()), seed
        assert prediction.view.at_ms == prediction.at_ms
    situations = [(one.answer, one.view) for one in asked.values()]
    assert len(set(map(situations.index, situations))) > len(asked) / 2, (
        "another seed makes another question"
    )
    assert Prediction(text, seed=1).answer == asked[1].answer


PRINT_ANSWERS = """
from raftcore.course.predictions import Prediction

for text in (
    "Which of these logs is impossible in Raft?",
    "Which log can't exist beside that of S1?",
):
    for seed in range(4):
        print(Prediction(text, seed=seed).answer)
"""


@pytest.mark.slow
def test_logs_to_choose_from_have_the_same_order_in_every_process() -> None:
    """With another hash seed, sets of strings have another order."""
    first, second = (
        subprocess.check_output(
            [sys.executable, "-c", PRINT_ANSWERS], env=os.environ | {"PYTHONHASHSEED": hash_seed}
        )
        for hash_seed in ("0", "1")
    )
    assert first == second


def test_the_answer_to_a_wrong_one_fits_it() -> None:
    cluster = Cluster(
        5,
        config=FIGURE_2,
        logs={"S1": "1 2", "S2": "1 2 2", "S3": "1 1 1 1", "S4": "1 2", "S5": "1"},
    )
    verdict = Prediction("Who can win the election?", cluster).commit(["S1", "S2", "S3", "S4"])
    assert re.search(r"^Not quite.*S3 can't win.* 2 of 5 .*since S1.*: S1, S2 and S4\.", verdict)


def test_the_longest_log_does_not_win() -> None:
    logs = {"S1": "1 1 1 1 1", "S2": "1 2", "S3": "1 2"}
    assert Prediction(
        "Who can win the election?", Cluster(3, config=FIGURE_2, logs=logs)
    ).answer.right == ("S2", "S3")


def test_a_question_changes_nothing_in_the_cluster() -> None:
    cluster = Cluster(5, config=FIGURE_2)
    cluster.run_for(500)
    before = cluster.trace.to_bytes()
    Prediction("How many more servers may crash without stopping commits?", cluster)
    assert cluster.trace.to_bytes() == before


def test_a_cluster_in_another_situation_is_refused(subtests: pytest.Subtests) -> None:
    cluster, one_voter = Cluster(5), Cluster(5)
    cluster.run_for(500)
    one_voter.run_for(500)
    one_voter.change_membership({"S1"})
    one_voter.run_for(1_000)
    with pytest.raises(ControlError, match="leads this cluster"):
        Prediction("Who can win the election?", cluster)
    with pytest.raises(ControlError, match=r"needs.* a leader"):
        Prediction(
            "How many more servers may crash without stopping commits?",
            Cluster(5),
        )
    for text, unsuitable in {
        "Which servers become candidates in the next term?": Cluster(1),
        "Which log can't exist beside that of S1?": Cluster(5, logs={"S1": "5 6"}),
        "Which election timeouts elect a first leader soonest?": Cluster(
            config=Config(heartbeat_ms=120)
        ),
        "In which order does this happen to the next command?": one_voter,
    }.items():
        with subtests.test(text), pytest.raises(ControlError, match="this question"):
            Prediction(text, unsuitable)


@pytest.mark.real_time
def test_a_question_that_waits_for_ever_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    """Nobody hears whether heartbeats to a crashed server get lost."""
    cluster = Cluster(
        3, config=replace(PRODUCTION, election_timeout_ms=(200, 200), delay_ms=(5, 5))
    )
    cluster.run_for(1_000)
    for name in cluster.server_ids[:2]:
        if name != cluster.leader:
            cluster.crash(name)
    monkeypatch.setattr("raftcore.course.predictions.prediction.ANSWER_LIMIT_S", 0.1)
    with pytest.raises(ControlError, match="the question has not returned"):
        Prediction("How many lost heartbeats in a row cause no election?", cluster)


def test_an_old_leader_that_is_cut_off_can_not_win() -> None:
    cluster = Cluster(5, config=FIGURE_2)
    leader = cluster.run_until_elected()
    cluster.run_for(100)  # until all logs are equal
    cluster.isolate(leader)
    # another server is a candidate, and may win while the question is answered
    cluster.run_until(lambda cluster: cluster.leader is None)
    right = Prediction("Who can win the election?", cluster).answer.right
    assert right == tuple(name for name in cluster.server_ids if name != leader)
    who, term = (
        Prediction(text, cluster)
        for text in ("Who will be the next leader?", "Which term will the next leader lead?")
    )
    cluster.run_until(lambda cluster: cluster.leader is not None)
    assert (who.answer.right, term.answer.right) == (cluster.leader, cluster.totals.term)


def test_a_question_about_what_does_not_happen_is_refused() -> None:
    cluster = Cluster(3)
    leader = cluster.run_until_elected()
    cluster.run_for(500)
    cluster.isolate(leader)
    with pytest.raises(
        ControlError,
        match=r"not fit.*does not happen",
    ):
        Prediction("A leader removes itself. In which order does this happen?", cluster)


def test_clients_on_one_side_of_a_partition_do_not_change_which_side_works() -> None:
    cluster = Cluster(5, config=FIGURE_2)
    cluster.run_for(500)
    cluster.partition({"S1", "S2", "C1"}, {"S3", "S4", "S5", "C2"})
    assert (
        Prediction("Which group of servers can still commit commands?", cluster).answer.right
        == "S3, S4 and S5"
    )


@pytest.mark.parametrize("given", ["inf", 1e999, "nan", "three"])
def test_what_no_file_can_hold_is_no_number(given: object) -> None:
    with pytest.raises(ConfigError, match="is not a number"):
        Number(right=3, reason="", unit="").parse(given)


def test_an_answer_is_for_good() -> None:
    prediction = Prediction("Who can win the election?", seed=3)
    with pytest.raises(ControlError, match="commit to an answer first"):
        _ = prediction.verdict
    with pytest.raises(ConfigError, match=r"'S9'.*choose from S1"):
        prediction.commit(["S9"])
    prediction.commit(["S1"])
    with pytest.raises(ControlError, match="seed=4"):
        prediction.commit(["S1"])


def test_an_unknown_question_names_the_closest_one() -> None:
    with pytest.raises(ConfigError, match=r"mean 'Who can win the election\?'"):
        Prediction("Who wins the election?")
    with pytest.raises(ConfigError, match="only one of"):
        Prediction("Who can win the election?", Cluster(3), seed=1)
