"""Random client operations and link faults on one cluster.

Random runs and longer sequences of faults are built from these.
"""

from collections.abc import Sequence
from random import Random

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.trace.view import idle_clients
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Command, Get, ReadMode, Set
from raftcore.vocabulary.regions import farthest_server_ms

WRITERS = ("C1", "C2", "C3")
REQUESTERS = (*WRITERS, "C4", "C5")
"""The clients that send a hunt's requests. All others only read or probe for the hunt itself."""
READERS = ("C6", "C7", "C8")
"""Readers are separate from WRITERS, so that a read does not wait behind its client's write."""


class FaultInjector:
    """Applies operations and faults to `cluster`. `random` makes every choice.

    `requests` are a user's own commands. If there are any, clients send those instead of SET.
    """

    def __init__(self, cluster: Cluster, random: Random, requests: Sequence[Command] = ()) -> None:
        self.cluster = cluster
        self.random = random
        self.requests = requests

    @property
    def round_ms(self) -> float:
        """The longest time that a message and a sync take without faults."""
        config = self.cluster.config
        return farthest_server_ms(config) + config.delay_ms[1] + config.sync_ms

    @property
    def election_wait_ms(self) -> float:
        """Twice the longest election timeout, which allows for one split vote."""
        return 2 * self.cluster.config.election_timeout_ms[1]

    # ---- servers

    def random_server(self) -> ServerId:
        return self.random.choice(self.cluster.server_ids)

    def any_leader(self) -> ServerId:
        """A leader, or any server if there is none."""
        leaders = [server.id for server in self.cluster.view.leaders]
        return self.random.choice(leaders or self.cluster.server_ids)

    def latest_leader(self) -> ServerId:
        """The leader of the highest term. There must be one."""
        leader = self.cluster.view.latest_leader
        assert leader
        return leader.id

    def oldest_leader(self) -> ServerId:
        """The leader of the lowest term, which may be deposed without knowing it.

        There must be one.
        """
        return min(self.cluster.view.leaders, key=lambda leader: leader.current_term).id

    def others(self, name: ServerId) -> list[ServerId]:
        return [other for other in self.cluster.server_ids if other != name]

    # ---- clients

    def write(self, leader: ServerId, key: str) -> ClientId:
        """Set a key or send a request through this server, and return the client that does it."""
        client = self._idle_client(WRITERS)
        if self.requests:
            command = self.random.choice(self.requests)
        else:
            command = Set(key, self.random.choice("abc"))
        self.submit(command, client, leader)
        return client

    def read(self, leader: ServerId, key: str, mode: ReadMode) -> None:
        self.submit(Get(key, mode), self._idle_client(READERS), leader)

    def submit(self, command: Command, client: ClientId, through: ServerId | None) -> None:
        """Unlike `Cluster.submit`, this also sends a lease read if there are no leases."""
        simulation_of(self.cluster).submit(command, client=client, through=through)

    def flood_with_reads(self, leader: ServerId, times: int) -> None:
        """Submit `times` reads in one round trip, so that many heartbeat rounds are pending."""
        key = self.random.choice("xyz")
        # Each read has a client of its own, from C11 on, so that none waits for another.
        for number in range(times):
            self.cluster.submit(
                Get(key, ReadMode.READ_INDEX), client=f"C{11 + number}", through=leader
            )
            self.cluster.run_for(2 * self.round_ms / times)

    def _idle_client(self, clients: tuple[ClientId, ...]) -> ClientId:
        """Choose an idle client from `clients`, or any of them if all are busy."""
        candidates = list(idle_clients(self.cluster.view, clients))
        return self.random.choice(candidates or clients)

    # ---- links

    def block_outgoing(self, name: ServerId) -> None:
        for other in self.others(name):
            self.cluster.set_link(name, other, up=False)

    def block_incoming(self, name: ServerId) -> None:
        for other in self.others(name):
            self.cluster.set_link(other, name, up=False)

    def delay_incoming(self, name: ServerId) -> None:
        for other in self.others(name):
            self.delay_link(other, name)

    def delay_link(self, source: ServerId, target: ServerId) -> None:
        """Set the delay of a link to 0.5, 1 or 2 election timeouts."""
        self.delay_by_timeouts(source, target, self.random.choice([0.5, 1, 2]))

    def delay_by_timeouts(self, source: ServerId, target: ServerId, timeouts: float) -> None:
        delay_ms = self.cluster.config.election_timeout_ms[1] * timeouts
        self.cluster.set_link(source, target, delay_ms=(delay_ms, delay_ms))
