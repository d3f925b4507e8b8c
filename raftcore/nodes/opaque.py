"""The adapter of an opaque node, which has its own messages and its own format on disk.

A node is another Raft implementation, and its mirror (`me`) is the lab's picture of its state. The
lab can't read an opaque node's log. So the mirror's log holds what the node has applied since it
started, which lets views, tables and the store work as they do for other Rafts.
"""

from base64 import b64encode
from math import inf
from typing import Any, cast

import msgspec
from msgspec.structs import replace

from raftcore.consensus.node_io import Ready, Saved, Stimulus
from raftcore.errors import RuleError
from raftcore.nodes import protocol
from raftcore.nodes.adapter import NodeAdapter
from raftcore.nodes.errors import node_error
from raftcore.nodes.figure2.observer import Observer
from raftcore.nodes.mirror import WRONG_APPLY
from raftcore.nodes.protocol import Input, OpaqueApply, OpaqueOutput
from raftcore.nodes.steps.findings import REPEAT_MS
from raftcore.nodes.translation import entry_of_node
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import FOLLOWER, LEADER, Index
from raftcore.vocabulary.messages import ClientRequest, Entry, Opaque, Rpc
from raftcore.vocabulary.node_format import ClientCommand, CommandWithTerm
from raftcore.vocabulary.persistent_state import Checkpoint, OpaqueDisk, Snapshot, is_snapshot_data
from raftcore.vocabulary.step_rules import ProgressRule


class OpaqueAdapter(NodeAdapter):
    """Lets a server run an opaque node."""

    is_opaque = True

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        saved = self.state.hard_state
        self._disk = saved if isinstance(saved, OpaqueDisk) else None
        self._is_synced = self._disk is None  # recovery rewrites the bytes, which needs a sync
        self._unsynced_applies: list[OpaqueApply] = []
        """What the node has applied, held back until the sync because a crash could undo it."""
        self._has_restarted = self._disk is not None
        self._next_apply_index = 1
        self._index_before_snapshot: Index | None = None
        """If the node last applied a snapshot, the index that it had reached before; else None."""
        self._stall_noted_ms = -inf
        """When it was last reported that the node is blocked by its lock; -inf for never."""
        # Only a MitRaft has a recognition.
        recognition = getattr(self._attachment.launch, "recognition", None)
        self._observer = Observer(self.state, recognition) if recognition else None

    # ---- inputs

    def _saved(self) -> protocol.Saved:
        saved = protocol.Bytes(self._disk.state, self._disk.snapshot) if self._disk else None
        return protocol.Saved(self.state.current_term, None, None, [], saved)

    def _command(self, request: ClientRequest) -> ClientCommand:
        field_values = msgspec.structs.astuple(super()._command(request))
        return CommandWithTerm(*field_values, self.state.current_term)  # type: ignore[call-arg]

    def _dispatch(self, stimulus: Stimulus) -> None:
        me = self.state
        if type(stimulus) is Opaque:
            # a Python node must not be able to change the trace, or a copy that is in flight
            body = msgspec.msgpack.decode(msgspec.msgpack.encode(stimulus.body))
            message = Opaque(stimulus.label, body, stimulus.term)
            self._call(protocol.OnMessage(me.own_ms(me.now_ms), stimulus.sender_id, message))
        elif type(stimulus) is Saved:
            self._is_synced = True
        else:
            super()._dispatch(stimulus)

    # ---- outputs

    def _process(self, node_input: Input, output: protocol.AnyOutput, request: Rpc | None) -> None:
        assert isinstance(output, OpaqueOutput)
        me = self.state
        state = output.state
        if self._observer:
            self._observer.observe(node_input, output)
        me.note_role(
            protocol.State(
                role=LEADER if state.leads else FOLLOWER,
                current_term=state.current_term,
                voted_for=None,
                leader_id=None,
                commit_index=0,
                last_log_index=0,
            )
        )
        if state.mit and state.mit.stall:
            self._note_stall(state.mit.stall)
        if output.save:
            self._save(node_input, output.save)
        for apply in output.apply or ():
            self._check_order(apply)
            self._unsynced_applies.append(apply)
        me.note_timers(output.timers or [])
        for send in output.send or ():
            if send.target not in me.peers:
                raise node_error(
                    f"{me.title} sent {send.message.label} to {send.target!r}; expected one of its "
                    f"peers as the target: {', '.join(me.peers)}"
                )
            me.send(send.target, replace(send.message, sender_id=me.id))

    def _note_stall(self, text: str) -> None:
        me = self.state
        if me.now_ms >= self._stall_noted_ms + REPEAT_MS:
            self._stall_noted_ms = me.now_ms
            rule = ProgressRule.RELEASE_LOCK
            me.emit(ev.Departed(me.now_ms, me.id, rule, f"{me.id} {text}", me.current_term, None))

    def _save(self, node_input: Input, records: list[protocol.SaveBytes]) -> None:
        """Write the bytes as a checkpoint, which replaces all that the disk had."""
        me = self.state
        old_snapshot = self._disk.snapshot if self._disk else b""
        snapshot = old_snapshot
        for record in records:
            if record.snapshot is not None:
                snapshot = record.snapshot
        self._disk = OpaqueDisk(me.current_term, None, records[-1].state, snapshot)
        me.hard_state = self._disk
        me.records = [Checkpoint(self._disk, None, ())]
        self._is_synced = False
        if snapshot != old_snapshot and (offer := self._saved_offer(node_input, snapshot)):
            me.snapshot = offer
            index = offer.last_included_index
            term = offer.last_included_term
            me.log.compact(index)
            me.emit(ev.SnapshotTaken(me.now_ms, me.id, index, term, len(offer.data)))

    def _saved_offer(self, node_input: Input, saved_bytes: bytes) -> Snapshot | None:
        """Find which of the store's snapshots the saved bytes contain; None if that is unclear."""
        if type(node_input) is protocol.OnSnapshot:
            return node_input.snapshot
        log = self.state.log
        for offer in reversed(self._offers):
            is_in_log = log.base_index < offer.last_included_index <= log.last_index
            if is_in_log and (offer.data in saved_bytes or b64encode(offer.data) in saved_bytes):
                return offer
        return None

    def _check_order(self, apply: OpaqueApply) -> None:
        """Raise RuleError if a command or snapshot is applied out of order."""
        index = apply.index
        snapshot = apply.snapshot
        if snapshot is None and index != self._next_apply_index:
            problem = f"applied index {index}; expected index {self._next_apply_index} next"
            problem += self._what_came_before(index)
        elif snapshot and (index or apply.command):
            problem = "applied a snapshot and a command in one item; give each an item of its own"
        elif snapshot and not is_snapshot_data(snapshot.data):
            problem = "applied a snapshot whose data did not come from a store; don't change it"
        else:
            self._index_before_snapshot = self._next_apply_index - 1 if snapshot else None
            self._next_apply_index = (snapshot.last_included_index if snapshot else index) + 1
            return
        raise node_error(f"{self.state.title} {problem}", WRONG_APPLY)

    def _what_came_before(self, index: Index) -> str:
        """Sentences to append if a snapshot or a restart preceded this wrong index, or ""."""
        last_index = self._next_apply_index - 1
        if self._index_before_snapshot is None:
            if last_index > 0 or not self._has_restarted:
                return ""
            article = "a" if self._disk and self._disk.snapshot else "no"
            return (
                f". It has applied nothing since its restart, and its disk has {article} snapshot"
            )
        sentence = f". The last thing that its store got was a snapshot up to index {last_index}"
        if last_index < self._index_before_snapshot:
            return (
                f"{sentence}, which took the store back from index {self._index_before_snapshot}. "
                "Do not apply a snapshot that is older than what has been applied"
            )
        return f"{sentence}, which covers this entry" if index <= last_index else sentence

    def _may_explain(self, node_input: Input, error: RuleError) -> bool:
        # An MIT Raft's entries wait in its channel applyCh, so the input of the step that delivers
        # one has nothing to do with that entry.
        is_from_channel = self._observer is not None and error.finding == WRONG_APPLY
        return not is_from_channel and super()._may_explain(node_input, error)

    def _ready(self) -> Ready:
        if self._is_synced:
            for apply in self._unsynced_applies:
                if apply.snapshot:
                    self._load(apply.snapshot)
                else:
                    self._append(apply.command)
            self._unsynced_applies.clear()
        return super()._ready()

    def _load(self, snapshot: Snapshot) -> None:
        me = self.state
        index = snapshot.last_included_index
        term = snapshot.last_included_term
        me.log.reset(index, term, me.configuration)
        me.snapshot = snapshot
        me.installed_snapshot = snapshot
        me.commit_index = index
        me.last_applied = index
        self._node_commit_index = index
        me.emit(ev.SnapshotInstalled(me.now_ms, me.id, index, term, False, snapshot.data))

    def _append(self, command: CommandWithTerm | None) -> None:
        me = self.state
        packed = cast(Any, command)
        entry = entry_of_node(Entry(command.term if command else 0, packed))
        index = me.log.append(entry)
        me.last_applied = index
        self._node_commit_index = index
        me.emit(ev.EntriesAppended(me.now_ms, me.id, index, (entry,)))
        me.note_commit(index)

    def _waits_for_own_disk(self) -> bool:
        return False  # `_unsynced_applies` already holds entries back until the sync
