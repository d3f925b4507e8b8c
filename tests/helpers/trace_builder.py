"""Traces made by hand, to show a check what no correct server would do: each call tells what
happened, and nothing is believed but that.
"""

from raftcore.checks.monitor import Monitor
from raftcore.checks.traced_server import TracedServer
from raftcore.checks.violation import Violation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER
from raftcore.vocabulary.commands import Command, Set
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.messages import Entry, Message, RequestVote, RequestVoteReply


def no_op(term: int) -> Entry:
    return Entry(term)


def put(term: int, number: int, value: str = "1") -> Entry:
    """C1's command of this number, to set x."""
    return Entry(term, Set("x", value), "C1", number, 1)


class TraceBuilder:
    """What happens to servers S1 … Sn, a millisecond apart.

    `tell` takes a kind of event and its fields without the time.
    """

    def __init__(self, size: int = 3, config: Config | None = None) -> None:
        self.names = [f"S{number}" for number in range(1, size + 1)]
        self.monitor = Monitor(self.names, config or Config())
        self.now_ms = 0.0

    def emit(self, kind: type[ev.Event], *details: object) -> int:
        """Let something happen; where in the trace it stands."""
        self.now_ms += 1
        self.monitor.absorb([kind(self.now_ms, *details)])
        return self.monitor.position - 1

    def send(self, source: str, target: str, message: Message) -> int:
        return self.emit(
            ev.MessageSent, self.monitor.position, source, target, message, self.now_ms + 15
        )

    # ---- elections

    def save(self, server: str, vote: str | None = None) -> int:
        """Let a server's disk keep all that it has, with this vote."""
        return self.emit(
            ev.Synced, server, self.server(server).term, vote, self.server(server).last.index
        )

    def follow(self, term: int, *servers: str) -> None:
        for server in servers:
            self.emit(ev.RoleChanged, server, FOLLOWER, term)

    def become_candidate(self, server: str, term: int) -> int:
        """Let a server become candidate, and save that; a leader steps down first."""
        if self.server(server).role is LEADER:
            self.follow(self.server(server).term, server)
        at = self.emit(ev.RoleChanged, server, CANDIDATE, term)
        self.emit(ev.VoteCounted, server, server, term)
        self.save(server, vote=server)
        return at

    def vote(self, voter: str, candidate: str, term: int) -> int:
        """Let a server be asked for its vote, save it, give it, and see it counted; where it was
        given.
        """
        self.send(candidate, voter, RequestVote(term, candidate, 0, 0))
        if self.server(voter).term < term:
            self.follow(term, voter)
        self.save(voter, vote=candidate)
        given = self.send(voter, candidate, RequestVoteReply(term, voter, vote_granted=True))
        self.emit(ev.VoteCounted, candidate, voter, term)
        return given

    def elect(self, server: str, term: int, by: str) -> int:
        """Let a server win with the votes of these others; where it became leader."""
        self.become_candidate(server, term)
        for voter in by.split():
            self.vote(voter, server, term)
        return self.emit(ev.RoleChanged, server, LEADER, term)

    def win_unsynced(self, server: str, term: int, by: str = "") -> None:
        """Let a server count its own vote and those of these others, and become leader, before it
        syncs its term.
        """
        self.emit(ev.RoleChanged, server, CANDIDATE, term)
        for voter in (server, *by.split()):
            self.emit(ev.VoteCounted, server, voter, term)
        self.emit(ev.RoleChanged, server, LEADER, term)

    # ---- logs

    def append(self, server: str, *entries: Entry, behind: int | None = None) -> int:
        """Let a server write entries behind the end of its log, or behind an index."""
        last_index = self.server(server).last.index if behind is None else behind
        return self.emit(ev.EntriesAppended, server, last_index + 1, entries)

    def append_and_save(self, servers: str, *entries: Entry) -> None:
        """Let servers write entries, and save them."""
        for server in servers.split():
            self.append(server, *entries)
            self.save(server, self.server(server).synced_vote)

    def commit(self, servers: str, index: int) -> int:
        """Let servers commit up to an index, in this order, and apply what they have not; where the
        last one committed.
        """
        at = -1
        for server in servers.split():
            at = self.emit(ev.Committed, server, index)
            while self.server(server).last_applied < index:
                self.apply(server, self.server(server).last_applied + 1)
        return at

    def apply(self, server: str, index: int) -> int:
        """Let a server apply what stands at an index of its log, as is right."""
        node = self.server(server).node_at(index)
        command = node.entry.command if node else None
        effect = (command.key, command.value) if isinstance(command, Set) else (None, None)
        return self.emit(ev.Applied, server, index, *effect)

    def lead(self, size_by: str = "S2", term: int = 1) -> None:
        """Let S1 lead, with its no-op committed by all those who voted for it."""
        self.elect("S1", term, by=size_by)
        self.append_and_save(f"S1 {size_by}", no_op(term))
        self.commit(f"S1 {size_by}", 1)

    def crash(self, server: str, kept_index: int | None = None) -> None:
        """Let a server crash and come back with what it had saved, or with its log up to an index
        only.
        """
        state = self.server(server)
        kept = state.synced_index if kept_index is None else kept_index
        self.emit(ev.Crashed, server)
        self.emit(ev.Restarted, server, state.synced_term, state.synced_vote, kept, (), 0)

    # ---- clients

    def invoke(self, number: int, command: Command, client: str = "C1") -> int:
        """Let a client begin a command."""
        return self.emit(ev.Invoked, client, number, command)

    def complete(
        self,
        number: int,
        command: Command,
        index: int,
        value: str | None = None,
        client: str = "C1",
    ) -> int:
        """Let it know the outcome."""
        return self.emit(ev.Completed, client, number, command, True, value, index, 1, 1.0)

    # ---- what was found

    def server(self, server: str) -> TracedServer:
        return self.monitor.state.servers[server]

    @property
    def violations(self) -> list[Violation]:
        return self.monitor.violations

    def found(self, name: str) -> list[Violation]:
        """The violations of one property."""
        return [violation for violation in self.violations if violation.property == name]

    @property
    def violated(self) -> list[str]:
        """The names of the properties that were broken, in order."""
        return list(dict.fromkeys(violation.property for violation in self.violations))
