"""Every log entry that was ever appended, stored once, as a tree in which each log is a path.

Two logs agree up to an index if and only if they have the same EntryNode there, so no check
compares logs entry by entry.
"""

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

NO_POSITION = -1
"""Used in place of a position in the trace if there is none or it is unknown."""


def is_same_entry(one: Entry, other: Entry) -> bool:
    """Whether two entries are equal in the paper's sense: same term and same command (§5.3).

    Their sessions and times matter only through what the state machine does with them.
    """
    return one.term == other.term and one.command == other.command


# with gc=False, releasing a long log would exhaust the stack: each entry releases the one before it
class EntryNode(Struct, frozen=True, eq=False):
    """An entry at its place in a log.

    Attributes:
        parent: The entry before it; None for the root, or if that entry is unknown.
        at: The trace position at which it was first appended.
        server: The server that first appended it.
        latest_configuration: The latest configuration up to this entry, after its index.
    """

    index: Index
    entry: Entry
    parent: "EntryNode | None"
    at: int = NO_POSITION
    server: ServerId = ""
    latest_configuration: tuple[Index, Configuration] | None = None

    @property
    def term(self) -> Term:
        return self.entry.term

    def may_contain(self, other: "EntryNode") -> bool:
        """Whether the log that ends here contains the other entry; True if that is unknown."""
        here: EntryNode | None = self
        while here is not None and here.index > other.index:
            here = here.parent
        return here is None or here is other


class EntryTree:
    """All entries, by index.

    Attributes:
        root: The parent of every first entry, with index 0 and term 0.
        variants: A node's entry by server, once one has appended it with another session or time.
    """

    __slots__ = ("_latest", "_older", "root", "variants")

    def __init__(self) -> None:
        self.root = EntryNode(0, Entry(0), None)
        self.variants: dict[EntryNode, dict[ServerId, Entry]] = {}
        self._latest: dict[Index, EntryNode] = {}
        self._older: dict[EntryNode, EntryNode | None] = {}
        """The next older node with the same index. The nodes of an index form a linked list."""

    def entry_on(self, node: EntryNode, server: ServerId) -> Entry:
        """A node's entry with the session and time that it has on this server."""
        variants = self.variants.get(node)
        return variants.get(server, node.entry) if variants else node.entry

    def find(self, parent: EntryNode, entry: Entry) -> EntryNode | None:
        """The node of this entry after `parent`, if there is one."""
        found = self._latest.get(parent.index + 1)
        while found is not None:
            if found.parent is parent and (
                found.entry is entry or is_same_entry(found.entry, entry)
            ):
                return found
            found = self._older.get(found)
        return None

    def insert(self, parent: EntryNode, entry: Entry, at: int, server: ServerId) -> EntryNode:
        """The node of this entry after `parent`; a new one if there is none."""
        found = self.find(parent, entry)
        if found is not None:
            if found in self.variants or found.entry != entry:
                self.variants.setdefault(found, {})[server] = entry
            return found
        index = parent.index + 1
        command = entry.command
        latest_configuration = parent.latest_configuration
        if type(command) is Configuration:
            latest_configuration = (index, command)
        node = EntryNode(index, entry, parent, at, server, latest_configuration)
        if index in self._latest:
            self._older[node] = self._latest[index]
        self._latest[index] = node
        return node

    def conflicting(self, node: EntryNode) -> EntryNode | None:
        """Another node with the same index and term, if there is one. Log Matching forbids that."""
        other = self._latest.get(node.index)
        while other is not None and (other is node or other.term != node.term):
            other = self._older.get(other)
        return other

    def remove(self, node: EntryNode) -> None:
        """Remove an entry that no server has any more and no other server knew."""
        newer = None
        here = self._latest.get(node.index)
        while here is not None and here is not node:
            newer = here
            here = self._older.get(here)
        if here is None:
            return
        older = self._older.pop(node, None)
        if newer is not None:
            self._older[newer] = older
        elif older is not None:
            self._latest[node.index] = older
        else:
            del self._latest[node.index]
