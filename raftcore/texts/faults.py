"""Faults of links and disks in a few words."""

from raftcore.texts.format import span
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import SetLink, given_fields
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.wording import counted

CUT = "cut"
FULL_DISK = "the disk is full"


def link_change(action: SetLink) -> dict[str, object]:
    """The fields of a link that this action sets."""
    return given_fields(action, Link.__struct_fields__)


def link_fault_texts(link: Link, healthy: Link, has_regions: bool = False) -> list[str]:
    """How one direction of a link differs from a healthy one, such as ["cut", "10 % lost"]."""
    faults = [] if link.up else [CUT]
    for share, healthy_share, word in (
        (link.loss, healthy.loss, "lost"),
        (link.duplication, healthy.duplication, "duplicated"),
        (link.reordering, healthy.reordering, "reordered"),
    ):
        if share != healthy_share:
            faults.append(f"{share * 100:g} % {word}")
    if link.delay_ms != healthy.delay_ms:
        delay = span(link.delay_ms)
        faults.append(f"{delay} + distance" if has_regions else delay)
    return faults


def disk_fault_texts(disk: DiskState | None, healthy_sync_ms: float) -> list[str]:
    """The faults of a disk; none for a healthy one.

    >>> disk_fault_texts(DiskState(sync_ms=80.0, capacity_bytes=0), 1.0)
    ['80 ms per sync', 'full']
    """
    if disk is None:
        return []
    faults = [f"{disk.sync_ms:g} ms per sync"] if disk.sync_ms != healthy_sync_ms else []
    if disk.sync_fails:
        faults.append("fails to sync")
    if disk.capacity_bytes is not None:
        faults.append(
            f"holds {counted(disk.capacity_bytes, 'byte')}" if disk.capacity_bytes else "full"
        )
    if disk.loses_writes:
        faults.append("loses writes")
    if disk.reads_fail:
        faults.append("can't be read")
    return faults


def halt_text(reason: str) -> str:
    """Why a server has halted, without a full disk's size, which a fault may have set to 0."""
    return FULL_DISK if reason.startswith(FULL_DISK) else reason


def cut_links(view: ClusterView) -> set[frozenset[str]]:
    """The ends of each link that is cut in one direction or in both."""
    return {frozenset(ends) for ends, link in view.links.items() if not link.up}
