"""Gives a simulated server the stimuli that a live one had, and compares what both do.

The server's trace file has the messages, the ends of syncs, and everything that the server did.
What no stimulus explains, it did because of a timer. Messages that arrived together wait, as in the
live server, until it does something.
"""

from collections import deque
from collections.abc import Callable
from itertools import islice
from pathlib import Path

from raftcore.consensus.node_io import ProposeTransfer
from raftcore.consensus.rule_table import Rules
from raftcore.live.trace_writer import decode_events
from raftcore.modelcheck.server_harness import HarnessDisk
from raftcore.server import Server
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import (
    Crashed,
    Event,
    MessageDelivered,
    QuorumHeard,
    ServerEvent,
    Synced,
    TimerSet,
    TransferStarted,
)
from raftcore.vocabulary.membership import Configuration


class ReplayedServer:
    """A server without a network, which is its own clock.

    No event may be missing in the file, so the live server must not be killed.
    """

    def __init__(
        self, name: ServerId, trace_file: Path, voters: tuple[ServerId, ...], config: Config
    ) -> None:
        self.now_ms = 0.0
        self._config = config
        self._disk = HarnessDisk({}, is_slow=True)
        self._expected: deque[Event] = deque(own_events(trace_file))
        self._done: deque[Event] = deque()  # not compared yet
        self._timers: list[tuple[float, Callable[[float], None], float]] = []
        around = self._disk, self, lambda _source, _envelopes: None, self._done.append, self._halt
        self.server = Server(
            name, Configuration(voters=voters), config, self._draw, Rules(), *around
        )

    def run(self) -> None:
        """Process all stimuli until the live server ended. AssertionError where the two differ."""
        self.now_ms = self._expected[0].at_ms
        self.server.start()
        while self._expected:
            event = self._expected[0]
            self.now_ms = event.at_ms
            if isinstance(event, Crashed):
                return
            if isinstance(event, MessageDelivered):
                self.server.pause()
                self.server.receive(event.message)
            else:
                if self.server.paused:
                    self.server.resume()
                if not self._done:
                    self._cause(event)
                assert self._done, f"only the live server did this: {event}"
                assert type(self._done[0]) is type(event), f"{self._done[0]} instead of {event}"
                self._done.popleft()
            self._expected.popleft()

    def _cause(self, event: Event) -> None:
        """Let happen what led to this event."""
        if isinstance(event, Synced):
            # A heartbeat that waited for the sync is sent microseconds after it, and that time
            # decides whether the next one is due before or after a request.
            following = next(islice(self._expected, 1, None), None)
            if isinstance(following, QuorumHeard | TimerSet):
                self.now_ms = following.at_ms
            self._disk.finish_sync()
        elif isinstance(event, TransferStarted):
            self.server.receive(ProposeTransfer(event.target))
        while not self._done and self._timers:
            due = min(self._timers, key=lambda timer: timer[0])
            assert due[0] <= event.at_ms + 1, f"no timer had run out before {event}"
            self._timers.remove(due)
            self.now_ms = max(event.at_ms, due[0])
            due[1](due[2])

    def _draw(self) -> float:
        """The random number that leads to the next timeout that the live server had.

        Several steps may follow one sync.
        """
        known = sum(isinstance(event, TimerSet) for event in self._done)
        deadlines_ms = (
            event.deadline_ms for event in self._expected if isinstance(event, TimerSet)
        )
        deadline_ms = next(islice(deadlines_ms, known, None), self.now_ms)
        low_ms, high_ms = self._config.election_timeout_ms
        return (deadline_ms - self.now_ms - low_ms) / (high_ms - low_ms)

    def call_at(self, at_ms: float, act: Callable[[float], None], subject: float) -> None:
        """Set a timer."""
        self._timers.append((at_ms, act, subject))

    def _halt(self, name: ServerId, reason: str) -> None:
        raise AssertionError(f"{name} halted: {reason}")


def own_events(trace_file: Path) -> list[Event]:
    """What the server received and did, without the messages that it sent."""
    events = decode_events(trace_file.read_bytes().split(b"\n")[1:], trace_file)
    return [event for event in events if isinstance(event, MessageDelivered | ServerEvent)]
