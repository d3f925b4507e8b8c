"""Decides which violations are excused because a disk has lost synced writes.

In general, Raft promises nothing after such a loss, so the rest of the run is not judged. But a
loss is tolerable if the server keeps its term and vote, and loses only entries that all other
voters have: no election depends on them. Then Raft stays safe and live. Only two invariants are
excused, CommittedIsDurable and MonotonicMatch, since they assume that a server keeps its entries.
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

    All other voters must have those entries. They must also be of the same term and configuration
    as the entry at `kept_index`. Otherwise the server could vote for a candidate with another log,
    or count other voters.
    """
    server = view.servers[name]
    log = server.log
    last_term, last_index = server.log.end
    if kept_index >= last_index:
        return True
    if kept_index < max(log.base_index, server.configuration_index):
        return False
    if log.term_at(kept_index) != last_term:
        return False
    other_voters = [
        view.servers[voter] for voter in server.configuration.all_voters if voter != name
    ]
    return bool(other_voters) and all(
        voter.log.end[0] == last_term and voter.synced_index >= last_index for voter in other_voters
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
        self._servers_losing_writes: set[ServerId] = set()
        """The servers whose disks lose writes now."""
        self._servers_at_risk: set[ServerId] = set()
        """The servers that would lose synced writes in a power failure."""
        self._servers_awaiting_restart: set[ServerId] = set()
        """The servers that had such a power failure, and have not started since."""
        self._tolerated_losses: dict[int, _Loss] = {}
        """The tolerable losses, by the position of the restart in the trace."""
        self._judged_until_ms: float | None = None
        """The time of the first loss that was not tolerable. Nothing is judged from then on."""

    def excuses(self, violation: Violation) -> bool:
        """Whether correct Raft may have this violation too, because of lost writes."""
        self._read_new_events()
        if self._judged_until_ms is not None and violation.at_ms >= self._judged_until_ms:
            return True
        if violation.property == CommittedIsDurable.name:
            position = violation.evidence[-1]  # of the event in the trace that broke the invariant
            return position in self._tolerated_losses or self._commits_lost_entry(position)
        if violation.property == MonotonicMatch.name:
            # a late acknowledgement may raise matchIndex after the loss, so it is lowered again
            losses = self._losses_before(violation.evidence[-1])
            follower = violation.servers[-1]
            return any(loss.server == follower for loss in losses)
        return False

    def _commits_lost_entry(self, position: int) -> bool:
        # with two voters, a late acknowledgement commits what only the leader still has
        event = self._trace[position]
        if not isinstance(event, Committed):
            return False
        return any(event.index in loss.indexes for loss in self._losses_before(position))

    def _losses_before(self, position: int) -> list[_Loss]:
        return [loss for restart, loss in self._tolerated_losses.items() if restart < position]

    def remark(self) -> str:
        """A clause that names the servers that have lost entries; "" if there is none."""
        self._read_new_events()
        names = sorted({loss.server for loss in self._tolerated_losses.values() if loss.indexes})
        if not names:
            return ""
        return (
            f"; {join_with_and(names)} lost synced entries earlier, which Figure 2 assumes never "
            "happens: to repair that, a leader must go below matchIndex"
        )

    def _read_new_events(self) -> None:
        """Process the events that were added to the trace since the last call."""
        start = self._position
        self._position = len(self._trace)
        for position, event in enumerate(self._trace[start:], start):
            if type(event) is DiskChanged:
                self._disk_changed(event)
            elif (
                type(event) is Crashed
                and event.power_loss
                and event.server in self._servers_at_risk
            ):
                self._servers_awaiting_restart.add(event.server)
                if event.server not in self._servers_losing_writes:
                    self._servers_at_risk.discard(event.server)
            elif (
                isinstance(event, Restarted | Halted)
                and event.server in self._servers_awaiting_restart
            ):
                self._servers_awaiting_restart.discard(event.server)
                if isinstance(event, Restarted) and self._is_tolerable(position, event):
                    server = self._trace.view_after(position).servers[event.server]
                    lost_indexes = range(event.kept_index + 1, server.synced_index + 1)
                    self._tolerated_losses[position] = _Loss(event.server, lost_indexes)
                elif self._judged_until_ms is None:
                    self._judged_until_ms = event.at_ms

    def _disk_changed(self, event: DiskChanged) -> None:
        if event.disk.loses_writes:
            self._servers_losing_writes.add(event.server)
            self._servers_at_risk.add(event.server)
            return
        self._servers_losing_writes.discard(event.server)
        # The disk is repaired. If its server is still down, no new writes can be at risk.
        if event.server in self._servers_awaiting_restart:
            self._servers_at_risk.discard(event.server)

    def _is_tolerable(self, position: int, event: Restarted) -> bool:
        """Whether a restarted server has kept its term and vote, and every entry that matters."""
        view = self._trace.view_after(position)
        server = view.servers[event.server]
        return (
            server.reports_log  # otherwise the lab can't tell what it has lost
            and (event.current_term, event.voted_for) == (server.current_term, server.voted_for)
            and not event.entries  # its log is a prefix of the log that it had before
            and may_lose_after(view, event.server, event.kept_index)
        )
