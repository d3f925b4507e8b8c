"""The two liveness properties and their time limits (§9.3).

- Convergence: there is a leader, all running servers have applied its whole log, and no membership
  change is in progress.
- Answered: clients have the outcomes of their commands.

Each `check_…` function looks at one view, which is the cluster's state at one moment. The caller
decides when the time limit has passed. A "backlog" is more unapplied entries than a leader may have
in flight to one follower (`most_in_flight`).
"""

from msgspec import Struct

from raftcore.trace.view import LEADERSHIP, ClusterView, ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed, Event
from raftcore.vocabulary.quorum import is_quorum
from raftcore.vocabulary.regions import farthest_client_ms
from raftcore.vocabulary.timing import broadcast_ms, client_round_trip_ms, round_trip_ms

UNCHECKED_WITH_BANDWIDTH = (
    "With bandwidth_mbps, liveness is not checked: a send queue can delay a leader or an answer "
    "for any length of time (§5.6)."
)

CONVERGENCE = "Convergence"
ANSWERED = "Answered"

BEHIND = "behind"
"""The kind of NotConverged in which a server follows the leader, but has not applied its log."""

CONVERGING: frozenset[type[Event]] = LEADERSHIP | {
    ev.Acted,
    ev.Applied,
    ev.Committed,
    ev.EntriesAppended,
    ev.LogTruncated,
    ev.MembershipChangeEnded,
    ev.SnapshotInstalled,
}
"""The event types that can change whether a cluster has converged."""


def convergence_limit_ms(config: Config) -> float:
    """The time allowed for convergence: slow messages, about 20 split votes, and replication."""
    return 1_000 + 30 * config.election_timeout_ms[1]


def snapshot_ms(view: ClusterView, config: Config) -> float:
    """The time allowed for receiving the largest snapshot so far, if it has several chunks."""
    return view.largest_snapshot_bytes // config.snapshot_chunk_bytes * broadcast_ms(config)


def backtracking_ms(view: ClusterView, config: Config) -> float:
    """The time allowed for going back one entry at a time, to where the logs of this view agree."""
    if config.fast_backtracking:
        return 0.0
    servers = view.servers.values()
    last_index = max(server.log.last_index for server in servers)
    agreed_index = min((server.commit_index for server in servers if server.alive), default=0)
    return (last_index - agreed_index) * broadcast_ms(config)


def answer_limit_ms(config: Config, servers: int) -> float:
    """The time allowed for an answer: an election, and two tries of every server."""
    attempt_ms = config.client_retry_ms + 4 * farthest_client_ms(config)  # with a redirect
    return convergence_limit_ms(config) + 2 * servers * attempt_ms


def can_answer_in_time(config: Config, servers: int) -> bool:
    """Whether client timeouts and session timeouts are long enough for two attempts.

    If `client_retry_ms` is very short, a client asks the next server before a reply can arrive. It
    then never follows a redirect to the leader, so each attempt may go to all servers in turn.
    """
    # Each attempt is allowed three round trips and four syncs.
    longest_trip_ms = max(round_trip_ms(config), client_round_trip_ms(config))
    two_attempts_ms = 6 * longest_trip_ms + 8 * config.sync_ms
    if config.client_retry_ms <= longest_trip_ms + 2 * config.sync_ms:
        two_attempts_ms += 2 * (servers - 1) * config.client_retry_ms
    session_lasts = not config.client_sessions or config.session_timeout_ms > 2 * two_attempts_ms
    return config.client_limit_ms > two_attempts_ms and session_lasts


def catches_up(server: ServerView, before: ServerView | None, last_index: Index) -> bool:
    """Whether the server has applied entries since `before`, or received some but still lags.

    It lags if its log ends before `last_index`.
    """
    if before is None:
        return False
    return (
        server.last_applied > before.last_applied
        or before.log.last_index < server.log.last_index < last_index
    )


def makes_progress(before: ClusterView, now: ClusterView) -> bool:
    """Whether any server has applied entries, or received ones that the leader had in `before`."""
    leader = now.latest_leader or before.latest_leader
    last_index = before.servers.get(leader.id, leader).log.last_index if leader else 0
    return any(
        catches_up(server, before.servers.get(name), last_index)
        for name, server in now.servers.items()
    )


def works_off_backlog(before: ClusterView, now: ClusterView, config: Config) -> bool:
    """Whether the leader has a backlog in either view, and the cluster is making progress."""
    has_backlog = _has_backlog(before, config) or _has_backlog(now, config)
    return has_backlog and makes_progress(before, now)


def _has_backlog(view: ClusterView, config: Config) -> bool:
    leader = view.latest_leader
    if leader is None:
        return False
    return leader.log.last_index - leader.last_applied > most_in_flight(config)


def still_catches_up(before: ClusterView, now: ClusterView, config: Config) -> bool:
    """Whether the cluster is making progress while a member lags by over `most_in_flight`."""
    applied_indexes = [
        now.servers[name].last_applied
        for name in now.configuration.members
        if now.servers[name].alive
    ]
    last_index = max(
        (view.latest_leader.log.last_index for view in (before, now) if view.latest_leader),
        default=0,
    )
    largest_lag = last_index - min(applied_indexes, default=last_index)
    return largest_lag > most_in_flight(config) and makes_progress(before, now)


def most_in_flight(config: Config) -> int:
    """How many entries a leader may send to a follower before it has a reply."""
    # An entry takes at least one byte, so the limit on bytes also limits the entries.
    return (
        min(config.max_entries_per_message, config.max_bytes_per_message)
        * config.max_messages_in_flight
    )


class NotConverged(Struct, frozen=True):
    """Why a liveness property does not hold.

    Attributes:
        kind: A short name, independent of the servers involved.
        sentence: What is missing.
        property: CONVERGENCE or ANSWERED.
    """

    kind: str
    sentence: str
    property: str = CONVERGENCE


def check_convergence(view: ClusterView) -> NotConverged | None:
    """Why the cluster has not converged; None if it has."""
    name = view.leader
    if name is None:
        return NotConverged("no leader", "there is no leader with a majority")
    leader = view.servers[name]
    is_removed = name not in leader.configuration.all_voters
    if is_removed and leader.configuration_index <= leader.commit_index:
        return NotConverged(
            "removed leader",
            f"{name} leads although a configuration without its vote is committed (thesis 4.2.2)",
        )
    last_term, last_index = leader.log.end
    # without a no-op, entries of earlier terms stay uncommitted until a command arrives (§5.4.2)
    has_own_entry = last_term == leader.current_term
    required_index = last_index if has_own_entry else leader.commit_index
    for member in leader.configuration.members:
        server = view.servers[member]
        if not server.alive:
            continue
        if not server.follows(leader):
            return NotConverged(
                "not following",
                f"{server.id} does not follow {name}, the leader of term {leader.current_term}",
            )
        is_behind = server.last_applied < required_index or server.log.last_index < last_index
        if is_behind or (has_own_entry and server.log.last_index > last_index):
            if leader.reports_log:
                leader_clause = f"the log of {name} ends at"
            else:
                leader_clause = f"{name} has applied index"
            server_clause = f"{server.id} has applied index {server.last_applied}"
            return NotConverged(BEHIND, f"{server_clause}, but {leader_clause} {last_index}")
    return unfinished_change(leader)


def uncommitted_on_majority(view: ClusterView) -> str:
    """A clause to append to a sentence if the leader fails to commit (§5.3); otherwise "".

    That is the case if a majority has the first entry of the leader's term, and it is uncommitted.
    """
    leader = view.latest_leader
    if not leader:
        return ""
    term = leader.current_term
    log = leader.log
    indexes = range(log.base_index, log.last_index + 1)
    index = next((index for index in indexes if log.term_at(index) == term), 0)
    if index <= leader.commit_index:  # also if the leader has no entry of its term, and index is 0
        return ""
    holders = []
    for server in view.servers.values():
        has_index = server.log.base_index <= index <= server.log.last_index
        if has_index and server.log.term_at(index) == term:
            holders.append(server.id)
    if not is_quorum(leader.configuration, holders):
        return ""
    clause = f"; {leader.id} has not committed its own entry {index}, although a majority has it"
    for name in holders:
        progress = leader.progress.get(name)
        if progress and progress.match_index < index:
            return f"{clause}: its matchIndex for {name} is only {progress.match_index}"
    return clause


def unfinished_change(leader: ServerView) -> NotConverged | None:
    """The membership change that this leader has yet to end; None if there is none."""
    if leader.configuration.is_joint:
        return NotConverged(
            "joint configuration",
            f"{leader.id} still needs two majorities: the joint configuration has not ended (§6)",
        )
    if leader.changes_membership:
        return NotConverged(
            "membership change",
            f"{leader.id} has neither completed nor abandoned the membership change (thesis 4.2.1)",
        )
    return None


def check_answered(view: ClusterView) -> NotConverged | None:
    """Report the client that has waited longest for an outcome; None if none is waiting."""
    if not view.pending:
        return None
    operation = view.waiting[0]
    since = f"{operation.invoked_at_ms:,.0f} ms"
    return NotConverged(
        "unanswered",
        (
            f"{operation.client} has waited since {since} for an answer to its command "
            f"{operation.sequence_num}"
        ),
        ANSWERED,
    )


def check_not_refused(view: ClusterView, outcome: Completed, config: Config) -> NotConverged | None:
    """Report a retry that was refused although the client's session has the answer (thesis 6.3).

    A refusal shows as an unknown outcome (`ok` is None) before the client's time limit. It is right
    only if the session has expired.

    No server may have crashed between the outcome and `view`. Otherwise the remaining servers may
    not know yet that the session has expired.
    """
    if outcome.ok is not None or outcome.latency_ms >= config.client_limit_ms:
        return None
    most_advanced_server = max(view.servers.values(), key=lambda server: server.last_applied)
    sessions = most_advanced_server.sessions.values()
    if not any(
        (session.client, session.sequence_num) == (outcome.client, outcome.sequence_num)
        for session in sessions
    ):
        return None
    sentence = (
        f"a retry of {outcome.client} was refused while its session had the answer to its command "
        f"{outcome.sequence_num}"
    )
    return NotConverged("refused", sentence, ANSWERED)


def why_not_converged(view: ClusterView) -> str:
    """Why the cluster has not converged, as a sentence; "" if it has."""
    problem = check_convergence(view)
    return problem.sentence if problem else ""
