"""Checks that a follower that has installed a snapshot can continue with entries (§7).

If the leader has compacted those entries in the meantime, it must send another snapshot. Under
steady load that repeats forever. The load of a test run ends, so the follower would catch up in the
end and hide the problem. That is why the first repetition already counts as a violation.

There is one exception. If the leader's log grows faster than entries can be sent, no follower could
keep up, so a second snapshot is not the leader's mistake.
"""

from msgspec import Struct

from raftcore.checks.liveness.convergence import CONVERGENCE, most_in_flight
from raftcore.checks.violation import Violation
from raftcore.cluster.api.cluster import Cluster
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import REPLICATE, SNAPSHOT, FollowerState, Index, ServerId
from raftcore.vocabulary.config import Config


class _Transfer(Struct):
    """A snapshot that a leader sends to a follower.

    Attributes:
        index: The last index of the leader's snapshot when the transfer began.
        compacted_at: The position in the trace of the leader's latest snapshot since then, if any.
        is_installed: Whether the leader knows that the follower has installed it.
    """

    index: Index
    compacted_at: int | None = None
    is_installed: bool = False


def find_repeated_snapshot(cluster: Cluster) -> Violation | None:
    """Find a snapshot that is needed only because the leader compacted during the one before.

    It looks for this sequence between a leader and a follower:

    1. The follower's state becomes SNAPSHOT: a transfer begins.
    2. The leader takes a newer snapshot, although the follower `_keeps_up`.
    3. The state becomes REPLICATE: the follower has installed the older snapshot.
    4. With the next change of its progress, the state is SNAPSHOT again.

    Other Rafts are not checked.
    """
    has_snapshots = cluster.view.largest_snapshot_bytes > 0
    has_other_rafts = cluster.view.has_nodes
    if not has_snapshots or has_other_rafts:
        return None
    snapshot_indexes: dict[ServerId, Index] = {}
    transfers: dict[ServerId, dict[ServerId, _Transfer]] = {}  # by leader and follower
    states: dict[tuple[ServerId, ServerId], FollowerState] = {}
    for position, event in enumerate(cluster.trace):
        if type(event) is ev.ProgressChanged:
            pair = event.server, event.follower
            old_state = states.get(pair)
            states[pair] = event.state
            if old_state is SNAPSHOT and event.state is SNAPSHOT:
                continue  # a late reply to entries; the transfer goes on
            leader_transfers = transfers.setdefault(event.server, {})
            transfer = leader_transfers.get(event.follower)
            if event.state is SNAPSHOT:
                if transfer and transfer.is_installed and transfer.compacted_at is not None:
                    return _violation(event, (transfer.compacted_at, position))  # step 4
                snapshot_index = snapshot_indexes.get(event.server, 0)
                leader_transfers[event.follower] = _Transfer(snapshot_index)  # step 1
            elif transfer and event.state is REPLICATE and not transfer.is_installed:
                transfer.is_installed = True  # step 3
            elif transfer:  # the sequence is broken
                del leader_transfers[event.follower]
        elif type(event) is ev.SnapshotTaken:
            snapshot_indexes[event.server] = event.last_included_index
            leader_transfers = transfers.get(event.server, {})
            for follower, transfer in list(leader_transfers.items()):
                if not transfer.is_installed and _keeps_up(transfer, event, cluster.config):
                    transfer.compacted_at = position  # step 2
                else:
                    del leader_transfers[follower]
        elif type(event) is ev.SnapshotInstalled:
            snapshot_indexes[event.server] = event.last_included_index
        elif type(event) is ev.Restarted:
            snapshot_indexes[event.server] = event.snapshot_index
        elif type(event) is ev.RoleChanged or type(event) is ev.ConfigurationChanged:
            transfers.pop(event.server, None)
    return None


def _keeps_up(transfer: _Transfer, snapshot: ev.SnapshotTaken, config: Config) -> bool:
    """Whether the entries since the transfer began are few enough for the follower to catch up.

    Each chunk of a snapshot takes a round trip, in which `most_in_flight` entries could be sent.
    """
    chunks = snapshot.size_bytes // config.snapshot_chunk_bytes + 1
    new_entry_count = snapshot.last_included_index - transfer.index
    return new_entry_count <= chunks * most_in_flight(config)


def _violation(event: ev.ProgressChanged, evidence: tuple[int, int]) -> Violation:
    sentence = (
        f"{event.follower} has installed a snapshot up to index {event.match_index} and needs "
        f"another one at once, since {event.server} has compacted the next entries in the "
        "meantime; under steady load it may never catch up"
    )
    return Violation(CONVERGENCE, event.at_ms, sentence, (event.server, event.follower), evidence)
