"""The runs of a hunt that test an application: with client programs, or lasting for minutes.

An application is a user's own commands, invariants and client programs. In a "stall", time passes
and the servers receive no commands. Each class's `_draw` chooses the number of servers, the Config
and the mix of faults for a seed.
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from random import Random

from msgspec.structs import replace

from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.errors import ConditionNotReached
from raftcore.fuzz.liveness.liveness_after_heal import heal_all
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.guided_run import GuidedRun, run_type_of
from raftcore.fuzz.runs.lost_answers import LostAnswers
from raftcore.fuzz.runs.random_run import RandomRun, never_stop
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import client_names
from raftcore.vocabulary.config import Config

STALLS_MS = (3_000, 12_000, 33_000, 66_000, 130_000, 310_000)
"""The possible lengths of a stall. Each is a little longer than a common length of a lease."""

HOUR_MS = 3_600_000.0

AFTER_FAULTS_MS = 2_000
"""How long client programs go on after the faults, so that they notice what went wrong."""

IDLE_MS = 3_000
"""A run stops losing answers when the servers have sent none for this long."""

MAX_ANSWERS = 60
"""The maximum number of answers for which a run decides whether they are lost."""

LONGEST_CLIENT_LIMIT_MS = 60_000
"""With a longer `Config.client_limit_ms`, it takes too long to wait until a client gives up."""


def application_run_type(seed: int, has_programs: bool, faults: FaultMix | None) -> type[RandomRun]:
    """The kind of run for this seed. Client programs get only the kinds that `faults` allows."""
    if not has_programs:
        return LongRun if seed % 4 == 3 else run_type_of(seed)  # every fourth run is long
    run_types: list[type[RandomRun]] = []
    if faults is None or faults.partitions:
        run_types.append(LongRun)
    run_types.append(ProgramRun)
    if faults is None or faults.links:
        run_types.append(LostAnswerRun)
    return run_types[seed % len(run_types)]


class ProgramRun(GuidedRun):
    """Client programs run during random faults, and for a while after them."""

    @staticmethod
    def _draw(
        seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        size, guided_config, mix = GuidedRun._draw(seed, random, rules, excluded)  # noqa: SLF001
        # A correct program relies on the other defaults: reads are linearizable, a retry takes
        # effect once, and a command takes time.
        config = Config(
            pre_vote=guided_config.pre_vote,
            check_quorum=guided_config.check_quorum,
            leader_guard=guided_config.leader_guard,
            snapshot_every=guided_config.snapshot_every,
        )
        return size, config, mix

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Start the programs, apply random faults, and heal the cluster."""
        self._start_programs()
        super().run(stop)
        if not stop():
            heal_all(self.cluster)
            self.cluster.run_for(AFTER_FAULTS_MS)


class LostAnswerRun(RandomRun):
    """Some commands of client programs take effect, but their clients time out."""

    @staticmethod
    def _draw(
        _seed: int, random: Random, _rules: Rulebook, _excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        # clients give up early, so that the others send few commands in the meantime
        return random.choice([1, 3]), Config(client_limit_ms=1_000), FaultMix()

    def prepare(self) -> None:
        """Wait for a leader, since a client may give up before the first election ends."""
        with suppress(ConditionNotReached):
            run_until_won(simulation_of(self.cluster), 10 * self.election_wait_ms)
        self.cluster.run_for(4 * self.round_ms)

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Start the programs, lose some of their answers, and let them go on."""
        cluster = self.cluster
        self._start_programs()
        if cluster.config.client_limit_ms <= LONGEST_CLIENT_LIMIT_MS:
            self._lose_answers(stop)
        if not stop():
            cluster.run_for(AFTER_FAULTS_MS)

    def _lose_answers(self, stop: Callable[[], object]) -> None:
        random = self.random
        answers = LostAnswers(self.cluster, random, chance=random.choice([0.3, 0.6, 0.9]))
        clients = client_names(self._programs) if self._programs else []
        # some mistakes show only while another client is behind, as at a barrier
        if len(clients) > 1 and random.random() < 0.8:
            answers.hold_back(random.choice(clients))
        for _ in range(MAX_ANSWERS):
            was_answered = answers.lose_or_deliver_next(IDLE_MS)
            if stop():
                return
            if not was_answered:
                break
        answers.finish()


class LongRun(RandomRun):
    """Clients stall for up to minutes, so that an application's leases expire.

    Such a run is cheap, because heartbeats are rare and all clients stall together.
    """

    @staticmethod
    def _draw(
        _seed: int, random: Random, _rules: Rulebook, _excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        # The heartbeat interval is a multiple of client_retry_ms, so that shrinking can shorten a
        # stall without shifting the retries.
        config = Config(heartbeat_ms=900, election_timeout_ms=(2_000, 4_000))
        # Usually clients outlast a stall. Otherwise they give up, and don't learn the outcome.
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

        The clients that run programs are cut off from the servers. One client is reconnected later
        than the others, so that another may take over its lease in the meantime.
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
