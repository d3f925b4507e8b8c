"""State invariants of a single server.

Each reads a bounded part of the state, never the whole log. Users see the classes' docstrings.

A leader numbers its heartbeats in "rounds". In its `leader_state`, `round` is the latest round,
`answered` has the latest round that each server has answered, and `sent` has the number and send
time of rounds that still wait for a quorum, oldest first.
"""

from abc import ABC, abstractmethod
from math import isfinite
from operator import attrgetter

from raftcore.checks.coverage.clients import quorum_heard, read_awaits_a_majority
from raftcore.checks.coverage.elections import election_started, leader_elected, timer_set
from raftcore.checks.coverage.log import entry_committed, follower_matched, log_compacted
from raftcore.checks.coverage.membership import membership_change
from raftcore.checks.state_invariants.base import StateInvariant, StateViolation, rounding_ms
from raftcore.consensus.extensions.reads import has_committed_in_its_term
from raftcore.consensus.leader_state import LeaderState
from raftcore.consensus.progress import Progress
from raftcore.consensus.state import NodeState
from raftcore.statemachine.sentence_text import contrast_times
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER, LEADER, PROBE, SNAPSHOT
from raftcore.vocabulary.wording import counted, describe_configuration, join_with_and


class SingleServerInvariant(StateInvariant, ABC):
    """A property of one server's state."""

    @staticmethod
    @abstractmethod
    def find_violation(me: NodeState) -> str:
        """What is wrong, as a phrase to follow the server's name; "" if nothing is."""


class IndexesInOrder(SingleServerInvariant):
    """The log has no gap after the snapshot.

    lastApplied ≤ commitIndex ≤ last index, and only existing entries are synced.
    """

    name = "Indexes In Order"
    section = "Figure 2"
    premise = entry_committed

    @staticmethod
    def find_violation(me: NodeState) -> str:
        log = me.log
        are_in_order = (
            log.base_index
            <= me.snapshot_index
            <= me.last_applied
            <= me.commit_index
            <= log.last_index
        )
        if not are_in_order:
            return (
                f"has a log from {log.base_index} to {log.last_index}, "
                f"a snapshot up to {me.snapshot_index}, lastApplied {me.last_applied} "
                f"and commitIndex {me.commit_index}"
            )
        if me.synced_index > log.last_index:
            return (
                f"counts its log as synced up to {me.synced_index}, but it ends at {log.last_index}"
            )
        if log.last_index != log.base_index + len(log.entries):
            return (
                f"has last_index {log.last_index}, but "
                f"{counted(len(log.entries), 'entry', 'entries')} after index {log.base_index}"
            )
        last_term = log.term_at(log.last_index)
        if log.last_term != last_term:
            return f"has last_term {log.last_term}, but its last entry is from term {last_term}"
        if last_term > me.current_term:
            return f"is in term {me.current_term}, but its log ends in term {last_term}"
        return ""


class SnapshotMatchesLog(SingleServerInvariant):
    """The log and the snapshot have the same term at the snapshot's last index, and the same
    configuration if the log starts there.
    """

    name = "Snapshot Matches Log"
    section = "§7, Figure 13"
    premise = log_compacted

    @staticmethod
    def find_violation(me: NodeState) -> str:
        snapshot = me.snapshot
        log = me.log
        if snapshot is None or not log.base_index <= snapshot.last_included_index <= log.last_index:
            return ""  # Indexes In Order reports a snapshot outside the log
        index = snapshot.last_included_index
        if log.term_at(index) != snapshot.last_included_term:
            return (
                f"has a snapshot up to {index} of term {snapshot.last_included_term}, "
                f"but its log has term {log.term_at(index)} there"
            )
        if index == log.base_index and log.configurations[0] != (index, snapshot.configuration):
            first_index, first_configuration = log.configurations[0]
            snapshot_text, log_text = map(
                describe_configuration, (snapshot.configuration, first_configuration)
            )
            return (
                f"has a snapshot up to {index} whose configuration differs from its log's: "
                f"({snapshot_text}) instead of ({log_text}) at index {first_index}"
            )
        return ""


class LatestConfigurationInUse(SingleServerInvariant):
    """A server uses the latest configuration in its log, and knows its index."""

    name = "Latest Configuration In Use"
    section = "§6"
    premise = membership_change

    @staticmethod
    def find_violation(me: NodeState) -> str:
        log = me.log
        index, latest_configuration = log.configurations[-1]
        # the server and its log each cache the configuration; report whichever is wrong
        used_configuration = me.configuration
        if used_configuration == latest_configuration:
            used_configuration = log.configuration
        if used_configuration != latest_configuration:
            return (
                f"does not use the configuration at index {index}, the latest in its log: "
                f"({describe_configuration(used_configuration)}) instead of "
                f"({describe_configuration(latest_configuration)})"
            )
        if not log.base_index <= index <= log.last_index:
            return (
                f"uses a configuration at index {index}, but its log has {log.base_index} to "
                f"{log.last_index}"
            )
        if (
            index > log.base_index
            and log.entries[index - log.base_index - 1].command != latest_configuration
        ):
            return f"uses a configuration at index {index}, where its log has a different entry"
        return ""


class VotesMatchRole(SingleServerInvariant):
    """Candidates and leaders have voted for themselves, and candidates count their own vote.

    There are none in term 0.
    """

    # In term 0 there are no candidates, no leaders and no votes.

    name = "Votes Match Role"
    section = "§5.2"
    premise = election_started

    @staticmethod
    def find_violation(me: NodeState) -> str:
        if me.role is not FOLLOWER and me.voted_for != me.id:
            return (
                f"is {me.role.value} in term {me.current_term}, "
                f"but voted for {me.voted_for or 'nobody'}"
            )
        if me.role is CANDIDATE and me.id not in me.votes:
            return f"is a candidate in term {me.current_term}, but does not count its own vote"
        if me.pre_votes and (me.role is LEADER or me.id not in me.pre_votes):
            return (
                f"is {me.role.value}, but counts pre-votes from "
                f"{join_with_and(sorted(me.pre_votes))}"
            )
        if me.current_term == 0 and (me.voted_for or me.role is not FOLLOWER):
            return "has voted or is a candidate in term 0"
        return ""


class LeaderStateOnlyOnLeader(SingleServerInvariant):
    """Only a leader has a leader's state, with the progress of every other member, and only a
    leader considers itself the leader.
    """

    name = "Leader State Only On Leader"
    section = "Figure 2"
    premise = leader_elected

    @staticmethod
    def find_violation(me: NodeState) -> str:
        leads = me.role is LEADER
        if leads and me.leader_state is None:
            return "is the leader, but has no leader state"
        if not leads and me.leader_state is not None:
            return f"is {me.role.value}, but has leader state"
        if leads != (me.leader_id == me.id):
            return f"is {me.role.value}, but considers {me.leader_id or 'nobody'} the leader"
        if me.role is CANDIDATE and me.leader_id:
            return f"is a candidate, but follows {me.leader_id}"
        if not leads:
            if me.progress:
                return (
                    f"is {me.role.value}, but tracks the progress of "
                    f"{join_with_and(sorted(me.progress))}"
                )
            return ""
        followers = {*me.peers, *me.removed_peers}
        if me.progress.keys() != followers:
            tracked = join_with_and(sorted(me.progress))
            return (
                f"replicates to {join_with_and(sorted(followers))}, "
                f"but tracks the progress of {tracked}"
            )
        return ""


class ProgressInOrder(SingleServerInvariant):
    """For each follower, matchIndex < nextIndex, both within the leader's log, and no more messages
    are in flight than allowed.
    """

    name = "Progress In Order"
    section = ""
    premise = follower_matched

    @staticmethod
    def find_violation(me: NodeState) -> str:
        for follower, progress in me.progress.items():
            problem = _check_progress(me, progress)
            if problem:
                return (
                    f"has matchIndex {progress.match_index} and nextIndex {progress.next_index} "
                    f"for {follower}; {problem}"
                )
        return ""


def _check_progress(me: NodeState, progress: Progress) -> str:
    """What is wrong with the leader's record of one follower; "" if nothing is."""
    last_index = me.log.last_index
    in_flight = progress.in_flight  # the last index of each unanswered message, oldest first
    if progress.next_index <= progress.match_index <= last_index:
        return "nextIndex must be higher"
    if not 0 <= progress.match_index < progress.next_index <= last_index + 1:
        return f"its own log ends at {last_index}"
    if progress.state is SNAPSHOT and progress.snapshot is None:
        return "it is sending a snapshot but has none"
    if progress.state is not SNAPSHOT and progress.snapshot is not None:
        return "it has a snapshot but is not sending it"
    if progress.snapshot and not 0 <= progress.offset <= len(progress.snapshot.data):
        return (
            f"{progress.offset} of {len(progress.snapshot.data)} bytes of the snapshot have arrived"
        )
    if progress.state is SNAPSHOT:
        limit = 0
    elif progress.state is PROBE:
        limit = 1
    else:
        limit = me.config.max_messages_in_flight
    if len(in_flight) > limit:
        return f"{len(in_flight)} messages are in flight, with a limit of {limit}"
    if in_flight and not progress.match_index < in_flight[0] <= in_flight[-1] <= last_index:
        return f"entries {in_flight[0]} to {in_flight[-1]} are in flight"
    return ""


class RoundsInOrder(SingleServerInvariant):
    """The heartbeat rounds that a leader keeps are in order and not after the latest, and no server
    has answered a later one.
    """

    name = "Rounds In Order"
    section = ""
    premise = quorum_heard

    @staticmethod
    def find_violation(me: NodeState) -> str:
        leader_state = me.leader_state
        assert leader_state
        for name, answered_round in leader_state.answered.items():
            if answered_round > leader_state.round:
                return (
                    f"counts round {answered_round} as answered by {name}, "
                    f"but its latest round is {leader_state.round}"
                )
        if leader_state.round and leader_state.answered.get(me.id) != leader_state.round:
            return (
                f"is in round {leader_state.round}, but has itself answered round "
                f"{leader_state.answered.get(me.id, 0)}"
            )
        sent_rounds = leader_state.sent
        if not sent_rounds:
            return ""
        oldest_round, _ = sent_rounds[0]
        newest_round, _ = sent_rounds[-1]
        is_ordered = 0 < oldest_round <= newest_round <= leader_state.round
        has_too_many = len(sent_rounds) > newest_round - oldest_round + 1
        if not is_ordered or has_too_many:
            return (
                f"keeps {len(sent_rounds)} rounds from {oldest_round} to {newest_round}, "
                f"but its latest round is {leader_state.round}"
            )
        return ""


class ReadsInOrder(SingleServerInvariant):
    """Reads wait in the order of their rounds, none for a future round.

    Reads wait for a commit only before a leader's first commit.
    """

    name = "Reads In Order"
    section = ""
    premise = read_awaits_a_majority

    @staticmethod
    def find_violation(me: NodeState) -> str:
        leader_state = me.leader_state
        assert leader_state
        reads = leader_state.reads
        if reads and not reads[0].round <= reads[-1].round <= leader_state.round:
            return (
                f"has reads waiting for rounds {reads[0].round} to {reads[-1].round}, but its "
                f"latest round is {leader_state.round}"
            )
        if leader_state.early_reads and has_committed_in_its_term(me):
            return (
                f"has committed an entry from its term {me.current_term}, but still has "
                f"{counted(len(leader_state.early_reads), 'read')} waiting for that"
            )
        return ""


class DeadlinesInBounds(StateInvariant):
    """A timer runs no longer than the longest timeout by the server's clock, and no recorded time
    is in the future.

    A follower's election timer does not run out before the shortest election timeout since it heard
    from the leader: leases rely on that.
    """

    name = "Deadlines In Bounds"
    section = ""
    premise = timer_set

    @staticmethod
    def find_violation(me: NodeState, now_ms: float) -> str:
        """What is wrong, as a phrase to follow the server's name; "" if nothing is.

        `now_ms` must come from the same clock as the times in the server's state.
        """
        tolerance_ms = rounding_ms(now_ms)
        latest_allowed_ms = now_ms + tolerance_ms
        longest_ms = max(me.max_timeout_ms, me.heartbeat_ms)
        if not isfinite(me.deadline_ms) or me.deadline_ms > latest_allowed_ms + longest_ms:
            return (
                f"has a timer until {me.deadline_ms:.3f} ms, but the time is {now_ms:.3f} ms and "
                f"the longest timeout is {longest_ms:.3f} ms"
            )
        if me.leader_heard_ms > latest_allowed_ms:
            return f"heard from a leader at {_in_future(me.leader_heard_ms, now_ms)}"
        if me.leader_state:
            return _check_leader_times(me, me.leader_state, now_ms, tolerance_ms)
        return _check_election_timer(me, now_ms, tolerance_ms)


def _in_future(at_ms: float, now_ms: float) -> str:
    """The end of a sentence about a time that is later than it can be."""
    at_text, now_text = contrast_times(at_ms, now_ms)
    return f"{at_text}, but the time is {now_text}"


def _check_election_timer(me: NodeState, now_ms: float, tolerance_ms: float) -> str:
    earliest_ms = me.leader_heard_ms + me.min_timeout_ms - tolerance_ms
    will_expire_early = now_ms < me.deadline_ms < earliest_ms
    if not will_expire_early:
        return ""
    timer_clause = (
        f"heard from its leader at {me.leader_heard_ms:.3f} ms and has a timer until "
        f"{me.deadline_ms:.3f} ms"
    )
    return f"{timer_clause}, but the shortest election timeout is {me.min_timeout_ms:.3f} ms"


def _check_leader_times(
    me: NodeState, leader_state: LeaderState, now_ms: float, tolerance_ms: float
) -> str:
    latest_allowed_ms = now_ms + tolerance_ms
    if leader_state.quorum_heard_ms > latest_allowed_ms:
        return f"heard from a quorum at {_in_future(leader_state.quorum_heard_ms, now_ms)}"
    if leader_state.lease_until_ms > leader_state.quorum_heard_ms + me.lease_ms + tolerance_ms:
        return (
            f"has a lease until {leader_state.lease_until_ms:.3f} ms, "
            f"but heard from a quorum at {leader_state.quorum_heard_ms:.3f} ms"
        )
    if (
        leader_state.transfer
        and leader_state.transfer.deadline_ms > latest_allowed_ms + me.max_timeout_ms
    ):
        until_ms = leader_state.transfer.deadline_ms
        return f"is transferring its leadership until {_in_future(until_ms, now_ms)}"
    if leader_state.change and leader_state.change.began_ms > latest_allowed_ms:
        return f"started a membership change at {_in_future(leader_state.change.began_ms, now_ms)}"
    if not leader_state.sent:
        return ""
    _, first_sent_ms = leader_state.sent[0]
    _, last_sent_ms = leader_state.sent[-1]
    if not first_sent_ms <= last_sent_ms <= latest_allowed_ms:
        first, last, now = contrast_times(first_sent_ms, last_sent_ms, now_ms)
        return f"sent rounds from {first} to {last}, but the time is {now}"
    return ""


ANY_ROLE: tuple[type[SingleServerInvariant], ...] = (
    IndexesInOrder,
    SnapshotMatchesLog,
    LatestConfigurationInUse,
    VotesMatchRole,
    LeaderStateOnlyOnLeader,
)

LEADERS_ONLY: tuple[type[SingleServerInvariant], ...] = (
    ProgressInOrder,
    RoundsInOrder,
    ReadsInOrder,
)
"""The invariants of the state that only a leader has (see Leader State Only On Leader)."""

SINGLE_SERVER_INVARIANTS = (*ANY_ROLE, *LEADERS_ONLY)


_INPUTS = attrgetter(
    "role",
    "current_term",
    "voted_for",
    "leader_id",
    "commit_index",
    "last_applied",
    "synced_index",
    "snapshot",
    "configuration",
    "removed_peers",
    "log",
    "log.version",
    "log.base_index",
    "log.last_index",
    "log.last_term",
    "log.configuration",
)


def inputs_of_any_role(me: NodeState) -> tuple[object, ...] | None:
    """The values that the ANY_ROLE invariants depend on: while these are equal, so is the result.

    Returns None while the server collects votes or pre-votes, which these values don't include.
    Such a server must always be checked.
    """
    if me.pre_votes or me.role is CANDIDATE:
        return None
    return (
        *_INPUTS(me),
        len(me.log.entries),
        len(me.log.configurations),
        me.leader_state is None,
        *me.progress,
    )


def check_server(me: NodeState, now_ms: float, unchanged: bool = False) -> list[StateViolation]:
    """Check one server against the single-server invariants, and return the violations.

    Pass `unchanged=True` if `inputs_of_any_role` is the same as at the last check. The ANY_ROLE
    invariants are then skipped.
    """
    violations: list[StateViolation] = []
    leads = me.leader_state is not None
    if unchanged:
        state_invariants = LEADERS_ONLY if leads else ()
    else:
        state_invariants = SINGLE_SERVER_INVARIANTS if leads else ANY_ROLE
    for invariant in state_invariants:
        problem = invariant.find_violation(me)
        if problem:
            violations.append(StateViolation(invariant, f"{me.id} {problem}", (me.id,)))
    problem = DeadlinesInBounds.find_violation(me, now_ms)
    if problem:
        violations.append(StateViolation(DeadlinesInBounds, f"{me.id} {problem}", (me.id,)))
    return violations
