"""Random mixes of settings and faults, and their runs. A mix depends only on its seed.

A feature is anything that a mix may have: a size, a read mode, a setting or an action. The features
come from the product's declarations, so a new one fails here until it has an example.
"""

from contextlib import suppress
from random import Random

from raftcore import Cluster, Config, RuleError, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.errors import (
    CommandFailedError,
    ConditionNotReached,
    ConfigError,
    ControlError,
)
from raftcore.vocabulary.actions import ACTION_TYPES, FAULT_KINDS, method_name
from raftcore.vocabulary.commands import ReadMode
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.link_state import Link


def add(store, key, amount):
    store[key] = store.get(key, 0) + amount


class DeliberateError(Exception):
    pass


def broken_rule(me, request):
    raise DeliberateError


SIZES = {f"size={size}": size for size in range(1, 8)}
READ_MODES = {f"reads={mode.value}": mode for mode in ReadMode}
SETTINGS = [
    *(name for name in Config.__struct_fields__ if name not in ("reads", "round_trips_ms")),
    "commands",
    "rules",
    "checks",
]
"""Every mix has a read mode, and `round_trips_ms` comes with `regions`."""

_REPAIRS = {"heal", "restart", "resume", "stop_nemesis"}
ACTIONS = [
    *sorted(set(map(method_name, ACTION_TYPES)) - _REPAIRS - {"set_disk", "set_link"}),
    *(f"set_disk {field}" for field in DiskState.__struct_fields__),
    *(f"set_link {field}" for field in Link.__struct_fields__),
    "add_server",
    "remove_server",
]
"""Methods of Cluster. Each fault of a disk or a link counts separately."""

_SETTING_VALUES = {
    "election_timeout_ms": [(100, 200), (150, 170)],
    "heartbeat_ms": [40, 90],
    "delay_ms": [(0, 0), (1, 40)],
    "delay_quantiles": [(0, 0.1, 1)],
    "reply_delays_ms": [(1, 3)],
    "late_replies_ms": [(0, 0, 50)],
    "loss": [0.02, 0.1],
    "bandwidth_mbps": [0.2, 1, 10],
    "overload_protection": [False],
    "sync_ms": [0, 10],
    "max_entries_per_message": [1, 3],
    "max_bytes_per_message": [1, 100],
    "max_messages_in_flight": [1, 2],
    "pre_vote": [True],
    "check_quorum": [True],
    "leader_guard": [True],
    "snapshot_every": [2, 5, 10],
    "snapshot_chunk_bytes": [100, 200],
    "max_clock_drift": [0, 0.5],
    "client_sessions": [False],
    "session_timeout_ms": [200, 1_000],
    "client_retry_ms": [100],
    "client_limit_ms": [400, 1_500],
    "no_op": [False],
    "fast_backtracking": [False],
    "commands": [[add]],
    "rules": [bug.rules for bug in PLANTED_BUGS.values()],
    "checks": ["full"],
}
_DISK_FAULTS = {
    "sync_ms": 120,
    "sync_fails": True,
    "capacity_bytes": 300,
    "loses_writes": True,
    "reads_fail": True,
}
_LINK_FAULTS = {
    "up": False,
    "delay_ms": (50, 200),
    "loss": 0.5,
    "duplication": 0.5,
    "reordering": 0.5,
}
_DATA_LOSSES = ("wipe", "set_disk loses_writes")
_RULE_TABLES = [bug.rules for bug in PLANTED_BUGS.values() if isinstance(bug.rules, Rules)]


class Mix:
    """A size, a read mode, and about half of all settings and actions."""

    def __init__(self, seed: int, servers: int | None = None) -> None:
        random = Random(seed)
        self.seed = seed
        self.size = random.choice(list(SIZES))
        self.servers = servers or SIZES[self.size]
        self.reads = random.choice(list(READ_MODES))
        self.settings = random.sample(SETTINGS, len(SETTINGS) // 2)
        self.actions = random.sample(ACTIONS, len(ACTIONS) // 2)
        self.ends_with_broken_rule = random.random() < 0.15
        self.features = {self.size, self.reads, *self.settings, *self.actions}


class MixedRun:
    """The run of a mix.

    Attributes:
        features: Those of the mix, without the actions that were refused or not reached.
        rule_error: The error that ended the run early, if any.
    """

    def __init__(self, mix: Mix) -> None:
        self._random = Random(f"run {mix.seed}")
        self.cluster = self._new_cluster(mix)
        self.features = mix.features - set(mix.actions)
        self.rule_error: RuleError | None = None
        try:
            self._play(mix)
        except RuleError as error:
            self.rule_error = error

    def _new_cluster(self, mix: Mix) -> Cluster:
        size = mix.servers
        settings = {"reads": READ_MODES[mix.reads]}
        for name in mix.settings:
            if name == "regions":
                servers = [f"S{number + 1}" for number in range(size)]
                settings["regions"] = {"us": servers[::2], "eu": [*servers[1::2], "C2"]}
                settings["round_trips_ms"] = {("us", "eu"): 40}
            else:
                settings[name] = self._random.choice(_SETTING_VALUES[name])
        return Cluster(size, mix.seed, **settings)

    def _play(self, mix: Mix) -> None:
        cluster = self.cluster
        cluster.start_workload(clients=2, rate=12, keys=3)
        cluster.run_for(350)
        self._write()
        for action in mix.actions:
            if action in _DATA_LOSSES and self._random.random() < 0.8:
                self._lose_data(action)
            else:
                self._try_on_any_server(action)
                cluster.run_for(self._random.choice([0, 10, 30, 150]))
            if self._random.random() < 0.2:
                self._repair()
        self._wait()
        if mix.ends_with_broken_rule:
            cluster.swap_rules(Rules(answer_append_entries=broken_rule))
            self._repair()
        cluster.run_for(1)  # as_code can't stop between two events of one instant

    def _lose_data(self, action: str) -> None:
        """One follower misses some writes, and the others lose them. Then they elect a leader.

        Faults on random servers hardly ever lose a committed entry.
        """
        cluster = self.cluster
        self._repair()
        with suppress(ConditionNotReached):
            cluster.run_until_elected(limit_ms=500)
        followers = [name for name in cluster.server_ids if name != cluster.leader]
        victims = followers or cluster.server_ids
        if len(followers) > 1:
            lagging, *victims = followers
            self._stop(lagging)
        if action == "wipe":
            self._write()
        for server in victims:
            self._try(action, server)
        if action != "wipe":  # a disk lies only about later writes
            self._write()
        group = followers or victims
        cluster.partition(group)
        for server in group:
            self._stop(server)
            cluster.restart(server)
        cluster.run_for(self._random.choice([300, 500]))
        self._repair()
        cluster.run_for(100)

    def _write(self) -> None:
        command = "ADD n 1" if "commands" in self.features else "APPEND n a"
        for client in ("C1", "C2", "C3"):
            self.cluster.submit(command, client=client, through=self.cluster.leader)
        self.cluster.run_for(250)

    def _stop(self, server: str) -> None:
        if self.cluster.view.servers[server].alive:
            self.cluster.crash(server)

    def _repair(self) -> None:
        cluster = self.cluster
        with suppress(ControlError):
            cluster.stop_nemesis()
        cluster.heal()
        for name, server in cluster.view.servers.items():
            cluster.set_disk(name, sync_fails=False, capacity_bytes=None, reads_fail=False)
            if not server.alive:
                cluster.restart(name)
            elif server.paused:
                cluster.resume(name)
        cluster.run_for(self._random.choice([30, 300]))

    def _wait(self) -> None:
        """A wait that fails reads the run to explain why."""
        cluster = self.cluster
        for wait in (cluster.run_until_elected, cluster.run_until_converged):
            with suppress(ConditionNotReached):
                wait(limit_ms=100)
        if "client_limit_ms" in self.features:  # the default would triple the length of the run
            with suppress(ConditionNotReached, ControlError, CommandFailedError):
                cluster.client("C4").set("last", 1)

    def _try_on_any_server(self, action: str) -> None:
        servers = self.cluster.server_ids
        for server in self._random.sample(servers, len(servers)):
            self._try(action, server)
            if action in self.features:
                return

    def _try(self, action: str, server: str) -> None:
        with suppress(ConfigError, ControlError):
            self._act(action, server)
            self.features.add(action)

    def _act(self, action: str, server: str) -> None:
        cluster = self.cluster
        random = self._random
        name, _, field = action.partition(" ")
        method = getattr(cluster, name)
        peer = random.choice([other for other in (*cluster.server_ids, "C101") if other != server])
        message = max(cluster.view.messages, default=1)
        match name:
            case "add_server" | "create_server" | "stop_workload":
                method()
            case "drop_message" | "duplicate_message" | "hold_message" | "release_message":
                method(message)
            case "delay_message":
                method(message, by_ms=300)
            case "crash":
                method(server, power_loss=random.random() < 0.5)
            case "wipe":
                self._stop(server)
                method(server)
            case "flip_bit":
                method(server)
                self._stop(server)  # the damage shows when it restarts
            case "partition":
                method({server, peer})
            case "set_disk":
                method(server, **{field: _DISK_FAULTS[field]})
            case "set_link":
                method(server, peer, **{field: _LINK_FAULTS[field]})
            case "set_clock_rate":
                method(server, rate=random.choice([0.2, 2]))
            case "set_timers":
                method({server: 5})
            case "set_config":
                method(heartbeat_ms=70, delay_ms=(5, 30))
            case "change_membership":
                others = [other for other in cluster.server_ids if other != server]
                method(voters=[server, *others[2:]], learners=others[:1])
            case "swap_rules":
                method(random.choice(_RULE_TABLES), server)
            case "submit":
                method("GET n", through=server)
            case "start_workload":
                method(clients=2, rate=12, keys=3, value_bytes=300)
            case "start_nemesis":
                method(FAULT_KINDS, every_ms=100)
            case _:
                method(server)
