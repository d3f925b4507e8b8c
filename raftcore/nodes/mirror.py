"""What the lab knows of a node: the state that it reports, what it has saved, and its timers.

A node is another Raft implementation. Each change becomes an event, so views and checks can treat
the node like the built-in Raft. The mirror never guesses and never corrects. It raises RuleError if
no event could describe the change truthfully.
"""

from math import inf

from raftcore.consensus.leader_state import rescaled_moment
from raftcore.consensus.state import NodeState
from raftcore.nodes import protocol
from raftcore.nodes.errors import node_error
from raftcore.nodes.protocol import ELECTION, HEARTBEAT, State
from raftcore.nodes.translation import entry_of_node
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import (
    CANDIDATE,
    LEADER,
    FollowerState,
    Index,
    Role,
    ServerId,
    Term,
)
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import (
    Checkpoint,
    HardState,
    LogSuffix,
    Record,
    Snapshot,
    is_snapshot_data,
)

WRONG_SAVE = "Log is saved wrongly"
WRONG_LOAD = "Log is loaded wrongly"
WRONG_APPLY = "Entry is applied wrongly"
"""The names under which a hunt reports these problems."""


class Mirror(NodeState):
    """A node's state in the form that a server reads. `begin` must be called first.

    Attributes:
        hard_state: The term and the vote that the node has saved. `current_term` and `voted_for`
            are the ones that it reports.
        log: The log that the node has saved.
        records: What the disk must write after this step.
        timers: When each timer expires, in simulated milliseconds.
    """

    __slots__ = (
        "_last_rate_change",
        "_progress",
        "_shown_ms",
        "hard_state",
        "is_opaque",
        "records",
        "timers",
        "title",
    )

    def begin(self, title: str, saved: HardState, is_opaque: bool) -> None:
        """Set the fields that a mirror has in addition to those of NodeState.

        Args:
            title: What errors call the node.
            saved: The term and the vote on its disk.
            is_opaque: Whether the node hides its log and the contents of its messages.
        """
        self.title = title
        self.hard_state = saved
        self.is_opaque = is_opaque
        self.records: list[Record] = []
        self.timers: dict[str, float] = {}
        self.deadline_ms = inf
        self._shown_ms = inf
        """The deadline of the timer that views show, as the latest event reported it."""
        self._last_rate_change = (0.0, 0.0)
        """The simulated time and the node's own time when its clock last changed its rate."""
        self._progress: dict[ServerId, tuple[Index, Index]] = {}
        """Each follower's nextIndex and matchIndex, as the latest event reported them."""

    # ---- role, term and vote

    def note_role(self, state: State) -> None:
        """Record the role, term, vote and leader that the node reports."""
        role = state.role
        term = state.current_term
        vote = state.voted_for or None  # a node may report "" for nobody
        if role is not self.role or term != self.current_term:
            wins_alone = role is LEADER and term > self.current_term and not self.peers
            if wins_alone and not self.is_opaque:  # an opaque node never shows as a candidate
                self._enter(CANDIDATE, term)  # a sole server wins within one step
                self._note_vote(vote)
            self._enter(role, term)
        if vote != self.voted_for or self.role is CANDIDATE:
            self._note_vote(vote)
        leader = self.id if role is LEADER else state.leader_id or None
        if leader != self.leader_id:
            self.leader_id = leader
            if leader:
                self._check_name("leader_id", leader)
                self.pre_votes = set()
                self.emit(ev.LeaderRecognized(self.now_ms, self.id, leader, term))

    def _enter(self, role: Role, term: Term) -> None:
        if term != self.current_term:
            self.voted_for = None
        self.current_term = term
        self._progress = {}
        self._set_role(role)

    def _note_vote(self, vote: ServerId | None) -> None:
        if self.voted_for and not vote:
            self.emit(ev.VoteCleared(self.now_ms, self.id, self.voted_for, self.current_term))
        elif vote and vote != self.voted_for:
            self._check_name("voted_for", vote)
            self.emit(ev.VoteGranted(self.now_ms, self.id, vote, self.current_term))
        self.voted_for = vote
        if vote == self.id and self.role is CANDIDATE:
            self.count_vote(vote)

    def _check_name(self, field: str, name: str) -> None:
        if name not in self.configuration.voters:
            servers = ", ".join(self.configuration.voters)
            raise node_error(f"{self.title} gave {field} as {name!r}; expected {servers} or nobody")

    def note_progress(self, state: State) -> None:
        """Record a leader's nextIndex and matchIndex, if it reports both."""
        next_index = state.next_index or {}
        match_index = state.match_index or {}
        for peer in self.configuration.voters:
            if peer == self.id or peer not in next_index or peer not in match_index:
                continue
            progress = next_index[peer], match_index[peer]
            if progress != self._progress.get(peer):
                self._progress[peer] = progress
                unknown = FollowerState.UNKNOWN
                self.emit(ev.ProgressChanged(self.now_ms, self.id, peer, *progress, unknown))

    # ---- disk

    def save_term_and_vote(self, record: protocol.SaveTermAndVote) -> None:
        saved = HardState(record.current_term, record.voted_for or None)
        if saved != self.hard_state:
            self._check_name("voted_for", saved.voted_for or self.id)  # None needs no check
            self.hard_state = saved
            self.records.append(saved)

    def save_entries(self, first_index: Index, node_entries: list[Entry]) -> None:
        """Replace the log from `first_index` onward. Unchanged entries cause no event."""
        log = self.log
        if not log.base_index < first_index <= log.last_index + 1:
            raise node_error(
                f"{self.title} saved entries from index {first_index}; expected an index from "
                f"{log.base_index + 1} to {log.last_index + 1}, since the log that it has saved "
                f"begins after index {log.base_index} and ends at index {log.last_index}",
                WRONG_SAVE,
            )
        entries = tuple(map(entry_of_node, node_entries))
        unchanged_count = 0
        for old, new in zip(log.after(first_index - 1, len(entries)), entries, strict=False):
            if old != new:
                break
            unchanged_count += 1
        first_index = first_index + unchanged_count
        entries = entries[unchanged_count:]
        if first_index <= log.last_index:
            self.synced_index = min(self.synced_index, first_index - 1)
            self.emit(ev.LogTruncated(self.now_ms, self.id, first_index - 1))
        elif not entries:
            return
        if entries:
            self.emit(ev.EntriesAppended(self.now_ms, self.id, first_index, entries))
        log.replace_from(first_index, entries)
        self.records.append(LogSuffix(first_index, entries))

    def save_snapshot(self, record: protocol.SaveSnapshot, is_offered: bool) -> None:
        """Record a snapshot that the node has saved, and the entries that follow it.

        Args:
            record: What the node has saved.
            is_offered: Whether the data came from this server's own store, so that the node only
                compacts its log. Otherwise it came from a leader, and replaces the store.
        """
        snapshot = record.snapshot
        log = self.log
        index = snapshot.last_included_index
        term = snapshot.last_included_term
        data = snapshot.data
        if index < max(self.snapshot_index, 1):
            raise node_error(
                f"{self.title} saved a snapshot up to index {index}, but already has one up to "
                f"index {self.snapshot_index}; it must ignore an older one",
                WRONG_SAVE,
            )
        if not is_offered and not is_snapshot_data(data):
            raise node_error(
                f"{self.title} saved a snapshot whose data did not come from a store; it must "
                "pass the data on unchanged",
                WRONG_SAVE,
            )
        self.snapshot = Snapshot(index, term, self.configuration, data)
        # Figure 13, steps 6 and 7: later entries stay only if the log has the snapshot's last one
        keeps_log = index <= log.last_index and log.has(index, term)
        if keeps_log:
            log.compact(index)
        else:
            log.reset(index, term, self.configuration)
            self.synced_index = 0

        if is_offered:
            self.emit(ev.SnapshotTaken(self.now_ms, self.id, index, term, len(data)))
        else:
            self.installed_snapshot = self.snapshot
            self.commit_index = index
            self.last_applied = max(self.last_applied, index) if keeps_log else index
            self.emit(ev.SnapshotInstalled(self.now_ms, self.id, index, term, keeps_log, data))
        self.save_entries(index + 1, record.entries)
        # a checkpoint holds the whole state, so it replaces this step's earlier records
        self.records = [Checkpoint(self.hard_state, self.snapshot, tuple(log.entries))]

    def check_log_end(self, output: protocol.Output, is_start: bool) -> None:
        """Raise RuleError if the node's log and its saved log end at different indexes."""
        last_index = output.state.last_log_index
        if last_index == self.log.last_index:
            return
        record_types = set(map(type, output.save))
        if is_start:
            duty = "start from what it has saved"
        elif protocol.SaveSnapshot in record_types:
            duty = "save a snapshot with exactly the entries that follow it"
        elif protocol.SaveEntries in record_types:
            duty = "save all new entries in the same step, from the index of the first of them"
        else:
            duty = "save each change in the same step"
        raise node_error(
            f"{self.title} has a log that ends at index {last_index}, but its saved log ends at "
            f"index {self.log.last_index}; it must {duty}",
            WRONG_LOAD if is_start else WRONG_SAVE,
        )

    # ---- commitment

    def note_commit(self, commit_index: Index) -> None:
        """Record the commit index. What a snapshot covers is committed in any case."""
        commit_index = max(commit_index, self.log.base_index)
        if commit_index != self.commit_index:
            self.commit_index = commit_index
            self.emit(ev.Committed(self.now_ms, self.id, commit_index))

    def note_applied(self, index: Index, entry: Entry) -> None:
        """Record an applied entry. Raises RuleError unless it is the next one of the saved log."""
        if index != self.last_applied + 1:
            problem = f"applied index {index}; expected index {self.last_applied + 1} next"
            if self.snapshot_index > 0 and self.snapshot_index == self.last_applied:
                problem += f", since its snapshot ends at index {self.snapshot_index}"
        elif index > self.log.last_index:
            problem = f"applied index {index}, but its log ends at index {self.log.last_index}"
        elif self.log.after(index - 1, 1) != (entry,):
            problem = f"applied an entry at index {index} that its saved log does not have there"
            if entry in self.log.entries:
                saved_index = self.log.base_index + 1 + self.log.entries.index(entry)
                problem += f", but at index {saved_index}"
        else:
            self.last_applied = index
            return
        raise node_error(f"{self.title} {problem}", WRONG_APPLY)

    def note_applied_before(
        self, snapshot: Snapshot, applies: list[protocol.Apply]
    ) -> list[protocol.Apply]:
        """Record the entries applied before this snapshot was saved, and return the rest."""
        for position, apply in enumerate(applies):
            is_next = apply.index == self.last_applied + 1
            if not is_next or apply.index > snapshot.last_included_index:
                return applies[position:]
            if self.log.after(apply.index - 1, 1) != (entry_of_node(apply.entry),):
                return applies[position:]
            self.last_applied = apply.index
        return []

    # ---- time

    def own_ms(self, now_ms: float) -> float:
        """The time by this server's clock."""
        simulated_ms, own_ms = self._last_rate_change
        return own_ms + (now_ms - simulated_ms) * self.clock_rate

    def note_timers(self, changes: list[protocol.SetTimer]) -> None:
        """Start and stop timers, and emit TimerSet if the current role's timer has changed."""
        timers = self.timers
        for timer in changes:
            if timer.after_ms is None:
                timers.pop(timer.name, None)
            else:
                timers[timer.name] = self.now_ms + timer.after_ms / self.clock_rate
        self.deadline_ms = min(timers.values()) if timers else inf
        shown_ms = timers.get(HEARTBEAT if self.role is LEADER else ELECTION, inf)
        if shown_ms != self._shown_ms:
            self._shown_ms = shown_ms
            self.emit(ev.TimerSet(self.now_ms, self.id, shown_ms))

    def set_election_timer(self, remaining_ms: float, now_ms: float) -> None:
        self.now_ms = now_ms
        self.timers[ELECTION] = now_ms + remaining_ms
        self.note_timers([])  # updates the deadline and the views

    def set_clock_rate(self, rate: float, now_ms: float) -> None:
        self._last_rate_change = (now_ms, self.own_ms(now_ms))
        self.now_ms = now_ms
        for name, at_ms in self.timers.items():
            self.timers[name] = rescaled_moment(at_ms, now_ms, self.clock_rate / rate)
        self.clock_rate = rate
        self._scale_timeouts()
        self.note_timers([])

    def set_config(self, config: Config, now_ms: float) -> None:
        raise AssertionError("a node gets its timeouts only when it starts")
