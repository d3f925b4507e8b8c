"""The methods of Cluster that each take one kind of action immediately.

Each action is created with the time 0.0, which `_act_now` replaces with the current time.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from typing import Literal, cast

from raftcore._support.arguments import without_none
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import check_bool
from raftcore.arguments.server_names import AnyServer, AnyServers, plain_name
from raftcore.cluster.drivers.workload import with_clients
from raftcore.cluster.engine.apply_action import ProcessAction
from raftcore.errors import ConfigError
from raftcore.formats.scenario import Scenario
from raftcore.statemachine.command_text import parse_commands
from raftcore.user_code.applications.client_programs import AnyPrograms
from raftcore.vocabulary import actions
from raftcore.vocabulary.actions import TIMING
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config, takes_settings
from raftcore.vocabulary.validation import check_server_arguments, flatten_groups

# The methods take their default arguments from these two actions.
WORKLOAD = actions.StartWorkload(0.0)
NEMESIS = actions.StartNemesis(0.0)


@public_class
class ActionMethods(ABC):
    """Faults and operator requests. Each method raises what `Cluster.act` raises."""

    @property
    @abstractmethod
    def config(self) -> Config:
        """The current configuration."""

    @property
    @abstractmethod
    def server_ids(self) -> tuple[ServerId, ...]:
        """The names of all servers."""

    @property
    @abstractmethod
    def scenario(self) -> Scenario:
        """The settings and the actions so far."""

    @abstractmethod
    def _act_now(self, action: actions.Action) -> object:
        """Take an action now, regardless of its `at_ms`."""

    @abstractmethod
    def _act_on_servers(self, server_actions: Sequence[ProcessAction]) -> None:
        """Take actions on different servers now, or none of them if one is refused."""

    @abstractmethod
    def _start_programs(self, settings: actions.StartWorkload, programs: AnyPrograms) -> None:
        """Start a workload of these client programs now."""

    # ---- load and faults

    def start_workload(
        self,
        workload: AnyPrograms = None,
        *,
        clients: int | None = None,
        rate: float = WORKLOAD.rate,
        read_share: float = WORKLOAD.read_share,
        keys: int = WORKLOAD.keys,
        requests: Iterable[Command | str] | None = None,
        value_bytes: int | None = None,
        always_busy: bool = False,
        open_loop: bool = False,
        shares_keys: bool = False,
        sticky_reads: bool = False,
    ) -> None:
        """Start clients that read and write as time passes. This replaces any earlier workload.

        Args:
            workload: A client program, `async def worker(client)`, that each client runs once with
                a `ProgramClient`. A list of programs is dealt to the clients in turn. Programs
                choose their own commands, so only `clients` applies: by default 3, or one for each
                program if that is more.
            clients: The number of clients, named C101, C102 and so on. Each sends one command at a
                time. A command goes to an idle client, or waits if all are busy. The default is as
                many as the rate needs with the delays in `config`, and at least 10.
            rate: Commands per simulated second, from all clients together, at random times.
            read_share: The fraction of commands that are GET. The others SET a unique value.
            keys: The number of keys, named order:1, order:2 and so on. If you write order:1
                yourself, before or later, the workload uses workload:1 instead. In a cluster with
                your own commands, it does so for all keys. One that only reads uses the keys
                that earlier workloads wrote, or else yours.
            requests: Commands to draw from at random, such as ["TRANSFER ada bo 30", "GET ada"].
                They replace the GETs and SETs that `read_share` and `keys` describe.
            value_bytes: Written values are padded to this size.
            always_busy: Instead of keeping a rate, each client sends its next command as soon as it
                has an answer. It needs `clients`.
            open_loop: Add a client whenever all are busy, so that every command is sent when it is
                due, and let the clients share who leads. Use it to measure.
            shares_keys: Use order:1 and so on even if you have written them, as when you have
                filled them for its reads. It overwrites your values.
            sticky_reads: Send stale reads where a `Client` would: to the server that answered last,
                which is usually the leader, or with regions to the first of the nearest. By
                default, the nearest servers take turns.

        Raises:
            ConfigError: An argument is invalid, or it would send lease reads without leases.

        Warns:
            UserWarning: The `clients` that you gave are too few for the rate.
        """
        optional_settings = without_none(value_bytes=value_bytes)
        switches = {
            "always_busy": always_busy,
            "open_loop": open_loop,
            "shares_keys": shares_keys,
            "sticky_reads": sticky_reads,
        }
        for name, value in switches.items():
            if check_bool(name, value):
                optional_settings[name] = True
        if requests is not None:
            optional_settings["requests"] = parse_commands(
                "requests", requests, self.scenario.commands
            )
        settings = actions.StartWorkload(0.0, clients, rate, read_share, keys, **optional_settings)
        if workload is None:
            self._act_now(with_clients(settings, self.config, len(self.server_ids)))
        else:
            self._start_programs(settings, workload)

    def stop_workload(self) -> None:
        """Stop the workload and end its programs. Commands that were submitted still finish."""
        self._act_now(actions.StopWorkload(0.0))

    def start_nemesis(
        self,
        kinds: actions.FaultKind | Iterable[actions.FaultKind] = NEMESIS.kinds,
        *,
        every_ms: float = NEMESIS.every_ms,
        duration_ms: float | None = None,
        leader_share: float = NEMESIS.leader_share,
    ) -> None:
        """Cause and repair one fault at a time while time passes, in place of any earlier nemesis.

        A fault is skipped if no running server has the role that it aims at, and a partition is
        skipped while a link is cut. All servers count, including those that are not members.

        Args:
            kinds: One or more of "crash", "pause", "partition" (a minority is cut off), "loss" (a
                server's links to the others lose half of the messages) and "delay" (they take an
                election timeout).
            every_ms: The length of a period. Each begins without a fault, and ends with the repair.
            duration_ms: How long a fault lasts; by default half of `every_ms`.
            leader_share: The probability that a fault aims at the leader, not at another server.
        """
        unchecked_kinds = cast("tuple[actions.FaultKind, ...]", kinds)
        self._act_now(
            actions.StartNemesis(0.0, unchecked_kinds, every_ms, duration_ms, leader_share)
        )

    def stop_nemesis(self) -> None:
        """Stop the nemesis, and repair its current fault."""
        self._act_now(actions.StopNemesis(0.0))

    # ---- servers

    def crash(self, *servers: AnyServers, power_loss: bool = True) -> None:
        """Crash one or more servers. Each loses its memory and keeps its disk.

        Args:
            *servers: Their names, such as "S1", or a list. If one is refused, no server crashes.
            power_loss: If true, any part of the unsynced data may be lost. Otherwise only the
                process crashes, and everything that it wrote survives.

        Raises:
            ServerNotFound: A name is not in this cluster.
            ControlError: A server is already down.

        Examples:
            >>> from raftcore import Cluster
            >>> cluster = Cluster(size=3)
            >>> cluster.crash("S1")
            >>> cluster.servers["S1"].role
            'down'
        """
        names = flatten_groups(servers)
        check_server_arguments("crash", names)
        self._act_on_servers([actions.Crash(0.0, name, power_loss) for name in names])

    def restart(self, *servers: AnyServers) -> None:
        """Start one or more crashed servers from their disks.

        If a disk is unreadable or found to be damaged, its server stays down, and
        `cluster.servers[name].halted` says why.

        Args:
            *servers: Their names, such as "S1", or a list. If one is refused, no server starts.

        Raises:
            ControlError: A server is running.
        """
        names = flatten_groups(servers)
        check_server_arguments("restart", names)
        self._act_on_servers([actions.Restart(0.0, name) for name in names])

    def pause(self, *servers: AnyServer) -> None:
        """Pause one or more servers. Messages to them are queued."""
        check_server_arguments("pause", servers)
        self._act_on_servers([actions.Pause(0.0, plain_name(server)) for server in servers])

    def resume(self, *servers: AnyServer) -> None:
        """Resume one or more paused servers. They process the queued messages immediately."""
        check_server_arguments("resume", servers)
        self._act_on_servers([actions.Resume(0.0, plain_name(server)) for server in servers])

    def time_out(self, server: AnyServer) -> None:
        """Make a server's election timer expire now, as if its clock had jumped.

        This may break a read lease.

        Raises:
            ControlError: The server is down, paused or the leader, or its inbox is full.
        """
        self._act_now(actions.TimeOut(0.0, plain_name(server)))

    def set_timers(self, remaining_ms: dict[ServerId, float]) -> None:
        """Set the time left on the election timers of some servers.

        Equal times make a split vote likely (§5.2). A server that hears from a leader or votes
        before then starts a new timeout, as always. This may break a lease.

        Args:
            remaining_ms: Simulated milliseconds by server, such as `{"S1": 20, "S2": 20}`.

        Raises:
            ControlError: A server is down, paused or the leader, or a time exceeds its longest
                election timeout.
        """
        self._act_now(actions.SetTimers(0.0, remaining_ms))

    def set_clock_rate(self, server: AnyServer, rate: float) -> None:
        """Make the server's clock advance `rate` milliseconds for each simulated one.

        This does not affect `store.now_ms` in your own commands.
        """
        self._act_now(actions.SetClockRate(0.0, plain_name(server), rate))

    def take_snapshot(self, server: AnyServer) -> None:
        """Make the server take a snapshot of what it has applied, and compact its log (§7)."""
        self._act_now(actions.TakeSnapshot(0.0, plain_name(server)))

    def transfer_leadership(self, target: AnyServer) -> None:
        """Ask the leader to transfer its leadership to `target` (thesis 3.10).

        If `target` is the leader, cancel the transfer in progress. A TimeoutNow that was sent
        before can't be taken back: it may still start an election.
        """
        self._act_now(actions.TransferLeadership(0.0, plain_name(target)))

    # ---- the network

    def isolate(self, server: AnyServer) -> None:
        """Cut all links between the server and the other servers, in both directions."""
        self._act_now(actions.Isolate(0.0, plain_name(server)))

    def heal(self) -> None:
        """Restore all links: up, with the configured delay and loss, and without other faults.

        This also erases the delays that you gave to `set_link`.
        """
        self._act_now(actions.Heal(0.0))

    @takes_settings
    def set_config(
        self,
        *,
        election_timeout_ms: tuple[float, float] | None = None,
        heartbeat_ms: float | None = None,
        delay_ms: float | tuple[float, float] | None = None,
        loss: float | None = None,
        **fixed: object,
    ) -> None:
        """Change the timing of the whole cluster. Settings that you omit stay as they are.

        If the timeouts change, all timers restart and the leader sends a heartbeat. The new delay
        and loss also apply after `heal`.

        Args:
            election_timeout_ms: The shortest and the longest election timeout.
            heartbeat_ms: The interval between a leader's heartbeats.
            delay_ms: The delay on every link: one number, or (shortest, longest).
            loss: The probability that a message is lost, on every link.
            **fixed: The other settings of `Config` can't change in a run; pass them to `Cluster`.

        Raises:
            ConfigError: A setting can't change, or the result would not be a valid `Config`.
            ControlError: The timeouts would change, and a server runs your own Raft.
        """
        if fixed:
            keywords = ", ".join(f"{name}={short_repr(value)}" for name, value in fixed.items())
            raise ConfigError(
                f"{', '.join(fixed)} can't change during a run; start with Cluster({keywords}). "
                f"These can change: {', '.join(TIMING)}"
            )
        changes = without_none(
            election_timeout_ms=election_timeout_ms,
            heartbeat_ms=heartbeat_ms,
            delay_ms=delay_ms,
            loss=loss,
        )
        self._act_now(actions.SetConfig(0.0, **changes))

    # ---- single messages

    def drop_message(self, message: int) -> None:
        """Drop a message, given its id in `view.messages`."""
        self._act_now(actions.DropMessage(0.0, message))

    def duplicate_message(self, message: int) -> None:
        """Send a copy of a message now, with the same delay, given its id in `view.messages`."""
        self._act_now(actions.DuplicateMessage(0.0, message))

    def hold_message(self, message: int) -> None:
        """Hold a message until it is released or dropped, given its id in `view.messages`.

        It stays held through crashes and partitions. Whether it is delivered depends on the state
        of the link and the receiver when it is released.
        """
        self._act_now(actions.HoldMessage(0.0, message))

    def delay_message(self, message: int, by_ms: float) -> None:
        """Delay a message by `by_ms` simulated milliseconds, given its id in `view.messages`."""
        self._act_now(actions.DelayMessage(0.0, message, by_ms))

    # ---- disks and random numbers

    def set_disk(
        self,
        server: AnyServer,
        *,
        sync_ms: float | None = None,
        sync_fails: bool | None = None,
        capacity_bytes: int | Literal["unchanged"] | None = "unchanged",
        loses_writes: bool | None = None,
        reads_fail: bool | None = None,
    ) -> None:
        """Change the behaviour of the server's disk. Settings that you omit stay as they are.

        Args:
            server: The name of a server, such as "S1".
            sync_ms: The duration of a sync, in simulated milliseconds.
            sync_fails: Whether every sync fails, which halts the server.
            capacity_bytes: The size of the disk, or None for no limit.
            loses_writes: Whether the disk reports data as synced, yet loses it in a power failure.
            reads_fail: Whether every read fails, so that the server can't restart.
        """
        changes = without_none(
            sync_ms=sync_ms, sync_fails=sync_fails, loses_writes=loses_writes, reads_fail=reads_fail
        )
        # None means "no limit" here, so it can't also stand for an omitted argument.
        if not isinstance(capacity_bytes, str) or capacity_bytes != "unchanged":
            changes["capacity_bytes"] = capacity_bytes
        self._act_now(actions.SetDisk(0.0, plain_name(server), **changes))

    def flip_bit(self, server: AnyServer) -> None:
        """Flip one bit of the data on the server's disk. The scenario's seed decides which one."""
        self._act_now(actions.FlipBit(0.0, plain_name(server)))

    def wipe(self, *servers: AnyServer) -> None:
        """Empty a crashed server's disk: its term, vote, log and snapshot.

        `restart` then brings it back under its old name, with the run's first membership. That is
        reported as a violation, and can lose committed writes, because Raft assumes stable storage
        (thesis 3.8). The safe way is `remove_server`, and then `add_server` for a new one. It needs
        a leader: a cluster that has lost its majority can't be forced into a new membership.
        To reuse the removed server's name, and so its region, call `create_server` with that name.

        Args:
            *servers: Servers that are down. Faults from `set_disk` stay.

        Raises:
            ControlError: A server is running, or the cluster runs another Raft. None is wiped.
            ServerNotFound: A name is not in this cluster.
        """
        check_server_arguments("wipe", servers)
        self._act_on_servers([actions.Wipe(0.0, plain_name(server)) for server in servers])
