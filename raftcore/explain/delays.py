"""Finds what prolongs a wait that nothing blocks: disks, links, clocks, queues and timers."""

from collections.abc import Collection

from msgspec.structs import replace

from raftcore.explain.disruption import (
    deposing_servers,
    disconnected_candidates,
    disruptive_servers,
)
from raftcore.explain.obstacles import Kind, Need, Obstacle, Wait, stopped_among
from raftcore.explain.queues import is_catch_up_limited, longest_queue
from raftcore.facts.reach import is_running, reachable_voters
from raftcore.facts.tallies import tally
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import Address, ServerId
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import distance_ms
from raftcore.vocabulary.timing import longer_timers, round_trip_ms, timing_problem

USUAL_SYNC_MS = 10.0
"""A disk that syncs within this time is never called slow."""

HIGH_LOSS = 0.1
"""If the whole network loses a smaller share of its messages, that is not named as a cause."""


def find_delays(view: ClusterView, wait: Wait, leader: ServerView | None) -> list[Obstacle]:
    """What slows down this leader's part in a wait or, without a leader, the election."""
    obstacles = _leader_delays(view, wait, leader) if leader else _election_delays(view)
    if queue := longest_queue(view, wait, leader):
        obstacles.append(queue)
    elif leader:
        # The bandwidth limits a catch-up even if the queue is empty at this instant.
        names = [obstacle.address for obstacle in obstacles if obstacle.kind is Kind.CATCH_UP]
        if any(is_catch_up_limited(view, leader, view.servers[name]) for name in names):
            obstacles.append(Obstacle(Kind.BANDWIDTH, leader.id))
    if wait.need is not Need.NOTHING:
        obstacles += [Obstacle(Kind.REMOVED_CANDIDATE, name) for name in disruptive_servers(view)]
    return obstacles + unfit_settings(view, is_election=view.leader is None)


def unfit_settings(view: ClusterView, is_election: bool) -> list[Obstacle]:
    """The setting that holds up every wait: timers that don't fit the network, or a high loss."""
    if longer_timers(view.config):
        return [Obstacle(Kind.REGION_TIMING)]
    # Another Raft may ignore check_quorum, so don't blame that setting.
    config = replace(view.config, check_quorum=False) if view.has_nodes else view.config
    if is_election and view.reports_roles and timing_problem(config):
        return [Obstacle(Kind.ELECTION_TIMING)]
    if config.loss >= HIGH_LOSS:
        return [Obstacle(Kind.LOSSY_NETWORK)]
    return []


def _leader_delays(view: ClusterView, wait: Wait, leader: ServerView) -> list[Obstacle]:
    """The delays of the leader, the parties, and the voters that a majority can't do without."""
    voters = reachable_voters(view, leader, leader.configuration)
    delays = {
        name: _delay(view, wait, leader, name) for name in {leader.id, *voters, *wait.parties}
    }
    needed_names = set(wait.parties)
    stops = []
    if wait.need is not Need.NOTHING:
        needed_names.add(leader.id)
        if view.uses("is_quorum"):
            prompt_voters = [name for name in voters if not delays[name]]
            needed_names.update(tally(leader.configuration, prompt_voters).missing_voters)
            stops = _missed_voters(view, leader.configuration, {leader.id, *prompt_voters})
            # A leader that reaches no majority in time may be waiting for a late reply.
            for name in tally(leader.configuration, voters).missing_voters:
                delays[name] = _poor_link(view, name, [leader.id])
    obstacles = [delay for name in sorted(needed_names) if (delay := delays.get(name))]
    return stops + obstacles if obstacles else []


def _missed_voters(
    view: ClusterView, configuration: Configuration, prompt_voters: set[ServerId]
) -> list[Obstacle]:
    """The stopped voters, if with them a majority would need no slow voter."""
    names = stopped_among(view, tally(configuration, prompt_voters).missing_voters)
    would_help = is_quorum(configuration, {*prompt_voters, *names})
    return [Obstacle(Kind.STOPPED, name) for name in names if would_help]


def _delay(view: ClusterView, wait: Wait, leader: ServerView, name: Address) -> Obstacle | None:
    link = _poor_link(view, name, [leader.id])
    if name not in view.servers:
        return link
    server = view.servers[name]
    needs_entries = wait.need is Need.COMMIT or name in wait.parties
    must_store = needs_entries and not 0 < wait.index <= server.synced_index
    # A server sends nothing during a sync, so that holds up even a read.
    if (must_store or is_syncing(server)) and (disk := slow_disk(view, server)):
        return disk
    if not link and needs_entries and _is_catching_up(view, leader, server):
        return Obstacle(Kind.CATCH_UP, name)
    return link


def _election_delays(view: ClusterView) -> list[Obstacle]:
    configuration = view.configuration
    voters = [name for name in configuration.all_voters if is_running(view.servers[name])]
    delays = {}
    for position, name in enumerate(voters):
        link = _poor_link(view, name, voters[:position])
        if delay := slow_disk(view, view.servers[name]) or link:
            delays[name] = delay
    prompt_voters = set(voters).difference(delays)
    needed_names = tally(configuration, prompt_voters).missing_voters
    obstacles = _missed_voters(view, configuration, prompt_voters) if delays else []
    for name, delay in delays.items():
        # A delay at the last leader may be why there is an election.
        if name in needed_names or view.last_elected in (name, delay.peer):
            obstacles.append(delay)
    for name in voters:
        rate = view.servers[name].clock_rate
        if abs(rate - 1) > view.config.max_clock_drift:
            obstacles.append(Obstacle(Kind.WRONG_CLOCK, name, amount=rate))
    return obstacles + (disconnected_candidates(view) or deposing_servers(view))


def is_syncing(server: ServerView) -> bool:
    return server.reports_log and server.synced_index < server.log.last_index


def slow_disk(view: ClusterView, server: ServerView) -> Obstacle | None:
    """The server's disk, if it delays elections, or delays entries more than the network does."""
    sync_ms = server.disk.sync_ms if server.disk else view.config.sync_ms
    is_bottleneck = is_syncing(server) and sync_ms > max(round_trip_ms(view.config), USUAL_SYNC_MS)
    if is_bottleneck or _is_slow(view, sync_ms, USUAL_SYNC_MS):
        return Obstacle(Kind.SLOW_DISK, server.id, amount=sync_ms)
    return None


def _poor_link(view: ClusterView, name: Address, peers: Collection[ServerId]) -> Obstacle | None:
    """A link to one of the peers that was made lossy or slow."""
    usual_ms = view.config.delay_ms[1]
    for peer in peers:
        for direction in ((name, peer), (peer, name)):
            link = view.links.get(direction)
            if link is None or not link.carries:
                continue
            if link.loss > view.config.loss:
                return Obstacle(Kind.LOSSY_LINK, name, peer, link.loss)
            delay_ms = distance_ms(view.config, *direction) + link.delay_ms[1]
            if link.delay_ms[1] > usual_ms and _is_slow(view, delay_ms, usual_ms):
                return Obstacle(Kind.SLOW_LINK, name, peer, delay_ms)
    return None


def _is_slow(view: ClusterView, duration_ms: float, healthy_ms: float) -> bool:
    """Whether a sync or a message takes longer than usual, and too long for an election (§5.6).

    A vote needs two syncs and two messages, all within the shortest election timeout.
    """
    return duration_ms > healthy_ms and 2 * duration_ms >= view.config.election_timeout_ms[0]


def _is_catching_up(view: ClusterView, leader: ServerView, server: ServerView) -> bool:
    """Whether a server lacks committed entries that the leader is sending to it."""
    if view.has_nodes or view.replaced_rules or server.id not in leader.progress:
        # It may never get them.
        return False
    if view.commit_record.is_lost(server.log, server.last_applied):  # it may refuse them forever
        return False
    return server.log.last_index < leader.commit_index
