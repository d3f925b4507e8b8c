"""The state of a run according to its trace: servers, log entries, commits and client requests.

It records whatever the events say, even for a faulty server. Each event is handled in three steps:

1. If the event has log entries, an `insert_…` method adds them to the entry tree.
2. The invariants check the event. Apart from step 1, they see the state before it.
3. The event's `@on` handler in this file updates the state.

A "node" is an entry at its place in a log (entry_tree.py), except in NodeStarted, which says that a
server runs a Raft other than the lab's own. `at` and `…_at` are positions in the trace.
"""

from bisect import bisect_left
from collections.abc import Iterable
from operator import attrgetter

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import NO_POSITION, EntryNode, EntryTree
from raftcore.checks.leases import LEASE_EVENTS, LeaseEvent, LeasePolicy
from raftcore.checks.reference_kv import ReferenceKv
from raftcore.checks.traced_server import TracedServer
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import LEADER, ClientId, Index, ServerId, Term
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry, RequestVoteReply


class Commitment(Struct, frozen=True, gc=False):
    """The first commitment of an entry: the term, the position in the trace and the server."""

    term: Term
    at: int
    server: ServerId


class Request(Struct, frozen=True, gc=False, eq=False):
    """A command that a client has sent.

    Attributes:
        at: The trace position at which it was sent.
        at_ms: The time at which it was sent.
        answered_index: The highest log index in any answer to any client before it was sent. A
            read must reflect the log at least up to this index.
        answered_at: The trace position of that answer.
        first_index: The index of the first committed entry with the command, if there is one yet.
    """

    command: Command
    at: int
    at_ms: float
    answered_index: Index
    answered_at: int
    first_index: Index | None = None


_TERM = attrgetter("term")
_NO_REQUESTS: dict[int, Request] = {}
"""A shared empty default, so that a lookup need not create a dict."""


class RunState:
    """What the invariants know about a run so far.

    Attributes:
        known: How much the trace shows about the server that reports the least.
        event_nodes: The log entries of the latest event that had any.
        event_parent: The entry that they follow in the server's log.
        new_nodes: The nodes in `event_nodes` that no log had before.
        committed: The entry that was first committed at each index, up to `committed_index`.
        commitments: Who first committed each index, and when. Their terms never decrease.
        rival_snapshots: The last entry of each snapshot that contradicts `committed`, by index and
            term. Empty unless committed entries were lost.
        latest_leader_term: The highest term of any leader.
        sent_votes: The voter, term and candidate of each vote that a reply has granted.
        requests: All commands of clients, by client and sequence number.
        duplicates: Maps the index of a command that was committed again to its first index.
        answered_index: The highest log index in any answer to a client.
        answered_at: The trace position of that answer.
        call: The latest Called event, until the Applied event that follows it; otherwise None.
        raft_diverged: Whether State Machine Safety has found stores that differ.
        commands_diverged: Whether a custom command has made stores or answers differ. From then
            on, `reference_kv` does not say what a server should hold or answer.
        wiped_servers: The servers that have restarted after losing data in a wipe.
    """

    __slots__ = (
        "answered_at",
        "answered_index",
        "call",
        "commands_diverged",
        "commitments",
        "committed",
        "committed_index",
        "config",
        "duplicates",
        "entry_tree",
        "event_nodes",
        "event_parent",
        "initial_configuration",
        "known",
        "latest_leader_term",
        "leases",
        "new_nodes",
        "raft_diverged",
        "reference_kv",
        "requests",
        "rival_snapshots",
        "sent_votes",
        "servers",
        "wiped_servers",
    )

    def __init__(self, server_ids: Iterable[ServerId], config: Config) -> None:
        self.config = config
        self.known = Known.ALL
        self.entry_tree = EntryTree()
        self.initial_configuration = Configuration(tuple(server_ids))
        self.servers = {
            name: TracedServer(name, self.entry_tree.root, self.initial_configuration)
            for name in self.initial_configuration.voters
        }
        self.event_parent = self.entry_tree.root
        self.event_nodes: list[EntryNode] = []
        self.new_nodes: list[EntryNode] = []
        self.committed = [self.entry_tree.root]
        self.commitments = [Commitment(0, NO_POSITION, "")]
        self.committed_index: Index = 0
        self.rival_snapshots: dict[tuple[Index, Term], EntryNode] = {}
        self.latest_leader_term: Term = 0
        self.sent_votes: set[tuple[ServerId, Term, ServerId]] = set()
        self.requests: dict[ClientId, dict[int, Request]] = {}
        self.duplicates: dict[Index, Index] = {}
        self.answered_index: Index = 0
        self.answered_at = NO_POSITION
        self.reference_kv = ReferenceKv()
        self.call: ev.Called | None = None
        self.raft_diverged = False
        self.commands_diverged = False
        self.wiped_servers: set[ServerId] = set()
        self.leases = LeasePolicy(self.servers, config)

    # ---- queries

    def committed_before(self, term: Term) -> Index:
        """The highest index that was committed in a term before this one."""
        return bisect_left(self.commitments, term, key=_TERM) - 1

    def committed_entry(self, index: Index) -> Entry:
        """The entry at a committed index, as the first server to commit it has it.

        If that server's copy has lost its client id, return the entry as it was first appended.
        """
        node = self.committed[index]
        entry = self.entry_tree.entry_on(node, self.commitments[index].server)
        return entry if entry.client_id else node.entry

    def request(self, client: ClientId, sequence_num: int) -> Request | None:
        return self.requests.get(client, _NO_REQUESTS).get(sequence_num)

    def committed_indexes(self, client: ClientId, sequence_num: int) -> list[Index]:
        """The indexes of the committed entries with this command, in ascending order."""
        request = self.request(client, sequence_num)
        if request is None or request.first_index is None:
            return []
        indexes = [request.first_index]
        for index, first_index in reversed(self.duplicates.items()):
            if index < request.first_index:
                break
            if first_index == request.first_index:
                indexes.append(index)
        return sorted(indexes)

    def has_voted(self, voter: ServerId, term: Term, candidate: ServerId) -> bool:
        """Whether `voter` has sent this vote. A candidate's own vote needs no message."""
        return voter == candidate or (voter, term, candidate) in self.sent_votes

    def contains(self, server: TracedServer, node: EntryNode) -> bool:
        """Whether a server's log contains this entry, and therefore all before it.

        Snapshots contain the committed entries.
        """
        index = node.index
        base_index = server.base.index
        if index > base_index:
            return index <= server.last.index and server.entries[index - base_index - 1] is node
        return index <= self.committed_index and self.committed[index] is node

    def first_missing(self, server: TracedServer, missing_index: Index) -> EntryNode:
        """The first committed entry that a server's log lacks.

        `missing_index` is the index of any committed entry that the log is known to lack.
        """
        # binary search: the log contains the entry at `low`, and lacks the one at `high`
        low = 0
        high = missing_index
        while high - low > 1:
            middle = (low + high) // 2
            if self.contains(server, self.committed[middle]):
                low = middle
            else:
                high = middle
        return self.committed[high]

    # ---- before the invariants

    def insert_appended(self, position: int, event: ev.EntriesAppended) -> None:
        index = event.first_index - 1
        server = self.servers[event.server]
        # A leader that lacks committed entries may overwrite some that a snapshot covers.
        is_in_snapshot = index < server.base.index
        parent = server.base.ancestor_at(index) if is_in_snapshot else server.node_at(index)
        self._insert(position, event, parent or self._placeholder(index))

    def insert_initial(self, position: int, event: ev.Started) -> None:
        """Insert the entries with which a server starts the run."""
        self._insert(position, event, self.entry_tree.root)

    def insert_restored(self, position: int, event: ev.Restarted) -> None:
        """Insert the entries that a restarting server found on its disk."""
        if event.kept_index > event.snapshot_index:
            last_kept_node = self.servers[event.server].node_at(event.kept_index)
        else:
            last_kept_node = None
        self._insert(position, event, last_kept_node or self._restored_base(event))

    def _restored_base(self, event: ev.Restarted) -> EntryNode:
        """The last entry of the snapshot from which a server restarts. The event lacks its term."""
        index = event.snapshot_index
        if self.rival_snapshots and (node := self.servers[event.server].base.ancestor_at(index)):
            return self.snapshot_base(index, node.term)
        return self.snapshot_base(index)

    def _insert(
        self,
        position: int,
        event: ev.EntriesAppended | ev.Restarted | ev.Started,
        parent: EntryNode,
    ) -> None:
        self.event_parent = parent
        self.event_nodes = []
        self.new_nodes = []
        for entry in event.entries:
            node = self.entry_tree.insert(parent, entry, position, event.server)
            self.event_nodes.append(node)
            if node.at == position:  # this event has created the node
                self.new_nodes.append(node)
            parent = node

    def snapshot_base(self, index: Index, term: Term = 0) -> EntryNode:
        """The last entry that a snapshot up to this index covers."""
        if (index, term) in self.rival_snapshots:
            return self.rival_snapshots[index, term]
        if index <= self.committed_index:
            return self.committed[index]
        return self._placeholder(index, term)

    def _placeholder(self, index: Index, term: Term = 0) -> EntryNode:
        """A placeholder for an entry that the trace has not shown."""
        return EntryNode(index, Entry(term), None)

    # ---- after the invariants

    @on(ev.Started)
    def started(self, position: int, event: ev.Started) -> None:
        server = self.servers[event.server]
        server.term = event.current_term
        server.append(self.event_parent, self.event_nodes)

    @on(ev.RoleChanged)
    def role_changed(self, position: int, event: ev.RoleChanged) -> None:
        server = self.servers[event.server]
        server.term = event.term
        server.role = event.role
        server.role_at = position
        if event.role is LEADER:
            self.latest_leader_term = max(self.latest_leader_term, event.term)
            if server.votes.keys() == {event.server}:
                server.won_alone.append(event.term)
        else:
            server.votes = {}

    @on(RequestVoteReply)
    def vote_sent(self, position: int, event: ev.MessageSent) -> None:
        reply: RequestVoteReply = event.message  # type: ignore[assignment]  # by @on
        if reply.vote_granted:
            self.sent_votes.add((event.source, reply.term, event.target))

    @on(ev.VoteCounted)
    def vote_counted(self, position: int, event: ev.VoteCounted) -> None:
        if not event.pre_vote:
            self.servers[event.server].votes[event.voter] = position

    @on(ev.EntriesAppended)
    def appended(self, position: int, event: ev.EntriesAppended) -> None:
        self.servers[event.server].append(self.event_parent, self.event_nodes)

    @on(ev.LogTruncated)
    def truncated(self, position: int, event: ev.LogTruncated) -> None:
        self.servers[event.server].truncate(event.last_index)

    @on(ev.Synced)
    def synced(self, position: int, event: ev.Synced) -> None:
        server = self.servers[event.server]
        server.synced_term = event.current_term
        server.synced_vote = event.voted_for
        server.synced_index = event.last_index
        server.synced_at = position

    @on(ev.Committed)
    def committed_up_to(self, position: int, event: ev.Committed) -> None:
        server = self.servers[event.server]
        server.commit_index = event.index
        server.commit_at = position
        if event.index <= self.committed_index:
            return
        # A deposed leader may commit late. `max` keeps the terms sorted, for `committed_before`.
        commitment = Commitment(max(server.term, self.commitments[-1].term), position, event.server)
        for index in range(self.committed_index + 1, event.index + 1):
            node = server.node_at(index)
            if node is None:  # a faulty server committed more than its log has
                return
            self._commit(node, commitment)

    def _commit(self, node: EntryNode, commitment: Commitment) -> None:
        index = node.index
        self.committed.append(node)
        self.commitments.append(commitment)
        self.committed_index = index
        entry = self.committed_entry(index) if node in self.entry_tree.variants else node.entry
        request = self.request(entry.client_id, entry.sequence_num)
        if request is None:
            return
        if request.first_index is None:
            self.requests[entry.client_id][entry.sequence_num] = replace(request, first_index=index)
        else:
            self.duplicates[index] = request.first_index

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> None:
        self.servers[event.server].last_applied = event.index
        if event.index == len(self.reference_kv.applied):  # no server has applied it before
            self.reference_kv.record(position, event, self.call)
        self.call = None

    @on(ev.Called)
    def called(self, position: int, event: ev.Called) -> None:
        self.call = event

    @on(ev.ConfigurationChanged)
    def configuration_changed(self, position: int, event: ev.ConfigurationChanged) -> None:
        server = self.servers[event.server]
        # The reported configuration usually equals the one in the log. Using the log's object then
        # makes later comparisons faster, since they succeed by identity.
        log_configuration = server.log_configuration
        if log_configuration == event.configuration:
            server.configuration = log_configuration
        else:
            server.configuration = event.configuration
        server.configured_at = position

    @on(ev.SnapshotTaken)
    def snapshot_taken(self, position: int, event: ev.SnapshotTaken) -> None:
        server = self.servers[event.server]
        index = event.last_included_index
        base = server.node_at(index) or self.snapshot_base(index, event.last_included_term)
        if index <= self.committed_index and base.term != self.committed[index].term:
            self.rival_snapshots[index, base.term] = base
        server.compact(base)

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> None:
        server = self.servers[event.server]
        index = event.last_included_index
        base = self.snapshot_base(index, event.last_included_term)
        if event.kept:
            server.compact(base)
        else:
            server.reset_to_snapshot(base)
            server.synced_index = 0
        server.commit_index = server.last_applied = index
        server.commit_at = position

    @on(ev.NodeStarted)
    def node_started(self, position: int, event: ev.NodeStarted) -> None:
        self.servers[event.server].is_built_in = False

    @on(ev.Created)
    def created(self, position: int, event: ev.Created) -> None:
        self.servers[event.server] = TracedServer(
            event.server, self.entry_tree.root, self.initial_configuration
        )

    @on(ev.Crashed, ev.Halted)
    def crashed(self, position: int, event: ev.Crashed | ev.Halted) -> None:
        self.servers[event.server].lose_volatile_state()

    @on(ev.Wiped)
    def wiped(self, position: int, event: ev.Wiped) -> None:
        self.servers[event.server].wiped_at = position

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> None:
        """Restore the log from disk.

        Entries that were lost and that no other server has are forgotten, as if never appended.
        """
        server = self.servers[event.server]
        if server.wiped_at != NO_POSITION and server.synced_term:
            self.wiped_servers.add(server.id)
        server.wiped_at = NO_POSITION
        # Before the log is replaced, note the entries that the crash may have lost.
        kept_count = max(server.synced_index, event.kept_index) - server.base.index
        unsynced_nodes = server.entries[max(kept_count, 0) :]
        synced_index = server.synced_index
        server.append(self.event_parent, self.event_nodes)
        if event.snapshot_index > server.base.index:
            server.compact(self.snapshot_base(event.snapshot_index))
        server.term = event.current_term
        server.synced_at = position
        # Unsynced entries that survived the crash still don't count as synced until the next sync.
        server.synced_index = min(synced_index, server.last.index)
        has_lost_term = event.current_term < server.synced_term
        may_have_lost_vote = event.current_term == server.synced_term and server.synced_vote
        if has_lost_term or may_have_lost_vote:
            server.synced_term = event.current_term
            server.synced_vote = event.voted_for
        server.commit_index = server.last_applied = event.snapshot_index
        for node in unsynced_nodes:
            if not any(self.contains(other, node) for other in self.servers.values()):
                self.entry_tree.remove(node)

    # ---- clients

    @on(*LEASE_EVENTS)
    def lease_event(self, position: int, event: LeaseEvent) -> None:
        self.leases.absorb(event)

    @on(ev.ConfigChanged)
    def config_changed(self, position: int, event: ev.ConfigChanged) -> None:
        self.config = event.config

    @on(ev.Invoked)
    def invoked(self, position: int, event: ev.Invoked) -> None:
        self.requests.setdefault(event.client, {})[event.sequence_num] = Request(
            event.command, position, event.at_ms, self.answered_index, self.answered_at
        )

    @on(ev.Completed)
    def completed(self, position: int, event: ev.Completed) -> None:
        if event.ok is not None and event.index > self.answered_index:
            self.answered_index = event.index
            self.answered_at = position
