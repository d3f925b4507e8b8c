"""When the outcome of a run became inevitable: how often it occurs if all goes on with other random
numbers from some moment on.
"""

from collections.abc import Callable
from concurrent.futures import Executor
from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from raftcore.cluster.cluster import AnyRules, Cluster
from raftcore.fuzz.runner import run_past_refusals
from raftcore.study.campaign import campaign
from raftcore.study.parameters import Value
from raftcore.trace.run import require_run
from raftcore.vocabulary.actions import Reseed
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.events import (
    Crashed,
    Event,
    Halted,
    LinkChanged,
    LogTruncated,
    Restarted,
    RoleChanged,
)
from raftcore.vocabulary.keywords import short_repr
from raftcore.vocabulary.scalars import check_count
from raftcore.vocabulary.scenario import Scenario

if TYPE_CHECKING:
    import pandas as pd

NOTABLE: tuple[type[Event], ...] = (
    RoleChanged,
    Crashed,
    Halted,
    Restarted,
    LinkChanged,
    LogTruncated,
)
"""The events after which the probability of an outcome may change most."""


def when_inevitable(
    run: Cluster,
    outcome: Callable[[Cluster], object],
    *,
    continuations: int = 50,
    rules: AnyRules = None,
    executor: Executor | None = None,
    on_progress: Callable[[str], object] | None = None,
) -> "pd.DataFrame":
    """Repeat a run up to each notable event, continue it with other random numbers, and see whether
    `outcome(cluster)` holds at its end.

    Later actions of the run are repeated at their times; those that are impossible in a
    continuation are left out. rules: the custom rules of the run. executor, on_progress: as for
    `campaign`.

    The table has one row for each continuation: at_ms and event, from which it continues, its seed,
    and `outcome`. So `figures.sweep(table, x="at_ms", y="outcome")` shows the probability with its
    confidence interval. `continuation` repeats one of them, for example to show it in a lab. Raises
    ConfigError.
    """
    require_run(run)
    if not callable(outcome):
        raise ConfigError(f"outcome={short_repr(outcome)} must be a function of a cluster")
    scenario, end_ms = run.scenario, run.now_ms
    moments = {
        event.at_ms: type(event).__name__
        for event in reversed(run.trace[:])
        if isinstance(event, NOTABLE)
    }
    table = campaign(
        partial(continuation, scenario, end_ms, rules=rules),
        measure=partial(_measure, outcome),
        seeds=check_count("continuations", continuations),
        parameters=[{"at_ms": at_ms} for at_ms in sorted({0.0, *moments})],
        executor=executor,
        on_progress=on_progress,
    )
    table.insert(2, "event", table["at_ms"].map(moments).fillna("start"))
    return table


def continuation(
    scenario: Scenario, end_ms: float, seed: int, at_ms: float, rules: AnyRules = None
) -> Cluster:
    """The run of a scenario until `end_ms`, with the random numbers of another seed after `at_ms`,
    and without what is impossible then.
    """
    actions = tuple(
        action
        for action in scenario.actions
        if not isinstance(action, Reseed) or action.at_ms <= at_ms
    )
    # a later Reseed would undo that of this continuation
    cluster = Cluster.from_scenario(replace(scenario, actions=actions), rules)
    cluster.run_to(at_ms)
    cluster.reseed(seed)
    run_past_refusals(cluster, scenario, end_ms)
    return cluster


def _measure(outcome: Callable[[Cluster], object], cluster: Cluster) -> dict[str, Value]:
    return {"outcome": bool(outcome(cluster))}
