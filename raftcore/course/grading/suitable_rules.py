"""Which rules can be an exercise, and what the runs that grade each of them need.

A rule is suitable if a student can write it from the paper or the thesis. The others would have to
copy details of our implementation to earn their points.
"""

from collections.abc import Callable, Mapping
from math import isclose
from typing import Any

from msgspec import Struct

from raftcore.checks.invariants.commitment import CommitOnlyOwnTerm
from raftcore.checks.invariants.indexes import MonotonicCommit, MonotonicMatch
from raftcore.consensus.state import NodeState
from raftcore.course.grading.variations import (
    among_two_groups,
    with_later_commit,
    with_voter_demoted,
)
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import AppendEntriesReply, ClientRequest, RequestVote


class Needs(Struct, frozen=True, kw_only=True):
    """What the runs need in order to call a rule, and to compare it fairly with Raft's own.

    Attributes:
        settings: Values for the fields of Config that the rule needs, if an exercise has them off.
        faults: The kinds of faults that must occur.
        variations: Functions that derive calls which random runs rarely produce.
        skips: Returns True for a call whose result the paper leaves open. It is not compared.
        is_beyond_figure_2: Returns True for a call in which Figure 2's steps alone would be unsafe.
            A mistake there costs its criterion, but does not make a function count as unsafe.
        ignored_properties: The properties that clusters don't check, since a safe function may
            break them. Only the recorded calls test these.
        is_lost: Returns True for a message that Figure 2's steps can't handle. Clusters drop it.
    """

    settings: Mapping[str, Any] = {}
    faults: tuple[str, ...] = ()
    variations: tuple[Callable[[Any, Any], tuple[Any, Any]], ...] = ()
    skips: Callable[..., bool] | None = None
    is_beyond_figure_2: Callable[..., bool] | None = None
    ignored_properties: tuple[str, ...] = ()
    is_lost: Callable[..., bool] | None = None


def is_transferring(me: NodeState, _request: ClientRequest) -> bool:
    return bool(me.leader_state and me.leader_state.transfer)


def has_overtaken_its_candidate(me: NodeState, request: RequestVote) -> bool:
    """Whether the voter's log has got ahead since it granted this very request.

    The vote is already given, so repeating it and refusing are both right.
    """
    is_repeated = request.term == me.current_term and me.voted_for == request.candidate_id
    return is_repeated and me.log.is_ahead_of(request.last_log_index, request.last_log_term)


def is_too_late(me: NodeState, request: PreVote) -> bool:
    """Whether the voter is already in the term of this pre-vote, and could still grant its vote.

    Granting and refusing are then both right.
    """
    return request.next_term == me.current_term and me.voted_for in (None, request.candidate_id)


def is_other_read(_me: NodeState, request: ClientRequest) -> bool:
    """Whether the read uses a lease or may be stale. Exercises cover only ReadIndex."""
    return isinstance(request.command, Get) and request.command.mode is not ReadMode.READ_INDEX


def is_borderline(me: NodeState) -> bool:
    """Whether the leader is the sole voter, or its timeout ends just now and rounding decides."""
    assert me.leader_state
    unheard_ms = me.now_ms - me.leader_state.quorum_heard_ms
    return me.is_quorum({me.id}) or isclose(unheard_ms, me.max_timeout_ms)


def has_unusual_majority(me: NodeState) -> bool:
    """Whether the leader's disk lags, or a quorum is not simply a majority of all servers."""
    do_all_vote = set(me.configuration.voters) == {me.id, *me.progress}
    return me.synced_index < me.log.last_index or me.configuration.is_joint or not do_all_vote


def is_refusal_at_log_start(me: NodeState, reply: AppendEntriesReply) -> bool:
    """Whether a late refusal would make "decrement nextIndex" go below the first index."""
    progress = me.progress.get(reply.follower_id)
    return not reply.success and progress is not None and progress.next_index == 1


SUITABLE = {
    "start_election": Needs(),
    "answer_request_vote": Needs(skips=has_overtaken_its_candidate),
    "handle_request_vote_reply": Needs(),
    "is_quorum": Needs(variations=(among_two_groups, with_voter_demoted)),
    "start_leading": Needs(),
    "answer_pre_vote": Needs(settings={"pre_vote": True}, skips=is_too_late),
    "answer_client_request": Needs(skips=is_transferring),
    "answer_append_entries": Needs(ignored_properties=(MonotonicCommit.name,)),
    "handle_append_entries_reply": Needs(
        ignored_properties=(MonotonicMatch.name,), is_lost=is_refusal_at_log_start
    ),
    # A safe function may advance one index at a time. It then passes entries of earlier terms on
    # its way to one of its own term, which CommitOnlyOwnTerm would report.
    "advance_commit_index": Needs(
        is_beyond_figure_2=has_unusual_majority, ignored_properties=(CommitOnlyOwnTerm.name,)
    ),
    "answer_install_snapshot": Needs(settings={"snapshot_every": 5}, faults=("snapshots",)),
    "is_removed": Needs(faults=("membership",), variations=(with_later_commit,)),
    "answer_read": Needs(faults=("reads",), skips=is_other_read),
    "has_lost_majority": Needs(settings={"check_quorum": True}, skips=is_borderline),
    "answer_repeated_command": Needs(settings={"client_sessions": True}),
}

_ATTEMPTS = "it must tell attempts for the same term apart by their times"

UNSUITABLE = {
    "hears_leader": "on a leader, it must count heartbeat rounds and extend the lease",
    "start_pre_vote": _ATTEMPTS,
    "handle_pre_vote_reply": _ATTEMPTS,
    "answer_timeout_now": "it must compare the numbers of heartbeat rounds",
    "advance_transfer": "it must send and start numbered heartbeat rounds",
    "start_append_entries": "it must limit, batch and number the messages in flight",
    "start_heartbeat": "it must number heartbeats, and repeat a snapshot's chunks",
    "take_snapshot": "it must choose which entries to keep for slow followers",
    "handle_install_snapshot_reply": "it must tell late replies from lost chunks by their rounds",
    "why_no_change": "it must validate the request, and know of changes that are not in the log",
    "advance_change": "it must time the rounds in which new servers catch up",
}
"""What each of the other rules has to do, in a way that only our implementation defines."""
