"""What a lab can do with each kind of run: execute commands, fork, check, copy or save it.

`adapt_run` chooses the adapter for a recording, a cluster, a live cluster or a path of the model
checker. A live cluster consists of real processes that run in real time.
"""

from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, NoReturn, Protocol, runtime_checkable

from msgspec import UNSET, Struct
from msgspec.structs import replace

from raftcore import Cluster
from raftcore._support.reprs import short_repr
from raftcore.checks.causes import Diagnosis
from raftcore.checks.known_failures import replayed_failures, trigger_ends
from raftcore.checks.monitor import Monitor
from raftcore.checks.violation import Violation
from raftcore.cluster.api.codegen import as_code, as_test
from raftcore.cluster.api.forks import begin_fork, start_again
from raftcore.cluster.api.shared_run import SharedRun, shared_run_of
from raftcore.cluster.control.run_control import control_of
from raftcore.cluster.engine.requests import RequestedAction, scenario_requests
from raftcore.errors import ControlError
from raftcore.formats.scenario import LIVE_RUN_IS_UNIQUE, SMALL_CLUSTER, select_actions
from raftcore.statemachine.command_text import parse_command
from raftcore.trace.handle import fixed_run
from raftcore.trace.run import Run
from raftcore.user_code.common.rule_code import ProgramSources
from raftcore.vocabulary.actions import (
    CHANGEABLE,
    Action,
    CreateServer,
    SetConfig,
    StartWorkload,
    Submit,
    given_fields,
)
from raftcore.vocabulary.config import Config
from widgets.play.commands import (
    AddServer,
    ClusterCommand,
    HoldMessages,
    ReleaseMessages,
    SetMembership,
    SubmitText,
    TakeActions,
    changed_membership,
    describe_command,
    sending_client,
)
from widgets.play.own_request import OwnRequest

if TYPE_CHECKING:
    from raftcore.recording import Recording


@runtime_checkable
class LiveClusterLike(Protocol):
    """The interface by which a LiveCluster is recognised.

    Its package is not imported here, because it does not work on Windows.
    """

    def act_now(self, action: Action) -> None: ...

    def is_running(self, server: str) -> bool: ...


@runtime_checkable
class ModelPathLike(Protocol):
    """The interface by which a ModelPath is recognised, without importing the model checker."""

    def choose(self, index: int) -> None: ...

    def as_code(self) -> str: ...


class InvariantResults(Struct, frozen=True):
    """What the invariants have found so far.

    Attributes:
        violations: All of them, in order.
        situations: Where in the trace each situation (raftcore.checks.coverage) first occurred.
    """

    violations: tuple[Violation, ...]
    situations: Mapping[str, int]


class RunAdapter:
    """The adapter for a recording, and the base class of the others.

    `source` is the cluster in this process that the run was recorded from, if there is one.
    """

    has_state_invariants = False
    is_live = False
    """Whether it is a live cluster, which keeps running even while the lab is paused."""
    has_client_limit = True
    """Whether all clients give up after `Config.client_limit_ms`."""
    own_request: OwnRequest | None = None
    """The latest command that the user has typed in this run, if it is a simulated cluster."""

    def __init__(self, run: Run, source: Cluster | None = None) -> None:
        self.run = run
        self._source = source

    @property
    def cluster(self) -> Cluster | None:
        """The cluster that continues the run, if there is one."""
        return None

    @property
    def can_continue(self) -> bool:
        """Whether the run goes on and takes actions."""
        return self.is_live or self.cluster is not None

    @property
    def end_ms(self) -> float:
        """The latest time that a lab shows."""
        return self.run.now_ms

    @property
    def ending_error(self) -> str:
        """The error that has ended the run; "" if none has. A file does not keep it."""
        return control_of(self._source).ending_error if self._source else ""

    @property
    def failure(self) -> Diagnosis | None:
        """The failure of a test or a hunt that the run repeats. A file does not keep it."""
        return replayed_failures.get(self.run.trace)

    @property
    def is_reproduced_bug(self) -> bool:
        """Whether a planted bug's trigger has made the run, and nobody has continued it."""
        return trigger_ends.get(self.run.trace) == len(self.run.trace)

    def read_new_events(self) -> None:
        """Move `end_ms` up to the present. Only a live cluster needs this."""

    def execute(self, command: ClusterCommand) -> None:
        """Turn a command into actions, and take them now. Raises what Cluster.act raises."""
        raise AssertionError("a recording takes no actions; check can_continue first")

    @property
    def requested_actions(self) -> Sequence[RequestedAction]:
        """All actions in the order requested. Those not yet due are included, except in a file."""
        if self._source:
            return control_of(self._source).requested_actions
        return self._recorded_actions

    @cached_property
    def _recorded_actions(self) -> Sequence[RequestedAction]:
        return scenario_requests(self.run.scenario)

    def begin_fork(self, at_ms: float, without: Collection[int] = ()) -> Cluster:
        """A cluster at a savepoint, or at time 0, that will repeat this run up to `at_ms`.

        `without` has the positions of the actions that an Undo leaves out; it keeps all others,
        even later ones. Raises ControlError and UnknownRulesError.
        """
        if self._source:
            return begin_fork(self._source, at_ms, without)
        scenario = self.run.scenario if without else self.run.scenario.until(at_ms)
        positions = [
            position for position in range(len(scenario.actions)) if position not in without
        ]
        return Cluster.from_scenario(select_actions(scenario, positions))

    def start_again(self, size: int, config: Config) -> Cluster:
        """A new run with this one's seed and code. Raises what `begin_fork` raises."""
        return start_again(self._source or self.begin_fork(0.0), size, config)

    def as_code(self, at_ms: float) -> str:
        """Python for a notebook cell that repeats the run up to `at_ms`."""
        return as_code(
            self.run.scenario.until(at_ms),
            at_ms,
            trusted=self._source is not None,
            programs=self._program_sources(),
        )

    def as_test(self, at_ms: float) -> str:
        """A pytest function that repeats the run up to `at_ms` and asserts its outcome."""
        return as_test(
            self.run.scenario.until(at_ms),
            at_ms,
            self.run.trace.view_at(at_ms),
            trusted=self._source is not None,
            programs=self._program_sources(),
        )

    def _program_sources(self) -> ProgramSources:
        return control_of(self._source).program_sources() if self._source else None

    def shared_run(self, at_ms: float) -> SharedRun:
        """The run up to this moment, for a URL. Raises ControlError."""
        if self._source:
            return shared_run_of(self._source, at_ms)
        return SharedRun.of(self.run, at_ms, (), full_checks=False)

    @property
    def recording(self) -> "Recording":
        """The data of the run, for a file. Raises ControlError if it has none."""
        from raftcore.recording import Recording  # noqa: PLC0415  importing pyarrow takes long

        if not isinstance(self.run, Recording):
            raise ControlError(
                f"{short_repr(self.run)} has no data to save; give a cluster or a recording"
            )
        return self.run

    def invariant_results(self) -> InvariantResults | None:
        """The results of the invariants for all events so far; None if the run is not checked."""
        self.check_to(len(self.run.trace))
        return InvariantResults(tuple(self._monitor.violations), self._monitor.coverage.first_seen)

    def check_to(self, end: int) -> None:
        """Check the invariants for the events before this position."""
        self._monitor.absorb(self.run.trace[self._monitor.position : end])

    @cached_property
    def _monitor(self) -> Monitor:
        return Monitor(self.run.trace.server_ids, self.run.scenario.config)


class ClusterAdapter(RunAdapter):
    """A cluster, which continues and checks itself."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster, cluster)
        self._cluster = cluster
        self.has_state_invariants = cluster.checks == "full"

    @property
    def cluster(self) -> Cluster:
        return self._cluster

    def execute(self, command: ClusterCommand) -> None:
        with control_of(self._cluster).one_gesture(describe_command(command), is_click=True):
            self._require_room_for(command)
            self._take_actions(command)

    def _require_room_for(self, command: ClusterCommand) -> None:
        """Raise ControlError if the command would create more servers than a lab can show."""
        actions = command.actions if isinstance(command, TakeActions) else (command,)
        new_names = {action.server for action in actions if isinstance(action, CreateServer)}
        unnamed_count = 1 if isinstance(command, AddServer) else 0
        if not new_names and not unnamed_count:
            return
        names = set(self._cluster.view.servers) | new_names
        for request in self.requested_actions:  # some may be scheduled for later
            if isinstance(request.action, CreateServer) and not request.is_void:
                names.add(request.action.server)
        if len(names) + unnamed_count > SMALL_CLUSTER:
            raise ControlError(
                f"the lab shows at most {SMALL_CLUSTER} servers, so it can't create another one"
            )

    def _take_actions(self, command: ClusterCommand) -> None:
        cluster = self._cluster
        match command:
            case AddServer(voter=True):
                cluster.add_server()
            case AddServer():
                cluster.create_server()
            case SetMembership():
                control_of(cluster).act_now(changed_membership(cluster.view.configuration, command))
            case SubmitText():
                self._submit(command)
            case SetConfig():  # Unlike the bare action, the call lets dependent settings follow.
                cluster.set_config(**given_fields(command, CHANGEABLE))
            case TakeActions():
                now_ms = cluster.now_ms
                for action in command.actions:
                    is_delayed = action.at_ms != 0
                    if is_delayed:
                        cluster.act(replace(action, at_ms=now_ms + action.at_ms))
                    else:
                        control_of(cluster).act_now(action)
            case StartWorkload() if command.requests is UNSET and command.programs is UNSET:
                control_of(cluster).act_now(self._with_latest_requests(command))
            case HoldMessages():
                # After a step, some messages may still arrive at this very moment.
                control_of(cluster).complete_moment()
                view = cluster.view
                for message in sorted(set(view.messages) - set(view.held_ms)):
                    cluster.hold_message(message)
            case ReleaseMessages():
                for message in sorted(cluster.view.held_ms):
                    cluster.release_message(message)
            case _:
                control_of(cluster).act_now(command)

    def _submit(self, command: SubmitText) -> None:
        cluster = self._cluster
        client = sending_client(cluster.view, command.client)
        start = len(cluster.trace)
        cluster.submit(command.text, client=client, through=command.through)
        sequence_num = control_of(cluster).submitted_count(client)
        self.own_request = OwnRequest(cluster.trace, start, client, sequence_num)

    def _with_latest_requests(self, workload: StartWorkload) -> StartWorkload:
        """Copy the previous workload's commands, since the lab's control sets only the rate."""
        for action in reversed(self._cluster.scenario.actions):
            if isinstance(action, StartWorkload):
                return replace(workload, requests=action.requests, value_bytes=action.value_bytes)
        return workload

    def as_test(self, at_ms: float) -> str:
        return self._cluster.as_test() if at_ms >= self._cluster.now_ms else super().as_test(at_ms)

    @property
    def recording(self) -> "Recording":
        return self._cluster.recording

    def check_to(self, end: int) -> None:
        """Do nothing, because a cluster checks its own events."""

    def invariant_results(self) -> InvariantResults | None:
        try:
            return InvariantResults(control_of(self._cluster).violations, self._cluster.situations)
        except ControlError:  # it was created with checks=False
            return None


class ModelPathAdapter(RunAdapter):
    """A path of the model checker. It is repeated by its choices, not by a scenario."""

    has_client_limit = False  # a model has no clock

    def __init__(self, run: Run, path: ModelPathLike) -> None:
        super().__init__(run)
        self._path = path

    def begin_fork(self, at_ms: float, without: Collection[int] = ()) -> NoReturn:
        raise ControlError(
            "a model has no clock, so no cluster can continue from it; "
            "use ModelExplorer(ModelPath(bounds, path))"
        )

    def as_code(self, at_ms: float) -> str:
        return self._path.as_code()

    def as_test(self, at_ms: float) -> str:
        return self._path.as_code()

    def shared_run(self, at_ms: float) -> NoReturn:
        raise ControlError(
            "a ModelPath has no scenario, so it can't be shared as a link; copy it as code"
        )

    @property
    def recording(self) -> "Recording":
        raise ControlError(
            "a ModelPath has no scenario, so it can't be saved to a file; copy it as code instead"
        )


class LiveRecordingAdapter(RunAdapter):
    """The recording of a live cluster, which can't be replayed or forked."""

    has_client_limit = False  # a LiveClient may have its own limit, which is not in the trace

    def begin_fork(self, at_ms: float, without: Collection[int] = ()) -> NoReturn:
        raise ControlError(LIVE_RUN_IS_UNIQUE)

    def as_code(self, at_ms: float) -> NoReturn:
        raise ControlError(LIVE_RUN_IS_UNIQUE)

    def as_test(self, at_ms: float) -> NoReturn:
        raise ControlError(LIVE_RUN_IS_UNIQUE)

    def shared_run(self, at_ms: float) -> NoReturn:
        raise ControlError(LIVE_RUN_IS_UNIQUE)

    @property
    def recording(self) -> NoReturn:
        raise ControlError(
            "a live run has no scenario to save; "
            'cluster.recording.save("run.parquet") saves its data'
        )


class LiveClusterAdapter(LiveRecordingAdapter):
    """A live cluster, which takes the actions that are possible with real processes."""

    is_live = True

    def __init__(self, run: Run, live_cluster: LiveClusterLike) -> None:
        super().__init__(run)
        self._live_cluster = live_cluster
        self._end_ms = run.now_ms

    @property
    def end_ms(self) -> float:
        return self._end_ms

    def read_new_events(self) -> None:
        self._end_ms = self.run.now_ms

    def execute(self, command: ClusterCommand) -> None:
        match command:
            case SubmitText():
                client = sending_client(self.run.trace.view(), command.client)
                self._live_cluster.act_now(
                    Submit(0.0, client, parse_command(command.text), command.through),
                )
            case TakeActions() if not any(action.at_ms for action in command.actions):
                for action in command.actions:
                    self._live_cluster.act_now(action)
            case SetMembership():
                self._live_cluster.act_now(
                    changed_membership(self.run.trace.view().configuration, command)
                )
            case TakeActions() | AddServer() | HoldMessages() | ReleaseMessages():
                raise ControlError(f"only a simulated cluster can {describe_command(command)}")
            case _:
                self._live_cluster.act_now(command)
        self.read_new_events()


def adapt_run(run: Run) -> RunAdapter:
    run = fixed_run(run)
    if isinstance(run, Cluster):
        return ClusterAdapter(run)
    if isinstance(run, ModelPathLike):
        return ModelPathAdapter(run, run)
    if isinstance(run, LiveClusterLike):
        return LiveClusterAdapter(run, run)
    if run.scenario.live:
        return LiveRecordingAdapter(run)
    source = getattr(run, "source", None)
    return RunAdapter(run, source if isinstance(source, Cluster) else None)
