"""One client without real servers: the test sends the replies."""

from collections.abc import Iterable

from msgspec.structs import replace

from raftcore import Config
from raftcore.cluster.clients.sim_client import SimClient, SubmittedCommand
from raftcore.cluster.network.clock import VirtualClock
from raftcore.vocabulary.commands import Command, Set
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.messages import ClientReply, ClientRequest, Envelope
from raftcore.vocabulary.reasons import Reason

CONFIG = Config(client_retry_ms=300, client_limit_ms=1_000, heartbeat_ms=50, client_sessions=False)
WITH_SESSIONS = replace(CONFIG, client_sessions=True, session_timeout_ms=2_000)
SET_X = Set("x", "1")


class ClientHarness:
    """A client C1 of three servers.

    `asked` has the time, the server and the sequence number of each request.
    """

    def __init__(self, config: Config = CONFIG, backs_off: bool = False) -> None:
        self.clock = VirtualClock()
        self.server_ids = ["S1", "S2", "S3"]
        self.asked: list[tuple[float, str, int]] = []
        self.requests: list[ClientRequest] = []
        self.events: list[Event] = []
        self.client = SimClient(
            "C1",
            self.server_ids,
            config,
            self.clock,
            self._send,
            self.events.append,
            backs_off=backs_off,
        )

    def _send(self, _source: str, envelopes: Iterable[Envelope]) -> None:
        for target, message in envelopes:
            assert isinstance(message, ClientRequest)
            self.asked.append((self.clock.now_ms, target, message.sequence_num))
            self.requests.append(message)

    def submit(self, through: str | None = None, command: Command = SET_X) -> SubmittedCommand:
        return self.client.submit(command, through)

    def run_to(self, at_ms: float) -> None:
        self.clock.run(at_ms, 10_000)
        self.clock.now_ms = at_ms

    def answer(self, server: str, number: int = 1, **result: object) -> None:
        self.client.receive(ClientReply("C1", number, server, **{"ok": True, **result}))

    def redirect(
        self, server: str, leader: str | None, number: int = 1, reason: Reason = Reason.NOT_LEADER
    ) -> None:
        self.answer(server, number, ok=False, leader_id=leader, reason=reason)

    def servers(self) -> list[str]:
        return [server for _, server, _ in self.asked]


def in_session(command: Command = SET_X) -> ClientHarness:
    """C1 at 40 ms: it has opened session 7 at S3, and its command 1 is on its way there."""
    harness = ClientHarness(WITH_SESSIONS)
    harness.submit(command=command)
    harness.redirect("S1", "S3", number=-1)
    harness.run_to(40)
    harness.answer("S3", -1, index=7)
    return harness
