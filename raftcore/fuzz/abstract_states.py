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
        logs_conflict: Whether the logs have different terms at the last index that both have.
        other_needs_snapshot: Whether the first server has compacted entries that the other lacks.
        has_uncommitted: Whether the first server's log goes beyond its commit index.
        is_joint: Whether the first server has a joint configuration.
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
    return (_relate(server, other) for server, other in permutations(view.servers.values(), 2))


def _relate(server: ServerView, other: ServerView) -> AbstractState:
    shared_index = min(server.log.last_index, other.log.last_index)
    both_know_term = shared_index >= max(server.log.base_index, other.log.base_index)
    return AbstractState(
        roles=(server.role if server.alive else None, other.role if other.alive else None),
        term=_compare(server.current_term, other.current_term),
        log_length=_compare(server.log.last_index, other.log.last_index),
        logs_conflict=both_know_term
        and server.log.term_at(shared_index) != other.log.term_at(shared_index),
        other_needs_snapshot=server.log.base_index > other.log.last_index,
        has_uncommitted=server.commit_index < server.log.last_index,
        same_configuration=server.configuration == other.configuration,
        is_joint=server.configuration.is_joint,
    )


def _compare(first: int, second: int) -> int:
    if first == second:
        return 0
    return 1 if first > second else -1
