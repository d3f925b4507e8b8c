"""Finds liveness violations in a running cluster that nobody has touched for a while."""

from collections.abc import Callable, Iterator
from itertools import chain, pairwise, takewhile

from msgspec.structs import replace

from raftcore.checks.explain.eligible_leaders import (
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
from raftcore.checks.explain.timing import broadcast_ms
from raftcore.checks.liveness.convergence import (
    ANSWERED,
    NotConverged,
    answer_limit_ms,
    can_answer_in_time,
    catches_up,
    check_convergence,
    convergence_limit_ms,
    snapshot_ms,
    still_catches_up,
    unfinished_change,
    works_off_backlog,
)
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import SNAPSHOT, ClientId
from raftcore.vocabulary.config import Config

PAST_SAMPLES = 8
"""The number of earlier moments to look at: a condition that never held in them counts as missing
throughout.
"""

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
    """The liveness property that is overdue; None if none is, or if Raft guarantees nothing in this
    situation.

    since_ms: the last change to the run other than client commands, or the last time that a server
    halted. Without faults since then, the cluster must have converged under a stable leader; with
    faults, there must be a leader if one is eligible. In both cases clients must have answers. The
    time limits are those of fuzzing. Raft guarantees nothing while the network loses messages, or
    is too slow for the timeouts of some server (§5.6), and no time for a backlog that is being
    worked off. exactly_at: needed if `view_at` rounds times, since a command may begin and end
    within one of its steps.
    """
    actual = with_fastest_clock(now, with_actual_delays(now, config))
    if actual is None or not has_reliable_network(actual):
        return None
    wait_ms = convergence_limit_ms(config)
    since_ms += _slow_clock_ms(now, config)
    if now.at_ms - since_ms < wait_ms:
        return None
    before = view_at(now.at_ms - wait_ms)
    if all_healthy(now, config) and not has_disruptive_server(now, config):
        is_early = now.at_ms - since_ms < wait_ms + snapshot_ms(now, config)
        missing = _not_converged(now, before, wait_ms, view_at, is_early) or _no_stable_leader(
            now, wait_ms, view_at
        )
        missing = missing or _no_step_of_change(now, since_ms, config, view_at)
        why = "there was no fault"
    else:
        eligible = (
            eligible_leaders(now, config)
            if guarantees_leader(config) and eligible_leaders(before, config)
            else ()
        )
        if not eligible:
            return None
        missing = _no_leader(now, wait_ms, view_at)
        why = f"{eligible[0]} could have led a connected quorum"
    missing = missing or _not_answered(
        now, since_ms + snapshot_ms(now, config), config, view_at, exactly_at or view_at
    )
    return (
        NotConverged(
            missing.kind, f"for {wait_ms:,.0f} ms {why}, but {missing.sentence}", missing.property
        )
        if missing
        else None
    )


def _slow_clock_ms(now: ClusterView, config: Config) -> float:
    """How much later a leader with a slow clock may step down or cancel a transfer.

    Until then it may block all commands.
    """
    slowest_rate = min(
        [1.0, *(server.clock_rate for server in now.servers.values() if server.alive)]
    )
    return 2 * config.election_timeout_ms[1] * (1 / slowest_rate - 1)


def _not_converged(
    now: ClusterView, before: ClusterView, wait_ms: float, view_at: ViewAt, is_early: bool
) -> NotConverged | None:
    """Why the cluster has not converged at any point in this period.

    A server may be slightly behind while clients send commands.
    """
    missing = check_convergence(now)
    if missing is None:
        return None
    if missing.kind == "behind":
        return _left_behind(now, before, is_early)
    earlier = (check_convergence(view) for view in _past_views(now, wait_ms, view_at))
    return (
        missing if all(found is not None and found.kind != "behind" for found in earlier) else None
    )


def _left_behind(now: ClusterView, before: ClusterView, is_early: bool) -> NotConverged | None:
    """A server that has still not applied the entries that the leader had then, although no server
    catches up with them.

    is_early: a server may still be receiving a snapshot.
    """
    if now.leader is None or now.leader != before.leader:
        return None
    leader = now.servers[now.leader]
    then = before.servers[now.leader]
    last_index = then.log.last_index
    if then.current_term != leader.current_term:
        return None
    # without a no-op, entries of earlier terms wait for a command (§5.4.2)
    applicable = last_index if then.log.end[0] == then.current_term else then.commit_index
    behind = [
        server
        for server in map(now.servers.__getitem__, leader.configuration.members)
        if server.alive and (server.last_applied < applicable or server.log.last_index < last_index)
    ]
    receiving = {
        name
        for name, progress in leader.progress.items()
        if is_early and progress.state is SNAPSHOT
    }
    if not behind or any(
        server.id in receiving or catches_up(server, before.servers.get(server.id), last_index)
        for server in behind
    ):
        return None
    return NotConverged(
        "behind",
        (
            f"{behind[0].id} has not applied index {last_index}, which has been in the log of "
            f"{now.leader} the whole time"
        ),
    )


def _no_stable_leader(now: ClusterView, wait_ms: float, view_at: ViewAt) -> NotConverged | None:
    """Detect endless elections: a new term has begun between every two sampled moments."""
    members = now.configuration.members
    views = chain([now], _past_views(now, wait_ms, view_at))
    terms = (
        max(
            (server.current_term for server in view.servers.values() if server.id in members),
            default=0,
        )
        for view in views
    )
    risen = list(takewhile(lambda pair: pair[0] > pair[1], pairwise(terms)))
    if len(risen) < PAST_SAMPLES:
        return None
    return NotConverged(
        "no stable leader",
        f"no leader has lasted: the term has risen from {risen[-1][1]} to {risen[0][0]}",
    )


def _no_step_of_change(
    now: ClusterView, since_ms: float, config: Config, view_at: ViewAt
) -> NotConverged | None:
    """Detect a membership change that stalls after its latest configuration was committed."""
    leader = now.servers[now.leader] if now.leader else None
    missing = unfinished_change(leader) if leader else None
    if leader is None or missing is None:
        return None
    may_catch_up = leader.configuration.learners and not leader.configuration.is_joint
    then_ms = (
        now.at_ms
        - convergence_limit_ms(config)
        - (CATCH_UP_TIMEOUTS * config.election_timeout_ms[1] if may_catch_up else 0.0)
    )
    if then_ms < since_ms:
        return None
    before = view_at(then_ms)
    then = before.servers.get(leader.id)
    if then is None or (then.current_term, then.configuration_index) != (
        leader.current_term,
        leader.configuration_index,
    ):
        return None
    return (
        missing
        if then.configuration_index <= then.commit_index
        and not works_off_backlog(before, now, config)
        else None
    )


def _no_leader(now: ClusterView, wait_ms: float, view_at: ViewAt) -> NotConverged | None:
    if any(view.leader for view in chain([now], _past_views(now, wait_ms, view_at))):
        return None
    return check_convergence(now)


def _past_views(now: ClusterView, wait_ms: float, view_at: ViewAt) -> Iterator[ClusterView]:
    """Views of the last wait_ms, latest first."""
    return (
        view_at(now.at_ms - wait_ms * number / PAST_SAMPLES)
        for number in range(1, PAST_SAMPLES + 1)
    )


def _not_answered(
    now: ClusterView, since_ms: float, config: Config, view_at: ViewAt, exactly_at: ViewAt
) -> NotConverged | None:
    """A client whose answer is overdue, or the latest client that has given up."""
    if not can_answer_in_time(config, len(now.servers)):
        return None
    due_ms = since_ms + convergence_limit_ms(config)  # from then on there is a leader
    limit_ms = answer_limit_ms(config, len(now.servers))
    for operation in now.waiting:
        client = operation.client
        counted_from_ms = max(operation.invoked_at_ms, due_ms)
        is_overdue = now.at_ms - counted_from_ms > limit_ms and _reaches_all_servers(
            now, config, client
        )
        if is_overdue and not _is_busy(view_at(counted_from_ms), now, config):
            what = (
                f"has waited since {operation.invoked_at_ms:,.0f} ms for an answer to its command "
                f"{operation.sequence_num}"
            )
            return NotConverged("unanswered", f"{client} {what}", ANSWERED)
    return gave_up(now, since_ms, config, exactly_at)


def gave_up(
    now: ClusterView, since_ms: float, config: Config, exactly_at: ViewAt
) -> NotConverged | None:
    """The latest client that has given up, if it had time for an answer.

    since_ms, exactly_at: as for `overdue`.
    """
    last = next(
        (
            outcome
            for outcome in reversed(now.completed)
            if outcome.ok is None and outcome.latency_ms >= config.client_limit_ms
        ),
        None,
    )
    if last is None or not _reaches_all_servers(now, config, last.client):
        return None
    waits_for_election = last.latency_ms >= convergence_limit_ms(config)
    if not waits_for_election and any(
        may_lead_badly(now, config, server) for server in now.servers.values()
    ):
        return None
    counted_from_ms = last.at_ms - last.latency_ms
    # no leader was guaranteed yet, so only the second half counts
    if counted_from_ms < since_ms + convergence_limit_ms(config):
        # after any transfer
        counted_from_ms = max(
            last.at_ms - last.latency_ms / 2, since_ms + 2 * config.election_timeout_ms[1]
        )
        left_ms = last.at_ms - counted_from_ms - config.client_retry_ms
        if left_ms < 1 or not _has_led_since(exactly_at(counted_from_ms), now):
            return None
        config = replace(config, client_limit_ms=left_ms)
    if not can_answer_in_time(config, len(now.servers)) or not _has_time_to_find_leader(
        now, config
    ):
        return None
    if _is_busy(exactly_at(counted_from_ms), exactly_at(last.at_ms), config):
        return None
    return NotConverged(
        "unanswered",
        f"{last.client} gave up on its command {last.sequence_num} after {last.latency_ms:,.0f} ms",
        ANSWERED,
    )


def _is_busy(before: ClusterView, now: ClusterView, config: Config) -> bool:
    """Whether a command may be delayed by a backlog, or by a needed follower that lags."""
    return works_off_backlog(before, now, config) or still_catches_up(before, now, config)


def _has_led_since(then: ClusterView, now: ClusterView) -> bool:
    """Whether the current leader already led in `then`, so that no election caused a delay.

    A server may be slightly behind while clients send commands.
    """
    missing = check_convergence(then)
    if now.leader is None or now.leader != then.leader or (missing and missing.kind != "behind"):
        return False
    return now.servers[now.leader].current_term == then.servers[now.leader].current_term


def _reaches_all_servers(now: ClusterView, config: Config, client: ClientId) -> bool:
    """Whether a client can communicate with every server."""
    return all(has_faultless_link(now, config, client, name) for name in now.servers)


def _has_time_to_find_leader(now: ClusterView, config: Config) -> bool:
    """Whether every server names the leader in time, or the client tries every server twice before
    it gives up.

    After a reply that names no leader, a client waits for a heartbeat interval.
    """
    each_ms = max(config.client_retry_ms, broadcast_ms(config) + config.heartbeat_ms)
    tries_all = config.client_limit_ms >= 2 * len(now.servers) * each_ms
    return tries_all or all(
        is_healthy(server, config) and server.leader == now.leader
        for server in now.servers.values()
    )
