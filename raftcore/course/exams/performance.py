"""Makes the lab's own Raft act out a history, with timeouts, commands and partitions.

No state is set by hand. All servers are connected for each election. A follower is cut off only
when the leader would otherwise send it more than the history allows.
"""

from collections.abc import Sequence

from raftcore.cluster.api.cluster import Cluster
from raftcore.course.exams.problem import Log, begins_with
from raftcore.course.exams.search import Leadership
from raftcore.staging import BY_HAND
from raftcore.vocabulary.basic_types import LEADER, ServerId, Term

DELAY_MS = 10

SCRIPTED = BY_HAND.replace(
    no_op=False,
    client_sessions=False,
    snapshot_every=0,
    max_entries_per_message=1,
    max_messages_in_flight=1,
    delay_ms=(DELAY_MS, DELAY_MS),
    sync_ms=0,
    client_limit_ms=200,
)
"""No timer runs out for minutes, and a client gives up before it would repeat a command.

A follower gets one entry at a time, so that a partition can stop it at any index.
"""


def perform(history: Sequence[Leadership], size: int, last_term: Term) -> Cluster:
    """A run from empty logs through this history, in which some server reaches `last_term`."""
    cluster = Cluster(size, config=SCRIPTED)
    cluster.run_for(DELAY_MS)
    for leadership in history:
        _elect(cluster, leadership.leader, leadership.term)
        _lead(cluster, leadership)
        _heal(cluster)
    if cluster.servers["S1"].current_term < last_term:
        if size > 1:
            cluster.isolate("S1")  # If it won, it would change the others' logs.
        _campaign(cluster, "S1", last_term)
        _heal(cluster)
    return cluster


def _elect(cluster: Cluster, name: ServerId, term: Term) -> None:
    _campaign(cluster, name, term)
    cluster.run_until(lambda: cluster.servers[name].role == LEADER)
    cluster.run_for(DELAY_MS)  # Its first heartbeats are empty, so all servers may get them.


def _campaign(cluster: Cluster, name: ServerId, term: Term) -> None:
    """Time out until this term. Each earlier election ends before its votes have come back."""
    server = cluster.servers[name]
    while server.current_term < term:
        if server.role == LEADER:  # Only a restart makes a leader a candidate again.
            cluster.crash(name)
            cluster.run_for(DELAY_MS)
            cluster.restart(name)
        cluster.time_out(name)
        cluster.run_for(1.5 * DELAY_MS)


def _lead(cluster: Cluster, leadership: Leadership) -> None:
    """Let a new leader spread the entries that it has, and then append its own one by one."""
    leader = leadership.leader
    final_log = leadership.logs[leader]
    start_length = len(cluster.servers[leader].log)
    cut_off: list[ServerId] = []

    def must_be_cut_off(leader_log: Log) -> list[ServerId]:
        """The connected followers that have their final log, which this log would change."""
        return [
            name
            for name, log in leadership.logs.items()
            if name not in cut_off
            and _log_of(cluster, name) == log
            and not begins_with(log, leader_log)
        ]

    def cut_off_followers(leader_log: Log) -> None:
        if names := must_be_cut_off(leader_log):
            cut_off.extend(names)
            cluster.partition([name for name in cluster.server_ids if name not in cut_off], cut_off)

    for length in range(start_length, len(final_log) + 1):
        cut_off_followers(final_log[:length])
        if length > start_length:
            cluster.submit(f"SET x{length} {leadership.term}", through=leader)
        while cluster.view.messages or cluster.view.pending:
            cluster.step()
            cut_off_followers(final_log[:length])


def _heal(cluster: Cluster) -> None:
    """Connect all servers. No log changes, since the next heartbeat is minutes away."""
    if cluster.view.cut_ms:
        cluster.heal()
    cluster.run_for(2 * DELAY_MS)


def _log_of(cluster: Cluster, name: ServerId) -> Log:
    return tuple(entry.term for entry in cluster.servers[name].log)
