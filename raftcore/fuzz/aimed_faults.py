"""Faults that lead to a moment of the protocol, such as an election, a first commit or a snapshot,
and disturb it. Single faults at random times rarely do.
"""

from collections.abc import Callable
from contextlib import suppress
from random import Random

from raftcore.cluster.cluster import Cluster
from raftcore.fuzz.fault_mix import FaultMix
from raftcore.fuzz.split_brain_nemesis import SplitBrainNemesis
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.errors import ConditionNotReached, ControlError
from raftcore.vocabulary.quorum import majority

OnServer = Callable[[ServerId], object]


class AimedFaults(SplitBrainNemesis):
    """Applies only faults of the kinds that the mix has."""

    def __init__(self, cluster: Cluster, random: Random, mix: FaultMix) -> None:
        super().__init__(cluster, random)
        self._mix = mix

    def replace_leader(self) -> None:
        """Let a majority without the leader elect another one, which is usually cut off soon and
        gets requests. Several times in a row, this leaves logs that conflict (Figures 7 and 8).
        """
        cluster = self.cluster
        random = self.random
        mix = self._mix
        with suppress(ConditionNotReached):
            leader = self._elect_without_leader()
            cluster.run_for(random.choice([0, 0, 1, 4, 8]) * self.round_ms * random.random())
            if mix.reads and len(cluster.view.leaders) > 1:
                self.read_from_two_leaders()
            if random.random() < 0.6:
                self.isolate_with_at_most_one(leader)
            requests: list[OnServer] = [
                *[self._write_any] * 3 * mix.commands,
                *[lambda _: self.remove_random_server()] * mix.membership,
                *[cluster.take_snapshot] * mix.snapshots,
                *[lambda _: self._read_any(self.any_leader())] * mix.reads,
            ]
            for _ in range(random.choice([0, 1, 2, 4]) if requests else 0):
                with suppress(ControlError):
                    random.choice(requests)(leader)
                cluster.run_for(random.choice([0, 2, 4]) * self.round_ms)

    def _elect_without_leader(self) -> ServerId:
        """Return the new leader. Raises ConditionNotReached."""
        cluster = self.cluster
        random = self.random
        for server in cluster.view.servers.values():
            if not server.alive and random.random() < 0.8:
                cluster.restart(server.id)
        old = cluster.view.latest_leader
        names = list(cluster.server_ids)
        random.shuffle(names)
        if old and random.random() < 0.9:
            names.sort(key=lambda name: name == old.id)
        if old and self._mix.links and random.random() < 0.3:  # it hears of all this, but late
            cluster.heal()
            self.delay_incoming(old.id)
            cluster.run_for(cluster.config.heartbeat_ms * random.random())
        else:
            least = majority(len(names))
            cluster.partition(names[: random.choice([least, least, max(least, len(names) - 1)])])
        if self._mix.timeouts:
            with suppress(ControlError):
                cluster.time_out(names[0])
        return cluster.simulation.run_until_won(self.election_wait_ms)

    def let_server_fall_behind(self) -> None:
        self.cluster.isolate(self.random_server())
        for _ in range(self.random.choice([1, 3, 5]) if self._mix.commands else 0):
            self._write_any(self.any_leader())
            self.cluster.run_for(2 * self.round_ms)
        self.cluster.run_for(6 * self.round_ms)
        self.cluster.partition(self.cluster.server_ids)  # unlike a heal, it keeps other faults

    def make_links_unreliable(self, name: ServerId) -> None:
        random = self.random
        config = self.cluster.config
        longest_ms = config.election_timeout_ms[0] * random.choice([0.1, 0.3, 0.6])
        duplication, reordering = random.choice([(0.5, 0.0), (0.0, 0.5), (0.5, 0.5), (0.5, 0.5)])
        for other in self.others(name):
            for source, target in ((name, other), (other, name)):
                self.cluster.set_link(
                    source,
                    target,
                    delay_ms=(0, longest_ms),
                    duplication=duplication,
                    reordering=reordering,
                )

    def let_messages_be_overtaken(self, name: ServerId) -> None:
        """Slow one of this server's links briefly, so that later messages overtake earlier ones."""
        cluster = self.cluster
        random = self.random
        if not self.others(name):
            return
        source, target = random.sample([name, random.choice(self.others(name))], 2)
        self.delay_by_timeouts(source, target, random.choice([0.3, 1, 2, 4]))
        cluster.run_for(random.choice([self.round_ms, cluster.config.heartbeat_ms]))
        cluster.set_link(source, target, delay_ms=cluster.config.delay_ms)

    def _write_any(self, name: ServerId) -> None:
        self.write(name, self.random.choice("xyz"))

    def _read_any(self, name: ServerId) -> None:
        mode = self.random.choice([ReadMode.READ_INDEX, ReadMode.LEASE])
        self.read(name, self.random.choice("xyz"), mode)
