"""The runs of a hunt. Most are short, focus on a part of Raft, and have faults at chosen moments.

Each is determined by its seed alone, so that a hunt gives the same result on any number of cores.
docs/decisions/checking.md says what each technique gains, and which ones gained nothing.

A hunt is a search for bugs with random runs. A run's "mix" has a weight for each kind of fault, and
0 turns a kind off. A Focus (focus.py) lists the faults and settings that test one part of Raft.
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from random import Random

from msgspec.structs import replace

from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.engine.waits import run_until_won
from raftcore.errors import ConditionNotReached
from raftcore.fuzz.application import has_application
from raftcore.fuzz.liveness.liveness_after_heal import reconnect_all
from raftcore.fuzz.runs.aimed_faults import AimedFaults
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.focus import ENDINGS, LEADER_PROTECTIONS, draw_focused
from raftcore.fuzz.runs.quick_restarts import QuickRestarts
from raftcore.fuzz.runs.random_run import RandomRun, never_stop
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.config import Config

ROUNDS = (4, 8, 16, 32)
"""The possible numbers of random actions. Most bugs need few, and a short run shrinks fast."""

ROUNDS_BEFORE_ENDING = (1, 2, 4, 16)
"""The possible numbers of random actions in a run whose mix has one of ENDINGS."""

FIRST_UNGUIDED = 24
"""The seed of a hunt's first unguided run. Most mistakes show before it."""

UNGUIDED_EVERY = 5
"""From then on, one run in this many is unguided."""


def run_type_of(seed: int) -> type[RandomRun]:
    """The kind of run that a hunt makes with this seed."""
    is_unguided = seed >= FIRST_UNGUIDED and (seed - FIRST_UNGUIDED) % UNGUIDED_EVERY == 0
    return UnguidedRun if is_unguided else RestartingRun


class UnguidedRun(RandomRun):
    """A plain random run, in which each combination of LEADER_PROTECTIONS is equally likely.

    It reaches the sizes, settings and faults that the focus of a replaced rule leaves out.
    """

    @staticmethod
    def _draw(
        seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        size, config, mix = RandomRun._draw(seed, random, rules, excluded)  # noqa: SLF001
        protections = {name: random.random() < 0.5 for name in LEADER_PROTECTIONS}
        return size, replace(config, **protections), mix


class GuidedRun(RandomRun):
    """A random run that draws its size, Config and faults from a Focus."""

    @staticmethod
    def _draw(
        _seed: int, random: Random, rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        return draw_focused(random, {name.rule for name in rules.names()}, excluded)

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Run with random and aimed faults, and end as a RandomRun does."""
        random = self.random
        mix = self._mix
        aimed_faults = AimedFaults(self.cluster, random, mix, self.requests)
        self._add_aimed_actions(aimed_faults)
        stays_unreliable = mix.links and random.random() < 0.5
        if random.random() < 0.7:
            self._await_leader()
        has_ending = any(getattr(mix, kind) for kind in ENDINGS)
        for _ in range(random.choice(ROUNDS_BEFORE_ENDING if has_ending else ROUNDS)):
            links = self.cluster.view.links.values()
            if stays_unreliable and not any(link.duplication or link.reordering for link in links):
                aimed_faults.make_links_unreliable(self._target_server())
            self.run_faults(rounds=1)
            # faults add up, and little happens without a leader
            if not self.cluster.view.leaders and random.random() < 0.25:
                reconnect_all(self.cluster)
                self._await_leader()
            if stop():
                return
        self._apply_last_faults()

    def _add_aimed_actions(self, aimed_faults: AimedFaults) -> None:
        """Add the aimed faults to the possible actions, each repeated according to its weight."""
        mix = self._mix
        overtake = self._on_random_server(aimed_faults.let_messages_be_overtaken)
        self._actions += [overtake] * (2 * mix.links)
        if mix.partitions:
            self._actions += [aimed_faults.let_server_fall_behind] * (
                mix.partitions + 3 * mix.snapshots
            )
            # Changes of leader are this many times as likely as all other actions together.
            ratio = self.random.choice([0, 0.1, 0.5, 2])
            self._actions += [aimed_faults.replace_leader] * int(ratio * len(self._actions))

    def _await_leader(self) -> None:
        with suppress(ConditionNotReached):
            run_until_won(simulation_of(self.cluster), self.election_wait_ms)
            self.cluster.run_for(self.random.choice([0, 4]) * self.round_ms)


class RestartingRun(GuidedRun):
    """A guided run that goes on with quick restarts once it has passed its checks."""

    @property
    def has_quick_restarts(self) -> bool:
        """Whether the run tests Raft itself, with the faults that `restart_quickly` needs."""
        has_faults = self._mix.crashes > 0 and self._mix.partitions > 0
        has_rivals = len(self.cluster.server_ids) >= 3
        return has_faults and has_rivals and not has_application(self.cluster.scenario)

    def restart_quickly(self) -> None:
        """Restart servers right after they answer. The cluster must have converged."""
        QuickRestarts(self.cluster, self.random, self.requests).apply(self._mix)
