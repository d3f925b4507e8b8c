"""Exercise 06: a leader commits entries (§5.3, §5.4.2).

A solution is given calls that were recorded from Raft's own rule. The predicates here say which
calls test which criterion, and the sentences explain Raft's behaviour to a student who fails one.
`call.me` is the server's state before the call.
"""

from functools import lru_cache

from raftcore.course.grading.exercise import Criterion, Exercise, RecordedCall
from raftcore.course.grading.variations import (
    alone_with_slow_disk,
    in_joint_configuration,
    in_next_term,
    one_short_of_majority,
    stored_everywhere,
    with_empty_successor,
    with_later_commit,
    with_learner,
    with_slow_disk,
    with_spread_followers,
)
from raftcore.facts.rule_effects import field_effect
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.quorum import quorum_index


def stored_indexes(call: RecordedCall) -> dict[ServerId, Index]:
    """The last entry that each server is known to have on its disk."""
    me = call.me
    indexes = {follower: progress.match_index for follower, progress in me.progress.items()}
    return indexes | {me.id: me.synced_index}


@lru_cache(maxsize=1)  # each criterion asks about the same call in turn
def majority_index(call: RecordedCall) -> Index:
    """The highest index that a majority has stored."""
    return quorum_index(call.me.configuration, stored_indexes(call))


def has_majority_beyond_commit(call: RecordedCall) -> bool:
    """Whether a majority has stored an uncommitted entry, of whatever term."""
    return bool(majority_index(call) > call.me.commit_index)


def commit_index_for(call: RecordedCall, index: Index) -> Index:
    """The commit index if a majority has stored the entries up to this index."""
    me = call.me
    can_advance = index > me.commit_index and me.log.term_at(index) == me.current_term
    return index if can_advance else me.commit_index


def commits(call: RecordedCall) -> bool:
    """Whether Raft's own rule advances the commit index in this call."""
    return bool(commit_index_for(call, majority_index(call)) > call.me.commit_index)


def is_of_earlier_term(call: RecordedCall) -> bool:
    return has_majority_beyond_commit(call) and not commits(call)


def needs_own_disk(call: RecordedCall) -> bool:
    """Whether counting the leader's unsynced entries would change the commit index."""
    unsynced_indexes = stored_indexes(call) | {call.me.id: call.me.log.last_index}
    index = quorum_index(call.me.configuration, unsynced_indexes)
    return commit_index_for(call, index) != commit_index_for(call, majority_index(call))


def needs_configuration(call: RecordedCall) -> bool:
    """Whether a majority of all servers is not the same as a quorum."""
    configuration = call.me.configuration
    return bool(configuration.is_joint or set(configuration.voters) != set(stored_indexes(call)))


def has_empty_new_voters(call: RecordedCall) -> bool:
    """Whether all new voters are so far behind that no way to count them would commit anything."""
    me = call.me
    new_voters = me.configuration.next_voters
    if not new_voters or not me.commit_index:
        return False
    return all(voter in me.progress and me.progress[voter].next_index == 1 for voter in new_voters)


def waits(call: RecordedCall) -> bool:
    """Whether Raft commits nothing in this call, but might if it miscounted the followers."""
    me = call.me
    if commits(call) or has_empty_new_voters(call):
        return False
    if is_of_earlier_term(call) or needs_own_disk(call):
        # A miscount matters only if there are followers, and an entry of this term to commit.
        return bool(me.progress and me.log.last_term == me.current_term)
    return True


EARLIER_TERM = (
    "a majority has only entries of terms before {me.current_term}, and Raft never commits those "
    "by counting. A later leader could replace some such entries (Figure 8). One that every server "
    "has is safe, but Raft does without that shortcut"
)

VOTERS = "an entry must be stored by {me.configuration:quorum}"
OWN_DISK = (
    "the leader counts itself only for entries on its disk, which has the log up to index "
    "{me.synced_index}"
)

GIVEN = """
from raftcore.consensus import is_quorum


def advance_commit_index(me):
    pass
"""

ADVANCE_COMMIT_INDEX = Exercise(
    number="06",
    rule="advance_commit_index",
    given=GIVEN,
    title="Commit entries",
    section="§5.3, §5.4.2",
    variations=(
        in_joint_configuration,
        with_learner,
        with_slow_disk,
        alone_with_slow_disk,
        in_next_term,
        with_later_commit,
        stored_everywhere,
        with_spread_followers,
        one_short_of_majority,
        with_empty_successor,
    ),
    explained_fields=(field_effect("commit_index"),),
    criteria=(
        Criterion(
            "Do not count entries of earlier terms", EARLIER_TERM, "§5.4.2", 5, is_of_earlier_term
        ),
        Criterion(
            "Leave out your own entries that are not on disk",
            OWN_DISK,
            "thesis 10.2.1",
            1,
            needs_own_disk,
        ),
        Criterion(
            "Count the voters of the configuration",
            VOTERS,
            "§6, thesis 4.2",
            1,
            needs_configuration,
        ),
        Criterion(
            "Commit what a majority has stored",
            "that is the highest index that a majority has stored",
            "§5.3",
            4,
            commits,
        ),
        Criterion(
            "Wait for a majority", "no later entry is stored by a majority", "§5.3", 4, waits
        ),
    ),
)
