"""Decides who can win the next election, while links and servers stay as they are (§5.4.1).

Entries and votes in flight may change the answer. So it is computed twice: who can win no matter
what happens to those messages, and who might win with their help. The lab makes a claim only if the
two results agree.
"""

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from raftcore._support.persistent_map import Map
from raftcore.arguments.public import public_function
from raftcore.explain.connectivity import has_enough_support, is_moving, may_campaign, voters_for
from raftcore.explain.eligible_leaders import eligible_leaders
from raftcore.facts.logs import has_entry
from raftcore.facts.reach import is_running
from raftcore.facts.tallies import votes
from raftcore.trace.view import ClusterView, ServerView, require_view
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshot
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import farthest_server_ms


@public_function
def can_win(view: ClusterView) -> tuple[ServerId, ...] | None:
    """The servers that can win the next election, if no link or server changes until then.

    A server can win if a quorum that it reaches would find its log up to date (§5.4.1). No other
    server will be the next to be elected.

    Args:
        view: The state of the cluster, such as `cluster.view`.

    Returns:
        The servers in the order S1 … Sn; empty if none can win. None if the lab makes no claim:
        with custom rules, other Rafts or live servers; once a disk has lied or was damaged; while a
        leader reaches a quorum; and while the answer depends on entries or votes that are on their
        way, or on a faulty link, disk or clock.

    Raises:
        ConfigError: `view` is not a view.
    """
    require_view(view)
    config = view.config
    delay_ms = config.delay_ms[0] + farthest_server_ms(config)
    replies_come_in_time = 2 * delay_ms < config.election_timeout_ms[1]
    if view.entry_history is None or config.loss == 1 or not replies_come_in_time:
        return None
    # a server that is starting has not reported its configuration yet
    if any(server.alive and server.timer_ms is None for server in view.servers.values()):
        return None
    if any(has_enough_support(view, leader) for leader in view.leaders):
        return None
    changing_servers = _changing_logs(view)
    if changing_servers and _membership_may_change(view):
        return None
    possible_winners = tuple(
        server.id for server in view.servers.values() if _might_win(view, server, changing_servers)
    )
    certain_winners = _certain_to_be_eligible(view, changing_servers)
    return possible_winners if possible_winners == certain_winners else None


def _certain_to_be_eligible(
    view: ClusterView, changing_servers: Collection[ServerId]
) -> tuple[ServerId, ...]:
    """The servers that can win even if those whose logs may change take no part."""
    # Treat those servers as paused, so that they neither campaign nor vote.
    servers = {
        name: replace(server, paused=True) if name in changing_servers else server
        for name, server in view.servers.items()
    }
    # Leave out links that have only the configured loss, which merely delays an election.
    faulty_links = {
        ends: link for ends, link in view.links.items() if link != view.config.healthy_link
    }
    return eligible_leaders(replace(view, servers=servers, links=Map(faulty_links)), view.config)


def _might_win(
    view: ClusterView, server: ServerView, changing_servers: Collection[ServerId]
) -> bool:
    """Whether the server wins if everything that is undecided goes its way.

    Even a slow or lossy link may deliver a vote, so only cut links count against it.
    """
    if not is_running(server):
        return False
    is_candidate = server.role is CANDIDATE
    supporters = {server.id}
    if is_candidate:
        supporters.update(votes(server).cast.counted_voters)
    agreeing_names = voters_for(view, server).union(changing_servers)
    for voter in view.servers.values():
        # a candidate's request may have arrived before the link was cut
        is_asked = is_candidate or (server.id, voter.id) not in view.cut_ms
        can_answer = is_running(voter) and (voter.id, server.id) not in view.cut_ms
        may_agree = server.id in changing_servers or voter.id in agreeing_names
        if is_asked and can_answer and may_agree:
            supporters.add(voter.id)
    return may_campaign(server) and is_quorum(server.configuration, supporters)


def _changing_logs(view: ClusterView) -> set[ServerId]:
    """The running servers whose logs may change before the next election is won."""
    changing_servers = {
        server.id for server, message in _entries_on_their_way(view) if _may_accept(server, message)
    }
    for sender in filter(_may_send_entries, view.servers.values()):
        for server in filter(is_running, view.servers.values()):
            may_hear = (sender.id, server.id) not in view.cut_ms
            if may_hear and server.current_term <= sender.current_term:
                changing_servers.add(server.id)
    return changing_servers


def _may_send_entries(server: ServerView) -> bool:
    """Whether the server leads, or may still send entries from its time as leader.

    A leader's messages wait for its sync, and are sent even if it has stepped down by then.
    """
    is_syncing = server.synced_index < server.log.last_index
    return is_running(server) and (server.role is LEADER or is_syncing)


def _entries_on_their_way(
    view: ClusterView,
) -> Iterator[tuple[ServerView, AppendEntries | InstallSnapshot]]:
    """Messages that will arrive, or may be waiting at a server, each with its running receiver."""
    for server in view.servers.values():
        # `offered` is entries or a snapshot that have arrived, but may not be processed yet.
        if server.offered and is_running(server):
            yield server, server.offered
    for message_event in view.messages.values():
        if not isinstance(message_event.message, AppendEntries | InstallSnapshot):
            continue
        target = view.servers.get(message_event.target)
        if target and is_running(target) and is_moving(view, message_event):
            yield target, message_event.message


def _may_accept(server: ServerView, message: AppendEntries | InstallSnapshot) -> bool:
    """Whether this message, or an earlier one that waits at the server, may change its log."""
    if isinstance(message, InstallSnapshot):
        index = message.last_included_index
        term = message.last_included_term
    elif message.entries:
        index = message.prev_log_index + len(message.entries)
        term = message.entries[-1].term
    else:
        return False
    if message.term != server.current_term:
        return message.term > server.current_term
    return index > server.log.base_index and not has_entry(server.log, index, term)


def _membership_may_change(view: ClusterView) -> bool:
    """Whether new entries may change the configuration by which a server counts its votes."""
    configurations = {
        (server.configuration_index, server.configuration) for server in view.servers.values()
    }
    if len(configurations) > 1:
        return True
    if any(leader.changes_membership or leader.configuration.is_joint for leader in view.leaders):
        return True
    for _, message in _entries_on_their_way(view):
        entries = message.entries if isinstance(message, AppendEntries) else ()
        if any(isinstance(entry.command, Configuration) for entry in entries):
            return True
    return False
