"""The box "State" of Figure 2, and the changes of role of Figure 4.

Rules read and write this state and nothing else. Its methods also emit events, from which the lab
draws and checks a run.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, fields

from raftcore._support.reprs import summary
from raftcore.consensus.base_state import BaseState
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.log import Log
from raftcore.consensus.log_store import log_base
from raftcore.consensus.progress import Progress
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, Index, Role, ServerId, Term
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import LeaderRecognized, RoleChanged, VoteCounted, VoteGranted
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry
from raftcore.vocabulary.persistent_state import HardState, Snapshot


@dataclass(slots=True, kw_only=True, init=False, eq=False, repr=False)
class NodeState(BaseState):
    """One server's state. Every rule gets it as `me`.

    It inherits its `id`, the cluster's `configuration` and its `peers` in it, the settings in
    `config`, the time `now_ms`, and `send`. The members in `__all__` are for your rules. The others
    serve the lab and the built-in extensions, and may change in any release.

    Args:
        server_id: This server's name.
        bootstrap: The membership to use until the log or the snapshot contains one.
        config: Timeouts and extensions.
        draw: Returns a random number in [0, 1) for each election timeout.
        saved: The term and the vote on the disk.
        snapshot: The snapshot on the disk, if any.
        entries: The log entries on the disk.
    """

    __all__ = (
        "become_candidate",
        "become_follower",
        "become_leader",
        "commit_index",
        "commit_to",
        "config",
        "configuration",
        "count_vote",
        "current_term",
        "follow",
        "id",
        "incoming_snapshot",
        "is_quorum",
        "last_applied",
        "leader_id",
        "leader_state",
        "log",
        "max_timeout_ms",
        "now_ms",
        "peers",
        "progress",
        "quorum_index",
        "reads",
        "reset_election_timer",
        "role",
        "send",
        "snapshot",
        "step_down",
        "synced_index",
        "vote_for",
        "voted_for",
        "votes",
    )

    # persistent state on all servers: saved before responding to RPCs
    current_term: Term
    voted_for: ServerId | None
    log: Log

    # volatile state on all servers
    commit_index: Index
    last_applied: Index
    role: Role
    leader_id: ServerId | None  # where to send clients (§8)
    synced_index: Index  # the last entry that is on the disk

    # volatile state on candidates
    votes: set[ServerId]

    # volatile state on leaders: nextIndex and matchIndex of each follower
    progress: dict[ServerId, Progress]

    def __init__(
        self,
        server_id: ServerId,
        bootstrap: Configuration,
        config: Config,
        draw: Callable[[], float],
        saved: HardState,
        snapshot: Snapshot | None = None,
        entries: Iterable[Entry] = (),
    ) -> None:
        self.current_term = saved.current_term
        self.voted_for = saved.voted_for
        self.log = Log(entries, *log_base(snapshot, bootstrap))
        self.commit_index = self.last_applied = self.log.base_index  # 0 without a snapshot
        self.role = FOLLOWER
        self.leader_id = None
        self.synced_index = self.log.last_index
        self.votes = set()
        self.progress = {}
        BaseState.__init__(self, server_id, config, draw, self.log.configuration, snapshot)

    def __repr__(self) -> str:
        return summary(self, "id", "role", "current_term", "voted_for", "commit_index")

    # ---- roles (Figure 4)

    def become_follower(self, term: Term) -> None:
        """Enter a later term as a follower, without a vote yet (§5.1)."""
        self.current_term = term
        self.voted_for = None
        self.on_new_term()
        self._set_role(FOLLOWER)

    def become_candidate(self) -> None:
        """Start a new term with this server's own vote (§5.2)."""
        self.current_term += 1
        self.on_new_term()
        self._set_role(CANDIDATE)
        self.vote_for(self.id)
        self.count_vote(self.id)

    def become_leader(self) -> None:
        """Start leading, with each nextIndex at the last log index + 1 and each matchIndex at 0."""
        self._set_role(LEADER)
        self.progress = {peer: Progress(self.log.last_index + 1) for peer in self.peers}
        self.leader_state = LeaderState(quorum_heard_ms=self.now_ms)
        for peer in self.peers:
            self.emit_progress(peer)
        self._set_leader(self.id)

    def follow(self, leader_id: ServerId, heard_round: int = 0) -> None:
        """Accept the sender of a current RPC as the leader, and reset the election timer (§5.2)."""
        if self.role is not FOLLOWER:
            self._set_role(FOLLOWER)
        is_new = self.leader_id != leader_id
        if is_new:
            self._set_leader(leader_id)
        self.on_leader_heard(heard_round, is_new)
        self.reset_election_timer()

    def step_down(self) -> None:
        """Become a follower in the same term, and keep this term's vote."""
        self.on_step_down()
        self._set_role(FOLLOWER)

    def _set_role(self, role: Role) -> None:
        if self.leader_state:  # a leader has no election timer
            self.reset_election_timer()
        self.on_role_change()
        self.role = role
        self.leader_id = None
        self.votes = set()
        self.progress = {}
        self.emit(RoleChanged(self.now_ms, self.id, role, self.current_term))

    def _set_leader(self, leader_id: ServerId) -> None:
        self.leader_id = leader_id
        self.emit(LeaderRecognized(self.now_ms, self.id, leader_id, self.current_term))
        self.on_leader_known()

    # ---- votes, commit and time

    def vote_for(self, candidate_id: ServerId) -> None:
        """Vote for a candidate in this term, and reset the election timer (§5.2)."""
        self.voted_for = candidate_id
        self.reset_election_timer()
        self.emit(VoteGranted(self.now_ms, self.id, candidate_id, self.current_term))

    def count_vote(self, voter_id: ServerId) -> None:
        """Add a vote. Votes are a set, so a repeated reply counts once."""
        if voter_id not in self.votes:
            self.votes.add(voter_id)
            self.emit(VoteCounted(self.now_ms, self.id, voter_id, self.current_term))

    def commit_to(self, index: Index) -> None:
        """Raise the commit index. It never decreases."""
        self.commit_index = max(self.commit_index, index)

    def reset_election_timer(self) -> None:
        """Start a new election timeout of random length (§5.2)."""
        self.deadline_ms = self.now_ms + self.min_timeout_ms + self.timeout_range_ms * self.draw()


STATE_FIELDS = dict(sorted((field.name, field.type) for field in fields(NodeState)))
"""The type of each field, inherited or not, for the code that copies and compares states."""
