"""The feedback on a wrong answer is about that answer first, and says nothing twice."""

import re
from itertools import permutations

import pytest

from raftcore import PRODUCTION, Cluster
from raftcore.course.predictions import QUESTIONS, Prediction
from raftcore.course.predictions.answers import Answer, Choice, Number, Order, Several, feedback
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import RoleChanged

TIMEOUTS = "Which election timeouts elect a first leader soonest?"


def wrong_answers(answer: Answer) -> list[object]:
    """Each wrong option, likely number and order, and the selections with the most mistakes."""
    candidates: list[object]
    if isinstance(answer, Several):
        opposite = tuple(option for option in answer.options if option not in answer.right)
        candidates = [(), answer.options, opposite]
    elif isinstance(answer, Order):
        candidates = list(permutations(answer.options))
    else:
        candidates = list(answer.why)
    return [given for given in candidates if not answer.is_right(answer.parse(given))]


@pytest.mark.parametrize("text", QUESTIONS)
def test_the_given_answer_is_named_and_explained_before_the_correct_one(text: str) -> None:
    answer = Prediction(text, seed=1).answer
    for given in map(answer.parse, wrong_answers(answer)):
        heading, remark, correction, reason = feedback(answer, given)
        if isinstance(answer, Number):
            assert f"{given:,g}" in heading
        else:
            assert all(part in heading for part in (given if type(given) is tuple else [given]))
        assert (remark, reason) == (answer.remark(given), answer.reason)
        assert answer.solution in correction
        if isinstance(answer, Choice) and " " in answer.right:
            assert answer.right not in remark
        if isinstance(answer, Order):
            early, late = re.findall("“(.+?)”", remark)[:2]
            assert given.index(early) < given.index(late)
            assert answer.right.index(late) < answer.right.index(early)
        sentences = re.split(r"(?<=\.) ", remark)
        patterns = [re.sub(r"S\d", "", sentence, count=1) for sentence in sentences]
        patterns = [pattern for pattern in patterns if "The same holds" not in pattern]
        assert len(set(patterns)) == len(patterns), remark


@pytest.mark.parametrize("text", [text for text in QUESTIONS if "next leader" in text])
def test_a_question_about_the_next_leader_is_shown_up_to_its_election(text: str) -> None:
    prediction = Prediction(text, seed=1)
    election = next(
        event
        for event in prediction.run.trace[len(prediction.cluster.trace) :]
        if isinstance(event, RoleChanged) and event.role is Role.LEADER
    )
    captions = {moment.at_ms: moment.caption for moment in prediction.key_moments}
    assert captions[election.at_ms].startswith(f"{election.server} wins term {election.term}")


def test_servers_with_the_same_explanation_share_it_and_are_all_named() -> None:
    why = {"S1": "S1 leads.", "S2": "S2 follows.", "S3": "S3 is down.", "S4": "S4 follows."}
    remark = Several(right=("S1",), why=why, reason="").remark(("S2", "S3", "S4"))
    assert re.findall(r"S\d|follows", remark) == ["S2", "follows", "S4", "S3", "S1"]


def test_a_key_that_was_never_set_is_not_said_to_be_removed() -> None:
    answer = Prediction("How many keys will the leader's snapshot have?", seed=1).answer
    assert "DELETE a" in answer.facts
    assert "SET a" not in answer.facts
    remark = answer.remark(answer.right + 1)
    assert re.search(r"\ba\b", remark)
    assert "removed" not in remark


def test_the_question_about_timeouts_states_pre_vote_and_invents_no_split_votes() -> None:
    cluster = Cluster(size=7, seed=22, config=PRODUCTION)
    cluster.run_until_elected()
    answer = Prediction(TIMEOUTS, cluster).answer
    assert "(pre-vote)" in answer.facts
    assert "split" not in answer.remark("400 to 402 ms")


def test_long_timeouts_that_elect_nobody_are_explained_by_split_votes() -> None:
    answer = Prediction(TIMEOUTS, seed=3).answer
    assert "more than 1,500 ms (600 to 602 ms)" in answer.reason
    assert "split" in answer.remark("600 to 602 ms")


def test_a_candidate_that_is_cut_off_is_not_said_to_know_a_leader() -> None:
    cluster = Cluster(3, pre_vote=False)
    cluster.run_until_converged()
    follower = cluster.followers[0]
    cluster.isolate(follower)
    cluster.run_for(700)
    answer = Prediction("Who adds a command to its log if a client asks it?", cluster).answer
    assert "knows" not in answer.why[follower]


@pytest.mark.parametrize("seed", range(28, 36))
def test_a_card_warns_if_a_message_restarts_the_timers_that_it_states(seed: int) -> None:
    prediction = Prediction("Will the next leader have the newest entry of the old one?", seed=seed)
    later_events = [event for event in prediction.run.trace if event.at_ms > prediction.at_ms]
    election = next(event for event in later_events if isinstance(event, RoleChanged))
    has_first_timer_run_out = election.at_ms == pytest.approx(prediction.at_ms + 50)
    assert has_first_timer_run_out or "restart a timer" in prediction.answer.facts
