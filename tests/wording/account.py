"""A plain account of a run, against which its sentences are judged.

It goes by messages, logs, syncs and faults. Of the rest it believes only what a server is: its
role, its term, its commitIndex and its configuration. What a server thinks of the others, such as
the votes that it counts or a matchIndex, may be the very mistake of a wrong rule.

A position is a number of events: "at" a position means after that many.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from math import inf
from typing import Any, NamedTuple

from raftcore.vocabulary import events as ev
from raftcore.vocabulary.extension_messages import (
    InstallSnapshot,
    InstallSnapshotReply,
    PreVote,
    PreVoteReply,
)
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    RequestVote,
    RequestVoteReply,
)

Groups = tuple[tuple[str, ...], ...]
"""The groups of voters that each need a majority."""


class Server(NamedTuple):
    """A server at one position.

    Attributes:
        log: All its entries, including those that a snapshot has replaced.
        stored: How many of them are synced.
        is_syncing: Whether it has written something that is not synced, so that messages wait.
        since: The position at which it took its role and its term.
    """

    name: str
    up: bool = True
    paused: bool = False
    role: str = "follower"
    term: int = 0
    log: tuple[Entry, ...] = ()
    stored: int = 0
    is_syncing: bool = False
    commit: int = 0
    applied: int = 0
    groups: Groups = ()
    since: int = 0

    @property
    def runs(self) -> bool:
        return self.up and not self.paused

    @property
    def voters(self) -> set[str]:
        return {name for group in self.groups for name in group}

    @property
    def log_end(self) -> tuple[int, int]:
        return (self.log[-1].term if self.log else 0), len(self.log)

    def entry(self, index: int) -> Entry | None:
        return self.log[index - 1] if 0 < index <= len(self.log) else None

    def term_at(self, index: int) -> int:
        entry = self.entry(index)
        return entry.term if entry else 0

    def shares(self, names: Collection[str]) -> list[tuple[int, int]]:
        """For each group of its voters: how many are among these, and how many it has."""
        return [(len(set(group).intersection(names)), len(group)) for group in self.groups]

    def is_majority(self, names: Collection[str]) -> bool:
        return all(2 * some > total for some, total in self.shares(names))


@dataclass
class Flight:
    """A message, and the positions of what became of it.

    One that arrives during a pause or a sync is `handled` later, or never.
    """

    source: str
    target: str
    message: Any
    sent: int
    delivered: float = inf
    handled: float = inf
    dropped: float = inf
    drop_reason: str = ""


class Arrived(NamedTuple):
    """The senders of replies. A sentence may or may not count one that waits at its receiver."""

    handled: set[str]
    delivered: set[str]

    def allows(self, names: set[str], among: set[str]) -> bool:
        return self.handled & among <= names <= self.delivered

    def allows_counts(self, server: Server, counts: list[int]) -> bool:
        least, most = server.shares(self.handled), server.shares(self.delivered)
        return len(counts) == len(least) and all(
            low <= count <= high
            for (low, _), count, (high, _) in zip(least, counts, most, strict=True)
        )


class Account:
    def __init__(self, events: Iterable[ev.Event], config: Any) -> None:
        self.times = [0.0]
        self.servers: list[dict[str, Server]] = [{}]
        """The servers at each position."""
        self.links: list[dict[tuple[str, str], Any]] = [{}]
        """The links that were ever changed, at each position."""
        self.configs = [config]
        self._events: dict[tuple[type, str], list[tuple[int, Any]]] = defaultdict(list)
        self._flights: dict[int, Flight] = {}
        self._flights_to: dict[str, list[Flight]] = defaultdict(list)
        self._waiting: dict[str, list[Flight]] = defaultdict(list)
        for event in events:
            self._absorb(event)

    def moment(self, position: int) -> tuple[int, int]:
        """The positions before and after all events at the time of this position."""
        at_ms = self.times[position]
        return max(0, bisect_left(self.times, at_ms) - 1), self.position_at(at_ms)

    def position_at(self, at_ms: float) -> int:
        return bisect_right(self.times, at_ms) - 1

    def events(self, kind: type, server: str = "") -> list[tuple[int, Any]]:
        """The events of this kind at this server, each with the position just after it."""
        return self._events[kind, server]

    def flights(self, source: str | None, target: str, kind: Any = object) -> list[Flight]:
        """All messages of this kind to the target, from one source or from any."""
        return [
            flight
            for flight in self._flights_to[target]
            if source in (None, flight.source) and isinstance(flight.message, kind)
        ]

    def link(self, source: str, target: str, position: int) -> Any:
        return self.links[position].get((source, target)) or self.configs[position].healthy_link

    def stops(self, name: str) -> list[int]:
        return sorted(at for kind in (ev.Crashed, ev.Halted) for at, _ in self.events(kind, name))

    def vote_replies(self, candidate: str, term: int) -> list[Flight]:
        """The answers to a RequestVote of this term.

        A refusal carries the voter's own term, so it is known only by following the request.
        """
        asked: dict[str, float] = defaultdict(lambda: inf)
        for voter in self.servers[-1]:
            for flight in self.flights(candidate, voter, RequestVote):
                if flight.message.term == term:
                    asked[voter] = min(asked[voter], flight.delivered)
        return [
            flight
            for flight in self.flights(None, candidate, RequestVoteReply)
            if (flight.message.vote_granted and flight.message.term == term)
            or (not flight.message.vote_granted and asked[flight.source] < flight.sent)
        ]

    def pre_vote_replies(self, candidate: str, position: int) -> list[Flight]:
        """The answers to the last round of PreVote that the candidate has sent."""
        rounds = [
            flight.message.asked_ms
            for target in self.servers[position]
            for flight in self.flights(candidate, target, PreVote)
            if flight.sent <= position
        ]
        latest_ms = max(rounds, default=None)
        replies = self.flights(None, candidate, PreVoteReply)
        return [flight for flight in replies if flight.message.asked_ms == latest_ms]

    def votes(self, candidate: str, term: int, position: int) -> Arrived:
        grants = [it for it in self.vote_replies(candidate, term) if it.message.vote_granted]
        return _arrived(grants, position, {candidate})

    def pre_votes(self, candidate: str, position: int) -> Arrived:
        replies = self.pre_vote_replies(candidate, position)
        arrived = _arrived([it for it in replies if it.message.vote_granted], position, {candidate})
        server = self.servers[position][candidate]
        if server.is_syncing or server.paused:  # the requests of a new round may not be sent yet
            return Arrived({candidate}, arrived.delivered)
        return arrived

    def confirmations(self, leader: Server, index: int, position: int) -> Arrived:
        replies = [
            flight
            for flight in self.flights(None, leader.name, AppendEntriesReply | InstallSnapshotReply)
            if flight.message.term == leader.term and confirmed_index(flight.message) >= index
        ]
        own = {leader.name} if leader.stored >= index else set()
        arrived = _arrived(replies, position, own)
        if leader.paused:  # It learns of its own sync only when it resumes.
            arrived.handled.discard(leader.name)
        return arrived

    def _absorb(self, event: Any) -> None:
        position = len(self.times)
        servers, links, config = self.servers[-1], self.links[-1], self.configs[-1]
        match event:
            case ev.MessageSent():
                flight = Flight(event.source, event.target, event.message, position)
                self._flights[event.id] = flight
                self._flights_to[event.target].append(flight)
            case ev.MessageDelivered():
                self._deliver(self._flights[event.id], position)
            case ev.MessageDropped():
                self._flights[event.id].dropped = position
                self._flights[event.id].drop_reason = event.reason.value
            case ev.LinkChanged():
                links = links | {(event.source, event.target): event.link}
            case ev.ConfigChanged():
                # The links that are not healthy are announced again.
                links = {ends: link for ends, link in links.items() if link != config.healthy_link}
                config = event.config
            case ev.ServerEvent():
                before = servers.get(event.server, Server(event.server))
                after = self._changed(before, event, position)
                if after is not before:
                    servers = servers | {event.server: after}
                    self._end_waiting(after, position)
        self._events[type(event), getattr(event, "server", "")].append((position, event))
        self.times.append(event.at_ms)
        self.servers.append(servers)
        self.links.append(links)
        self.configs.append(config)

    def _deliver(self, flight: Flight, position: int) -> None:
        flight.delivered = position
        target = self.servers[-1].get(flight.target)
        if target and (target.paused or target.is_syncing):
            self._waiting[flight.target].append(flight)
        else:
            flight.handled = position

    def _end_waiting(self, server: Server, position: int) -> None:
        if not server.up:
            self._waiting.pop(server.name, None)
        elif not (server.paused or server.is_syncing):
            for flight in self._waiting.pop(server.name, ()):
                flight.handled = position

    def _changed(self, server: Server, event: Any, position: int) -> Server:
        changes = _process_changes(server, event, position) or self._log_changes(server, event)
        return server._replace(**changes) if changes else server

    def _log_changes(self, server: Server, event: Any) -> dict[str, Any]:
        match event:
            case ev.EntriesAppended():
                return _rewritten(server, event.first_index - 1, event.entries)
            case ev.LogTruncated():
                return _rewritten(server, event.last_index, ())
            case ev.SnapshotInstalled():
                index = event.last_included_index
                is_kept = event.kept and index <= len(server.log)
                log = server.log if is_kept else self._snapshot_entries(event)
                shared = server.stored if is_kept else 0
                commit = max(server.commit, index)
                changes = {"log": log, "stored": shared, "commit": commit, "applied": index}
                return changes | {"is_syncing": True}
            case ev.SnapshotTaken() | ev.VoteGranted():
                return {"is_syncing": True}
            case ev.Synced():
                return {"stored": event.last_index, "is_syncing": False}
            case ev.Committed():
                return {"commit": event.index}
            case ev.Applied():
                return {"applied": event.index}
            case ev.ConfigurationChanged():
                groups = event.configuration.voters, event.configuration.next_voters
                return {"groups": tuple(filter(None, groups))}
        return {}

    def _snapshot_entries(self, event: ev.SnapshotInstalled) -> tuple[Entry, ...]:
        """The entries that a snapshot stands for, which are those of its sender."""
        index = event.last_included_index
        flight = next(
            flight
            for flight in reversed(self.flights(None, event.server, InstallSnapshot))
            if flight.delivered < inf and flight.message.last_included_index == index
        )
        return self.servers[flight.sent][flight.source].log[:index]


def _process_changes(server: Server, event: Any, position: int) -> dict[str, Any]:
    match event:
        case ev.RoleChanged():
            is_syncing = server.is_syncing or event.term != server.term
            changes = {"role": event.role.value, "term": event.term, "since": position}
            return changes | {"is_syncing": is_syncing}
        case ev.Paused() | ev.Resumed():
            return {"paused": isinstance(event, ev.Paused)}
        case ev.Crashed() | ev.Halted():
            return {
                "up": False,
                "paused": False,
                "role": "down",
                "commit": 0,
                "applied": 0,
                "is_syncing": True,
            }
        case ev.Created():
            return Server(server.name)._asdict()
        case ev.Wiped():
            return {"log": (), "stored": 0, "term": 0, "is_syncing": False}
        case ev.Started():
            log = tuple(map(_as_read, event.entries))
            return {"log": log, "stored": len(log), "term": event.current_term}
        case ev.Restarted():
            changes = _rewritten(server, event.kept_index, event.entries)
            index = event.snapshot_index
            changes |= {"commit": index, "applied": index, "term": event.current_term}
            # It writes its files again, if it has any. In term 0, it has never written one.
            changes["is_syncing"] = server.is_syncing and event.current_term > 0
            return changes | {"up": True, "role": "follower", "since": position}
    return {}


def _rewritten(server: Server, kept: int, entries: tuple[Entry, ...]) -> dict[str, Any]:
    log = server.log[:kept] + tuple(map(_as_read, entries))
    return {"log": log, "stored": min(server.stored, kept), "is_syncing": True}


def _arrived(replies: list[Flight], position: int, own: set[str]) -> Arrived:
    handled = {flight.source for flight in replies if flight.handled <= position}
    delivered = {flight.source for flight in replies if flight.delivered <= position}
    return Arrived(handled | own, delivered | own)


def _as_read(entry: Entry) -> Entry:
    """To a reader, entries are the same if they differ only in when they were appended."""
    return Entry(entry.term, entry.command, entry.client_id, entry.sequence_num)


def carried(message: AppendEntries) -> dict[int, Entry]:
    """The entries of a message by their indexes."""
    return dict(enumerate(map(_as_read, message.entries), message.prev_log_index + 1))


def confirmed_index(reply: AppendEntriesReply | InstallSnapshotReply) -> int:
    """The last entry that a reply confirms, or 0."""
    if isinstance(reply, InstallSnapshotReply):
        return reply.last_included_index if reply.installed else 0
    return reply.match_index if reply.success else 0
