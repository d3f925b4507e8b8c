"""Describes disks, links and clocks that work, but too poorly for the election timeout (§5.6)."""

from raftcore.explain.connectivity import clauses_by_server, is_running
from raftcore.explain.timing import round_trip_ms
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.regions import distance_ms

USUAL_SYNC_MS = 10.0
"""A disk that syncs within this time is never called slow."""


def slow_parts(view: ClusterView) -> str:
    """A sentence about the running voters' slow disks, bad links and wrong clocks, or ""."""
    running_voters = [
        name for name in view.configuration.all_voters if is_running(view.servers[name])
    ]
    faults = {}
    for name in running_voters:
        server = view.servers[name]
        fault = (
            slow_disk(view, server)
            or bad_link(view, name, running_voters)
            or _wrong_clock(view, server)
        )
        if fault:
            faults[name] = f"has {fault}"
    return f"{clauses_by_server(faults, faults.__getitem__)}." if faults else ""


def slow_disk(view: ClusterView, server: ServerView) -> str:
    """A phrase for a disk that delays elections, or entries more than the network does, or ""."""
    sync_ms = server.disk.sync_ms if server.disk else view.config.sync_ms
    is_syncing = server.reports_log and server.synced_index < server.log.last_index
    is_bottleneck = is_syncing and sync_ms > max(round_trip_ms(view.config), USUAL_SYNC_MS)
    if not is_bottleneck and not _is_slow(view, sync_ms, USUAL_SYNC_MS):
        return ""
    return f"a disk that takes {sync_ms:,.0f} ms to sync"


def bad_link(view: ClusterView, name: ServerId, peers: list[ServerId]) -> str:
    """A phrase for a lossy or slow link between a server and a peer; "" if there is none."""
    directions = [pair for peer in peers for pair in ((name, peer), (peer, name))]
    changed_links = {pair: view.links[pair] for pair in directions if pair in view.links}
    links = {pair: link for pair, link in changed_links.items() if link.up}
    loss = max((link.loss for link in links.values()), default=0)
    if loss:
        return f"a link that loses {100 * loss:g}% of its messages"
    raised_delays_ms = [
        distance_ms(view.config, *pair) + link.delay_ms[1]
        for pair, link in links.items()
        if link.delay_ms[1] > view.config.delay_ms[1]
    ]
    delay_ms = max(raised_delays_ms, default=0)
    if _is_slow(view, delay_ms, view.config.delay_ms[1]):
        return f"a link with a delay of up to {delay_ms:,.0f} ms"
    return ""


def _is_slow(view: ClusterView, duration_ms: float, healthy_ms: float) -> bool:
    """Whether a sync or a message takes longer than usual, and too long for an election.

    A vote needs two syncs and two messages, all within the shortest election timeout.
    """
    return duration_ms > healthy_ms and 2 * duration_ms >= view.config.election_timeout_ms[0]


def _wrong_clock(view: ClusterView, server: ServerView) -> str:
    if abs(server.clock_rate - 1) <= view.config.max_clock_drift:
        return ""
    return f"a clock that runs at {server.clock_rate:g}× speed"
