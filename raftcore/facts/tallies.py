"""Who has voted for a candidate, who has confirmed an entry, and whether they are a majority.

Both go by the replies that were delivered. What the candidate or the leader itself counts is a
separate fact: it lags while that server is paused, and a wrong rule may count anything.
"""

from collections.abc import Container, Mapping

from msgspec import Struct

from raftcore.facts.reach import reachable_voters
from raftcore.trace.fold import VoteReply, is_for_present_request
from raftcore.trace.view import ClusterView, ServerView, confirmed_indexes
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Index, ServerId, Term
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import majority
from raftcore.vocabulary.reasons import Reason

VOTE_COUNT_RULES = ("start_election", "handle_request_vote_reply", "is_quorum")
"""The rules that decide how many votes elect a leader."""

COMMIT_RULES = ("advance_commit_index", "handle_append_entries_reply", "is_quorum")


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
    def missing_count(self) -> int:
        """How many more voters a majority needs."""
        return max(0, self.majority - len(self.counted_voters))

    @property
    def is_met(self) -> bool:
        return self.missing_count == 0


class Tally(Struct, frozen=True):
    """A count in each group of a configuration. A joint one has two: the old voters, then the new.

    Each group needs its own majority (§6).
    """

    groups: tuple[Quorum, ...]

    @property
    def is_met(self) -> bool:
        """Whether the counted voters can decide. A configuration without voters decides nothing."""
        return bool(self.groups) and all(group.is_met for group in self.groups)

    @property
    def counted_voters(self) -> list[ServerId]:
        """The counted voters of all groups, in the order of the configuration."""
        return list(dict.fromkeys(name for group in self.groups for name in group.counted_voters))

    @property
    def missing_voters(self) -> list[ServerId]:
        """The voters that are not counted, in the groups that still lack a majority."""
        names = (name for group in self.groups if not group.is_met for name in group.voters)
        counted_voters = set(self.counted_voters)
        return [name for name in dict.fromkeys(names) if name not in counted_voters]

    @property
    def missing_counts(self) -> list[int]:
        """How many more voters each group needs."""
        return [group.missing_count for group in self.groups]


def tally(configuration: Configuration, names: Container[ServerId]) -> Tally:
    """Count these servers. Those that have no vote in the configuration are left out."""
    groups = (
        Quorum(voters, tuple(name for name in voters if name in names))
        for voters in configuration.voter_groups
    )
    return Tally(tuple(groups))


class Votes(Struct, frozen=True):
    """A candidate's present election, or its present round of pre-votes (thesis 9.6).

    Attributes:
        arrived: The votes that have reached it, with its own. These make the majority.
        cast: The votes that were sent, with its own, even if they are on their way or were lost.
        refused: The voters that have refused, and why, even if their replies have not arrived.
        arrived_refusals: Those of the refusals that have reached it.
    """

    arrived: Tally
    cast: Tally
    refused: Mapping[ServerId, Reason]
    arrived_refusals: Mapping[ServerId, Reason]


def seeks_pre_votes(server: ServerView) -> bool:
    """Whether the server is collecting pre-votes (thesis 9.6)."""
    return server.alive and bool(server.pre_votes) and server.role is not LEADER


def is_campaigning(server: ServerView) -> bool:
    """Whether the server is collecting votes or pre-votes."""
    return seeks_pre_votes(server) or server.role is CANDIDATE


def arrived_votes(candidate: ServerView) -> Tally:
    """The votes of its term that have reached a candidate, with its own. Pre-votes never count.

    Late votes can still elect a candidate that has begun to ask for pre-votes again. The votes end
    with its role, so for a winner pass the server as it was just before it became leader.
    """
    has_own_vote = candidate.id in candidate.votes or candidate.voted_for == candidate.id
    own_vote = [candidate.id] if has_own_vote else []
    return tally(candidate.configuration, {*own_vote, *candidate.arrived})


def votes(candidate: ServerView) -> Votes:
    """The votes or pre-votes that a server is asking for. For a winner, see `arrived_votes`."""
    if seeks_pre_votes(candidate):
        arrived = {candidate.id, *(name for name, is_yes in candidate.replies.items() if is_yes)}
    else:
        arrived = set(arrived_votes(candidate).counted_voters)
    cast = arrived.union(candidate.cast)
    refused = {name: reason for name, reason in candidate.denied.items() if name not in cast}
    return Votes(
        arrived=tally(candidate.configuration, arrived),
        cast=tally(candidate.configuration, cast),
        refused=refused,
        arrived_refusals={name: refused[name] for name in refused if name in candidate.replies},
    )


def wins_as_raft(view: ClusterView, candidate: ServerView) -> bool:
    """Whether the candidate is known to win exactly when the votes of a majority have arrived."""
    return not candidate.node and view.uses(*VOTE_COUNT_RULES)


def split_vote(view: ClusterView, term: Term) -> dict[ServerId, Tally]:
    """The votes of each candidate if the vote of this term is split (§5.2); or else nothing.

    It is split once each candidate has the vote or a refusal of all the voters that it reaches, and
    none has a majority, although together they have one.
    """
    tallies = {}
    for server in view.servers.values():
        if not server.alive or server.current_term != term:
            continue
        if server.role is LEADER or seeks_pre_votes(server):
            return {}
        if server.role is CANDIDATE:
            election = votes(server)
            answered = {*election.arrived.counted_voters, *election.refused}
            voters = reachable_voters(view, server, server.configuration)
            if election.cast.is_met or not answered.issuperset(voters):
                return {}
            tallies[server.id] = election.arrived
    supporters = {name for count in tallies.values() for name in count.counted_voters}
    would_win = all(tally(view.servers[name].configuration, supporters).is_met for name in tallies)
    return tallies if would_win else {}


def flying_votes(view: ClusterView, candidate: ServerView) -> set[ServerId]:
    """The voters that have a vote for this candidate's present request on its way."""
    return {
        event.source
        for event in view.messages.values()
        if event.target == candidate.id
        and isinstance(event.message, VoteReply)
        and event.message.vote_granted
        and is_for_present_request(candidate, event.source, event.message)
    }


def confirmations(leader: ServerView, index: Index) -> Tally:
    """The voters that have confirmed the leader's entry at this index.

    A follower has confirmed an entry once its successful reply, of the leader's term and covering
    that entry, has reached the leader. The leader has, once it has synced the entry. A wrong
    follower may confirm what it lacks: `logs.holders` and `logs.storers` say who really has it.
    """
    return _tally_from(leader, confirmed_indexes(leader), index)


def counted_confirmations(leader: ServerView, index: Index) -> Tally | None:
    """The voters whose matchIndex covers the entry, and the leader if it has synced the entry.

    It is None if the leader's Raft does not report matchIndex.
    """
    if leader.node and not leader.progress:
        return None
    indexes = {name: progress.match_index for name, progress in leader.progress.items()}
    return _tally_from(leader, {**indexes, leader.id: leader.synced_index}, index)


def _tally_from(leader: ServerView, indexes: Mapping[ServerId, Index], index: Index) -> Tally:
    return tally(leader.configuration, {name for name in indexes if indexes[name] >= index})


def commits_as_raft(view: ClusterView, leader: ServerView) -> bool:
    """Whether the leader is known to commit by Figure 2, once a majority has confirmed an entry."""
    if leader.node or not view.uses(*COMMIT_RULES):
        return False
    # Any other rule may write a matchIndex too, such as a wrong `start_leading`.
    return not view.replaced_rules or all(
        progress.match_index <= leader.confirmed.get(name, 0)
        for name, progress in leader.progress.items()
    )
