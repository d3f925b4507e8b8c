"""Turns what a step has changed into a Ready.

It compares the state with what was last saved, so no rule can forget to save a change.
"""

from raftcore.consensus.lost_entries import describe_loss
from raftcore.consensus.node_io import Ready
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.events import Committed, EntriesAppended, LogTruncated
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState, LogSuffix, Record


class ReadyBuilder:
    """Builds each step's Ready, and remembers what earlier ones have saved and emitted."""

    __slots__ = (
        "_emitted_commit",
        "_saved_snapshot",
        "_saved_term",
        "_saved_version",
        "_saved_vote",
        "state",
    )

    def __init__(self, state: NodeState) -> None:
        self.state = state
        self._saved_term = state.current_term
        self._saved_vote = state.voted_for
        self._saved_snapshot = state.snapshot
        self._saved_version = state.log.version
        self._emitted_commit = state.commit_index

    def build(self, halt_reason: str = "") -> Ready:
        """Collect what the rules have changed and sent since the last step."""
        me = self.state
        has_changed = (
            me.log.version != self._saved_version
            or me.current_term != self._saved_term
            or me.voted_for != self._saved_vote
        )
        if has_changed and me.log.last_index < me.snapshot_index:
            halt_reason = describe_loss(me)
        save = self._records_to_save() if has_changed else ()
        apply_from = me.last_applied + 1
        if me.installed_snapshot:  # SnapshotInstalled already reports the new commit index
            self._emitted_commit = me.last_applied
        is_up_to_date = me.commit_index == me.last_applied == self._emitted_commit
        apply = () if is_up_to_date else self._newly_committed()
        ready = Ready(
            save,
            me.outbox,
            me.installed_snapshot,
            apply,
            apply_from,
            me.reads,
            me.events,
            me.deadline_ms,
            halt_reason,
        )
        me.outbox = []
        me.reads = []
        me.events = []
        me.installed_snapshot = None
        return ready

    def _newly_committed(self) -> tuple[Entry, ...]:
        """The committed entries that are not applied yet. They now count as applied."""
        me = self.state
        last_applied = me.last_applied
        # A leader emits its commit index as soon as it advances, but a follower only here.
        if me.commit_index != self._emitted_commit:
            self.emit_commit()
        if me.commit_index < last_applied:  # a custom rule lowered it; applied entries stay applied
            return ()
        me.last_applied = me.commit_index
        return me.log.after(last_applied, me.commit_index - last_applied)

    def emit_commit(self) -> None:
        """Emit the commit index, no matter which rule set it."""
        me = self.state
        self._emitted_commit = me.commit_index
        me.emit(Committed(me.now_ms, me.id, me.commit_index))

    def _records_to_save(self) -> list[Record]:
        """The records for all unsaved changes.

        After a new snapshot, one Checkpoint with the whole state replaces the other records.
        """
        me = self.state
        self._saved_version = me.log.version
        records: list[Record] = []
        if me.current_term != self._saved_term or me.voted_for != self._saved_vote:
            self._saved_term = me.current_term
            self._saved_vote = me.voted_for
            records.append(HardState(me.current_term, me.voted_for))
        if me.log.changed_from:
            records.append(self._log_change())
        if me.snapshot and me.snapshot is not self._saved_snapshot:
            self._saved_snapshot = me.snapshot
            entries = me.log.after(me.snapshot_index, me.log.last_index)
            records = [Checkpoint(HardState(me.current_term, me.voted_for), me.snapshot, entries)]
        if me.log.configuration is not me.configuration:
            me.adopt_configuration()
        return records

    def _log_change(self) -> LogSuffix:
        """Emit the events for the log's unsaved changes, and return their record."""
        me = self.state
        log = me.log
        first_index = log.changed_from
        entries = log.after(log.changed_from - 1, log.last_index)
        if log.truncated:
            me.synced_index = min(me.synced_index, first_index - 1)
            me.emit(LogTruncated(me.now_ms, me.id, first_index - 1))
        me.emit(EntriesAppended(me.now_ms, me.id, first_index, entries))
        log.forget_changes()
        return LogSuffix(first_index, entries)
