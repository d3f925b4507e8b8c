"""Decides which violations are excused because a disk has lost synced writes.

In general, Raft promises nothing after such a loss, so the rest of the run is not judged. But a
loss is tolerable if the server keeps its term and vote, and loses only entries that all other
voters have: no election depends on them. Then Raft stays safe and live, and only the two invariants
that say that this server keeps its entries are excused.
"""

from msgspec import Struct

from raftcore.checks.invariants.commitment import CommittedIsDurable
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.violation import Violation
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import Committed, Crashed, DiskChanged, Halted, Restarted
from raftcore.vocabulary.wording import join_with_and


def may_lose_after(view: ClusterView, name: ServerId, kept_index: Index) -> bool:
    """Whether no election depends on the entries that this server has after an index.

    They must be of the same term and configuration as the one before. Otherwise the server could
    vote for a candidate with another log, or count other voters.
    """
    server = view.servers[name]
    log = server.log
    last_term, last_index = server.log.end
    if kept_index >= last_index:
        return True
    others = [view.servers[other] for other in server.configuration.all_voters if other != name]
    return (
        kept_index >= max(log.base_index, server.configuration_index)
        and log.term_at(kept_index) == last_term
        and bool(others)
        and all(
            other.log.end[0] == last_term and other.synced_index >= last_index for other in others
        )
    )


class _Loss(Struct, frozen=True):
    """The entries that a server lacks after a restart. There may be none."""

    server: ServerId
    indexes: range


class LostWrites:
    """Reads a trace incrementally to tell which violations are due to disks that lost writes."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._position = 0
        """The number of events that were read so far."""
        self._lying: set[ServerId] = set()
        """The servers whose disks lose writes now."""
        self._with_gaps: set[ServerId] = set()
        """The servers that would lose synced writes in a power failure."""
        self._suspects: set[ServerId] = set()
        """The servers that had such a power failure, and have not started since."""
        self._tolerated: dict[int, _Loss] = {}
        """The tolerable losses, by the position of the restart in the trace."""
        self._judged_until_ms: float | None = None
        """The time of the first loss that was not tolerable. Nothing is judged from then on."""

    def excuses(self, violation: Violation) -> bool:
        """Whether correct Raft may have this violation too, because of lost writes."""
        self._read()
        if self._judged_until_ms is not None and violation.at_ms >= self._judged_until_ms:
            return True
        if violation.property == CommittedIsDurable.name:
            position = violation.evidence[-1]
            return position in self._tolerated or self._commits_lost_entry(position)
        if violation.property == MonotonicMatch.name:
            # a late acknowledgement may raise matchIndex after the loss, so it is lowered again
            losses = self._losses_before(violation.evidence[-1])
            return any(loss.server == violation.servers[-1] for loss in losses)
        return False

    def _commits_lost_entry(self, position: int) -> bool:
        # with two voters, a late acknowledgement commits what only the leader still has
        event = self._trace[position]
        if not isinstance(event, Committed):
            return False
        return any(event.index in loss.indexes for loss in self._losses_before(position))

    def _losses_before(self, position: int) -> list[_Loss]:
        return [loss for restart, loss in self._tolerated.items() if restart < position]

    def remark(self) -> str:
        """A clause that names the servers that have lost entries; "" if there is none."""
        self._read()
        names = sorted({loss.server for loss in self._tolerated.values() if loss.indexes})
        if not names:
            return ""
        return (
            f"; {join_with_and(names)} lost synced entries earlier, which Figure 2 assumes never "
            "happens: to repair that, a leader must go below matchIndex"
        )

    def _read(self) -> None:
        """Process the events that were added to the trace since the last call."""
        start = self._position
        self._position = len(self._trace)
        for position, event in enumerate(self._trace[start:], start):
            if type(event) is DiskChanged:
                self._disk_changed(event)
            elif type(event) is Crashed and event.power_loss and event.server in self._with_gaps:
                self._suspects.add(event.server)
                if event.server not in self._lying:
                    self._with_gaps.discard(event.server)
            elif isinstance(event, Restarted | Halted) and event.server in self._suspects:
                self._suspects.discard(event.server)
                if isinstance(event, Restarted) and self._is_tolerable(position, event):
                    before = self._trace.view_after(position).servers[event.server]
                    lost = range(event.kept_index + 1, before.synced_index + 1)
                    self._tolerated[position] = _Loss(event.server, lost)
                elif self._judged_until_ms is None:
                    self._judged_until_ms = event.at_ms

    def _disk_changed(self, event: DiskChanged) -> None:
        if event.disk.loses_writes:
            self._lying.add(event.server)
            self._with_gaps.add(event.server)
            return
        self._lying.discard(event.server)
        if event.server in self._suspects:  # it has written nothing since the power failure
            self._with_gaps.discard(event.server)

    def _is_tolerable(self, position: int, event: Restarted) -> bool:
        view = self._trace.view_after(position)
        before = view.servers[event.server]
        return (
            before.reports_log  # otherwise the lab can't tell what it has lost
            and (event.current_term, event.voted_for) == (before.current_term, before.voted_for)
            and not event.entries
            and may_lose_after(view, event.server, event.kept_index)
        )
