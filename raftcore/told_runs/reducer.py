"""Reduces a trace to the incidents of its story, in their order.

Faults, changes of leader, departures from Raft and answers to clients are stated one by one.
Between two of them, all candidacies are one stretch, and so is what a leader appends, copies and
commits. A stretch is told in that order, so it ends before a step that would be out of place in it.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Mapping, Sequence
from math import inf

from raftcore.facts import outcomes
from raftcore.facts.logs import has_entry, has_same_entry, identity
from raftcore.facts.steps import Step, step_at, step_behind
from raftcore.facts.tallies import commits_as_raft, tally
from raftcore.facts.verdicts import verdict
from raftcore.told_runs import incidents
from raftcore.told_runs.action_texts import action_texts
from raftcore.told_runs.elections import Elections, is_on_course, refusers_of
from raftcore.told_runs.replication import Losses, Obstacles, Replication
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
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    ClientReply,
    ClientRequest,
    Entry,
    RequestVoteReply,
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
    trace: Trace, end: int, has_details: bool, notes: Sequence[incidents.Note] = ()
) -> list[incidents.Stretch]:
    """The incidents of the first `end` events. The details are answers, refusals and retries."""
    reducer = _Reducer(trace, end, has_details)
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
    """Turns events into stretches of incidents. `position` is that of the current event."""

    def __init__(self, trace: Trace, end: int, has_details: bool) -> None:
        self.position = 0
        self.stretches: list[incidents.Stretch] = []
        self._trace = trace
        self._has_details = has_details
        self._action_texts = dict(action_texts(trace))
        self._elections = Elections(trace, end)
        self._last_changes = {
            event.server: position
            for position, event in enumerate(trace[:end])
            if type(event) is ev.EntriesAppended
        }
        self._losses = Losses(trace)
        self._replications: dict[tuple[ServerId, Term], Replication] = {}
        self._candidacies: dict[int, incidents.Candidacy] = {}
        self._last_refusal = 0
        """The position of the latest vote that was refused in a lost election."""
        self._told_obstacles: Obstacles = set()
        self._told_message_id = 0
        self._committed: dict[Index, list[Entry]] = defaultdict(list)
        """The entries that were committed at each index. Only a departure makes them several."""
        self._last_commit: tuple[Term, Index] = (0, 0)
        self._first_entries: dict[tuple[ClientId, int], tuple[Index, Term]] = {}
        self._originals: dict[int, int] = {}
        """The id of each client's request that the network has duplicated, by that of the copy."""
        self._attempts: dict[tuple[ClientId, int], float] = {}
        """The id of each command's latest request that was appended; infinite if unknown."""
        self._latest_ids: dict[tuple[Address, Address], int] = {}
        self._confirmations: dict[tuple[Address, Address], int] = {}
        """The position at which each follower's farthest confirmation reached each leader."""
        self._answer_positions: dict[tuple[Address | None, Address], int] = {}
        self._cut_positions: dict[ServerId | None, int] = {}
        self._acted_ms: float | None = None

    @property
    def _view(self) -> ClusterView:
        """The cluster just before the current event."""
        return self._trace.view_after(self.position)

    def take(self, event: ev.Event) -> None:
        self._elections.take(self.position, event)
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
            case ev.Halted() | ev.MembershipChangeEnded() | ev.TransferEnded(done=False):
                self.state(event)
            case ev.RoleChanged():
                self._take_role(event)
            case ev.MessageSent(message=ClientRequest()) if event.copy_of:
                self._originals[event.id] = self._originals.get(event.copy_of, event.copy_of)
            case ev.MessageSent(message=ClientReply()):
                self._answer_positions[event.source, event.target] = self.position
            case ev.MessageSent(message=RequestVoteReply(vote_granted=False), copy_of=0):
                self._note_refused_vote(event.source, event.target)
            case ev.MessageDelivered():
                self._note_delivery(event)
            case ev.MessageDropped():
                self._note_failure(event.source, event.target, event.message, event.reason)
            case ev.Completed() if self._has_details:
                self.state(self._answer(event))
            case ev.ServerEvent() if type(event) in LOG_EVENTS and self._view.reports_logs:
                self._take_log_event(event)
        if isinstance(event, ev.Crashed | ev.Halted):
            self._note_stop(event.server)

    def state(self, incident: incidents.Incident) -> None:
        self.end_stretches()
        self.stretches.append(incidents.Stretch(self.position, self.position, [incident]))

    def end_stretches(self) -> None:
        """State what the leaders and candidates have done since the last single incident."""
        stretches = []
        for replication in self._replications.values():
            stated = list(replication.reduce(self._view, self._told_obstacles, self._losses))
            if stated:
                stretches.append(incidents.Stretch(replication.start, replication.end, stated))
        if self._candidacies:
            stated = self._elections.merged(self._candidacies.values())
            end = max(self._last_refusal, *self._candidacies)
            stretches.append(incidents.Stretch(min(self._candidacies), end, stated))
        self.stretches += sorted(stretches, key=lambda stretch: stretch.start)
        self._replications = {}
        self._candidacies = {}

    # ---- faults and roles

    def _take_action(self, action: Action, text: str) -> None:
        if isinstance(action, TimeOut):  # The election that it causes is told.
            return
        for candidacy in self._candidacies.values():
            if candidacy.outcome == "lost" and is_on_course(candidacy, self._view):
                candidacy.outcome = "interrupted"  # The action may be why it loses.
        self.end_stretches()
        if isinstance(action, Heal | Restart | Partition):
            self._told_obstacles.clear()
        if isinstance(action, Heal | Partition | Isolate):
            next_events = self._trace[self.position + 1 : self.position + 2]
            if any(type(event) is ev.LinkChanged for event in next_events):
                change = _network_change(self._view, action, text)
                if isinstance(change, incidents.CutOff) and change.is_partition:
                    self._cut_positions |= dict.fromkeys(change.servers, self.position)
                self.state(change)
            return
        match action, self.stretches[-1].incidents if self.stretches else []:
            case Restart(server=name), [incidents.Acted(action=Crash() as crash)] if (
                crash.server == name
            ):
                start = self.stretches[-1].start
                self.stretches[-1] = incidents.Stretch(
                    start, self.position, [incidents.Rebooted(name)]
                )
            case _:
                self.state(incidents.Acted(action, text))

    def _note_stop(self, name: ServerId) -> None:
        if transfer := self._view.servers[name].transfer:
            self.state(incidents.AbandonedTransfer(transfer))

    def _take_link(self, event: ev.LinkChanged) -> None:
        self.end_stretches()  # A live cut has no action, and is told where it holds up an entry.
        match self.stretches[-1].incidents if self.stretches else []:
            case [incidents.Acted(action=CreateServer(server=event.source)) as creation]:
                creation.outsiders.append(event.target)

    def _take_role(self, event: ev.RoleChanged) -> None:
        if self._view.servers[event.server].role is LEADER:
            outcome = outcomes.step_down_at(self._trace, self.position)
            # The start of an election can't be told after that of a later one.
            latest = next(reversed(self._candidacies.values()), None)
            is_latest = latest is not None and latest.server == outcome.source
            tells_election = is_latest and self._withdraw_start_of_win(outcome.source, event.term)
            self.state(incidents.SteppedDown(outcome, tells_election))
        if self.position in self._elections.candidacies:
            self._candidacies[self.position] = self._elections.candidacies[self.position]
        elif event.role is LEADER:
            win = self._elections.wins[self.position]
            term, index = self._last_commit
            log = self._view.servers[event.server].log
            if 0 < term < event.term and not has_entry(log, index, self._committed[index][-1].term):
                win.lacked_index = index
            self._withdraw_start_of_win(event.server, event.term)
            self.state(win)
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

    def _note_refused_vote(self, voter: ServerId, name: ServerId) -> None:
        server = self._trace.view_after(self.position + 1).servers[name]
        own = (other for other in reversed(self._candidacies.values()) if other.server == name)
        candidacy = next(own, None)
        if candidacy and candidacy.outcome == "lost" and voter in refusers_of(server):
            candidacy.refusers.append(voter)
            is_behind = server.log.end < self._view.servers[voter].log.end
            if is_behind and server.denied[voter] is Reason.LOG_BEHIND:
                candidacy.is_behind = True
            self._last_refusal = self.position

    # ---- messages

    def _note_delivery(self, event: ev.MessageDelivered) -> None:
        link = event.source, event.target
        self._latest_ids[link] = max(event.id, self._latest_ids.get(link, 0))
        if isinstance(event.message, AppendEntriesReply):
            before = self._view.servers[event.target].confirmed
            if (
                self._trace.view_after(self.position + 1).servers[event.target].confirmed
                is not before
            ):
                self._confirmations[link] = self.position

    def _answer(self, event: ev.Completed) -> incidents.Answered:
        route = self._trace.view_after(self.position + 1).routes.get(event.client)
        name = route.answered_by if route else None
        if event.ok is None:
            return incidents.Answered(event, None, None)
        if name and not self._view.servers[name].alive:
            return incidents.Answered(event, name, "its crash")
        sent_position = self._answer_positions.get((name, event.client), self.position)
        if sent_position < self._cut_positions.get(name, 0):
            return incidents.Answered(event, name, "the partition")
        has_led = name and self._trace.view_after(sent_position).servers[name].role is LEADER
        if name and has_led and self._view.servers[name].role is not LEADER:
            return incidents.Answered(event, name, "it stepped down")
        terms = [leader.current_term for leader in self._view.leaders if leader.id == name]
        is_superseded = any(term < self._view.last_elected_term for term in terms)
        return incidents.Answered(event, name, None, is_superseded)

    def _note_failure(
        self, source: Address, target: Address, message: object, reason: Reason
    ) -> None:
        """Note that a message had no effect, if it had entries."""
        if isinstance(message, AppendEntries) and message.entries:
            self._replication_of(source, message.term).add_failure(target, message, reason)

    def _tell_cause(self, step: Step) -> incidents.Cause | None:
        delivery = step.delivery
        if not delivery or not isinstance(delivery.message, incidents.CausingMessage):
            return None
        is_told = delivery.id == self._told_message_id
        self._told_message_id = delivery.id
        return incidents.Cause(
            delivery.source,
            delivery.message,
            is_late=delivery.id < self._latest_ids[delivery.source, delivery.target],
            is_stale=delivery.message.term < step.before.current_term,
            predates_crash=not self._view.servers[delivery.source].alive,
            is_told=is_told,
        )

    # ---- logs

    def _replication_of(
        self, leader: ServerId, term: Term, is_new_topic: bool = False
    ) -> Replication:
        """The leader's stretch. After a commit, only a story without details goes on with it."""
        earlier = self._replications.get((leader, term))
        if earlier and earlier.commit and (self._has_details or is_new_topic):
            self.end_stretches()
        if (leader, term) not in self._replications:
            self._replications[leader, term] = Replication(leader, term, self.position)
        self._replications[leader, term].end = self.position
        return self._replications[leader, term]

    def _end_repairs(self) -> None:
        """End the stretches if a follower has deleted entries, which is a topic of its own."""
        if any(replication.deleted for replication in self._replications.values()):
            self.end_stretches()

    def _take_log_event(self, event: ev.ServerEvent) -> None:
        server = self._view.servers[event.server]
        match event:
            case ev.EntriesAppended():
                if append := outcomes.append_at(self._trace, self.position):
                    self._note_entries(server, append)
            case ev.AppendRefused():
                self._note_refusal(event, step_at(self._trace, self.position))
            case ev.SnapshotInstalled():
                self.state(incidents.Installed(server.id, event.last_included_index, server.leader))
            case ev.LogTruncated():
                if deletion := outcomes.deletion_at(self._trace, self.position):
                    self._note_deletion(server, deletion)
            case ev.Committed():
                self._note_commit(server, event)

    def _note_refusal(self, event: ev.AppendRefused, step: Step) -> None:
        request = step.message
        if not isinstance(request, AppendEntries) or _has_event(step, ev.Committed):
            return  # A commit tells the refusal with it.
        reason = verdict(step.before, request).reason
        if reason is Reason.STALE_TERM:
            self._note_failure(event.leader, event.server, request, reason)
        elif self._has_details and self._last_changes.get(event.server, 0) < self.position:
            reason = Reason.LOG_GAP if reason else Reason.REFUSED
            self._replication_of(event.leader, request.term).failures[event.server] = reason, set()

    def _note_entries(self, server: ServerView, append: outcomes.Appended) -> None:
        entries = append.entries
        leader = append.source
        if not append.step.cause and not leader and server.leader:
            # Where the message is unknown, the entries are a copy if its leader has them.
            leaders_log = self._view.servers[server.leader].log
            if has_same_entry(leaders_log, append.step.after.log, max(entries)):
                leader = server.leader
        if not leader or append.refusal or append.unsent:
            self.state(incidents.Appended(append, self._tell_cause(append.step)))
            return
        if leader == server.id:
            self._end_repairs()
            is_change = any(isinstance(entry.command, Configuration) for entry in entries.values())
            earlier = self._replications.get((leader, server.current_term))
            if is_change and earlier and earlier.copied:  # A learner catches up before it may vote.
                self.end_stretches()
            replication = self._replication_of(leader, server.current_term, is_change)
            replication.appended.update(entries)
            self._note_repeats(replication, entries, append.step)
        else:
            replication = self._replication_of(leader, server.current_term)
            replication.copied[server.id].extend(entries)
        replication.offer(min(entries), entries.values())

    def _note_repeats(
        self, replication: Replication, entries: Mapping[Index, Entry], step: Step
    ) -> None:
        delivery = step.delivery
        attempt = self._originals.get(delivery.id, delivery.id) if delivery else inf
        for index, entry in entries.items():
            request = entry.client_id, entry.sequence_num
            if request in self._first_entries:
                is_retry = self._attempts[request] < attempt < inf
                replication.repeats[index] = incidents.Repeat(
                    *self._first_entries[request], is_retry
                )
            elif entry.client_id:
                self._first_entries[request] = index, entry.term
            self._attempts[request] = max(attempt, self._attempts.get(request, 0))

    def _note_deletion(self, server: ServerView, deletion: outcomes.Deleted) -> None:
        indexes = deletion.indexes
        lost = [index for index in indexes if self._was_committed(index, server.log[index])]
        delivery = deletion.step.delivery
        if not delivery or not deletion.is_conflict:
            cause = self._tell_cause(deletion.step)
            is_unconfirmed = cause is not None and _awaits_reply(
                self._view, cause, server, indexes[0]
            )
            self.state(incidents.Deleted(deletion, cause, lost, is_unconfirmed))
            return
        key = delivery.source, server.current_term
        for other_key, replication in list(self._replications.items()):
            if other_key != key or server.id in replication.copied:
                self.end_stretches()
        replication = self._replication_of(*key, is_new_topic=True)
        replication.deleted[server.id].extend(indexes)
        replication.lost.update(lost)
        if indexes[0] <= server.last_applied:
            replication.outdated_stores.add(server.id)

    def _note_commit(self, server: ServerView, event: ev.Committed) -> None:
        """State a commit if it is news: no server has committed these entries before."""
        first_index = max(server.commit_index, server.log.base_index) + 1
        entries = enumerate(server.log.window(first_index, event.index), first_index)
        news = {index: entry for index, entry in entries if not self._was_committed(index, entry)}
        outcome = outcomes.commit_at(self._trace, self.position) if news else None
        if not outcome:
            return
        commit = self._judge_commit(server, outcome, range(min(news), outcome.indexes.stop))
        for index, entry in news.items():
            if self._committed[index] and not commit.replaced:
                commit.replaced = index, entry, self._committed[index][-1]
            self._committed[index].append(entry)
        self._last_commit = server.current_term, max(news)
        lacks_majority = commit.confirmations and not commit.confirmations.is_met
        has_flaw = commit.replaced or commit.only_holders or commit.earlier_term or commit.lackers
        if has_flaw or lacks_majority or server.role is not LEADER:
            commit.cause = self._tell_cause(outcome.step)
            self.state(commit)
        else:
            self._end_repairs()
            self._replication_of(server.id, server.current_term).add_commit(commit)

    def _was_committed(self, index: Index, entry: Entry) -> bool:
        return identity(entry) in map(identity, self._committed[index])

    def _judge_commit(
        self, server: ServerView, outcome: outcomes.Committed, indexes: range
    ) -> incidents.Committed:
        commit = incidents.Committed(server.id, indexes, earlier_term=outcome.earlier_term)
        commit.is_refused = _has_event(outcome.step, ev.AppendRefused)
        if not tally(server.configuration, outcome.holders).is_met:
            commit.only_holders = outcome.holders
        confirmations = outcome.confirmations
        # Another Raft may confirm entries with messages that the lab can't read.
        if not confirmations or (server.node and not confirmations.is_met):
            return commit
        commit.confirmations = confirmations
        commit.is_by_majority = confirmations.is_met and commits_as_raft(self._view, server)
        names = confirmations.counted_voters
        commit.down = [name for name in names if not self._view.servers[name].alive]
        for name in names:
            if name not in outcome.holders:
                commit.lackers[name] = self._had_entry(name, server, indexes[-1])
        if not confirmations.is_met:
            commit.miscounts = {
                name: server.progress[name].match_index for name in outcome.miscounted
            }
        return commit

    def _had_entry(self, follower: ServerId, leader: ServerView, index: Index) -> bool | None:
        """Whether the follower had the leader's entry when it confirmed it; None if unknown."""
        position = self._confirmations.get((follower, leader.id))
        step = step_behind(self._trace, position) if position else None
        if not step or step.after.node:  # Another Raft may report its log only after its reply.
            return None
        return has_same_entry(step.after.log, leader.log, index)


def _has_event(step: Step, kind: type[ev.Event]) -> bool:
    return any(type(event) is kind for event in step.events)


def _network_change(view: ClusterView, action: Action, text: str) -> incidents.Incident:
    """A `CutOff` if the action leaves two sides and concerns no client, or else its usual text."""
    names = list(view.servers)
    down = [name for name in names if not view.servers[name].alive]
    if isinstance(action, Isolate):
        return incidents.CutOff(
            [action.server], [action.server] if action.server in down else [], False
        )
    if not isinstance(action, Partition):
        return incidents.Acted(action, text)
    sides = [set(group) for group in action.groups if group]
    if other_names := set(names).difference(*sides):
        sides.append(other_names)
    cuts = [ends for ends, link in view.links.items() if not link.up]
    restored = [ends for ends in cuts if any(side.issuperset(ends) for side in sides)]
    if len(sides) != 2 or set().union(*sides, *cuts) != set(names):
        splits_servers = not any(side.issuperset(names) for side in sides)
        return incidents.Acted(action, text, restores_links=bool(restored) and splits_servers)
    minority = [name for name in names if name in min(sides, key=len)]
    cut_counts = Counter(source for source, _ in cuts)
    was_cut_off = [name for name in names if cut_counts[name] > len(names) / 2]
    reconnected = [name for name in was_cut_off if name not in minority]
    down = [name for name in down if name in minority]
    return incidents.CutOff(minority, down, True, bool(restored), reconnected)


def _awaits_reply(
    view: ClusterView, cause: incidents.Cause, follower: ServerView, index: Index
) -> bool:
    """Whether a heartbeat ends before an entry that the leader has copied without moving on."""
    request = cause.message
    if not isinstance(request, AppendEntries) or request.entries or cause.is_late:
        return False
    leader = view.servers[cause.source]
    progress = leader.progress.get(follower.id)
    if not progress or follower.log.term_at(index) != request.term:
        return False
    is_awaited = leader.confirmed.get(follower.id, 0) < index
    return is_awaited and progress.next_index == index == request.prev_log_index + 1
