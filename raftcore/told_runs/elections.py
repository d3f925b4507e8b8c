"""What only the history of elections shows: how each turns out, and who voted for whom."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable

from raftcore._support.natural_order import sorted_naturally
from raftcore.facts import outcomes
from raftcore.facts.logs import has_same_entry
from raftcore.facts.reach import possible_followers
from raftcore.facts.tallies import arrived_votes, seeks_pre_votes, tally, votes
from raftcore.told_runs.incidents import Candidacy, Incident, Lost, Won
from raftcore.trace.log_view import LogView
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Address, ServerId, Term
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply


class Elections:
    """The elections in the first `end` events, by the positions at which they begin or are won.

    Their outcomes and supporters are known from the start. The votes and `wins` need views, so
    `take` fills them in during the caller's pass, and the trace is folded only once.
    """

    def __init__(self, trace: Trace, end: int) -> None:
        self.candidacies: dict[int, Candidacy] = {}
        self.wins: dict[int, Won] = {}
        self._trace = trace
        self._latest: dict[tuple[ServerId, Term], Candidacy] = {}
        self._ballots: dict[tuple[ServerId, Term], dict[ServerId, LogView]] = defaultdict(dict)
        """For whom each voter has voted in each term, and with which log of its own."""
        self._received: dict[ServerId, list[RequestVoteReply]] = defaultdict(list)
        self._supported_terms: dict[ServerId, Term] = {}
        """The last term in which each server got a vote, among the elections that are told."""
        self._unlost_terms: dict[ServerId, list[Term]] = defaultdict(list)
        self._find_candidacies(end)
        self._judge_candidacies(end)

    def _find_candidacies(self, end: int) -> None:
        latest: dict[tuple[Address, Term], Candidacy] = {}
        for position, event in enumerate(self._trace[:end]):
            if type(event) is ev.RoleChanged and event.role is CANDIDATE:
                candidacy = Candidacy(event.server, event.term)
                self.candidacies[position] = latest[event.server, event.term] = candidacy
            elif type(event) is ev.MessageSent and type(event.message) is RequestVoteReply:
                key = event.target, event.message.term
                if event.message.vote_granted and not event.copy_of and key in latest:
                    latest[key].has_supporter = True

    def _judge_candidacies(self, end: int) -> None:
        changes = [event for event in self._trace[:end] if type(event) is ev.RoleChanged]
        wins = {(change.server, change.term) for change in changes if change.role is LEADER}
        last_roles = {change.server: (change.role, change.term) for change in changes}
        for candidacy in sorted(self.candidacies.values(), key=lambda candidacy: candidacy.term):
            is_running = last_roles[candidacy.server] == (CANDIDATE, candidacy.term)
            # After a crash that undoes its start, a server may stand again for the same term.
            if (candidacy.server, candidacy.term) in wins:
                candidacy.outcome = "won"
            elif not (is_running and _can_still_win(candidacy, self._trace.view_after(end))):
                candidacy.outcome = "lost"
            if candidacy.outcome != "lost":
                self._unlost_terms[candidacy.server].append(candidacy.term)

    def merged(self, candidacies: Iterable[Candidacy]) -> list[Incident]:
        """The candidacies in their order, with consecutive losses merged where that is true."""
        stated: list[Incident] = []
        names: set[ServerId] = set()
        first = last = told_term = 0
        for candidacy in candidacies:
            # What is said of the votes in a range of terms must hold for all elections in it.
            supported_term = self._supported_terms.get(candidacy.server, 0)
            if candidacy.has_supporter:
                self._supported_terms[candidacy.server] = candidacy.term
            if candidacy.server not in names:
                told_term = max(told_term, supported_term)
            names.add(candidacy.server)
            first = min(first, candidacy.term)
            last = max(last, candidacy.term)
            is_true = told_term < first and self._all_lose(names, first, last)
            if candidacy.outcome != "lost":
                stated.append(candidacy)
            elif stated and isinstance(stated[-1], Lost) and is_true:
                stated[-1].candidacies.append(candidacy)
            else:
                stated.append(Lost([candidacy]))
                names = {candidacy.server}
                first = last = candidacy.term
                told_term = supported_term
        return stated

    def _all_lose(self, names: Iterable[ServerId], first: Term, last: Term) -> bool:
        term_lists = (self._unlost_terms[name] for name in names)
        return all(bisect_left(terms, first) == bisect_right(terms, last) for terms in term_lists)

    def take(self, position: int, event: ev.Event) -> None:
        """Note what the next event adds to an election."""
        match event:
            case ev.RoleChanged(server=name, term=term) if event.role is CANDIDATE:
                self._latest[name, term] = self.candidacies[position]
                self._received[name].clear()
            case ev.RoleChanged() if event.role is LEADER:
                self.wins[position] = self._win(position)
            case ev.MessageSent(message=RequestVote(term=term)):
                # Until it asks for votes, a crash may undo a candidate's vote for itself.
                self._ballots[event.source, term][event.source] = LogView()
            case ev.MessageSent(message=RequestVoteReply(vote_granted=True, term=term), copy_of=0):
                voter = self._trace.view_after(position).servers[event.source]
                self._ballots[voter.id, term][event.target] = voter.log
            case ev.MessageDelivered(message=RequestVoteReply(vote_granted=True) as vote):
                self._received[event.target].append(vote)
                server = self._trace.view_after(position + 1).servers[event.target]
                candidacy = self._latest.get((server.id, server.current_term))
                if candidacy and server.role is CANDIDATE:
                    arrived = arrived_votes(server)
                    candidacy.votes = len(arrived.counted_voters)
                    is_split = len({group.is_met for group in arrived.groups}) > 1
                    candidacy.joint_votes = arrived if is_split else None

    def _win(self, position: int) -> Won:
        outcome = outcomes.win_at(self._trace, position)
        name = outcome.server
        log = self._trace.view_after(position).servers[name].log
        win = Won(outcome, last_term=log.end[0])
        for vote in self._received[name]:
            if vote.voter_id in outcome.refusers + outcome.nonvoters and vote.term != outcome.term:
                win.late_votes[vote.voter_id] = vote.term
        senders = [vote.voter_id for vote in self._received[name] if vote.term == outcome.term]
        for voter in sorted_naturally(set(senders)):
            ballots = self._ballots[voter, outcome.term]
            voters_log = ballots.get(name, LogView())
            last_term, last_index = voters_log.end
            if senders.count(voter) > 1:
                win.repeaters.append(voter)
            if rivals := sorted_naturally(ballots.keys() - {name}):
                win.other_votes[voter] = rivals[0]
            elif voters_log.end > log.end:
                win.better_logs.append(voter)
            elif last_term < win.last_term and not has_same_entry(log, voters_log, last_index):
                win.outranked[voter] = last_term
        return win


def _can_still_win(candidacy: Candidacy, view: ClusterView) -> bool:
    server = view.servers[candidacy.server]
    if server.role is not CANDIDATE or server.current_term != candidacy.term:
        return False
    return tally(server.configuration, view.servers.keys() - refusers_of(server)).is_met


def is_on_course(candidacy: Candidacy, view: ClusterView) -> bool:
    """Whether it can still win with the voters that it reaches now."""
    server = view.servers[candidacy.server]
    voters = set(possible_followers(view, server)).difference(refusers_of(server))
    return _can_still_win(candidacy, view) and tally(server.configuration, voters).is_met


def refusers_of(candidate: ServerView) -> list[ServerId]:
    """The servers that have refused their votes in its present election, as far as is known."""
    return [] if seeks_pre_votes(candidate) else list(votes(candidate).refused)
