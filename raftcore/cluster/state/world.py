"""The simulated parts of a cluster: its clock, servers, disks, clients and network.

All randomness of a run is here and in loopback_transport.py: one stream for each server's timeouts,
each disk, each direction of a link, the workload and the nemesis, seeded from the run's seed and
the stream's name. The nemesis injects random faults. apply_action.py applies actions.

A server's node is the Raft that it runs. `rules.nodes` is empty unless a server runs a Raft other
than the built-in one. Such a node is opaque if the lab can't read its messages and its disk.
"""

from collections.abc import Callable
from functools import partial
from operator import call
from random import Random
from typing import cast

from msgspec import Struct

from raftcore._support.reprs import short_repr
from raftcore.arguments.server_names import plain_name
from raftcore.cluster.clients.sim_client import SimClient
from raftcore.cluster.network.clock import VirtualClock
from raftcore.cluster.network.loopback_transport import LoopbackTransport
from raftcore.cluster.network.outsiders import Outsiders
from raftcore.cluster.network.uplink import Uplink
from raftcore.cluster.state.program_state import ProgramState
from raftcore.cluster.state.warm_up import WARM_UP_MS
from raftcore.cluster.state.workload_keys import WorkloadKeys
from raftcore.consensus.rule_table import Rules
from raftcore.errors import (
    ClientNotFound,
    ConfigError,
    ControlError,
    CorruptLogError,
    CorruptSnapshotError,
    DiskFullError,
    DiskReadError,
    RaftLabError,
    ServerNotFound,
)
from raftcore.formats.scenario import Scenario
from raftcore.server import Server
from raftcore.storage.sim_disk import SimDisk
from raftcore.trace.trace import Trace
from raftcore.user_code.applications.commands import CommandSet
from raftcore.user_code.applications.invariants import StoreInvariants
from raftcore.user_code.common.names import refuse_missing
from raftcore.user_code.common.node_plugin import Adapter
from raftcore.user_code.common.printing import PrintRecorder, called_through
from raftcore.user_code.rulebook import CORRECT, Rulebook
from raftcore.user_code.rules.comparison import RuleComparison
from raftcore.user_code.rules.halts import check_acknowledgement
from raftcore.vocabulary import actions as act
from raftcore.vocabulary.basic_types import (
    LEADER,
    Address,
    ClientId,
    Index,
    ServerId,
    Term,
    is_client_name,
)
from raftcore.vocabulary.commands import Call
from raftcore.vocabulary.config import Config, differ_in
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.events import (
    LOG_TOO_SHORT,
    Acted,
    Event,
    Halted,
    Restarted,
    Started,
)
from raftcore.vocabulary.initial_logs import log_of
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import Checkpoint, HardState
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import distance_ms, region_of
from raftcore.vocabulary.validation import is_valid_name

INSTANT = DiskState(sync_ms=0.0)
"""A disk that syncs instantly."""


class Totals(Struct, frozen=True):
    """What a run has counted since its start.

    Attributes:
        term: The latest term.
        commit_index: The highest commit index.
        messages: The number of messages between servers.
        submitted: The number of commands that were given to clients.
        answered: The number of those whose client got an answer.
    """

    term: Term = 0
    commit_index: Index = 0
    messages: int = 0
    submitted: int = 0
    answered: int = 0


class SimWorld:
    """The simulated servers, disks, clients and network. Events go to `emit`, if there is one."""

    __slots__ = (
        "__weakref__",
        "_commit_index_before_restarts",
        "_comparison",
        "_draws",
        "_healthy_disk",
        "_initial_configuration",
        "_seed",
        "_streams",
        "clients",
        "clock",
        "commands",
        "config",
        "custom_rules",
        "disks",
        "emit",
        "has_begun_action",
        "invariants",
        "network",
        "outsiders",
        "partition",
        "programs",
        "region_cuts",
        "rules",
        "scenario",
        "server_ids",
        "servers",
        "sole_voters",
        "stop_nemesis",
        "stop_totals",
        "stop_workload",
        "trace",
        "uplinks",
        "warm_up_totals",
        "workload",
        "workload_commands",
        "workload_keys",
        "workload_term",
    )

    def __init__(
        self,
        scenario: Scenario,
        rules: Rulebook = CORRECT,
        emit: Callable[[Event], None] | None = None,
        comparison: RuleComparison | None = None,
        trace: Trace | None = None,
    ) -> None:
        self.scenario = scenario
        self.config = config = scenario.config
        self.server_ids = [f"S{number}" for number in range(1, scenario.size + 1)]
        self.emit = emit
        self.trace = trace
        self._comparison = comparison
        self.clock = VirtualClock()
        self.network = LoopbackTransport(
            self.clock,
            scenario.seed,
            config.healthy_link,
            emit,
            config.delay_quantiles,
            config.late_replies_ms,
            config.reply_delays_ms,
            partial(distance_ms, config),
        )
        self.outsiders = Outsiders()
        self.partition: act.Partition | None = None
        """The latest partition, until the network is healed."""
        self.region_cuts: list[tuple[Address, Address]] = []
        """The links that this partition has cut only because of a client's region."""
        self.rules = rules
        """The current rules."""
        self.custom_rules = rules.custom_code()
        """All custom rules since the start, by their names in error messages."""
        self.commands = CommandSet(rules.commands, rules.timeout_s)
        self.invariants: StoreInvariants | None = None
        if rules.invariants and emit:
            self.invariants = StoreInvariants(rules.invariants, rules.timeout_s)
        self._initial_configuration = Configuration(voters=tuple(self.server_ids))
        self.sole_voters: set[ServerId] = set()
        """The servers that may have been the only voter of some configuration."""
        self.note_voters(self._initial_configuration)
        self._healthy_disk = DiskState(config.sync_ms)
        self._seed = scenario.seed
        self._draws: dict[ServerId, Callable[[], float]] = {}
        """The source of each server's random timeouts, which continues across restarts."""
        self._streams: dict[str, Random] = {}
        self.workload: act.StartWorkload | None = None
        """The action that has started the running workload; None if there is none."""
        self.stop_workload: Callable[[], None] | None = None
        """Stops the running workload; None if there is none."""
        self.stop_nemesis: Callable[[], None] | None = None
        """Stops the running nemesis; None if there is none."""
        self.programs: list[ProgramState] = []
        """The client programs of the latest workload."""
        self.workload_commands = 0
        """How many commands all workloads have submitted so far."""
        self.workload_keys = WorkloadKeys(has_commands=bool(rules.commands))
        self.warm_up_totals: Totals | None = None
        """The totals once the first workload has warmed up. Throughput is measured from there."""
        self.stop_totals: Totals | None = None
        """The totals when a workload was last stopped. Throughput is measured up to there."""
        self.workload_term: Term | None = None
        """The latest term when the first workload began."""
        self.has_begun_action = False
        """Whether the latest action has passed its checks, and so can't be refused any more."""
        self.disks: dict[ServerId, SimDisk] = {}
        self.uplinks: dict[ServerId, Uplink] = {}
        """Empty unless bandwidth is limited. Like a disk, an uplink outlives a server's process."""
        self.clients: dict[ClientId, SimClient] = {}
        self.servers: dict[ServerId, Server] = {}
        """All servers, including crashed ones. A restart replaces the Server and keeps its disk."""
        self._commit_index_before_restarts = 0
        """The highest commit index that a server has forgotten by restarting."""
        # The key None means "every server", so it is not a name to check.
        for name in (*rules.by_server, *filter(None, rules.nodes), *filter(None, rules.commands)):
            if name not in self.server_ids:
                raise self.server_not_found(name)
        if not rules.takes_initial_state and (scenario.logs or scenario.term):
            raise ConfigError(
                "an opaque node has its own format on disk, so the lab can't write a log or a term "
                "for it; leave out logs=… and term=…"
            )
        for name in self.server_ids:  # a node may send as it starts, before the others have started
            self.network.join(name, None)
        try:
            for name in self.server_ids:
                self.add_server(name, scenario.logs.get(name, ""), scenario.term)
        except BaseException as error:
            if isinstance(error, RaftLabError):
                rules.note_server_error(error)
            self.close()
            raise

    def close(self) -> None:
        """Shut down each Raft other than the built-in one, since it may run in its own process."""
        for server in self.servers.values():
            if self.rules.node_of(server.id):
                cast(Adapter, server.node).finish()

    def require_built_in(self, operation: str) -> None:
        """Raise ControlError if a server runs another Raft, which can't do this operation."""
        if self.rules.nodes:
            raise ControlError(
                f"only the built-in Raft can {operation}, and this cluster runs a different one; "
                "create a cluster without node=…"
            )

    @property
    def now_ms(self) -> float:
        return self.clock.now_ms

    def call_after(self, delay_ms: float, function: Callable[[], None]) -> None:
        """Schedule a call after this much simulated time."""
        self.clock.call_after(delay_ms, call, function)

    # ---- starting and restarting servers

    def add_server(self, name: ServerId, terms: str = "", current_term: Term = 0) -> None:
        """Start a new server, with its own random streams.

        If `current_term` is 0, its disk is empty. Otherwise the disk has that term, and a log with
        an entry for each term in `terms`.
        """
        self._draws[name] = Random(f"{self._seed} {name} timeouts").random
        self.disks[name] = SimDisk(self.call_after, self._healthy_disk)
        if self.config.bandwidth_mbps:
            self.uplinks[name] = Uplink(
                self.network,
                self.config.bandwidth_mbps,
                is_protected=self.config.overload_protection,
            )
        if current_term:
            self._start_with_log(name, log_of(terms), current_term)
        else:
            self._start(self._recover(name))

    def disk_stream(self, name: ServerId) -> Random:
        """The random stream of this server's disk."""
        return self.stream(f"{name} disk")

    def stream(self, name: str) -> Random:
        """The random stream with this name, created on first use."""
        if name not in self._streams:
            self._streams[name] = Random(f"{self._seed} {name}")
        return self._streams[name]

    def _start_with_log(
        self, name: ServerId, entries: tuple[Entry, ...], current_term: Term
    ) -> None:
        """Start a server with these entries and this term already synced to its disk."""
        disk = self.disks[name]
        disk.set_state(INSTANT)
        log = self.rules.server.wal_type(disk)
        log.compact(Checkpoint(HardState(current_term), None, entries))
        if self.emit:
            self.emit(Started(self.now_ms, name, current_term, entries))
        server = self._try_to_recover(name)
        if server:
            self._start(server)  # which syncs the disk
        else:
            log.sync(lambda _kept: None)
            # every name needs a Server, so create a stopped one from an empty disk
            self.servers[name] = self._recover(name, SimDisk(self.call_after, INSTANT))
            self.servers[name].stop()
            self.network.join(name, None)
        disk.set_state(self._healthy_disk)

    def restart_server(self, name: ServerId) -> None:
        """Restart a server from its disk. If recovery fails, it stays down with a Halted event."""
        old_server = self.servers[name]
        server = self._try_to_recover(name)
        if server is None:
            return
        server.set_clock_rate(old_server.node.state.clock_rate)
        if self.emit:
            self.emit(restarted_event(self.now_ms, old_server, server))
        self._start(server)

    def _try_to_recover(self, name: ServerId) -> Server | None:
        """Recover a server from its disk, or return None if recovery fails."""
        try:
            return self._recover(name)
        except (CorruptLogError, CorruptSnapshotError, DiskFullError, DiskReadError) as error:
            if self.emit:
                self.emit(Halted(self.now_ms, name, str(error)))
            return None

    def _start(self, server: Server) -> None:
        if crashed_server := self.servers.get(server.id):
            self._commit_index_before_restarts = max(
                self._commit_index_before_restarts, crashed_server.node.state.commit_index
            )
        self.servers[server.id] = server
        self.network.join(server.id, server.receive, server.inbox)
        self._give_application(server)
        server.start()

    def _give_application(self, server: Server) -> None:
        """Give a server the user's commands and invariants, and record what they print."""
        call_recording_prints = PrintRecorder(server.id, self.clock, self.emit).call
        commands = self.commands.of_server(server.id)
        server.use_application(
            {verb: partial(call_recording_prints, command) for verb, command in commands.items()},
            partial(call_recording_prints, self.invariants) if self.invariants else None,
        )

    def _recover(self, name: ServerId, disk: SimDisk | None = None) -> Server:
        """Recover a server from its own disk, or from `disk`."""
        return self.rules.server(
            name,
            # Every log has the initial configuration at index 0, even on servers created later.
            self._initial_configuration,
            self.rules.server_config(self.config),
            self._draws[name],
            self._rules_of(name),
            disk or self.disks[name],
            self.clock,
            self.uplinks.get(name, self.network).send,
            self.emit,
            self._halt,
            self.rules.adapter_factory(name, self.emit),
        )

    def _rules_of(self, name: ServerId) -> Rules:
        """A server's rules, wrapped to record their prints and to compare them with a reference."""
        rules = self.rules.of_server(name)
        if self._comparison:
            rules = self._comparison.watch(rules, name, self.clock)
        return called_through(PrintRecorder(name, self.clock, self.emit).call, rules)

    def _halt(self, name: ServerId, reason: str) -> None:
        """Handle a server that stopped by itself.

        Only the process has ended, so unsynced writes can still be read.
        """
        self.network.join(name, None)
        self.disks[name].process_crash()
        if self.emit:
            self.emit(Halted(self.now_ms, name, reason))
        if reason.startswith(LOG_TOO_SHORT):
            state = self.servers[name].node.state
            for follower in state.progress:
                follower_state = self.servers[follower].node.state
                check_acknowledgement(state, follower_state, self.rules.of_server(follower))

    # ---- names

    def server(self, name: ServerId) -> Server:
        """The server with this name. Raises ServerNotFound."""
        try:
            return self.servers[name]
        except KeyError, TypeError, ValueError:
            # NumPy raises ValueError for some values that it can't hash
            raise self.server_not_found(name) from None

    def server_not_found(self, name: object, action: act.Action | None = None) -> ServerNotFound:
        ids = self.server_ids
        known_names = f"{ids[0]} … {ids[-1]}" if len(ids) > 1 else ids[0]
        is_missing = name is None or (isinstance(name, str) and not name)
        hint = ""
        if is_missing:
            hint = " (there may be no leader now; run the cluster until there is one)"
        elif isinstance(name, str) and name in dict(self.config.regions):
            hint = f" ({self._region_hint(name, action)})"
        elif is_client_name(name):
            hint = f" ({name} is a client; partitions and cut links also work on clients)"
        return ServerNotFound(f"no server {short_repr(name)}; this cluster has {known_names}{hint}")

    def _region_hint(self, region: str, action: act.Action | None) -> str:
        """What to write instead, when an action got a region in place of a server."""
        if isinstance(action, act.Partition | act.Isolate | act.SetLink):
            return f"to cut that region off, use partition(regions[{region!r}])"
        servers = [name for name in self.server_ids if region_of(self.config, name) == region]
        if not servers:
            return "that region has no servers"
        if isinstance(action, act.Crash | act.Restart | act.Pause | act.Resume | act.Wipe):
            method = type(action).__name__.lower()
            return f"for that region's servers, use {method}({', '.join(map(repr, servers))})"
        return f"that region has {', '.join(servers)}"

    def client(self, name: ClientId) -> SimClient:
        """The client with this name, created on first use. Raises ClientNotFound."""
        try:
            return self.clients[name]
        except KeyError, TypeError, ValueError:
            # NumPy raises ValueError for some values that it can't hash
            if not is_client_name(name):
                raise client_not_found(name) from None
            name = plain_name(name)
            client = SimClient(
                name, self.server_ids, self.config, self.clock, self.network.send, self.emit
            )
            self.clients[name] = client
            self.network.join(name, client.receive)
        return self.clients[name]

    def check_address(self, name: Address) -> None:
        """Raise ServerNotFound unless this is a server or a valid client name."""
        if not is_client_name(name):
            self.server(name)

    def check_names(self, action: act.Action) -> None:
        """Reject an action, even a scheduled one, that names something that can never exist."""
        if type(action) is act.Submit and type(action.command) is Call:
            self.commands.check(action.command)
        if type(action) is act.StartWorkload:
            self.commands.check_all(action.requests or ())
            refuse_missing("workload", set(action.programs or ()) - set(self.rules.programs))
        if (
            type(action) is act.Submit
            and action.through is None
            and type(action.client) is str
            and action.client in self.clients
        ):
            return  # a shortcut for the most frequent action
        if isinstance(action, act.SwapRules):
            self.rules.table(action.rules)  # raises an error for an unknown rule
        for kind, name in action.names():
            if not is_valid_name(kind, name):
                is_client = kind == "client" or (
                    kind == "address" and isinstance(name, str) and name.startswith("C")
                )
                raise client_not_found(name) if is_client else self.server_not_found(name, action)

    # ---- for actions

    def swap_rules(self, rules: Rules, server: ServerId | None) -> None:
        """Replace the rules of one server, or of all if it is None. They survive restarts."""
        self.rules = self.rules.swapped(rules, server)
        self.custom_rules |= self.rules.custom_code()
        for name in [server] if server else self.server_ids:
            self.servers[name].use_rules(self._rules_of(name))

    def set_config(self, config: Config) -> None:
        """Use a different configuration for new and running servers and clients.

        Links change in network.set_healthy.
        """
        old_config = self.config
        self.config = config
        self._healthy_disk = DiskState(config.sync_ms)
        for client in self.clients.values():
            client.config = config
        if differ_in((*act.TIMEOUTS, *act.SWITCHES), config, old_config):
            for server in self.servers.values():
                server.set_config(config)

    def begin_warm_up(self) -> None:
        """Record `warm_up_totals` in WARM_UP_MS, unless an earlier workload has recorded them."""
        if self.workload_term is None:
            self.workload_term = self.totals.term
        self.clock.call_after(WARM_UP_MS, self._end_warm_up, None)

    def _end_warm_up(self, _subject: None) -> None:
        if self.warm_up_totals is None:
            self.warm_up_totals = self.totals

    def note_voters(self, configuration: Configuration) -> None:
        """If this configuration has only one voter, add that server to `sole_voters`."""
        if len(configuration.voters) == 1:
            self.sole_voters.update(configuration.voters)

    def emit_action(self, action: act.Action) -> None:
        """Begin an action that has passed its checks."""
        self.has_begun_action = True
        if self.emit:
            self.emit(Acted(self.now_ms, action))

    def running_server(self, name: ServerId) -> Server:
        """The server with this name. Raises ControlError if it has crashed."""
        server = self.server(name)
        if not server.alive:
            raise ControlError(f"{name} has crashed; restart it first")
        return server

    def leading_server(self) -> Server:
        """The running leader of the highest term. Raises ControlError if there is none."""
        leaders = [
            server
            for server in self.servers.values()
            if server.alive and not server.paused and server.node.state.role is LEADER
        ]
        if not leaders:
            raise ControlError(
                "there is no leader now, and only a leader can do this; "
                "run the cluster until there is one, which takes a majority of the voters"
            )
        return max(leaders, key=lambda server: server.node.state.current_term)

    @property
    def leader(self) -> ServerId | None:
        """The same as `ClusterView.leader`, but without a trace."""
        running_states = [server.node.state for server in self.servers.values() if server.alive]
        leaders = [state for state in running_states if state.role is LEADER]
        leaders.sort(key=lambda state: state.current_term, reverse=True)
        for leader in leaders:
            # An opaque node does not say whom it follows, so being in the leader's term is enough.
            followers = {
                state.id
                for state in running_states
                if (state.leader_id == leader.id or self.rules.known < Known.FIGURE_2)
                and state.current_term == leader.current_term
            }
            if is_quorum(leader.configuration, followers):
                return leader.id
        return None

    @property
    def totals(self) -> Totals:
        states = [server.node.state for server in self.servers.values()]
        term = max(state.current_term for state in states)
        commit_index = max(state.commit_index for state in states)
        return Totals(
            term,
            max(commit_index, self._commit_index_before_restarts),
            self.network.sent_between(self.server_ids),
            sum(client.submitted for client in self.clients.values()),
            sum(client.answered for client in self.clients.values()),
        )

    @property
    def configuration(self) -> Configuration:
        """The leader's configuration."""
        return self.leading_server().node.state.configuration

    def leader_for_change(self, new_configuration: Configuration) -> Server:
        """The leader. Raises ControlError if it can't start this membership change."""
        self.require_built_in("change its membership")
        leader = self.leading_server()
        objection = leader.node.rules.why_no_change(leader.node.state, new_configuration)
        if objection:
            raise ControlError(objection)
        return leader


def restarted_event(now_ms: float, old: Server, new: Server) -> Restarted:
    """The event that says how much of its log, term and vote a server still has.

    The event does not repeat the whole log. It has `kept_index`, up to which the recovered log
    equals the log that the trace already shows, and the recovered entries after that index.
    """
    old_log = old.node.state.log
    state = new.node.state
    base = state.log.base_index
    kept_index = base
    # A server that lost its snapshot recovers older entries, which the trace no longer shows.
    has_lost_snapshot = old.node.state.snapshot_index > base
    if not has_lost_snapshot and old_log.last_index > base:
        kept_index = min(old_log.last_index, base + len(state.log.entries))
        pairs = zip(old_log.after(base, old_log.last_index), state.log.entries, strict=False)
        for index, (old_entry, new_entry) in enumerate(pairs, base + 1):
            if old_entry != new_entry:
                kept_index = index - 1
                break
    if old.unreported_indexes:  # the trace does not have these entries yet
        kept_index = max(base, min(kept_index, min(old.unreported_indexes) - 1))
    entries_after_kept = state.log.after(kept_index, state.log.last_index)
    return Restarted(
        now_ms, new.id, state.current_term, state.voted_for, kept_index, entries_after_kept, base
    )


def client_not_found(name: object) -> ClientNotFound:
    return ClientNotFound(f"no client {short_repr(name)}; clients are named C1, C2 … C9999")
