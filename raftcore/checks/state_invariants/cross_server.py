"""State invariants that compare a server's state with other servers and with its disk.

state_monitor.py collects the arguments of each `find_violation`, and calls it. A leader numbers its
heartbeats in "rounds", and records the latest round that each server has answered.
"""

from collections.abc import Mapping, Sequence
from typing import Protocol

from raftcore.checks.coverage.clients import lease_held, quorum_heard
from raftcore.checks.coverage.elections import vote_granted
from raftcore.checks.coverage.log import follower_matched, log_synced
from raftcore.checks.state_invariants.base import StateInvariant
from raftcore.checks.state_invariants.two_state import Match, ServerSummary
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import Address, Index, ServerId, Term
from raftcore.vocabulary.messages import Entry, Message, RequestVoteReply
from raftcore.vocabulary.quorum import quorum_index


class CheckedLog(Protocol):
    """The entries of a log after `base_index`."""

    @property
    def base_index(self) -> Index: ...
    @property
    def entries(self) -> Sequence[Entry]: ...


class MatchIndexIsReplicated(StateInvariant):
    """The entry at a follower's matchIndex is in the follower's log and on its disk, with the same
    term as in the leader's log.

    Not required of a follower in a later term, nor of one whose disk loses synced data.
    """

    name = "Match Index Is Replicated"
    section = "Figure 2"
    premise = follower_matched

    @staticmethod
    def find_violation(
        leader: ServerSummary, match: Match, follower_log: CheckedLog, disk_index: Index
    ) -> str:
        """The violation as a sentence, or "".

        `disk_index` is the last index on the follower's disk.
        """
        follower, index, term = match
        base_index = follower_log.base_index
        last_index = base_index + len(follower_log.entries)
        claim = (
            f"{leader.server}, the leader of term {leader.term}, "
            f"has matchIndex {index} for {follower}"
        )
        if last_index < index:
            return f"{claim}, whose log ends at {last_index}"
        if base_index < index:
            follower_term = follower_log.entries[index - base_index - 1].term
            if term is not None and follower_term != term:
                return f"{claim}, whose entry there is from term {follower_term} instead of {term}"
            if disk_index < index:
                return f"{claim}, whose log is on disk only up to {disk_index}"
        return ""


class RoundWasDelivered(StateInvariant):
    """A heartbeat round that a leader counts as answered was delivered to that follower in the
    leader's current term.

    The follower was in no later term then. Linearizable reads, leases and check-quorum rely on
    this.
    """

    name = "Round Was Delivered"
    section = "thesis 6.4"
    premise = quorum_heard

    @staticmethod
    def find_violation(
        leader: ServerSummary,
        delivered_rounds: Mapping[tuple[ServerId, ServerId], tuple[Term, int]],
    ) -> str:
        """The violation as a sentence, or "".

        `delivered_rounds` maps (follower, leader) to the latest term and round delivered.
        """
        for follower, answered_round in leader.answered.items():
            if follower == leader.server or not answered_round:
                continue
            term, latest_round = delivered_rounds.get((follower, leader.server), (0, 0))
            delivered_round = latest_round if term == leader.term else 0
            if answered_round > delivered_round:
                rounds_text = f"only round {delivered_round}" if delivered_round else "no round"
                return (
                    f"{leader.server}, the leader of term {leader.term}, "
                    f"counts round {answered_round} as "
                    f"answered by {follower}, which has received {rounds_text} in that term"
                )
        return ""


class LeaseExcludesElection(StateInvariant):
    """While a leader has a lease, or could extend it with the answers that it has, no other server
    is elected in a later term.

    Not required while leases are not guaranteed (checks/leases.py), nor after the leader has
    started a leadership transfer.
    """

    name = "Lease Excludes Election"
    section = "thesis 6.4.1"
    premise = lease_held

    @staticmethod
    def find_violation(
        holder: NodeState, now_ms: float, latest_election: tuple[Term, ServerId]
    ) -> str:
        """The violation as a sentence, or "".

        `latest_election` is the latest term that has a leader, and that leader.
        """
        leader_state = holder.leader_state
        term, new_leader = latest_election
        if leader_state is None:  # only a leader has a lease
            return ""
        # A lease relies on `leader_guard`: servers refuse votes while they hear from a leader. An
        # election that the leader asked for in a leadership transfer is exempt from that rule.
        is_lease_void = leader_state.transferred or not holder.config.leader_guard
        if is_lease_void:
            return ""
        is_replaced = term > holder.current_term and new_leader != holder.id
        if not is_replaced:
            return ""
        until_ms = lease_end_ms(holder, leader_state)
        if now_ms >= until_ms:
            return ""
        return (
            f"{holder.id}, the leader of term {holder.current_term}, "
            f"has a lease until {until_ms:,.3f} ms, but {new_leader} was elected in term "
            f"{term} by {now_ms:,.3f} ms"
        )


def lease_end_ms(me: NodeState, leader_state: LeaderState) -> float:
    """When this leader's lease would end if it counted every heartbeat reply that it has.

    Each round that a quorum has answered gives a lease from the time when the round was sent, if
    the leader guard was on by then.
    """
    quorum_round = quorum_index(me.configuration, leader_state.answered)
    confirmed_send_times = [
        sent_ms
        for number, sent_ms in leader_state.sent
        if number <= quorum_round and sent_ms > leader_state.guarded_since_ms
    ]
    return max(
        [leader_state.lease_until_ms, *(sent_ms + me.lease_ms for sent_ms in confirmed_send_times)]
    )


class SavedIndexIsDurable(StateInvariant):
    """The part of its log that a server counts as synced is on its disk.

    The rest is being synced.
    """

    name = "Saved Index Is Durable"
    section = "Figure 2"
    premise = log_synced

    @staticmethod
    def find_violation(me: ServerSummary, disk_index: Index) -> str:
        """The violation as a sentence, or "". `disk_index` is the last index on the disk."""
        if me.synced_index <= disk_index:
            return ""
        return (
            f"{me.server} counts its log as synced up to {me.synced_index}, "
            f"but its disk has it only up to {disk_index}"
        )


class TermAndVoteAreDurable(StateInvariant):
    """A server sends messages only in a term that is on its disk, and grants only votes that are on
    its disk.
    """

    name = "Term And Vote Are Durable"
    section = "Figure 2"
    premise = vote_granted

    @staticmethod
    def find_violation(
        me: ServerId, target: Address, message: Message, disk_term: Term, disk_vote: ServerId | None
    ) -> str:
        """The violation by a message of this server as a sentence, or "".

        Pre-votes need not be durable (thesis 9.6).
        """
        term = getattr(message, "term", 0)  # messages to clients and pre-votes have none
        if term > disk_term:
            return (
                f"{me} sent {type(message).__name__} in term {term}, "
                f"but its disk has term {disk_term}"
            )
        grants_vote = isinstance(message, RequestVoteReply) and message.vote_granted
        if grants_vote and term == disk_term and disk_vote != target:
            return (
                f"{me} voted for {target} in term {term}, but its disk has a vote for "
                f"{disk_vote or 'nobody'}"
            )
        return ""


CROSS_SERVER_INVARIANTS: tuple[type[StateInvariant], ...] = (
    MatchIndexIsReplicated,
    RoundWasDelivered,
    LeaseExcludesElection,
    SavedIndexIsDurable,
    TermAndVoteAreDurable,
)
