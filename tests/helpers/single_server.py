"""One server with its clock and disk; the test acts as its peers and clients."""

from collections.abc import Callable, Iterable
from random import Random

from helpers.raft_network import FIGURE_2_CONFIG
from raftcore.cluster.network.clock import VirtualClock
from raftcore.consensus.rule_table import Rules
from raftcore.modelcheck.canonical import recovered
from raftcore.server import Server
from raftcore.storage.sim_disk import SimDisk
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
    Entry,
    Envelope,
    Message,
    RequestVoteReply,
)
from raftcore.vocabulary.persistent_state import HardState

SYNC_MS = 5.0


class SingleServer:
    """Server S1 with its clock and disk. `sent` holds (time, target, message)."""

    # a constant
    def __init__(
        self,
        size: int = 3,
        sync_ms: float = SYNC_MS,
        rules: Rules = Rules(),  # noqa: B008
        config: Config = FIGURE_2_CONFIG,
        *,
        keeps_events: bool = True,
    ) -> None:
        self.keeps_events = keeps_events
        self.rules, self.config = rules, config
        self.members = tuple(f"S{number}" for number in range(1, size + 1))
        self.clock = VirtualClock()
        self.disk = SimDisk(
            lambda delay_ms, act: self.clock.call_after(delay_ms, lambda _: act(), None),
            DiskState(sync_ms),
        )
        self.sent: list[tuple[float, str, Message]] = []
        self.events: list[Event] = []
        self.halted: list[str] = []
        self.start()

    def start(self) -> None:
        def send(_source: str, envelopes: Iterable[Envelope]) -> None:
            self.sent += [(self.clock.now_ms, *envelope) for envelope in envelopes]

        draw: Callable[[], float] = lambda: 0.5  # noqa: E731
        self.server = Server(
            "S1",
            Configuration(self.members),
            self.config,
            draw,
            self.rules,
            self.disk,
            self.clock,
            send,
            self.events.append if self.keeps_events else None,
            self.halt,
        )
        self.server.start()

    def halt(self, _name: str, reason: str) -> None:
        self.halted.append(reason)

    def crash(self) -> None:
        """A power failure."""
        self.server.stop()
        self.disk.crash(Random(0))

    def kill(self) -> None:
        """A crash of the process."""
        self.server.stop()
        self.disk.process_crash()

    def run_to(self, at_ms: float) -> None:
        self.clock.run(at_ms, 10_000)
        self.clock.now_ms = at_ms

    def receive(self, *messages: Message) -> None:
        for message in messages:
            self.server.receive(message)

    def take_sent(self) -> list[tuple[float, str, Message]]:
        taken, self.sent = self.sent, []
        return taken

    def on_disk(self) -> tuple[HardState, list[Entry]]:
        found = recovered({name: self.disk.read(name) for name in self.disk.names()})
        return found.hard_state, found.entries

    def lead(self) -> None:
        """Win the election of term 1 and commit the no-op."""
        self.run_to(240)
        for peer in self.members[1:]:
            self.receive(RequestVoteReply(1, peer, vote_granted=True))
        self.run_to(249)
        for peer in self.members[1:]:
            self.receive(AppendEntriesReply(1, peer, True, 1))
        self.take_sent()


def granted(term: int) -> RequestVoteReply:
    return RequestVoteReply(term, "S1", vote_granted=True)
