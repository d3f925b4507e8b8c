"""Finds liveness violations in a running cluster that nobody has touched for a while.

What Raft guarantees depends on the faults that remain:

- Without faults, the cluster converges under a stable leader, and clients get answers.
- With faults, there is a leader and clients get answers, provided that some server is eligible:
  it can be elected and commit despite the faults (explain/eligible_leaders.py).
- Nothing is guaranteed while the whole network loses messages, or is too slow for the timeouts of
  some server (§5.6), or has limited bandwidth.

The time limits are in convergence.py. They don't apply while the cluster works off a backlog.
Below, "the period" is the last `convergence_limit_ms` before the present, and each `_check_…`
function returns the violation that it finds, or None.
"""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from raftcore.checks.liveness.convergence import (
    ANSWERED,
    BEHIND,
    NotConverged,
    answer_limit_ms,
    backtracking_ms,
    can_answer_in_time,
    catches_up,
    check_convergence,
    convergence_limit_ms,
    snapshot_ms,
    still_catches_up,
    unfinished_change,
    works_off_backlog,
)
from raftcore.explain.eligible_leaders import (
    all_healthy,
    eligible_leaders,
    guarantees_leader,
    has_disruptive_server,
    has_faultless_link,
    has_reliable_network,
    is_healthy,
    may_lead_badly,
    with_actual_delays,
    with_fastest_clock,
)
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import SNAPSHOT, ClientId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.events import Completed
from raftcore.vocabulary.timing import client_round_trip_ms

PAST_SAMPLES = 8
"""The number of moments at which the period is sampled. Nothing between them is examined."""

CATCH_UP_TIMEOUTS = 120
"""How many election timeouts a leader may wait for new servers: 10 rounds of up to 10 timeouts and
a heartbeat each (thesis 4.2.1).
"""

ViewAt = Callable[[float], ClusterView]
"""Returns the view at a time in simulated milliseconds, or shortly before it."""


def overdue(
    now: ClusterView,
    since_ms: float,
    config: Config,
    view_at: ViewAt,
    exactly_at: ViewAt | None = None,
) -> NotConverged | None:
    """The liveness property that is overdue; None if none is, or if Raft guarantees nothing.

    Args:
        now: The present state of the cluster.
        since_ms: The time of the last action other than a client's command, or of the last halt.
        config: The current settings of the cluster.
        view_at: Gives earlier views. It may round times down.
        exactly_at: Gives earlier views without rounding. Needed if `view_at` rounds, since a
            command may begin and end between two of its times.
    """
    # Judge the network by the delays that the links really have, and by the fastest clock.
    effective_config = with_fastest_clock(now, with_actual_delays(now, config))
    if effective_config is None or not has_reliable_network(effective_config):
        return None
    period_ms = convergence_limit_ms(config)
    # The view is needed only in this case, and it is not free.
    if not config.fast_backtracking and now.at_ms - since_ms >= period_ms:
        since_ms += backtracking_ms((exactly_at or view_at)(since_ms), effective_config)
    since_ms += _slow_clock_ms(now, config)
    if now.at_ms - since_ms < period_ms:
        return None
    before = view_at(now.at_ms - period_ms)

    if all_healthy(now, config) and not has_disruptive_server(now, config):
        # `premise` becomes the part of the sentence that says why Raft should have succeeded.
        premise = "there was no fault"
        allow_snapshot = now.at_ms - since_ms < period_ms + snapshot_ms(now, config)
        violation = (
            _check_converged(now, before, period_ms, view_at, allow_snapshot)
            or _check_stable_leader(now, period_ms, view_at)
            or _check_membership_change(now, since_ms, config, view_at)
        )
    else:
        if not guarantees_leader(config) or not eligible_leaders(before, config):
            return None
        eligible_servers = eligible_leaders(now, config)
        if not eligible_servers:
            return None
        premise = f"{eligible_servers[0]} could have led a connected quorum"
        violation = _check_any_leader(now, period_ms, view_at)

    if violation is None:
        caught_up_ms = since_ms + snapshot_ms(now, config)
        violation = _check_answers(now, caught_up_ms, config, view_at, exactly_at or view_at)
    if violation is None:
        return None
    sentence = f"for {period_ms:,.0f} ms {premise}, but {violation.sentence}"
    return replace(violation, sentence=sentence)


def _slow_clock_ms(now: ClusterView, config: Config) -> float:
    """How much later a leader with a slow clock may step down or cancel a transfer.

    Until then it may block all commands. The result is the extra time that two of the longest
    election timeouts take on the slowest clock, and 0 if no clock is slow.
    """
    slowest_rate = min(
        [1.0, *(server.clock_rate for server in now.servers.values() if server.alive)]
    )
    return 2 * config.election_timeout_ms[1] * (1 / slowest_rate - 1)


def _check_converged(
    now: ClusterView, before: ClusterView, period_ms: float, view_at: ViewAt, allow_snapshot: bool
) -> NotConverged | None:
    """Check that the cluster has converged at some moment of the period, which began at `before`.

    A server may be slightly behind while clients send commands.
    """
    problem = check_convergence(now)
    if problem is None:
        return None
    if problem.kind == BEHIND:
        return _check_catching_up(now, before, allow_snapshot)
    if any(_is_nearly_converged(view) for view in _past_views(now, period_ms, view_at)):
        return None
    return problem


def _is_nearly_converged(view: ClusterView) -> bool:
    """Whether the cluster has converged, apart from a server that is behind."""
    problem = check_convergence(view)
    return problem is None or problem.kind == BEHIND


def _check_catching_up(
    now: ClusterView, before: ClusterView, allow_snapshot: bool
) -> NotConverged | None:
    """Check that the members have applied what the leader had at `before`, or one is catching up.

    With `allow_snapshot`, receiving a snapshot counts as catching up.
    """
    if now.leader is None or now.leader != before.leader:
        return None
    leader = now.servers[now.leader]
    earlier_leader = before.servers[now.leader]
    last_index = earlier_leader.log.last_index
    if earlier_leader.current_term != leader.current_term:
        return None
    # without a no-op, entries of earlier terms wait for a command (§5.4.2)
    last_term, _ = earlier_leader.log.end
    has_own_entry = last_term == earlier_leader.current_term
    required_index = last_index if has_own_entry else earlier_leader.commit_index
    members = [now.servers[name] for name in leader.configuration.members]
    lagging_servers = [
        server
        for server in members
        if server.alive
        and (server.last_applied < required_index or server.log.last_index < last_index)
    ]
    if not lagging_servers:
        return None
    for server in lagging_servers:
        progress = leader.progress.get(server.id)
        if allow_snapshot and progress and progress.state is SNAPSHOT:
            return None
        if catches_up(server, before.servers.get(server.id), last_index):
            return None
    return NotConverged(
        BEHIND,
        (
            f"{lagging_servers[0].id} has not applied index {last_index}, "
            "which has been in the log of "
            f"{now.leader} the whole time"
        ),
    )


def _check_stable_leader(
    now: ClusterView, period_ms: float, view_at: ViewAt
) -> NotConverged | None:
    """Detect endless elections: a new term has begun between every two sampled moments."""
    members = now.configuration.members

    def highest_term(view: ClusterView) -> int:
        terms = (server.current_term for server in view.servers.values() if server.id in members)
        return max(terms, default=0)

    term = highest_term(now)
    for view in _past_views(now, period_ms, view_at):
        earlier_term = highest_term(view)
        if earlier_term >= term:
            return None
        term = earlier_term
    sentence = f"no leader has lasted: the term has risen from {term} to {highest_term(now)}"
    return NotConverged("no stable leader", sentence)


def _check_membership_change(
    now: ClusterView, since_ms: float, config: Config, view_at: ViewAt
) -> NotConverged | None:
    """Detect a membership change that stalls after its latest configuration was committed."""
    if now.leader is None:
        return None
    leader = now.servers[now.leader]
    problem = unfinished_change(leader)
    if problem is None:
        return None

    start_ms = now.at_ms - convergence_limit_ms(config)
    may_wait_for_learners = leader.configuration.learners and not leader.configuration.is_joint
    if may_wait_for_learners:
        start_ms -= CATCH_UP_TIMEOUTS * config.election_timeout_ms[1]
    if start_ms < since_ms:
        return None

    before = view_at(start_ms)
    earlier_leader = before.servers.get(leader.id)
    if earlier_leader is None or earlier_leader.current_term != leader.current_term:
        return None
    is_same_step = earlier_leader.configuration_index == leader.configuration_index
    was_committed = earlier_leader.configuration_index <= earlier_leader.commit_index
    if is_same_step and was_committed and not works_off_backlog(before, now, config):
        return problem
    return None


def _check_any_leader(now: ClusterView, period_ms: float, view_at: ViewAt) -> NotConverged | None:
    """Check that there was a leader at some moment of the period."""
    if now.leader or any(view.leader for view in _past_views(now, period_ms, view_at)):
        return None
    return check_convergence(now)


def _past_views(now: ClusterView, period_ms: float, view_at: ViewAt) -> Iterator[ClusterView]:
    """Evenly spaced views of the period, latest first, without the present."""
    return (
        view_at(now.at_ms - period_ms * number / PAST_SAMPLES)
        for number in range(1, PAST_SAMPLES + 1)
    )


def _check_answers(
    now: ClusterView, since_ms: float, config: Config, view_at: ViewAt, exactly_at: ViewAt
) -> NotConverged | None:
    """Check that no client has waited too long, or has given up although an answer was due."""
    if not can_answer_in_time(config, len(now.servers)):
        return None
    due_ms = since_ms + convergence_limit_ms(config)  # from then on there is a leader
    limit_ms = answer_limit_ms(config, len(now.servers))
    for operation in now.waiting:
        client = operation.client
        counted_from_ms = max(operation.invoked_at_ms, due_ms)
        is_overdue = now.at_ms - counted_from_ms > limit_ms
        if not is_overdue or not _reaches_all_servers(now, config, client):
            continue
        if not _is_busy(view_at(counted_from_ms), now, config):
            complaint = (
                f"has waited since {operation.invoked_at_ms:,.0f} ms for an answer to its command "
                f"{operation.sequence_num}"
            )
            return NotConverged("unanswered", f"{client} {complaint}", ANSWERED)
    return gave_up(now, since_ms, config, exactly_at)


def gave_up(
    now: ClusterView, since_ms: float, config: Config, exactly_at: ViewAt
) -> NotConverged | None:
    """Report the latest client that has given up, if Raft had enough time to answer it.

    See `overdue` for the arguments.
    """
    outcome = _latest_timed_out(now, config)
    if outcome is None or not _reaches_all_servers(now, config, outcome.client):
        return None
    # A leader with a faulty disk, clock or link may be slow or deposed at any time. That excuses
    # a missing answer, unless the client waited long enough for another leader to be elected.
    outlasted_election = outcome.latency_ms >= convergence_limit_ms(config)
    servers = now.servers.values()
    if not outlasted_election and any(may_lead_badly(now, config, server) for server in servers):
        return None

    counted_from_ms = outcome.at_ms - outcome.latency_ms
    leader_due_ms = since_ms + convergence_limit_ms(config)
    if counted_from_ms < leader_due_ms:
        # The command began before a leader was guaranteed. So only the second half of the wait
        # counts, and only if one server led throughout it, after any leadership transfer.
        halfway_ms = outcome.at_ms - outcome.latency_ms / 2
        transfer_over_ms = since_ms + 2 * config.election_timeout_ms[1]
        counted_from_ms = max(halfway_ms, transfer_over_ms)
        remaining_ms = outcome.at_ms - counted_from_ms - config.client_retry_ms
        if remaining_ms < 1 or not _has_led_since(exactly_at(counted_from_ms), now):
            return None
        # The tests below must judge by the part of the wait that counts.
        config = replace(config, client_limit_ms=remaining_ms)

    if not can_answer_in_time(config, len(now.servers)):
        return None
    if not _has_time_to_find_leader(now, config):
        return None
    if _is_busy(exactly_at(counted_from_ms), exactly_at(outcome.at_ms), config):
        return None
    return NotConverged(
        "unanswered",
        f"{outcome.client} gave up on its command {outcome.sequence_num} "
        f"after {outcome.latency_ms:,.0f} ms",
        ANSWERED,
    )


def _latest_timed_out(now: ClusterView, config: Config) -> Completed | None:
    """The latest command whose client reached its time limit without an answer."""
    for outcome in reversed(now.completed):
        if outcome.ok is None and outcome.latency_ms >= config.client_limit_ms:
            return outcome
    return None


def _is_busy(before: ClusterView, now: ClusterView, config: Config) -> bool:
    """Whether a command may be delayed by a backlog, or by a needed follower that lags."""
    return works_off_backlog(before, now, config) or still_catches_up(before, now, config)


def _has_led_since(before: ClusterView, now: ClusterView) -> bool:
    """Whether the current leader already led in `before`, so that no election caused a delay."""
    if now.leader is None or now.leader != before.leader or not _is_nearly_converged(before):
        return False
    return now.servers[now.leader].current_term == before.servers[now.leader].current_term


def _reaches_all_servers(now: ClusterView, config: Config, client: ClientId) -> bool:
    """Whether none of a client's links has a fault."""
    return all(has_faultless_link(now, config, client, name) for name in now.servers)


def _has_time_to_find_leader(now: ClusterView, config: Config) -> bool:
    """Whether a client can try every server twice, or every server would redirect it in time.

    After a reply that names no leader, a client waits for a heartbeat interval.
    """
    reply_ms = client_round_trip_ms(config) + 2 * config.sync_ms
    attempt_ms = max(config.client_retry_ms, reply_ms + config.heartbeat_ms)
    can_try_all = config.client_limit_ms >= 2 * len(now.servers) * attempt_ms
    return can_try_all or all(
        is_healthy(server, config) and server.leader == now.leader
        for server in now.servers.values()
    )
