"""Follows a recognised Raft in a second mirror, whose log has the terms of the saved entries.

A guess never fails a Raft. So once a step can't be read with certainty, the observer stops checking
this server until it restarts. If the saved log contradicts the trial, it stops showing that too.
"""

from typing import Any, cast

from raftcore.nodes import protocol
from raftcore.nodes.figure2 import rpcs
from raftcore.nodes.figure2.checks import ObservedStepCheck
from raftcore.nodes.figure2.needs import Fields
from raftcore.nodes.figure2.trial import Recognition
from raftcore.nodes.mirror import Mirror
from raftcore.nodes.protocol import Input, LogChange, OpaqueOutput
from raftcore.nodes.translation import entry_of_node
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index, ServerId, Term
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Opaque,
    RequestVote,
)
from raftcore.vocabulary.node_format import CommandWithTerm
from raftcore.vocabulary.opaque_notes import Reply, is_heartbeat, read_reply
from raftcore.vocabulary.persistent_state import HardState, Snapshot
from raftcore.vocabulary.step_rules import SafetyRule

Known = rpcs.Request | Reply
Saves = list[protocol.SaveTermAndVote | protocol.SaveEntries | protocol.SaveSnapshot]


class Observer:
    """Adds LogSaved and the findings of steps to a server's events, from its start to its crash."""

    def __init__(self, server: Mirror, recognition: Recognition) -> None:
        self._server = server
        self._recognition = recognition
        saved = HardState(server.current_term, None)
        self._me = Mirror(server.id, server.configuration, server.config, lambda: 0.0, saved)
        self._me.begin(server.title, saved, is_opaque=True)
        self._first_term = server.current_term  # its vote in this term is unknown
        self._adopted_term = 0  # the latest that it has learned from a message
        self._items: list[tuple[Term, CommandWithTerm | None]] = []  # with the placeholder
        self._first_index = 0  # of those items
        self._offered_index = 0  # of the service's latest snapshot
        self._reads_log = bool(recognition.placeholders)
        self._may_check = bool(recognition.checked_rules)
        self._check: ObservedStepCheck | None = None  # until the log is known
        if not self._reads_log:
            self._check = ObservedStepCheck(self._me, 0, recognition.unknown)

    def observe(self, given: Input, output: OpaqueOutput) -> None:
        """Observe one step, and annotate each reply in the output with its request."""
        me = self._me
        report = output.state.mit or protocol.MitReport()
        me.now_ms = self._server.now_ms
        me.events = []
        me.outbox = []
        me.records = []
        if type(given) is protocol.OnStart and self._may_check:
            rules = self._recognition.checked_rules
            self._server.emit(ev.RecognitionStarted(me.now_ms, me.id, rules))
        received = self._if_confirmed(self._receive(given, output))
        if type(given) is protocol.OnMessage:
            self._note_adopted_term(cast(Opaque, given.message), output)
        if self._reads_log:
            self._confirm_log(given, report)
        if not self._reads_log and not self._may_check:
            return
        if self._check is None:
            if report.change:
                self._save(report.change)
                may_commit = me.log.last_index if self._recognition.saves_commit else 0
                self._check = ObservedStepCheck(me, may_commit, self._recognition.unknown)
            if output.send:
                self._stop_checks("it sent a message before its log was known")
            return
        if report.is_locked:
            self._stop_checks("it waits while it holds its lock")
        if self._has_left_term_of(received, output):
            self._stop_checks("it handled a request and entered a later term in one step")
        sent = self._sent(output, received) if self._may_check else []
        if not self._may_check:
            self._save(report.change)
        elif received or sent or report.change or output.apply or self._changes_role(output):
            self._check.findings.has_delayed = report.has_delayed
            self._check.begin(given, received)
            state = self._take_over(output, received, sent)
            self._check.finish(protocol.Output(state, self._save(report.change)))
            findings = (it for it in me.events if isinstance(it, ev.UnsafeStep | ev.Departed))
            self._server.events.extend(findings)

    def _stop_checks(self, why: str) -> None:
        if self._may_check:
            self._may_check = False
            self._server.emit(ev.RecognitionEnded(self._me.now_ms, self._me.id, why))

    # ---- messages

    def _receive(self, given: Input, output: OpaqueOutput) -> Known | None:
        if type(given) is not protocol.OnMessage:
            return None
        message = cast(Opaque, given.message)
        received = self._read(message, given.source)
        if not isinstance(received, rpcs.Request):
            return received
        if type(received) is RequestVote and Fields.VOTE_GRANTED in self._recognition.unknown:
            return None  # it may be a pre-vote, so the reply must not count as a vote
        for send in output.send or ():
            is_same_call = send.message.body["_call"] == message.body["_call"]
            if is_same_call and send.target == given.source and send.message.is_reply:
                rpcs.note_reply(send.message, received)
                return received
        self._stop_checks(f"it did not answer {message.label} at once")
        return None

    def _read(self, message: Opaque, sender: ServerId) -> Known | None:
        read = read_reply if message.is_reply else rpcs.read_request
        known = read(message, sender)
        if rpcs.unknown_fields(message, known) not in self._recognition.unknown:
            self._stop_checks(f"{message.label} of {sender} is not recognised")
        return known

    def _if_confirmed(self, known: Known | None) -> Known | None:
        """The message, or None if the trial has left its meaning in doubt."""
        is_replication = isinstance(known, (AppendEntries, AppendEntriesReply))
        return None if is_replication and Fields.ENTRIES in self._recognition.unknown else known

    def _sent(self, output: OpaqueOutput, received: Known | None) -> list[tuple[ServerId, Known]]:
        """The recognised messages in the output, except replies whose errors are harmless."""
        may_repeat_vote = type(received) is RequestVote and received.term == self._first_term
        return [
            (send.target, known)
            for send in output.send or ()
            # some leaders ignore the replies to their heartbeats
            if not (send.message.is_reply and (may_repeat_vote or is_heartbeat(send.message)))
            if (known := self._if_confirmed(self._read(send.message, self._me.id)))
        ]

    # ---- role, term and vote

    def _note_adopted_term(self, message: Opaque, output: OpaqueOutput) -> None:
        if message.term == output.state.current_term > self._me.current_term:
            self._adopted_term = output.state.current_term

    def _has_left_term_of(self, received: Known | None, output: OpaqueOutput) -> bool:
        """Whether it may have followed a leader's request, and then started an election."""
        if not isinstance(received, AppendEntries | InstallSnapshot):
            return False
        is_left = self._me.current_term <= received.term < output.state.current_term
        replies = [send.message for send in output.send or () if send.message.is_reply]
        is_refused = any(reply.term == output.state.current_term for reply in replies)
        return is_left and not is_refused

    def _changes_role(self, output: OpaqueOutput) -> bool:
        me = self._me
        state = output.state
        return (state.current_term, state.leads) != (me.current_term, me.role is LEADER)

    def _take_over(
        self, output: OpaqueOutput, received: Known | None, sent: list[tuple[ServerId, Known]]
    ) -> protocol.State:
        """Infer the state: a server is a candidate from its RequestVote until it hears a leader."""
        me = self._me
        term = output.state.current_term
        vote, leader = (me.voted_for, me.leader_id) if term == me.current_term else (None, None)
        if isinstance(received, AppendEntries | InstallSnapshot) and received.term == term:
            leader = received.leader_id
        # a goroutine of an earlier election may ask for votes with the adopted term
        may_be_candidate = term != self._adopted_term
        for target, message in sent:
            me.send(target, message)
            if message.term == term and type(message) is RequestVote and may_be_candidate:
                vote = me.id
            elif message.term == term and getattr(message, "vote_granted", False):
                vote = target
        other_role = CANDIDATE if vote == me.id and not leader else FOLLOWER
        state = protocol.State(
            role=LEADER if output.state.leads else other_role,
            current_term=term,
            voted_for=vote,
            leader_id=leader,
            commit_index=0,
            last_log_index=0,
        )
        me.note_role(state)
        me.last_applied = max([me.last_applied, *(it.index for it in output.apply or ())])
        return state

    # ---- the log

    def _confirm_log(self, given: Input, report: protocol.MitReport) -> None:
        """Stop reading the saved log if the indexes of its entries are no longer known."""
        me = self._me
        if type(given) is protocol.OnSnapshot:
            self._offered_index = given.snapshot.last_included_index
        problem = self._why_unreadable(report)
        if report.change and self._trims_without_snapshot(report.change):
            problem = "its saved log does not continue its saved snapshot"
            self._report_trimming()
        if problem:
            self._reads_log = self._may_check = False
            self._server.emit(ev.RecognitionEnded(me.now_ms, me.id, problem, hides_log=True))

    def _trims_without_snapshot(self, change: LogChange) -> bool:
        """Whether it has dropped the entries of the service's snapshot, but kept the old one."""
        log = self._me.log
        placeholders = log.base_index + 1 - self._first_index
        is_pending = change.base[0] == log.base_index < self._offered_index <= log.last_index
        if not is_pending or change.kept > placeholders:
            return False
        items = [*self._items[: change.kept], *change.added]
        entries = items[self._recognition.placeholders.get(True, placeholders) :]
        rest = self._items[self._offered_index + 1 - self._first_index :]
        return self._items[placeholders] not in entries and entries[: len(rest)] == rest

    def _report_trimming(self) -> None:
        me = self._me
        rule = SafetyRule.LOG_AFTER_SNAPSHOT
        if self._may_check and rule in self._recognition.checked_rules:
            sentence = (
                f"{me.id} saved its log without the entries up to index {self._offered_index}, but "
                "has saved no snapshot that covers them. Save the trimmed log and the new snapshot "
                "in one call"
            )
            self._server.emit(ev.UnsafeStep(me.now_ms, me.id, rule, sentence))

    def _why_unreadable(self, report: protocol.MitReport) -> str:
        if report.is_unreadable and self._check:
            return "no entries were found in its saved state"
        if not (change := report.change):
            return ""
        index, term = change.base
        if index < self._me.log.base_index:
            return "its saved snapshot was deleted, or replaced by an older one"
        if (index > 0) not in self._recognition.placeholders or (index and not term):
            return "the lab can't tell where its log continues after the snapshot"
        first_index = self._first_index_after(index)
        kept = change.kept if first_index == self._first_index else 0
        before = {item: at for at, item in enumerate(self._items[kept:], self._first_index + kept)}
        items = [*self._items[kept : change.kept], *change.added]
        after = {item: at for at, item in enumerate(items, first_index + kept) if at > index}
        if any(not item[0] or before.get(item, at) != at for item, at in after.items()):
            return "its saved entries have moved to other indexes"
        return ""

    def _first_index_after(self, base_index: Index) -> Index:
        return base_index + 1 - self._recognition.placeholders[base_index > 0]

    def _save(self, change: LogChange | None) -> Saves:
        if not change or not self._reads_log:
            return []
        me = self._me
        index, term = change.base
        compacts = index != me.log.base_index
        if self._check and not (compacts or change.added or change.kept < len(self._items)):
            return []  # it has saved only its term or its vote
        self._items[change.kept :] = change.added
        self._first_index = self._first_index_after(index)
        first = index + 1 if compacts else max(index + 1, self._first_index + change.kept)
        items = self._items[first - self._first_index :]
        terms = [Entry(item[0]) for item in items]
        if compacts:
            me.log.reset(index, term, me.configuration)
        me.save_entries(first, terms)
        if compacts:
            me.events.clear()  # the entries after the snapshot are not new
        entries = tuple(entry_of_node(Entry(*cast(Any, item))) for item in items)
        self._server.emit(ev.LogSaved(me.now_ms, me.id, index, term, first, entries))
        if compacts:
            return [protocol.SaveSnapshot(Snapshot(index, term), terms)]
        return [protocol.SaveEntries(first, terms)]
