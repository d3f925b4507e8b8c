"""The facts of elections: how each turns out, and whose votes a winner has."""

from collections import defaultdict
from collections.abc import Container

from raftcore._support.natural_order import sorted_naturally
from raftcore.fuzz.reports.terms.facts import Candidacy, Won
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId, Term
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.quorum import is_quorum


class Elections:
    """The elections in the first `end` events, by the positions at which they begin or are won."""

    def __init__(self, trace: Trace, end: int, note_positions: Container[int]) -> None:
        self.candidacies: dict[int, Candidacy] = {}
        self.wins: dict[int, Won] = {}
        self._trace = trace
        self._latest: dict[ServerId, Candidacy] = {}
        self._undisturbed: dict[tuple[ServerId, Term], Candidacy] = {}
        """Those begun since the last fault or note. A later refusal would be told too early."""
        self._cast: dict[tuple[ServerId, Term], set[ServerId]] = defaultdict(set)
        self._supported: set[tuple[ServerId, Term]] = set()
        self._received: dict[ServerId, list[RequestVoteReply]] = defaultdict(list)
        self._log_ends: dict[tuple[ServerId, ServerId], tuple[Term, int]] = {}
        """How each voter's log ended when it last voted for each candidate."""
        for position, event in enumerate(trace[:end]):
            if position in note_positions:
                self._undisturbed.clear()
            self._take(position, event)
        view = trace.view_after(end)
        wins = {(win.server, win.term) for win in self.wins.values()}
        for candidacy in self.candidacies.values():
            candidacy.has_supporter = (candidacy.server, candidacy.term) in self._supported
            # After a crash that undoes its start, a server may stand again for the same term.
            if (candidacy.server, candidacy.term) in wins:
                candidacy.outcome = "won"
            elif not _can_still_win(candidacy, view):
                candidacy.outcome = "lost"

    def _take(self, position: int, event: ev.Event) -> None:
        match event:
            case ev.RoleChanged(server=name, term=term) if event.role is CANDIDATE:
                candidacy = Candidacy(name, term)
                self.candidacies[position] = candidacy
                self._latest[name] = candidacy
                self._undisturbed[name, term] = candidacy
                self._received[name].clear()
            case ev.RoleChanged(server=name) if event.role is LEADER:
                self.wins[position] = self._win(self._trace.view_after(position), name, event.term)
            case ev.VoteGranted(server=name):
                log = self._trace.view_after(position).servers[name].log
                self._log_ends[name, event.candidate] = log.end
            case ev.VoteCounted(server=name, pre_vote=False) if name in self._latest:
                votes = self._trace.view_after(position + 1).servers[name].votes
                self._latest[name].votes = len({name, *votes})
            case ev.VoteDenied(pre_vote=False):
                if refused_candidacy := self._undisturbed.get((event.candidate, event.term)):
                    refused_candidacy.refusers.append(event.server)
            case ev.MessageSent(message=RequestVote(term=term)):
                # Until it asks for votes, a crash may undo a candidate's vote for itself.
                self._cast[event.source, term].add(event.source)
            case ev.MessageSent(message=RequestVoteReply(vote_granted=True) as vote):
                self._cast[vote.voter_id, vote.term].add(event.target)
                self._supported.add((event.target, vote.term))
            case ev.MessageDelivered(message=RequestVoteReply(vote_granted=True) as vote):
                self._received[event.target].append(vote)
            case ev.LinkChanged() | ev.Crashed() | ev.Restarted():
                self._undisturbed.clear()

    def _win(self, view: ClusterView, name: ServerId, term: Term) -> Won:
        winner = view.servers[name]
        if not winner.reports_role:
            return Won(name, term)
        voters = sorted_naturally((view.servers.keys() - {name}) & set(winner.votes))
        win = Won(name, term, voters)
        for voter in voters:
            terms = [vote.term for vote in self._received[name] if vote.voter_id == voter]
            if terms and term not in terms:
                win.late_votes[voter] = terms[0]
            elif rivals := sorted_naturally(self._cast[voter, term] - {name}):
                win.other_votes[voter] = rivals[0]
            elif view.reports_logs and self._log_ends.get((voter, name), (0, 0)) > winner.log.end:
                win.better_logs.append(voter)
            elif any(
                rival.term == term and voter in rival.late_votes for rival in self.wins.values()
            ):
                win.reused_voters.append(voter)
        if winner.votes and not is_quorum(winner.configuration, {name, *voters}):
            win.lacks_majority = True
            senders = [vote.voter_id for vote in self._received[name]]
            win.repeaters = [voter for voter in voters if senders.count(voter) > 1]
        return win


def _can_still_win(candidacy: Candidacy, view: ClusterView) -> bool:
    server = view.servers[candidacy.server]
    if server.role is not CANDIDATE or server.current_term != candidacy.term:
        return False
    return is_quorum(server.configuration, view.servers.keys() - set(server.denied))
