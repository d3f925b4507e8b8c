"""Bugs in snapshots (§7, Figure 13).

Each bug has a wrong rule, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus.extensions import snapshots
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.staging import MANUAL_ELECTIONS, elect, settle
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.extension_messages import InstallSnapshot, InstallSnapshotReply

# ---- wrong rules


def truncate_after_snapshot(me: NodeState, request: InstallSnapshot) -> InstallSnapshotReply:
    """Install a snapshot, and remove all entries after it."""
    end_index = max(request.last_included_index, me.log.base_index)
    if request.term >= me.current_term and end_index < me.log.last_index:
        # wrong: entries after the snapshot's last one stay (Figure 13, step 6)
        me.log.replace_from(end_index + 1, ())
    return snapshots.answer_install_snapshot(me, request)


def keep_conflicting_log(me: NodeState, request: InstallSnapshot) -> InstallSnapshotReply:
    """Install a snapshot, and keep the log if it has any entry at the snapshot's last index."""
    index = request.last_included_index
    if me.log.base_index < index <= me.log.last_index:
        # wrong: an entry of another term is a conflict
        request = replace(request, last_included_term=me.log.term_at(index))
    return snapshots.answer_install_snapshot(me, request)


def compact_while_sending(me: NodeState, index: Index, data: bytes) -> None:
    """Take a snapshot and compact the log, even while an older snapshot is being sent."""
    # A few entries before the snapshot's end stay in the log, for followers that lag slightly.
    kept_count = min(snapshots.max_entries_in_flight(me), (index - me.log.base_index) // 2)
    snapshots.take_snapshot(me, index, data)
    if me.snapshot_index == index and me.log.base_index < index - kept_count:
        # wrong: the follower needs the entries after the snapshot that is being sent
        me.log.compact(index - kept_count)


def never_lower_offset(me: NodeState, reply: InstallSnapshotReply) -> None:
    """Send the chunk after the last one that the follower has ever acknowledged."""
    progress = me.progress.get(reply.follower_id)
    # wrong: a follower that restarts has lost its chunks
    offset = max(reply.offset, progress.offset if progress else 0)
    snapshots.handle_install_snapshot_reply(me, replace(reply, offset=offset))


# ---- triggers


def delay_snapshot(cluster: Cluster) -> None:
    """S3 is sent a snapshot twice, and acknowledges an entry before the first copy arrives."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    for client in ("C1", "C2", "C3", "C4"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.take_snapshot("S1")
    cluster.heal()
    cluster.run_for(100)
    cluster.set_link("S1", "S3", delay_ms=(600, 600))
    cluster.run_for(50)
    cluster.set_link("S1", "S3", delay_ms=(10, 10))
    cluster.run_for(100)
    cluster.isolate("S2")
    cluster.submit("SET x 2", client="C5", through="S1")
    cluster.run_for(500)
    cluster.crash("S1")
    cluster.heal()
    elect(cluster, "S2")
    settle(cluster)


def send_snapshot_to_divergent_log(cluster: Cluster) -> None:
    """S3 has a different entry at the snapshot's last index.

    S1 has restarted and has none of the compacted entries.
    """
    elect(cluster, "S3")
    settle(cluster)
    cluster.isolate("S3")
    for client in ("C1", "C2", "C3", "C4"):
        cluster.submit("SET x mine", client=client, through="S3")
    elect(cluster, "S1")
    for client in ("C5", "C6"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.take_snapshot("S1")
    settle(cluster)
    cluster.crash("S1")
    cluster.restart("S1")
    elect(cluster, "S1")
    cluster.heal()
    cluster.run_for(2_000)


def restart_follower_under_load(cluster: Cluster) -> None:
    """S3 restarts and receives a snapshot in chunks, while a command arrives every 20 ms."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.crash("S3")
    for number in range(120):
        if number == 60:
            cluster.restart("S3")
        cluster.submit(f"SET x {number}", client=f"C{number % 5 + 1}", through="S1")
        cluster.run_for(20)
    cluster.run_for(60)


def restart_follower_between_chunks(cluster: Cluster) -> None:
    """S3 restarts after it has received the first chunks of a snapshot."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.crash("S3")
    for client in ("C1", "C2", "C3", "C4"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.take_snapshot("S1")
    cluster.restart("S3")
    cluster.run_for(150)
    cluster.crash("S3")
    cluster.restart("S3")
    cluster.run_for(2_000)


SNAPSHOTS = (
    PlantedBug(
        number="16",
        name="Snapshot truncates newer entries",
        description="A follower that installs a snapshot truncates the newer entries after it.",
        property="Leader Completeness",
        violates_first=("Monotonic Commit", "Committed Is Durable", "Match Index Is Replicated"),
        seen_in="camunda#6092",
        rules=Rules(answer_install_snapshot=truncate_after_snapshot),
        trigger=delay_snapshot,
    ),
    PlantedBug(
        number="17",
        name="Conflicting log kept after a snapshot",
        description=(
            "A follower that installs a snapshot keeps its log although it conflicts with the "
            "snapshot's last entry."
        ),
        property="Convergence",
        violates_first=("Log Matching",),
        seen_in="hashicorp/raft#697",
        rules=Rules(answer_install_snapshot=keep_conflicting_log),
        trigger=send_snapshot_to_divergent_log,
    ),
    PlantedBug(
        number="36",
        name="Entries after a sent snapshot compacted",
        description=(
            "A leader compacts the entries after a snapshot that it is sending, "
            "so that the follower needs another snapshot."
        ),
        property="Convergence",
        seen_in="openraft#1706",
        rules=Rules(take_snapshot=compact_while_sending),
        trigger=restart_follower_under_load,
        config=replace(
            MANUAL_ELECTIONS,
            heartbeat_ms=20.0,
            snapshot_every=5,
            snapshot_chunk_bytes=4,
            max_entries_per_message=2,
            max_messages_in_flight=2,
        ),
    ),
    PlantedBug(
        number="46",
        name="Snapshot offset never lowered",
        description=(
            "A leader continues with the next chunk of a snapshot, "
            "although the follower has restarted and lost the earlier ones."
        ),
        property="Convergence",
        seen_in="tests of this project",
        rules=Rules(handle_install_snapshot_reply=never_lower_offset),
        trigger=restart_follower_between_chunks,
        config=replace(MANUAL_ELECTIONS, snapshot_chunk_bytes=2),
    ),
)
