"""Random runs: each seed determines a cluster, its Config, client commands and faults.

A run's "mix" has a weight for each kind of fault, and 0 turns a kind off. The "nemesis" is a source
of longer sequences of faults, which aim at getting two leaders.
"""

from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any

from msgspec.structs import replace

from raftcore._support.portable_math import power
from raftcore.cluster.api.cluster import AnyRules, Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.cluster.engine.cluster_checks import CheckLevel
from raftcore.errors import ConditionNotReached, ControlError
from raftcore.explain.eligible_leaders import guarantees_leader
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.fuzz.runs.fault_injector import REQUESTERS, WRITERS, FaultInjector
from raftcore.fuzz.runs.fault_mix import RECOVERIES, FaultMix
from raftcore.fuzz.runs.initial_logs import random_logs
from raftcore.fuzz.runs.partial_partition import keep_one_quorum_connected
from raftcore.fuzz.runs.recovery_faults import RecoveryFaults
from raftcore.fuzz.runs.split_brain_nemesis import SplitBrainNemesis
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import EXTENSION_NAMES, SWITCHES, StartWorkload
from raftcore.vocabulary.basic_types import Role, ServerId, Term
from raftcore.vocabulary.commands import VERBS, Command, Get, ReadMode
from raftcore.vocabulary.config import Config, differ_in
from raftcore.vocabulary.regions import placed_servers
from raftcore.vocabulary.timing import broadcast_ms

STEPS_PER_RUN = 60
"""Random actions in one run."""

SWITCHING_SHARE = 1 / 8
"""The share of runs that switch extensions, among those whose Config and faults are drawn."""

RandomAction = Callable[[], object]

USE_EXTENSIONS = ("membership", "transfers", "snapshots", "reads", "split_brains", *RECOVERIES)
"""Kinds of faults for which servers need more than Figure 2.

Split brains change the membership too.
"""

BUILT_IN_ONLY = ("membership", "transfers", "split_brains", "timing", "switches", *RECOVERIES)
"""Kinds of faults that a cluster with another Raft refuses, or need not tolerate."""


def never_stop() -> bool:
    return False


class RandomRun(FaultInjector):
    """One random run, determined by the seed and the arguments.

    If `faults`, `size` or `config` is None, it is drawn from the seed. If the Config has no
    extensions, the drawn faults leave out the kinds in USE_EXTENSIONS. A drawn size is raised to
    `min_size`. Without `rules`, the servers run correct Raft.

    `requests` are a user's own commands, and `programs` is the action that starts a user's client
    programs. With either, nothing else writes to the store, and all logs start empty. The programs
    are started by the subclasses in application_runs.py.
    """

    verbs: Collection[str] = VERBS
    """The verbs of the random commands."""

    def __init__(
        self,
        seed: int,
        rules: AnyRules = None,
        faults: FaultMix | None = None,
        size: int | None = None,
        config: Config | None = None,
        checks: CheckLevel = "full",
        min_size: int = 1,
        requests: Sequence[Command] = (),
        programs: StartWorkload | None = None,
    ) -> None:
        random = Random(f"random run {seed}")
        rulebook = Rulebook.of(rules)
        excluded_faults = set[str]()
        if isinstance(config, Config) and not config.has_extensions:
            excluded_faults.update(USE_EXTENSIONS)
        if rulebook.nodes:
            excluded_faults.update(BUILT_IN_ONLY)
        drawn_size, drawn_config, drawn_mix = self._draw(seed, random, rulebook, excluded_faults)
        if isinstance(config, Config) and config.regions:
            drawn_size = len(placed_servers(config))
        # Another Raft (a node) or a custom command may be meant for one server, such as "S5", which
        # then has to exist. The key None stands for all servers.
        named_numbers = [int(name[1:]) for name in (*rulebook.nodes, *rulebook.commands) if name]
        drawn_size = max([drawn_size, min_size, *named_numbers])
        may_switch = config is None and "switches" not in excluded_faults
        if may_switch and Random(f"random run {seed} switches").random() < SWITCHING_SHARE:
            drawn_mix = replace(drawn_mix, switches=3)
        mix = faults or drawn_mix
        size = drawn_size if size is None else size
        # Some faults need new entries, but only the programs may change the store. A read through
        # the log adds an entry and changes nothing.
        commands = [Get("x", ReadMode.LOG)] if programs else requests
        has_logs = mix.initial_logs and rulebook.takes_initial_state and not commands
        logs: dict[ServerId, str] = {}
        term = 0
        if has_logs:
            logs, term = random_logs(Random(f"random run {seed} logs"), size)
        super().__init__(
            Cluster(size, seed, config or drawn_config, rules, checks=checks, logs=logs, term=term),
            random,
            commands,
        )
        self._programs = programs
        self._actions = self._weighted_actions(mix)
        if requests:  # the requests are under test, so send them often
            self._actions += [self._submit_command] * len(self._actions)
        self._mix = mix

    @staticmethod
    def _draw(
        seed: int, random: Random, _rules: Rulebook, excluded: Collection[str], /
    ) -> tuple[int, Config, FaultMix]:
        """The size, the Config, and a mix without the excluded kinds."""
        size = random.choice([1, 2, 3, 3, 4, 5, 5, 5, 7])
        config = random_config(random)
        mix = FaultMix.sampled(random, Random(f"random run {seed} rare kinds"))
        return size, config, replace(mix, **dict.fromkeys(excluded, 0))

    def prepare(self) -> None:
        """Do what this kind of run needs before the setup commands. Most need nothing."""

    def run_faults(
        self, stop: Callable[[], object] = never_stop, rounds: int = STEPS_PER_RUN
    ) -> None:
        """Apply `rounds` random actions with random pauses, or fewer if `stop()` becomes true."""
        for _ in range(rounds):
            self.cluster.run_for(
                self.random.choice([0, 0, 1, 5, 20, 60, 200, 400]) * self.random.random()
            )
            action = self.random.choice(self._actions)
            # an action that is impossible now is refused and changes nothing
            with suppress(ControlError):
                action()
            if stop():
                return

    def run(self, stop: Callable[[], object] = never_stop) -> None:
        """Apply random actions, and then the last faults, unless `stop()` becomes true."""
        self.run_faults(stop)
        if not stop():
            self._apply_last_faults()

    def _start_programs(self) -> None:
        if self._programs:
            self.cluster.act(replace(self._programs, at_ms=self.cluster.now_ms))

    def _apply_last_faults(self) -> None:
        """Apply the faults whose effect a later election would hide.

        If the mix has RECOVERIES, most runs end with one of those. Otherwise, if it has partial
        partitions and a leader is guaranteed, only one quorum is sure to stay connected. Some runs
        end in the middle of a membership change or of sending a snapshot.
        """
        mix = self._mix
        scenario = self.cluster.scenario
        if mix.partial_partitions or any(getattr(mix, kind) for kind in RECOVERIES):
            self._restore_extensions()  # These faults were drawn to suit the first Config.
        random = Random(f"random run {scenario.seed} last faults")
        last_faults = RecoveryFaults(self.cluster, random, self.requests)
        if last_faults.end_run(mix):
            return
        is_interrupted = last_faults.random.random() < 0.4
        if mix.partial_partitions and guarantees_leader(self.cluster.config):
            if mix.membership and is_interrupted:
                last_faults.stall_joint_configuration()
            keep_one_quorum_connected(self.cluster, self.random)
        elif mix.snapshots and mix.crashes and is_interrupted:
            last_faults.restart_during_snapshot()

    def _restore_extensions(self) -> None:
        initial = self.cluster.scenario.config
        if differ_in(SWITCHES, initial, self.cluster.config):
            with suppress(ControlError):  # The guard must stay on for lease reads.
                self.cluster.set_config(**{name: getattr(initial, name) for name in SWITCHES})

    # ---- actions

    def _weighted_actions(self, faults: FaultMix) -> list[RandomAction]:
        """All possible actions, each repeated according to its weight."""
        cluster = self.cluster
        nemesis = SplitBrainNemesis(self.cluster, self.random, self.requests)
        on_server = self._on_random_server
        crash = on_server(cluster.crash)
        kill = on_server(partial(cluster.crash, power_loss=False))
        restart = on_server(cluster.restart)
        pause = on_server(cluster.pause)
        resume = on_server(cluster.resume)
        actions_by_kind: dict[str, list[RandomAction]] = {
            "commands": [self._submit_command] * 8,
            "links": [self._degrade_link] * 3,
            "crashes": [crash, kill, restart, restart, restart],
            "pauses": [pause, resume, resume],
            "timeouts": [*[on_server(cluster.time_out)] * 3, nemesis.alternate_leaders],
            "partitions": [self._partition_randomly, on_server(cluster.isolate), cluster.heal],
            "membership": [
                self._add_server,
                nemesis.remove_random_server,
                nemesis.change_membership_randomly,
                nemesis.change_membership_in_minority,
            ],
            "transfers": [
                on_server(cluster.transfer_leadership),
                self._transfer_over_slow_link,
                self._transfer_to_unheard_server,
                nemesis.reelect_former_leader,
            ],
            "snapshots": [on_server(cluster.take_snapshot)],
            "clocks": [partial(self._set_clock, nemesis)],
            "disks": [self._degrade_disk, self._repair_disk],
            "timing": [self._change_timing],
            "bit_flips": [on_server(cluster.flip_bit)],
            "leader_faults": [
                self._crash_or_disconnect_leader,
                self._crash_or_disconnect_leader,
                self._hit_new_leader,
            ],
            "reads": [
                *[partial(self._read, nemesis)] * 2,
                nemesis.elect_second_leader,
                nemesis.crash_leader_after_write,
                self._flood_leader_with_reads,
            ],
            "messages": [
                *[self._hold_message, self._release_message] * 2,
                self._drop_message,
                self._duplicate_message,
                self._delay_message,
            ],
            "timers": [self._set_timers] * 3,
            "split_brains": [nemesis.hold_competing_elections, nemesis.overlap_membership_changes],
            "switches": [self._switch_extension] * 2,
        }
        return [
            action
            for kind, actions in actions_by_kind.items()
            for action in actions * getattr(faults, kind)
        ]

    def _target_server(self) -> ServerId:
        """Any server, with a preference for leaders, where most bugs show."""
        leaders = [server.id for server in self.cluster.view.leaders]
        return self.random.choice(
            leaders if leaders and self.random.random() < 0.3 else self.cluster.server_ids
        )

    def _on_random_server(self, action: Callable[[ServerId], object]) -> RandomAction:
        return lambda: action(self._target_server())

    def _hold_message(self) -> None:
        self._act_on_random_message(self.cluster.hold_message, self.cluster.view.messages)

    def _release_message(self) -> None:
        self._act_on_random_message(self.cluster.release_message, self.cluster.view.held_ms)

    def _drop_message(self) -> None:
        self._act_on_random_message(self.cluster.drop_message, self.cluster.view.messages)

    def _duplicate_message(self) -> None:
        self._act_on_random_message(self.cluster.duplicate_message, self.cluster.view.messages)

    def _delay_message(self) -> None:
        delay = partial(self.cluster.delay_message, by_ms=self.random.choice([5, 50, 500]))
        self._act_on_random_message(delay, self.cluster.view.messages)

    def _act_on_random_message(
        self, action: Callable[[int], object], messages: Collection[int]
    ) -> None:
        if messages:
            action(self.random.choice(sorted(messages)))

    def _set_timers(self) -> None:
        """Let the election timers of some servers run out together, or at different times."""
        longest_ms = self.random.random() * self.cluster.config.election_timeout_ms[1] / 2
        expire_together = self.random.random() < 0.5
        servers = [
            server.id
            for server in self.cluster.view.servers.values()
            if server.timer_ms and server.role is not Role.LEADER
        ]
        chosen_servers = self.random.sample(servers, self.random.randint(0, len(servers)))
        if chosen_servers:
            self.cluster.set_timers(
                {
                    name: longest_ms * (1 if expire_together else self.random.random())
                    for name in chosen_servers
                }
            )

    def _draw_command(self) -> Command:
        if self.requests:
            return self.random.choice(self.requests)
        return random_command(self.random, self.verbs)

    def _submit_command(self) -> None:
        through = self.random.choice([None, self._target_server()])
        client = self.random.choice(REQUESTERS)
        self.submit(self._draw_command(), client, through)

    def _add_server(self) -> None:
        if len(self.cluster.server_ids) < SMALL_CLUSTER:  # so that a lab can show a failure
            self.cluster.add_server()

    def _partition_randomly(self) -> None:
        names = list(self.cluster.server_ids)
        self.random.shuffle(names)
        cut = self.random.randrange(len(names) + 1)
        self.cluster.partition(names[:cut], names[cut:])

    def _set_clock(self, nemesis: SplitBrainNemesis) -> None:
        # The ratio of a fast clock to a slow one must stay below 1 + max_clock_drift, or leases
        # would be unsafe. Any exponent below 0.5 ensures that.
        fast_rate = power(1 + self.cluster.config.max_clock_drift, 0.4)
        if self.random.random() < 0.15:
            nemesis.drift_clocks_apart(1 / fast_rate, fast_rate)
        else:
            self.cluster.set_clock_rate(
                self._target_server(), self.random.choice([1 / fast_rate, 1, fast_rate])
            )

    def _change_timing(self) -> None:
        """Change all timeouts in proportion, and the delay or loss of all links."""
        config = self.cluster.scenario.config
        random = self.random
        # Config accepts no interval below 1 ms
        factor = random.choice([0.5 if config.heartbeat_ms >= 2 else 1, 1, 1, 4])
        shortest_ms, longest_ms = config.election_timeout_ms
        self.cluster.set_config(
            election_timeout_ms=(shortest_ms * factor, longest_ms * factor),
            heartbeat_ms=config.heartbeat_ms * factor,
            delay_ms=random.choice([config.delay_ms, (0, 5), (20, 80)]),
            loss=random.choice([0, 0, 0.1]),
        )

    def _switch_extension(self) -> None:
        name = self.random.choice(SWITCHES)
        value: Any
        if name in EXTENSION_NAMES:
            value = not getattr(self.cluster.config, name)
        else:
            value = self.random.choice([0, 3, 10])
        self.cluster.set_config(**{name: value})

    def _flood_leader_with_reads(self) -> None:
        self.flood_with_reads(self.any_leader(), self.random.choice([4, 8, 16]))

    def _degrade_disk(self) -> None:
        sync_ms, sync_fails, capacity_bytes = self.random.choice(
            [(40.0, False, None), (1.0, True, None), (1.0, False, 4_000)]
        )
        self.cluster.set_disk(
            self._target_server(),
            sync_ms=sync_ms,
            sync_fails=sync_fails,
            capacity_bytes=capacity_bytes,
        )

    def _repair_disk(self) -> None:
        self.cluster.set_disk(
            self._target_server(),
            sync_ms=self.cluster.config.sync_ms,
            sync_fails=False,
            capacity_bytes=None,
        )

    def _degrade_link(self) -> None:
        random = self.random
        source = random.choice([*self.cluster.server_ids, "C1"])
        target = self._target_server()
        if source == target:
            return
        shortest_ms = random.choice([0, 1, 10, 100])
        self.cluster.set_link(
            source, target,
            up=random.random() < 0.8,
            delay_ms=(shortest_ms, shortest_ms + random.choice([0, 5, 50, 200])),
            loss=random.choice([0, 0.1, 0.5]),
            duplication=random.choice([0, 0.2, 0.7]),
            reordering=random.choice([0, 0.2, 0.7]),
        )  # fmt: skip

    # ---- faults that hit leaders

    def _read(self, nemesis: SplitBrainNemesis) -> None:
        if len(self.cluster.view.leaders) > 1:
            nemesis.read_from_two_leaders()
        else:
            self.read(
                self.any_leader(),
                self.random.choice("xyz"),
                self.random.choice([ReadMode.READ_INDEX, ReadMode.LEASE]),
            )

    def _crash_or_disconnect_leader(self) -> None:
        """Crash or disconnect a leader, often right after it has received a command."""
        leader = self.any_leader()
        random = self.random
        if random.random() < 0.5:
            client = random.choice(WRITERS)
            self.submit(self._draw_command(), client, leader)
            self.cluster.run_for(self._short_time_ms())
        faults: list[Callable[[ServerId], None]] = [
            self.cluster.crash,
            self.cluster.isolate,
            self.block_outgoing,
            self.block_incoming,
            self.delay_incoming,
        ]
        fault = random.choice(faults)
        fault(leader)

    def _hit_new_leader(self) -> None:
        """Wait for a new leader, and let a fault hit it right after its election."""
        cluster = self.cluster
        leaderships = _leader_terms(self.cluster.view)
        with suppress(ConditionNotReached):
            run_until_view(
                cluster,
                lambda view: not _leader_terms(view) <= leaderships,
                self.election_wait_ms,
                LEADERSHIP,
            )
            cluster.run_for(self._short_time_ms())
            fault = self.random.choice([self._partition_randomly, self._crash_or_disconnect_leader])
            fault()

    def _transfer_over_slow_link(self) -> None:
        """Transfer leadership over a slow link and stop the leader, so that TimeoutNow is late."""
        leader = self.any_leader()
        target = self.random_server()
        if leader != target:
            self.delay_link(leader, target)
            self.cluster.transfer_leadership(target)
            self.cluster.run_for(self._short_time_ms())
            faults: list[Callable[[ServerId], None]] = [self.cluster.crash, self.cluster.isolate]
            fault = self.random.choice(faults)
            fault(leader)

    def _transfer_to_unheard_server(self) -> None:
        """Transfer leadership to a server whose messages are all dropped."""
        target = self.random_server()
        self.cluster.transfer_leadership(target)
        self.block_outgoing(target)

    def _short_time_ms(self) -> float:
        """A random time of up to four message and sync delays."""
        return self.random.choice([0, 1, 4]) * self.round_ms * self.random.random()


def _leader_terms(view: ClusterView) -> set[tuple[ServerId, Term]]:
    return {(leader.id, leader.current_term) for leader in view.leaders}


def random_config(random: Random) -> Config:
    """A random Config with which Raft guarantees that a leader is elected."""
    delay_ms = random.choice([(10, 20), (0, 0), (0, 5), (1, 30)])
    sync_ms = random.choice([0, 0.5, 1, 10, 30])
    # Raft guarantees a leader only if a broadcast with its replies takes less time than an election
    # timeout (§5.6), and less than the spread of the timeouts: otherwise votes are split again and
    # again (§9.3).
    broadcast_time_ms = broadcast_ms(Config(delay_ms=delay_ms, sync_ms=sync_ms))
    min_timeout_ms = broadcast_time_ms + random.choice([60, 100, 150])
    return Config(
        election_timeout_ms=(
            min_timeout_ms,
            min_timeout_ms + broadcast_time_ms + random.choice([30, 150]),
        ),
        heartbeat_ms=random.choice([20, 50]),
        delay_ms=delay_ms,
        sync_ms=sync_ms,
        max_entries_per_message=random.choice([1, 2, 64]),
        max_messages_in_flight=random.choice([1, 2, 8]),
        max_bytes_per_message=random.choice([1, 3, 1_000]),
        pre_vote=(pre_vote := random.random() < 0.5),
        check_quorum=random.random() < 0.7,
        # With neither pre-vote nor the leader guard, a removed server would disrupt the cluster
        # forever (thesis 4.2.3).
        leader_guard=not pre_vote or random.random() < 0.7,
        snapshot_every=random.choice([0, 3, 10, 50]),
        snapshot_chunk_bytes=random.choice([7, 50, 10_000]),
        reads=random.choice(list(ReadMode)),
        session_timeout_ms=random.choice([500.0, 60_000.0]),
        # the retries of five clients must not overload the leader
        client_retry_ms=300 + 10 * broadcast_time_ms,
    )


def random_command(random: Random, verbs: Collection[str]) -> Command:
    """A random command on one of three keys, so that clients compete."""
    key = random.choice("xyz")
    value = random.choice("abc")
    expected = random.choice("abc")
    mode = random.choice([None, *ReadMode])
    command_type = VERBS[random.choice(list(verbs))]
    arguments: dict[str, Any] = {"key": key, "expected": expected, "mode": mode}
    # Any other field of a command is the value that it writes.
    return command_type(*(arguments.get(field, value) for field in command_type.__struct_fields__))
