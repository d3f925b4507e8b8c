"""Invariants of terms, votes and roles.

Each `@on` handler gets an event and its position in the trace, and sees the state before the event.
Names that end in `_at` are the trace positions of earlier events, which a violation cites as
evidence. A server's `synced_term` and `synced_vote` are what its disk holds.
"""

from collections.abc import Collection

from raftcore.checks.coverage.elections import election_started, leader_elected, vote_granted
from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import NO_POSITION
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, ServerId, Term
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.quorum import groups_without_majority
from raftcore.vocabulary.step_rules import VOTE_ONCE
from raftcore.vocabulary.wording import join_with_and


class ElectionSafety(Invariant):
    """At most one server becomes leader in a term, even if the two would not lead at
    the same time.
    """

    __slots__ = ("leader_of",)

    name = "Election Safety"
    section = "§5.2"
    premise = leader_elected

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.leader_of: dict[Term, tuple[ServerId, int]] = {}
        """The first leader of each term, and the trace position of its election."""

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        if event.role is not LEADER:
            return None
        first_leader, elected_at = self.leader_of.setdefault(event.term, (event.server, position))
        if first_leader == event.server:
            return None
        sentence = f"{first_leader} and {event.server} both became leader in term {event.term}"
        return self.violation(position, event, sentence, (first_leader, event.server), elected_at)

    @on(ev.Crashed, ev.Halted)
    def crashed(self, position: int, event: ev.Crashed | ev.Halted) -> None:
        """Forget terms that the server won as the only voter and never synced: nobody saw them."""
        for term in self.servers[event.server].unsynced_leaderships:
            leader, _ = self.leader_of.get(term, ("", NO_POSITION))
            if leader == event.server:
                del self.leader_of[term]


class ElectedByMajority(Invariant):
    """A candidate counts only votes that were sent to it in its term, and needs those of a
    majority to become leader. Joint Quorum covers the majorities of a joint configuration.
    """

    __slots__ = ()

    name = "Elected by Majority"
    section = "§5.2"
    premise = leader_elected

    @on(ev.VoteCounted)
    def counted(self, position: int, event: ev.VoteCounted) -> Violation | None:
        if event.pre_vote or self.state.has_voted(event.voter, event.term, event.server):
            return None
        sentence = (
            f"{event.server} counted a vote from {event.voter} in term {event.term}, but "
            f"{event.voter} had not voted for it in that term"
        )
        return self.violation(position, event, sentence, (event.server, event.voter))

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        if self.servers[event.server].configuration.is_joint:
            return None
        return elected_without_majority(self, position, event)


class VoteOnce(Invariant):
    """A server votes for at most one candidate in a term, even across crashes: it syncs a vote
    before it sends it.

    It may grant its vote to the same candidate again.
    """

    __slots__ = ("extra_votes", "vote_of")

    name = VOTE_ONCE
    section = "§5.2"
    premise = vote_granted

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.vote_of: dict[tuple[ServerId, Term], tuple[ServerId, int]] = {}
        """Maps (voter, term) to the first candidate voted for and that vote's trace position."""
        self.extra_votes: set[tuple[ServerId, Term, ServerId]] = set()
        """The (voter, term, candidate) of each second vote in a term.

        A second vote is reported once, although it is both saved and sent.
        """

    @on(RequestVote)
    def requested(self, position: int, event: ev.MessageSent) -> Violation | None:
        message: RequestVote = event.message  # type: ignore[assignment]  # by @on
        # A candidate that asks for votes has voted for itself.
        return self._check_vote(position, event, message.term, event.source)

    @on(RequestVoteReply)
    def replied(self, position: int, event: ev.MessageSent) -> Violation | None:
        message: RequestVoteReply = event.message  # type: ignore[assignment]  # by @on
        if message.vote_granted:
            return self._check_vote(position, event, message.term, event.target)
        return None

    def _check_vote(
        self, position: int, event: ev.MessageSent, term: Term, candidate: ServerId
    ) -> Violation | None:
        voter = self.servers[event.source]
        first_candidate, granted_at = self.vote_of.setdefault(
            (event.source, term), (candidate, position)
        )
        if (event.source, term, candidate) in self.extra_votes:
            return None
        if first_candidate != candidate:
            self.extra_votes.add((event.source, term, candidate))
            sentence = (
                f"{event.source} voted for {first_candidate} and "
                f"then for {candidate} in term {term}"
            )
            return self.violation(
                position, event, sentence, (event.source, first_candidate, candidate), granted_at
            )
        disk_has_other_vote = voter.synced_term == term and voter.synced_vote != candidate
        if voter.synced_term < term or disk_has_other_vote:
            sentence = (
                f"{event.source} voted for {candidate} in term {term}, "
                "but its disk has no such vote; after a crash it could vote again"
            )
            return self.violation(
                position, event, sentence, (event.source, candidate), voter.synced_at
            )
        return None

    @on(ev.Created)
    def created(self, position: int, event: ev.Created) -> None:
        """Forget the votes of a removed server of the same name."""
        self.vote_of = {
            (voter, term): vote
            for (voter, term), vote in self.vote_of.items()
            if voter != event.server
        }
        self.extra_votes = {
            (voter, term, candidate)
            for voter, term, candidate in self.extra_votes
            if voter != event.server
        }

    @on(ev.VoteCleared)
    def cleared(self, position: int, event: ev.VoteCleared) -> Violation | None:
        _, granted_at = self.vote_of.get((event.server, event.term), ("", NO_POSITION))
        sentence = (
            f"{event.server} forgot its vote for {event.candidate} in term {event.term}, so it can "
            "vote twice in that term"
        )
        return self.violation(position, event, sentence, (event.server,), granted_at)

    @on(ev.Synced)
    def synced(self, position: int, event: ev.Synced) -> Violation | None:
        server = self.servers[event.server]
        keeps_vote = server.synced_vote is None or server.synced_vote == event.voted_for
        if keeps_vote or event.current_term != server.synced_term:
            return None
        if event.voted_for:
            extra_vote = (event.server, event.current_term, event.voted_for)
            if extra_vote in self.extra_votes:
                return None
            self.extra_votes.add(extra_vote)
        vote = event.voted_for or "nobody"
        sentence = (
            f"{event.server} saved a vote for {server.synced_vote} and then for {vote} in term "
            f"{event.current_term}"
        )
        return self.violation(position, event, sentence, (event.server,), server.synced_at)

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> Violation | None:
        server = self.servers[event.server]
        keeps_vote = server.synced_vote is None or server.synced_vote == event.voted_for
        if keeps_vote or event.current_term != server.synced_term:
            return None
        sentence = (
            f"{event.server} lost its synced vote for {server.synced_vote} in term "
            f"{event.current_term} in a crash"
        )
        return self.violation(position, event, sentence, (event.server,), server.synced_at)


class MonotonicTerm(Invariant):
    """A server's term never decreases. A crash may only lose a term that was not synced."""

    __slots__ = ()

    name = "Monotonic Term"
    section = "§5.1"
    premise = election_started

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        server = self.servers[event.server]
        if event.term < server.term:
            return self._decrease_violation(
                position, event, server.term, event.term, server.role_at
            )
        return None

    @on(ev.Synced)
    def synced(self, position: int, event: ev.Synced) -> Violation | None:
        server = self.servers[event.server]
        term = event.current_term
        if term >= server.term:
            return None
        sentence = (
            f"{event.server} is in term {server.term}, but has saved term {term}; a crash would "
            "take it back to that term"
        )
        return self.violation(position, event, sentence, (event.server,), server.role_at)

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> Violation | None:
        server = self.servers[event.server]
        term = event.current_term
        if term >= server.synced_term:
            return None
        if server.wiped_at == NO_POSITION:
            return self._decrease_violation(
                position, event, server.synced_term, term, server.synced_at
            )
        sentence = (
            f"{server.id} restarted with a wiped disk, and went back from term "
            f"{server.synced_term} to term {term}. Raft assumes stable storage: remove "
            "such a server, and add a new one with add_server"
        )
        return self.violation(
            position, event, sentence, (server.id,), server.synced_at, server.wiped_at
        )

    def _decrease_violation(
        self,
        position: int,
        event: ev.ServerEvent,
        old_term: Term,
        new_term: Term,
        evidence_position: int,
    ) -> Violation:
        return self.violation(
            position,
            event,
            f"{event.server} went back from term {old_term} to term {new_term}",
            (event.server,),
            evidence_position,
        )


class LegalTransitions(Invariant):
    """A follower or candidate becomes a candidate in a later term, a candidate becomes leader in
    its term, and any role becomes follower.
    """

    __slots__ = ()

    name = "Legal Transitions"
    section = "Figure 4"
    premise = election_started

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        server = self.servers[event.server]
        campaigns = (
            event.role is CANDIDATE and server.role is not LEADER and event.term > server.term
        )
        wins = event.role is LEADER and server.role is CANDIDATE and event.term == server.term
        if event.role is FOLLOWER or campaigns or wins:
            return None
        old_role = f"{server.role.value} in term {server.term}"
        new_role = f"{event.role.value} in term {event.term}"
        return self.violation(
            position,
            event,
            f"{event.server} was {old_role} and became {new_role}",
            (event.server,),
            server.role_at,
        )


def elected_without_majority(
    invariant: Invariant, position: int, event: ev.RoleChanged
) -> Violation | None:
    """Report a violation of `invariant` if a new leader lacks a majority in a group of voters."""
    server = invariant.servers[event.server]
    if event.role is not LEADER:
        return None
    real_votes = {
        voter: counted_at
        for voter, counted_at in server.votes.items()
        if invariant.state.has_voted(voter, event.term, event.server)
    }
    shortfall = missing_majority(server.configuration, real_votes)
    if not shortfall:
        return None
    if real_votes:
        votes_clause = f"with the votes of {join_with_and(real_votes)}, {shortfall}"
    else:
        votes_clause = "without having collected a vote as a candidate"
    sentence = f"{event.server} became leader of term {event.term} {votes_clause}"
    return invariant.violation(
        position, event, sentence, (event.server,), server.configured_at, *real_votes.values()
    )


def missing_majority(configuration: Configuration, supporters: Collection[ServerId]) -> str:
    """A clause that names a group of voters without a majority; "" if there is a quorum.

    >>> missing_majority(Configuration(("S1", "S2", "S3"), ("S3", "S4", "S5")), {"S1", "S3"})
    'which is not a majority of S3, S4 and S5'
    """
    if not configuration.voter_groups:
        return "but its configuration has no voters"
    short_groups = groups_without_majority(configuration, supporters)
    return f"which is not a majority of {join_with_and(short_groups[0])}" if short_groups else ""
