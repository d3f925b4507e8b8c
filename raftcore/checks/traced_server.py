"""The state of one server, as its events in the trace show it.

Its log is a path of nodes in the entry tree (entry_tree.py), which all servers share.
"""

from collections.abc import Iterator
from itertools import takewhile

from raftcore.checks.entry_tree import NO_POSITION, EntryNode
from raftcore.vocabulary.basic_types import FOLLOWER, Index, Role, ServerId, Term
from raftcore.vocabulary.membership import Configuration


class TracedServer:
    """What the events so far show about one server.

    Attributes:
        is_built_in: False if it runs an implementation other than the lab's own.
        initial_configuration: The membership that applies until its log contains one.
        configuration: The membership that it last reported using.
        base: The last entry that its snapshot covers, or the root of the entry tree.
        entries: The entries of its log after `base`.
        last: The last of `entries`, or `base` if there are none.
        synced_term, synced_vote, synced_index: The term, vote and last index on its disk.
        votes: The voters whose votes it has counted, each with that event's trace position.
        wiped_at: The trace position at which its disk was wiped since it last ran, or NO_POSITION.
            The other fields show the loss only from its restart, since it does no harm before.
        won_alone: The terms that it has won as the sole voter since it started.
        configured_at, synced_at, role_at, commit_at: The trace position of the latest change of
            each kind, or NO_POSITION. Violations cite these as evidence.
    """

    __slots__ = (
        "base",
        "commit_at",
        "commit_index",
        "configuration",
        "configured_at",
        "entries",
        "id",
        "initial_configuration",
        "is_built_in",
        "last",
        "last_applied",
        "role",
        "role_at",
        "synced_at",
        "synced_index",
        "synced_term",
        "synced_vote",
        "term",
        "votes",
        "wiped_at",
        "won_alone",
    )

    def __init__(
        self, server_id: ServerId, root: EntryNode, initial_configuration: Configuration
    ) -> None:
        self.id = server_id
        self.is_built_in = True
        self.initial_configuration = initial_configuration
        self.configuration = initial_configuration
        self.configured_at = NO_POSITION
        self.base = self.last = root
        self.entries: list[EntryNode] = []
        self.synced_term: Term = 0
        self.synced_vote: ServerId | None = None
        self.synced_index: Index = 0
        self.synced_at = NO_POSITION
        self.wiped_at = NO_POSITION
        self.term: Term = 0
        self.lose_volatile_state()

    def lose_volatile_state(self) -> None:
        self.role: Role = FOLLOWER
        self.role_at = NO_POSITION
        self.commit_index: Index = 0
        self.commit_at = NO_POSITION
        self.last_applied: Index = 0
        self.votes: dict[ServerId, int] = {}
        self.won_alone: list[Term] = []

    @property
    def unsynced_leaderships(self) -> Iterator[Term]:
        """The terms that it has won as the sole voter and not synced yet.

        Nothing is sent or committed before the sync. If the server stops first, these leaderships
        had no effect, and the terms may be used again.
        """
        return takewhile(lambda term: term > self.synced_term, reversed(self.won_alone))

    @property
    def log_configuration(self) -> Configuration:
        """The latest configuration in its log, or the initial one."""
        if self.last.latest_configuration:
            return self.last.latest_configuration[1]
        return self.initial_configuration

    def node_at(self, index: Index) -> EntryNode | None:
        """The entry at an index of its log; None after the end and before `base`."""
        base = self.base
        if base.index < index <= self.last.index:
            return self.entries[index - base.index - 1]
        return base if index == base.index else None

    def append(self, parent: EntryNode, nodes: list[EntryNode]) -> None:
        """Append entries after `parent`, and delete all others that followed it."""
        if parent is not self.last:
            self.truncate(parent.index)
            if parent is not self.last:  # the trace does not show where these entries come from
                self.reset_to_snapshot(parent)
        if nodes:
            self.entries += nodes
            self.last = nodes[-1]

    def truncate(self, last_index: Index) -> None:
        del self.entries[max(last_index - self.base.index, 0) :]
        self.last = self.entries[-1] if self.entries else self.base
        self.synced_index = min(self.synced_index, last_index)

    def compact(self, base: EntryNode) -> None:
        """Drop the entries up to `base`, which a snapshot now covers."""
        keeps_entries = self.base.index <= base.index < self.last.index
        if not keeps_entries:
            self.reset_to_snapshot(base)
            return
        del self.entries[: base.index - self.base.index]
        self.base = base

    def reset_to_snapshot(self, base: EntryNode) -> None:
        self.base = self.last = base
        self.entries = []
