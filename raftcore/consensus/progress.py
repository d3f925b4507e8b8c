"""What a leader knows of each follower: nextIndex and matchIndex (Figure 2), and flow control.

The model is etcd's `tracker.Progress`.
"""

from collections import deque
from math import inf

from msgspec import Struct, field

from raftcore.vocabulary.basic_types import PROBE, REPLICATE, SNAPSHOT, FollowerState, Index
from raftcore.vocabulary.persistent_state import Snapshot


class Progress(Struct):
    """A leader's view of one follower.

    next_index: the next entry to send.
    match_index: the highest entry known to be replicated.
    match_round: the leader's heartbeat round when it learned match_index.
    state: PROBE, one message at a time until the leader knows where the logs agree; REPLICATE,
        pipelined; SNAPSHOT, while it sends `snapshot`, of which the follower holds the first
        `offset` bytes, as the leader learned in round `offset_round`.
    snapshot_ms: when the leader began to send the snapshot, or the latest reply to one of its
        chunks arrived.
    in_flight: the last index of each unanswered AppendEntries that carries entries, oldest first.
    catching_up: whether the follower has installed a snapshot and may still lack many of the
        entries after it.
    """

    next_index: Index
    match_index: Index = 0
    match_round: int = 0
    state: FollowerState = PROBE
    in_flight: deque[Index] = field(default_factory=deque)
    snapshot: Snapshot | None = None
    snapshot_ms: float = -inf
    offset: int = 0
    offset_round: int = 0
    catching_up: bool = False

    def probe_from(self, next_index: Index) -> None:
        """Find out again where the logs agree, starting at next_index."""
        self.next_index = next_index
        self.state = PROBE
        self.snapshot = None
        self.in_flight.clear()

    def forget_match(self) -> None:
        """Reset match_index, because the follower has lost entries that it had acknowledged."""
        self.match_index = 0
        self.catching_up = False

    def send_snapshot(self, snapshot: Snapshot, now_ms: float) -> None:
        """Start to send a snapshot. Entries wait until it is installed."""
        self.state = SNAPSHOT
        self.snapshot, self.snapshot_ms = snapshot, now_ms
        self.offset = 0
        self.in_flight.clear()

    def update_offset(self, offset: int, answered_round: int, known_round: int) -> bool:
        """Record how many bytes of the snapshot the follower holds; return whether that is new.

        `known_round`: the leader's latest round.

        A smaller offset than before is accepted only in a reply to a message that was sent after
        the leader learned the larger one: then the follower has crashed and lost the data. Any
        other smaller offset comes from a late reply, and resending from there would send the same
        data many times.
        """
        if offset == self.offset or (offset < self.offset and answered_round <= self.offset_round):
            return False
        self.offset, self.offset_round = offset, known_round
        return True

    @property
    def needed_after(self) -> Index | None:
        """The index after which this leader must keep all entries for the follower.

        None if the follower is not catching up by snapshot.
        """
        if self.snapshot:
            return self.snapshot.last_included_index
        return self.match_index if self.catching_up else None

    def update_match(self, match_index: Index, known_round: int) -> bool:
        """Record that the logs are equal up to match_index; return whether anything changed.

        `known_round`: the leader's latest round.
        """
        changed = False
        if self.state is not REPLICATE and (
            self.snapshot is None or match_index >= self.snapshot.last_included_index
        ):
            self.state = REPLICATE
            self.catching_up = self.snapshot is not None
            self.snapshot = None
            self.in_flight.clear()
            changed = True
        if match_index <= self.match_index:
            return changed
        self.match_index = match_index
        self.match_round = known_round
        if match_index >= self.next_index:
            self.next_index = match_index + 1
        self.forget_arrived()
        return True

    def forget_arrived(self) -> None:
        """Count what the follower has, up to match_index, no longer as in flight."""
        while self.in_flight and self.in_flight[0] <= self.match_index:
            self.in_flight.popleft()
