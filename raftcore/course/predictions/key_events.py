"""The events that each question of the bank is about. "Show it" stops at them.

A question's run often goes on for longer, to make sure of the answer. Some questions have no such
event, or ask whether it happens at all. Then the end of the run shows the answer.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import TypeAlias

from raftcore.course.predictions.bank import (
    clients,
    elections,
    failover,
    membership,
    partitions,
    persistence,
    recorded_runs,
    replication,
    safety,
    snapshots,
    timing,
)
from raftcore.course.predictions.question import Question
from raftcore.vocabulary import events
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import Event

Finder: TypeAlias = Callable[[Sequence[Event]], Sequence[Event]]
"""Selects from the events that follow the question."""


def _first(*types: type[Event]) -> Finder:
    return lambda later: [event for event in later if isinstance(event, types)][:1]


def _last(*types: type[Event]) -> Finder:
    return lambda later: [event for event in later if isinstance(event, types)][-1:]


def _role_changes(later: Sequence[Event], role: Role) -> list[Event]:
    changes = [event for event in later if isinstance(event, events.RoleChanged)]
    return [change for change in changes if change.role is role]


def _first_in_role(role: Role) -> Finder:
    return lambda later: _role_changes(later, role)[:1]


def _votes_of_first_term(later: Sequence[Event]) -> Sequence[Event]:
    votes = [event for event in later if isinstance(event, events.VoteGranted | events.VoteDenied)]
    return [vote for vote in votes if vote.term == votes[0].term][-1:]


_CANDIDACY = _first_in_role(Role.CANDIDATE)
_ELECTION = _first_in_role(Role.LEADER)
_STEP_DOWN = _first_in_role(Role.FOLLOWER)
_COMMIT = _first(events.Committed)
_LAST_COMMIT = _last(events.Committed)
_LAST_TRUNCATION = _last(events.LogTruncated)
_RESTART = _last(events.Restarted)
_COMMIT_STAGES = (_first(events.EntriesAppended), _COMMIT, _LAST_COMMIT)

_FINDERS: Mapping[object, tuple[Finder, ...]] = {
    elections.next_candidates: (_ELECTION,),
    elections.next_election: (_CANDIDACY,),
    elections.votes_needed: (_ELECTION,),
    elections.free_votes: (_votes_of_first_term,),
    replication.copies_needed: (_COMMIT,),
    replication.is_answered: (_COMMIT,),
    replication.who_knows: (_COMMIT,),
    replication.fate_of_a_command: _COMMIT_STAGES,
    replication.last_write: (_last(events.Applied),),
    replication.losers: (_ELECTION, _LAST_TRUNCATION),
    failover.next_leader: (_ELECTION,),
    failover.next_term: (_ELECTION,),
    failover.outage: (_ELECTION,),
    failover.newest_entry: (_ELECTION,),
    failover.after_restart: (_last(events.LeaderRecognized),),
    partitions.working_group: (_LAST_COMMIT,),
    partitions.removed_entries: (_LAST_TRUNCATION,),
    partitions.leader_after_healing: (_STEP_DOWN,),
    partitions.one_way_partition: (_ELECTION,),
    safety.possible_leaders: (_ELECTION,),
    safety.voters: (_votes_of_first_term,),
    safety.lasting_entries: (_ELECTION, _LAST_TRUNCATION),
    safety.figure_8: (_ELECTION, _LAST_TRUNCATION),
    persistence.persistent_state: (_RESTART,),
    persistence.volatile_commit_index: (_RESTART,),
    persistence.synced_entries: (_RESTART,),
    persistence.slow_disk: (_COMMIT,),
    persistence.lost_by_disks: (_ELECTION,),
    persistence.follower_steps: _COMMIT_STAGES,
    snapshots.entries_or_snapshot: (_last(events.SnapshotInstalled, events.EntriesAppended),),
    snapshots.entries_left: (_first(events.SnapshotTaken),),
    snapshots.who_compacts: (_first(events.SnapshotTaken),),
    snapshots.keys_in_snapshot: (_first(events.SnapshotTaken),),
    snapshots.empty_log_wins: (_ELECTION,),
    membership.new_majority: (_COMMIT,),
    membership.one_more_server: (_first(events.MembershipChangeEnded),),
    membership.completes: (_first(events.MembershipChangeEnded),),
    membership.removed_leader: (_ELECTION,),
    membership.removes_itself: (_STEP_DOWN, _ELECTION),
    membership.transfer: (_ELECTION,),
    clients.stale_read: (_first(events.ReadServed),),
    clients.retried_append: (_last(events.Applied),),
    clients.slow_clock: (_first(events.ReadServed),),
    recorded_runs.latency: (_last(events.Completed),),
    recorded_runs.rows_in_log: (_last(events.EntriesAppended),),
    recorded_runs.rows_in_elections: (_ELECTION,),
    timing.best_timeout: (_ELECTION,),
    timing.lost_heartbeats: (_CANDIDACY,),
    timing.more_servers: (_ELECTION,),
}


def find_key_events(question: Question, later: Sequence[Event]) -> tuple[Event, ...]:
    """The events among `later` that the question is about, in chronological order."""
    key_events = [event for find in _FINDERS.get(question.answer, ()) for event in find(later)]
    return tuple(sorted(key_events, key=lambda event: event.at_ms))
