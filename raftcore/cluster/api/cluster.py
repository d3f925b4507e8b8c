"""`Cluster`: how a simulated cluster is created, shared and forked, and its clients.

Its base classes have the other members: state_properties.py, time_methods.py and action_methods.py.

A lab's thread and a notebook cell may use the same cluster: one lock, held for a few milliseconds
at a time, puts their actions in order.
"""

import re
import warnings
import weakref
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from html import escape
from typing import Self, cast

from msgspec.structs import replace

from raftcore._support.interrupts import Uninterrupted
from raftcore._support.reprs import short_repr, summary
from raftcore._support.small_tables import NO_MATH
from raftcore.arguments.public import public_class
from raftcore.cluster.api.action_methods import ActionMethods
from raftcore.cluster.api.client_api import Client
from raftcore.cluster.api.client_operation import ClientOperation
from raftcore.cluster.api.forks import begin_fork, replay_to
from raftcore.cluster.api.handle import cluster_of, new_handle, simulation_of
from raftcore.cluster.api.shared_run import (
    OTHER_VERSION,
    SharedRun,
    changed_run_warning,
    shared_run_of,
)
from raftcore.cluster.api.time_methods import TimeMethods
from raftcore.cluster.engine.cluster_checks import CheckLevel, new_trace
from raftcore.cluster.engine.fork_point import ForkPoint
from raftcore.cluster.engine.requests import scenario_requests
from raftcore.cluster.engine.run_relations import HANDLES_LOCK, RunRelations, live_targets
from raftcore.cluster.engine.simulation import Simulation
from raftcore.consensus.rule_table import Rules
from raftcore.errors import (
    ConfigError,
    ControlError,
    FileError,
    RuleError,
)
from raftcore.explain.short_timers import timer_note
from raftcore.formats.migrations.tasks import config_for_new_cluster
from raftcore.formats.scenario import Scenario, check_repeatable
from raftcore.statemachine.command_text import parse_action
from raftcore.user_code.applications.client_programs import AnyPrograms
from raftcore.user_code.applications.commands import AnyCommands
from raftcore.user_code.applications.invariants import AnyInvariants
from raftcore.user_code.common.names import refuse_missing
from raftcore.user_code.rulebook import AnyNode, Rulebook
from raftcore.vocabulary.actions import check_action
from raftcore.vocabulary.basic_types import ClientId, ServerId, Term
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.config import Config, takes_settings, with_settings
from raftcore.vocabulary.custom_rule import NODE
from raftcore.vocabulary.initial_logs import AnyLogs, count_servers
from raftcore.vocabulary.regions import placed_servers
from raftcore.vocabulary.validation import check_time

DEFAULT_SIZE = 5
DEFAULTS = Config()
NO_LOGS: Mapping[ServerId, str] = {}

type AnyRules = Rules | Mapping[ServerId, Rules] | Rulebook | None


REPR_WAIT_S = 0.5
"""How long `repr` waits for the run's lock. After that, it omits the leader and violations."""


@public_class
class Cluster(ActionMethods, TimeMethods):
    """A Raft cluster with a replicated key-value store, in simulated time.

    Time passes only while you run the cluster, as with `run_for`, or wait for a client's command.
    The same arguments and actions always produce the same run. In a lab, the cluster is always the
    run that the lab controls, also after Undo, a fork or a recipe.

    Args:
        size: The number of servers, from 1 to 99. They are named S1, S2 and so on. The default is
            5, or the servers that `regions` or `logs` names.
        seed: The integer from which all random choices follow.
        config: Timeouts, network delays and Raft's extensions. The default is the paper's Raft;
            `PRODUCTION` adds pre-vote, check-quorum and the leader guard.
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
                cluster = new_handle(Cluster, simulation)
                relations.fixed = weakref.ref(cluster)
            return cluster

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
        fragment = replace(shared_run_of(self), caption=caption).fragment()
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
        forks = [
            cluster_of(Cluster, fork) for fork in live_targets(self._simulation.relations.forks)
        ]
        forks.sort(key=lambda fork: fork.origin.at_ms if fork.origin else 0.0)
        return tuple(forks)

    def __reduce__(self) -> str:
        return self._simulation.__reduce__()  # raises, also for a shallow copy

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
        warning = changed_run_warning("link", cluster)
    for request in requests[len(past.actions) :]:
        with simulation_of(cluster).one_gesture(resume=request.gesture):
            simulation_of(cluster).act(request.action)
    return cluster, warning
