"""Heals a cluster, and checks that it converges under a stable leader and answers (§9.3).

To heal a cluster is to repair all its faults. It has converged when all members have applied the
leader's log.
"""

from collections.abc import Collection

from raftcore.arguments.public import public_function
from raftcore.checks.liveness.convergence import (
    CONVERGENCE,
    CONVERGING,
    NotConverged,
    backtracking_ms,
    check_convergence,
    convergence_limit_ms,
    snapshot_ms,
    still_catches_up,
)
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import owns_clock, run_until_view
from raftcore.errors import ConditionNotReached
from raftcore.explain.eligible_leaders import has_disruptive_server, has_reliable_network
from raftcore.fuzz.liveness.availability import (
    NOT_APPLICABLE,
    LivenessResult,
    check_clients_answered,
    check_retry_answered,
    check_while_connected,
)
from raftcore.fuzz.liveness.operator_requests import check_requests_carried_out
from raftcore.fuzz.liveness.repeated_snapshot import find_repeated_snapshot
from raftcore.trace.view import LEADERSHIP, ClusterView
from raftcore.vocabulary.actions import TIMING, FlipBit
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import differ_in
from raftcore.vocabulary.disk_state import DiskState
from raftcore.vocabulary.quorum import groups_without_majority

STABLE_LEADER_TIMEOUTS = 4
"""For how many election timeouts a leader must stay in office to count as stable.

Every server that could disrupt it has campaigned by then.
"""


def _stop_load_and_faults(cluster: Cluster) -> None:
    if cluster.view.workload:
        cluster.stop_workload()
    if cluster.view.nemesis:
        cluster.stop_nemesis()


def has_faults(cluster: Cluster) -> bool:
    """Whether `heal_all` has anything to repair."""
    view = cluster.view
    config = cluster.config
    if differ_in(TIMING, config, cluster.scenario.config) or view.held_ms:
        return True
    if any(link != config.healthy_link for link in view.links.values()):
        return True
    healthy_disks = None, DiskState(config.sync_ms)
    for server in view.servers.values():
        if not server.alive or server.paused:
            return True
        if server.clock_rate != 1 or server.disk not in healthy_disks:
            return True
    return False


def heal_all(cluster: Cluster) -> None:
    """Restore the initial timing, repair all disks, clocks and links, and start all servers."""
    initial = cluster.scenario.config
    if differ_in(TIMING, cluster.config, initial):
        cluster.set_config(**{name: getattr(initial, name) for name in TIMING})
    for server in cluster.view.servers.values():
        if server.disk is not None:
            cluster.set_disk(
                server.id,
                sync_ms=cluster.config.sync_ms,
                sync_fails=False,
                capacity_bytes=None,
                loses_writes=False,
                reads_fail=False,
            )
        if server.clock_rate != 1:
            cluster.set_clock_rate(server.id, 1)
    reconnect_all(cluster)


def reconnect_all(cluster: Cluster) -> None:
    """Repair all links, release held messages, and start every server that is down or paused.

    Messages in flight keep their delays.
    """
    view = cluster.view
    if view.links:
        cluster.heal()
    for server in view.servers.values():
        if not server.alive:
            cluster.restart(server.id)
        if server.paused:
            cluster.resume(server.id)
    for message in sorted(view.held_ms):
        cluster.release_message(message)


@public_function
@owns_clock
def why_not_live(cluster: Cluster) -> NotConverged | None:
    """Check liveness while a quorum stays connected, and then after a heal.

    With `loss` or `bandwidth_mbps` no time limit holds, so None does not show that it recovers.

    Args:
        cluster: The cluster to run and heal. Its workload and nemesis are stopped first.

    Returns:
        What failed, explained in its `sentence`, or None if nothing did.
    """
    _stop_load_and_faults(cluster)
    return check_while_connected(cluster).not_live or why_not_live_after_heal(cluster)


@public_function
@owns_clock
def why_not_live_after_heal(cluster: Cluster) -> NotConverged | None:
    """Heal the cluster, and check that it recovers.

    It must converge under a stable leader and answer clients (§9.3), and no follower may have
    needed one snapshot after another. With `loss` or `bandwidth_mbps`, only the last is checked.

    Args:
        cluster: The cluster to heal and run. Its workload and nemesis are stopped first.

    Returns:
        What failed, explained in its `sentence`, or None if nothing did.
    """
    _stop_load_and_faults(cluster)
    if not_live := check_after_heal(cluster).not_live:
        return not_live
    violation = find_repeated_snapshot(cluster)
    return NotConverged("repeated snapshot", violation.sentence) if violation else None


def check_after_heal(cluster: Cluster, ask_clients: bool = True) -> LivenessResult:
    """Heal the cluster and check that it converges, and with `ask_clients` that it answers.

    The check does not apply in these cases:

    - Corrupted logs leave no majority of intact ones.
    - Servers are still catching up.
    - Servers were removed, and neither pre-vote nor the leader guard keeps them from disrupting
      every leader (thesis 4.2.3).
    - Healthy links lose messages or are too slow (§5.6), or bandwidth is limited.
    """
    heal_all(cluster)
    result = _check_stable_convergence(cluster)
    if ask_clients and result.checked and result.not_live is None:
        client_result = check_clients_answered(cluster, lambda _: "all faults were healed")
        not_live = client_result.not_live
        if client_result.checked and not_live is None:
            not_live = check_retry_answered(cluster) or check_requests_carried_out(cluster)
        result = LivenessResult(result.checked + client_result.checked, not_live)
    may_be_disrupted = has_disruptive_server(cluster.view, cluster.config)
    has_guarantee = has_reliable_network(cluster.config) and not may_be_disrupted
    # Where Raft guarantees nothing, the result counts neither as a failure nor as a passed check.
    return result if has_guarantee else NOT_APPLICABLE


def _check_stable_convergence(cluster: Cluster) -> LivenessResult:
    """Run until the servers have converged and kept one leader for STABLE_LEADER_TIMEOUTS."""
    corrupted_servers = {
        action.server for action in cluster.scenario.actions if isinstance(action, FlipBit)
    }
    limit_ms = convergence_limit_ms(cluster.config) + snapshot_ms(cluster.view, cluster.config)
    limit_ms += backtracking_ms(cluster.view, cluster.config)
    end_ms = cluster.now_ms + limit_ms
    leaderships = 0
    while cluster.now_ms < end_ms:
        try:
            run_until_view(
                cluster,
                lambda view: not _why_not_converged(view, corrupted_servers),
                end_ms - cluster.now_ms,
                CONVERGING,
            )
        except ConditionNotReached:
            if corrupted_servers and _majority_is_down(cluster.view):
                return NOT_APPLICABLE
            # only recent progress counts, since servers may have got stuck after the heal
            halfway_view = cluster.trace.view_at(end_ms - limit_ms / 2)
            if still_catches_up(halfway_view, cluster.view, cluster.config):
                return NOT_APPLICABLE
            return LivenessResult(
                (CONVERGENCE,), _why_not_converged(cluster.view, corrupted_servers)
            )
        # The servers have converged. Now see whether their leader lasts.
        leaderships += 1
        try:
            run_until_view(
                cluster,
                lambda view: view.leader is None,
                STABLE_LEADER_TIMEOUTS * cluster.config.election_timeout_ms[1],
                LEADERSHIP,
            )
        except ConditionNotReached:  # the leader has lasted
            return LivenessResult((CONVERGENCE,))
    return LivenessResult(
        (CONVERGENCE,),
        NotConverged(
            "no stable leader", f"{leaderships} leaders were elected, and none of them lasted"
        ),
    )


def _why_not_converged(
    view: ClusterView, corrupted_servers: Collection[ServerId]
) -> NotConverged | None:
    """Why the servers have not converged. A member may be down only if its log was corrupted."""
    for name in view.configuration.members:
        server = view.servers[name]
        if not server.alive and name not in corrupted_servers:
            return NotConverged("down", f"{name} does not start: {server.halted}")
    return check_convergence(view)


def _majority_is_down(view: ClusterView) -> bool:
    """Whether any server's configuration lacks a quorum of running voters."""
    alive = {name for name, server in view.servers.items() if server.alive}
    return any(
        groups_without_majority(server.configuration, alive) for server in view.servers.values()
    )
