"""The runs of a hunt that test an application: with client programs, or lasting for minutes."""

from collections.abc import Callable, Collection
from random import Random

from msgspec.structs import replace

from raftcore.custom_rules.rulebook import Rulebook
from raftcore.fuzz.fault_mix import FaultMix
from raftcore.fuzz.guided_run import GuidedRun, run_type_of
from raftcore.fuzz.liveness_after_heal import heal_all
from raftcore.fuzz.workload import RandomRun, never_stop
from raftcore.vocabulary.actions import FIRST_WORKLOAD_CLIENT, StartWorkload
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.config import Config

STALLS_MS = (3_000, 12_000, 33_000, 66_000, 130_000, 310_000)
"""How long clients stall. Each is longer than a common lease."""

HOUR_MS = 3_600_000.0

AFTER_FAULTS_MS = 2_000
"""How long client programs go on after the faults, so that they notice what went wrong."""


def application_run_type(seed: int, has_programs: bool, faults: FaultMix | None) -> type[RandomRun]:
    """The kind of run for this seed. With programs, a long run needs partitions."""
    if not has_programs:
        return LongRun if seed % 4 == 3 else run_type_of(seed)
    may_stall = faults is None or faults.partitions
    return LongRun if may_stall and seed % 2 == 0 else ProgramRun


def client_names(workload: StartWorkload) -> list[ClientId]:
    return [f"C{FIRST_WORKLOAD_CLIENT + number}" for number in range(workload.clients)]


class ProgramRun(GuidedRun):
    """Client programs run during random faults, and for a while after them."""

    @staticmethod
    def _draw(
        seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        size, drawn, mix = GuidedRun._draw(seed, random, rules, excluded)  # noqa: SLF001  its base
        # A correct program relies on the other defaults: reads are linearizable, a retry takes
        # effect once, and a command takes time.
        config = Config(
            pre_vote=drawn.pre_vote,
            check_quorum=drawn.check_quorum,
            leader_guard=drawn.leader_guard,
            snapshot_every=drawn.snapshot_every,
        )
        return size, config, mix

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Start the programs, apply random faults, and heal the cluster."""
        self._start_programs()
        super().run(stop)
        if not stop():
            heal_all(self.cluster)
            self.cluster.run_for(AFTER_FAULTS_MS)


class LongRun(RandomRun):
    """Clients stall for up to minutes, so that an application's leases expire.

    Such a run is cheap, because heartbeats are rare and all clients stall together.
    """

    @staticmethod
    def _draw(
        _seed: int, random: Random, _rules: Rulebook, _excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        # a multiple of client_retry_ms, so that shrinking can cut a stall without shifting retries
        config = Config(heartbeat_ms=900, election_timeout_ms=(2_000, 4_000))
        # in the other runs, a stalled client gives up, and does not learn its command's outcome
        if random.random() < 0.7:
            config = replace(config, client_limit_ms=HOUR_MS, session_timeout_ms=HOUR_MS)
        return random.choice([1, 3]), config, FaultMix()

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Let the clients work and stall in turn."""
        self.cluster.run_to(max(self.cluster.now_ms, self.election_wait_ms))
        self._start_programs()
        for _ in range(self.random.randint(1, 3)):
            self._work()
            if stop():
                return
            self._stall()
        self._work()
        self.cluster.run_for(AFTER_FAULTS_MS)

    def _work(self) -> None:
        for _ in range(self.random.choice([2, 4, 12])):
            if not self._programs:
                self._submit_command()
            self.cluster.run_for(self.random.uniform(0, 200))

    def _stall(self) -> None:
        """Let time pass without commands.

        Programs are cut off from the servers. One returns later than the others, which may have
        taken over its lease by then.
        """
        stall_ms = self.random.choice(STALLS_MS)
        if not self._programs:
            self.cluster.run_for(stall_ms)
            return
        clients = client_names(self._programs)
        self.cluster.partition(clients)
        self.cluster.run_for(stall_ms)
        self.cluster.partition([self.random.choice(clients)])
        self._work()
        self.cluster.heal()
