"""Situations of faults: crashes, links, clocks and disks.

A situation is something that tests should cover. Each function returns whether its situation occurs
at an event; `run` is the state just before that event. Users see the functions' docstrings.
"""

from math import inf

from raftcore.checks.coverage.situation import CoverageState, situation
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.actions import TIMING, SetConfig, given_fields
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.reasons import Reason


@situation(ev.Crashed)
def power_loss(run: CoverageState, event: ev.Crashed) -> bool:
    """A server loses power, and with it possibly data that was not synced."""
    return event.power_loss


@situation(ev.Crashed)
def process_crash(run: CoverageState, event: ev.Crashed) -> bool:
    """A server's process crashes; its operating system keeps all written data."""
    return not event.power_loss


@situation(ev.Restarted)
def unsynced_data_lost(run: CoverageState, event: ev.Restarted) -> bool:
    """A server restarts and has lost its term or some entries."""
    server = run.servers[event.server]
    return event.current_term < server.term or _last_index(event) < server.last.index


@situation(ev.Restarted)
def unsynced_data_survived(run: CoverageState, event: ev.Restarted) -> bool:
    """A server restarts with a term or entries that were not synced."""
    server = run.servers[event.server]
    synced_index = max(server.synced_index, server.base.index)
    return event.current_term > server.synced_term or _last_index(event) > synced_index


def _last_index(event: ev.Restarted) -> int:
    """The last index of the log with which a server restarts."""
    return max(event.kept_index, event.snapshot_index) + len(event.entries)


@situation(ev.Paused)
def server_paused(run: CoverageState, event: ev.Paused) -> bool:
    """A server is paused, like a process during a long garbage collection."""
    return True


@situation(ev.LinkChanged)
def partition_healed(run: CoverageState, event: ev.LinkChanged) -> bool:
    """A cut link between two servers is restored."""
    pair = event.source, event.target
    if not event.link.up and event.source in run.servers and event.target in run.servers:
        run.cut_links.add(pair)
    return event.link.up and pair in run.cut_links


@situation(ev.LinkChanged)
def unreliable_link(run: CoverageState, event: ev.LinkChanged) -> bool:
    """A link loses, duplicates or reorders some messages."""
    return event.link.loss > 0 or event.link.duplication > 0 or event.link.reordering > 0


@situation(ev.MessageRescheduled)
def message_held(run: CoverageState, event: ev.MessageRescheduled) -> bool:
    """A message is held until somebody releases it."""
    return event.deliver_at_ms == inf  # a held message has no time of arrival


@situation(ev.MessageDropped)
def message_lost(run: CoverageState, event: ev.MessageDropped) -> bool:
    """A message is lost on a link that is not cut."""
    return event.reason is Reason.LOST


@situation(ev.MessageSent)
def message_duplicated(run: CoverageState, event: ev.MessageSent) -> bool:
    """The network duplicates a message."""
    return True  # only duplicates are dispatched as MessageSent; see `dispatch.on`


@situation(ev.MessageDelivered, requires=unreliable_link)
def message_reordered(run: CoverageState, event: ev.MessageDelivered) -> bool:
    """A message arrives after a later one on the same link."""
    link = (event.source, event.target)
    latest_id = run.latest_delivered.get(link, 0)
    run.latest_delivered[link] = max(latest_id, event.id)
    return event.id < latest_id  # messages are numbered in the order in which they are sent


@situation(ev.ClockRateChanged)
def clock_rate_changed(run: CoverageState, event: ev.ClockRateChanged) -> bool:
    """The rate of a server's clock changes."""
    return True


@situation(ev.Acted)
def timing_changed(run: CoverageState, event: ev.Acted) -> bool:
    """The timeouts of all servers change, or the delay or loss of all links."""
    return type(event.action) is SetConfig and bool(given_fields(event.action, TIMING))


def _track_disk(run: CoverageState, event: ev.DiskChanged | ev.Halted) -> DiskState | None:
    """Record a change of a disk. For a halt, return the server's disk if it was ever changed."""
    if isinstance(event, ev.DiskChanged):
        run.disks[event.server] = event.disk
        return None
    return run.disks.get(event.server)


@situation(ev.DiskChanged, ev.Halted)
def sync_failed(run: CoverageState, event: ev.DiskChanged | ev.Halted) -> bool:
    """A server halts, since its disk fails to sync."""
    disk = _track_disk(run, event)
    return disk is not None and disk.sync_fails


@situation(ev.DiskChanged, ev.Halted)
def disk_full(run: CoverageState, event: ev.DiskChanged | ev.Halted) -> bool:
    """A server halts, since its disk is full."""
    disk = _track_disk(run, event)
    return disk is not None and disk.capacity_bytes is not None and not disk.sync_fails


@situation(ev.DiskDamaged)
def disk_damaged(run: CoverageState, event: ev.DiskDamaged) -> bool:
    """A bit flips on a server's disk."""
    return True


FAULTS = (
    power_loss,
    process_crash,
    unsynced_data_lost,
    unsynced_data_survived,
    server_paused,
    partition_healed,
    unreliable_link,
    message_held,
    message_lost,
    message_duplicated,
    message_reordered,
    clock_rate_changed,
    timing_changed,
    sync_failed,
    disk_full,
    disk_damaged,
)
