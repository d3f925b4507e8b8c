"""The methods of `Cluster` that take actions.

An immediate action is created with the time 0.0, which `_act_now` replaces with the current time.
"""

from collections.abc import Iterable
from itertools import count
from typing import Literal, cast

from msgspec.structs import replace

from raftcore._support.arguments import without_none
from raftcore._support.natural_order import sorted_naturally
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import check_bool
from raftcore.arguments.server_names import (
    EVERY_SERVER,
    AnyServer,
    AnyServers,
    named_links,
    plain_name,
)
from raftcore.cluster.api.state_properties import StateProperties
from raftcore.cluster.drivers.workload import with_clients
from raftcore.cluster.engine.apply_message_action import oldest_message
from raftcore.cluster.state.lease_reads import check_leases_of_workload
from raftcore.consensus.rule_table import Rules
from raftcore.errors import (
    ConfigError,
    ControlError,
)
from raftcore.statemachine.command_text import parse_action, parse_commands
from raftcore.user_code.applications.client_programs import AnyPrograms, name_programs
from raftcore.vocabulary import actions
from raftcore.vocabulary.actions import CHANGEABLE, Action, check_action
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import takes_settings
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.validation import check_server_arguments, flatten_groups, sorted_names

# The methods take their default arguments from these two actions.
WORKLOAD = actions.StartWorkload(0.0)
NEMESIS = actions.StartNemesis(0.0)


@public_class
class ActionMethods(StateProperties):
    """Faults and operator requests. Each method raises what `Cluster.act` raises."""

    def act(self, action: Action) -> None:
        """Take an action now, or schedule it if its `at_ms` is in the future.

        Events that are due now come first. A refused action has no other effect.

        Args:
            action: One of `raftcore.actions`, such as `Crash(at_ms=500, server="S1")`.

        Raises:
            ServerNotFound: The action names an unknown server.
            ClientNotFound: A client's name is invalid.
            ControlError: The action is not possible in the current state.
            ConfigError: A value is invalid.
            CommandError: The command is invalid or too large.
        """
        simulation = self._simulation
        action = check_action(parse_action(action, simulation.world.scenario.commands))
        check_leases_of_workload(simulation.world, action)
        simulation.act(action)

    def _act_now(self, action: Action) -> None:
        """Take an action now, regardless of its `at_ms`. Raises what `act` raises."""
        self._simulation.act_now(action)

    def _start_programs(self, settings: actions.StartWorkload, programs: AnyPrograms) -> None:
        with self._lock:
            programs_by_name, names = name_programs(programs, self._world.rules.programs)
            action = check_action(replace(settings, programs=names))
            self._world.rules = replace(self._world.rules, programs=programs_by_name)
        self._act_now(action)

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
        self._simulation.act_on_servers([actions.Crash(0.0, name, power_loss) for name in names])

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
        self._simulation.act_on_servers([actions.Restart(0.0, name) for name in names])

    def pause(self, *servers: AnyServer) -> None:
        """Pause one or more servers. Messages to them are queued."""
        check_server_arguments("pause", servers)
        self._simulation.act_on_servers(
            [actions.Pause(0.0, plain_name(server)) for server in servers]
        )

    def resume(self, *servers: AnyServer) -> None:
        """Resume one or more paused servers. They process the queued messages immediately."""
        check_server_arguments("resume", servers)
        self._simulation.act_on_servers(
            [actions.Resume(0.0, plain_name(server)) for server in servers]
        )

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

    def swap_rules(self, rules: Rules, server: ServerId | None = None) -> None:
        """Replace the rules of a running cluster, starting with the next message.

        Args:
            rules: The new rules. `Rules()` restores Raft's own. Servers keep their state.
            server: The server that gets them. The default is all servers.

        Raises:
            ConfigError: A rule has no name, so a scenario could not refer to it.
        """
        if not isinstance(rules, Rules):
            raise ConfigError(
                f"{short_repr(rules)} is not a table of rules; pass one: "
                "Rules(answer_request_vote=mine)"
            )
        self._simulation.wait_to_act()
        with self._lock:
            if server is not None:
                self._world.server(server)  # raises if there is no such server
            self._world.rules, names = self._world.rules.name_table(rules)
            self._act_now(actions.SwapRules(0.0, names, server))

    def take_snapshot(self, server: AnyServer) -> None:
        """Make the server take a snapshot of what it has applied, and compact its log (§7)."""
        self._act_now(actions.TakeSnapshot(0.0, plain_name(server)))

    def transfer_leadership(self, target: AnyServer) -> None:
        """Ask the leader to transfer its leadership to `target` (thesis 3.10).

        If `target` is the leader, cancel the transfer in progress. A TimeoutNow that was sent
        before can't be taken back: it may still start an election.
        """
        self._act_now(actions.TransferLeadership(0.0, plain_name(target)))

    # ---- membership

    def create_server(self, server: ServerId | None = None) -> ServerId:
        """Create a server with an empty disk that is not a member yet, and return its name.

        It joins the largest group of a partition, and can't reach an isolated server. If it reuses
        a name, it keeps that name's links.

        Args:
            server: Its name; by default the first unused one. You can reuse a crashed server's name
                once all others know that it was removed and none of its messages is in flight.

        Raises:
            ControlError: The name is taken, there are already 99 servers, or one runs your own
                Raft.
        """
        self._simulation.wait_to_act()
        with self._lock:
            if server is None:
                names = (f"S{number}" for number in count(1))
                server = next(name for name in names if name not in self._world.servers)
            self._act_now(actions.CreateServer(0.0, server))
            return server

    def change_membership(
        self, voters: Iterable[ServerId], learners: Iterable[ServerId] = ()
    ) -> None:
        """Ask the leader to change the cluster's membership (§6).

        The change happens as the cluster runs. `view.configuration` shows its progress.

        Args:
            voters: All servers that should have a vote.
            learners: All servers that should receive the log without voting.

        Raises:
            ServerNotFound: A server does not exist. Call `create_server` first.
            ControlError: There is no leader, or it can't start this change now.
        """
        self._act_now(actions.ChangeMembership(0.0, sorted_names(voters), sorted_names(learners)))

    def add_server(self, server: ServerId | None = None) -> ServerId:
        """Ask the leader to add a voter, and return the voter's name.

        As the cluster runs, the server first catches up on the log, and then gets its vote.
        If the leader is deposed first, the change may be lost; call this again with that name.

        The leader gives up, and the server stays a learner, if a round of catching up takes over
        ten election timeouts, or if none of ten rounds takes less than one (thesis 4.2.1). With
        limited bandwidth, a round may take longer while the server answers heartbeats. But it
        never catches up while clients fill the link, so lower the load first.

        Args:
            server: The server to add, which is created if necessary. The default is a new server.

        Raises:
            ControlError: It is already a voter or can't be created, or no leader can start the
                change now.
        """
        with self._simulation.one_gesture("add a server"):
            configuration = self._world.configuration
            if isinstance(server, str) and server in configuration.voters:
                voters_text = ", ".join(sorted_naturally(configuration.voters))
                raise ControlError(f"{server} is already a voter; the voters are {voters_text}")
            # Check first that the leader would accept, since a later refusal would leave a new
            # server behind.
            self._world.leader_for_change(Configuration((*configuration.voters, "a new server")))
            if isinstance(server, str) and server in self._world.servers:
                name = server
            else:
                name = self.create_server(server)
            self.change_membership(
                {*configuration.voters, name}, set(configuration.learners) - {name}
            )
            return name

    def remove_server(self, server: AnyServer) -> None:
        """Ask the leader to remove a server from the membership. The server keeps running.

        Raises:
            ControlError: It is not a member, or no leader can start the change now.
        """
        name = plain_name(server)
        self._simulation.wait_to_act()
        with self._lock:
            configuration = self._world.configuration
            self._world.server(name)  # raises if there is no such server
            if name not in configuration.members:
                members_text = ", ".join(sorted_naturally(configuration.members))
                raise ControlError(f"{name} is not a member; the members are {members_text}")
            self.change_membership(
                set(configuration.voters) - {name}, set(configuration.learners) - {name}
            )

    # ---- the network

    def partition(self, *groups: Iterable[AnyServer]) -> None:
        """Split the network, so that messages pass only within each group.

        This replaces earlier partitions and cuts. `heal` reconnects everything. A server that is
        created later joins the group with the most servers; in a tie, the last of them.

        Args:
            *groups: Names of servers and clients. The servers that you omit form one more group.
                The clients that you omit can reach every server, or with regions, every server
                that their region can reach.

        Raises:
            ServerNotFound: A name is not in this cluster.

        Examples:
            >>> from raftcore import Cluster
            >>> Cluster(size=5).partition({"S1", "S2"}, {"S3", "S4", "S5"})
        """
        self._act_now(actions.Partition(0.0, tuple(sorted_names(group) for group in groups)))

    def set_link(
        self,
        source: AnyServer,
        target: AnyServer = EVERY_SERVER,
        *,
        up: bool | None = None,
        delay_ms: float | tuple[float, float] | None = None,
        loss: float | None = None,
        duplication: float | None = None,
        reordering: float | None = None,
    ) -> None:
        """Change one direction of a link, or all links of a server. Omitted settings stay.

        Args:
            source: The sending server or client.
            target: The receiving server or client. At least one end must be a server. By
                default, both directions between `source` and each other server change.
            up: False cuts the link, and True reconnects it.
            delay_ms: The delay in simulated milliseconds: one number, or (shortest, longest).
            loss: The probability that a message is lost.
            duplication: The probability that a message arrives twice.
            reordering: The probability that a message is delayed so that later ones overtake it.
        """
        changes = without_none(
            up=up, delay_ms=delay_ms, loss=loss, duplication=duplication, reordering=reordering
        )
        with self._simulation.one_gesture():
            for ends in named_links(source, target, self.server_ids):
                self._act_now(actions.SetLink(0.0, *ends, **changes))

    def cut(self, one: AnyServer, other: AnyServer) -> None:
        """Cut a link in both directions."""
        self._set_both(one, other, up=False)

    def mend(self, one: AnyServer, other: AnyServer) -> None:
        """Reconnect a link that was cut, in both directions."""
        self._set_both(one, other, up=True)

    def _set_both(self, one_end: AnyServer, other_end: AnyServer, up: bool) -> None:
        with self._simulation.one_gesture():
            self.set_link(one_end, other_end, up=up)
            self.set_link(other_end, one_end, up=up)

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
        pre_vote: bool | None = None,
        check_quorum: bool | None = None,
        leader_guard: bool | None = None,
        fast_backtracking: bool | None = None,
        snapshot_every: int | None = None,
        **fixed: object,
    ) -> None:
        """Change the timing of the whole cluster, or switch Raft's extensions on and off.

        Settings that you omit stay as they are, with one exception. As in `Config`, `leader_guard`
        follows `pre_vote`, unless it was given at the start or switched by itself. A file or a link
        gives a guard that is on. If the timeouts change, all timers restart and the leader sends a
        heartbeat. The new delay and loss also apply after `heal`.

        Args:
            election_timeout_ms: The shortest and the longest election timeout.
            heartbeat_ms: The interval between a leader's heartbeats.
            delay_ms: The delay on every link: one number, or (shortest, longest).
            loss: The probability that a message is lost, on every link.
            pre_vote: Whether a server asks if it would win before it starts a new term.
            check_quorum: Whether a leader steps down when no majority answers it.
            leader_guard: Whether a server that hears a leader refuses votes. Only heartbeats that
                are sent after it was turned on give a lease.
            fast_backtracking: Whether a refused leader skips a whole conflicting term.
            snapshot_every: The number of entries between snapshots, or 0 for snapshots only on
                request. A server checks it when it next applies an entry.
            **fixed: The other settings of `Config` can't change in a run; pass them to `Cluster`.

        Raises:
            ConfigError: A setting can't change, or the result would not be a valid `Config`.
            ControlError: Lease reads rely on `leader_guard`, or more than the delay and the loss
                would change while a server runs your own Raft.
        """
        if fixed:
            keywords = ", ".join(f"{name}={short_repr(value)}" for name, value in fixed.items())
            raise ConfigError(
                f"{', '.join(fixed)} can't change during a run; start with Cluster({keywords}). "
                f"These can change: {', '.join(CHANGEABLE)}"
            )
        changes = without_none(
            election_timeout_ms=election_timeout_ms,
            heartbeat_ms=heartbeat_ms,
            delay_ms=delay_ms,
            loss=loss,
            pre_vote=pre_vote,
            check_quorum=check_quorum,
            leader_guard=leader_guard,
            fast_backtracking=fast_backtracking,
            snapshot_every=snapshot_every,
        )
        if pre_vote is not None and leader_guard is None:
            # The action names the guard, since a file does not know whether the user gave it.
            changes["leader_guard"] = self.config.replace(pre_vote=pre_vote).leader_guard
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

    def release_message(self, message: int | AnyServer, target: AnyServer | None = None) -> None:
        """Deliver a message now, held or not.

        Args:
            message: Its id in `view.messages`. Or its sender, for the oldest one to `target`.
            target: Its receiver, as in `release_message("S1", "S2")`.

        Raises:
            ControlError: No such message is on its way.
        """
        with self._simulation.one_gesture():
            if target is not None:
                message = oldest_message(self.view, message, target)
            self._act_now(actions.ReleaseMessage(0.0, cast("int", message)))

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
        self._simulation.act_on_servers(
            [actions.Wipe(0.0, plain_name(server)) for server in servers]
        )
