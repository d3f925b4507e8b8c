"""What Raft still promises in a run in which a disk loses synced writes.

In general nothing. But it stays safe and live if a server keeps its term and vote, and loses only
entries that all other voters have: then no election depends on them. Only the invariants that
say that this server keeps its entries do not hold then. After any other loss, a run is not judged.
"""

from raftcore.checks.format import join_with_and
from raftcore.checks.invariants.commitment import CommittedIsDurable
from raftcore.checks.invariants.indexes import MonotonicMatch
from raftcore.checks.violation import Violation
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.events import Committed, Crashed, DiskChanged, Halted, Restarted
from raftcore.vocabulary.facts import Facts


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


class LostWrites:
    """Reads a trace incrementally to tell which violations are due to disks that lost writes."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._position = 0
        self._lying: set[ServerId] = set()  # their disks lose writes now
        self._with_gaps: set[ServerId] = set()  # a power failure would show lost writes
        self._suspects: set[ServerId] = set()  # their next start may show them
        self._tolerated: dict[int, ServerId] = {}  # by the position of the restart
        self._lost: dict[int, range] = {}  # likewise, the indexes of the lost entries
        self._judged_until_ms: float | None = None

    def excuses(self, violation: Violation) -> bool:
        """Whether correct Raft may have this violation too, because of lost writes."""
        self._read()
        if self._judged_until_ms is not None and violation.at_ms >= self._judged_until_ms:
            return True
        if violation.property == CommittedIsDurable.name:
            at = violation.evidence[-1]
            # with two voters, a late acknowledgement commits what only the leader still has
            return at in self._tolerated or (
                isinstance(event := self._trace[at], Committed)
                and any(start < at and event.index in lost for start, lost in self._lost.items())
            )
        # a late acknowledgement may raise matchIndex after the loss, so that it is lowered again
        return violation.property == MonotonicMatch.name and any(
            name == violation.servers[-1] and position < violation.evidence[-1]
            for position, name in self._tolerated.items()
        )

    def remark(self) -> str:
        """A clause that names the servers that have lost entries; "" if there is none."""
        self._read()
        names = sorted({self._tolerated[at] for at, lost in self._lost.items() if lost})
        return (
            f"; {join_with_and(names)} lost synced entries earlier, which Figure 2 assumes never "
            "happens: to repair that, a leader must go below matchIndex"
            if names
            else ""
        )

    def _read(self) -> None:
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
                    self._tolerated[position] = event.server
                    before = self._trace.view_after(position).servers[event.server]
                    self._lost[position] = range(event.kept_index + 1, before.synced_index + 1)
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
            Facts.DISK in before.known  # otherwise the lab can't tell what it has lost
            and (event.current_term, event.voted_for) == (before.current_term, before.voted_for)
            and not event.entries
            and may_lose_after(view, event.server, event.kept_index)
        )
