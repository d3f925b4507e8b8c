"""A server's log.

Indexes start at 1, as in the paper; index 0 has term 0. Entries up to `base_index` are compacted
away (§7).

The log records what was changed since the last save, so no rule has to. It also tracks the cluster
configuration, which applies as soon as its entry is in the log (§6).
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable

from raftcore.vocabulary.basic_types import Index, Term
from raftcore.vocabulary.commands import value_bytes
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry

NO_BATCH: tuple[Index, tuple[Entry, ...]] = (-1, ())


def _term(entry: Entry) -> Term:
    return entry.term


class Log:
    """One server's log.

    entries: those after `base_index`, whose term is `base_term`.
    last_index, last_term: of the last entry; 0 in an empty log.
    configuration: the latest one, committed or not (§6).
    configurations: all of them with their indexes, oldest first; the first one applies at
        `base_index`.
    version: changes with every modification.
    changed_from: the first index written since `forget_changes`, or 0.
    truncated: whether entries were removed since then.
    """

    __slots__ = (
        "_batch",
        "base_index",
        "base_term",
        "changed_from",
        "configuration",
        "configurations",
        "entries",
        "last_index",
        "last_term",
        "truncated",
        "version",
    )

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
        """Replace the whole log by a snapshot's last index, term and configuration."""
        self.version += 1
        self.entries: list[Entry] = []
        self.base_index = self.last_index = base_index
        self.base_term = self.last_term = base_term
        self.configuration = configuration
        self.configurations = [(base_index, configuration)]
        self._batch = NO_BATCH
        self.forget_changes()

    def forget_changes(self) -> None:
        """Mark everything as saved: `changed_from` and `truncated` start again."""
        self.changed_from: Index = 0
        self.truncated = False

    @property
    def configuration_index(self) -> Index:
        return self.configurations[-1][0]

    def configuration_at(self, index: Index) -> Configuration:
        """The configuration that applied when `index` was the last entry."""
        return next(it for at, it in reversed(self.configurations) if at <= index)

    def term_at(self, index: Index) -> Term:
        """The term of the entry at `index`, which must be from `base_index` to `last_index`."""
        if index > self.base_index:
            return self.entries[index - self.base_index - 1].term
        return self.base_term

    def has(self, index: Index, term: Term) -> bool:
        """Whether the entry at `index` has this term.

        Compacted entries were committed, so they match in every leader's log.
        """
        if index == self.last_index:
            return term == self.last_term
        return index < self.base_index or (index < self.last_index and self.term_at(index) == term)

    def after(self, index: Index, limit: int) -> tuple[Entry, ...]:
        """Up to `limit` entries after `index`, which must not lie before `base_index`."""
        begin = index - self.base_index
        return tuple(self.entries[begin : begin + limit])

    def batch(self, index: Index, limit: int, limit_bytes: int) -> tuple[Entry, ...]:
        """The entries after `index` for one message, at least one.

        They are up to `limit`, and their values have up to `limit_bytes` together.

        The latest result is cached, because a leader asks for the same entries for each follower,
        with the same limits.
        """
        if self._batch[0] != index:
            self._batch = index, up_to(self.after(index, limit), limit_bytes)
        return self._batch[1]

    def append(self, entry: Entry) -> Index:
        """Append one entry and return its index."""
        index = self.last_index + 1
        self._mark(index)
        self.entries.append(entry)
        self.last_index, self.last_term = index, entry.term
        if type(entry.command) is Configuration:
            self._adopt(index, entry.command)
        return index

    def merge(self, prev_log_index: Index, entries: tuple[Entry, ...]) -> Index:
        """Write a leader's entries after `prev_log_index` (Figure 2, steps 3 and 4).

        Returns the index of the last of them.

        Entries that match are left alone, since a late message must not remove the entries that
        follow.

        >>> log = Log([Entry(1), Entry(1), Entry(2)])
        >>> log.merge(1, (Entry(1),)), log.last_index
        (2, 3)
        >>> log.merge(1, (Entry(1), Entry(3))), [entry.term for entry in log.entries]
        (3, [1, 1, 3])
        """
        index = prev_log_index
        for entry in entries:
            index += 1
            if not self.has(index, entry.term):
                self.replace_from(index, entries[index - prev_log_index - 1 :])
                break
        return prev_log_index + len(entries)

    def compact(self, index: Index) -> None:
        """Remove the entries up to `index`, which a snapshot covers.

        ValueError if the log does not hold that index.
        """
        if not self.base_index <= index <= self.last_index:
            raise ValueError(
                f"the log holds the indexes from {self.base_index} to {self.last_index}, "
                f"so it can't be compacted up to {index}"
            )
        self.version += 1
        term, configuration = self.term_at(index), self.configuration_at(index)
        del self.entries[: index - self.base_index]
        self.base_index, self.base_term = index, term
        later = [it for it in self.configurations if it[0] > index]
        self.configurations = [(index, configuration), *later]
        if self.changed_from:  # compacted entries can't be saved any more
            self.changed_from = max(self.changed_from, index + 1)

    def is_ahead_of(self, last_log_index: Index, last_log_term: Term) -> bool:
        """Whether this log is more up-to-date than one with this last entry (§5.4.1).

        The later term wins, then the longer log.
        """
        return (self.last_term, self.last_index) > (last_log_term, last_log_index)

    def conflict_at(self, index: Index) -> tuple[Term, Index]:
        """The term at `index` and the first index of that term (end of §5.3).

        Past the end of the log: 0 and the first missing index.
        """
        if index > self.last_index:
            return 0, self.last_index + 1
        term = self.term_at(index)
        return term, self.base_index + bisect_left(self.entries, term, key=_term) + 1

    def last_index_of(self, term: Term) -> Index:
        """The last index of a term, or 0 if the log has no entry of it.

        Terms never decrease along a log, so a binary search finds it.
        """
        index = self.base_index + bisect_right(self.entries, term, key=_term)
        return index if self.term_at(index) == term else 0

    def replace_from(self, index: Index, entries: tuple[Entry, ...]) -> None:
        """Remove everything from `index` on and append these entries there.

        Compacted entries were committed, and are kept. ValueError if there would be a gap before
        `index`.

        >>> log = Log([Entry(1), Entry(2), Entry(3)])
        >>> log.replace_from(3, ()), log.last_index, log.last_term
        (None, 2, 2)
        """
        if index <= self.base_index:
            index, entries = self.base_index + 1, entries[self.base_index + 1 - index :]
        if index > self.last_index + 1:
            raise ValueError(
                f"the log ends at index {self.last_index}, so it can't go on at index {index}"
            )
        self._mark(index)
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

    def _mark(self, index: Index) -> None:
        self.version += 1
        self._batch = NO_BATCH
        if not self.changed_from or index < self.changed_from:
            self.changed_from = index


def up_to(entries: tuple[Entry, ...], limit_bytes: int) -> tuple[Entry, ...]:
    """The first entries whose values have up to `limit_bytes` together, but at least one."""
    total = 0
    for count, entry in enumerate(entries):
        total += value_bytes(entry.command)
        if total > limit_bytes:
            return entries[: max(count, 1)]
    return entries
