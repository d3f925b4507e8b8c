"""All that a lab's player may do to a run, beyond the public methods of `Cluster`.

`Simulation` implements it, and describes the members. To fork or switch runs, a player also has
api/forks.py and run_switching.py.
"""

from collections.abc import Sequence
from contextlib import AbstractContextManager, ExitStack
from typing import Protocol

from raftcore.checks.violation import Violation
from raftcore.cluster.api.handle import ClusterHandle, simulation_of
from raftcore.cluster.engine.pace import Pace
from raftcore.cluster.engine.requests import RequestedAction
from raftcore.trace.view import ClusterView
from raftcore.user_code.applications.commands import CommandSet
from raftcore.user_code.common.rule_code import ProgramSources
from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import ClientId


class RunControl(Protocol):
    """One run. It is the same object for all clusters that point at that run."""

    pace: Pace | None
    expects_undo: bool

    @property
    def view(self) -> ClusterView: ...
    @property
    def next_ms(self) -> float: ...
    @property
    def violations(self) -> tuple[Violation, ...]: ...
    @property
    def requested_actions(self) -> Sequence[RequestedAction]: ...
    @property
    def ending_error(self) -> str: ...

    def commands(self) -> CommandSet: ...
    def program_sources(self) -> ProgramSources: ...
    def submitted_count(self, client: ClientId) -> int: ...

    def own_clock_if_free(self, stack: ExitStack) -> bool: ...
    def run_to(self, until_ms: float) -> None: ...
    def complete_moment(self) -> None: ...

    def one_gesture(
        self, text: str = "", *, is_click: bool = False
    ) -> AbstractContextManager[object]: ...
    def act_now(self, action: Action) -> object: ...
    def prepare_undo(self) -> None: ...


def control_of(cluster: ClusterHandle) -> RunControl:
    """The run that this cluster points at now."""
    return simulation_of(cluster)
