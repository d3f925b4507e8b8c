"""Faults that wait for a moment of the protocol, or lead to one.

A fault at a random time seldom hits a vote or a first commit, which last a few milliseconds.
"""

from collections.abc import Callable
from contextlib import suppress
from random import Random

from raftcore.cluster.cluster import Cluster
from raftcore.fuzz.fault_mix import FaultMix
from raftcore.fuzz.liveness_after_heal import reconnect_all
from raftcore.fuzz.split_brain_nemesis import SplitBrainNemesis
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.errors import ConditionNotReached, ControlError
from raftcore.vocabulary.quorum import majority

MOMENTS: tuple[tuple[type[ev.ServerEvent], ...], ...] = (
    (ev.VoteGranted,),
    (ev.RoleChanged,),
    (ev.LeaderRecognized,),
    (ev.EntriesAppended,),
    (ev.Committed,),
    (ev.AppendRefused, ev.LogTruncated),
    (ev.SnapshotTaken, ev.SnapshotInstalled),
    (ev.ConfigurationChanged,),
)

OnServer = Callable[[ServerId], object]


class AimedFaults(SplitBrainNemesis):
    """Applies only faults of the kinds that the mix has."""

    def __init__(self, cluster: Cluster, random: Random, mix: FaultMix) -> None:
        super().__init__(cluster, random)
        self._mix = mix

    def hit_next_moment(self) -> None:
        """Wait for one of the MOMENTS, and let a fault hit the server that has it."""
        cluster, random, mix = self.cluster, self.random, self._mix
        faults: list[OnServer] = [
            *[self._crash_and_restart, self._crash_and_restart, cluster.crash] * mix.crashes,
            *[cluster.isolate, self.block_outgoing, self.block_incoming] * mix.partitions,
            *[self.let_messages_be_overtaken] * 2 * mix.links,
            *[lambda _: cluster.time_out(self.random_server())] * 2 * mix.timeouts,
            *[lambda _: self.remove_random_server()] * mix.membership,
            *[self._read_any] * mix.reads,
        ]
        if not faults:
            return
        # an idle cluster has no moments
        chance = random.random()
        if chance < 0.35 and mix.commands:
            self._write_any(self.any_leader())
        elif chance > 0.65:
            reconnect_all(cluster)
        with suppress(ConditionNotReached, ControlError):
            name = self._run_until_moment()
            cluster.run_for(random.choice([0, 1]) * self.round_ms * random.random())
            random.choice(faults)(name)

    def _run_until_moment(self) -> ServerId:
        """Return the server that has it. Raises ConditionNotReached."""
        cluster, one, other = self.cluster, *self.random.sample(MOMENTS, 2)
        kinds, count = (*one, *other), self.random.choice([1, 1, 2, 3])
        seen: list[ServerId] = []
        position = len(cluster.trace)

        def has_come(_: object) -> bool:
            nonlocal position
            seen.extend(it.server for it in cluster.trace[position:] if isinstance(it, kinds))
            position = len(cluster.trace)
            return len(seen) >= count

        cluster.run_until(has_come, cluster.config.election_timeout_ms[1], set(kinds))
        return seen[-1]

    def replace_leader(self) -> None:
        """Let a majority without the leader elect another one, which is mostly cut off soon and
        gets requests. Several times in a row, this leaves logs that conflict (Figures 7 and 8).
        """
        cluster, random, mix = self.cluster, self.random, self._mix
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
        cluster, random = self.cluster, self.random
        for server in cluster.view.servers.values():
            if not server.alive and random.random() < 0.8:
                cluster.restart(server.id)
        old, names = cluster.view.latest_leader, list(cluster.server_ids)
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
        return cluster.run_until_elected(self.election_wait_ms)

    def let_server_fall_behind(self) -> None:
        """Isolate a server while the others commit some commands."""
        self.cluster.isolate(self.random_server())
        for _ in range(self.random.choice([1, 3, 5]) if self._mix.commands else 0):
            self._write_any(self.any_leader())
            self.cluster.run_for(2 * self.round_ms)
        self.cluster.run_for(6 * self.round_ms)
        self.cluster.heal()

    def let_messages_be_overtaken(self, name: ServerId) -> None:
        """Make a link from or to this server slow for a moment, so that some messages arrive long
        after later ones.
        """
        cluster, random = self.cluster, self.random
        if not self.others(name):
            return
        source, target = random.sample([name, random.choice(self.others(name))], 2)
        self.delay_by_timeouts(source, target, random.choice([0.3, 1, 2, 4]))
        cluster.run_for(random.choice([self.round_ms, cluster.config.heartbeat_ms]))
        cluster.set_link(source, target, delay_ms=cluster.config.delay_ms)

    def _crash_and_restart(self, name: ServerId) -> None:
        self.cluster.crash(name)
        self.cluster.restart(name)

    def _write_any(self, name: ServerId) -> None:
        self.write(name, self.random.choice("xyz"))

    def _read_any(self, name: ServerId) -> None:
        mode = self.random.choice([ReadMode.READ_INDEX, ReadMode.LEASE])
        self.read(name, self.random.choice("xyz"), mode)
