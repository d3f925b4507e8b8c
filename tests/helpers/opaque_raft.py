"""The model solution as an opaque node, and some mistakes in it."""

import pickle

import msgspec
from msgspec.structs import asdict, replace
from solutions.plain_raft import PlainRaft

import raftcore.nodes
from raftcore.nodes import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Opaque,
    OpaqueState,
    Role,
    Saved,
)
from raftcore.nodes.message_format import NODE_FIELDS


class OpaqueRaft(PlainRaft):
    """Its labels are "AppendEntries", "AppendEntries reply" and so on."""

    is_opaque = True

    def on_start(self, saved):
        own = Saved(0, None, None, [])
        if saved.bytes:
            term, vote, log = pickle.loads(saved.bytes.state)
            snapshot = pickle.loads(saved.bytes.snapshot) if saved.bytes.snapshot else None
            own = Saved(term, vote, snapshot, log)
        super().on_start(own)
        if own.snapshot:
            self.apply_snapshot(own.snapshot)

    def report(self):
        return OpaqueState(self.current_term, self.role is Role.LEADER)

    # ---- messages

    def send(self, target, message):
        fields = asdict(message)
        body = {name: fields[name] for name in NODE_FIELDS[type(message)] if name != "term"}
        if "data" in body:
            body["_data"] = body.pop("data")
        if "entries" in body:
            body["entries"] = [[entry.term, entry.command] for entry in body["entries"]]
        label = type(message).__name__.replace("Reply", " reply")
        super().send(target, Opaque(label, body, message.term))

    def on_message(self, source, message):
        body = {name.lstrip("_"): value for name, value in message.body.items()}
        if "entries" in body:
            body["entries"] = [Entry(*entry) for entry in body["entries"]]
        kind = getattr(raftcore.nodes, message.label.replace(" reply", "Reply"))
        super().on_message(source, kind(term=message.term, **body))

    def answer_append_entries(self, request: AppendEntries) -> AppendEntriesReply:
        reply = super().answer_append_entries(request)
        is_current = request.term == reply.term
        return replace(reply, prev_log_index=request.prev_log_index) if is_current else reply

    # ---- disk and store

    def persist(self, snapshot=None):
        self.save_bytes(pickle.dumps((self.current_term, self.voted_for, self.log)), snapshot)

    def save_term_and_vote(self, current_term, voted_for):
        self.persist()

    def save_entries(self, first_index, entries):
        self.persist()

    def save_snapshot(self, snapshot, entries):
        self.persist(pickle.dumps(snapshot))
        if snapshot.last_included_index > self.last_applied:
            self.apply_snapshot(snapshot)

    def on_command(self, command):
        super().on_command(msgspec.to_builtins(command))

    def on_snapshot(self, snapshot):
        index = snapshot.last_included_index
        if self.base < index <= self.last_applied:  # an offer, whose term the lab may not know
            snapshot = replace(snapshot, last_included_term=self.term_at(index))
        if index > self.base:
            super().on_snapshot(snapshot)

    def apply(self, index, entry):
        self.apply_command(index, entry.command)


class VotesTwice(OpaqueRaft):
    def answer_request_vote(self, request):
        self.voted_for = None
        return super().answer_request_vote(request)


class ForgetsItsLog(OpaqueRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.log = []


class CommitsAlone(OpaqueRaft):
    def advance_commit_index(self):
        self.commit_to(self.last_index)
