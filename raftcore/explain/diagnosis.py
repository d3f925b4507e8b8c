"""Finds the obstacles of a wait, for Why?, timeouts, convergence and the status line alike.

A wait needs a leader that reaches a majority and all parties. If no server can be that leader, the
obstacles are the faults whose repair would give it one. Otherwise they are what slows it down.
"""

from collections.abc import Collection, Sequence
from enum import Enum, auto
from itertools import combinations

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.natural_order import sorted_naturally
from raftcore._support.persistent_map import Map
from raftcore.explain.connectivity import leaders_by_term, may_campaign, voters_for
from raftcore.explain.delays import find_delays, unfit_settings
from raftcore.explain.obstacles import (
    Kind,
    Need,
    Obstacle,
    Wait,
    distinct,
    is_connected,
    obstacles_to,
    stopped_among,
)
from raftcore.facts.reach import can_commit, connected_groups, reachable_voters
from raftcore.facts.tallies import tally
from raftcore.formats.scenario import SMALL_CLUSTER
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import LEADER, Address, ServerId
from raftcore.vocabulary.quorum import is_quorum


class Outlook(Enum):
    """What becomes of a wait if no link or server changes."""

    PROGRESS = auto()
    ELECTION = auto()
    LEADER_OUT_OF_REACH = auto()
    NO_MAJORITY = auto()


class Repair(Struct, frozen=True):
    """One way to end a wait: the servers that must run again, and whether links must be healed."""

    servers: tuple[ServerId, ...]
    heals: bool


class Diagnosis(Struct, frozen=True):
    """Why a wait goes on.

    Attributes:
        obstacles: The faults and limits that matter to this wait, and no others.
        leaders: The server that can end the wait or, before an election, those that can win it.
        repairs: The smallest repairs, each of which is enough to unblock the wait.
        minority: The parties' side of a partition, if its lack of a majority blocks the wait.
    """

    outlook: Outlook
    obstacles: Sequence[Obstacle]
    leaders: Sequence[ServerId] = ()
    repairs: Sequence[Repair] = ()
    minority: Sequence[Address] = ()

    @property
    def is_blocked(self) -> bool:
        return self.outlook in (Outlook.LEADER_OUT_OF_REACH, Outlook.NO_MAJORITY)


def diagnose(view: ClusterView, wait: Wait) -> Diagnosis:
    """Find what holds up a wait at this moment."""
    if wait.need is Need.NOTHING and not wait.servers:  # Any server would do, but none is running.
        names = view.configuration.members
        stops = [Obstacle(Kind.STOPPED, name) for name in names]
        repairs = [Repair((name,), not _reaches_all(view, name, wait.parties)) for name in names]
        return Diagnosis(Outlook.NO_MAJORITY, stops, repairs=repairs)
    leaders = list(wait.servers) or _working_leaders(view)
    if not leaders and not view.uses("is_quorum"):  # It is unknown who could be elected.
        return Diagnosis(Outlook.PROGRESS, unfit_settings(view, is_election=True))
    candidates = leaders or possible_leaders(view)
    if not candidates:
        return _without_majority(view, wait)
    in_reach = [name for name in candidates if _reaches_all(view, name, wait.parties)]
    if not in_reach or stopped_among(view, wait.parties):
        return _out_of_reach(view, wait, candidates, heals=not in_reach)
    if leaders:
        delays = find_delays(view, wait, view.servers[in_reach[0]])
        return Diagnosis(Outlook.PROGRESS, distinct(delays), in_reach)
    # A party's link matters already, since the server at its other end may win.
    obstacles = _why_leader_was_lost(view) + _broken_links(view, wait.parties, candidates)
    obstacles += find_delays(view, wait, None)
    return Diagnosis(Outlook.ELECTION, distinct(obstacles), candidates)


def possible_leaders(view: ClusterView) -> list[ServerId]:
    """The servers that can lead with a majority while links and servers stay as they are."""
    stopped_names = set(stopped_among(view, view.servers))
    return [
        name
        for name, server in view.servers.items()
        if _can_lead(server, _supporters(view, server), stopped_names)
    ]


def majority_obstacles(view: ClusterView, leader: ServerView) -> list[Obstacle]:
    """What keeps a running server from reaching a majority; empty if it reaches one."""
    reachable_names = reachable_voters(view, leader, leader.configuration)
    return obstacles_to(view, leader, tally(leader.configuration, reachable_names).missing_voters)


def heartbeats_prevent_election(view: ClusterView) -> bool:
    """Whether a leader can't hear some voters, but keeps resetting all timers (thesis 6.2)."""
    if not view.cut_ms or view.config.check_quorum or view.has_nodes:
        return False
    leader = view.latest_leader
    if leader is None or leader.paused:
        return False
    voters = leader.configuration.all_voters
    for name in voters:
        link = view.links.get((leader.id, name), view.config.healthy_link)
        if not link.up or link.loss or view.servers[name].current_term > leader.current_term:
            return False
    return any((name, leader.id) in view.cut_ms for name in voters)


def _working_leaders(view: ClusterView) -> list[ServerId]:
    leaders = leaders_by_term(view)
    if view.uses("is_quorum"):
        return [leader.id for leader in leaders if can_commit(view, leader)]
    return [leader.id for leader in leaders if not leader.paused]


def _supporters(view: ClusterView, server: ServerView) -> set[ServerId]:
    """The voters that would follow a server or vote for it (§5.4.1), if they all were running."""
    if server.role is not LEADER and heartbeats_prevent_election(view):
        return set()
    compares_logs = view.reports_logs and view.uses("answer_request_vote")
    voters = voters_for(view, server) if compares_logs else set(view.servers)
    names = set()
    for name in server.configuration.all_voters:
        follows = server.role is LEADER and view.servers[name].current_term <= server.current_term
        if is_connected(view, server.id, name) and (follows or name in voters):
            names.add(name)
    return names


def _can_lead(server: ServerView, supporters: set[ServerId], stopped_names: set[ServerId]) -> bool:
    if server.id in stopped_names or not may_campaign(server):
        return False
    return is_quorum(server.configuration, supporters - stopped_names)


def _reaches_all(view: ClusterView, server: ServerId, parties: Collection[Address]) -> bool:
    return all(is_connected(view, server, party) for party in parties)


def _broken_links(
    view: ClusterView, addresses: Collection[Address], servers: Collection[ServerId]
) -> list[Obstacle]:
    return [
        Obstacle(Kind.DISCONNECTED, address, server)
        for address in addresses
        for server in servers
        if not is_connected(view, server, address)
    ]


def _why_leader_was_lost(view: ClusterView) -> list[Obstacle]:
    if view.last_elected is None:
        return []
    leader = view.servers[view.last_elected]
    if leader.id not in _contenders(view):
        return [] if may_campaign(leader) else [Obstacle(Kind.REMOVED_LEADER, leader.id)]
    return obstacles_to(view, leader, [leader.id]) or majority_obstacles(view, leader)


def _out_of_reach(view: ClusterView, wait: Wait, leaders: list[ServerId], heals: bool) -> Diagnosis:
    """Diagnose a wait with a party that has stopped, or is disconnected from every leader."""
    stopped_names = stopped_among(view, wait.parties)
    obstacles = [Obstacle(Kind.STOPPED, name) for name in stopped_names]
    links = _broken_links(view, wait.parties, leaders) if heals else []
    minority = [] if wait.servers else _minority(view, {link.address for link in links})
    healed_view = _healed(view)
    repairs = []
    if not heals or any(_reaches_all(healed_view, name, wait.parties) for name in leaders):
        repairs.append(Repair(tuple(stopped_names), heals))
    else:
        obstacles += unfit_settings(view, is_election=True)
    obstacles = distinct(obstacles + links)
    return Diagnosis(Outlook.LEADER_OUT_OF_REACH, obstacles, leaders, repairs, minority)


def _minority(view: ClusterView, parties: Collection[Address]) -> list[Address]:
    """The side of a partition that has all these parties and some voters, but no majority."""
    if not parties or not view.uses("is_quorum"):
        return []
    configuration = view.configuration
    addresses = sorted_naturally({*parties, *configuration.all_voters})
    for side in connected_groups(addresses, view.cut_ms):
        has_voters = not set(side).isdisjoint(configuration.all_voters)
        if set(parties).issubset(side) and has_voters and not is_quorum(configuration, side):
            return side
    return []


# ---- without a majority


def _without_majority(view: ClusterView, wait: Wait) -> Diagnosis:
    """Name what the repairs remove and, if that does not explain the lack, the other faults too."""
    voters = view.configuration.all_voters
    repairs = _smallest_repairs(view, wait.parties)
    stopped_voters = stopped_among(view, voters)
    running_voters = [name for name in voters if name not in stopped_voters]
    stopped_names = set(tally(view.configuration, running_voters).missing_voters)
    stopped_names.update(name for repair in repairs for name in repair.servers)
    links: list[Obstacle] = []
    minority: list[Address] = []
    if not repairs or any(repair.heals for repair in repairs):
        minority = _minority(view, wait.parties)
        if minority:
            other_side = [name for name in voters if name not in minority]
            links = _broken_links(view, wait.parties, other_side)
        elif not all(repair.heals for repair in repairs):
            links = _dividing_links(view, [name for name in voters if name not in stopped_names])
        elif _smallest_restarts(view, ()):  # They would give a leader that a party can't reach.
            links = _dividing_links(view, running_voters)
            links += _broken_links(view, wait.parties, voters)
        else:
            links = _dividing_links(view, voters)
    if not minority and not leaves_no_majority(view, stopped_names, links):
        stopped_names.update(stopped_voters)
        links += _dividing_links(
            view, [name for name in _contenders(view) if name not in stopped_names]
        )
    obstacles = [Obstacle(Kind.STOPPED, name) for name in sorted(stopped_names)] + distinct(links)
    if not repairs:
        obstacles += unfit_settings(view, is_election=True)
    return Diagnosis(Outlook.NO_MAJORITY, obstacles, repairs=repairs, minority=minority)


def leaves_no_majority(
    view: ClusterView, stopped_names: Collection[Address], links: Sequence[Obstacle]
) -> bool:
    """Whether these faults alone keep a majority from every server that might lead."""
    broken_links = {frozenset((link.address, link.peer)) for link in links}
    names = [name for name in _contenders(view) if name not in stopped_names]
    leader = view.latest_leader
    for name in [leader.id] if leader and heartbeats_prevent_election(view) else names:
        peers = {peer for peer in names if frozenset((name, peer)) not in broken_links}
        if is_quorum(view.configuration, peers):
            return False
    return True


def _contenders(view: ClusterView) -> list[ServerId]:
    """The voters, and any leader that is removing itself (thesis 4.2.2)."""
    names = {*view.configuration.all_voters, *(leader.id for leader in view.leaders)}
    return [name for name in view.servers if name in names]


def _healed(view: ClusterView) -> ClusterView:
    return replace(view, links=Map(), cut_ms=Map())


def _smallest_repairs(view: ClusterView, parties: Collection[Address]) -> list[Repair]:
    """The repairs that take only restarts or only healing or, if there are none, both."""
    repairs = [Repair(names, heals=False) for names in _smallest_restarts(view, parties)]
    heals = [Repair(names, heals=True) for names in _smallest_restarts(_healed(view), parties)]
    if not repairs:
        return heals
    return repairs + [repair for repair in heals if not repair.servers]


def _smallest_restarts(
    view: ClusterView, parties: Collection[Address]
) -> list[tuple[ServerId, ...]]:
    """The smallest sets of stopped servers with which the next leader reaches the parties."""
    stopped_names = stopped_among(view, view.servers)
    candidates = [(server, _supporters(view, server)) for server in view.servers.values()]

    def is_enough(names: tuple[ServerId, ...]) -> bool:
        absent_names = set(stopped_names).difference(names)
        if not absent_names.isdisjoint(parties):
            return False
        winners = [
            server for server, voters in candidates if _can_lead(server, voters, absent_names)
        ]
        # A leader stays in office unless a voter has timed out. Otherwise, any of them may win.
        winners = [server for server in winners if _is_unchallenged(view, server)] or winners
        return bool(winners) and all(_reaches_all(view, server.id, parties) for server in winners)

    wiped_names = {name for name in stopped_names if view.servers[name].wiped}

    def ranking(voters: frozenset[ServerId]) -> list[ServerId]:
        """The stopped servers, the most useful first for a candidate with these voters."""
        return sorted(
            stopped_names,
            key=lambda name: (name not in parties, name not in voters, name in wiped_names),
        )

    rankings = sorted(map(ranking, {frozenset(voters) for _, voters in candidates}))
    for count in range(len(stopped_names) + 1):
        choices = [tuple(sorted_naturally(names[:count])) for names in rankings]
        if len(stopped_names) <= SMALL_CLUSTER:  # There are few enough sets to try them all.
            choices = list(combinations(stopped_names, count))
        if restarts := list(filter(is_enough, dict.fromkeys(choices))):
            # A wiped server has forgotten its votes and entries, so it is the last resort.
            return [names for names in restarts if wiped_names.isdisjoint(names)] or restarts
    return []


def _is_unchallenged(view: ClusterView, server: ServerView) -> bool:
    """Whether a server leads, and is not connected to any server in a later term."""
    rivals = [peer for peer in view.servers.values() if peer.current_term > server.current_term]
    is_challenged = any(is_connected(view, server.id, rival.id) for rival in rivals)
    return server.role is LEADER and not is_challenged


def _dividing_links(view: ClusterView, servers: Sequence[ServerId]) -> list[Obstacle]:
    """The broken links among these servers, except those within a group that is too small."""
    links = [link for link in _broken_links(view, servers, servers) if link.address < link.peer]
    leader = view.latest_leader
    if leader and heartbeats_prevent_election(view):  # No other server needs its links.
        return [link for link in links if leader.id in (link.address, link.peer)]
    for group in groups_between(servers, links):
        if not is_quorum(view.configuration, group):
            links = [link for link in links if not {link.address, link.peer}.issubset(group)]
    return links


def groups_between(addresses: Sequence[Address], links: list[Obstacle]) -> list[list[Address]]:
    """The groups that these broken links separate from each other."""
    directions = {(link.address, link.peer) for link in links}
    directions |= {(link.peer, link.address) for link in links}
    return connected_groups(addresses, directions)
