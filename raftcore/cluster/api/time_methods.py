"""The methods of `Cluster` that let time pass. Only one thread at a time does so (`own_clock`)."""

from collections.abc import Callable, Sequence
from collections.abc import Set as AbstractSet
from contextlib import nullcontext
from functools import partial
from typing import Self, cast

from raftcore._support.arguments import takes_no_arguments, takes_one_argument
from raftcore._support.console import unattended
from raftcore._support.reprs import short_repr
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import LONGEST_MS
from raftcore.cluster.api.conditions import refuse_if_always_true
from raftcore.cluster.api.forks import complete_fork
from raftcore.cluster.api.state_properties import StateProperties
from raftcore.cluster.engine import waits
from raftcore.cluster.engine.simulation import Simulation
from raftcore.cluster.state.program_state import describe_waits, raise_first_failure
from raftcore.errors import (
    ConditionNotReached,
    ConfigError,
    ControlError,
)
from raftcore.trace.handle import require_same_run
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.times import is_later, precise_time
from raftcore.vocabulary.validation import check_time

PROGRAM_POLL_MS = 10.0
"""How often `run_until_finished` looks at the client programs."""


@public_class
class TimeMethods(StateProperties):
    """Runs a cluster for a time, or until something holds."""

    def run_for(self, duration_ms: float) -> None:
        """Run the cluster for a period of simulated time.

        Args:
            duration_ms: Simulated milliseconds, 0 or more.

        Examples:
            >>> from raftcore import Cluster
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
                complete_fork(self, relations.replay_parent)
        require_same_run(simulation, self._simulation)

    def step(self) -> bool:
        """Run until the next event, and return False if nothing is left to happen."""
        simulation = self._simulation
        with simulation.own_clock():
            return simulation.step()

    def run_until(
        self,
        condition: Callable[[Self], object] | Callable[[], object],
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
            >>> from raftcore import Cluster
            >>> cluster = Cluster(size=3)
            >>> cluster.run_until(lambda cluster: cluster.servers["S1"].commit_index == 1)
        """
        self._run_until(condition, limit_ms, after=frozenset(), runs_to_limit=True)

    def _run_until(
        self,
        condition: Callable[[Self], object] | Callable[[], object],
        limit_ms: float,
        after: AbstractSet[type[Event]],
        runs_to_limit: bool,
    ) -> None:
        limit_ms = check_time("wait for", limit_ms)
        # Try without arguments first. Otherwise `lambda old=old: …` would get the cluster as `old`.
        if takes_no_arguments(condition):
            is_reached = condition
        elif takes_one_argument(condition):
            is_reached = partial(cast("Callable[[Self], object]", condition), self)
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
            waits.run_until(
                simulation, is_reached_in_this_run, name, limit_ms, after, runs_to_limit
            )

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
            >>> from raftcore import Cluster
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
            >>> from raftcore import Cluster
            >>> cluster = Cluster(size=3)
            >>> cluster.run_until_elected() == cluster.leader
            True
        """
        return self._wait_for_leader(waits.run_until_elected, limit_ms)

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
            >>> from raftcore import Cluster
            >>> cluster = Cluster(size=3)
            >>> cluster.client().set("city", "Oslo")
            True
            >>> leader = cluster.run_until_converged()
            >>> [server.kv_store["city"] for server in cluster.servers.values()]
            ['Oslo', 'Oslo', 'Oslo']
        """
        return self._wait_for_leader(waits.run_until_converged, limit_ms)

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
