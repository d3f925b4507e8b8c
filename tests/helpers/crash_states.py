"""A disk that lists all contents that a power failure may leave (Pillai et al., "All File Systems
Are Not Created Equal", OSDI 2014).
"""

from collections.abc import Callable, Iterator, Mapping
from itertools import product

SECTOR = 512
FILLS = (b"\0", b"\xa5")
"""What may stand in a new sector that was not written: zeros, or what another file left there."""

Files = Mapping[str, bytes]


class CrashStateDisk:
    """A Disk whose syncs end when the test says so.

    `before_each` is called before each operation that changes something.
    """

    owner = ""

    def __init__(self, kept: Files, before_each: Callable[[], None] = lambda: None) -> None:
        self.synced = dict(kept)
        self.written = dict(kept)
        # since the last sync that ended: bytes appended, or None for a removal
        self.changes: list[tuple[str, bytes | None]] = []
        self.syncs: list[tuple[int, Callable[[bool], None]]] = []
        self.before_each = before_each

    def names(self) -> list[str]:
        return list(self.written)

    def read(self, name: str) -> bytes:
        return self.written.get(name, b"")

    def append(self, name: str, data: bytes) -> None:
        self.before_each()
        self.changes.append((name, data))
        self.written[name] = self.read(name) + data

    def rewrite(self, name: str, offset: int, data: bytes) -> None:
        """No sync fails here, so the next one covers these bytes anyway."""
        assert self.written[name][offset:] == data

    def truncate(self, name: str, length: int) -> None:
        self.before_each()
        assert self.written[name] == self.synced[name], "only a power failure tears a record here"
        self.written[name] = self.synced[name] = self.synced[name][:length]

    def remove(self, name: str) -> None:
        self.before_each()
        if self.written.pop(name, None) is not None:
            self.changes.append((name, None))

    def sync(self, done: Callable[[bool], None]) -> None:
        self.before_each()
        self.syncs.append((len(self.changes), done))

    def finish_sync(self) -> None:
        """End the oldest sync."""
        self.before_each()
        count, done = self.syncs.pop(0)
        for name, data in self.changes[:count]:
            if data is None:
                self.synced.pop(name, None)
            else:
                self.synced[name] = self.synced.get(name, b"") + data
        del self.changes[:count]
        self.syncs = [(other - count, tell) for other, tell in self.syncs]
        done(True)

    def process_crash(self) -> None:
        """Cancel the reports of syncs in progress. Everything written can still be read."""
        self.syncs.clear()

    def crash_states(self) -> Iterator[dict[str, bytes]]:
        """All contents that a power failure may leave now."""
        for names in self._directories():
            contents = [sorted(self._contents(name, begun)) for name, begun in names.items()]
            for chosen in product(*contents):
                yield dict(zip(names, chosen, strict=True))

    def _directories(self) -> Iterator[dict[str, int | None]]:
        """The names that there may be, and the change with which each file began; None: it is kept.

        The directory changes in order.
        """
        names: dict[str, int | None] = dict.fromkeys(self.synced)
        yield dict(names)
        for number, (name, data) in enumerate(self.changes):
            if data is None:
                del names[name]
            elif name not in names:
                names[name] = number
            else:
                continue
            yield dict(names)

    def _contents(self, name: str, begun: int | None) -> set[bytes]:
        """What the file may contain: each sector as it was at any moment since the last sync that
        kept it.
        """
        base = self.synced[name] if begun is None else b""
        full, ends = base, [len(base)]
        for changed, data in self.changes[begun:]:
            if changed == name:
                if data is None:
                    break
                full += data
                ends.append(len(full))
        begins = range(len(base) // SECTOR * SECTOR, len(full), SECTOR)
        versions = [
            sorted({min(max(end, begin), begin + SECTOR) for end in ends}) for begin in begins
        ]
        found = set()
        for chosen in product(*versions):
            for fill in FILLS:
                found |= set(_with_gaps(base, full, begins, chosen, fill))
        return found


def _with_gaps(
    base: bytes, full: bytes, begins: range, ends: tuple[int, ...], fill: bytes
) -> Iterator[bytes]:
    """The file in which each of these sectors was written up to its end, as it is read: as long as
    it grew, or as was written.
    """
    content = bytearray(base[: begins.start])
    for begin, end in zip(begins, ends, strict=True):
        is_new = begin >= len(base)
        is_unwritten = is_new and end == begin
        rest = min(begin + SECTOR, len(full)) - end
        content += full[begin:end] + (fill if is_unwritten else b"\0") * rest
    yield bytes(content)
    written = max(
        [len(base), *(end for begin, end in zip(begins, ends, strict=True) if end > begin)]
    )
    yield bytes(content[:written])
