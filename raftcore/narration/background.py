"""What a story adds to an event's sentence, since its reader has not seen the moments before.

Each function gives whole sentences about the state at the event's moment, or none.
"""

from collections.abc import Iterator
from itertools import islice

from raftcore.facts.logs import has_same_entry, holders
from raftcore.facts.outcomes import Committed, commit_at, deletion_at, win_at
from raftcore.facts.reach import is_running
from raftcore.facts.tallies import commits_as_raft, tally
from raftcore.narration.moment import EventContext
from raftcore.narration.replication import entry_phrase, newly_committed
from raftcore.trace.log_view import LogView
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary import events
from raftcore.vocabulary.actions import ChangeMembership, TimeOut
from raftcore.vocabulary.basic_types import Index, Role
from raftcore.vocabulary.commands import Append, Set
from raftcore.vocabulary.known import Known
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.wording import entries_text, join_with_and

MAX_NAMED_ENTRIES = 2

MAX_SEARCHED_ENTRIES = 500
"""How far before an entry to look for an earlier one with the same request."""

MAX_SEARCHED_EVENTS = 5_000
"""How far before the end of a membership change to look for its beginning."""


def background(
    event: events.Event, context: EventContext, named: dict[Entry, Index]
) -> Iterator[str]:
    """The sentences that a reader needs in order to understand this event.

    `named` has the entries that the reader knows from their appends, and is updated.
    """
    view = context.after
    match event:
        case events.Acted() | events.Crashed() | events.Halted() if not context.moment.only_logs:
            for leader in view.leaders:
                yield from _lack_of_majority(view, leader, f"the leader {leader.id}")
        case events.MembershipChangeEnded(why=""):
            yield from _changed_voters(event, context)
        case _ if view.known < Known.FIGURE_2:
            return
        case events.ConfigurationChanged(configuration=configuration, index=index):
            kind = "joint configuration" if configuration.is_joint else "configuration"
            yield f"{event.server} has appended this {kind} as entry {index}, and uses it at once."
        case events.RoleChanged(role=Role.CANDIDATE):
            if isinstance(context.moment.action, TimeOut) and not context.moment.only_logs:
                yield "That timeout is forced."
            yield from _lack_of_majority(view, view.servers[event.server], event.server)
        case events.RoleChanged(role=Role.LEADER):
            yield from _later_last_term(event, context)
        case events.PreVoteStarted():
            server = view.servers[event.server]
            for sentence in _lack_of_majority(view, server, server.id):
                yield f"{sentence} Without a majority, its term stays at {server.current_term}."
        case events.EntriesAppended() if view.servers[event.server].role is not Role.LEADER:
            yield from _other_holders(event, context)
        case events.EntriesAppended(entries=[entry]) if not context.moment.only_logs:
            yield from _proposal(entry, event, view, named)
        case events.LogTruncated() if not context.moment.only_logs:
            if deletion := deletion_at(context.moment.trace, context.position):
                yield from _commands(deletion.step.before.log, deletion.indexes, "was", {})
        case events.Committed() if context.server(event.server).role is Role.LEADER:
            yield from _committed_entries(event, context, named)


def _lack_of_majority(view: ClusterView, server: ServerView, subject: str) -> Iterator[str]:
    configuration = server.configuration
    if not view.uses("is_quorum") or server.id not in configuration.all_voters:
        return
    cut_directions = {ends for ends, link in view.links.items() if not link.up}
    peers = [
        name
        for name in configuration.all_voters
        if name != server.id
        and name in view.servers
        and is_running(view.servers[name])
        and cut_directions.isdisjoint({(name, server.id), (server.id, name)})
    ]
    if tally(configuration, {server.id, *peers}).is_met:
        return
    if peers:
        yield f"Only {join_with_and(peers)} can answer {subject}, which makes no majority."
    else:
        yield f"No other voter can answer {subject}."


def _changed_voters(event: events.MembershipChangeEnded, context: EventContext) -> Iterator[str]:
    """How the leader's configuration differs from the one that it had when it was asked."""
    trace = context.moment.trace
    new = context.server(event.server).configuration
    for position in range(context.position, max(context.position - MAX_SEARCHED_EVENTS, 0), -1):
        if isinstance(getattr(trace[position], "action", None), ChangeMembership):
            old = trace.view_after(position).servers[event.server].configuration
            yield from (f"{name} is now a voter." for name in new.voters if name not in old.voters)
            for name in sorted({*old.voters, *new.learners} - {*new.voters, *old.learners}):
                yield f"{name} is now {'a learner' if name in new.learners else 'not a member'}."
            return


def _later_last_term(event: events.RoleChanged, context: EventContext) -> Iterator[str]:
    """Why a server has voted for a winner that lacks one of its entries (§5.4.1)."""
    votes = win_at(context.moment.trace, context.position).votes
    own_log = context.server(event.server).log
    for name in votes.counted_voters if votes else ():
        log = context.server(name).log
        if log.end[0] < own_log.end[0] and not has_same_entry(own_log, log, log.last_index):
            yield (
                f"{event.server}'s log ends in a later term than {name}'s, "
                "which makes it more up to date."
            )
            return


def _other_holders(event: events.EntriesAppended, context: EventContext) -> Iterator[str]:
    """Who has a follower's new entry, apart from the server that has sent it."""
    view = context.after
    index = event.first_index + len(event.entries) - 1
    names = holders(view, view.servers[event.server].log, index)
    delivery = context.step.delivery
    others = [name for name in names if name not in (event.server, delivery and delivery.source)]
    if len(names) == len(view.servers):
        yield f"All servers have the same entry {index} now."
    elif others:
        verb = "has" if len(others) == 1 else "have"
        yield f"{join_with_and(others)} {verb} the same entry {index}."


def _proposal(
    entry: Entry, event: events.EntriesAppended, view: ClusterView, named: dict[Entry, Index]
) -> Iterator[str]:
    """Whether a leader's new entry is for a request that the reader knows, or must wait."""
    request = entry.client_id, entry.sequence_num
    recent_entries = islice(reversed(named), MAX_SEARCHED_ENTRIES)
    earlier = [named[it] for it in recent_entries if (it.client_id, it.sequence_num) == request]
    if earlier and entry.sequence_num > 0:
        yield f"It is the same request as entry {earlier[0]} was."
    named[entry] = event.first_index
    if any(_lack_of_majority(view, view.servers[event.server], "")):
        yield "It lacks a majority that can confirm the entry."


def _slow_confirmations(commit: Committed, context: EventContext) -> Iterator[str]:
    """Who has confirmed an entry and when, if a link or a disk is slower than the others."""
    view = context.before
    delays = {link.delay_ms for link in view.links.values()} - {view.config.healthy_link.delay_ms}
    disks = (server.disk for server in view.servers.values() if server.disk)
    has_slow_disk = any(disk.sync_ms > view.config.sync_ms for disk in disks)
    voters = commit.confirmations.counted_voters if commit.confirmations else ()
    if not voters or not (delays or has_slow_disk):
        return
    leader = commit.step.server
    index = commit.indexes[-1]
    first = max(context.position - MAX_SEARCHED_EVENTS, 0)
    for event in reversed(context.moment.trace[first : context.position]):
        if not isinstance(event, events.EntriesAppended):
            continue
        if event.server == leader and event.first_index <= index:
            took_ms = context.moment.trace[context.position].at_ms - event.at_ms
            yield f"With the copies on {join_with_and(voters)}, that has taken {took_ms:,.0f} ms."
            return


def _committed_entries(
    event: events.Committed, context: EventContext, named: dict[Entry, Index]
) -> Iterator[str]:
    commit = commit_at(context.moment.trace, context.position)
    indexes = newly_committed(commit, context) if commit else range(0)
    if not commit or not indexes:
        return
    leader = context.server(event.server)
    log = leader.log
    older = [index for index in indexes if log.term_at(index) < leader.current_term]
    if 0 < len(older) < len(indexes) and commits_as_raft(context.before, leader):
        subject = entries_text(older[0], older[-1])
        yield f"Counting copies can't commit {subject}, from before term {leader.current_term}."
    if context.moment.only_logs:
        return
    yield from _slow_confirmations(commit, context)
    for index in indexes:
        if first_index := _first_index_of_request(log, index):
            yield f"Entry {index} repeats entry {first_index}, {entry_phrase(log[index])}."
            yield from _second_execution(log, first_index, index, event, context)
            return
    if len(indexes) == 1 and log[indexes[0]].command is None:
        yield f"Entry {indexes[0]} is a no-op."
    yield from _commands(log, indexes, "is", named)


def _commands(log: LogView, indexes: range, verb: str, named: dict[Entry, Index]) -> Iterator[str]:
    """What the last few entries of clients hold."""
    entries = {index: log[index] for index in indexes if log[index].client_id}
    for index, entry in list(entries.items())[-MAX_NAMED_ENTRIES:]:
        if entry not in named:
            yield f"Entry {index} {verb} {entry_phrase(entry)}."


def _first_index_of_request(log: LogView, index: Index) -> Index:
    """The latest earlier entry with the same request of the same client; 0 if there is none."""
    entry = log[index]
    if not entry.client_id or entry.sequence_num <= 0:
        return 0
    for earlier in range(index - 1, max(log.base_index, index - MAX_SEARCHED_ENTRIES), -1):
        other = log[earlier]
        if (other.client_id, other.sequence_num) == (entry.client_id, entry.sequence_num):
            return earlier
    return 0


def _second_execution(
    log: LogView, first_index: Index, index: Index, event: events.Committed, context: EventContext
) -> Iterator[str]:
    """That no session has stopped a repeated write, and whose write it overwrites (§8)."""
    applied = (it for it in context.later(events.Applied, event.server) if it.index == index)
    key = next((it.changed_key for it in applied if not it.repeated), None)
    if key is None:
        return
    ending = ""
    for between in range(first_index + 1, index):
        command = log[between].command
        is_write = isinstance(command, Set | Append) and command.key == key
        if is_write and isinstance(log[index].command, Set):
            ending = f", and overwrites entry {between}, {entry_phrase(log[between])}"
    yield f"It is carried out again{ending}."
