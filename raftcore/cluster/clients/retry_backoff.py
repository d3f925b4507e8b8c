"""The client's part of overload protection (consensus/extensions/overload.py)."""

from msgspec import Struct

from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Command, value_bytes
from raftcore.vocabulary.config import Config

MAX_SENDING_TIMES = 100
"""A client waits for at most this many times as long as its command takes to send once."""


def longest_wait_ms(command: Command, config: Config) -> float:
    """A small command is cheap to repeat, and more likely lost than slow."""
    sending_ms = 8 * value_bytes(command) / (1_000 * config.bandwidth_mbps)
    return min(MAX_SENDING_TIMES * sending_ms, config.client_limit_ms / 2)


class RetryBackoff(Struct):
    """Decides when a client repeats a request to a leader that has not answered it.

    Meanwhile the client asks the other servers as usual, so it finds a new leader just as soon.

    Attributes:
        attempts_ms: For each server that may have the request, its first and its latest attempt.
        latency_ms: How long the latest answer took, from the first attempt at that server.
    """

    attempts_ms: dict[ServerId, tuple[float, float]] = {}
    latency_ms: float = 0.0

    def note_attempt(self, server: ServerId, now_ms: float) -> None:
        first_ms, _ = self.attempts_ms.get(server, (now_ms, now_ms))
        self.attempts_ms[server] = first_ms, now_ms

    def note_refusal(self, server: ServerId, leader: ServerId | None) -> None:
        """After any sign of an election, no server is expected to answer an earlier attempt."""
        self.attempts_ms.pop(server, None)
        if leader not in self.attempts_ms:
            self.attempts_ms.clear()

    def note_answer(self, server: ServerId, now_ms: float) -> None:
        if server in self.attempts_ms:
            first_ms, _ = self.attempts_ms[server]
            self.latency_ms = now_ms - first_ms

    def should_wait(self, leader: ServerId, now_ms: float, max_wait_ms: float) -> bool:
        """Wait for twice the latest latency, and twice as long after each further attempt."""
        if leader not in self.attempts_ms:
            return False
        first_ms, latest_ms = self.attempts_ms[leader]
        wait_ms = max(2 * self.latency_ms, latest_ms - first_ms)
        return now_ms - latest_ms < min(wait_ms, max_wait_ms)
