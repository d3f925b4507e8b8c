"""Invariants of commitment: when an entry may be committed, and which leaders must have it.

Each `@on` handler gets an event and its position in the trace, and sees the state before the event.
A "node" here is an entry at its place in a log (checks/entry_tree.py). `node.at` and names such as
`server.role_at` are the trace positions of earlier events, which a violation cites as evidence.
"""

from raftcore.checks.coverage.elections import (
    leader_elected_after_a_commit,
    leader_with_uncommitted_entries,
)
from raftcore.checks.coverage.log import entry_committed
from raftcore.checks.coverage.membership import joint_decision
from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import NO_POSITION, EntryNode, is_same_entry
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.invariants.elections import elected_without_majority, missing_majority
from raftcore.checks.run_state import RunState
from raftcore.checks.violation import Violation
from raftcore.statemachine.sentence_text import contrast_entries, describe_entry
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, ServerId, Term
from raftcore.vocabulary.extension_messages import InstallSnapshotReply
from raftcore.vocabulary.messages import AppendEntriesReply
from raftcore.vocabulary.quorum import has_majority
from raftcore.vocabulary.wording import join_with_and


class CommitOnlyOwnTerm(Invariant):
    """A leader commits by counting replicas only up to an entry of its own term.

    No follower commits an entry before a leader does.
    """

    __slots__ = ()

    name = "Commit Only Own Term"
    section = "§5.4.2"
    premise = leader_with_uncommitted_entries

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        server = self.servers[event.server]
        if event.index < server.commit_index:  # Monotonic Commit reports a lower commitIndex
            return None
        node = server.node_at(event.index)
        entries = [(event.server, node)]
        if server.role is not LEADER:
            if event.index <= self.state.committed_index:
                return None
            sentence = (
                f"{event.server} is not the leader and committed index {event.index}, "
                "which no leader has committed"
            )
            return self.violation(
                position, event, sentence, (event.server,), server.role_at, entries=entries
            )
        if node is None or node.term == server.term:
            return None
        sentence = (
            f"{event.server}, the leader of term {server.term}, committed index {event.index}, "
            f"whose entry is from term {node.term}"
        )
        return self.violation(
            position, event, sentence, (event.server,), node.at, server.role_at, entries=entries
        )


class CommittedIsDurable(Invariant):
    """A leader commits only entries that a quorum has on disk.

    A server acknowledges and applies only what it has on disk, and keeps it.
    """

    __slots__ = ()

    name = "Committed Is Durable"
    section = "Figure 2"
    premise = entry_committed

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        server = self.servers[event.server]
        if server.role is not LEADER or event.index < server.commit_index:
            return None
        node = server.node_at(event.index)
        if node is None:
            return None
        for voters in server.configuration.voter_groups:
            durable_on = self._durable_on(node, voters)
            if not has_majority(voters, durable_on):
                if durable_on:
                    verb = "has" if len(durable_on) == 1 else "have"
                    owners = f"only {join_with_and(durable_on)} {verb}"
                else:
                    owners = "none has"
                sentence = (
                    f"{event.server} committed index {event.index}, "
                    f"but of the voters {join_with_and(voters)} {owners} it on disk"
                )
                return self.violation(
                    position,
                    event,
                    sentence,
                    (event.server,),
                    node.at,
                    entries=[(event.server, node)],
                )
        return None

    def _durable_on(self, node: EntryNode, names: tuple[ServerId, ...]) -> list[ServerId]:
        """The servers among `names` that have the entry on disk."""
        holders = []
        for name in names:
            voter = self.servers[name]
            is_synced = voter.synced_index >= node.index
            if is_synced and (voter.last is node or self.state.contains(voter, node)):
                holders.append(name)
        return holders

    @on(AppendEntriesReply)
    def acknowledged(self, position: int, event: ev.MessageSent) -> Violation | None:
        reply: AppendEntriesReply = event.message  # type: ignore[assignment]  # by @on
        server = self.servers[event.source]
        if (
            reply.match_index <= server.synced_index
            or not reply.success
            or reply.term != server.term
        ):
            return None
        return self._durability_violation(
            position, event, event.source, f"acknowledged its log up to index {reply.match_index}"
        )

    @on(InstallSnapshotReply)
    def snapshot_acknowledged(self, position: int, event: ev.MessageSent) -> Violation | None:
        reply: InstallSnapshotReply = event.message  # type: ignore[assignment]  # by @on
        if (
            not reply.installed
            or reply.last_included_index <= self.servers[event.source].synced_index
        ):
            return None
        return self._durability_violation(
            position,
            event,
            event.source,
            f"acknowledged a snapshot up to index {reply.last_included_index}",
        )

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        if event.index <= self.servers[event.server].synced_index:
            return None
        node = self.servers[event.server].node_at(event.index)
        return self._durability_violation(
            position, event, event.server, f"applied index {event.index}", node
        )

    def _durability_violation(
        self,
        position: int,
        event: ev.Event,
        name: ServerId,
        action: str,
        node: EntryNode | None = None,
    ) -> Violation:
        server = self.servers[name]
        sentence = f"{name} {action}, but its log is on disk only up to index {server.synced_index}"
        return self.violation(
            position, event, sentence, (name,), server.synced_at, entries=[(name, node)]
        )

    @on(ev.Synced)
    def synced(self, position: int, event: ev.Synced) -> Violation | None:
        last_index = self.servers[event.server].last.index
        if event.last_index == last_index:
            return None
        sentence = (
            f"{event.server} reported a sync up to index {event.last_index}, "
            f"but its log ends at {last_index}"
        )
        return self.violation(position, event, sentence, (event.server,))

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> Violation | None:
        state = self.state
        server = self.servers[event.server]
        # The server restarts with its old log up to `kept_index`, followed by `restored_nodes`.
        # Together they must still reach the last entry that it had synced.
        kept_index = state.event_parent.index
        restored_nodes = state.event_nodes
        synced_index = server.synced_index
        if synced_index <= kept_index:
            return None
        if synced_index <= kept_index + len(restored_nodes):
            last_synced_node = restored_nodes[synced_index - kept_index - 1]
            # Don't use node_at here: a snapshot that was never synced may have replaced the entry.
            if server.last.may_contain(last_synced_node):
                return None
        is_wiped = server.wiped_at != NO_POSITION
        loss = "it when its disk was wiped" if is_wiped else "part of it in a crash"
        sentence = f"{event.server} had synced its log up to index {synced_index} and lost {loss}"
        return self.violation(
            position, event, sentence, (event.server,), server.synced_at, server.wiped_at
        )


class LeaderCompleteness(Invariant):
    """An entry that was committed in a term is in the log of every leader of a later term, from its
    election on.
    """

    __slots__ = ("leaders",)

    name = "Leader Completeness"
    section = "§5.4"
    premise = leader_elected_after_a_commit

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.leaders: dict[tuple[Term, ServerId], tuple[int, EntryNode]] = {}
        """Maps (term, leader) to the election's trace position and the leader's last entry."""

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        if event.role is not LEADER:
            return None
        state = self.state
        server = self.servers[event.server]
        self.leaders.setdefault((event.term, event.server), (position, server.last))
        last_committed_index = state.committed_before(event.term)
        if state.contains(server, state.committed[last_committed_index]):
            return None
        missing_node = state.first_missing(server, last_committed_index)
        commitment = state.commitments[missing_node.index]
        return self._missing_entry_violation(
            position, event, event.server, event.term, missing_node, commitment.term, commitment.at
        )

    @on(ev.Crashed, ev.Halted)
    def crashed(self, position: int, event: ev.Crashed | ev.Halted) -> None:
        """Forget terms that the server won as the only voter and never synced: nobody saw them."""
        for term in self.servers[event.server].unsynced_leaderships:
            self.leaders.pop((term, event.server), None)

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        """Check a commit by a deposed leader: all later leaders must have had the entry."""
        server = self.servers[event.server]
        node = server.node_at(event.index)
        is_late = (
            event.index > self.state.committed_index and server.term < self.state.latest_leader_term
        )
        if not is_late or node is None:
            return None
        for (term, leader), (elected_at, last_node) in self.leaders.items():
            if term > server.term and not last_node.may_contain(node):
                return self._missing_entry_violation(
                    position, event, leader, term, node, server.term, elected_at
                )
        return None

    def _missing_entry_violation(
        self,
        position: int,
        event: ev.ServerEvent,
        leader: ServerId,
        term: Term,
        missing_node: EntryNode,
        commit_term: Term,
        evidence_position: int,
    ) -> Violation:
        missing_text = describe_entry(missing_node.entry)
        conflict_clause = ""
        entries = [(missing_node.server, missing_node)]
        server = self.servers[leader]
        # Once the leader is in another term, its log no longer shows what it had as leader.
        leader_node = server.node_at(missing_node.index) if server.term == term else None
        if leader_node and not is_same_entry(leader_node.entry, missing_node.entry):
            missing_text, leader_text = contrast_entries(missing_node.entry, leader_node.entry)
            conflict_clause = f"; it has {leader_text} there"
            entries.append((leader, leader_node))
        description = (
            f"{missing_text} at index {missing_node.index}, "
            f"committed in term {commit_term}{conflict_clause}"
        )
        return self.violation(
            position,
            event,
            f"{leader}, the leader of term {term}, lacks {description}",
            (leader,),
            missing_node.at,
            evidence_position,
            entries=entries,
        )


class JointQuorum(Invariant):
    """While a configuration is joint, elections and commits need a majority of each of its two
    groups of voters.
    """

    __slots__ = ()

    name = "Joint Quorum"
    section = "§6"
    premise = joint_decision

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> Violation | None:
        if self.servers[event.server].configuration.is_joint:
            return elected_without_majority(self, position, event)
        return None

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        """Check joint configurations only; Committed Is Durable covers the others."""
        state = self.state
        server = self.servers[event.server]
        if server.role is not LEADER or not server.configuration.is_joint:
            return None
        node = server.node_at(event.index)
        if node is None or event.index < server.commit_index:
            return None
        holders = [
            name
            for name in server.configuration.all_voters
            if state.contains(self.servers[name], node)
        ]
        shortfall = missing_majority(server.configuration, holders)
        if not shortfall:
            return None
        sentence = (
            f"{event.server} committed index {event.index} with replicas on "
            f"{join_with_and(holders)}, {shortfall}"
        )
        return self.violation(
            position,
            event,
            sentence,
            (event.server,),
            server.configured_at,
            node.at,
            entries=[(event.server, node)],
        )
