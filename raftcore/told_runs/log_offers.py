"""Offers what happens to the logs: appends, copies, commits, deletions and snapshots."""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from msgspec import Struct

from raftcore.facts.tallies import confirmations
from raftcore.told_runs.offers import Offers, Purpose, Rank
from raftcore.trace.trace import Trace
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ClientId, FollowerState, Index, ServerId, Term
from raftcore.vocabulary.commands import Command, Get, OpenSession
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.reasons import Reason

LATE_MS = 150
"""A copy or a commit is late if it comes more than this long after the leader's append."""

type Request = tuple[ClientId, int]


class _Proposal(Struct):
    """A leader's append that the leader has not committed yet, and its latest early copy."""

    position: int
    episode: int
    copy: int | None = None


class LogOffers:
    """Follows the logs by their events, since a view for each commit would be slow.

    Attributes:
        last_writes: For each key, the index of its last committed write; None for custom commands.
        writes: Each write, after the position at which it is first committed.
        proposed: The requests that a leader has appended.
        commits: For each write's request, the position at which it is first committed.
        retries: For each request, the position at which its client first tried again.
    """

    def __init__(
        self, trace: Trace, offers: Offers, purpose: Purpose, leaders: Mapping[ServerId, Term]
    ) -> None:
        self.last_writes: dict[str | None, Index] = {}
        self.writes: list[tuple[int, Command]] = []
        self.retries: dict[Request, int] = {}
        self.proposed: set[Request] = set()
        self.commits: dict[Request, int] = {}
        self._highest_commit: Index = 0
        self._trace = trace
        self._offers = offers
        self._follows_logs = purpose is not Purpose.STORY
        self._leaders = leaders
        self._logs: dict[ServerId, list[Entry | None]] = defaultdict(list)
        self._proposals: dict[tuple[Index, Term], _Proposal] = {}
        self._first_commits: dict[Term, tuple[int, int]] = {}
        self._terms_with_writes: set[Term] = set()
        self._last_copies: dict[tuple[int, Term, ServerId], tuple[int, Index]] = {}
        self._switches: dict[ServerId, int] = {}

    def absorb(self, event: ev.Event, position: int) -> None:
        offers = self._offers
        match event:
            case ev.EntriesAppended(entries=[*_, last]):
                self._write(event.server, event.first_index - 1, event.entries)
                self._absorb_append(event, last, position)
            case ev.Committed() if event.index > self._highest_commit:
                self._absorb_commit(event, position)
            case ev.ProgressChanged():
                self._absorb_progress(event, position)
            case ev.LogTruncated():
                self._write(event.server, event.last_index, ())
                is_refilled = isinstance(
                    self._trace[position : position + 2][-1], ev.EntriesAppended
                )
                positions = position, position + 1 if is_refilled else None
                rank = Rank.TURNING_POINT if self._follows_logs else Rank.POINT
                member = position if self._follows_logs else None
                offers.add(rank, "deletion", *positions, member=member)
                offers.add(Rank.DETAIL, "further deletion", *positions, member=position)
            case ev.AppendRefused() if event.reason is not Reason.STALE_TERM:
                offers.add(Rank.DETAIL, "refusal", position, member=event.prev_log_index)
            case ev.SnapshotTaken() if event.server in self._leaders:
                offers.add(Rank.POINT, "snapshot", position, episode=0)
            case ev.SnapshotInstalled(server=name):
                self._write(name, len(self._logs[name]) if event.kept else 0, ())
                offers.add(Rank.POINT, "installation", self._switches.pop(name, None), position)
            case ev.Started():
                self._write(event.server, 0, event.entries)
            case ev.Restarted():
                self._write(event.server, event.kept_index, event.entries)

    def _write(self, name: ServerId, kept_index: Index, entries: Sequence[Entry]) -> None:
        log = self._logs[name]
        del log[kept_index:]
        log += [None] * (kept_index - len(log))  # those that it has only in a snapshot
        log += entries

    def _absorb_append(self, event: ev.EntriesAppended, last: Entry, position: int) -> None:
        offers = self._offers
        index = event.first_index + len(event.entries) - 1
        if event.server in self._leaders:
            request = last.client_id, last.sequence_num
            if last.sequence_num > 0 and request in self.proposed and request not in self.commits:
                retry = self.retries.get(request)
                offers.add(Rank.POINT, "second append", retry, position, member=last.term)
            self.proposed.add(request)
            if self._follows_logs:  # The first and the last one of a series are told.
                offers.add(Rank.TURNING_POINT, "first append", position, member=last.term)
                offers.add(Rank.TURNING_POINT, "append", position, member=last.term, replaces=True)
            elif last.client_id:
                self._proposals[index, last.term] = _Proposal(position, offers.episode)
                offers.add(Rank.ROUTINE, "append", position, replaces=True)
        elif self._follows_logs:
            term = max(self._leaders.values(), default=0)
            self._last_copies[offers.episode, term, event.server] = position, index
        elif event.at_ms - event.entries[0].at_ms > LATE_MS or not event.entries[0].at_ms:
            deletion = position - 1 if type(self._trace[position - 1]) is ev.LogTruncated else None
            offers.add(Rank.CONTEXT, "late copy", deletion, position, replaces=True)
        elif proposal := self._proposals.get((index, last.term)):
            proposal.copy = position

    def _absorb_commit(self, event: ev.Committed, position: int) -> None:
        offers = self._offers
        first_index = self._highest_commit + 1
        entries = self._logs[event.server][self._highest_commit : event.index]
        self._highest_commit = event.index
        term = self._leaders.get(event.server, 0)
        self._first_commits.setdefault(term, (position, offers.episode))
        if self._follows_logs:
            offers.add(Rank.TURNING_POINT, "commit", position, member=term, replaces=True)
        for index, entry in enumerate(entries, first_index):
            if entry is None:
                continue
            if entry.term < term:  # Its proposal stays, since its own leader did not commit it.
                offers.add(Rank.POINT, "older entry", position)
            else:
                proposal = self._proposals.pop((index, entry.term), None)
                if proposal and event.at_ms - self._trace[proposal.position].at_ms > LATE_MS:
                    offers.add(Rank.POINT, "late commit", proposal.position, position)
            command = entry.command
            if isinstance(command, Command) and not isinstance(command, Get | OpenSession):
                self.last_writes[getattr(command, "key", None)] = index
                self._absorb_write((entry.client_id, entry.sequence_num), command, term, position)

    def _absorb_write(self, request: Request, command: Command, term: Term, position: int) -> None:
        self.writes.append((position, command))
        self._terms_with_writes.add(term)
        if request in self.commits and request[0]:
            self._offers.add(Rank.POINT, "repeat", self.retries.get(request), position)
        self.commits.setdefault(request, position)
        self._offers.add(Rank.CONTEXT, "write", position, member=term)
        self._offers.add(Rank.DETAIL, "further write", position, replaces=True)

    def _absorb_progress(self, event: ev.ProgressChanged, position: int) -> None:
        log = self._logs[event.server]
        index = event.match_index
        entry = log[index - 1] if self._highest_commit < index <= len(log) else None
        if event.state is FollowerState.SNAPSHOT:
            self._switches.setdefault(event.follower, position)
        elif entry and entry.term < self._leaders.get(event.server, 0):  # as in Figure 8
            leader = self._trace.view_after(position + 1).servers[event.server]
            if confirmations(leader, index).is_met:
                self._offers.add(Rank.POINT, "waiting entry", position)

    def finish(self, end_ms: float) -> None:
        """Offer what is known only at the end, such as the entries that were never committed."""
        offers = self._offers
        for (_, term), proposal in self._proposals.items():
            is_stranded = end_ms - self._trace[proposal.position].at_ms > LATE_MS
            rank = Rank.POINT if is_stranded else Rank.CONTEXT
            offers.add(rank, "stranded", proposal.position, member=term, episode=proposal.episode)
            if proposal.copy:
                episode = proposal.episode
                offers.add(Rank.CONTEXT, "stranded copy", proposal.copy, episode=episode)
        for term, (position, episode) in self._first_commits.items():
            if term not in self._terms_with_writes:
                rank = Rank.CONTEXT if episode else Rank.ROUTINE
                offers.add(rank, "first commit", position, member=term, episode=episode)
        # Of the followers that end up with the same entry, the last one's sentence names them all.
        for (episode, term, _), (position, index) in sorted(
            self._last_copies.items(), key=lambda item: item[1]
        ):
            member = term, index
            offers.add(
                Rank.TURNING_POINT, "copy", position, member=member, episode=episode, replaces=True
            )
