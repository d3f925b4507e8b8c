"""The public interface of a simulated cluster.

Time passes only in `run_for`, `run_to`, `run_until`, `step` and a client's commands.

A cluster is a handle: the whole state of its run is in one `Simulation`, and a lab can point the
cluster at another with `switch_run`, as for Undo. Clients, servers and recordings refer to the
cluster and not to the simulation, so that they follow such a switch. Code that must stay with one
run uses that run's "fixed" cluster, a separate handle that is never switched. A method that lets
time pass calls `require_same_run`, which raises if a switch happened meanwhile.

A lab's thread and a notebook cell may use the same cluster: one lock, held for a few milliseconds
at a time, puts their actions in order. Only one of them advances the clock (`own_clock`).

`Cluster` has what notebooks need. The lab and the fuzzer also use the engine below it,
`simulation_of(cluster)`, and the functions in scripting.py and run_switching.py. Those at the end
of this file need the class and are called by it, so moving them would create an import cycle.
"""

import re
import warnings
import weakref
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import nullcontext, suppress
from functools import partial
from html import escape
from itertools import count
from math import inf
from operator import attrgetter
from typing import TYPE_CHECKING, Self, cast

from msgspec.structs import replace

from raftcore._support.arguments import takes_no_arguments, takes_one_argument, without_none
from raftcore._support.console import unattended
from raftcore._support.interrupts import Uninterrupted
from raftcore._support.natural_order import sorted_naturally
from raftcore._support.reprs import short_repr, summary
from raftcore._support.small_tables import NO_MATH
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import LONGEST_MS
from raftcore.arguments.server_names import EVERY_SERVER, AnyServer, named_links, plain_name
from raftcore.checks.monitor import check_trace
from raftcore.checks.violation import Violation
from raftcore.cluster.api.action_methods import ActionMethods
from raftcore.cluster.api.client_api import Client
from raftcore.cluster.api.client_operation import ClientOperation
from raftcore.cluster.api.codegen import as_code, as_test
from raftcore.cluster.api.conditions import refuse_if_always_true
from raftcore.cluster.api.servers import Servers, followers_among
from raftcore.cluster.api.shared_run import (
    OTHER_VERSION,
    SharedRun,
    changed_run_warning,
    shared_run_of,
)
from raftcore.cluster.engine.apply_action import ProcessAction
from raftcore.cluster.engine.apply_message_action import oldest_message
from raftcore.cluster.engine.cluster_checks import CheckLevel, new_trace
from raftcore.cluster.engine.fork_point import ForkPoint, has_same_past
from raftcore.cluster.engine.run_relations import HANDLES_LOCK, RunRelations, live_targets
from raftcore.cluster.engine.simulation import Simulation, scenario_requests
from raftcore.cluster.state.lease_reads import check_leases_of_workload
from raftcore.cluster.state.program_state import describe_waits, raise_first_failure
from raftcore.cluster.state.world import SimWorld, Totals
from raftcore.consensus.rule_table import Rules
from raftcore.errors import (
    ConditionNotReached,
    ConfigError,
    ControlError,
    FileError,
    RaftLabError,
    RuleError,
)
from raftcore.explain.short_timers import timer_note
from raftcore.formats.migrations.tasks import config_for_new_cluster, is_former_task
from raftcore.formats.scenario import Scenario, check_repeatable, number_gestures
from raftcore.statemachine.command_text import parse_action
from raftcore.trace.handle import RunHandle, fixed_run, require_same_run
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.user_code.applications.client_programs import AnyPrograms, name_programs
from raftcore.user_code.applications.commands import AnyCommands, AnyInvariants
from raftcore.user_code.common.names import refuse_missing
from raftcore.user_code.determinism import different_past_message, nondeterministic_node
from raftcore.user_code.rulebook import AnyNode, Rulebook
from raftcore.vocabulary import actions
from raftcore.vocabulary.actions import Action, check_action
from raftcore.vocabulary.basic_types import ClientId, ServerId, Term
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config, takes_settings, with_settings
from raftcore.vocabulary.custom_rule import NODE
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.initial_logs import AnyLogs, count_servers
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.regions import placed_servers
from raftcore.vocabulary.times import is_later, precise_time
from raftcore.vocabulary.validation import check_time, sorted_names

if TYPE_CHECKING:
    from raftcore.recording import Recording

DEFAULT_SIZE = 5
DEFAULTS = Config()
NO_LOGS: Mapping[ServerId, str] = {}

type AnyRules = Rules | Mapping[ServerId, Rules] | Rulebook | None

PROGRAM_POLL_MS = 10.0
"""How often `run_until_finished` looks at the client programs."""

REPR_WAIT_S = 0.5
"""How long `repr` waits for the run's lock. After that, it omits the leader and violations."""


@public_class
class Cluster(ActionMethods, RunHandle):
    """A Raft cluster with a replicated key-value store, in simulated time.

    Time passes only while you run the cluster, as with `run_for`, or wait for a client's command.
    The same arguments and actions always produce the same run. In a lab, the cluster is always the
    run that the lab controls, also after Undo, a fork or a recipe.

    Args:
        size: The number of servers, from 1 to 99. They are named S1, S2 and so on. The default is
            5, or the servers that `regions` or `logs` names.
        seed: The integer from which all random choices follow.
        config: Timeouts, network delays and Raft's extensions. The default is the paper's Raft;
            `PRODUCTION` adds pre-vote, check-quorum and leader stickiness.
        rules: Replacements for Raft's rules: one `Rules` for all servers, a dict of them by server
            name, or a `Rulebook`.
        trace: Whether to keep the events. False is faster, but leaves no `view`, tables or checks.
        checks: Whether to check Raft's invariants. "full" also checks each server's state after
            every step, which takes about twice as long.
        logs: The terms of each server's initial entries, as the paper's figures draw them:
            `{"S1": "1 1 4", "S2": "1 1"}`. As after a restart of all servers, none knows which
            entries are committed. Logs that break Log Matching or whose terms decrease are
            refused, but the lab does not check that real elections could have produced them.
            With a `size`, the servers that you leave out have empty logs. A log can also be
            written as "1, 1, 4" or [1, 1, 4].
        term: The initial term of all servers. The default is the latest term in `logs`.
        node: Your own Raft, as a subclass of `Node` or a `Program`, or a dict of them by server
            name (docs/your_raft/write.md). This turns off `Config.leader_guard`, and snapshots are
            sent in one piece.
        commands: Your own commands, as functions that take a `Store` and then their arguments.
            `[transfer]` adds the verb TRANSFER. To give a server another version, pass
            `{"*": [transfer], "S3": {"transfer": new_transfer}}`.
        invariants: Functions that take a `Store`, and are called whenever it changes. Returning
            False or failing an assert is a violation. Each is skipped until the first time that
            the store has all the keys that it reads; see `violations`.
        **settings: Changes to `config`, such as `loss=0.1`. `help(Config)` lists them.

    Raises:
        ConfigError: An argument is invalid.
        ServerNotFound: A name is not in this cluster.
        RuleError: A node does not start.

    Examples:
        >>> cluster = Cluster(size=3)
        >>> client = cluster.client()
        >>> client.set("city", "Oslo")
        True
        >>> cluster.crash(cluster.leader)
        >>> client.get("city")
        'Oslo'
    """

    _lock = property(attrgetter("_simulation.lock"))
    _recording: "Recording | None" = None

    # The types are quoted so that `help` shows their names, and not their long definitions.
    @takes_settings
    def __init__(
        self,
        size: int | None = None,
        seed: int = 1,
        config: "Config" = DEFAULTS,
        rules: "AnyRules" = None,
        *,
        trace: bool = True,
        checks: "CheckLevel" = True,
        logs: "AnyLogs" = NO_LOGS,
        term: Term = 0,
        node: "AnyNode" = None,
        commands: "AnyCommands" = None,
        invariants: "AnyInvariants" = None,
        **settings: object,
    ) -> None:
        rulebook = Rulebook.of(rules, node, commands, invariants)
        config = rulebook.supported_config(config_for_new_cluster(with_settings(config, settings)))
        if size is None:
            size = len(placed_servers(config)) or count_servers(logs) or DEFAULT_SIZE
        scenario = Scenario(
            size=size,
            seed=seed,
            config=config,
            rules=rulebook.names(),
            logs=cast("Mapping[ServerId, str]", logs),  # Scenario converts the other forms
            term=term,
            application=rulebook.application_names(),
        )
        self._simulation = Simulation(scenario, rulebook, new_trace(trace, scenario), checks)
        """The only reference to the run, which `switch_run` replaces."""
        self._simulation.relations.clusters = [weakref.ref(self)]
        if note := timer_note(config):
            # The user's line is above the wrappers of `takes_settings` and `public_class`.
            warnings.warn(note, stacklevel=4)

    def _fixed(self) -> Cluster:
        """The cluster that always points at this run. It is made on demand and held weakly."""
        simulation = self._simulation
        relations: RunRelations[Cluster, Simulation] = simulation.relations
        with HANDLES_LOCK:
            cluster = relations.fixed() if relations.fixed else None
            if cluster is None:
                cluster = new_handle(simulation)
                relations.fixed = weakref.ref(cluster)
            return cluster

    @property
    def _world(self) -> SimWorld:
        return self._simulation.world

    @property
    def _rules(self) -> Rulebook:
        return self._simulation.initial_rules

    def __repr__(self) -> str:
        facts: dict[str, object] = {"servers": len(self.server_ids), "now_ms": self.now_ms}
        lock = self._lock
        # JupyterLab's debugger lists variables from another thread, while a rule that it has
        # stopped holds the lock. Waiting for that would hang the kernel.
        if not lock.acquire(timeout=REPR_WAIT_S):
            return summary(self, **facts)
        try:
            if self._simulation.checks.is_enabled and self._simulation.violations:
                facts["violations"] = len(self._simulation.violations)
            return summary(self, "leader", **facts)
        finally:
            lock.release()

    def _repr_html_(self) -> str | None:
        if not self._simulation.has_trace:
            return None
        with self._lock:
            return f"<p {NO_MATH}>{escape(repr(self))}</p>{self.servers._repr_html_()}"

    @classmethod
    def from_scenario(
        cls,
        scenario: Scenario,
        rules: "AnyRules" = None,
        *,
        trace: bool = True,
        checks: "CheckLevel" = True,
        node: "AnyNode" = None,
        commands: "AnyCommands" = None,
        invariants: "AnyInvariants" = None,
        workload: AnyPrograms = None,
    ) -> Cluster:
        """Create a cluster at time 0, with a scenario's actions scheduled.

        Args:
            scenario: The run to repeat, from `cluster.scenario` or `Scenario.load`.
            rules: Rules to use instead of those that the scenario names. You must pass your own
                rules here, since a scenario can import code only from raftcore.
            trace: Whether to keep the events.
            checks: Whether to check Raft's invariants, as for `Cluster`.
            node: Your own Raft. Required if the scenario used one.
            commands: Your own commands, as for `Cluster`. Required if the scenario used any.
            invariants: Your own invariants. Required if the scenario used any; `[]` drops them.
            workload: Your client programs. Required if the scenario used any. A dict gives them
                other names: `{"worker": fixed_worker}`.

        Raises:
            UnknownRulesError: The scenario needs functions or a node that you did not pass.
            ControlError: The scenario comes from a live run.
            ConfigError: An argument is invalid. An invalid action raises the same errors as `act`.
        """
        check_repeatable(scenario)
        # A scenario lists its node among its rules. A node that is passed in replaces that one.
        names = [name for name in scenario.rules if node is None or name.rule != NODE]
        if rules is None and names:
            rules = Rulebook.named(names)
        rules = Rulebook.of(rules, node, commands, invariants, workload)
        if not rules.commands:
            refuse_missing("commands", {command.name for command in scenario.commands})
        if invariants is None and not rules.invariants:
            refuse_missing("invariants", {invariant.rule for invariant in scenario.invariants})
        cluster = cls(
            scenario.size,
            scenario.seed,
            scenario.config,
            rules,
            trace=trace,
            checks=checks,
            logs=scenario.logs,
            term=scenario.term,
        )
        custom_commands = cluster.scenario.commands
        parsed_actions = [parse_action(action, custom_commands) for action in scenario.actions]
        scenario = replace(scenario, actions=tuple(map(check_action, parsed_actions)))
        simulation_of(cluster).repeat(scenario_requests(scenario))
        return cluster

    def close(self) -> None:
        """End the run and stop its nodes' processes. You can still inspect and fork it.

        This also happens at the end of a `with` block, on garbage collection and when Python exits.
        """
        with self._lock:
            self._simulation.step_guard.close()
            self._world.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    # ---- URLs

    def to_url(self, site: str, *, caption: str = "") -> str:
        """Return a link that opens this run, at this moment, on the lab's website.

        Args:
            site: The address of the site's front page, such as `https://example.org/raft/`.
            caption: Plain text to show above the lab, such as a task. At most 500 characters.

        Raises:
            ConfigError: The address or the caption is invalid.
            ControlError: The run uses your own functions or nodes, is too large, or has no trace.
        """
        unchecked_site: object = site
        if not isinstance(unchecked_site, str) or not re.fullmatch(r"[^\s#?]+", unchecked_site):
            raise ConfigError(
                f"site={short_repr(site)} must be the address of the site's front page, "
                'such as "https://example.org/raft/"'
            )
        fragment = replace(shared_run_of(self, self._simulation), caption=caption).fragment()
        return f"{site.removesuffix('index.html').rstrip('/')}/lab/{fragment}"

    @classmethod
    def from_url(cls, url: str) -> Cluster:
        """Replay the run in a link, up to the link's moment. Later actions stay scheduled.

        If a release has corrected the run since the link was made, it opens with a warning.

        Args:
            url: A link from `to_url` or from the lab.

        Raises:
            FileError: The link is damaged, or needs a newer version of the lab.
            UnknownRulesError: The link names a rule that is not part of `raftcore`.
        """
        cluster, warning = open_shared_run(cls, SharedRun.read(url))
        if warning:
            warnings.warn(warning, stacklevel=3)
        return cluster

    # ---- forks

    def fork(self, at_ms: float | None = None, *, reference: Rules | None = None) -> Cluster:
        """Return an independent copy of this run, as it is now or as it was earlier.

        The past is replayed from the latest savepoint before that time. Your own rules, nodes and
        client programs can't be copied, so they are replayed in full, and a rule's error is raised
        again. Actions that were already scheduled at that time stay scheduled, but the later
        actions of a loaded scenario are dropped.

        Args:
            at_ms: The simulated time, by default now. The fork includes the actions taken then.
            reference: Rules to compare the custom ones with; see `rule_difference`.

        Raises:
            ConfigError: The time is outside the run.
            RuleError: The replay differs, because a custom rule, command or node is not
                deterministic, or its code has changed since the run began.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> cluster.run_for(500)
            >>> cluster.fork(at_ms=200).now_ms
            200.0
        """
        parent = self._fixed()
        moment = parent.now_ms
        if at_ms is not None:
            moment = simulation_of(parent).intended_time(check_time("fork at", at_ms))
        fork = begin_fork(parent, moment, reference=reference)
        fork.run_to(moment)
        return fork

    @property
    def origin(self) -> ForkPoint | None:
        """Where this run was forked from another one; None if it is not a fork."""
        return self._simulation.relations.origin

    @property
    def forks(self) -> tuple[Cluster, ...]:
        """The forks of this run that are still referenced, by fork time and then by creation."""
        forks = [cluster_of(fork) for fork in live_targets(self._simulation.relations.forks)]
        forks.sort(key=lambda fork: fork.origin.at_ms if fork.origin else 0.0)
        return tuple(forks)

    def __reduce__(self) -> str:
        return self._simulation.__reduce__()  # raises, also for a shallow copy

    # ---- state

    @property
    def checks(self) -> CheckLevel:
        """Whether Raft's invariants are checked: True, False or "full"."""
        return self._simulation.requested_checks

    @property
    def now_ms(self) -> float:
        """The simulated time, in milliseconds since the start of the run."""
        return self._world.now_ms

    @property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The names of all servers, including crashed and removed ones."""
        return tuple(self._world.server_ids)

    @property
    def config(self) -> Config:
        """The current configuration of this cluster. `scenario.config` is the initial one."""
        return self._world.config

    @property
    def trace(self) -> Trace:
        """All events so far.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        return self._simulation.require_trace()

    @property
    def view(self) -> ClusterView:
        """The lower-level state, for `why_no_leader(view)` and the like, as an immutable value.

        It has the links and the messages in flight. To read a server, use `servers`.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        return self._simulation.view

    @property
    def servers(self) -> Servers:
        """The live, read-only servers, by name: `cluster.servers["S1"].kv_store`.

        Raises:
            ControlError: The cluster keeps no trace.
        """
        _ = self.trace  # raises if there is none
        return Servers(self)

    @property
    def violations(self) -> tuple[Violation, ...]:
        """The first few violations of each invariant so far, oldest and most direct first.

        Raises:
            ControlError: The cluster was created with `checks=False` or `trace=False`.
            RuleError: There is no violation, but one of your invariants has not been able to check
                the store, as when it reads a missing key. Conditions of `run_until` are exempt.
        """
        simulation = self._simulation
        with simulation.lock:
            violations = simulation.violations
            if simulation.world.invariants and not violations and not simulation.is_advancing:
                simulation.world.invariants.require_checked(self.totals.answered > 0)
            return violations

    @property
    def rule_difference(self) -> Violation | None:
        """The first call in which a custom rule behaved differently from its reference, or None.

        To compare your rules with Raft's own, pass `Rulebook(everywhere=mine, reference=Rules())`.
        """
        return self._simulation.checks.rule_difference

    @property
    def situations(self) -> dict[str, int]:
        """The situations that this run covered, each with its first position in the trace.

        Raises:
            ControlError: The cluster was created with `checks=False` or `trace=False`.
        """
        with self._lock:
            return dict(self._simulation.checks.update_monitor().coverage.first_seen)

    @property
    def leader(self) -> ServerId | None:
        """The running leader of the highest term that a majority follows, or None.

        The column `leader` of `recording.servers_at()` needs no majority, so it can name a server
        while this is None.
        """
        return self.view.leader if self._simulation.has_trace else self._world.leader

    @property
    def followers(self) -> tuple[ServerId, ...]:
        """The running followers, even if paused or cut off, and candidates that lost to `leader`.

        If a Raft reports only whether it leads, these are the running servers that don't.
        """
        with self._lock:
            servers = self._world.servers
            states = {name: server.node.state for name, server in servers.items() if server.alive}
            leader = None if is_former_task() else self.leader
            return followers_among(states, leader)

    @property
    def totals(self) -> Totals:
        """The latest term and commit index, and counts of messages and commands. Needs no trace."""
        with self._lock:
            return self._world.totals

    @property
    def scenario(self) -> Scenario:
        """The Config, seed and actions so far, from which `from_scenario` repeats a run."""
        with self._lock:
            return replace(
                self._world.scenario,
                actions=self._world.rules.as_taken(self._simulation.taken_actions),
                gestures=number_gestures(self._simulation.taken_gestures),
            )

    def files(self, server: ServerId) -> dict[str, bytes]:
        """Return the contents of a server's disk by file name, including unsynced data.

        The format is described in raftcore/storage/wal_format.py.

        Raises:
            ServerNotFound: A name is not in this cluster.
        """
        with self._lock:
            self._world.server(server)  # raises if there is no such server
            return {
                name: bytes(file.content) for name, file in self._world.disks[server].files.items()
            }

    @property
    def recording(self) -> "Recording":
        """This run's data as pandas tables, which grow with the run and can be saved."""
        # imports pandas, which is slow
        from raftcore.recording import Recording  # noqa: PLC0415

        with self._lock:
            if self._recording is None:
                # A lock belongs to one run. So the recording gets it only from a fixed cluster,
                # which a lab never points at another run.
                pause_context = self._lock if self._fixed() is self else nullcontext()
                self._recording = Recording(
                    self, find_violations=self._recorded_violations, paused=pause_context
                )
            return self._recording

    def _recorded_violations(self) -> tuple[Violation, ...]:
        run = self._fixed()
        if simulation_of(run).checks.is_enabled:
            return simulation_of(run).violations
        return check_trace(run.trace, run.scenario.config)

    def as_code(self) -> str:
        """Return Python code that repeats this run up to now, for a notebook cell."""
        with self._lock:
            return as_code(
                self.scenario,
                self.now_ms,
                trusted=True,
                state_invariants=self.checks == "full",
                reference=self._rules.reference_names(),
                programs=self._world.rules.program_sources(),
            )

    def as_test(self) -> str:
        """Return a pytest test that repeats the run and asserts leader, log, store and answers."""
        with self._lock:
            self._simulation.complete_moment()  # a test can't stop between two events of one moment
            return as_test(
                self.scenario,
                self.now_ms,
                self.view,
                trusted=True,
                state_invariants=self.checks == "full",
                reference=self._rules.reference_names(),
                programs=self._world.rules.program_sources(),
            )

    # ---- time

    def run_for(self, duration_ms: float) -> None:
        """Run the cluster for a period of simulated time.

        Args:
            duration_ms: Simulated milliseconds, 0 or more.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> cluster.run_for(500)
            >>> cluster.now_ms
            500.0
        """
        duration_ms = check_time("run for", duration_ms)
        simulation = self._simulation
        with simulation.own_clock():
            if self.now_ms + duration_ms > LONGEST_MS:
                raise ConfigError(
                    f"can't run for {duration_ms:g} ms: the run is at {self.now_ms:,g} ms and "
                    f"can't go past {LONGEST_MS:g} ms"
                )
            simulation.run_for(duration_ms)
        require_same_run(simulation, self._simulation)

    def run_to(self, at_ms: float) -> None:
        """Run the cluster up to and including a point in time.

        Args:
            at_ms: Simulated milliseconds since the start of the run.

        Raises:
            ControlError: That time has passed. Use `fork` to go back.
        """
        at_ms = check_time("run to", at_ms)
        simulation = self._simulation
        with simulation.own_clock():
            if is_later(self.now_ms, at_ms):
                raise ControlError(
                    f"the run is already at {precise_time(self.now_ms)}; "
                    f"fork(at_ms={at_ms:.13g}) creates a run that continues from there"
                )
            relations = simulation.relations
            # A new fork has a `replay_parent` until it has replayed the past up to the fork's time.
            # Meanwhile the user's code shows no output and ignores breakpoints.
            with unattended() if relations.replay_parent else nullcontext():
                simulation.run_to(max(at_ms, simulation.world.now_ms))
            if relations.replay_parent and relations.origin and relations.origin.at_ms == at_ms:
                self._complete_fork(relations.replay_parent)
        require_same_run(simulation, self._simulation)

    def _complete_fork(self, parent: Cluster) -> None:
        """Check the replayed past, share it with the parent, and release the parent."""
        self._check_past(parent)
        if self._simulation.has_trace:
            self.trace.inherit_replayed(parent.trace)
        self._simulation.relations.replay_parent = None

    def _check_past(self, parent: Cluster) -> None:
        """Raise RuleError if this fork differs from its origin. Only custom code can cause that."""
        parent_simulation = simulation_of(parent)
        with parent_simulation.lock:  # another thread may be running it
            differing_commands = self._world.commands.differing_from(
                parent_simulation.world.commands
            )
        if differing_commands:
            # These custom commands had other results in the replay. Other custom code may have
            # caused that by giving them different entries, so the error names that code too.
            other_code = self._world.custom_rules | self._rules.program_code()
            raise RuleError(different_past_message(other_code | differing_commands))
        custom_code = self._world.custom_rules | self._rules.application_code()
        if not custom_code or not self._simulation.has_trace:
            return
        if not has_same_past(self.trace, parent.trace, self.now_ms):
            repeat = partial(repeat_run, parent.scenario, self.now_ms)
            raise RuleError(
                nondeterministic_node(self._rules, repeat) or different_past_message(custom_code)
            )

    def step(self) -> bool:
        """Run until the next event, and return False if nothing is left to happen."""
        simulation = self._simulation
        with simulation.own_clock():
            return simulation.step()

    def run_until(
        self,
        condition: Callable[[Cluster], object] | Callable[[], object],
        limit_ms: float = 60_000,
    ) -> None:
        """Run the cluster until a condition is true. It is tested after each event.

        Args:
            condition: A function that takes the cluster, or no arguments.
            limit_ms: How long to wait, in simulated milliseconds.

        Raises:
            ConditionNotReached: The condition is still false after `limit_ms`.
            ConfigError: The condition returns something that is always true, such as a method, a
                generator or a list of booleans.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> cluster.run_until(lambda cluster: cluster.servers["S1"].commit_index == 1)
        """
        self._run_until(condition, limit_ms, after=frozenset(), runs_to_limit=True)

    def _run_until(
        self,
        condition: Callable[[Cluster], object] | Callable[[], object],
        limit_ms: float,
        after: AbstractSet[type[Event]],
        runs_to_limit: bool,
    ) -> None:
        limit_ms = check_time("wait for", limit_ms)
        # Try without arguments first. Otherwise `lambda old=old: …` would get the cluster as `old`.
        if takes_no_arguments(condition):
            is_reached = condition
        elif takes_one_argument(condition):
            is_reached = partial(cast("Callable[[Cluster], object]", condition), self)
        else:
            raise ConfigError(
                f"{short_repr(condition)} is not a condition; pass a function of the cluster: "
                "lambda cluster: cluster.leader is not None. To let time pass, use run_for"
            )
        name = getattr(condition, "__name__", "it")
        simulation = self._simulation

        def is_reached_in_this_run() -> object:
            has_reached = is_reached()
            refuse_if_always_true(has_reached)
            require_same_run(simulation, self._simulation)
            return has_reached

        with simulation.own_clock():
            simulation.run_until(is_reached_in_this_run, name, limit_ms, after, runs_to_limit)

    def run_until_finished(self, *clients: ClientId, limit_ms: float = 60_000) -> None:
        """Run the cluster until the client programs of its workload have ended.

        Like the other methods that run the cluster, this one raises no error for a violation of
        Raft's invariants or your own, so follow it with `assert not cluster.violations` in a test.

        Args:
            *clients: The clients to wait for, such as "C101", if the others never finish. By
                default, all.
            limit_ms: How long to wait, in simulated milliseconds.

        Raises:
            RuleError: Any of the programs has returned False or raised an exception, as when an
                `assert` fails. The run can go on.
            ControlError: No client program is running, or one of these clients has none.
            ConditionNotReached: A program has not ended after `limit_ms`. The message says where
                each one waits.

        Examples:
            >>> async def visitor(client):
            ...     await client.append("visits", "x")
            >>> cluster = Cluster(size=3)
            >>> cluster.start_workload(visitor, clients=2)
            >>> cluster.run_until_finished()
            >>> assert not cluster.violations
            >>> cluster.client().get("visits")
            'xx'
        """
        limit_ms = check_time("wait for", limit_ms)
        with self._simulation.own_clock():
            self._wait_for_programs(clients, limit_ms)

    def _wait_for_programs(self, clients: Sequence[ClientId], limit_ms: float) -> None:
        self.run_for(0)  # a replay may start its workload at this time
        simulation = self._simulation
        programs = self._world.programs
        if not programs or self._world.stop_workload is None:
            raise ControlError("no client program is running; start_workload(program) starts one")
        names = [program.client for program in programs]
        for client in clients:
            if client not in names:
                raise ControlError(
                    f"{short_repr(client)} is not a client with a program; choose from "
                    f"{', '.join(names)}"
                )
        awaited_programs = [program for program in programs if program.client in (clients or names)]
        end_ms = self.now_ms + limit_ms
        # the end of a program is not an event, so run_until would not notice it
        raise_first_failure(programs)
        while any(program.is_unfinished for program in awaited_programs):
            if self.now_ms >= end_ms:
                raise ConditionNotReached(
                    f"the client programs have not finished after {precise_time(limit_ms)}: "
                    f"{describe_waits(programs)}"
                )
            self.run_to(min(self.now_ms + PROGRAM_POLL_MS, end_ms))
            require_same_run(simulation, self._simulation)
            raise_first_failure(programs)

    def run_until_elected(self, limit_ms: float = 60_000) -> ServerId:
        """Run until the cluster has a new leader that a majority follows. This needs no trace.

        If there is a `leader` already, this waits for the leader of a later term. To wait for all
        servers, use `run_until_converged`.

        Args:
            limit_ms: How long to wait, in simulated milliseconds.

        Returns:
            The leader's name, which is now also `cluster.leader`.

        Raises:
            ConditionNotReached: There is no new leader within `limit_ms`.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> cluster.run_until_elected() == cluster.leader
            True
        """
        return self._wait_for_leader(Simulation.run_until_elected, limit_ms)

    def run_until_converged(self, limit_ms: float = 60_000) -> ServerId:
        """Run until every running member has applied one leader's whole log, and has its store.

        Learners count, and so do members that are paused or cut off. Crashed and removed servers
        don't. A membership change or leadership transfer must have ended.

        If all this holds already, no time passes, even if the leader has just been cut off or a
        command is on its way to it. So wait for a submitted command's `result()` first. If a Raft
        hides its log, only the entries that a server has applied count. With `no_op=False`, entries
        that wait for a new leader's first write must only be in all logs, unless a member has
        already applied them.

        Under a workload, this waits for a lull in the writes, so it does not measure how long a
        follower takes to catch up. For that, note the leader's `commit_index`, and use `run_until`
        to wait until the follower's has reached it.

        Args:
            limit_ms: How long to wait, in simulated milliseconds.

        Returns:
            The leader's name.

        Raises:
            ConditionNotReached: The cluster has not converged within `limit_ms`, as under a busy
                workload. The message says who is behind and why. If the stores have diverged, as
                after a lost write, or a member has halted by itself, it says so, and may be raised
                before the limit.
            ControlError: The cluster has `trace=False`.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> cluster.client().set("city", "Oslo")
            True
            >>> leader = cluster.run_until_converged()
            >>> [server.kv_store["city"] for server in cluster.servers.values()]
            ['Oslo', 'Oslo', 'Oslo']
        """
        return self._wait_for_leader(Simulation.run_until_converged, limit_ms)

    def _wait_for_leader(
        self, wait: Callable[[Simulation, float], ServerId], limit_ms: float
    ) -> ServerId:
        simulation = self._simulation
        with simulation.own_clock():
            try:
                leader = wait(simulation, check_time("wait for", limit_ms))
            except ConditionNotReached:
                require_same_run(simulation, self._simulation)  # Undo may have removed the cause.
                raise
        require_same_run(simulation, self._simulation)
        return leader

    # ---- actions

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

    def _act_on_servers(self, server_actions: Sequence[ProcessAction]) -> None:
        self._simulation.act_on_servers(server_actions)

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

    # ---- clients

    def submit(
        self, command: Command | str, *, client: ClientId = "C1", through: ServerId | None = None
    ) -> ClientOperation:
        """Submit a client's command without waiting for the answer. No time passes.

        Args:
            command: Text such as "SET city Oslo".
            client: The client's name. A client sends its commands one at a time, in order.
            through: The server to try first; by default the leader that the client knows. A client
                that needs a session still opens it at the server that answered last.

        Returns:
            The operation, with `done()`, `result()`, and attributes such as `latency_ms`.

        Raises:
            CommandError: The command is invalid or too large.
            ConfigError: It is a lease read, but the cluster has no `leader_guard`.

        Examples:
            >>> cluster = Cluster(size=3)
            >>> write = cluster.submit("SET city Oslo")
            >>> write.done()
            False
            >>> write.result()
            True
        """
        return ClientOperation(partial(simulation_of, self), command, client, through)

    def client(self, name: ClientId = "C1") -> Client:
        """Return a client, whose `set`, `get` and other methods wait for the answer.

        Args:
            name: C1, C2 and so on. A client is created on first use.

        Raises:
            ClientNotFound: The name does not have this form.
        """
        with self._lock, Uninterrupted(), self._simulation.step_guard:
            self._world.client(name)
        return Client(name, partial(simulation_of, self))


def begin_fork(
    cluster: Cluster, at_ms: float, without: Collection[int] = (), reference: Rules | None = None
) -> Cluster:
    """Create a fork at a savepoint or at time 0. Its `run_to(at_ms)` then replays the rest.

    Args:
        cluster: The run to fork.
        at_ms: The simulated time at which to fork.
        without: For an Undo, the actions to leave out, as positions in `requested_actions`.
            Unlike another fork, an Undo keeps the actions that are requested after `at_ms`.
        reference: Rules to compare the custom ones with; by default the same as in `cluster`.

    Raises:
        ConfigError: The time is outside the run.
    """
    at_ms = check_time("fork at", at_ms)
    cluster = fixed_run(cluster)
    if at_ms > cluster.now_ms:
        raise ConfigError(
            f"can't fork at {precise_time(at_ms)}: the run has only reached "
            f"{precise_time(cluster.now_ms)}"
        )
    simulation = simulation_of(cluster)
    if reference is None:
        reference = simulation.initial_rules.reference
    with simulation.lock:  # another thread may act, and swap the rules
        functions = simulation.world.rules.functions
        programs = simulation.world.rules.programs
        inherited_requests = simulation.actions_for_fork(at_ms, without)
        later_requests = simulation.actions_after_undo(at_ms, without) if without else []
        savepoints = simulation.savepoints_for_fork(at_ms, without)
        # An Undo keeps the later actions, so the numbers that were drawn for them stay used.
        drawn_ms = inf if without else at_ms
        randoms = {
            name: random.fork(drawn_ms) for name, random in simulation.caller_randoms.items()
        }
    rules = replace(
        simulation.initial_rules, functions=functions, programs=programs, reference=reference
    )
    with unattended():
        fork = cluster.from_scenario(
            simulation.world.scenario, rules, trace=simulation.has_trace, checks=cluster.checks
        )
        simulation_of(fork).begin_replay(
            simulation, savepoints, inherited_requests + later_requests
        )
    simulation_of(fork).caller_randoms = randoms
    relations = simulation_of(fork).relations
    find_parent = partial(_cluster_unless_freed, weakref.ref(simulation))
    relations.origin = ForkPoint(find_parent, at_ms, len(inherited_requests))
    relations.replay_parent = cluster
    with simulation.lock:
        forks = [*live_targets(simulation.relations.forks), simulation_of(fork)]
        simulation.relations.forks = [weakref.ref(run) for run in forks]
    return fork


def cluster_of(simulation: Simulation) -> Cluster:
    """The first of the users' clusters that point at this run, or a new one if none is left."""
    with HANDLES_LOCK:
        clusters: list[Cluster] = live_targets(simulation.relations.clusters)
        if not clusters:
            clusters = [new_handle(simulation)]
        simulation.relations.clusters = [weakref.ref(cluster) for cluster in clusters]
        return clusters[0]


def _cluster_unless_freed(reference: weakref.ref[Simulation]) -> Cluster | None:
    simulation = reference()
    return None if simulation is None else cluster_of(simulation)


def new_handle(simulation: Simulation) -> Cluster:
    """A cluster for an existing run. This skips `__init__`, which would start a new run."""
    cluster = object.__new__(Cluster)
    cluster._simulation = simulation
    return cluster


def open_shared_run(cluster_type: type[Cluster], shared_run: SharedRun) -> tuple[Cluster, str]:
    """Replay a link. Returns the cluster, and a warning if its run may differ, or else ""."""
    past = shared_run.scenario.until(shared_run.at_ms)
    checks: CheckLevel = "full" if shared_run.full_checks else True
    cluster = cluster_type.from_scenario(replace(past, actions=()), checks=checks)
    requests = scenario_requests(shared_run.scenario, shared_run.at_ms)
    try:
        with suppress(RuleError):  # a rule's error may have ended the run at this moment
            simulation_of(cluster).repeat(requests[: len(past.actions)])
            replay_to(cluster, shared_run.at_ms)
    except ControlError as error:
        raise FileError(f"{OTHER_VERSION}: its run can't be repeated here ({error})") from None
    warning = ""
    if not shared_run.matches(cluster.trace):
        warning = changed_run_warning("link", simulation_of(cluster))
    for request in requests[len(past.actions) :]:
        with simulation_of(cluster).one_gesture(resume=request.gesture):
            simulation_of(cluster).act(request.action)
    return cluster, warning


def replay_to(cluster: Cluster, at_ms: float) -> None:
    """Run to this time, leaving out the scheduled actions that are refused.

    In a run that a release has corrected, a saved action may no longer be possible.
    """
    simulation = simulation_of(cluster)
    while True:
        refused_count = len(simulation.refused_actions)
        try:
            cluster.run_to(at_ms)
        except RaftLabError:
            if len(simulation.refused_actions) == refused_count:
                raise
        else:
            return


@unattended()
def repeat_run(scenario: Scenario, until_ms: float, rules: Rulebook) -> None:
    """Repeat a run just to call its custom code again. Any error that it raises is ignored."""
    with suppress(Exception), Cluster.from_scenario(scenario, rules, checks=False) as cluster:
        cluster.run_to(until_ms)


def simulation_of(cluster: Cluster) -> Simulation:
    """A cluster's engine, for the lab, hunts and studies. Users don't see it among its members."""
    return cluster._simulation  # noqa: SLF001  private to this module
