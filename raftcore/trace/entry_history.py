"""What the past of a run says about its entries: which are safe, committed or skipped.

No server knows all of this, and the logs of one moment don't show it (Figure 8). `explain/fates.py`
reads this history. It is valid only with Raft's own rules and disks that keep what they have
synced; in other runs, `ClusterView.entry_history` is None.
"""

from collections.abc import Mapping

from msgspec import Struct

from raftcore._support.persistent_map import Map
from raftcore.vocabulary.basic_types import ClientId, Index, ServerId, Term


class EntryHistory(Struct, frozen=True, kw_only=True):
    """The facts that decide each entry's fate: whether it will survive, and whether it took effect.

    An entry is safe if every later leader will have it, even if no server has committed it yet.
    The safe entries form one log (thesis, appendix B).

    Attributes:
        given_term: Entries up to this term were in the logs when the run started.
        saved: For each server, the term and index of the last entry that it synced to its disk
            while its current term was still the term of that entry.
        safe_term: The term of the last safe entry.
        safe_ends: For each term that has safe entries, the index of the last one.
        commit_index: The highest index that any server has committed.
        last_applied: The highest index that any server has applied.
        latest_commands: For each client, the sequence number and index of its latest command that
            took effect.
        retried: The index at which a command took effect, by client and sequence number. It is kept
            only for commands that were sent or applied more than once.
        skipped: The indexes of the entries that a session recognised as repeats.
    """

    given_term: Term = 0
    saved: Mapping[ServerId, tuple[Term, Index]] = {}
    safe_term: Term = 0
    safe_ends: Map[Term, Index] = Map()
    commit_index: Index = 0
    last_applied: Index = 0
    latest_commands: Map[ClientId, tuple[int, Index]] = Map()
    retried: Map[tuple[ClientId, int], Index] = Map()
    skipped: Map[Index, None] = Map()

    @property
    def safe_index(self) -> Index:
        """The index of the last safe entry."""
        return self.safe_ends.get(self.safe_term, 0)

    def index_of(self, client: ClientId, sequence_num: int) -> Index | None:
        """The index at which a command took effect; None if it has not, or if that is forgotten."""
        latest_sequence_num, index = self.latest_commands.get(client, (None, None))
        if latest_sequence_num == sequence_num:
            return index
        return self.retried.get((client, sequence_num))
