"""Handles the most frequent events at a third of the cost of asking every invariant.

Each handler checks the conditions of all invariants at once and updates the run state. If any
condition fails, it leaves the event to `check_all`, which finds out what is wrong.
tests/checks/test_fast_path.py compares both ways on events of every type.
"""

from raftcore.checks.dispatch import Handler
from raftcore.checks.invariants.clients import is_requested
from raftcore.checks.run_state import RunState
from raftcore.checks.traced_server import TracedServer
from raftcore.checks.violation import Violation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.messages import AppendEntriesReply
from raftcore.vocabulary.quorum import majority


class FastPath:
    """The handlers of the frequent events.

    check_all: passes an event to every invariant and to the run state.
    """

    def __init__(self, state: RunState, check_all: Handler) -> None:
        self.state = state
        self.servers = state.servers
        self.timer_set_ms = state.leases.timer_set_ms
        self.check_all = check_all
        self.handlers: dict[type, Handler] = {
            ev.EntriesAppended: self.appended,
            ev.Synced: self.synced,
            ev.Committed: self.committed,
            ev.Applied: self.applied,
            ev.TimerSet: self.timer_set,
            AppendEntriesReply: self.acknowledged,
        }

    def appended(self, position: int, event: ev.EntriesAppended) -> Violation | None:
        """A follower appends entries that another log already has."""
        server, find = self.servers[event.server], self.state.entry_tree.find
        last = server.last
        if last.index != event.first_index - 1:
            return self.check_all(position, event)
        if server.role is LEADER:
            return self._appended_by_leader(position, event, server)
        nodes = []
        for entry in event.entries:
            found = find(last, entry)
            if (
                found is None
                or found.variants
                or not (found.entry is entry or found.entry == entry)
            ):
                return self.check_all(position, event)
            nodes.append(found)
            last = found
        if last.entry.term > server.term:
            return self.check_all(position, event)
        server.entries += nodes
        server.last = last
        return None

    def _appended_by_leader(
        self, position: int, event: ev.EntriesAppended, server: TracedServer
    ) -> Violation | None:
        """A leader appends entries of its own term that clients have requested."""
        state, entry_tree, last = self.state, self.state.entry_tree, server.last
        if last.entry.term > server.term:
            return self.check_all(position, event)
        nodes = []
        for entry in event.entries:
            last = entry_tree.insert(last, entry, position, event.server)
            if (
                entry.term != server.term
                or entry_tree.conflicting(last)
                or not is_requested(state, entry)
            ):
                return self.check_all(position, event)
            nodes.append(last)
        server.entries += nodes
        server.last = last
        return None

    def synced(self, position: int, event: ev.Synced) -> Violation | None:
        """A server syncs its whole log, its term and an unchanged vote."""
        server = self.servers[event.server]
        last = server.last
        in_log = (
            last.latest_configuration[1]
            if last.latest_configuration
            else server.initial_configuration
        )
        if (
            event.last_index != last.index
            or event.current_term != server.term
            or in_log is not server.configuration
        ):
            return self.check_all(position, event)
        if event.voted_for != server.synced_vote:
            return self.check_all(position, event)
        server.synced_term, server.synced_index, server.synced_at = (
            event.current_term,
            last.index,
            position,
        )
        return None

    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        """A follower commits entries that a leader has committed."""
        state, server, index = self.state, self.servers[event.server], event.index
        if server.role is LEADER:
            return self._committed_by_leader(position, event, server)
        is_known = server.commit_index <= index <= state.committed_index
        if not is_known or server.node_at(index) is not state.committed[index]:
            return self.check_all(position, event)
        server.commit_index, server.commit_at = index, position
        return None

    def _committed_by_leader(
        self, position: int, event: ev.Committed, server: TracedServer
    ) -> Violation | None:
        """The latest leader commits an entry of its own term that a majority has on disk, after all
        entries committed before.
        """
        state, known, index = self.state, self.state.committed_index, event.index
        node, voters = server.node_at(index), server.configuration.voters
        extends = (
            server.commit_index <= known < index and server.node_at(known) is state.committed[known]
        )
        if node is None or server.configuration.is_joint or not extends:
            return self.check_all(position, event)
        if not node.entry.term == server.term == state.latest_leader_term:
            return self.check_all(position, event)
        missing = majority(len(voters))
        for name in voters:
            voter = self.servers[name]
            if voter.synced_index >= index and (voter.last is node or state.contains(voter, node)):
                missing -= 1
                if missing == 0:
                    return state.committed_up_to(position, event)
        return self.check_all(position, event)

    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        """A server applies the next committed entry, with the right effect."""
        state, server, index = self.state, self.servers[event.server], event.index
        if (
            index != server.last_applied + 1
            or not server.commit_index >= index <= server.synced_index
            or index in state.duplicates
        ):
            return self.check_all(position, event)
        first = state.reference_kv.applied
        if index < len(first):
            if (
                event.changed_key != first[index].changed_key
                or event.new_value != first[index].new_value
            ):
                return self.check_all(position, event)
        elif index == len(first):
            if index > state.committed_index or not state.reference_kv.matches(
                state.committed[index].entry.command, event
            ):
                return self.check_all(position, event)
            state.reference_kv.record(position, event)
        server.last_applied = index
        return None

    def timer_set(self, position: int, event: ev.TimerSet) -> None:
        """A server sets its timer, which concerns leases only."""
        self.timer_set_ms[event.server] = event.at_ms

    def acknowledged(self, position: int, event: ev.MessageSent) -> Violation | None:
        """A follower acknowledges entries that it has on disk."""
        # by the key in `handlers`
        reply: AppendEntriesReply = event.message  # type: ignore[assignment]
        server = self.servers[event.source]
        is_right = reply.match_index <= server.synced_index and reply.term <= server.term
        return None if is_right else self.check_all(position, event)
