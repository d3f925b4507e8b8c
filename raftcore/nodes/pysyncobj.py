"""PySyncObj (https://github.com/bakwc/PySyncObj) as a node. Its code runs unchanged.

The library has no public way to step it, so this module uses private names of one version. Its log
begins with a dummy entry: each index is one above the lab's. Its times are given in
milliseconds instead of seconds.
"""

from functools import cache
from importlib import import_module
from importlib.util import find_spec, module_from_spec
from logging import Logger
from math import inf, isfinite, nextafter
from types import SimpleNamespace
from typing import Any

import msgspec

from raftcore.errors import RuleError
from raftcore.nodes.node import Node
from raftcore.nodes.protocol import ELECTION, HEARTBEAT, Message, Saved, State
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index, Role, ServerId, Term
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.node_format import ClientCommand

_ROLES = FOLLOWER, CANDIDATE, LEADER
"""The roles, indexed by the numbers that the library uses for them."""

_DEADLINES = {
    ELECTION: "_SyncObj__raftElectionDeadline",
    HEARTBEAT: "_SyncObj__newAppendEntriesTime",
}
"""The library's deadline for each timer. The lab keeps the time, so an idle node needs no ticks."""

_NO_OP = b"\x01"
"""The library's prefix for a no-op.

The library replicates the bytes after it without interpreting them, so they carry our commands.
"""

_DECODER: msgspec.msgpack.Decoder[Any] = msgspec.msgpack.Decoder(ClientCommand)


VERSION = "0.3.17"


class _WhyMissing:
    """A descriptor that checks on every access, so that a newly installed package is found."""

    def __get__(self, instance: object, owner: type) -> str:
        advice = f"Run `pip install pysyncobj=={VERSION}` (in a notebook: `%pip`)"
        if not find_spec("pysyncobj"):
            return f"The package pysyncobj is not installed. {advice}."
        if (version := import_module("pysyncobj.version").VERSION) != VERSION:
            return f"The lab can't run pysyncobj {version}. {advice}, and restart the kernel."
        return ""


@cache
def _library() -> Any:
    """Load a private copy of the library's main module, whose clock the lab can replace."""
    if problem := PySyncObj.why_missing:
        raise RuleError(problem.removesuffix("."))  # the cluster adds a sentence
    spec = find_spec("pysyncobj.syncobj")
    assert spec and spec.loader  # noqa: PT018
    module = module_from_spec(spec)
    spec.loader.exec_module(module)
    resolver = import_module("pysyncobj.dns_resolver").DnsCachingResolver(0, 0)
    vars(module).update(
        globalDnsResolver=lambda: resolver,
        createPoller=lambda _kind: SimpleNamespace(poll=lambda _seconds: None),
        logger=Logger("pysyncobj"),  # noqa: LOG001  prints, however logging is configured
    )
    return module


def _record(index: Index, entry: Entry) -> tuple[bytes, Index, Term]:
    """Convert the lab's entry at this index to a record of the library's journal (its log)."""
    data = b"" if entry.command is None else msgspec.msgpack.encode(entry.command)
    return _NO_OP + data, index + 1, entry.term


def _entry(record: tuple[bytes, Index, Term]) -> Entry:
    data, _, term = record
    return Entry(term, None if data == _NO_OP else _DECODER.decode(data[1:]))


class PySyncObj(Node):
    """The Raft of the library PySyncObj: `Cluster(node=PySyncObj)`.

    See docs/your_raft/reference/implementations.md.

    It takes no snapshots. Late, repeated and reordered messages can make it violate safety.
    """

    why_missing = _WhyMissing()
    """Sentences that say what to install; "" if the node can be used."""

    def on_start(self, saved: Saved) -> None:
        """Create a SyncObj whose journal has what the disk holds."""
        library = self._lend_clock()
        journal = import_module("pysyncobj.journal").MemoryJournal()
        self._journal = journal
        for index, entry in enumerate([Entry(0), *saved.entries]):
            journal.add(*_record(index, entry))
        journal.setCurrentTerm(saved.current_term, saved.voted_for)
        library.createJournal = lambda _file: journal
        self._saved_log = journal[:]
        self._saved_vote = (saved.current_term, saved.voted_for)
        self._last_applied = 0
        self._is_overdue = False  # whether the election timeout expired while the node was leader
        self._outbox: list[tuple[ServerId, Message]] = []
        self._nodes = {name: library.Node(name) for name in self.peers}
        me = library.Node(self.id)
        self._transport = library.Transport(None, me, [])
        self._transport.send = lambda node, payload: self._outbox.append(
            (node.id, self._lab_message(payload))
        )
        shortest, longest = self.config.election_timeout_ms
        options = library.SyncObjConf(
            autoTick=False,
            raftMinTimeout=shortest,
            # the library demands a range, and more than three heartbeats in each timeout
            raftMaxTimeout=max(longest, nextafter(shortest, inf)),
            appendEntriesPeriod=min(self.config.heartbeat_ms, shortest / 3.001),
            leaderFallbackTimeout=longest if self.config.check_quorum else inf,
            connectionTimeout=inf,
            commandsWaitLeader=False,
            logCompactionMinEntries=inf,
            logCompactionMinTime=inf,
        )
        self._raft = library.SyncObj(me, self._nodes.values(), options, transport=self._transport)
        self._private = vars(self._raft)
        for node in self._nodes.values():
            self._transport._onNodeConnected(node)  # noqa: SLF001  as each transport does
        self._tick()

    def on_message(self, source: ServerId, message: Message) -> None:
        """Pass the message on, if the library has one like it."""
        self._lend_clock()
        if library_message := _library_message(message):
            self._transport._onMessageReceived(self._nodes[source], library_message)  # noqa: SLF001
        self._tick()

    def on_timer(self, name: str) -> None:
        """Make the library's deadline for this timer expire."""
        self._lend_clock()
        if name == ELECTION and self._role == LEADER:
            self._is_overdue = True
        else:
            self._private[_DEADLINES[name]] = -inf
        self._tick()

    def on_command(self, command: Any) -> None:
        """Append the command. The library sends it with its next heartbeats."""
        self._lend_clock()
        data, _, _ = _record(0, Entry(0, command))
        self._raft._applyCommand(data, None)  # noqa: SLF001
        # A tick appends commands as its last action, so a sole server needs a second one to commit.
        self._raft.doTick()
        self._tick()

    def report(self) -> State:
        """The library's variables."""
        private = self._private
        leads = self._role == LEADER
        leader = private["_SyncObj__raftLeader"]

        def by_peer(name: str) -> dict[ServerId, int]:
            return {peer: max(private[name][node] - 1, 0) for peer, node in self._nodes.items()}

        next_index = by_peer("_SyncObj__raftNextIndex") if leads else None
        match_index = by_peer("_SyncObj__raftMatchIndex") if leads else None
        return State(
            role=self._role,
            current_term=self._raft.raftCurrentTerm,
            voted_for=private["_SyncObj__votedForNodeId"],
            leader_id=leader.id if leader else None,
            commit_index=self._raft.raftCommitIndex - 1,
            last_log_index=len(self._journal) - 1,
            next_index=next_index,
            match_index=match_index,
        )

    @property
    def _role(self) -> Role:
        return _ROLES[int(self._private["_SyncObj__raftState"])]

    def _lend_clock(self) -> Any:
        """Give the library this server's clock and randomness. Only one node steps at a time."""
        library = _library()
        now_ms = self.now_ms
        library.monotonicTime = lambda: now_ms
        library.random = self.random
        return library

    def _tick(self) -> None:
        """Let the library do what is due, and pass on what it has done in this step."""
        self._raft.doTick()
        if self._is_overdue and self._role != LEADER:
            self._is_overdue = False
            self.set_timer(ELECTION, 0)  # in a step of its own, so that the lab sees the follower
        self._save()
        while self._last_applied < self._raft.raftLastApplied - 1:
            self._last_applied += 1
            self.apply(self._last_applied, _entry(self._journal[self._last_applied]))
        # the library goes through a set, whose order differs between processes
        for target, message in sorted(self._outbox, key=lambda envelope: envelope[0]):
            self.send(target, message)
        self._outbox.clear()
        # Turn each new deadline into a timer of the lab. Infinity marks a deadline as handed over,
        # and keeps it from expiring until `on_timer`. A deadline of 0 was never set.
        for name, field in _DEADLINES.items():
            if isfinite(at_ms := self._private[field]) and at_ms:
                self.set_timer(name, at_ms - self.now_ms)
                self._private[field] = inf

    def _save(self) -> None:
        """Save the changes that the library has made to its journal."""
        journal = self._journal
        log = self._saved_log
        vote = journal.getCurrentTerm(), journal.getVotedForNodeId()
        if vote != self._saved_vote:
            self._saved_vote = vote
            self.save_term_and_vote(*vote)
        unchanged_count = min(len(log), len(journal))
        # Each write makes a new tuple, so identity shows what is unchanged.
        while log[unchanged_count - 1] is not journal[unchanged_count - 1]:
            unchanged_count -= 1
        if unchanged_count < max(len(log), len(journal)):
            log[unchanged_count:] = journal[unchanged_count:]
            self.save_entries(unchanged_count, map(_entry, log[unchanged_count:]))

    def _lab_message(self, payload: dict[str, Any]) -> Message:
        """Convert one of the library's messages to the lab's form."""
        match payload:
            case {"type": "request_vote", "last_log_index": index}:
                return RequestVote(payload["term"], self.id, index - 1, payload["last_log_term"])
            case {"type": "response_vote"}:
                return RequestVoteReply(payload["term"], self.id, vote_granted=True)
            case {"type": "append_entries", "entries": records, "prevLogIdx": index}:
                # The index is None if nextIndex is beyond the leader's log. The lab expresses that
                # with the term 0, which no entry has.
                if index:
                    prev_index = index - 1
                    term = payload["prevLogTerm"]
                else:
                    prev_index = len(self._journal)
                    term = 0
                entries = tuple(map(_entry, records))
                return AppendEntries(
                    payload["term"], self.id, prev_index, term, entries, payload["commit_index"] - 1
                )
            case {"type": "next_node_idx", "next_node_idx": index}:
                term = self._raft.raftCurrentTerm  # for the views: the library's reply has none
                # `index` is the next index, counted from the dummy entry: 2 above the lab's match.
                if payload["success"]:
                    return AppendEntriesReply(term, self.id, success=True, match_index=index - 2)
                return AppendEntriesReply(term, self.id, success=False, conflict_index=index - 1)
        raise ValueError(
            "PySyncObj sends a command of 64 KiB or more in pieces, for which the lab has no "
            "message; submit smaller ones"
        )


def _library_message(message: Message) -> dict[str, Any] | None:
    """Convert a message to the library's form; None if the library would never send it."""
    match message:
        case RequestVote(term, _, index, last_term):
            last = {"last_log_index": index + 1, "last_log_term": last_term}
            return {"type": "request_vote", "term": term, **last}
        case RequestVoteReply(term, vote_granted=True):
            return {"type": "response_vote", "term": term}
        case AppendEntries(term, _, index, prev_term, entries, commit_index):
            # The term 0 at an index above 0 stands for the library's None; see `_lab_message`.
            return {
                "type": "append_entries",
                "term": term,
                "commit_index": commit_index + 1,
                "entries": [_record(*entry) for entry in enumerate(entries, index + 1)],
                "prevLogIdx": index + 1 if prev_term or not index else None,
                "prevLogTerm": prev_term,
            }
        case AppendEntriesReply(success=success):
            # Another Raft may refuse without a hint. With neither index, it refuses a stale term.
            refused_index = message.conflict_index or message.prev_log_index
            if success or refused_index:
                index = message.match_index + 2 if success else refused_index + 1
                outcome = {"success": success, "reset": not success}
                return {"type": "next_node_idx", "next_node_idx": index, **outcome}
    return None
