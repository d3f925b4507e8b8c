"""Executes a run: simulated time passes, scheduled actions are taken, and checks see what happened.

A step is one call from the clock's queue: a message arrives, a timer expires or a sync ends. Every
way to let time pass ends in `_advance_time`, and every requested action in `_apply`. Time passes
up to a given moment in `_run_batch`, and step by step in `_step_until`, for waits.py.

Steps run in batches of at most STEPS_PER_BATCH, inside three context managers:

- `lock`, so that whatever another thread does, such as a lab's player, falls between two steps.
- `Uninterrupted`, which delays a keyboard interrupt until the current step is complete.
- `step_guard`, which ends the run if an error leaves a step half done.

A public call that lets time pass holds `own_clock()` for the whole call. Between its batches,
other threads can read and act, but they can't advance the clock.

In slow motion, a call waits for a lab's `pace` before its steps and actions, outside these context
managers. It takes the same steps, and tests its condition after the same ones.

An action is first requested, and then taken, either at once or at a scheduled time. A gesture is
the group of actions from one call or click. A fork is a new run that repeats this one up to some
moment, perhaps without some actions; that is how Undo works. To save time, a fork starts from a
savepoint, which is a copy of the world. Regular savepoints are spread over the whole run, and Undo
savepoints are taken just before a user's actions.
"""

import math
from _thread import RLock
from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from functools import partial
from heapq import heappop, heappush
from typing import Any, NamedTuple, Self

from msgspec.structs import replace

from raftcore._support.interrupts import Uninterrupted
from raftcore._support.locks import is_held_here
from raftcore._support.reprs import summary
from raftcore.arguments.scalars import LONGEST_MS
from raftcore.checks.violation import Violation
from raftcore.cluster.clients.caller_random import CallerRandom
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.drivers.workload import with_default_clients
from raftcore.cluster.engine.apply_action import (
    Handler,
    ProcessAction,
    apply_action,
    check_process_action,
)
from raftcore.cluster.engine.cluster_checks import CheckLevel, ClusterChecks
from raftcore.cluster.engine.gestures import Gesture, GestureTracker
from raftcore.cluster.engine.pace import Pace
from raftcore.cluster.engine.requests import RequestedAction
from raftcore.cluster.engine.run_progress import RunProgress
from raftcore.cluster.engine.run_relations import RunRelations
from raftcore.cluster.network.clock import VirtualClock
from raftcore.cluster.state.lease_reads import check_leases_of_command, check_leases_of_workload
from raftcore.cluster.state.savepoints import (
    MAX_SAVEPOINTS,
    QUIET_SHARE,
    SAVEPOINT_EVERY,
    UNDO_SHARE,
    RunSavepoint,
    copy_world,
    thin_copies,
    with_undo_savepoint,
)
from raftcore.cluster.state.world import SimWorld
from raftcore.errors import (
    ControlError,
    IncompleteStepError,
    NotSendableError,
    RaftLabError,
)
from raftcore.formats.migrations.tasks import is_former_task
from raftcore.formats.scenario import Scenario
from raftcore.server import Server
from raftcore.statemachine.command_text import parse_command
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.user_code.applications.commands import CommandSet
from raftcore.user_code.common.rule_code import ProgramSources
from raftcore.user_code.common.step_guard import StepGuard, is_refusal
from raftcore.user_code.common.supervisor import RuleSupervisor
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary.actions import Action, MessageAction, StartWorkload, Submit, check_action
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Command
from raftcore.vocabulary.times import is_same_time, precise_time, time_after

STEPS_PER_BATCH = 256
"""How many steps run before another thread may act."""


type RunClock = Callable[[VirtualClock, float, int], bool]
"""A function like `VirtualClock.run`."""

type StepUntil = Callable[[Callable[[], object], float], bool]
"""`Simulation._step_until`, or its counterpart for slow motion."""


def _one_step_per_call(run_one: RunClock) -> RunClock:
    """Call `run_one` once per clock step, so that its timeout applies to each step."""

    def run(clock: VirtualClock, until_ms: float, limit: int) -> bool:
        # a generator would hide the line that raised StopIteration
        for _ in range(limit):  # noqa: SIM110
            if run_one(clock, until_ms, 1):
                return True
        return False

    return run


def _catch_up_messages(world: SimWorld, actions: list[Action]) -> int:
    """Estimate how many messages correct rules may need to bring all servers up to date.

    Each server may need the largest snapshot, and an entry for each action. The actual logs are not
    counted, because a faulty rule may have filled them.
    """
    snapshots = [server.node.state.snapshot for server in world.servers.values()]
    largest_bytes = max((len(snapshot.data) for snapshot in snapshots if snapshot), default=0)
    chunks = largest_bytes // world.config.snapshot_chunk_bytes
    return len(world.servers) * (chunks + len(actions) + world.workload_commands)


class _Scheduled(NamedTuple):
    """A request that needs attention at `due_ms`.

    In a replay, it is first due at its `requested_ms`. Once requested, it is due at its `at_ms`.
    Among equal times, the earliest request is first, and then the lowest `order`. That is the order
    of `requested_actions`, which a fork repeats.
    """

    due_ms: float
    requested_ms: float
    order: int
    request: RequestedAction


class Simulation:
    """The engine of a Cluster: its simulated world, its checks, and the actions taken in it."""

    def __init__(
        self, scenario: Scenario, rules: Rulebook, trace: Trace | None, checks: CheckLevel
    ) -> None:
        self._trace = trace
        self.initial_rules = rules
        """The rules at time 0. `world.rules` has the current ones."""
        self.requested_checks = checks
        has_other_raft = bool(rules.nodes)
        if has_other_raft and isinstance(checks, str) and checks == "full":
            # Fall back to the ordinary checks: the full ones read the built-in Raft's own state.
            checks = True
        self.checks = ClusterChecks(checks, scenario.config, trace, rules.supervised_reference())
        create_world = rules.with_server_limits(
            lambda: SimWorld(scenario, rules, self.checks.emit, self.checks.comparison, trace)
        )
        # custom code already runs while the servers start, and its errors need explaining too
        with StepGuard(VirtualClock(), RuleSupervisor(rules.custom_code()).explain):
            self.world: SimWorld = create_world()
        self.checks.observe(self.world.servers, self.world.disks)

        self.taken_actions: list[Action] = []
        """The actions that were applied so far, in that order. They form the run's scenario."""
        self.taken_gestures: list[Gesture] = []
        """The gesture of each action in `taken_actions`."""
        self._gestures = GestureTracker()
        self.requested_actions: list[RequestedAction] = []
        """All actions in the order of request, including scheduled, refused and undone ones."""
        self._scheduled: list[_Scheduled] = []
        """A heap of the requests that are still to come."""
        self._last_order = 0
        self.caller_randoms: dict[str, CallerRandom] = {}
        """The generator behind `client.random`, for each client that has used it."""

        self.savepoints: list[RunSavepoint] = []
        """The states from which forks can start, oldest first."""
        self._next_savepoint = SAVEPOINT_EVERY
        """The length of the trace at which a savepoint is due."""
        self._undo_savepoints: list[RunSavepoint] = []
        """The states shortly before the latest actions, oldest first."""
        self.expects_undo = False
        """Whether the next action may take an Undo savepoint. A lab sets this in each frame."""

        self._supervise_world()
        self._run_clock: RunClock = self.checks.run
        if rules.server is not Server:  # a custom server class, whose steps have a timeout
            self._run_clock = _one_step_per_call(rules.with_server_limits(self.checks.run))
        self._apply_action: Handler = rules.with_server_limits(apply_action)
        self.lock = RLock()
        self._clock_lock = RLock()
        """Held by the clock's owner, who takes it before `lock`."""
        self.pace: Pace | None = None
        """Set by a lab, which can put calls in slow motion."""
        self.on_progress: Callable[[Simulation], None] | None = None
        """Called after each batch of steps and each action. A challenge saves its run with it."""

        self.relations: RunRelations[Any, Simulation] = RunRelations()

    def _supervise_world(self) -> None:
        self._supervisor = RuleSupervisor(
            self.world.custom_rules, partial(_catch_up_messages, self.world, self.taken_actions)
        )
        self.step_guard = StepGuard(self.world.clock, self._supervisor.explain)

    def __repr__(self) -> str:
        return summary(self, now_ms=round(self.world.now_ms, 1))

    def __reduce__(self) -> str:
        raise NotSendableError(
            "a cluster can't be pickled or copied; send cluster.scenario, "
            "which repeats the run (Cluster.from_scenario(scenario)), or "
            "cluster.recording, which is its data; cluster.fork() makes a copy in this process"
        )

    @property
    def has_trace(self) -> bool:
        """Whether the run keeps its events."""
        return self._trace is not None

    def require_trace(self) -> Trace:
        """The trace. Raises ControlError if the run keeps none."""
        if self._trace is None:
            raise ControlError("this cluster keeps no trace; create it without trace=False")
        return self._trace

    @property
    def view(self) -> ClusterView:
        """The view of the current time. Raises ControlError if the run keeps no trace."""
        with self.lock:
            view = self.require_trace().view()
            now_ms = self.world.now_ms
            return view if view.at_ms == now_ms else replace(view, at_ms=now_ms)

    @property
    def violations(self) -> tuple[Violation, ...]:
        """The violations so far. Raises ControlError if the run is not checked."""
        with self.lock:
            return tuple(self.checks.update_monitor().violations)

    @property
    def is_advancing(self) -> bool:
        """Whether this thread is within a call that lets time pass, as in a condition."""
        return is_held_here(self._clock_lock)

    @property
    def ending_error(self) -> str:
        """The error that interrupted a step and ended the run; "" if there was none."""
        return self.step_guard.cause

    def commands(self) -> CommandSet:
        """The user's own commands."""
        return self.world.commands

    def program_sources(self) -> ProgramSources:
        """How generated code names the client programs."""
        return self.world.rules.program_sources()

    def submitted_count(self, client: ClientId) -> int:
        """How many commands this client has been given."""
        return self.world.clients[client].submitted

    # ---- time

    def own_clock(self) -> RLock:
        """The lock that makes its holder the only one to advance the clock. Calls may be nested.

        It is a bare lock, since an interrupt could keep Python code from releasing it.
        """
        # The clock's owner may be waiting for `lock`. A thread that holds `lock` would deadlock if
        # it waited for the clock, so it just takes `lock` again, which also keeps the owner out.
        return self.lock if is_held_here(self.lock) else self._clock_lock

    def own_clock_if_free(self, stack: ExitStack) -> bool:
        """Own the clock until `stack` closes, or return False at once if it has an owner."""
        # In Pyodide, a lab runs in the owner's thread while a condition sleeps.
        if self.is_advancing:
            return False
        is_acquired = self._clock_lock.acquire(blocking=False)
        if is_acquired:
            stack.push(self._clock_lock)
        return is_acquired

    def intended_time(self, at_ms: float) -> float:
        """The moment of this run that a user means by a time that may have a rounding error."""
        now_ms = self.world.now_ms
        if self._trace is not None:
            return self._trace.intended_time(at_ms, now_ms)
        return now_ms if is_same_time(at_ms, now_ms) else at_ms

    def run_for(self, duration_ms: float) -> None:
        """Run for this long, and also run any step that misses the end by only a rounding error."""
        until_ms = time_after(self.world.now_ms, duration_ms)
        self.run_to(until_ms)
        is_exact = is_former_task() and duration_ms.is_integer()
        while True:
            with self.lock:
                due_ms = self._next_action_ms if is_exact else self.next_ms
            if not is_same_time(until_ms, due_ms):
                return
            self.run_to(due_ms)

    def run_to(self, until_ms: float) -> None:
        """Execute everything up to and including `until_ms`."""
        with closing(RunProgress(until_ms)) as progress:
            while True:
                stop_ms = self.approach(until_ms)
                has_reached_stop = self._run_batch(stop_ms)
                if has_reached_stop and stop_ms == until_ms:
                    return
                progress.show(self.world.now_ms)

    def _run_batch(self, until_ms: float) -> bool:
        """Run one batch of steps, and return whether `until_ms` was reached."""
        with self.lock, Uninterrupted(self.world.clock.stop):
            with self.step_guard:
                is_done = self._advance_time(until_ms, STEPS_PER_BATCH)
            if is_done or self.checks.is_due:
                self.checks.check()
        self._report_progress()
        return is_done

    def _report_progress(self) -> None:
        if on_progress := self.on_progress:
            on_progress(self)

    def _run_due_steps(self) -> None:
        """Execute everything that is due at the current time."""
        now_ms = self.world.now_ms
        is_done = False
        while not is_done:
            is_done = self._run_batch(now_ms)

    def complete_moment(self) -> None:
        """Execute what is left to happen at this time. An interrupted run stays as it is."""
        with suppress(IncompleteStepError):
            self._run_due_steps()

    def step(self) -> bool:
        """Run to the next event, for at most one batch. Return False if nothing is left."""
        return self.as_batch(partial(self.step_to_event, LONGEST_MS))

    def submit_for_user(
        self, command: Command | str, client: ClientId, through: ServerId | None
    ) -> SubmittedCommand:
        """Like `submit`, but raise ConfigError for a lease read if there are no leases."""
        command = self._parsed(command)
        check_leases_of_command(self.world, command)
        return self.submit(command, client=client, through=through)

    def _parsed(self, command: Command | str) -> Command:
        if isinstance(command, str):
            return parse_command(command, self.world.scenario.commands)
        return command

    def submit(
        self, command: Command | str, *, client: ClientId = "C1", through: ServerId | None = None
    ) -> SubmittedCommand:
        """Give a client a command, or the text of one, now."""
        operation = self.act_now(Submit(0.0, client, self._parsed(command), through))
        assert operation is not None  # a Submit that is not refused always begins one
        return operation

    def step_to_event(self, until_ms: float, step_until: StepUntil) -> bool:
        """Step until the trace grows. Return False if nothing is left to happen by `until_ms`."""
        trace = self._trace
        if trace is None:  # events can't be seen, so take one step
            return step_until(lambda: True, until_ms)
        length_before = len(trace)
        return step_until(lambda: len(trace) > length_before, until_ms)

    def _step_until(self, is_done: Callable[[], object], until_ms: float) -> bool:
        """Run single steps until `is_done()` holds after one, but for at most one batch.

        Returns False if it stopped because nothing is left to happen by `until_ms`.
        """
        for _ in range(STEPS_PER_BATCH):
            next_ms = self.next_ms
            if next_ms > until_ms:
                return False
            self._advance_time(next_ms, 1)
            if is_done():
                break
        return True

    @property
    def _next_action_ms(self) -> float:
        return self._scheduled[0].due_ms if self._scheduled else math.inf

    @property
    def next_ms(self) -> float:
        """The time of the next call or action, or infinity if none is due before the time limit."""
        next_ms = self.world.clock.next_ms
        if self._scheduled:
            next_ms = min(next_ms, self._scheduled[0].due_ms)
        return next_ms if next_ms <= LONGEST_MS else math.inf

    def _advance_time(self, until_ms: float, limit: int) -> bool:
        """Run up to `limit` steps, and return whether `until_ms` was reached.

        An action comes after all other events at the same time.
        """
        clock = self.world.clock
        trace = self._trace
        while True:
            action_ms = self._scheduled[0].due_ms if self._scheduled else math.inf
            is_savepoint_due = trace is not None and len(trace) >= self._next_savepoint
            if is_savepoint_due and action_ms > clock.now_ms:
                self._take_savepoint()
            stop_ms = min(until_ms, action_ms)
            if not self._run_steps(stop_ms, limit):
                # The step limit was reached, perhaps because custom rules send messages endlessly.
                action_count = len(self.taken_actions) + self.world.workload_commands
                link_count = len(self.world.servers) ** 2
                pending_count = len(clock.queue)
                heartbeat_ms = self.world.config.heartbeat_ms
                self._supervisor.check_runaway(
                    clock.now_ms, pending_count, limit, action_count + link_count, heartbeat_ms
                )
                return False
            clock.now_ms = max(clock.now_ms, stop_ms)
            if action_ms > until_ms:
                return True
            self._take_scheduled(heappop(self._scheduled))

    def _take_scheduled(self, scheduled: _Scheduled) -> None:
        request = scheduled.request
        was_requested_earlier = request.requested_ms < scheduled.due_ms
        try:
            if was_requested_earlier:
                self._apply(request)
            else:  # a replay has reached the time of the request
                self._request(request)
        except RaftLabError as error:
            if request.was_refused:  # the caller has only let time pass, so name the action
                kind = type(request.action).__name__
                time_text = precise_time(scheduled.due_ms)
                error.args = (f"the {kind} scheduled for {time_text} was refused: {error}",)
            raise

    def _run_steps(self, until_ms: float, limit: int) -> bool:
        try:
            return self._run_clock(self.world.clock, until_ms, limit)
        except RaftLabError as error:
            self.world.rules.note_server_error(error)
            raise

    # ---- slow motion

    def _slowing_pace(self) -> Pace | None:
        """The pace, if this thread's call must wait for it."""
        pace = self.pace
        if pace is None or is_held_here(self.lock) or self.ending_error:
            return None
        return pace if pace.check_in(self) else None

    def as_batch(self, run_steps: Callable[[StepUntil], bool]) -> bool:
        """Call `run_steps` with a way to take steps. In slow motion, each step locks for itself."""
        if self._slowing_pace():
            outcome = run_steps(self._step_slowly_until)
        else:
            with self.lock, Uninterrupted(self.world.clock.stop), self.step_guard:
                outcome = run_steps(self._step_until)
        self._report_progress()
        return outcome

    def _step_slowly_until(self, is_done: Callable[[], object], until_ms: float) -> bool:
        """Do what `_step_until` does, but wait for the pace before each step."""
        for _ in range(STEPS_PER_BATCH):
            with self.lock:
                next_ms = self.next_ms
            if next_ms > until_ms:
                return False
            allowed_ms = self.approach(next_ms)
            with self.lock, Uninterrupted(self.world.clock.stop), self.step_guard:
                next_ms = self.next_ms
                if next_ms > allowed_ms:  # A click has taken that step, or removed it.
                    continue
                self._advance_time(next_ms, 1)
                if is_done():
                    break
        return True

    def approach(self, until_ms: float) -> float:
        """Wait until the pace allows the next step or `until_ms`, and return up to when to run.

        Meanwhile the clock moves at the lab's speed. At full speed, this returns `until_ms`.
        """
        clock = self.world.clock
        while pace := self._slowing_pace():
            with self.lock:
                due_ms = min(self.next_ms, until_ms)
            allowed_ms = pace.wait_for_time(self, clock.now_ms, due_ms)
            if allowed_ms >= due_ms:
                return min(allowed_ms, until_ms)
            with self.lock:
                if clock.now_ms < allowed_ms < self.next_ms:  # A click may have added a step.
                    clock.now_ms = allowed_ms
        return until_ms

    def wait_to_act(self) -> None:
        """In slow motion, wait while the lab is paused. Call this before taking `lock`."""
        while pace := self._slowing_pace():
            if pace.wait_for_action(self, self.world.now_ms):
                return

    # ---- forks

    @property
    def _can_be_copied(self) -> bool:
        """Whether a savepoint would hold all state. Custom code may keep its state anywhere."""
        if self.world.rules.programs:  # a suspended coroutine can't be copied
            return False
        has_other_checks = self.checks.state_invariants or self.checks.comparison
        return not self.world.custom_rules and not has_other_checks

    def _take_savepoint(self) -> None:
        """Add a savepoint, if this run can be copied."""
        assert self._trace is not None
        if not self._can_be_copied:
            self._next_savepoint = len(self._trace) + SAVEPOINT_EVERY
            return
        savepoint = self._savepoint()
        self._next_savepoint = savepoint.position + savepoint.interval
        self.savepoints = thin_copies([*self.savepoints, savepoint], MAX_SAVEPOINTS)
        self.checks.take_savepoint()

    def prepare_undo(self) -> None:
        """Take a savepoint ahead of time, so that the next action need not wait for one."""
        with self.lock:
            is_at_rest = not self.ending_error and self.next_ms > self.world.now_ms
            if is_at_rest and self._is_undo_savepoint_due(UNDO_SHARE / 2):
                self._take_undo_savepoint()

    def _is_undo_savepoint_due(self, share: float) -> bool:
        """Whether the latest Undo savepoint is older than this share of the regular interval."""
        if self._trace is None or not self._can_be_copied:
            return False
        if not self._undo_savepoints:
            return len(self._trace) >= share * SAVEPOINT_EVERY
        latest = self._undo_savepoints[-1]
        return len(self._trace) - latest.position >= share * latest.interval

    @property
    def _is_quiet(self) -> bool:
        """Whether many events have followed the latest action.

        Actions in quick succession probably come from a script, and get no Undo savepoints.
        """
        if not self.taken_actions:
            return True
        trace = self.require_trace()
        events_since = len(trace) - trace.position_before(self.taken_actions[-1].at_ms)
        return events_since >= QUIET_SHARE * SAVEPOINT_EVERY

    def _take_undo_savepoint(self) -> None:
        monitor = self.checks.saved_monitor()
        savepoint = replace(self._savepoint(), is_for_undo=True, monitor=monitor)
        self._undo_savepoints = with_undo_savepoint(self._undo_savepoints, savepoint)

    def _savepoint(self) -> RunSavepoint:
        assert self._trace is not None
        # Build the trace's chunks now, so that the first Undo need not build all of them.
        self._trace.chunks_before(len(self._trace))
        world, world_bytes = copy_world(self.world, Trace(()))
        return RunSavepoint(
            world=world,
            world_bytes=world_bytes,
            position=len(self._trace),
            requested_count=len(self.requested_actions),
            taken_count=len(self.taken_actions),
        )

    def savepoints_for_fork(self, at_ms: float, without: Container[int]) -> list[RunSavepoint]:
        """The savepoints that a fork at `at_ms` can start from, oldest first.

        `without` has the positions in `requested_actions` of the actions that the fork leaves out.
        A savepoint is usable only if it precedes all of those actions.
        """
        undone_actions = [
            (position, request.action.at_ms)
            for position, request in enumerate(self.requested_actions)
            if position in without
        ]
        usable_savepoints = [
            savepoint
            for savepoint in (*self.savepoints, *self._undo_savepoints)
            if savepoint.world.now_ms <= at_ms
            and all(savepoint.precedes(position, due_ms) for position, due_ms in undone_actions)
        ]
        return sorted(usable_savepoints, key=lambda savepoint: savepoint.position)

    def begin_replay(
        self,
        parent: Self,
        savepoints: list[RunSavepoint],
        requests: list[RequestedAction],
    ) -> None:
        """Move this new run to the last of its parent's savepoints, and schedule what follows."""
        # Unlike its parent, the fork may compare its rules with reference rules. Then it can't use
        # a savepoint, and replays everything.
        if savepoints and self._can_be_copied:
            self.savepoints = [savepoint for savepoint in savepoints if not savepoint.is_for_undo]
            self._undo_savepoints = [savepoint for savepoint in savepoints if savepoint.is_for_undo]
            self._restore(parent, savepoints[-1], requests)
        self.repeat(requests[len(self.requested_actions) :])

    def _restore(
        self, parent: Self, savepoint: RunSavepoint, requests: list[RequestedAction]
    ) -> None:
        """Take over the parent's trace, checks, world and actions, as they were at a savepoint."""
        assert self._trace is not None
        assert parent._trace is not None
        self._trace.inherit(parent._trace, savepoint.position)
        if self.savepoints:
            last_regular = self.savepoints[-1]
            self._next_savepoint = last_regular.position + last_regular.interval
        monitors = [
            undo_point.monitor for undo_point in self._undo_savepoints if undo_point.monitor
        ]
        self.checks.inherit(parent.checks, savepoint.position, monitors)
        self.world, _ = copy_world(savepoint.world, self._trace)
        # Later actions may swap in rule functions that were not yet known at the savepoint.
        self.world.rules = replace(self.world.rules, functions=self.initial_rules.functions)
        self.taken_actions = parent.taken_actions[: savepoint.taken_count]
        self.taken_gestures = parent.taken_gestures[: savepoint.taken_count]
        self._supervise_world()
        for request in requests[: savepoint.requested_count]:
            if request.action.at_ms > self.world.now_ms:
                self._request(request)
            else:
                self.requested_actions.append(request)

    # ---- actions

    @property
    def refused_actions(self) -> list[Action]:
        """The requested actions that were not possible when their time came."""
        return [request.action for request in self.requested_actions if request.was_refused]

    @property
    def planned_requests(self) -> list[RequestedAction]:
        """The requests that a replay has yet to make, in their order."""
        return [due.request for due in sorted(self._scheduled) if due.requested_ms >= due.due_ms]

    def repeat(self, requests: Iterable[RequestedAction]) -> None:
        """Replay another run's actions, each requested at its original time."""
        for request in requests:
            self.world.check_names(request.action)
            if isinstance(request.action, MessageAction):
                # number the messages from the first one on, so that the ids are the same
                self.world.network.has_ids = True
            copy = replace(request)  # this run may mark it as refused
            self._schedule(copy, copy.requested_ms)
        if self._scheduled and self._scheduled[0].due_ms <= self.world.now_ms:
            self._run_due_steps()

    @contextmanager
    def one_gesture(
        self, text: str = "", *, is_click: bool = False, resume: Gesture | None = None
    ) -> Iterator[Gesture]:
        """Make the block's actions a new gesture, or add them to the gesture `resume`.

        Neither another thread nor an interrupt comes between them, so the block must not wait.
        """
        self.wait_to_act()
        with self.lock, Uninterrupted():
            own_gesture = resume or Gesture(self.world.now_ms, text, is_click)
            with self._gestures.group(own_gesture) as gesture:
                yield gesture

    def _new_request(self, action: Action) -> RequestedAction:
        now_ms = self.world.clock.now_ms
        gesture = self._gestures.assign(action, now_ms, self.world.config)
        return RequestedAction(now_ms, action, gesture)

    def act(self, action: Action) -> None:
        """Take a checked action now, or schedule it for a later `at_ms`.

        Events that are due now come first, even if the action is then refused.
        """
        world = self.world
        self.wait_to_act()
        with self.lock:
            world.check_names(action)
            if is_same_time(action.at_ms, world.now_ms):
                action = replace(action, at_ms=world.now_ms)
            if action.at_ms < world.now_ms:
                raise ControlError(
                    f"the run is already at {precise_time(world.now_ms)}, so it is too late to "
                    f"act at {precise_time(action.at_ms)}"
                )
            if action.at_ms > world.now_ms:
                # An interrupt between recording and scheduling would let a fork take an action that
                # this run never takes.
                with Uninterrupted():
                    self._request(self._new_request(action))
            else:
                self._take(action)
        self._report_progress()

    def act_now(self, action: Action) -> SubmittedCommand | None:
        """Take an action now, regardless of its `at_ms`."""
        self.wait_to_act()
        with self.lock:  # so that no time passes between reading the clock and acting
            action = check_action(action, self.world.clock.now_ms)
            self.world.check_names(action)
            check_leases_of_workload(self.world, action)
            submission = self._take(action)
        self._report_progress()
        return submission

    def act_on_servers(self, server_actions: Sequence[ProcessAction]) -> None:
        """Take actions on different servers now, or none of them if one is refused."""
        with self.one_gesture():
            if len(server_actions) > 1:
                # Steps that are due now come before the actions, and may crash or restart a server.
                self._run_due_steps()
                for action in server_actions:
                    self.world.check_names(action)
                    check_process_action(self.world, action)
            for action in server_actions:
                self.act_now(action)

    def _take(self, action: Action) -> SubmittedCommand | None:
        """Take an action after every event of this instant, as when the run is repeated."""
        now_ms = action.at_ms
        with Uninterrupted(), self.step_guard:
            while self.next_ms <= now_ms:
                self._advance_time(now_ms, STEPS_PER_BATCH)
            if self.expects_undo and self._is_undo_savepoint_due(UNDO_SHARE) and self._is_quiet:
                self.expects_undo = False
                self._take_undo_savepoint()
            request = self._new_request(action)
            self.requested_actions.append(request)
            return self._apply(request)

    def _schedule(self, request: RequestedAction, due_ms: float) -> None:
        self._last_order += 1
        scheduled = _Scheduled(due_ms, request.requested_ms, self._last_order, request)
        heappush(self._scheduled, scheduled)

    def _request(self, request: RequestedAction) -> None:
        """Record a request, and then apply its action or schedule it for its time."""
        self.requested_actions.append(request)
        if request.is_void:
            return
        if request.action.at_ms > self.world.now_ms:
            self._schedule(request, request.action.at_ms)
        else:
            self._apply(request)

    def _apply(self, request: RequestedAction) -> SubmittedCommand | None:
        """Apply an action. It counts as taken unless it is refused, even if a rule then fails."""
        action = request.action
        if type(action) is StartWorkload:
            action = with_default_clients(action, self.world.config, len(self.world.server_ids))
        self.taken_actions.append(action)
        self.taken_gestures.append(request.gesture)
        self.world.has_begun_action = False
        try:
            return self._apply_action(self.world, action)
        except RaftLabError as error:
            if self.world.has_begun_action:
                self.world.rules.note_server_error(error)
            if is_refusal(error):
                self.taken_actions.pop()
                self.taken_gestures.pop()
                request.was_refused = True
            raise
        finally:
            self.checks.check_state_invariants(self.world.clock.now_ms)
