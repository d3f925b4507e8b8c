"""Chooses the events that a told run tells. It words nothing: the narration does that.

It reads each event once, and asks for views only at a few of them. This module offers actions and
elections, `log_offers` entries and snapshots, and `client_offers` what clients ask and are told.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from raftcore.checks.violation import Violation
from raftcore.facts.outcomes import append_at, commit_at, deletion_at
from raftcore.facts.steps import step_at
from raftcore.facts.tallies import split_vote
from raftcore.facts.verdicts import verdict
from raftcore.told_runs.client_offers import ClientOffers
from raftcore.told_runs.log_offers import LogOffers
from raftcore.told_runs.offers import Offers, Purpose, Rank
from raftcore.trace.trace import Trace
from raftcore.vocabulary import actions
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply
from raftcore.vocabulary.reasons import Reason

NEVER_TOLD = frozenset({ev.TimerSet, ev.Applied, ev.QuorumHeard, ev.Synced})
"""The most frequent events, which are skipped at once."""

EVIDENCE = ev.Committed, ev.EntriesAppended, ev.LogTruncated, ev.VoteGranted, ev.Completed
"""The kinds of a violation's evidence that are told, besides the turning points."""

SEARCHED_EVENTS = 3_000
"""How far before a violation to look for steps that Figure 2 does not allow."""

MAX_CAUSES = 4

CONSEQUENCES: dict[type, tuple[type, ...]] = {
    actions.Crash: (ev.Crashed,),
    actions.Restart: (ev.Restarted, ev.Halted),
    actions.CreateServer: (ev.Created,),
    actions.TimeOut: (ev.RoleChanged, ev.PreVoteStarted),
    actions.TransferLeadership: (ev.TransferStarted, ev.TransferEnded),
    actions.TakeSnapshot: (ev.SnapshotTaken,),
}
"""An action is told by its consequence, if it has one of these at once."""

REFUSAL_RANKS = {Reason.LOG_BEHIND: Rank.POINT, Reason.LEADER_HEARD: Rank.DETAIL}


class Selection(NamedTuple):
    """The positions to tell, and the writes with the position at which each is first committed."""

    positions: list[int]
    writes: list[tuple[int, Command]]


class _Candidacy(NamedTuple):
    server: ServerId
    position: int
    episode: int
    is_first_election: bool


def select(trace: Trace, end: int, purpose: Purpose, violations: Sequence[Violation]) -> Selection:
    """Choose among the first `end` events, with those that lead to the violations."""
    offers = Offers()
    roles = _RoleOffers(trace, offers, purpose)
    logs = LogOffers(trace, offers, purpose, roles.leaders)
    clients = ClientOffers(offers, logs)
    for position, event in enumerate(trace[:end]):
        if type(event) not in NEVER_TOLD:
            roles.absorb(event, position)
            logs.absorb(event, position)
            if purpose is not Purpose.LOGS:
                clients.absorb(event, position)
    roles.finish()
    logs.finish(trace[end - 1].at_ms if end else 0.0)
    clients.finish()
    for violation in violations:
        for position in _causes(trace, violation):
            if position < end:
                offers.require(position)
    worst_rank = {Purpose.STORY: Rank.ROUTINE, Purpose.COUNTEREXAMPLE: Rank.POINT}
    positions = offers.chosen(trace, worst_rank.get(purpose, Rank.TURNING_POINT))
    return Selection(positions, logs.writes)


def _causes(trace: Trace, violation: Violation) -> Iterable[int]:
    """The violation's evidence, the last departures, and the answers before a wrong one."""
    yield from (place for place in violation.evidence if isinstance(trace[place], EVIDENCE))
    last = violation.evidence[-1]
    positions = range(max(last - SEARCHED_EVENTS, 0), last + 1)
    yield from [place for place in positions if _departs(trace, place)][-MAX_CAUSES:]
    if isinstance(trace[last], ev.Completed):
        yield from [it for it in positions if isinstance(trace[it], ev.Completed)][-MAX_CAUSES:]


def _departs(trace: Trace, position: int) -> bool:
    """Whether this event is a vote or a change of a log that Figure 2 does not allow."""
    match trace[position]:
        case ev.VoteGranted():
            step = step_at(trace, position)
            if isinstance(step.message, RequestVote) and step.before.reports_log:
                return bool(verdict(step.before, step.message).reason)
        case ev.LogTruncated() if deletion := deletion_at(trace, position):
            return not deletion.is_conflict
        case ev.EntriesAppended() if append := append_at(trace, position):
            return bool(append.refusal or append.unsent)
        case ev.Committed() if (
            commit := commit_at(trace, position)
        ) and not commit.step.before.node:
            lacks_majority = commit.confirmations and not commit.confirmations.is_met
            return bool(commit.refusal or commit.earlier_term or lacks_majority)
    return False


class _RoleOffers:
    """Offers actions, elections, transfers and membership changes.

    Attributes:
        leaders: The servers that lead after the events so far, with their terms.
    """

    def __init__(self, trace: Trace, offers: Offers, purpose: Purpose) -> None:
        self.leaders: dict[ServerId, Term] = {}
        self._trace = trace
        self._offers = offers
        self._purpose = purpose
        self._winners: dict[Term, ServerId] = {}
        self._candidacies: dict[Term, list[_Candidacy]] = {}
        self._last_vote_replies: dict[Term, int] = {}
        self._pre_votes: dict[ServerId, _Candidacy] = {}
        self._campaign_starts: dict[ServerId, int] = {}
        self._refusals: dict[int | None, int] = {}
        self._timeout_now: int | None = None
        self._lost_timeout_now: tuple[int | None, ...] = ()

    def absorb(self, event: ev.Event, position: int) -> None:
        offers = self._offers
        match event:
            case ev.MessageDelivered(message=RequestVoteReply(term=term)):
                self._last_vote_replies[term] = position
            case ev.MessageDropped(message=TimeoutNow()):
                # The sentence about its sending has any other cause.
                loss = position if event.reason is Reason.LOST else None
                self._lost_timeout_now = self._timeout_now, loss
            case ev.MessageSent(message=TimeoutNow()):
                if self._lost_timeout_now:
                    offers.add(Rank.POINT, "TimeoutNow", *self._lost_timeout_now, position)
                self._timeout_now = position
                self._lost_timeout_now = ()
            case ev.TransferStarted():
                self._lost_timeout_now = ()
            case ev.Acted():
                self._absorb_action(event.action, position)
            case ev.RoleChanged():
                self._absorb_role(event, position)
            case ev.PreVoteStarted(server=name):
                if failed := self._pre_votes.get(name):
                    rank = Rank.DETAIL if failed.is_first_election else Rank.POINT
                    offers.add(
                        rank, "pre-vote", *self._with_refusal(failed), episode=failed.episode
                    )
                self._pre_votes[name] = self._campaign(name, position)
            case ev.VoteDenied() if self._winners or event.reason is Reason.LOG_BEHIND:
                rank = REFUSAL_RANKS.get(event.reason, Rank.ROUTINE)
                start = self._campaign_starts.get(event.candidate)
                self._refusals.setdefault(start, position)
                offers.add(rank, event.reason, start, position)
            case ev.Crashed() | ev.Halted():
                self.leaders.pop(event.server, None)
                self._pre_votes.pop(event.server, None)
                offers.require(position)
            case ev.Restarted() | ev.VoteCleared() | ev.MembershipChangeEnded():
                offers.require(position)
            case ev.TransferEnded(done=False):
                offers.require(position)
            case ev.ConfigurationChanged() if event.server in self.leaders:
                offers.add(Rank.POINT, "configuration", position, member=position)

    def _absorb_action(self, action: actions.Action, position: int) -> None:
        offers = self._offers
        if isinstance(action, actions.Submit | actions.ReleaseMessage):
            return
        if isinstance(action, actions.MessageAction) and self._purpose is Purpose.STORY:
            offers.add(Rank.POINT, type(action), position, member=position)
            return
        if isinstance(action, actions.TimeOut) and self._purpose is not Purpose.STORY:
            return  # In those runs, that is how elections begin.
        offers.episode += 1
        kinds = CONSEQUENCES.get(type(action), ())
        for place in range(position + 1, self._trace.position_at(action.at_ms) if kinds else 0):
            if isinstance(self._trace[place], ev.Acted):
                break
            if isinstance(self._trace[place], kinds):
                # Staged runs force each election, and then the wins tell enough.
                is_candidacy = isinstance(self._trace[place], ev.RoleChanged)
                offers.add(
                    Rank.POINT if is_candidacy else Rank.TURNING_POINT, kinds, place, member=place
                )
                return
        offers.require(position)

    def _absorb_role(self, event: ev.RoleChanged, position: int) -> None:
        name = event.server
        has_led = self.leaders.pop(name, None) is not None
        self._pre_votes.pop(name, None)
        if event.role is Role.LEADER:
            self.leaders[name] = event.term
            self._winners[event.term] = name
            self._offers.require(position)
        elif event.role is Role.CANDIDATE:
            self._candidacies.setdefault(event.term, []).append(self._campaign(name, position))
        elif has_led:
            rank = Rank.TURNING_POINT if self._purpose is Purpose.COUNTEREXAMPLE else Rank.POINT
            self._offers.add(rank, "step down", position, member=position)

    def _campaign(self, name: ServerId, position: int) -> _Candidacy:
        self._campaign_starts[name] = position
        is_first_election = not self._winners and not self._offers.episode
        return _Candidacy(name, position, self._offers.episode, is_first_election)

    def finish(self) -> None:
        """Offer the candidacies, now that their outcomes are known."""
        for term, candidacies in self._candidacies.items():
            first = candidacies[0]
            if term in self._winners:
                for candidacy in candidacies:
                    has_won = candidacy.server == self._winners[term]
                    is_context = has_won and not candidacy.is_first_election
                    rank = Rank.CONTEXT if is_context else Rank.ROUTINE
                    kind = "candidacy", has_won
                    self._offers.add(rank, kind, candidacy.position, episode=candidacy.episode)
            elif self._purpose is Purpose.LOGS:
                self._offers.add(Rank.TURNING_POINT, "lost", first.position, member=term)
            elif len(candidacies) > 1 and (reply := self._split_at(term)):
                starts = first.position, candidacies[1].position
                self._offers.add(Rank.POINT, "split vote", *starts, reply, episode=first.episode)
            else:
                rank = Rank.DETAIL if first.is_first_election and self._winners else Rank.POINT
                positions = self._with_refusal(first)
                self._offers.add(rank, "lost election", *positions, episode=first.episode)
                self._offers.add(
                    Rank.DETAIL, "last loss", first.position, episode=first.episode, replaces=True
                )

    def _with_refusal(self, candidacy: _Candidacy) -> tuple[int | None, ...]:
        return candidacy.position, self._refusals.get(candidacy.position)

    def _split_at(self, term: Term) -> int | None:
        """The position of the reply after which the vote of this term is split, if it is."""
        position = self._last_vote_replies.get(term)
        is_split = position and split_vote(self._trace.view_after(position + 1), term)
        return position if is_split else None
