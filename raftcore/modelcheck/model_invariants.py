"""Invariants of the model, checked at each transition.

They have the same names as the invariants that every run is checked for.

Some of them are about the past. What they remember is a GhostState, which is part of the model's
state: two states are merged only if no invariant can tell them apart.
"""

from collections.abc import Callable, Iterator
from typing import NamedTuple, TypeAlias

from raftcore.checks.entry_tree import is_same_entry
from raftcore.modelcheck.server_harness import Output
from raftcore.modelcheck.state import Packet
from raftcore.modelcheck.transitions import ModelServerState, Transition
from raftcore.statemachine.sentence_text import contrast_entries
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId, Term
from raftcore.vocabulary.events import Committed, LogTruncated, RoleChanged
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import Entry, RequestVote, RequestVoteReply
from raftcore.vocabulary.quorum import is_quorum

OBSERVED_EVENTS = RoleChanged | Committed | LogTruncated
"""The events that invariants look at, besides packets and the server's state before and after."""


class BrokenInvariant(NamedTuple):
    """A violated invariant, what happened, and the servers that took part."""

    property: str
    sentence: str
    servers: tuple[ServerId, ...]


Vote: TypeAlias = tuple[ServerId, Term, ServerId]
"""Voter, term and candidate."""


class DeliveredRound(NamedTuple):
    """The latest heartbeat round of a leader that was delivered to a follower.

    A delivery counts only if the follower was not in a later term.
    """

    follower: ServerId
    leader: ServerId
    term: Term
    round: int


class GhostState(NamedTuple):
    """What invariants remember of the past (a history variable, in TLA+).

    Attributes:
        votes: The votes that were sent.
        leaders: Each term that had a leader, with that leader.
        committed: The entries that any server has committed, from index 1 on, each with the term in
            which that happened.
        delivered_rounds: The latest heartbeat round that each follower got from each leader.
    """

    votes: frozenset[Vote] = frozenset()
    leaders: frozenset[tuple[Term, ServerId]] = frozenset()
    committed: tuple[tuple[Entry, Term], ...] = ()
    delivered_rounds: frozenset[DeliveredRound] = frozenset()


def _first_missing(entries: tuple[Entry, ...], log: tuple[Entry, ...]) -> Index:
    """The first index at which a log does not have these entries; 0 if it begins with them."""
    if log[: len(entries)] == entries:  # a fast path for the usual case
        return 0
    for index, entry in enumerate(entries, 1):
        if index > len(log) or not is_same_entry(entry, log[index - 1]):
            return index
    return 0


def check_transition(transition: Transition) -> BrokenInvariant | None:
    """The first invariant about a single server that this transition violates."""
    return next(_broken_by(transition), None)


def _broken_by(transition: Transition) -> Iterator[BrokenInvariant]:
    before = transition.before
    after = transition.after
    servers = (after.server,)
    if after.replay_key is None:  # a crash may undo what was not synced
        return
    if after.current_term < before.current_term:
        yield BrokenInvariant(
            "Monotonic Term",
            (
                f"{after.server} went back from term {before.current_term} to term "
                f"{after.current_term} (§5.1)"
            ),
            servers,
        )
    if before.replay_key is None:  # the server has just started
        return
    log_length = len(after.entries)
    stays_leader = (
        before.is_leader and after.is_leader and before.current_term == after.current_term
    )
    changed_index = _first_missing(before.entries, after.entries) if stays_leader else 0
    if changed_index:
        yield BrokenInvariant(
            "Leader Append-Only",
            (
                f"{after.server} leads term {after.current_term}, and has changed or removed "
                f"entry {changed_index} of its log"
            ),
            servers,
        )
    truncated_to = min(
        (event.last_index for event in transition.outputs if isinstance(event, LogTruncated)),
        default=log_length,
    )
    if truncated_to < before.commit_index:
        yield BrokenInvariant(
            "Monotonic Commit",
            (
                f"{after.server} had committed up to {before.commit_index}, "
                f"and truncated its log to {truncated_to}"
            ),
            servers,
        )
    commits = [
        before.commit_index,
        *(event.index for event in transition.outputs if isinstance(event, Committed)),
    ]
    if commits != sorted(commits) or after.commit_index > log_length:
        commits_text = ", then ".join(map(str, commits))
        yield BrokenInvariant(
            "Monotonic Commit",
            f"{after.server} has committed up to {commits_text}, in a log of length {log_length}",
            servers,
        )
    log = after.entries
    # the position, from 0, of the first entry whose term is lower than the one before; else 0
    drop_index = next(
        (index for index in range(1, log_length) if log[index].term < log[index - 1].term), 0
    )
    if drop_index:
        earlier_term = log[drop_index - 1].term
        terms = f"from term {earlier_term} to term {log[drop_index].term} at index {drop_index + 1}"
        yield BrokenInvariant(
            "Terms Ordered", f"the log of {after.server} goes back {terms} (§5.3)", servers
        )
    if log and log[-1].term > after.current_term:
        yield BrokenInvariant(
            "Terms Ordered",
            (
                f"{after.server} is in term {after.current_term}, "
                f"but its log ends in term {log[-1].term} (§5.3)"
            ),
            servers,
        )


def changes_ghost_state(transition: Transition) -> bool:
    return any(
        isinstance(output, RoleChanged | Committed) or vote_given_by(output)
        for output in transition.outputs
    )


def update_ghost_state(
    ghost_state: GhostState, transition: Transition
) -> tuple[GhostState, BrokenInvariant | None]:
    """The ghost state after a transition, and the first history invariant that it violates."""
    after = transition.after
    term = transition.before.current_term
    for event in transition.outputs:
        broken = None
        vote = vote_given_by(event)
        if vote:
            ghost_state, broken = _record_vote(ghost_state, vote)
        elif isinstance(event, RoleChanged):
            term = event.term
            if event.role is LEADER:
                ghost_state, broken = _record_leader(ghost_state, event, after.entries)
        elif isinstance(event, Committed):
            ghost_state, broken = _record_commit(ghost_state, event, after, term)
        if broken:
            return ghost_state, broken
    return ghost_state, None


def vote_given_by(output: Output) -> Vote | None:
    """The vote that this packet expresses, if any.

    A candidate votes for itself with its RequestVote.
    """
    match output:
        case Packet(voter, candidate, RequestVoteReply(term=term, vote_granted=True)):
            return voter, term, candidate
        case Packet(candidate, _, RequestVote(term=term)):
            return candidate, term, candidate
        case _:
            return None


def _record_vote(ghost_state: GhostState, vote: Vote) -> tuple[GhostState, BrokenInvariant | None]:
    voter, term, candidate = vote
    for server, vote_term, first_candidate in ghost_state.votes:
        if (server, vote_term) == (voter, term) and first_candidate != candidate:
            sentence = (
                f"{voter} voted for {first_candidate} and then for {candidate}, both in term {term}"
            )
            return ghost_state, BrokenInvariant("Vote Once", sentence, (voter,))
    return ghost_state._replace(votes=ghost_state.votes | {vote}), None


def _record_leader(
    ghost_state: GhostState, event: RoleChanged, log: tuple[Entry, ...]
) -> tuple[GhostState, BrokenInvariant | None]:
    new_leader = event.server
    new_term = event.term
    for term, leader in ghost_state.leaders:
        if term == new_term and leader != new_leader:
            return ghost_state, BrokenInvariant(
                "Election Safety",
                f"{leader} and {new_leader} were both elected in term {term}",
                (leader, new_leader),
            )
    for index, (entry, term) in enumerate(ghost_state.committed, 1):
        has_entry = not _first_missing((entry,), log[index - 1 : index])
        if term < new_term and not has_entry:
            sentence = (
                f"entry {index} of term {entry.term} was committed in term {term}, "
                f"but {new_leader}, elected in term {new_term}, does not have it"
            )
            return ghost_state, BrokenInvariant("Leader Completeness", sentence, (new_leader,))
    return ghost_state._replace(leaders=ghost_state.leaders | {(new_term, new_leader)}), None


def _record_commit(
    ghost_state: GhostState, event: Committed, me: ModelServerState, term: Term
) -> tuple[GhostState, BrokenInvariant | None]:
    log = me.entries[: event.index]
    committed = ghost_state.committed
    for index, (entry, (committed_entry, _)) in enumerate(zip(log, committed, strict=False), 1):
        if not is_same_entry(entry, committed_entry):
            new_text = f"an entry of term {entry.term}"
            earlier_text = f"one of term {committed_entry.term}"
            if entry.term == committed_entry.term:
                new_text, earlier_text = contrast_entries(entry, committed_entry)
            sentence = (
                f"{me.server} commits {new_text} at index {index}, "
                f"where {earlier_text} was committed before"
            )
            return ghost_state, BrokenInvariant("State Machine Safety", sentence, (me.server,))
    if not me.is_leader and event.index > len(committed):
        sentence = (
            f"{me.server} is not the leader and commits entry {event.index}, "
            "which no leader has committed"
        )
        return ghost_state, BrokenInvariant("Commit Only Own Term", sentence, (me.server,))
    if me.is_leader and log[-1].term != term:
        sentence = (
            f"{me.server} leads term {term} and commits entry {event.index}, which is from term "
            f"{log[-1].term} (§5.4.2)"
        )
        return ghost_state, BrokenInvariant("Commit Only Own Term", sentence, (me.server,))
    newly_committed = tuple((entry, term) for entry in log[len(committed) :])
    return ghost_state._replace(committed=committed + newly_committed), None


def check_log_matching(me: ModelServerState, other: ModelServerState) -> BrokenInvariant | None:
    """Log Matching (§5.3): logs with the same term at an index are identical up to there."""
    own_log = me.entries
    other_log = other.entries
    # the highest index at which both logs have the same term; 0 for none
    last_match = next(
        (
            index
            for index in range(min(len(own_log), len(other_log)), 0, -1)
            if own_log[index - 1].term == other_log[index - 1].term
        ),
        0,
    )
    index = _first_missing(own_log[:last_match], other_log)
    if not index:
        return None
    own_text, other_text = contrast_entries(own_log[index - 1], other_log[index - 1])
    sentence = (
        f"the logs of {me.server} and {other.server} have the same term at index {last_match}, "
        f"but at index {index} {me.server} has {own_text}, and {other.server} has {other_text}"
    )
    return BrokenInvariant("Log Matching", sentence, (me.server, other.server))


def check_committed_is_durable(
    transition: Transition, servers: list[ModelServerState], voters: Configuration
) -> BrokenInvariant | None:
    """Committed Is Durable (Figure 2): what a leader commits is on the disks of a quorum."""
    me = transition.after
    if not me.is_leader or me.commit_index <= transition.before.commit_index:
        return None
    log = me.entries[: me.commit_index]
    holders = {
        server_state.server
        for server_state in servers
        if not _first_missing(log, server_state.synced_entries)
    }
    if is_quorum(voters, holders):
        return None
    sentence = (
        f"{me.server} has committed up to {me.commit_index}, but only the disks of "
        f"{', '.join(sorted(holders))} have those entries"
    )
    return BrokenInvariant("Committed Is Durable", sentence, (me.server,))


class Sometimes(NamedTuple):
    """Something that should happen in some state.

    Otherwise the invariants might hold only because nothing happens.
    """

    name: str
    holds: Callable[[GhostState], bool]


SOMETIMES = (
    Sometimes("a leader is elected", lambda ghost_state: bool(ghost_state.leaders)),
    Sometimes("an entry commits", lambda ghost_state: bool(ghost_state.committed)),
)
