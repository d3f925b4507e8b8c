"""What other packages need from a cluster beyond its public methods. Notebooks do not use it."""

# ruff: noqa: SLF001  these functions are the only access to these members from outside

from collections.abc import Callable, Container, Sequence
from typing import Protocol

from raftcore.checks.causes import Diagnosis
from raftcore.cluster.cluster import Cluster
from raftcore.cluster.link import RunLink
from raftcore.cluster.simulation import RequestedAction
from raftcore.vocabulary.actions import Action
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.validation import check_time


class TakesActions(Protocol):
    """A Cluster or a LiveCluster."""

    def _act_now(self, action: Action) -> object: ...


def act_now(cluster: TakesActions, action: Action) -> None:
    """Take an action now, regardless of its `at_ms`. Raises what `Cluster.act` raises."""
    cluster._act_now(action)


def run_until_won(cluster: Cluster, limit_ms: float = 60_000) -> ServerId:
    """Run until a server wins the next election, and return it before any other has heard of it.

    Raises ConditionNotReached.
    """
    cluster._before_change()
    return cluster._simulation.run_until_won(check_time("wait for", limit_ms))


def call_before_change(cluster: Cluster, callback: Callable[[], None]) -> None:
    """Set the callback to run before the cluster acts or advances. It may run under the lock."""
    cluster._before_change = callback


def requested_actions(cluster: Cluster) -> Sequence[RequestedAction]:
    """All actions in the order in which they were requested, including scheduled ones."""
    return cluster._simulation.given


def begin_fork(cluster: Cluster, at_ms: float, without: Container[int] = ()) -> Cluster:
    """A fork at time 0, which `run_to(at_ms)` completes, in stages if needed. Raises ConfigError.

    without: the positions in `requested_actions` of the actions to leave out.
    """
    return cluster._begin_fork(at_ms, without)


def link_to(cluster: Cluster, at_ms: float) -> RunLink:
    """The link to this moment of the run. Raises ControlError."""
    return cluster._link(at_ms)


def ending_error(cluster: Cluster) -> str:
    """The error that interrupted a step and ended the run; "" if there was none."""
    return cluster._simulation.step_guard.cause


def note_failure(cluster: Cluster, failure: Diagnosis) -> None:
    """Record the test or fuzzer failure that this run replays, which its checks may not detect."""
    cluster._failure = failure


def failure_of(cluster: Cluster) -> Diagnosis | None:
    """The failure recorded by `note_failure`, or None."""
    return cluster._failure
