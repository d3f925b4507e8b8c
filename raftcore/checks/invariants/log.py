"""Invariants of the servers' logs.

Each `@on` handler gets an event and its position in the trace, and sees the state before the event.
A "node" here is an entry at its place in a log (checks/entry_tree.py). If the event has entries,
`state.event_nodes` holds them, `state.event_parent` is the entry before them, and `state.new_nodes`
are those that no log had before. `….at` and `…_at` are trace positions, cited as evidence.
"""

from raftcore.checks.coverage.log import entry_appended_by_a_leader, entry_replicated
from raftcore.checks.coverage.membership import membership_change
from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import NO_POSITION, EntryNode, is_same_entry
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.traced_server import TracedServer
from raftcore.checks.violation import Violation
from raftcore.statemachine.sentence_text import contrast_entries
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
    TimeoutNow,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.wording import describe_configuration, entries_text


class LeaderAppendOnly(Invariant):
    """A leader never deletes or overwrites entries of its own log."""

    __slots__ = ()

    name = "Leader Append-Only"
    section = "Figure 3"
    premise = entry_appended_by_a_leader

    @on(ev.LogTruncated)
    def truncated(self, position: int, event: ev.LogTruncated) -> Violation | None:
        return self._check_truncation(position, event, event.last_index)

    @on(ev.EntriesAppended)
    def appended(self, position: int, event: ev.EntriesAppended) -> Violation | None:
        # Appending at an index that the log already has deletes the entries from there on.
        return self._check_truncation(position, event, event.first_index - 1)

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> Violation | None:
        if event.kept:
            return None
        return self._check_truncation(position, event, event.last_included_index)

    def _check_truncation(
        self, position: int, event: ev.ServerEvent, last_index: Index
    ) -> Violation | None:
        server = self.servers[event.server]
        if server.role is not LEADER or last_index >= server.last.index:
            return None
        sentence = (
            f"{event.server}, the leader of term {server.term}, deleted "
            f"{entries_text(last_index + 1, server.last.index)} from its log"
        )
        deleted_indexes = range(last_index + 1, server.last.index + 1)
        entries = [(event.server, server.node_at(index)) for index in deleted_indexes]
        return self.violation(
            position, event, sentence, (event.server,), server.role_at, entries=entries
        )


class LogMatching(Invariant):
    """If two logs, present or past, have an entry with the same index and term, they have the same
    terms and commands up to that index. No log has gaps.
    """

    __slots__ = ()

    name = "Log Matching"
    section = "§5.3"
    premise = entry_replicated

    @on(ev.EntriesAppended, ev.Restarted, ev.Started)
    def appended(
        self, position: int, event: ev.EntriesAppended | ev.Restarted | ev.Started
    ) -> Violation | None:
        state = self.state
        for node in state.new_nodes:
            conflicting_node = state.entry_tree.conflicting(node)
            if conflicting_node:
                return self._mismatch_violation(position, event, conflicting_node, node)
        server = self.servers[event.server]
        if state.event_parent.index > server.last.index and isinstance(event, ev.EntriesAppended):
            sentence = (
                f"{event.server} appended entries from index {event.first_index} to a log that "
                f"ends at {server.last.index}"
            )
            return self.violation(position, event, sentence, (event.server,))
        return None

    @on(ev.SnapshotTaken)
    def snapshot_taken(self, position: int, event: ev.SnapshotTaken) -> Violation | None:
        log_node = self.servers[event.server].node_at(event.last_included_index)
        if log_node is None or log_node.term == event.last_included_term:
            return None
        sentence = (
            f"{event.server} took a snapshot that ends with an entry of term "
            f"{event.last_included_term} at index {log_node.index}, but its log "
            f"has an entry of term {log_node.term} there"
        )
        return self.violation(
            position,
            event,
            sentence,
            (event.server,),
            log_node.at,
            entries=[(event.server, log_node)],
        )

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> Violation | None:
        server = self.servers[event.server]
        index = event.last_included_index
        if not event.kept or index > self.state.committed_index:
            return None
        log_node = server.node_at(index)
        committed_node = self.state.snapshot_base(index, event.last_included_term)
        if log_node is committed_node:
            return None
        sentence = (
            f"{event.server} installed a snapshot up to index {index} and kept later entries that "
            "do not follow it"
        )
        return self.violation(
            position,
            event,
            sentence,
            (event.server,),
            log_node.at if log_node else NO_POSITION,
            committed_node.at,
        )

    def _mismatch_violation(
        self, position: int, event: ev.ServerEvent, first: EntryNode, second: EntryNode
    ) -> Violation:
        location = f"at index {second.index} in term {second.term}"
        entries: list[tuple[ServerId, EntryNode | None]] = [
            (first.server, first),
            (second.server, second),
        ]
        are_entries_equal = is_same_entry(first.entry, second.entry)
        parents_clause = _contrast_parents(first, second) if are_entries_equal else ""
        if not are_entries_equal:
            sentence = f"there are two entries {location}: {_both_entries(first, second)}"
        elif first.server == second.server:
            sentence = (
                f"{first.server} had the same entry {location} earlier, but with different entries "
                f"before it{parents_clause}"
            )
        else:
            sentence = (
                f"{first.server} and {second.server} have the same entry {location}, "
                f"but different entries before it{parents_clause}"
            )
        if parents_clause:
            entries += [(first.server, first.parent), (second.server, second.parent)]
        servers = tuple(dict.fromkeys((first.server, second.server)))
        return self.violation(position, event, sentence, servers, first.at, entries=entries)


def _both_entries(first: EntryNode, second: EntryNode) -> str:
    first_text, second_text = contrast_entries(first.entry, second.entry)
    return f"{first_text} on {first.server}, and {second_text} on {second.server}"


def _contrast_parents(first: EntryNode, second: EntryNode) -> str:
    """A clause that says how the entries just before these two differ.

    Returns "" if either of those entries is unknown. Also returns "" if they are equal: the logs
    then differ further back, and that has already been reported as a violation.
    """
    first_parent = first.parent
    second_parent = second.parent
    if first_parent is None or second_parent is None:
        return ""
    # A node without a parent is the root, or stands for an entry that the trace has not shown.
    is_placeholder = first_parent.parent is None or second_parent.parent is None
    if is_placeholder or is_same_entry(first_parent.entry, second_parent.entry):
        return ""
    first_text, second_text = contrast_entries(first_parent.entry, second_parent.entry)
    return f": at index {first_parent.index}, {first_text} and {second_text}"


class TermsOrdered(Invariant):
    """Terms never decrease along a log, no entry has a later term than its server, and no message
    has a later term than its sender.
    """

    __slots__ = ()

    name = "Terms Ordered"
    section = ""
    premise = entry_appended_by_a_leader

    @on(ev.EntriesAppended, ev.Restarted, ev.Started)
    def appended(
        self, position: int, event: ev.EntriesAppended | ev.Restarted | ev.Started
    ) -> Violation | None:
        state = self.state
        server = self.servers[event.server]
        for node in state.new_nodes:
            parent = node.parent
            if parent and node.term < parent.term:
                sentence = (
                    f"the log of {event.server} goes from term {parent.term} back to term "
                    f"{node.term} at index {node.index}"
                )
                return self.violation(
                    position,
                    event,
                    sentence,
                    (event.server,),
                    parent.at,
                    entries=[(event.server, node)],
                )
        last_node = state.event_nodes[-1] if state.event_nodes else state.event_parent
        term = server.term if isinstance(event, ev.EntriesAppended) else event.current_term
        if last_node.entry.term <= term:
            return None
        verb = "restarted" if isinstance(event, ev.Restarted) else "started"
        if isinstance(event, ev.EntriesAppended):
            action = f"is in term {term} and appended"
        else:
            action = f"{verb} in term {term} with"
        sentence = (
            f"{event.server} {action} an entry of term {last_node.term} at index {last_node.index}"
        )
        return self.violation(
            position,
            event,
            sentence,
            (event.server,),
            last_node.at,
            server.role_at,
            entries=[(event.server, last_node)],
        )

    @on(
        AppendEntries,
        AppendEntriesReply,
        RequestVote,
        RequestVoteReply,
        PreVoteReply,
        InstallSnapshot,
        InstallSnapshotReply,
        TimeoutNow,
    )
    def sent(self, position: int, event: ev.MessageSent) -> Violation | None:
        term: Term = event.message.term  # type: ignore[union-attr]  # by @on
        server = self.servers[event.source]
        if term <= server.term:
            return None
        return self._future_term_violation(position, event, server, term)

    @on(PreVote)
    def pre_vote_sent(self, position: int, event: ev.MessageSent) -> Violation | None:
        message: PreVote = event.message  # type: ignore[assignment]  # by @on
        server = self.servers[event.source]
        term = message.next_term - 1  # a PreVote names the term after its sender's
        if term <= server.term:
            return None
        return self._future_term_violation(position, event, server, term)

    def _future_term_violation(
        self, position: int, event: ev.MessageSent, server: TracedServer, term: Term
    ) -> Violation:
        sentence = (
            f"{server.id} is in term {server.term} and sent "
            f"{type(event.message).__name__} with term {term}"
        )
        return self.violation(position, event, sentence, (server.id,), server.role_at)


class ConfigurationFollowsLog(Invariant):
    """A server uses the latest configuration in its log or snapshot, committed or not; after a
    truncation, the previous one.

    Checked whenever a server changes its configuration or syncs its log.
    """

    __slots__ = ()

    name = "Configuration Follows Log"
    section = "§6"
    premise = membership_change

    @on(ev.ConfigurationChanged)
    def configuration_changed(
        self, position: int, event: ev.ConfigurationChanged
    ) -> Violation | None:
        server = self.servers[event.server]
        # a leader changes its configuration just before it appends the entry
        is_appended_next = event.index > server.last.index
        if is_appended_next or server.log_configuration == event.configuration:
            return None
        return self._configuration_violation(position, event, server, event.configuration)

    @on(ev.Synced)
    def synced(self, position: int, event: ev.Synced) -> Violation | None:
        server = self.servers[event.server]
        if server.log_configuration == server.configuration:
            return None
        return self._configuration_violation(position, event, server, server.configuration)

    def _configuration_violation(
        self,
        position: int,
        event: ev.ServerEvent,
        server: TracedServer,
        used_configuration: Configuration,
    ) -> Violation:
        latest_configuration = server.last.latest_configuration
        location = "its initial one"
        entries = []
        if latest_configuration:
            index, _ = latest_configuration
            location = f"at index {index}"
            entries.append((server.id, server.node_at(index)))
        log_clause = (
            f"the latest in its log is ({describe_configuration(server.log_configuration)}), "
            f"{location}"
        )
        sentence = (
            f"{server.id} uses the configuration ({describe_configuration(used_configuration)}), "
            f"but {log_clause}"
        )
        return self.violation(
            position, event, sentence, (server.id,), server.configured_at, entries=entries
        )
