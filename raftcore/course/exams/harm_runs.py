"""The random runs of `what_breaks`. They are a hunt's runs, in the setting of an exam.

The only faults are crashes, network faults and early timeouts. At the end, a majority must be able
to write, and each write is read back, so that a lost write shows as a wrong answer.
"""

from contextlib import suppress
from string import ascii_lowercase
from typing import Literal, NamedTuple

from raftcore.checks.invariants.commitment import LeaderCompleteness
from raftcore.checks.invariants.elections import ElectionSafety
from raftcore.checks.invariants.state_machine import StateMachineSafety
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.fuzz.failure import Failure
from raftcore.fuzz.liveness.liveness_after_heal import reconnect_all
from raftcore.fuzz.liveness.majority_writes import PROBE, PROGRESS
from raftcore.fuzz.runner import LINEARIZABILITY, run_and_check
from raftcore.fuzz.runs.aimed_faults import AimedFaults
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.trace.view import LEADERSHIP
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Append, Command, Get, ReadMode, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.quorum import majority

VISIBLE_HARMS = ElectionSafety.name, LINEARIZABILITY
"""Two leaders in a term, and a wrong answer to a client."""

HARMS = *VISIBLE_HARMS, StateMachineSafety.name, LeaderCompleteness.name
"""The properties whose violation is unsafe. An earlier one makes a better counterexample."""

KEYS = ascii_lowercase.replace(PROBE.key, "")

READER = "C8"


class Stage(NamedTuple):
    """A number of runs of one kind."""

    runs: int
    size: int
    kind: Literal[
        "crashes", "links", "short terms", "rival candidates", "late replies", "uneven logs"
    ]


CRASHES = "crashes", "partitions", "timeouts", "leader_faults"

STAGES = (
    Stage(60, 3, "crashes"),
    Stage(70, 3, "short terms"),
    Stage(60, 3, "rival candidates"),
    Stage(10, 4, "crashes"),
    Stage(30, 5, "crashes"),
    Stage(80, 5, "rival candidates"),
    Stage(40, 3, "links"),
    Stage(10, 5, "links"),
    Stage(20, 5, "late replies"),
    Stage(20, 5, "uneven logs"),
)
"""The stages that give the simplest stories come first."""


class HarmRun(GuidedRun):
    """One run, determined by its arguments."""

    def __init__(self, seed: int, rules: Rulebook, stage: Stage, config: Config) -> None:
        if seed % 2:  # A fault can then stop a follower between any two entries, as in Figure 8.
            config = config.replace(max_entries_per_message=1)
        mix = FaultMix.only([*CRASHES, "links"] if stage.kind == "links" else CRASHES)
        super().__init__(seed, rules, mix, stage.size, config, requests=_requests(config))
        self._kind = stage.kind
        self._aimed_faults = AimedFaults(self.cluster, self.random, mix, self.requests)
        if config.reads is not ReadMode.LOG:
            self._actions += [self._read_after_write] * 6

    def apply_faults(self) -> None:
        if self._kind == "rival candidates":
            self._start_rival_elections()
        elif self._kind == "short terms":
            with suppress(ControlError):  # A former leader may not have stepped down.
                self._replace_leaders_quickly()
        elif self._kind == "late replies":
            with suppress(ConditionNotReached, ControlError):  # A changed rule may elect nobody.
                self._deliver_replies_late()
        elif self._kind == "uneven logs":
            with suppress(ConditionNotReached):
                self._crash_servers_in_turn()
        else:
            self.run()

    def leave_bare_majority(self) -> None:
        """Crash random servers, until no more than a majority is running."""
        names = [name for name, server in self.cluster.view.servers.items() if server.alive]
        spare_count = len(names) - majority(len(self.cluster.server_ids))
        for name in self.random.sample(names, max(spare_count, 0)):
            self.cluster.crash(name)

    def read_back(self) -> None:
        """Repair all faults, and read each key that a client is known to have written."""
        cluster = self.cluster
        answers = cluster.trace.select(frozenset({Completed}), 0, len(cluster.trace))
        commands = [event.command for event in answers if isinstance(event, Completed) and event.ok]
        keys = [command.key for command in commands if isinstance(command, Set | Append)]
        reconnect_all(cluster)
        with suppress(ConditionNotReached):
            for key in dict.fromkeys(keys):
                self._read_from_leader(key)

    def failure(self, harm: str) -> Failure | None:
        """The first violation of this property. Only for PROGRESS, the cluster runs on."""
        return run_and_check(self.cluster, lambda _stop: None, harm, harm == PROGRESS).failure

    def _read_from_leader(self, key: str) -> None:
        run_until_view(self.cluster, lambda view: view.leader, self.election_wait_ms, LEADERSHIP)
        self.cluster.submit(Get(key), client=READER, through=self.cluster.leader)
        self.cluster.run_for(6 * self.round_ms)

    def _read_after_write(self) -> None:
        """Write through the latest leader, and then read that key from any leader."""
        if not self.cluster.view.leaders:
            return
        key = self.random.choice(KEYS)
        self.cluster.submit(Set(key, "1"), client=READER, through=self.latest_leader())
        self.cluster.run_for(self.random.choice([4, 6]) * self.round_ms)
        self.cluster.submit(Get(key), client=READER, through=self.any_leader())

    def _start_rival_elections(self) -> None:
        """Time out a few servers in quick succession, while their votes are late or repeated."""
        random = self.random
        rivals = random.sample(self.cluster.server_ids, random.choice([2, 2, 3]))
        if random.random() < 0.5:
            self._partition_randomly()
        for name in rivals:
            if random.random() < 0.6:
                self._aimed_faults.make_links_unreliable(name)
        for _ in range(random.choice([1, 2, 3])):
            for name in random.sample(rivals, len(rivals)):
                with suppress(ControlError):  # It may have won already.
                    self.cluster.time_out(name)
                self.cluster.run_for(random.choice([0, 0, 0.5, 1.5]) * self.round_ms)
        self.cluster.run_for(self.cluster.config.election_timeout_ms[0])

    def _replace_leaders_quickly(self) -> None:
        """Replace each leader within a few round trips, before its followers have caught up."""
        random = self.random
        leader = self.random_server()
        for _ in range(4):
            leader = random.choice(self.others(leader))
            self._elect(leader)
            for _ in range(random.choice([0, 2, 2])):
                self.write(leader, random.choice(KEYS))
            self.cluster.run_for(random.choice([1.5, 4.3, 4.3]) * self.round_ms)
            self.cluster.partition({leader})

    def _deliver_replies_late(self) -> None:
        """Hold the replies to a leader until it has been replaced, and leads a later term."""
        cluster = self.cluster
        leader = cluster.run_until_elected(limit_ms=self.election_wait_ms)
        follower = self._write_in_minority(leader)
        for message in cluster.view.messages.values():
            if message.target == leader:
                cluster.hold_message(message.id)
        cluster.run_for(self.round_ms)
        successor = self.random.choice([name for name in self.others(leader) if name != follower])
        self._elect(successor)
        cluster.heal()
        self.write(successor, self.random.choice(KEYS))
        cluster.run_for(2 * cluster.config.heartbeat_ms)
        self._elect(leader)
        minority = {leader, self._write_in_minority(leader)}
        cluster.run_for(2 * self.round_ms)
        cluster.partition({leader, follower})
        for message_id in sorted(cluster.view.held_ms):
            cluster.release_message(message_id)
        cluster.run_for(2 * self.round_ms)
        cluster.partition(minority)
        self._elect(
            self.random.choice([name for name in cluster.server_ids if name not in minority])
        )

    def _crash_servers_in_turn(self) -> None:
        """Crash each server between writes, and restart the majority with the shortest logs."""
        cluster = self.cluster
        leader = cluster.run_until_elected(limit_ms=self.election_wait_ms)
        followers = self.others(leader)
        self.random.shuffle(followers)
        survivors = followers[: majority(len(cluster.server_ids))]
        for name in *followers, leader:
            write_counts = [0, 1] if name in survivors else [1, 3]
            for _ in range(self.random.choice(write_counts)):
                self.write(leader, self.random.choice(KEYS))
                cluster.run_for(4 * self.round_ms)
            cluster.crash(name)
        cluster.restart(*survivors)
        cluster.run_until_elected(limit_ms=self.election_wait_ms)

    def _write_in_minority(self, leader: ServerId) -> ServerId:
        """Cut off the leader with one follower, and send it writes. Return that follower."""
        follower = self.random.choice(self.others(leader))
        self.cluster.run_for(2 * self.round_ms)
        self.cluster.partition({leader, follower})
        for _ in range(self.random.choice([1, 2, 3])):
            self.write(leader, self.random.choice(KEYS))
        self.cluster.run_for(self.random.choice([2.5, 4.5]) * self.round_ms)
        return follower

    def _elect(self, name: ServerId) -> None:
        self.cluster.time_out(name)
        self.cluster.run_for(2 * self.round_ms)


def _requests(config: Config) -> list[Command]:
    """The commands that clients draw from."""
    if config.client_sessions:  # A command that is applied twice must show in the value.
        return [Append(key, "1") for key in KEYS]
    # Each key gets only one value, so a repeated write is harmless, and no write hides another.
    if config.reads is ReadMode.LOG:
        return [Set(key, "1") for key in KEYS]
    return [*(Set(key, "1") for key in KEYS[:4]), *(Get(key) for key in KEYS[:4])]
