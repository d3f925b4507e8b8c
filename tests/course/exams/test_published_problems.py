"""`can_arise` agrees with the published answers to problems about logs.

A log is the list of its entries' terms, and None is a log that the problem does not show.
"""

import pytest
from helpers.exam_runs import check_run, named

from raftcore import ConfigError
from raftcore.course import can_arise


def check_answer(logs: list, is_possible: bool, **given):
    answer = can_arise(named(logs), **given)
    assert answer.possible is is_possible
    if is_possible:
        check_run(answer, named(logs), **given)
    else:
        assert "§" in answer.text


# The quiz of the Raft user study, from Diego Ongaro's dissertation:
# https://github.com/ongardie/dissertation, in the folder userstudymaterials.


@pytest.mark.parametrize(
    "log, is_possible",
    [
        pytest.param([1, 1, 3, 2, 2], False, id="a"),
        pytest.param([1, 1, 2, 2, 2, 3], True, id="b"),
        pytest.param([1, 1, 3, 3, 5], True, id="c"),
    ],
)
def test_quiz_question_1_can_this_log_arise(log: list, is_possible: bool):
    # The question does not give the cluster's size.
    check_answer([log, None, None], is_possible)


def test_quiz_question_1_d_has_a_hole_that_cannot_be_typed():
    with pytest.raises(ConfigError):
        can_arise(named([[1, 1, None, 2, 2, 2, 2], None, None]))


def test_quiz_question_2_shows_possible_logs():
    logs = [[1, 1, 2, 2, 2, 2, 4], [1, 1, 1, 3], [1, 1, 2, 2, 2], [1], [1, 1, 2, 2, 2, 2]]
    check_answer(logs, is_possible=True, term=4, leader="S1")


@pytest.mark.parametrize(
    "follower_log, is_possible",
    [
        pytest.param([1, 1, 2, 2, 3], False, id="a"),
        pytest.param([1, 1, 2, 2, 4, 5], False, id="b"),
        pytest.param([1, 1, 6, 6, 6, 6, 6], True, id="c"),
        pytest.param([1, 1, 3, 3, 2, 2], False, id="d"),
        pytest.param([1, 1, 1, 1, 1, 1], True, id="e"),
    ],
)
def test_quiz_question_3_can_a_follower_have_this_log(follower_log: list, is_possible: bool):
    logs = [[1, 1, 3, 3, 3, 5], follower_log, None, None, None, None]
    check_answer(logs, is_possible, term=7, leader="S1")


# Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm", USENIX ATC 2014.


def test_figure_6_shows_possible_logs():
    logs = [
        [1, 1, 1, 2, 3, 3, 3, 3],
        [1, 1, 1, 2, 3],
        [1, 1, 1, 2, 3, 3, 3, 3],
        [1, 1],
        [1, 1, 1, 2, 3, 3, 3],
    ]
    check_answer(logs, is_possible=True)


def test_figure_7_shows_possible_logs():
    logs = [
        [1, 1, 1, 4, 4, 5, 5, 6, 6, 6],
        [1, 1, 1, 4, 4, 5, 5, 6, 6],
        [1, 1, 1, 4],
        [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6],
        [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7],
        [1, 1, 1, 4, 4, 4, 4],
        [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3],
    ]
    check_answer(logs, is_possible=True, term=8, leader="S1")


@pytest.mark.parametrize(
    "logs, given",
    [
        pytest.param([[1, 2, 4], [1, 2], [1, 2], [1], [1, 3]], {}, id="c"),
        pytest.param(
            [[1, 2, 4], [1, 2], [1, 2], [1], [1, 3]], {"term": 4, "leader": "S1"}, id="c-leader"
        ),
        pytest.param([[1, 3], [1, 3], [1, 3], [1, 3], [1, 3]], {}, id="d"),
        pytest.param([[1, 2, 4], [1, 2, 4], [1, 2, 4], [1], [1, 3]], {}, id="e"),
    ],
)
def test_figure_8_shows_possible_logs(logs: list, given: dict):
    check_answer(logs, is_possible=True, **given)


# Jon Gjengset, "Raft Q&A", 2016: https://github.com/jonhoo/thesquareplanet.com.


def test_the_question_about_heartbeats_and_conflicting_entries_shows_possible_logs():
    check_answer([[1, 1, 1], [2, 2], [2, 2]], is_possible=True)


# Ongaro's reply in https://github.com/ongardie/raftscope/pull/15.


def test_the_question_about_committing_an_earlier_terms_entry_shows_possible_logs():
    check_answer([[1], [1], [1], [1], [1]], is_possible=True)
