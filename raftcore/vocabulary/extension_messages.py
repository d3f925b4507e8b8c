"""The RPCs of pre-vote, snapshots and leadership transfer.

They follow the conventions that are described at the top of messages.py.

A leader numbers its rounds of heartbeats. `round` is that number, and a reply repeats it.
"""

from typing import TypeAlias

from raftcore.arguments.keywords import Replaceable
from raftcore.vocabulary.basic_types import Index, ServerId, Term
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.reasons import Reason


class PreVote(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """A server asks whether it would get a vote in an election for `next_term` (thesis 9.6).

    Attributes:
        asked_ms: The time on the sender's clock, which tells attempts for the same term apart.
    """

    next_term: Term
    candidate_id: ServerId
    last_log_index: Index
    last_log_term: Term
    asked_ms: float = 0.0


class PreVoteReply(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """The reply to PreVote, with the voter's own term.

    `next_term` and `asked_ms` are those of the request.
    """

    term: Term
    next_term: Term
    voter_id: ServerId
    vote_granted: bool
    reason: Reason | None = None
    asked_ms: float = 0.0


class InstallSnapshot(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """A leader sends a snapshot chunk to a follower that needs compacted entries (Figure 13)."""

    term: Term
    leader_id: ServerId
    last_included_index: Index
    last_included_term: Term
    configuration: Configuration = Configuration()
    offset: int = 0
    data: bytes = b""
    done: bool = True
    round: int = 0


class InstallSnapshotReply(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """The reply to InstallSnapshot. A refusal for a stale term has only `term` and `reason`.

    Attributes:
        offset: How many bytes the follower has of the snapshot that ends at `last_included_index`.
        installed: Whether the follower's log covers the whole snapshot.
    """

    term: Term
    follower_id: ServerId
    last_included_index: Index
    offset: int = 0
    installed: bool = False
    round: int = 0
    reason: Reason | None = None


class TimeoutNow(Replaceable, frozen=True, gc=False, array_like=True, tag=True):
    """A leader asks a follower with a complete log to start an election immediately (thesis 3.10).

    Attributes:
        round: The leader's latest heartbeat round. The leader repeats the request in every round of
            the transfer, so the follower can ignore one from an older round.
        answered: The latest round that the follower had answered, as far as the leader knew.
    """

    term: Term
    leader_id: ServerId
    round: int = 0
    answered: int = 0


ExtensionRpc: TypeAlias = (
    PreVote | PreVoteReply | InstallSnapshot | InstallSnapshotReply | TimeoutNow
)
