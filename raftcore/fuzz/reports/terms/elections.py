"""Sentences about elections: who won with whose votes, and who did not win."""

from collections import defaultdict

from raftcore._support.natural_order import sorted_naturally
from raftcore.fuzz.reports.terms.chapter import with_verb
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId, Term
from raftcore.vocabulary.messages import RequestVoteReply
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.wording import join_with_and

Candidacy = tuple[ServerId, Term]


class Votes:
    """The votes of a run, as far as it has been told.

    Attributes:
        cast: For each voter and term, the candidates that it has voted for.
        received: For each candidate, the granted votes that have arrived in its latest election.
    """

    def __init__(self) -> None:
        self.cast: dict[tuple[ServerId, Term], set[ServerId]] = defaultdict(set)
        self.received: dict[ServerId, list[RequestVoteReply]] = defaultdict(list)

    def describe_win(self, view: ClusterView, name: ServerId, term: Term) -> str:
        """Say who voted for the winner, and what Raft would not allow. `view` is from before."""
        winner = view.servers[name]
        text = f"Term {term}: {name} wins"
        if not winner.reports_role:
            return text
        voters = sorted_naturally((view.servers.keys() - {name}) & set(winner.votes))
        if not voters:
            text += " with its own vote"
        elif len(voters) == 1:
            text += f" with the vote of {voters[0]}"
        else:
            text += f" with the votes of {join_with_and(voters)}"
        flaws = [flaw for voter in voters if (flaw := self._flaw(view, winner, voter, term))]
        if winner.votes and not is_quorum(winner.configuration, {name, *voters}):
            flaws.append("that is not a majority")
            senders = [reply.voter_id for reply in self.received[name]]
            if repeaters := [voter for voter in voters if senders.count(voter) > 1]:
                flaws[-1] += f". The vote of {join_with_and(repeaters)} has arrived more than once"
        return f"{text}, although {join_with_and(flaws)}" if flaws else text

    def _flaw(self, view: ClusterView, winner: ServerView, voter: ServerId, term: Term) -> str:
        terms = [reply.term for reply in self.received[winner.id] if reply.voter_id == voter]
        if terms and term not in terms:
            return f"the vote of {voter} is a late one from term {terms[0]}"
        if rivals := sorted_naturally(self.cast[voter, term] - {winner.id}):
            rival = "itself" if rivals[0] == voter else rivals[0]
            return f"{voter} has also voted for {rival} in this term"
        if view.reports_logs and view.servers[voter].log.end > winner.log.end:
            return f"the log of {voter} is more up to date"
        return ""


class Candidacies:
    """Elections that have begun since the last passage, without those that were won meanwhile.

    Attributes:
        positions: Where each began in the trace.
        voters, refusers: The other servers whose votes each has counted, and those that refused.
    """

    def __init__(self, wins: set[Candidacy]) -> None:
        self.positions: dict[Candidacy, int] = {}
        self.voters: dict[Candidacy, set[ServerId]] = defaultdict(set)
        self.refusers: dict[Candidacy, set[ServerId]] = defaultdict(set)
        self._wins = wins

    def sentences(self) -> list[str]:
        """First the elections that are never won, and then those that will be."""
        losses = [candidacy for candidacy in self.positions if candidacy not in self._wins]
        sentences = self._describe_losses(losses) if losses else []
        for name, term in self.positions:
            if (name, term) in self._wins:
                sentences.append(f"{name} starts an election for term {term}")
        return sentences

    def _describe_losses(self, losses: list[Candidacy]) -> list[str]:
        names = sorted_naturally({name for name, _ in losses})
        terms = sorted({term for _, term in losses})
        period = f"term {terms[0]}"
        if len(terms) > 1:
            period = f"terms {terms[0]} {'and' if len(terms) == 2 else 'to'} {terms[-1]}"
        if len(losses) == 1:
            sentences = [f"{names[0]} starts an election for {period}, but does not win it"]
            if refusers := sorted_naturally(self.refusers[losses[0]]):
                sentences.append(f"{with_verb(refusers, 'refuses', 'refuse')} to vote for it")
            return sentences
        subject = with_verb(names, "starts", "start")
        verb = "wins" if len(names) == 1 else "win"
        sentences = [f"{subject} elections for {period}, but {verb} none of them"]
        most_votes = max(len({loss[0], *self.voters[loss]}) for loss in losses)
        if any(self.refusers[loss] for loss in losses):
            votes = "its own vote" if most_votes == 1 else f"{most_votes} votes"
            sentences.append(f"no candidate gets more than {votes}")
        return sentences
