"""Adds the events for fields that a custom rule assigned directly, as in `me.current_term += 1`.

The state's methods (become_follower, vote_for, count_vote …) emit events themselves, and Raft's own
rules use them. A custom rule need not: the state before and after it is compared, and missing
events are added. Committed events are not added here, since ready_builder.py emits them.

`before` describes the state before the rule ran, and `event_count` is how many events it had then.
"""

from collections.abc import Iterator
from typing import NamedTuple

from raftcore.consensus.state import NodeState
from raftcore.vocabulary.basic_types import FollowerState, Index, Role, ServerId, Term
from raftcore.vocabulary.events import (
    Event,
    LeaderRecognized,
    MembershipChangeEnded,
    ProgressChanged,
    RoleChanged,
    SnapshotInstalled,
    SnapshotTaken,
    TransferEnded,
    VoteCounted,
    VoteGranted,
)
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.persistent_state import Snapshot


class ReportedState(NamedTuple):
    """The part of the state that events describe."""

    role: Role
    term: Term
    voted_for: ServerId | None
    votes: frozenset[ServerId]
    pre_votes: frozenset[ServerId]
    leader_id: ServerId | None
    snapshot: Snapshot | None
    progress: list[tuple[ServerId, Index, Index, FollowerState]]
    """Each follower with its next_index, match_index and state."""
    target_configuration: Configuration | None
    """The goal of the leader's membership change, while one is in progress."""
    transfer_target: ServerId | None
    """The server to which the leader is transferring its leadership."""


def reported_state(me: NodeState) -> ReportedState:
    progress = [
        (peer, follower.next_index, follower.match_index, follower.state)
        for peer, follower in me.progress.items()
    ]
    change = me.leader_state.change if me.leader_state else None
    transfer = me.leader_state.transfer if me.leader_state else None
    return ReportedState(
        me.role,
        me.current_term,
        me.voted_for,
        frozenset(me.votes),
        frozenset(me.pre_votes),
        me.leader_id,
        me.snapshot,
        progress,
        change.wanted if change else None,
        transfer.target if transfer else None,
    )


def emit_inferred_events(me: NodeState, before: ReportedState, event_count: int) -> None:
    """Emit an event for each change since `before` that the rule did not emit itself.

    `event_count` is the length of `me.events` before the rule ran.
    """
    after = reported_state(me)
    if after == before:
        return
    _insert_role_event(me, before, after, event_count)
    reported_events = _events_in_effect(me, before, event_count)
    for event in _events_within_role(me, after):
        if event not in reported_events:
            me.emit(event)
    _emit_snapshot(me, before.snapshot, event_count)
    if me.leader_state:  # the end of a leadership emits these itself
        _emit_endings(me, before, after, event_count)
    me.on_leader_known()


def emit_lost_votes(
    me: NodeState, before: ReportedState, event_count: int, votes: set[ServerId]
) -> None:
    """Emit the votes that the rule counted before a role change replaced `me.votes`.

    `votes` is the set that `me.votes` was before the rule, with the votes that the rule added. The
    events are inserted before those of the rule, since the votes came before the role change.
    """
    if me.votes is not votes:
        vote_events = [
            VoteCounted(me.now_ms, me.id, voter, before.term)
            for voter in sorted(votes - before.votes, key=repr)
        ]
        me.events[event_count:event_count] = [
            event for event in vote_events if event not in me.events[event_count:]
        ]


def _insert_role_event(
    me: NodeState, before: ReportedState, after: ReportedState, event_count: int
) -> None:
    """Add the missing event if the rule assigned the role or the term directly.

    It goes before the events that belong to the new role, since it would reset their values.
    """
    position = _after_latest_role(me.events, event_count)
    has_role_event = position > event_count
    reported_event = me.events[position - 1] if has_role_event else _role_event(me, before)
    actual_event = _role_event(me, after)
    if actual_event != reported_event:
        me.events.insert(position, actual_event)


def _events_in_effect(me: NodeState, before: ReportedState, event_count: int) -> list[Event]:
    """The events whose values still hold. A RoleChanged event resets all except the vote."""
    events = [*_events_within_role(me, before), *me.events[event_count:]]
    position = _after_latest_role(events, 0)
    votes = [event for event in events[:position] if isinstance(event, VoteGranted)]
    return [*votes, *events[position:]]


def _emit_snapshot(me: NodeState, before: Snapshot | None, event_count: int) -> None:
    """Emit the missing event if the rule assigned `me.snapshot` directly."""
    snapshot = me.snapshot
    if snapshot is before or snapshot is None:
        return
    new_events = me.events[event_count:]
    if any(isinstance(event, SnapshotInstalled | SnapshotTaken) for event in new_events):
        return
    index = snapshot.last_included_index
    term = snapshot.last_included_term
    if me.installed_snapshot:
        me.emit(
            SnapshotInstalled(
                me.now_ms, me.id, index, term, me.log.last_index > index, snapshot.data
            )
        )
    else:
        me.emit(SnapshotTaken(me.now_ms, me.id, index, term, len(snapshot.data)))


def _emit_endings(
    me: NodeState, before: ReportedState, after: ReportedState, event_count: int
) -> None:
    """Emit the missing event if the rule set a membership change or a transfer to None."""
    kinds = set(map(type, me.events[event_count:]))
    has_change_ended = before.target_configuration and not after.target_configuration
    if has_change_ended and MembershipChangeEnded not in kinds:
        is_complete = me.configuration == before.target_configuration
        problem = "" if is_complete else "a custom rule has ended it"
        me.emit(MembershipChangeEnded(me.now_ms, me.id, problem))
    if before.transfer_target and not after.transfer_target and TransferEnded not in kinds:
        me.emit(TransferEnded(me.now_ms, me.id, before.transfer_target, done=False))


def _after_latest_role(events: list[Event], event_count: int) -> int:
    """The position after the latest RoleChanged from `event_count` on, or else `event_count`."""
    for position in reversed(range(event_count, len(events))):
        if isinstance(events[position], RoleChanged):
            return position + 1
    return event_count


def _role_event(me: NodeState, state: ReportedState) -> RoleChanged:
    return RoleChanged(me.now_ms, me.id, state.role, state.term)


def _events_within_role(me: NodeState, state: ReportedState) -> Iterator[Event]:
    """The events needed to reconstruct this state after its role event."""
    now_ms = me.now_ms
    name = me.id
    term = state.term
    if state.voted_for is not None:
        yield VoteGranted(now_ms, name, state.voted_for, term)
    for voter in sorted(state.votes):
        yield VoteCounted(now_ms, name, voter, term)
    for voter in sorted(state.pre_votes):
        yield VoteCounted(now_ms, name, voter, term + 1, pre_vote=True)
    if state.leader_id is not None:
        yield LeaderRecognized(now_ms, name, state.leader_id, term)
    for progress in state.progress:
        yield ProgressChanged(now_ms, name, *progress)
