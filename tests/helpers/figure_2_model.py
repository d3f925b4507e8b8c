"""An exhaustive model of the logs that the paper's Figure 2 allows. It shares no code with the lab.

A server acts only on messages of its own term (§5.1), so any run can be reordered to finish one
term before the next begins. The model therefore takes the terms in turn, and tries every order of
the steps in each. A crash or a lost message is a step that is not taken. The membership is fixed,
and a leader need not append a no-op.
"""

from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

Log = tuple[int, ...]
"""The terms of a log's entries."""

Logs = tuple[Log, ...]
"""The logs of several servers. They are sorted, because the servers' names don't matter."""


class State(NamedTuple):
    """The logs at some moment of a term that has a leader."""

    leader_log: Log
    follower_logs: Logs


@cache
def reachable_logs(size: int, term: int, max_entries: int) -> frozenset[Logs]:
    """All logs that a cluster can have in this term, whether or not anybody wins it."""
    if term == 0:
        empty_logs = ((),) * size
        return frozenset([empty_logs])
    logs_with_leader = {
        tuple(sorted([state.leader_log, *state.follower_logs]))
        for state in reachable_states(size, term, max_entries)
    }
    return reachable_logs(size, term - 1, max_entries) | logs_with_leader


@cache
def reachable_states(size: int, term: int, max_entries: int) -> frozenset[State]:
    """All states after a server has won this term, if no log ever exceeds `max_entries`."""
    states: set[State] = set()
    for logs in reachable_logs(size, term - 1, max_entries):
        states.update(_elections(logs))
    unexplored_states = list(states)
    while unexplored_states:
        state = unexplored_states.pop()
        for next_state in _steps(state, term, max_entries):
            if next_state not in states:
                states.add(next_state)
                unexplored_states.append(next_state)
    return frozenset(states)


def _elections(logs: Logs) -> Iterator[State]:
    """The first state of a term, for each server that can win it (§5.2)."""
    for candidate, candidate_log in enumerate(logs):
        other_logs = logs[:candidate] + logs[candidate + 1 :]
        votes = 1 + sum(_grants_vote(log, candidate_log) for log in other_logs)
        if votes > len(logs) / 2:
            yield State(candidate_log, other_logs)


def _grants_vote(log: Log, candidate_log: Log) -> bool:
    """RequestVote RPC, receiver: the candidate's log must be at least as up to date (§5.4.1)."""
    if _last_term(candidate_log) != _last_term(log):
        return _last_term(candidate_log) > _last_term(log)
    return len(candidate_log) >= len(log)


def _last_term(log: Log) -> int:
    return log[-1] if log else 0


def _steps(state: State, term: int, max_entries: int) -> Iterator[State]:
    """The leader appends an entry, or sends any one of its entries to any follower (§5.3).

    A message with several entries has the same effect as several messages with one entry each.
    """
    leader_log, follower_logs = state
    if len(leader_log) < max_entries:
        yield State((*leader_log, term), follower_logs)
    for follower, log in enumerate(follower_logs):
        for prev_log_index in range(len(leader_log)):
            next_logs = list(follower_logs)
            next_logs[follower] = _after_append_entries(log, leader_log, prev_log_index)
            yield State(leader_log, tuple(sorted(next_logs)))


def _after_append_entries(log: Log, leader_log: Log, prev_log_index: int) -> Log:
    """AppendEntries RPC, receiver, for one entry. The step numbers are the paper's."""
    if _term_at(log, prev_log_index) != _term_at(leader_log, prev_log_index):  # 2
        return log
    index = prev_log_index + 1
    entry_term = leader_log[index - 1]
    if _term_at(log, index) == entry_term:
        return log
    return (*log[:prev_log_index], entry_term)  # 3, 4


def _term_at(log: Log, index: int) -> int | None:
    """The term of the entry at this index, counted from 1, or None if the log is too short."""
    if index > len(log):
        return None
    return _last_term(log[:index])
