"""The warning that a figure is mostly the clients' own time, and not Raft's.

That time is `queue_ms` and `retry_ms`, except where Raft caused it: after an outage, the clients
must find the new leader and catch up, and if Raft is overloaded, their queues must grow.
"""

import warnings
from typing import TYPE_CHECKING

from raftcore.trace.run import Run
from raftcore.vocabulary.events import Completed, MessageDropped
from raftcore.vocabulary.messages import ClientReply, ClientRequest

if TYPE_CHECKING:
    import pandas as pd

    from raftcore.recording import Recording

SEARCH_TIMEOUTS = 3
"""A client may need this many timeouts to find the successor of a crashed leader."""

OVERLOAD_FACTOR = 2
"""Raft counts as overloaded if its answers take this many times as long as its fastest."""


def warn_of_client_time(
    run: "Recording", figures: dict[str, "pd.DataFrame"], *, with_queues: bool
) -> None:
    """Warn if the commands that decide a figure spent most of their time on their client's account.

    Args:
        run: The run that is measured.
        figures: The name of each figure, and the rows of `run.operations` that decide it.
        with_queues: Whether the figures include the time before a client begins a command.
    """
    operations = run.operations
    own_ms = operations["retry_ms"]
    if with_queues and not _is_overloaded(run):
        own_ms = own_ms + operations["queue_ms"]
    own_ms = own_ms.mask(_follows_outage(run) & (own_ms <= recovery_ms(run)), 0.0)
    start_ms = operations["submitted_at_ms" if with_queues else "called_at_ms"]
    total_ms = (operations["returned_at_ms"] - start_ms).where(own_ms.notna())
    for name, commands in figures.items():
        if own_ms[commands.index].sum() > total_ms[commands.index].sum() / 2:
            warnings.warn(
                f"{name} mostly reflects the clients' own time, and not Raft's: see retry_ms and "
                "queue_ms in run.operations. Each lost request or answer, and each silent server, "
                "costs a client client_retry_ms. Queues get shorter with more clients.",
                stacklevel=4,  # the user's line, above the measure and its wrapper
            )
            return


def recovery_ms(run: "Recording") -> float:
    """The longest delay that the run's outages can explain."""
    longest_outage_ms: float = max(run.outages["duration_ms"], default=0.0)
    return longest_outage_ms + SEARCH_TIMEOUTS * run.scenario.config.client_retry_ms


def loses_client_messages(run: Run) -> bool:
    """Whether lost messages may have cost the clients much of their time. This builds no tables."""
    busy_ms = 0.0
    lost_count = 0
    for event in run.trace:
        if type(event) is Completed:
            busy_ms += event.latency_ms
        elif type(event) is MessageDropped and type(event.message) in (ClientRequest, ClientReply):
            lost_count += 1
    return lost_count * run.scenario.config.client_retry_ms > busy_ms / 4


def _is_overloaded(run: "Recording") -> bool:
    """Whether Raft's answers have become slow, and the load can be the reason.

    Computing is free, so that takes a limited bandwidth, or more entries than fit in a message.
    """
    operations = run.operations
    config = run.scenario.config
    fits_in_one_message = operations["client"].nunique() <= config.max_entries_per_message
    if fits_in_one_message and not config.bandwidth_mbps:
        return False
    answers_ms = operations["answer_ms"]
    fastest_ms = answers_ms.groupby(operations["operation"] == "get").transform("min")
    return bool(answers_ms.sum() > OVERLOAD_FACTOR * fastest_ms[answers_ms.notna()].sum())


def _follows_outage(run: "Recording") -> "pd.Series[bool]":
    """Which commands were their client's first to end after an outage, or queued up behind one."""
    operations = run.operations
    clients = operations["client"]
    outage_counts = operations["returned_at_ms"].copy()
    outage_counts[:] = run.outages["to_ms"].dropna().searchsorted(outage_counts.to_numpy())
    is_first = outage_counts > outage_counts.groupby(clients).shift(fill_value=0)
    found_client_idle = operations["called_at_ms"] == operations["submitted_at_ms"]
    busy_spells = found_client_idle.groupby(clients).cumsum()
    return is_first.groupby([clients, busy_spells]).cummax()
