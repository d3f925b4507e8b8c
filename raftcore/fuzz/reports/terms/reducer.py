"""Reduces a trace to the facts of its story, in their order.

Faults, changes of leader, departures from Raft and answers to clients are stated one by one.
Between two of them, all that one leader does is one stretch, and so are all candidacies.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Sequence
from typing import Literal

from raftcore.fuzz.reports.story import action_texts
from raftcore.fuzz.reports.terms import facts
from raftcore.fuzz.reports.terms.elections import Elections
from raftcore.fuzz.reports.terms.replication import Obstacles, Replication, holds, judge_commit
from raftcore.trace.log_view import LogView
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import (
    Action,
    Crash,
    CreateServer,
    Heal,
    Isolate,
    Partition,
    Restart,
    TimeOut,
)
from raftcore.vocabulary.basic_types import LEADER, Address, ClientId, Index, ServerId, Term
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
)
from raftcore.vocabulary.reasons import Reason

LOG_EVENTS = {
    ev.EntriesAppended,
    ev.AppendRefused,
    ev.SnapshotInstalled,
    ev.LogTruncated,
    ev.Committed,
}


def reduce_trace(
    trace: Trace, end: int, has_details: bool, notes: Sequence[facts.Note] = ()
) -> list[facts.Stretch]:
    """The facts of the first `end` events. The details are answers, refusals and retries."""
    elections = Elections(trace, end, {note.position for note in notes})
    reducer = _Reducer(trace, end, has_details, elections)
    waiting_notes = deque(notes)
    for position, event in enumerate(trace[:end]):
        reducer.position = position
        while waiting_notes and waiting_notes[0].position <= position:
            reducer.state(waiting_notes.popleft())
        reducer.take(event)
    reducer.position = end
    reducer.end_stretches()
    for note in waiting_notes:
        reducer.state(note)
    return reducer.stretches


class _Reducer:
    """Turns events into stretches of facts. `position` is that of the current event."""

    def __init__(self, trace: Trace, end: int, has_details: bool, elections: Elections) -> None:
        self.position = 0
        self.stretches: list[facts.Stretch] = []
        self._trace = trace
        self._has_details = has_details
        self._action_texts = dict(action_texts(trace))
        self._elections = elections
        self._last_changes = {
            event.server: position
            for position, event in enumerate(trace[:end])
            if type(event) is ev.EntriesAppended
        }
        self._replications: dict[ServerId, Replication] = {}
        self._candidacies: dict[int, facts.Candidacy] = {}
        self._told_obstacles: Obstacles = set()
        self._committed: dict[Index, Entry] = {}
        self._send_counts: Counter[tuple[ClientId, int]] = Counter()
        self._first_entries: dict[tuple[ClientId, int], tuple[Index, Term]] = {}
        self._delivery: ev.MessageDelivered | None = None
        self._unhandled_by: Address | None = None
        """The target of `_delivery`, until it has done something."""
        self._latest_ids: dict[tuple[Address, Address], int] = {}
        self._term_sources: dict[tuple[Address, Term], set[Address]] = defaultdict(set)
        """Who has sent each server a message with each term."""
        self._reply_logs: dict[int, LogView] = {}
        """The log of the sender of each confirmation, by the id of the message."""
        self._confirmed_logs: dict[ServerId, dict[ServerId, LogView | None]] = defaultdict(dict)
        self._answer_positions: dict[int, int] = {}
        self._cut_positions: dict[ServerId | None, int] = {}
        self._acted_ms: float | None = None

    @property
    def _view(self) -> ClusterView:
        """The cluster just before the current event."""
        return self._trace.view_after(self.position)

    def take(self, event: ev.Event) -> None:
        self._check_for_waiting_messages(event)
        match event:
            case ev.Acted(action=action) if self.position in self._action_texts:
                self._acted_ms = event.at_ms
                self._take_action(action, self._action_texts[self.position])
            case ev.Crashed() | ev.Restarted() if event.at_ms != self._acted_ms:
                # The trace of a live cluster has only the effects of actions.
                action_type = Crash if isinstance(event, ev.Crashed) else Restart
                live_action = action_type(event.at_ms, event.server)
                self._take_action(live_action, live_action.describe())
            case ev.LinkChanged():
                self._take_link(event)
            case ev.Halted():
                self.state(event)
            case ev.RoleChanged():
                self._take_role(event)
            case ev.MessageSent(message=ClientRequest() as request, copy_of=0):
                self._send_counts[event.source, request.sequence_num] += 1
            case ev.MessageSent(message=ClientReply()):
                self._answer_positions[event.id] = self.position
            case ev.MessageSent(message=AppendEntriesReply(success=True)):
                sender = self._view.servers[event.source]
                if not sender.node:  # Another Raft may report its log only after it has replied.
                    self._reply_logs[event.id] = sender.log
            case ev.ProgressChanged():
                self._note_progress(event)
            case ev.MessageDelivered():
                self._term_sources[event.target, getattr(event.message, "term", 0)].add(
                    event.source
                )
                self._delivery = event
                self._unhandled_by = event.target
                link = event.source, event.target
                self._latest_ids[link] = max(event.id, self._latest_ids.get(link, 0))
            case ev.MessageDropped():
                self._note_failure(event.source, event.target, event.message, event.reason)
            case ev.Completed() if self._has_details and event.ok is not None:
                self.state(self._answer(event))
            case ev.ServerEvent() if type(event) in LOG_EVENTS and self._view.reports_logs:
                self._take_log_event(event)

    def state(self, fact: facts.Fact) -> None:
        self.end_stretches()
        self.stretches.append(facts.Stretch(self.position, self.position, [fact]))

    def end_stretches(self) -> None:
        """State what the leaders and candidates have done since the last single fact."""
        stretches = []
        for replication in self._replications.values():
            stated = list(replication.reduce(self._view, self._told_obstacles))
            if stated:
                stretches.append(facts.Stretch(replication.start, replication.end, stated))
        if self._candidacies:
            candidacies = self._candidacies.values()
            losses = [candidacy for candidacy in candidacies if candidacy.outcome == "lost"]
            stated = [facts.Lost(losses)] if losses else []
            stated += [candidacy for candidacy in candidacies if candidacy.outcome != "lost"]
            stretches.append(facts.Stretch(min(self._candidacies), max(self._candidacies), stated))
        self.stretches += sorted(stretches, key=lambda stretch: stretch.start)
        self._replications = {}
        self._candidacies = {}

    # ---- faults and roles

    def _take_action(self, action: Action, text: str) -> None:
        if isinstance(action, TimeOut):  # The election that it causes is told.
            return
        self.end_stretches()
        if isinstance(action, Heal | Restart | Partition):
            self._told_obstacles.clear()
        if isinstance(action, Heal | Partition | Isolate):
            next_events = self._trace[self.position + 1 : self.position + 2]
            if any(type(event) is ev.LinkChanged for event in next_events):
                change = _network_change(self._view, action, text)
                if isinstance(change, facts.CutOff) and change.is_partition:
                    self._cut_positions |= dict.fromkeys(change.servers, self.position)
                self.state(change)
            return
        match action, self.stretches[-1].facts if self.stretches else []:
            case Restart(server=name), [facts.Acted(action=Crash() as crash)] if (
                crash.server == name
            ):
                start = self.stretches[-1].start
                self.stretches[-1] = facts.Stretch(start, self.position, [facts.Rebooted(name)])
            case _:
                self.state(facts.Acted(action, text))

    def _take_link(self, event: ev.LinkChanged) -> None:
        self.end_stretches()  # A live cut has no action, and is told where it holds up an entry.
        match self.stretches[-1].facts if self.stretches else []:
            case [facts.Acted(action=CreateServer(server=event.source)) as creation]:
                creation.outsiders.append(event.target)

    def _take_role(self, event: ev.RoleChanged) -> None:
        server = self._view.servers[event.server]
        if server.role is LEADER:
            self.state(self._step_down(server, event))
        if self.position in self._elections.candidacies:
            self._candidacies[self.position] = self._elections.candidacies[self.position]
        elif event.role is LEADER:
            self._withdraw_start_of_win(event.server, event.term)
            self.state(self._elections.wins[self.position])
            self._told_obstacles.clear()

    def _withdraw_start_of_win(self, name: Address | None, term: Term) -> bool:
        """Drop the start of a successful election if nothing has happened since. True if so."""
        for start, candidacy in self._candidacies.items():
            is_latest = all(replication.end < start for replication in self._replications.values())
            is_win = (candidacy.server, candidacy.term, candidacy.outcome) == (name, term, "won")
            if is_latest and is_win:
                del self._candidacies[start]
                return True
        return False

    def _step_down(self, leader: ServerView, event: ev.RoleChanged) -> facts.SteppedDown:
        delivery = self._delivery_behind(event)
        fact = facts.SteppedDown(leader.id, event.term, delivery.source if delivery else None)
        sources = self._term_sources[leader.id, event.term]
        if not delivery and len(sources) == 1:
            [fact.source] = sources
        is_voter = leader.id in leader.configuration.all_voters
        if event.term > leader.current_term:
            tells_start = self._withdraw_start_of_win(fact.source, event.term)
            fact.reason = "election" if tells_start else "later term"
        elif not is_voter and leader.configuration_index <= leader.commit_index:
            fact.reason = "removed"
        elif self._view.config.check_quorum and not leader.node:
            fact.reason = "no majority"
        return fact

    # ---- messages

    def _check_for_waiting_messages(self, event: ev.Event) -> None:
        """Forget the delivery if it had to wait for a sync, since others may have waited too."""
        if isinstance(event, ev.ServerEvent) and event.server == self._unhandled_by:
            self._unhandled_by = None
            if isinstance(event, ev.Synced):
                self._delivery = None

    def _answer(self, event: ev.Completed) -> facts.Answered:
        route = self._trace.view_after(self.position + 1).routes.get(event.client)
        name = route.answered_by if route else None
        if name and not self._view.servers[name].alive:
            return facts.Answered(event, name, "its crash")
        sent_position = self.position
        if self._delivery and self._delivery.target == event.client:
            sent_position = self._answer_positions.get(self._delivery.id, sent_position)
        predates_cut = sent_position < self._cut_positions.get(name, 0)
        return facts.Answered(event, name, "the partition" if predates_cut else None)

    def _note_progress(self, event: ev.ProgressChanged) -> None:
        progress = self._view.servers[event.server].progress.get(event.follower)
        if not progress or progress.match_index != event.match_index:
            delivery = self._delivery_behind(event)
            log = None
            if delivery and delivery.source == event.follower:
                log = self._reply_logs.get(delivery.id)
            self._confirmed_logs[event.server][event.follower] = log

    def _note_failure(
        self, source: Address, target: Address, message: object, reason: Reason
    ) -> None:
        """Note that a message had no effect, if it had entries."""
        if isinstance(message, AppendEntries) and message.entries:
            replication = self._replication_of(source)
            replication.dropped[target] = reason
            replication.offer(message.prev_log_index + 1, message.entries)

    def _delivery_behind(self, event: ev.ServerEvent) -> ev.MessageDelivered | None:
        delivery = self._delivery
        if delivery and (delivery.at_ms, delivery.target) == (event.at_ms, event.server):
            return delivery
        return None

    def _cause_of(self, event: ev.ServerEvent) -> facts.Cause | None:
        delivery = self._delivery_behind(event)
        if not delivery or not isinstance(delivery.message, AppendEntries | AppendEntriesReply):
            return None
        servers = self._view.servers
        return facts.Cause(
            delivery.source,
            delivery.message,
            is_late=delivery.id < self._latest_ids[delivery.source, delivery.target],
            is_stale=delivery.message.term < servers[event.server].current_term,
            predates_crash=not servers[delivery.source].alive,
        )

    # ---- logs

    def _replication_of(self, leader: ServerId) -> Replication:
        replication = self._replications.setdefault(leader, Replication(leader, self.position))
        replication.end = self.position
        return replication

    def _take_log_event(self, event: ev.ServerEvent) -> None:
        server = self._view.servers[event.server]
        match event:
            case ev.EntriesAppended() if event.entries:
                self._note_entries(server, event)
            case ev.AppendRefused(reason=Reason.STALE_TERM):
                if cause := self._cause_of(event):
                    self._note_failure(cause.source, server.id, cause.message, event.reason)
            case ev.AppendRefused() if self._has_details:
                if self._last_changes.get(server.id, 0) < self.position:
                    cause = self._cause_of(event)
                    request = cause.message if cause else None
                    is_gap = isinstance(request, AppendEntries) and not holds(
                        server.log, request.prev_log_index, request.prev_log_term
                    )
                    reason = Reason.LOG_GAP if is_gap else Reason.REFUSED
                    self._replication_of(event.leader).dropped[server.id] = reason
            case ev.SnapshotInstalled():
                self.state(facts.Installed(server.id, event.last_included_index, server.leader))
            case ev.LogTruncated():
                self._note_deletion(server, event)
            case ev.Committed():
                self._note_commit(server, event)

    def _note_entries(self, server: ServerView, event: ev.EntriesAppended) -> None:
        entries = dict(enumerate(event.entries, event.first_index))
        cause = self._cause_of(event)
        leader = server.id if server.role is LEADER else server.leader or server.id
        unsent = []
        if cause and isinstance(cause.message, AppendEntries):
            leader = cause.source
            if flaw := _flaw_in_accepting(cause.message, server):
                term = server.current_term
                self.state(facts.WronglyAppended(server.id, term, list(entries), cause, flaw))
                return
            last_sent_index = cause.message.prev_log_index + len(cause.message.entries)
            unsent = [index for index in entries if index > last_sent_index]
            entries = {index: entry for index, entry in entries.items() if index <= last_sent_index}
        replication = self._replication_of(leader)
        replication.offer(event.first_index, entries.values())
        if leader == server.id:
            replication.appended.update(entries)
            self._note_repeats(replication, entries)
        elif entries:
            replication.copied[server.id].extend(entries)
        if cause and unsent:
            term = server.current_term
            self.state(facts.WronglyAppended(server.id, term, unsent, cause, "not sent"))

    def _note_repeats(self, replication: Replication, entries: dict[Index, Entry]) -> None:
        for index, entry in entries.items():
            request = entry.client_id, entry.sequence_num
            if request in self._first_entries:
                is_retry = self._send_counts[request] > 1
                replication.repeats[index] = facts.Repeat(*self._first_entries[request], is_retry)
            elif entry.client_id:
                self._first_entries[request] = index, entry.term

    def _note_deletion(self, server: ServerView, event: ev.LogTruncated) -> None:
        log = server.log
        indexes = range(max(event.last_index, log.base_index) + 1, log.last_index + 1)
        if not indexes:
            return
        lost = [index for index in indexes if self._committed.get(index) == log[index]]
        cause = self._cause_of(event)
        if not cause or cause.is_late or not _must_delete(server, indexes[0], cause.message):
            is_unconfirmed = cause is not None and _awaits_reply(
                self._view, cause, server, indexes[0]
            )
            self.state(
                facts.Deleted(server.id, indexes, cause, lost, server.commit_index, is_unconfirmed)
            )
            return
        if self._replications.keys() - {cause.source}:
            self.end_stretches()
        replication = self._replication_of(cause.source)
        replication.deleted[server.id].extend(indexes)
        replication.lost.update(lost)
        if indexes[0] <= server.last_applied:
            replication.outdated_stores.add(server.id)

    def _note_commit(self, server: ServerView, event: ev.Committed) -> None:
        """State a commit if it is news: no server has committed these entries before."""
        first_index = max(server.commit_index, server.log.base_index) + 1
        entries = enumerate(server.log.window(first_index, event.index), first_index)
        news = {index: entry for index, entry in entries if self._committed.get(index) != entry}
        if not news:
            return
        confirmed_logs = self._confirmed_logs[server.id]
        commit = judge_commit(self._view, server.id, news, self._cause_of(event), confirmed_logs)
        if rivals := news.keys() & self._committed.keys():
            commit.replaced = news[min(rivals)], self._committed[min(rivals)]
        self._committed.update(news)
        has_flaw = commit.replaced or commit.only_holders or commit.earlier_term
        if has_flaw or commit.lacks_majority or server.role is not LEADER:
            self.state(commit)
            return
        earlier_commit = self._replication_of(server.id).commit
        if earlier_commit and earlier_commit.configuration != commit.configuration:
            self.end_stretches()  # Each configuration has its own majority.
        elif earlier_commit:
            commit.indexes = earlier_commit.indexes + commit.indexes
        self._replication_of(server.id).commit = commit


def _network_change(view: ClusterView, action: Action, text: str) -> facts.Fact:
    """A `CutOff` if the action leaves two sides and concerns no client, or else its usual text."""
    names = list(view.servers)
    down = [name for name in names if not view.servers[name].alive]
    if isinstance(action, Isolate):
        return facts.CutOff(
            [action.server], [action.server] if action.server in down else [], False
        )
    if not isinstance(action, Partition):
        return facts.Acted(action, text)
    sides = [set(group) for group in action.groups if group]
    if other_names := set(names).difference(*sides):
        sides.append(other_names)
    cuts = [ends for ends, link in view.links.items() if not link.up]
    restored = [ends for ends in cuts if any(side.issuperset(ends) for side in sides)]
    if len(sides) != 2 or set().union(*sides, *cuts) != set(names):
        splits_servers = not any(side.issuperset(names) for side in sides)
        return facts.Acted(action, text, restores_links=bool(restored) and splits_servers)
    minority = [name for name in names if name in min(sides, key=len)]
    cut_counts = Counter(source for source, _ in cuts)
    was_cut_off = [name for name in names if cut_counts[name] > len(names) / 2]
    reconnected = [name for name in was_cut_off if name not in minority]
    down = [name for name in down if name in minority]
    return facts.CutOff(minority, down, True, bool(restored), reconnected)


def _awaits_reply(
    view: ClusterView, cause: facts.Cause, follower: ServerView, index: Index
) -> bool:
    """Whether a heartbeat ends before an entry that the leader has copied without moving on."""
    request = cause.message
    if not isinstance(request, AppendEntries) or request.entries or cause.is_late:
        return False
    progress = view.servers[cause.source].progress.get(follower.id)
    if not progress or follower.log.term_at(index) != request.term:
        return False
    return progress.next_index == index == request.prev_log_index + 1


def _must_delete(follower: ServerView, index: Index, message: object) -> bool:
    """Whether Raft accepts the message, and it conflicts with the log at this index (§5.3)."""
    if not isinstance(message, AppendEntries) or _flaw_in_accepting(message, follower):
        return False
    entries = dict(enumerate(message.entries, message.prev_log_index + 1))
    return index in entries and entries[index].term != follower.log.term_at(index)


def _flaw_in_accepting(
    request: AppendEntries, follower: ServerView
) -> Literal["stale term", "no match"] | None:
    """Why Raft would refuse this request (Figure 2, steps 1 and 2), if it would."""
    if request.term < follower.current_term:
        return "stale term"
    if not holds(follower.log, request.prev_log_index, request.prev_log_term):
        return "no match"
    return None
