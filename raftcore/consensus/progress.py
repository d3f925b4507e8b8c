"""A leader's view of each follower: nextIndex and matchIndex (Figure 2), and flow control.

It is modelled on etcd's `tracker.Progress`.
"""

from collections import deque

from msgspec import field

from raftcore.consensus.leader_state import SnapshotProgress
from raftcore.vocabulary.basic_types import PROBE, REPLICATE, FollowerState, Index


class Progress(SnapshotProgress):
    """A leader's view of one follower.

    Between two steps of the leader, these always hold:

    - `0 <= match_index < next_index <= last_index + 1`, where the leader's log ends at last_index.
    - `match_index` never decreases, unless the follower has lost entries (`forget_match`).
    - The indexes in `in_flight` ascend. They are above `match_index`, and at most last_index.
    - In PROBE, `in_flight` has at most one index, and sending does not advance `next_index`.
    - In REPLICATE, it has at most `max_messages_in_flight`, and all are below `next_index`.
    - In SNAPSHOT, it is empty. `snapshot` is set in this state and in no other.

    Attributes:
        next_index: The next entry to send.
        match_index: The highest entry known to be replicated.
        match_round: The leader's heartbeat round when it learned `match_index`.
        state: PROBE sends one message at a time, until the leader knows where the logs agree.
            REPLICATE sends several without waiting. SNAPSHOT sends `snapshot` instead (§7).
        in_flight: The last index of each unanswered AppendEntries with entries, oldest first.
            An empty probe of extensions/overload.py counts as `next_index`.
    """

    next_index: Index
    match_index: Index = 0
    match_round: int = 0
    state: FollowerState = PROBE
    in_flight: deque[Index] = field(default_factory=deque)

    def probe_from(self, next_index: Index) -> None:
        """Find out again where the logs agree, starting at next_index."""
        self.next_index = next_index
        self.state = PROBE
        self.snapshot = None
        self.in_flight.clear()

    def start_pipelining(self) -> None:
        """Stop probing, because it is now known where the logs agree."""
        self.state = REPLICATE
        self.catching_up = self.snapshot is not None
        self.snapshot = None
        self.in_flight.clear()

    def forget_match(self) -> None:
        """Reset match_index, because the follower has lost entries that it had acknowledged."""
        self.match_index = 0
        self.catching_up = False

    def update_match(self, match_index: Index, known_round: int) -> bool:
        """Record that the logs are equal up to match_index; return whether anything changed.

        `known_round` is the leader's latest heartbeat round.
        """
        has_new_state = self.state is not REPLICATE and not self.needs_snapshot(match_index)
        if has_new_state:
            self.start_pipelining()
        if match_index <= self.match_index:
            return has_new_state
        self.match_index = match_index
        self.match_round = known_round
        if match_index >= self.next_index:
            self.next_index = match_index + 1
        self.forget_arrived()
        return True

    def forget_arrived(self) -> None:
        """Stop counting the entries up to match_index as in flight."""
        while self.in_flight and self.in_flight[0] <= self.match_index:
            self.in_flight.popleft()
