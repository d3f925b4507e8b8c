"""Invariants of commitIndex, lastApplied and matchIndex, which only increase.

Each `@on` handler gets an event and its position in the trace, and sees the state before the event.
Names that end in `_at` are the trace positions of earlier events, which a violation cites as
evidence.
"""

from collections import defaultdict

from raftcore.checks.coverage.log import entry_committed, follower_matched
from raftcore.checks.dispatch import on
from raftcore.checks.entry_tree import NO_POSITION
from raftcore.checks.invariants.base import Invariant
from raftcore.checks.run_state import RunState
from raftcore.checks.traced_server import TracedServer
from raftcore.checks.violation import Violation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index, ServerId

_NO_MATCH: tuple[Index, int] = (0, NO_POSITION)
"""The matchIndex and trace position of a follower for which nothing has been reported."""


class MonotonicCommit(Invariant):
    """Until a crash, commitIndex and lastApplied never decrease.

    Only committed entries are applied, in order, and none is deleted.
    """

    __slots__ = ()

    name = "Monotonic Commit"
    section = "Figure 2"
    premise = entry_committed

    @on(ev.Committed)
    def committed(self, position: int, event: ev.Committed) -> Violation | None:
        server = self.servers[event.server]
        index = event.index
        if server.commit_index <= index <= server.last.index:
            return None
        if index < server.commit_index:
            sentence = (
                f"{event.server} lowered its commitIndex from {server.commit_index} to {index}"
            )
        else:
            sentence = (
                f"{event.server} committed index {index} but has written its log only up to "
                f"{server.last.index}"
            )
        return self.violation(position, event, sentence, (event.server,), server.commit_at)

    @on(ev.Applied)
    def applied(self, position: int, event: ev.Applied) -> Violation | None:
        server = self.servers[event.server]
        index = event.index
        if index == server.last_applied + 1 and index <= server.commit_index:
            return None
        is_uncommitted = index > server.commit_index
        if is_uncommitted:
            problem = f"but has committed only up to {server.commit_index}"
        else:
            problem = f"after index {server.last_applied}"
        return self.violation(
            position,
            event,
            f"{event.server} applied index {index} {problem}",
            (event.server,),
            server.commit_at,
            entries=[(event.server, server.node_at(index))],
        )

    @on(ev.LogTruncated)
    def truncated(self, position: int, event: ev.LogTruncated) -> Violation | None:
        return self._check_truncation(position, event, event.last_index)

    @on(ev.EntriesAppended)
    def appended(self, position: int, event: ev.EntriesAppended) -> Violation | None:
        # Appending at an index that the log already has deletes the entries from there on.
        return self._check_truncation(position, event, event.first_index - 1)

    @on(ev.SnapshotInstalled)
    def snapshot_installed(self, position: int, event: ev.SnapshotInstalled) -> Violation | None:
        server = self.servers[event.server]
        index = event.last_included_index
        # Figure 13 lets a server install an old snapshot and keep the later entries, which it then
        # applies again. Only implementations other than the lab's own may do that.
        is_harmless = index >= server.commit_index or (event.kept and not server.is_built_in)
        return None if is_harmless else self._deletion_violation(position, event, server, index)

    def _check_truncation(
        self, position: int, event: ev.ServerEvent, last_index: Index
    ) -> Violation | None:
        server = self.servers[event.server]
        is_shorter = last_index < server.last.index
        if is_shorter and last_index < server.commit_index:
            return self._deletion_violation(position, event, server, last_index)
        return None

    def _deletion_violation(
        self, position: int, event: ev.ServerEvent, server: TracedServer, last_index: Index
    ) -> Violation:
        sentence = (
            f"{event.server} had committed index {server.commit_index} and truncated its log to "
            f"index {last_index}"
        )
        entries = [(event.server, server.node_at(server.commit_index))]
        return self.violation(
            position, event, sentence, (event.server,), server.commit_at, entries=entries
        )


class MonotonicMatch(Invariant):
    """While a server leads, the matchIndex of each follower never decreases, and nextIndex stays
    above it.

    Exception: a follower whose disk lost entries that it had acknowledged, after it has restarted.
    """

    __slots__ = ("lost_entries", "match_index")

    name = "Monotonic Match"
    section = "Figure 2"
    premise = follower_matched

    def __init__(self, state: RunState) -> None:
        super().__init__(state)
        self.match_index: dict[ServerId, dict[ServerId, tuple[Index, int]]] = defaultdict(dict)
        """By leader and follower, the latest matchIndex and the trace position that reported it."""
        self.lost_entries: set[tuple[ServerId, ServerId]] = set()
        """(leader, follower) where the follower lost entries, so matchIndex may decrease once."""

    @on(ev.RoleChanged, ev.Crashed, ev.Halted)
    def leadership_ended(
        self, position: int, event: ev.RoleChanged | ev.Crashed | ev.Halted
    ) -> None:
        self.match_index[event.server] = {}

    @on(ev.Restarted)
    def restarted(self, position: int, event: ev.Restarted) -> None:
        last_index = event.kept_index + len(event.entries)
        # The leader may not have received the last acknowledgement of a wiped server yet.
        is_wiped = self.servers[event.server].wiped_at != NO_POSITION
        for leader, matches in self.match_index.items():
            match_index, _ = matches.get(event.server, _NO_MATCH)
            if is_wiped or match_index > last_index:
                self.lost_entries.add((leader, event.server))

    @on(ev.ConfigurationChanged)
    def configuration_changed(self, position: int, event: ev.ConfigurationChanged) -> None:
        """Forget servers that leave: if they come back, their matchIndex starts at 0."""
        old_members = self.servers[event.server].configuration.members
        matches = self.match_index[event.server]
        self.match_index[event.server] = {
            name: matches[name]
            for name in event.configuration.members
            if name in old_members and name in matches
        }

    @on(ev.ProgressChanged)
    def progress_changed(self, position: int, event: ev.ProgressChanged) -> Violation | None:
        matches = self.match_index[event.server]
        old_match_index, reported_at = matches.get(event.follower, _NO_MATCH)
        matches[event.follower] = event.match_index, position
        if old_match_index <= event.match_index < event.next_index:
            return None
        # Lower values only make a leader resend entries, so they are allowed in other
        # implementations.
        if not self.servers[event.server].is_built_in:
            return None
        if (
            event.match_index < old_match_index
            and (event.server, event.follower) in self.lost_entries
        ):
            self.lost_entries.discard((event.server, event.follower))
            return None
        if event.match_index < old_match_index:
            sentence = (
                f"{event.server} had matchIndex {old_match_index} "
                f"for {event.follower} and lowered it to {event.match_index}"
            )
        else:
            values = f"matchIndex {event.match_index} and nextIndex {event.next_index}"
            sentence = (
                f"{event.server} has {values} for {event.follower}, but nextIndex must be higher"
            )
        return self.violation(
            position, event, sentence, (event.server, event.follower), reported_at
        )
