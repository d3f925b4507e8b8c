"""Runs one real server without a clock or a network. Each sync of its disk can be a step."""

from collections.abc import Callable, Iterable, Mapping
from typing import TypeAlias

from raftcore.consensus.node_io import DeadlineReached, Stimulus
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.state import SYNC, Packet
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.events import Event, Halted, TimerSet
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Envelope

DiskFiles: TypeAlias = Mapping[str, bytes]
"""The content of each file on a disk, by file name."""

Output: TypeAlias = Event | Packet


class HarnessDisk:
    """A Disk on which a crash loses everything that was not synced.

    Attributes:
        synced: The files as a crash would leave them.
        written: The files with everything that was appended.
        syncs: For each unfinished sync, the files that it covers and its callback.
    """

    owner = ""

    def __init__(self, files: DiskFiles, is_slow: bool) -> None:
        self.synced = dict(files)
        self.written = dict(files)
        self.syncs: list[tuple[dict[str, bytes], Callable[[bool], None]]] = []
        self._sync_is_explicit = is_slow

    def names(self) -> list[str]:
        return list(self.written)

    def read(self, name: str) -> bytes:
        """All that was appended to the file, synced or not."""
        return self.written.get(name, b"")

    def append(self, name: str, data: bytes) -> None:
        self.written[name] = self.read(name) + data
        self.synced.setdefault(name, b"")

    def rewrite(self, name: str, offset: int, data: bytes) -> None:
        """Do nothing: no sync fails here, so the next one covers these bytes anyway."""

    def truncate(self, name: str, length: int) -> None:
        """Shorten the file. This is durable at once."""
        for files in (self.synced, self.written):
            files[name] = files[name][:length]

    def remove(self, name: str) -> None:
        """Delete the file. This is durable at once."""
        for files in (self.synced, self.written):
            files.pop(name, None)

    def sync(self, done: Callable[[bool], None]) -> None:
        """Start a sync of everything that was appended so far."""
        self.syncs.append((dict(self.written), done))
        if not self._sync_is_explicit:
            self.finish_sync()

    def finish_sync(self) -> None:
        """Finish the oldest sync."""
        covered_files, done = self.syncs.pop(0)
        self.synced |= covered_files
        done(True)


class ServerHarness:
    """A server that recovers from the given files. Raises CorruptLogError if it refuses them.

    Attributes:
        outputs: The server's events and packets, in order.
    """

    now_ms = 0.0

    def __init__(self, bounds: Bounds, name: ServerId, files: DiskFiles) -> None:
        self.disk = HarnessDisk(files, bounds.slow_disks)
        self.outputs: list[Output] = []
        self._names = bounds.server_ids
        rulebook = bounds.rulebook
        voters = Configuration(voters=bounds.server_ids)
        clock = self  # the harness has the `now_ms` and `call_at` of a Clock
        environment = self.disk, clock, self._send, self._emit, self._halted
        self.server = rulebook.server(
            name, voters, bounds.config, _draw, rulebook.of_server(name), *environment
        )

    def apply(self, stimulus: str | Stimulus) -> None:
        """Finish a sync, or pass a stimulus to the server."""
        if stimulus == SYNC:
            self.disk.finish_sync()
        else:
            assert not isinstance(stimulus, str)
            # No time passes here, so make the deadline due. A rule that fails to start a new
            # timeout then leaves an expired deadline, which the checks can notice.
            if isinstance(stimulus, DeadlineReached):
                self.server.node.state.deadline_ms = self.now_ms
            self.server.receive(stimulus)

    # ---- the environment of the server

    def call_at(self, at_ms: float, act: Callable[[float], None], subject: float) -> None:
        """Do nothing: timeouts are steps of the model."""

    def _send(self, source: Address, envelopes: Iterable[Envelope]) -> None:
        # canonical states ignore the order of targets
        by_target = sorted(envelopes, key=lambda envelope: envelope[0])
        self.outputs += [
            Packet(source, target, message)
            for target, message in by_target
            if target in self._names
        ]

    def _emit(self, event: Event) -> None:
        if not isinstance(event, TimerSet):  # there is no clock
            self.outputs.append(event)

    def _halted(self, name: ServerId, reason: str) -> None:
        self.outputs.append(Halted(self.now_ms, name, reason))


def _draw() -> float:
    """Return a constant: randomness only sets timeouts, which a model ignores."""
    return 0.0
