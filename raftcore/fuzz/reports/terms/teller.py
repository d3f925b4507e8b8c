"""Tells a run term by term, from its trace alone.

Faults, elections that are won, deletions, unusual commits and answers to clients are told one by
one, in their order. Between two of them, all that one leader does is merged into one passage, and
so are all candidacies. Passages that overlap in time are joined by "Meanwhile".
"""

import re

from raftcore._support.natural_order import sorted_naturally
from raftcore.cluster.client_calls import short_command
from raftcore.fuzz.reports.story import action_texts
from raftcore.fuzz.reports.terms.chapter import (
    Chapter,
    Passage,
    as_sentence,
    describe_logs,
    with_verb,
)
from raftcore.fuzz.reports.terms.elections import Candidacies, Votes
from raftcore.fuzz.reports.terms.replication import (
    Obstacles,
    Replication,
    describe_command,
    describe_range,
    holds,
    remark_on_loss,
)
from raftcore.statemachine.display_text import key_text, value_text
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import Action, Crash, Heal, Partition, Restart, TimeOut
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, Address, Index, ServerId
from raftcore.vocabulary.commands import Get
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.reasons import Reason
from raftcore.vocabulary.wording import join_with_and

FEW_COMMANDS = 8

PARTITION = "A partition cuts off"


def tell_terms(
    trace: Trace, end: int | None = None, max_commands: float = FEW_COMMANDS
) -> list[Chapter]:
    """Tell the first `end` events, with a chapter for each election that was won.

    If there are at most `max_commands` commands, they are named, and so are answers and refusals.
    """
    events = trace[:end]
    command_count = sum(type(event) is ev.Invoked for event in events)
    teller = _Teller(trace, len(events), has_details=command_count <= max_commands)
    for position, event in enumerate(events):
        teller.take(position, event)
    return teller.finish()


class _Teller:
    """Turns events into chapters. `_position` is that of the event that it is telling."""

    def __init__(self, trace: Trace, end: int, has_details: bool) -> None:
        self._trace = trace
        self._end = end
        self._has_details = has_details
        self._action_texts = dict(action_texts(trace))
        self._wins = {
            (event.server, event.term)
            for event in trace[:end]
            if type(event) is ev.RoleChanged and event.role is LEADER
        }
        self._last_changes = {
            event.server: position
            for position, event in enumerate(trace[:end])
            if type(event) is ev.EntriesAppended
        }
        self._position = 0
        self._chapters: list[Chapter] = []
        self._passages: list[Passage] = []
        self._replications: dict[ServerId, Replication] = {}
        self._candidacies = Candidacies(self._wins)
        self._votes = Votes()
        self._told_obstacles: Obstacles = set()
        self._committed: dict[Index, Entry] = {}
        self._delivery: ev.MessageDelivered | None = None
        self._unhandled_by: Address | None = None
        """The target of `_delivery`, until it has done something."""
        self._is_late = False
        """Whether a message that was sent after `_delivery` on the same link arrived before it."""
        self._latest_ids: dict[tuple[Address, Address], int] = {}
        self._has_dropped = False
        """Whether more than heartbeats have been dropped since the latest partition began."""

        self._acted_ms: float | None = None

        start_view = trace.view_after(_count_start_events(trace))
        self._logs = describe_logs(start_view)
        if any(server.log.last_index for server in start_view.servers.values()):
            self._passages.append(Passage(0.0, f"At first, {self._logs}."))

    @property
    def _view(self) -> ClusterView:
        """The cluster just before the current event."""
        return self._trace.view_after(self._position)

    def finish(self) -> list[Chapter]:
        self._position = self._end
        self._end_chapter()
        return self._chapters

    def take(self, position: int, event: ev.Event) -> None:
        self._position = position
        self._check_for_waiting_messages(event)
        match event:
            case ev.Acted(action=action) if position in self._action_texts:
                self._acted_ms = event.at_ms
                self._tell_action(action, self._action_texts[position])
            case ev.Crashed() | ev.Restarted() | ev.LinkChanged() if event.at_ms != self._acted_ms:
                self._take_live_fault(event)
            case ev.Halted():
                first_clause = re.split(r"[.:;,] ", event.reason)[0]
                self._tell(f"{event.server} halts: {first_clause}".removesuffix("."))
            case ev.RoleChanged(role=role) if role is LEADER:
                self._end_chapter(event)
                self._tell(self._votes.describe_win(self._view, event.server, event.term))
            case ev.RoleChanged(role=role) if role is CANDIDATE:
                self._candidacies.positions[event.server, event.term] = position
                self._votes.cast[event.server, event.term].add(event.server)
                self._votes.received[event.server].clear()
            case ev.VoteCounted(pre_vote=False):
                self._candidacies.voters[event.server, event.term].add(event.voter)
            case ev.MessageSent(message=RequestVoteReply() as reply):
                self._note_vote(reply, event.target)
            case ev.MessageDelivered():
                self._note_delivery(event)
            case ev.Completed() if self._has_details and event.ok is not None:
                self._tell_answer(event)
            case ev.ServerEvent() if self._view.reports_logs:
                self._take_log_event(event)
            case ev.MessageDropped(message=AppendEntries(entries=())):
                pass
            case ev.MessageDropped():
                self._has_dropped = True
                self._note_failure(event, event.reason)

    # ---- passages

    def _tell(self, clause: str, is_prelude: bool = False) -> None:
        self._tell_merged_events()
        at_ms = self._trace[self._position].at_ms
        self._passages.append(Passage(at_ms, as_sentence(clause), is_prelude))

    def _tell_merged_events(self) -> None:
        """Tell what the leaders and candidates have done since the last passage."""
        stretches = []
        for replication in self._replications.values():
            clauses = list(
                replication.sentences(self._view, self._told_obstacles, self._has_details)
            )
            stretches.append((replication.start, replication.end, clauses, False))
        if positions := self._candidacies.positions.values():
            stretches.append((min(positions), max(positions), self._candidacies.sentences(), True))
        latest_end = -1
        for start, end, clauses, is_prelude in sorted(stretches):
            if not clauses:
                continue
            if start < latest_end:
                clauses[0] = f"meanwhile, {clauses[0]}"
            latest_end = max(latest_end, end)
            text = " ".join(map(as_sentence, clauses))
            self._passages.append(Passage(self._trace[latest_end].at_ms, text, is_prelude))
        self._replications = {}
        self._candidacies = Candidacies(self._wins)

    def _end_chapter(self, win: ev.RoleChanged | None = None) -> None:
        if win:
            # The start of this election is worth telling only if something has happened since.
            start = self._candidacies.positions.get((win.server, win.term), 0)
            if all(replication.end < start for replication in self._replications.values()):
                self._candidacies.positions.pop((win.server, win.term), None)
        self._tell_merged_events()
        logs = describe_logs(self._view)
        has_changed = logs != self._logs and self._view.reports_logs
        if self._passages:
            self._chapters.append(Chapter(self._passages, logs if has_changed else ""))
        self._logs = logs
        self._passages = []
        self._told_obstacles.clear()

    # ---- faults

    def _take_live_fault(self, event: ev.Crashed | ev.Restarted | ev.LinkChanged) -> None:
        """Take a fault of a live cluster, whose trace has only its effects, and not the action."""
        if isinstance(event, ev.LinkChanged):  # A cut is told where it holds up an entry.
            self._tell_merged_events()
            return
        action_type = Crash if isinstance(event, ev.Crashed) else Restart
        action = action_type(event.at_ms, event.server)
        self._tell_action(action, action.describe())

    def _tell_action(self, action: Action, clause: str) -> None:
        if isinstance(action, TimeOut):  # The election that it causes is told.
            return
        self._tell_merged_events()
        last_text = self._passages[-1].text if self._passages else ""
        if isinstance(action, Partition):
            clause = _describe_partition(action, self._view) or clause
            if last_text.startswith(PARTITION) and not self._has_dropped:
                self._passages.pop()  # That partition had no effect.
            self._has_dropped = False
        elif isinstance(action, Crash):
            clause = f"{action.server} crashes"
        elif isinstance(action, Restart) and last_text == f"{action.server} crashes.":
            self._passages.pop()
            clause = f"{action.server} crashes and restarts"
        self._tell(clause, is_prelude=True)
        if isinstance(action, Heal | Restart):
            self._told_obstacles.clear()
            self._passages[-1] = self._passages[-1]._replace(is_repair=True)

    # ---- messages

    def _check_for_waiting_messages(self, event: ev.Event) -> None:
        """Forget the delivery if it had to wait for a sync, since others may have waited too."""
        if isinstance(event, ev.ServerEvent) and event.server == self._unhandled_by:
            self._unhandled_by = None
            if isinstance(event, ev.Synced):
                self._delivery = None

    def _note_delivery(self, delivery: ev.MessageDelivered) -> None:
        self._unhandled_by = delivery.target
        link = delivery.source, delivery.target
        self._delivery = delivery
        self._is_late = delivery.id < self._latest_ids.get(link, 0)
        if not self._is_late:
            self._latest_ids[link] = delivery.id
        if isinstance(delivery.message, RequestVoteReply) and delivery.message.vote_granted:
            self._votes.received[delivery.target].append(delivery.message)

    def _note_vote(self, reply: RequestVoteReply, candidate: ServerId) -> None:
        if reply.vote_granted:
            self._votes.cast[reply.voter_id, reply.term].add(candidate)
        elif self._delivery and isinstance(request := self._delivery.message, RequestVote):
            self._candidacies.refusers[candidate, request.term].add(reply.voter_id)

    def _note_failure(self, end: ev.MessageDropped | ev.MessageDelivered, reason: Reason) -> None:
        """Note that a message had no effect, if it had entries."""
        if isinstance(end.message, AppendEntries) and end.message.entries:
            replication = self._replication_of(end.source)
            replication.dropped[end.target] = reason
            replication.offer(end.message.prev_log_index + 1, end.message.entries)

    def _tell_answer(self, answer: ev.Completed) -> None:
        route = self._trace.view_after(self._position + 1).routes.get(answer.client)
        opening = (
            f"{route.answered_by} tells {answer.client}" if route else f"{answer.client} is told"
        )
        self._tell(f"{opening} that {describe_answer(answer)}")

    def _cause_of(self, event: ev.ServerEvent) -> ev.MessageDelivered | None:
        """The AppendEntries or the reply to one that the server is handling, if any."""
        delivery = self._delivery
        if delivery is None or (delivery.at_ms, delivery.target) != (event.at_ms, event.server):
            return None
        return (
            delivery if isinstance(delivery.message, AppendEntries | AppendEntriesReply) else None
        )

    def _with_cause(self, event: ev.ServerEvent, verb: str) -> str:
        """The beginning of a sentence, such as "a late heartbeat from S1 makes S2 delete"."""
        delivery = self._cause_of(event)
        if delivery is None:
            return f"{event.server} {verb}s"
        message = delivery.message
        assert isinstance(message, AppendEntries | AppendEntriesReply)
        kind = "reply"
        if isinstance(message, AppendEntries):
            kind = "AppendEntries" if message.entries else "heartbeat"
        if self._is_late:
            kind = f"late {kind}"
        article = "an" if kind == "AppendEntries" else "a"
        sender = f"from {delivery.source}"
        if message.term < self._view.servers[event.server].current_term:
            sender += f", sent in term {message.term},"
        return f"{article} {kind} {sender} makes {event.server} {verb}"

    # ---- logs

    def _replication_of(self, leader: ServerId) -> Replication:
        replication = self._replications.setdefault(leader, Replication(leader, self._position))
        replication.end = self._position
        return replication

    def _take_log_event(self, event: ev.ServerEvent) -> None:
        match event:
            case ev.EntriesAppended() if event.entries:
                self._note_entries(event)
            case ev.AppendRefused(reason=Reason.STALE_TERM):
                if delivery := self._cause_of(event):
                    self._note_failure(delivery, event.reason)
            case ev.AppendRefused() if self._last_changes.get(event.server, 0) < self._position:
                self._replication_of(event.leader).refusers.add(event.server)
            case ev.SnapshotInstalled():
                index = event.last_included_index
                self._tell(f"{event.server} installs a snapshot that ends with entry {index:,}")
            case ev.LogTruncated():
                self._note_deletion(event)
            case ev.Committed():
                self._note_commit(event)

    def _note_entries(self, event: ev.EntriesAppended) -> None:
        server = self._view.servers[event.server]
        entries = dict(enumerate(event.entries, event.first_index))
        delivery = self._cause_of(event)
        leader = server.leader or server.id
        unsent_indexes = []
        if delivery and isinstance(delivery.message, AppendEntries):
            leader = delivery.source
            if flaw := _flaw_in_accepting(delivery.message, server):
                opening = self._with_cause(event, "append")
                self._tell(f"{opening} {describe_range(entries)}, although {flaw}")
                return
            last_sent_index = delivery.message.prev_log_index + len(delivery.message.entries)
            unsent_indexes = [index for index in entries if index > last_sent_index]
            entries = {index: entry for index, entry in entries.items() if index <= last_sent_index}
        replication = self._replication_of(leader)
        replication.offer(event.first_index, entries.values())
        if leader == server.id:
            replication.appended.update(entries)
        elif entries:
            replication.copied[server.id].extend(entries)
        if unsent_indexes:
            unsent = describe_range(unsent_indexes)
            self._tell(f"{server.id} also appends {unsent}, which the message does not have")

    def _note_deletion(self, event: ev.LogTruncated) -> None:
        server = self._view.servers[event.server]
        log = server.log
        indexes = range(max(event.last_index, log.base_index) + 1, log.last_index + 1)
        if not indexes:
            return
        lost_indexes = [index for index in indexes if self._committed.get(index) == log[index]]
        delivery = self._cause_of(event)
        if delivery and not self._is_late and _must_delete(server, indexes[0], delivery.message):
            if self._replications.keys() - {delivery.source}:
                self._tell_merged_events()
            replication = self._replication_of(delivery.source)
            replication.overwritten[event.server].extend(indexes)
            replication.lost.update(lost_indexes)
            if indexes[0] <= server.last_applied:
                replication.outdated_stores.add(server.id)
        else:
            remark = remark_on_loss(lost_indexes, indexes)
            if lost_indexes and server.commit_index < lost_indexes[0]:
                remark += f". Its own commit index is only {server.commit_index}"
            self._tell(f"{self._with_cause(event, 'delete')} {describe_range(indexes)}{remark}")

    def _note_commit(self, event: ev.Committed) -> None:
        """Tell a commit if it is news: no server has committed these entries before."""
        server = self._view.servers[event.server]
        first_index = max(server.commit_index, server.log.base_index) + 1
        entries = enumerate(server.log.window(first_index, event.index), first_index)
        news = {index: entry for index, entry in entries if self._committed.get(index) != entry}
        if not news:
            return
        remark = self._remark_on_commit(server.id, news)
        if remark or server.role is not LEADER:
            self._tell(f"{self._with_cause(event, 'commit')} {describe_range(news)}{remark}")
        else:
            replication = self._replication_of(server.id)
            replication.committed.extend(news)
            if delivery := self._cause_of(event):
                replication.repliers.add(delivery.source)
        self._committed.update(news)

    def _remark_on_commit(self, name: ServerId, news: dict[Index, Entry]) -> str:
        """What Raft would not allow in this commit, as the end of a sentence; usually ""."""
        view = self._view
        server = view.servers[name]
        for index, entry in news.items():
            if rival := self._committed.get(index):
                return (
                    f". That puts {describe_command(entry)} of term {entry.term} in place of the "
                    f"committed {describe_command(rival)} of term {rival.term}"
                )
        index = max(news)
        term = news[index].term
        subject = "it" if len(news) == 1 else f"entry {index}"
        holders = [other.id for other in view.servers.values() if holds(other.log, index, term)]
        if not is_quorum(server.configuration, set(holders)):
            return f", although only {with_verb(holders, 'has', 'have')} {subject}"
        if term < server.current_term and server.role is LEADER:
            return f", although {subject} is from the earlier term {term}"
        return ""


def _count_start_events(trace: Trace) -> int:
    """The number of events until all servers have their initial logs."""
    first_events = trace[: trace.position_at(0)]
    counts = [count for count, event in enumerate(first_events, 1) if type(event) is ev.Started]
    return max(counts, default=0)


def _describe_partition(partition: Partition, view: ClusterView) -> str:
    """A sentence for the usual partition, into two groups of servers; "" for any other."""
    sides = [set(group) for group in partition.groups if group]
    if not all(side <= view.servers.keys() for side in sides):
        return ""
    if other_names := view.servers.keys() - set().union(*sides):
        sides.append(other_names)
    if len(sides) != 2:
        return ""
    smaller_side = min(sides, key=len)
    return f"{PARTITION} {join_with_and(sorted_naturally(smaller_side))}"


def _must_delete(follower: ServerView, index: Index, message: Message) -> bool:
    """Whether Raft accepts the message, and it conflicts with the log at this index (§5.3)."""
    if not isinstance(message, AppendEntries) or _flaw_in_accepting(message, follower):
        return False
    entries = dict(enumerate(message.entries, message.prev_log_index + 1))
    return index in entries and entries[index].term != follower.log.term_at(index)


def _flaw_in_accepting(request: AppendEntries, follower: ServerView) -> str:
    """Why Raft would refuse this request (Figure 2, steps 1 and 2); usually ""."""
    if request.term < follower.current_term:
        return f"{follower.id} is in term {follower.current_term}"
    index = request.prev_log_index
    term = request.prev_log_term
    if not holds(follower.log, index, term):
        return f"{follower.id} does not have the leader's entry {index} of term {term}"
    return ""


def describe_answer(answer: ev.Completed) -> str:
    """What a client has learned, such as "x is absent" or "SET x 1 has succeeded"."""
    command = answer.command
    if isinstance(command, Get) and answer.ok:
        value = "absent" if answer.value is None else value_text(answer.value)
        return f"{key_text(command.key)} is {value}"
    outcome = "succeeded" if answer.ok else "failed"
    if answer.ok and answer.value is not None:
        outcome += f", with the result {value_text(answer.value)}"
    return f"{short_command(command)} has {outcome}"
