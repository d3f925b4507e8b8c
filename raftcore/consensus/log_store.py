"""The storage of a log's entries. Those up to `base_index` have been compacted (§7).

The log records what has changed since the last save, so no rule has to. It also tracks the cluster
configuration, which applies as soon as its entry is in the log (§6).
"""

from collections.abc import Iterable
from dataclasses import dataclass

from raftcore.errors import LogIndexError
from raftcore.vocabulary.basic_types import Index, Term
from raftcore.vocabulary.commands import value_bytes
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Snapshot

NO_BATCH: tuple[Index, tuple[Entry, ...]] = (-1, ())
"""The value of `LogStore._batch` while nothing is cached."""


@dataclass(slots=True, init=False, eq=False, repr=False)
class LogStore:
    """The list operations of a log. Its subclass `Log` adds Raft's comparisons."""

    entries: list[Entry]  # the entries after base_index
    base_index: Index  # the last compacted index, or 0
    base_term: Term
    last_index: Index  # 0 in an empty log, like last_term
    last_term: Term
    configuration: Configuration  # the latest one, committed or not (§6)
    configurations: list[tuple[Index, Configuration]]  # each with the index where it begins
    version: int  # changes with every modification
    changed_from: Index  # the first index written since forget_changes, or 0
    truncated: bool  # whether entries were removed since then
    _batch: tuple[Index, tuple[Entry, ...]]  # the latest index passed to `batch`, and its result

    def __init__(
        self,
        entries: Iterable[Entry] = (),
        base_index: Index = 0,
        base_term: Term = 0,
        configuration: Configuration = Configuration(),  # noqa: B008  # it is immutable
    ) -> None:
        self.version = 0
        self.reset(base_index, base_term, configuration)
        self._extend(tuple(entries))
        self.forget_changes()

    def reset(self, base_index: Index, base_term: Term, configuration: Configuration) -> None:
        """Replace the whole log with a snapshot's last index, term and configuration."""
        self.version += 1
        self.entries = []
        self.base_index = self.last_index = base_index
        self.base_term = self.last_term = base_term
        self.configuration = configuration
        self.configurations = [(base_index, configuration)]
        self._batch = NO_BATCH
        self.forget_changes()

    def forget_changes(self) -> None:
        """Mark everything as saved: reset `changed_from` and `truncated`."""
        self.changed_from = 0
        self.truncated = False

    @property
    def configuration_index(self) -> Index:
        """The index from which the latest configuration applies."""
        return self.configurations[-1][0]

    def configuration_at(self, index: Index) -> Configuration:
        """The configuration that applied when `index` was the last entry."""
        newest_first = reversed(self.configurations)
        return next(configuration for start, configuration in newest_first if start <= index)

    def term_at(self, index: Index) -> Term:
        """The term of the entry at `index`, which must be in `base_index`..`last_index`."""
        if index <= self.base_index:
            return self.base_term
        try:
            return self.entries[index - self.base_index - 1].term
        except IndexError:
            raise LogIndexError(f"the log has no entry at index {index}") from None

    def after(self, index: Index, limit: int) -> tuple[Entry, ...]:
        """Up to `limit` entries after `index`, which must not be less than `base_index`."""
        begin = index - self.base_index
        return tuple(self.entries[begin : begin + limit])

    def batch(self, index: Index, limit: int, limit_bytes: int) -> tuple[Entry, ...]:
        """The entries after `index` that fit into one message.

        There are at most `limit` of them, and their commands' values total at most `limit_bytes`.
        The first entry is included even if it is larger than that.

        The latest result is cached, because a leader asks for the same entries for each follower,
        with the same limits.
        """
        if self._batch[0] != index:
            self._batch = index, first_entries_within(self.after(index, limit), limit_bytes)
        return self._batch[1]

    def append(self, entry: Entry) -> Index:
        """Append one entry and return its index."""
        index = self.last_index + 1
        self._note_change(index)
        self.entries.append(entry)
        self.last_index = index
        self.last_term = entry.term
        if type(entry.command) is Configuration:
            self._adopt(index, entry.command)
        return index

    def compact(self, index: Index) -> None:
        """Remove the entries up to `index`, which a snapshot covers.

        Raises ValueError if the log does not hold that index.
        """
        if not self.base_index <= index <= self.last_index:
            raise ValueError(
                f"the log holds the indexes from {self.base_index} to {self.last_index}, "
                f"so it can't be compacted up to {index}"
            )
        self.version += 1
        term = self.term_at(index)
        configuration = self.configuration_at(index)
        del self.entries[: index - self.base_index]
        self.base_index = index
        self.base_term = term
        later_changes = [
            (start, members) for start, members in self.configurations if start > index
        ]
        self.configurations = [(index, configuration), *later_changes]
        if self.changed_from:  # compacted entries can't be saved any more
            self.changed_from = max(self.changed_from, index + 1)

    def replace_from(self, index: Index, entries: tuple[Entry, ...]) -> None:
        """Remove everything from `index` on and append these entries there.

        Compacted entries were committed, and are kept. Raises ValueError if there would be a gap
        before `index`.

        >>> log = LogStore([Entry(1), Entry(2), Entry(3)])
        >>> log.replace_from(3, ()), log.last_index, log.last_term
        (None, 2, 2)
        """
        if index <= self.base_index:
            compacted_count = self.base_index + 1 - index
            entries = entries[compacted_count:]
            index += compacted_count
        if index > self.last_index + 1:
            raise ValueError(
                f"the log ends at index {self.last_index}, so it can't continue at index {index}"
            )
        self._note_change(index)
        if index <= self.last_index:
            del self.entries[index - self.base_index - 1 :]
            self.last_index = index - 1
            self.last_term = self.term_at(index - 1)
            self.truncated = True
            # §6: a removed entry's configuration no longer applies
            while self.configuration_index >= index:
                self.configurations.pop()
            self.configuration = self.configurations[-1][1]
        self._extend(entries)

    def _extend(self, entries: tuple[Entry, ...]) -> None:
        self.entries.extend(entries)
        for index, entry in enumerate(entries, self.last_index + 1):
            if type(entry.command) is Configuration:
                self._adopt(index, entry.command)
        if entries:
            self.last_index += len(entries)
            self.last_term = entries[-1].term

    def _adopt(self, index: Index, configuration: Configuration) -> None:
        self.configuration = configuration
        self.configurations.append((index, configuration))

    def _note_change(self, index: Index) -> None:
        self.version += 1
        self._batch = NO_BATCH
        if not self.changed_from or index < self.changed_from:
            self.changed_from = index


def first_entries_within(entries: tuple[Entry, ...], limit_bytes: int) -> tuple[Entry, ...]:
    """The first entries whose values total at most `limit_bytes`, but at least one."""
    total_bytes = 0
    for count, entry in enumerate(entries):
        total_bytes += value_bytes(entry.command)
        if total_bytes > limit_bytes:
            return entries[: max(count, 1)]
    return entries


def log_base(
    snapshot: Snapshot | None, bootstrap: Configuration
) -> tuple[Index, Term, Configuration]:
    """The index and term before the first entry of the log, and the configuration there."""
    if snapshot is None:
        return 0, 0, bootstrap
    return snapshot.last_included_index, snapshot.last_included_term, snapshot.configuration
