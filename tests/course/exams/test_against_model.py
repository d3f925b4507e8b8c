"""`can_arise` agrees with an independent model of Figure 2, on every problem of a small size."""

from itertools import combinations, combinations_with_replacement
from random import Random

import pytest
from helpers.exam_runs import check_run, named
from helpers.figure_2_model import Log, Logs, State, reachable_logs, reachable_states
from helpers.samples import sample

from raftcore.course import can_arise

PROBLEM_ENTRIES = 2
"""The maximum length of a log in the problems."""

MODEL_ENTRIES = PROBLEM_ENTRIES + 1
"""The model's logs are longer, since an entry may decide an election and then be overwritten."""

LATER_TERMS = 3
"""If a problem names no term, the model runs for this many terms after those in the logs."""


def short_logs(term: int) -> list[Log]:
    """Every log of up to `PROBLEM_ENTRIES` entries whose terms never fall or exceed `term`."""
    logs: list[Log] = []
    for length in range(PROBLEM_ENTRIES + 1):
        logs.extend(combinations_with_replacement(range(1, term + 1), length))
    return sorted(logs)


def problem_logs(count: int, term: int) -> list[Logs]:
    """Every way to give short logs to this many servers, whose names don't matter."""
    return list(combinations_with_replacement(short_logs(term), count))


def leader_problems(size: int, term: int) -> list[State]:
    """Every way to give short logs to a leader and its followers."""
    return [
        State(leader_log, follower_logs)
        for leader_log in short_logs(term)
        for follower_logs in problem_logs(size - 1, term)
    ]


def check_answers(verdicts: dict[tuple, bool], max_unknown: int = 0, **given):
    """Compare `can_arise` with the model's verdict on each problem's logs.

    Possible logs must get a yes. The lab knows only a few kinds of proofs, so up to `max_unknown`
    impossible logs may get the answer "unknown" instead of a no.
    """
    unknown_logs = []
    for logs, is_possible in verdicts.items():
        answer = can_arise(named(logs), **given)
        if answer.possible is None and not is_possible:
            unknown_logs.append(logs)
        else:
            assert answer.possible is is_possible, logs
    assert len(unknown_logs) <= max_unknown, unknown_logs


@pytest.mark.parametrize(
    "size, term, max_unknown", [(1, 3, 0), (2, 3, 0), (3, 4, 0), (4, 3, 10), (5, 3, 0)]
)
def test_logs_in_a_given_term(size: int, term: int, max_unknown: int):
    possible_logs = reachable_logs(size, term, MODEL_ENTRIES)
    verdicts = {logs: logs in possible_logs for logs in problem_logs(size, term)}
    check_answers(verdicts, max_unknown, term=term)


@pytest.mark.parametrize("size, term", [(2, 3), (3, 3), (4, 2)])
def test_logs_in_any_term(size: int, term: int):
    possible_logs = reachable_logs(size, term + LATER_TERMS, MODEL_ENTRIES)
    verdicts = {logs: logs in possible_logs for logs in problem_logs(size, term)}
    check_answers(verdicts)


@pytest.mark.parametrize("size, term", [(1, 3), (2, 3), (3, 4), (4, 3)])
def test_leader_of_a_given_term(size: int, term: int):
    possible_states = reachable_states(size, term, MODEL_ENTRIES)
    verdicts = {
        (state.leader_log, *state.follower_logs): state in possible_states
        for state in leader_problems(size, term)
    }
    check_answers(verdicts, term=term, leader="S1")


@pytest.mark.parametrize("size, term", [(2, 3), (3, 3), (4, 2)])
def test_leader_of_any_term(size: int, term: int):
    possible_states: set[State] = set()
    for leader_term in range(1, term + LATER_TERMS + 1):
        possible_states |= reachable_states(size, leader_term, MODEL_ENTRIES)
    verdicts = {
        (state.leader_log, *state.follower_logs): state in possible_states
        for state in leader_problems(size, term)
    }
    check_answers(verdicts, leader="S1")


@pytest.mark.parametrize("size, term", [(2, 3), (3, 4), (4, 4)])
def test_one_log_is_not_shown(size: int, term: int):
    possible_shown_logs: set[Logs] = set()
    for logs in reachable_logs(size, term, MODEL_ENTRIES):
        possible_shown_logs.update(combinations(logs, size - 1))
    verdicts = {(*logs, None): logs in possible_shown_logs for logs in problem_logs(size - 1, term)}
    check_answers(verdicts, term=term)


@pytest.mark.parametrize("size, term", [(3, 4), (4, 3)])
def test_longer_logs_get_a_yes_with_the_servers_in_any_order(size: int, term: int):
    random = Random(0)
    for logs in sample(sorted(reachable_logs(size, term, MODEL_ENTRIES)), every=9):
        shuffled_logs = named(random.sample(logs, size))
        assert can_arise(shuffled_logs).possible, shuffled_logs


@pytest.mark.slow
@pytest.mark.parametrize("size, term, max_entries", [(3, 4, 3), (4, 3, 3), (5, 3, 2)])
def test_possible_logs_get_a_run(size: int, term: int, max_entries: int):
    for logs in sample(sorted(reachable_logs(size, term, max_entries)), every=25):
        check_run(can_arise(named(logs)), named(logs))
