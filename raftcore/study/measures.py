"""Measures of one run, such as `campaign(under_load, measure=availability)`.

All but `throughput` need a trace, and accept recordings too.

Times are simulated milliseconds. A value is None where a run has nothing to measure, such as the
commit latency in a run without commands.
Several measures make one: `lambda cluster: {**availability(cluster), **commit_latency(cluster)}`.
The time without a leader after a crash is in
`raftcore.study.raft_paper`, and needs no trace.
"""

from typing import TYPE_CHECKING, cast

from raftcore._support.reprs import short_repr
from raftcore.cluster.cluster import Cluster
from raftcore.study.parameters import Value
from raftcore.trace.run import Run, require_run
from raftcore.vocabulary.errors import ConfigError
from raftcore.vocabulary.public import public_function

if TYPE_CHECKING:
    import pandas as pd

    from raftcore.recording import Recording

Measures = dict[str, Value]

PERCENTILES = (50, 95, 99)


def _require_cluster(value: object) -> None:
    if not isinstance(value, Cluster):
        raise ConfigError(f"{short_repr(value)} is not a cluster; give one that has run")


def recording_of(run: Run) -> "Recording":
    """The tables of a cluster or a recording. Raises ConfigError for anything else."""
    require_run(run)
    recording = getattr(run, "recording", run)  # a recording has none
    return cast("Recording", recording)


@public_function
def availability(run: Run) -> Measures:
    """Measure how much of the time a leader could commit entries, from the first such moment on.

    Args:
        run: A cluster with a trace, or a recording.

    Returns:
        `availability`, that share from 0 to 1; the number of `outages`; and `longest_outage_ms`,
        which is 0 if there was none.
    """
    outages = recording_of(run).outages
    now_ms = run.now_ms
    at_start = outages["cause"] == "start"
    began_ms = float(outages.loc[at_start, "duration_ms"].sum())
    lengths_ms = outages["duration_ms"][~at_start]
    share = 1 - float(lengths_ms.sum()) / (now_ms - began_ms) if began_ms < now_ms else 0.0
    return {
        "availability": share,
        "outages": len(lengths_ms),
        "longest_outage_ms": float(lengths_ms.max()) if len(lengths_ms) else 0.0,
    }


@public_function
def elections(run: Run) -> Measures:
    """Count the elections of a run, and measure how long they took.

    Args:
        run: A cluster with a trace, or a recording.

    Returns:
        `elections`, the number of terms with a candidate; `split_votes`, the number with several
        candidates and no leader (§5.2); and `election_p50_ms` (also p95 and p99), the time from a
        term's first candidate to its leader.
    """
    table = recording_of(run).elections
    return {
        "elections": len(table),
        "split_votes": int(table["split"].sum()),
        **_percentiles("election", table["duration_ms"][table["winner"].notna()]),
    }


@public_function
def commit_latency(run: Run) -> Measures:
    """Measure the time from a command's arrival at the leader until it is committed (§5.3).

    Entries that were never committed are left out, and so are those that open a client's session.
    The time before a command reaches a leader, as during an outage, is only in `client_latency`.

    Args:
        run: A cluster with a trace, or a recording.

    Returns:
        `commit_p50_ms`, `commit_p95_ms` and `commit_p99_ms`, each None if no command was committed.
    """
    entries = recording_of(run).entries
    commands = entries[entries["client"].notna() & (entries["sequence_num"] > 0)]
    return _percentiles("commit", commands["commit_latency_ms"])


@public_function
def client_latency(run: Run) -> Measures:
    """Measure the time from submitting a command to its answer.

    This includes waiting behind the client's earlier commands. Only answered commands have a
    latency, so read it together with `unanswered`.

    Args:
        run: A cluster with a trace, or a recording.

    Returns:
        `latency_p50_ms` (also p95 and p99); `answered_per_s`, per simulated second; and
        `unanswered`, a share of all submitted commands, including those not sent yet.
    """
    table = recording_of(run).operations
    answered = table[table["outcome"].isin(["ok", "failed"])]
    return {
        "answered_per_s": len(answered) / run.now_ms * 1_000 if run.now_ms else None,
        "unanswered": 1 - len(answered) / len(table) if len(table) else None,
        **_percentiles("latency", answered["latency_ms"]),
    }


@public_function
def throughput(cluster: Cluster) -> Measures:
    """Measure commits and messages per simulated second.

    Args:
        cluster: A cluster, which needs no trace.

    Returns:
        `committed_per_s`, including entries that open sessions; `messages_per_s`, between servers;
        and `terms`, the latest term.
    """
    _require_cluster(cluster)
    totals = cluster.totals
    seconds = cluster.now_ms / 1_000
    return {
        "committed_per_s": totals.commit_index / seconds if seconds else None,
        "messages_per_s": totals.messages / seconds if seconds else None,
        "terms": totals.term,
    }


@public_function
def traffic(run: Run) -> Measures:
    """Count the messages between servers, including lost and duplicated ones.

    Args:
        run: A cluster with a trace, or a recording.

    Returns:
        The number of `messages`, their size in `bytes` as MessagePack, and `messages_per_commit`.
    """
    recording = recording_of(run)
    messages = recording.messages
    servers = recording.server_ids
    sent = messages[messages["source"].isin(servers) & messages["target"].isin(servers)]
    committed = (recording.entries["status"] == "committed").sum()
    return {
        "messages": len(sent),
        "bytes": int(sent["size_bytes"].sum()),
        "messages_per_commit": len(sent) / int(committed) if committed else None,
    }


def _percentiles(name: str, times_ms: "pd.Series[float]") -> Measures:
    times = times_ms.dropna().astype(float)
    return {
        f"{name}_p{percent}_ms": float(times.quantile(percent / 100)) if len(times) else None
        for percent in PERCENTILES
    }
