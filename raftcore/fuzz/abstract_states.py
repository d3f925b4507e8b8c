"""Abstract states, which tell how much of Raft's behaviour a search has seen.

An abstract state is how two servers relate, without names, times and absolute numbers. There are a
few thousand at most, however long a search takes.
"""

from collections.abc import Iterator
from itertools import permutations
from typing import NamedTuple

from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role


class AbstractState(NamedTuple):
    """One server, and how it relates to another.

    Attributes:
        roles: The roles of both; None for a server that is down.
        term: -1, 0 or 1 if the first server's term is less, equal or greater.
        log_length: The same comparison for the lengths of the logs.
    """

    roles: tuple[Role | None, Role | None]
    term: int
    log_length: int
    logs_conflict: bool
    other_needs_snapshot: bool
    has_uncommitted: bool
    same_configuration: bool
    is_joint: bool


def abstract_states(view: ClusterView) -> Iterator[AbstractState]:
    """The abstract state of each ordered pair of servers."""
    return (_relate(one, other) for one, other in permutations(view.servers.values(), 2))


def _relate(one: ServerView, other: ServerView) -> AbstractState:
    shared = min(one.log.last_index, other.log.last_index)
    is_known = shared >= max(one.log.base_index, other.log.base_index)
    return AbstractState(
        roles=(one.role if one.alive else None, other.role if other.alive else None),
        term=_compare(one.current_term, other.current_term),
        log_length=_compare(one.log.last_index, other.log.last_index),
        logs_conflict=is_known and one.log.term_at(shared) != other.log.term_at(shared),
        other_needs_snapshot=one.log.base_index > other.log.last_index,
        has_uncommitted=one.commit_index < one.log.last_index,
        same_configuration=one.configuration == other.configuration,
        is_joint=one.configuration.is_joint,
    )


def _compare(one: int, other: int) -> int:
    if one == other:
        return 0
    return 1 if one > other else -1
