"""Watches the steps of an MIT Raft that trial.py has recognised, and checks them against Figure 2.

A Mirror is the lab's picture of a server's state. `_server` is the one that views show. The
observer keeps a second one, `_me`, whose log holds the terms of the saved entries.

The Raft saves its log as a Go slice, whose "elements" are pairs of a term and a command. The slice
may begin with a placeholder that is not an entry. A LogChange says how many elements were `kept`,
which were `added` after them, and the last index and term of the saved snapshot (`base`).

A Raft must never fail because of a guess. So once a step can't be interpreted with certainty, the
observer stops checking that server until it restarts. If the saved log contradicts what the trial
found, the observer also stops showing the log.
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

RecognisedRpc = rpcs.Request | Reply
Saves = list[protocol.SaveTermAndVote | protocol.SaveEntries | protocol.SaveSnapshot]


class Observer:
    """Adds LogSaved and the findings of steps to a server's events, from its start to its crash."""

    def __init__(self, server: Mirror, recognition: Recognition) -> None:
        self._server = server
        self._recognition = recognition
        saved = HardState(server.current_term, None)
        self._me = Mirror(server.id, server.configuration, server.config, lambda: 0.0, saved)
        self._me.begin(server.title, saved, is_opaque=True)
        self._first_term = server.current_term
        """The term in which the server started. Its vote in this term is unknown."""
        self._adopted_term = 0
        """The latest term that the server has learned from a message."""
        self._saved_slice: list[tuple[Term, CommandWithTerm | None]] = []
        """The Go slice that the Raft saves as its log. It may begin with a placeholder entry."""
        self._first_index = 0
        """The log index of the first element of that slice."""
        self._offered_index = 0
        """The last index of the latest snapshot that the service has offered."""
        self._reads_log = bool(recognition.placeholders)
        self._may_check = bool(recognition.checked_rules)
        self._check: ObservedStepCheck | None = None
        """None until the saved log is known."""
        if not self._reads_log:
            self._check = ObservedStepCheck(self._me, 0, recognition.unknown)

    def observe(self, node_input: Input, output: OpaqueOutput) -> None:
        """Observe one step, and annotate each reply in the output with its request."""
        me = self._me
        report = output.state.mit or protocol.MitReport()
        me.now_ms = self._server.now_ms
        me.events = []
        me.outbox = []
        me.records = []
        if type(node_input) is protocol.OnStart and self._may_check:
            rules = self._recognition.checked_rules
            self._server.emit(ev.RecognitionStarted(me.now_ms, me.id, rules))
        incoming = self._if_confirmed(self._receive(node_input, output))
        if type(node_input) is protocol.OnMessage:
            self._note_adopted_term(cast(Opaque, node_input.message), output)
        if self._reads_log:
            self._confirm_log(node_input, report)
        if not self._reads_log and not self._may_check:
            return
        if self._check is None:  # the checks begin after the first step that shows the saved log
            if report.change:
                self._save(report.change)
                may_commit = me.log.last_index if self._recognition.saves_commit else 0
                self._check = ObservedStepCheck(me, may_commit, self._recognition.unknown)
            if output.send:
                self._stop_checks("it sent a message before its log was known")
            return
        if report.is_locked:
            self._stop_checks("it waits while it holds its lock")
        if self._has_left_term_of(incoming, output):
            self._stop_checks("it handled a request and entered a later term in one step")
        sends = self._recognised_sends(output, incoming) if self._may_check else []
        if not self._may_check:
            self._save(report.change)
        elif incoming or sends or report.change or output.apply or self._changes_role(output):
            self._check.findings.has_delayed = report.has_delayed
            self._check.begin(node_input, incoming)
            state = self._infer_state(output, incoming, sends)
            self._check.finish(protocol.Output(state, self._save(report.change)))
            findings = (
                event for event in me.events if isinstance(event, ev.UnsafeStep | ev.Departed)
            )
            self._server.events.extend(findings)

    def _stop_checks(self, reason: str) -> None:
        if self._may_check:
            self._may_check = False
            self._server.emit(ev.RecognitionEnded(self._me.now_ms, self._me.id, reason))

    # ---- messages

    def _receive(self, node_input: Input, output: OpaqueOutput) -> RecognisedRpc | None:
        if type(node_input) is not protocol.OnMessage:
            return None
        message = cast(Opaque, node_input.message)
        incoming = self._read(message, node_input.source)
        if not isinstance(incoming, rpcs.Request):
            return incoming
        if type(incoming) is RequestVote and Fields.VOTE_GRANTED in self._recognition.unknown:
            return None  # it may be a pre-vote, so the reply must not count as a vote
        for send in output.send or ():
            is_same_call = send.message.body["_call"] == message.body["_call"]
            if is_same_call and send.target == node_input.source and send.message.is_reply:
                rpcs.note_reply(send.message, incoming)
                return incoming
        self._stop_checks(f"it did not answer {message.label} at once")
        return None

    def _read(self, message: Opaque, sender: ServerId) -> RecognisedRpc | None:
        """Interpret a message. The checks stop if it lacks a field that the trial had found."""
        rpc: RecognisedRpc | None
        if message.is_reply:
            rpc = read_reply(message, sender)
        else:
            rpc = rpcs.read_request(message, sender)
        if rpcs.unknown_fields(message, rpc) not in self._recognition.unknown:
            self._stop_checks(f"{message.label} of {sender} is not recognised")
        return rpc

    def _if_confirmed(self, rpc: RecognisedRpc | None) -> RecognisedRpc | None:
        """Return the message, or None if the trial could not confirm its meaning."""
        is_replication = isinstance(rpc, (AppendEntries, AppendEntriesReply))
        return None if is_replication and Fields.ENTRIES in self._recognition.unknown else rpc

    def _recognised_sends(
        self, output: OpaqueOutput, incoming: RecognisedRpc | None
    ) -> list[tuple[ServerId, RecognisedRpc]]:
        """The recognised messages in the output, except replies whose errors are harmless."""
        # The server may have given this vote before it restarted.
        may_repeat_vote = type(incoming) is RequestVote and incoming.term == self._first_term
        sends = []
        for send in output.send or ():
            # Some leaders ignore the replies to their heartbeats.
            if send.message.is_reply and (may_repeat_vote or is_heartbeat(send.message)):
                continue
            if message := self._if_confirmed(self._read(send.message, self._me.id)):
                sends.append((send.target, message))
        return sends

    # ---- role, term and vote

    def _note_adopted_term(self, message: Opaque, output: OpaqueOutput) -> None:
        term = output.state.current_term
        if message.term == term and term > self._me.current_term:
            self._adopted_term = term

    def _has_left_term_of(self, incoming: RecognisedRpc | None, output: OpaqueOutput) -> bool:
        """Whether the Raft may have followed a leader's request, and then started an election."""
        if not isinstance(incoming, AppendEntries | InstallSnapshot):
            return False
        has_left_term = self._me.current_term <= incoming.term < output.state.current_term
        replies = [send.message for send in output.send or () if send.message.is_reply]
        is_refused = any(reply.term == output.state.current_term for reply in replies)
        return has_left_term and not is_refused

    def _changes_role(self, output: OpaqueOutput) -> bool:
        me = self._me
        state = output.state
        return (state.current_term, state.leads) != (me.current_term, me.role is LEADER)

    def _infer_state(
        self,
        output: OpaqueOutput,
        incoming: RecognisedRpc | None,
        sends: list[tuple[ServerId, RecognisedRpc]],
    ) -> protocol.State:
        """Infer the Raft's state from its messages, and copy it into the mirror.

        A server counts as a candidate from its RequestVote until it hears from a leader.
        """
        me = self._me
        term = output.state.current_term
        is_same_term = term == me.current_term
        vote = me.voted_for if is_same_term else None
        leader = me.leader_id if is_same_term else None
        if isinstance(incoming, AppendEntries | InstallSnapshot) and incoming.term == term:
            leader = incoming.leader_id
        # a goroutine of an earlier election may ask for votes with the adopted term
        may_be_candidate = term != self._adopted_term
        for target, message in sends:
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
        me.last_applied = max([me.last_applied, *(apply.index for apply in output.apply or ())])
        return state

    # ---- the log

    def _confirm_log(self, node_input: Input, report: protocol.MitReport) -> None:
        """Stop reading the saved log if the indexes of its entries are no longer known."""
        me = self._me
        if type(node_input) is protocol.OnSnapshot:
            self._offered_index = node_input.snapshot.last_included_index
        problem = self._why_unreadable(report)
        if report.change and self._trims_without_snapshot(report.change):
            problem = "its saved log does not continue its saved snapshot"
            self._report_trimming()
        if problem:
            self._reads_log = False
            self._may_check = False
            self._server.emit(ev.RecognitionEnded(me.now_ms, me.id, problem, hides_log=True))

    def _trims_without_snapshot(self, change: LogChange) -> bool:
        """Whether the Raft dropped the entries of the offered snapshot without saving it."""
        log = self._me.log
        placeholders = log.base_index + 1 - self._first_index
        saved_snapshot_index, _ = change.base
        has_same_snapshot = saved_snapshot_index == log.base_index
        is_offer_in_log = log.base_index < self._offered_index <= log.last_index
        keeps_first_entry = change.kept > placeholders
        if not has_same_snapshot or not is_offer_in_log or keeps_first_entry:
            return False
        elements = [*self._saved_slice[: change.kept], *change.added]
        # The key True gives the number of placeholders in a log that follows a snapshot.
        entries = elements[self._recognition.placeholders.get(True, placeholders) :]
        entries_after_offer = self._saved_slice[self._offered_index + 1 - self._first_index :]
        old_first_entry = self._saved_slice[placeholders]
        return (
            old_first_entry not in entries
            and entries[: len(entries_after_offer)] == entries_after_offer
        )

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
        """Say why the saved log can no longer be interpreted; "" if it still can."""
        if report.is_unreadable and self._check:
            return "no entries were found in its saved state"
        if not (change := report.change):
            return ""
        index, term = change.base
        if index < self._me.log.base_index:
            return "its saved snapshot was deleted, or replaced by an older one"
        has_snapshot = index > 0
        if has_snapshot not in self._recognition.placeholders or (has_snapshot and not term):
            return "the lab can't tell where its log continues after the snapshot"
        first_index = self._first_index_after(index)
        kept_count = change.kept if first_index == self._first_index else 0
        # An entry that was saved before must keep its index, and every entry must have a term.
        old_indexes = {
            element: at
            for at, element in enumerate(
                self._saved_slice[kept_count:], self._first_index + kept_count
            )
        }
        elements = [*self._saved_slice[kept_count : change.kept], *change.added]
        new_indexes = {
            element: at
            for at, element in enumerate(elements, first_index + kept_count)
            if at > index
        }
        for element, at in new_indexes.items():
            entry_term, _ = element
            if not entry_term or old_indexes.get(element, at) != at:
                return "its saved entries have moved to other indexes"
        return ""

    def _first_index_after(self, base_index: Index) -> Index:
        """The log index at which the saved slice begins, after a snapshot up to `base_index`."""
        has_snapshot = base_index > 0
        return base_index + 1 - self._recognition.placeholders[has_snapshot]

    def _save(self, change: LogChange | None) -> Saves:
        """Copy a change of the saved log into the mirror, and return it as a node's records."""
        if not change or not self._reads_log:
            return []
        me = self._me
        index, term = change.base
        compacts = index != me.log.base_index
        if self._check and not (compacts or change.added or change.kept < len(self._saved_slice)):
            return []  # the Raft has saved only its term or its vote
        self._saved_slice[change.kept :] = change.added
        self._first_index = self._first_index_after(index)
        first_changed_index = (
            index + 1 if compacts else max(index + 1, self._first_index + change.kept)
        )
        elements = self._saved_slice[first_changed_index - self._first_index :]
        terms = [Entry(element[0]) for element in elements]
        if compacts:
            me.log.reset(index, term, me.configuration)
        me.save_entries(first_changed_index, terms)
        if compacts:
            me.events.clear()  # the entries after the snapshot are not new
        entries = tuple(entry_of_node(Entry(*cast(Any, element))) for element in elements)
        self._server.emit(ev.LogSaved(me.now_ms, me.id, index, term, first_changed_index, entries))
        if compacts:
            return [protocol.SaveSnapshot(Snapshot(index, term), terms)]
        return [protocol.SaveEntries(first_changed_index, terms)]
