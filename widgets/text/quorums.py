"""Counts of voters in words, such as "3 of 5 support S1: a majority".

A configuration has one group of voters, or two if it is joint (§6). Each needs its own majority.
"""

from collections.abc import Container, Iterable
from typing import NamedTuple

from msgspec import Struct

from raftcore.facts.reach import is_running, reachable_voters
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Role, ServerId
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import majority


class Quorum(Struct, frozen=True):
    """A group of voters, and those of them that are counted, such as a candidate's supporters.

    >>> Quorum(("S1", "S2", "S3"), ("S1", "S3")).is_met
    True
    """

    voters: tuple[ServerId, ...]
    counted_voters: tuple[ServerId, ...]

    @property
    def majority(self) -> int:
        return majority(len(self.voters))

    @property
    def is_met(self) -> bool:
        return len(self.counted_voters) >= self.majority

    def text(self, verb: str) -> str:
        """A clause that says how many voters do what `verb` says, and whether they are enough.

        >>> Quorum(("S1", "S2", "S3"), ("S1", "S2", "S3")).text("support S1")
        'all 3 servers support S1'
        >>> Quorum(("S1", "S2", "S3"), ("S1",)).text("run")
        '1 of 3 runs: a majority is 2'
        """
        if len(self.counted_voters) == len(self.voters) > 1:
            return f"all {len(self.voters)} servers {verb}"
        verdict = "a majority" if self.is_met else f"a majority is {self.majority}"
        return f"{self.count_text(verb)}: {verdict}"

    def count_text(self, verb: str) -> str:
        """A clause such as "2 of 3 vote for S1", or "1 of 3 votes for S1"."""
        first_word, space, rest = verb.partition(" ")
        ending = "s" if len(self.counted_voters) == 1 else ""
        return f"{tally([self])} {first_word}{ending}{space}{rest}"


class CurrentQuorums(NamedTuple):
    """A configuration's groups of voters. `verb` says what is counted, such as "support S1"."""

    configuration: Configuration
    verb: str
    groups: list[Quorum]


def quorums(configuration: Configuration, supporters: Container[ServerId]) -> list[Quorum]:
    """The groups of a configuration that each need a majority."""
    return [
        Quorum(voters, tuple(name for name in voters if name in supporters))
        for voters in configuration.voter_groups
    ]


def tally(groups: Iterable[Quorum]) -> str:
    """The number of counted voters in each group: "3 of 5", or "2 of 3 and 1 of 3"."""
    return " and ".join(f"{len(group.counted_voters)} of {len(group.voters)}" for group in groups)


def true_followers(view: ClusterView, leader: ServerView) -> set[ServerId]:
    """The voters that recognize this leader and can answer it, itself among them.

    A voter that is cut off may still recognize this leader, but does not count.
    """
    reachable_names = reachable_voters(view, leader, leader.configuration)
    return {leader.id, *view.followers_of(leader).intersection(reachable_names)}


def _supporters(view: ClusterView, leader: ServerView) -> set[ServerId]:
    """The leader's followers and, until they are a quorum, reachable servers that voted for it."""
    followers = true_followers(view, leader)
    if all(group.is_met for group in quorums(leader.configuration, followers)):
        return followers
    voters = {
        server.id
        for server in view.servers.values()
        if server.current_term == leader.current_term and server.voted_for == leader.id
    }
    return followers | voters.intersection(reachable_voters(view, leader, leader.configuration))


def shown_configuration(view: ClusterView) -> Configuration:
    """The configuration by which all views label a server as a voter, a learner or not a member.

    Servers can disagree about it. The latest leader decides, since the views show its quorums and
    its followers' progress.
    """
    leader = view.latest_leader
    return leader.configuration if leader else view.configuration


def current_quorums(view: ClusterView) -> CurrentQuorums:
    """The groups of voters that matter now.

    Each group counts the supporters of the latest leader. Without a leader, it counts the votes
    of the candidate with the highest term and the most votes. Without a candidate, it counts the
    running servers.
    """
    leader = view.latest_leader
    if leader:
        return CurrentQuorums(
            leader.configuration,
            f"support {leader.id}",
            quorums(leader.configuration, _supporters(view, leader)),
        )
    candidates = [
        server for server in view.servers.values() if server.alive and server.role is Role.CANDIDATE
    ]
    if candidates:
        best_candidate = max(
            candidates, key=lambda server: (server.current_term, len(server.votes))
        )
        return CurrentQuorums(
            best_candidate.configuration,
            f"vote for {best_candidate.id}",
            quorums(best_candidate.configuration, {*best_candidate.votes, best_candidate.id}),
        )
    running_names = {server.id for server in view.servers.values() if is_running(server)}
    return CurrentQuorums(view.configuration, "run", quorums(view.configuration, running_names))
