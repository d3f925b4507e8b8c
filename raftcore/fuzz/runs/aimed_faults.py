"""Sequences of faults that are aimed at an election, a first commit or a snapshot.

Each leads the cluster to such a moment and then disturbs it, which single faults at random times
rarely do.

`self._mix` has a weight for each kind of fault, and 0 turns a kind off. `self.round_ms` is the
longest time that one message and one sync take without faults.
"""

from collections.abc import Callable, Sequence
from contextlib import suppress
from random import Random

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.split_brain_nemesis import SplitBrainNemesis
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Command, ReadMode
from raftcore.vocabulary.quorum import majority

OnServer = Callable[[ServerId], object]


class AimedFaults(SplitBrainNemesis):
    """A source of aimed faults. It applies only the kinds of faults that `mix` allows."""

    def __init__(
        self, cluster: Cluster, random: Random, mix: FaultMix, requests: Sequence[Command] = ()
    ) -> None:
        super().__init__(cluster, random, requests)
        self._mix = mix

    def replace_leader(self) -> None:
        """Let a majority elect a new leader, which is usually cut off soon and gets requests.

        Several times in a row, this leaves logs that conflict (Figures 7 and 8).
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
            self._send_requests(leader)

    def _send_requests(self, leader: ServerId) -> None:
        """Request up to four writes, removals, snapshots or reads, weighted as in the mix."""
        mix = self._mix
        requests: list[OnServer] = []
        requests += [self._write_random_key] * (3 * mix.commands)
        requests += [lambda _: self.remove_random_server()] * mix.membership
        requests += [self.cluster.take_snapshot] * mix.snapshots
        requests += [lambda _: self._read_random_key(self.any_leader())] * mix.reads
        if not requests:
            return
        for _ in range(self.random.choice([0, 1, 2, 4])):
            request = self.random.choice(requests)
            with suppress(ControlError):
                request(leader)
            self.cluster.run_for(self.random.choice([0, 2, 4]) * self.round_ms)

    def _elect_without_leader(self) -> ServerId:
        """Bring about an election, usually without the current leader, and return its winner.

        Raises ConditionNotReached if nobody wins.
        """
        cluster = self.cluster
        random = self.random
        for server in cluster.view.servers.values():
            if not server.alive and random.random() < 0.8:
                cluster.restart(server.id)
        old_leader = cluster.view.latest_leader
        names = list(cluster.server_ids)
        random.shuffle(names)
        if old_leader and random.random() < 0.9:
            names.sort(key=lambda name: name == old_leader.id)  # the old leader comes last
        if old_leader and self._mix.links and random.random() < 0.3:
            # the old leader hears of the election, but late
            cluster.heal()
            self.delay_incoming(old_leader.id)
            cluster.run_for(cluster.config.heartbeat_ms * random.random())
        else:
            smallest_side = majority(len(names))
            largest_side = max(smallest_side, len(names) - 1)
            side_size = random.choice([smallest_side, smallest_side, largest_side])
            cluster.partition(names[:side_size])
        if self._mix.timeouts:
            with suppress(ControlError):
                cluster.time_out(names[0])
        return run_until_won(simulation_of(cluster), self.election_wait_ms)

    def let_server_fall_behind(self) -> None:
        """Isolate a random server during a few writes, and then reconnect it."""
        self.cluster.isolate(self.random_server())
        writes = self.random.choice([1, 3, 5]) if self._mix.commands else 0
        for _ in range(writes):
            self._write_random_key(self.any_leader())
            self.cluster.run_for(2 * self.round_ms)
        self.cluster.run_for(6 * self.round_ms)
        # A single group reconnects all servers. Unlike heal(), this keeps other faults.
        self.cluster.partition(self.cluster.server_ids)

    def make_links_unreliable(self, name: ServerId) -> None:
        """Let all links of this server delay messages, and duplicate or reorder them."""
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

    def _write_random_key(self, name: ServerId) -> None:
        self.write(name, self.random.choice("xyz"))

    def _read_random_key(self, name: ServerId) -> None:
        mode = self.random.choice([ReadMode.READ_INDEX, ReadMode.LEASE])
        self.read(name, self.random.choice("xyz"), mode)
