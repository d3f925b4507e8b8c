"""Quorum arithmetic, on which safety rests. Servers, checks and views all use these functions.

A joint configuration has two groups of voters, and a quorum needs a majority in each of them (§6).
"""

from collections.abc import Collection, Container, Mapping, Sequence
from math import inf

from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.membership import Configuration


def majority(size: int) -> int:
    """How many of `size` servers are a majority.

    >>> [majority(size) for size in (1, 2, 3, 4, 5)]
    [1, 2, 2, 3, 3]
    """
    return size // 2 + 1


def has_majority(voters: Collection[ServerId], agreeing: Container[ServerId]) -> bool:
    """Whether a majority of the voters agrees.

    Servers without a vote do not count; an empty group of voters agrees, as in etcd.

    Examples:
        >>> has_majority(("S1", "S2", "S3"), {"S1", "S9"})
        False
    """
    if not voters:
        return True
    agreeing_voters = [voter for voter in voters if voter in agreeing]
    return len(agreeing_voters) >= majority(len(voters))


def groups_without_majority(
    configuration: Configuration, supporters: Container[ServerId]
) -> list[tuple[ServerId, ...]]:
    """The groups of voters in which the supporters are not a majority; at most two."""
    return [voters for voters in configuration.voter_groups if not has_majority(voters, supporters)]


def is_quorum(configuration: Configuration, agreeing: Container[ServerId]) -> bool:
    """Whether the agreeing servers can decide. A configuration without voters decides nothing.

    Examples:
        >>> joint = Configuration(("S1", "S2", "S3"), next_voters=("S3", "S4", "S5"))
        >>> is_quorum(joint, {"S1", "S2", "S3"})
        False
        >>> is_quorum(joint, {"S2", "S3", "S4"})
        True
        >>> is_quorum(Configuration(), {"S1"})
        False
    """
    return bool(configuration.voter_groups) and not groups_without_majority(configuration, agreeing)


def majority_index(voters: Collection[ServerId], indexes: Mapping[ServerId, Index]) -> float:
    """The highest index that a majority of the voters has reached (§5.3).

    It is infinity for an empty group, so that the group does not limit `quorum_index`.

    >>> majority_index("abc", {"a": 7, "b": 4, "c": 5})
    5
    >>> majority_index("abcd", {"a": 1, "b": 2, "c": 3, "d": 4})
    2
    """
    if not voters:
        return inf
    # If n voters are a majority, that many have reached the nth highest index.
    return sorted([indexes.get(voter, 0) for voter in voters])[-majority(len(voters))]


def quorum_index(configuration: Configuration, reached: Mapping[ServerId, Index]) -> Index:
    """The highest index that a quorum has reached; 0 in a configuration without voters.

    Examples:
        >>> quorum_index(Configuration(), {"S1": 7})
        0
        >>> quorum_index(Configuration((), ("S1",)), {"S1": 7})
        7
    """
    index = min(
        majority_index(configuration.voters, reached),
        majority_index(configuration.next_voters, reached),
    )
    return 0 if index == inf else int(index)


def recency(terms: Sequence[Term]) -> tuple[Term, Index]:
    """The last term and index of a log. The greater result is the more up-to-date log (§5.4.1)."""
    last_term = terms[-1] if terms else 0
    return last_term, len(terms)


def possible_voters(
    candidate: ServerId, log_ends: Mapping[ServerId, tuple[Term, Index]]
) -> set[ServerId]:
    """The servers that find the candidate's log up to date (§5.4.1), including itself.

    `log_ends` has the last term and index of each log.

    >>> sorted(possible_voters("S2", {"S1": (1, 9), "S2": (2, 3), "S3": (2, 4)}))
    ['S1', 'S2']
    """
    return {voter for voter, end in log_ends.items() if end <= log_ends[candidate]}
