"""Checks that a healthy cluster takes snapshots, changes members and transfers leadership.

An operator requests these things. A rule that ignores such a request breaks no invariant, and
clients do not notice it. A request is made only if the user has replaced a rule that handles it.
Other runs thus stay short, and get no change of membership or leader that they did not ask for.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress

from msgspec import Struct

from raftcore.checks.liveness.convergence import (
    ANSWERED,
    NotConverged,
    backtracking_ms,
    check_convergence,
    convergence_limit_ms,
)
from raftcore.cluster.api.cluster import Cluster
from raftcore.errors import ControlError
from raftcore.fuzz.liveness.availability import check_clients_answered
from raftcore.trace.view import ClusterView, ServerView
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.custom_rule import SERVER_CLASS

ATTEMPTS = 3
"""How often a request is made.

A message that was delayed before the heal may still depose the leader that works on it.
"""


class OperatorRequest(Struct, frozen=True):
    """An operator's request. `description` completes the phrase "a request to"."""

    description: str
    make: Callable[[], object]
    is_done: Callable[[ClusterView], bool]


def check_requests_carried_out(cluster: Cluster) -> NotConverged | None:
    """Make each request for which a rule is custom. Return what failed, or None.

    The cluster must have converged and have no faults.
    """
    # SERVER_CLASS among these names means a custom server class, which may affect any request.
    custom_rules = {rule.rule for rule in cluster.scenario.rules}
    for failure_name, requests_for, rule_names in _KINDS:
        leader = cluster.view.leader
        if leader is None or custom_rules.isdisjoint({SERVER_CLASS, *rule_names}):
            continue
        for request in requests_for(cluster, cluster.view.servers[leader]):
            problem = _try_request(cluster, request)
            if problem:
                return NotConverged(
                    failure_name,
                    f"all faults were healed, but {ATTEMPTS} requests to {request.description} "
                    f"{problem}",
                    ANSWERED,
                )
    if custom_rules.isdisjoint({SERVER_CLASS, "advance_transfer", "answer_client_request"}):
        return None
    return _check_failed_transfers(cluster)


def _check_failed_transfers(cluster: Cluster) -> NotConverged | None:
    """Crash a follower permanently and transfer leadership to it.

    The leader must give up and answer clients again (thesis 3.10).

    Random runs rarely end with such a leader, since the next election ends the transfer too.
    """
    view = cluster.view
    voters = view.configuration.voters
    if (
        view.leader is None
        or len(voters) < 3
        or not all(view.servers[name].alive for name in voters)
    ):
        return None
    target = next(name for name in voters if name != view.leader)
    cluster.crash(target)
    # Try twice. The target's log is complete the first time. The second time, it lacks the commands
    # that the first check has submitted.
    for _ in range(2):
        with suppress(ControlError):
            cluster.transfer_leadership(target)
        result = check_clients_answered(
            cluster, lambda _: f"a transfer to {target}, which is down, must end"
        )
        if result.not_live:
            return result.not_live
    return None


def _try_request(cluster: Cluster, request: OperatorRequest) -> str:
    """Repeat the request until it is done and the cluster converges. Return why not, or ""."""
    problem = ""
    for _ in range(ATTEMPTS):
        try:
            request.make()
            problem = "had no effect"
        except ControlError as refusal:
            problem = f"were refused: {refusal}"
        end_ms = cluster.now_ms + convergence_limit_ms(cluster.config)
        end_ms += backtracking_ms(cluster.view, cluster.config)
        while cluster.now_ms < end_ms:
            cluster.run_for(cluster.config.heartbeat_ms)
            if request.is_done(cluster.view) and check_convergence(cluster.view) is None:
                return ""
    return "" if request.is_done(cluster.view) else problem


def _snapshots(cluster: Cluster, leader: ServerView) -> Iterator[OperatorRequest]:
    """The leader takes a snapshot of all that it has applied (§7)."""

    def is_taken(view: ClusterView) -> bool:
        snapshots = view.servers[leader.id].snapshots
        latest_index = max((snapshot.last_included_index for snapshot in snapshots), default=0)
        return latest_index >= leader.last_applied

    yield OperatorRequest(
        f"take a snapshot on {leader.id}", lambda: cluster.take_snapshot(leader.id), is_taken
    )


def _membership_changes(cluster: Cluster, leader: ServerView) -> Iterator[OperatorRequest]:
    """One follower becomes a learner and a voter again, in single steps (thesis 4.1).

    Then all followers do the same at once, through joint configurations (§6).
    """
    configuration = leader.configuration

    def change_to(voters: list[ServerId]) -> OperatorRequest:
        return OperatorRequest(
            f"change the voters to {', '.join(voters)}",
            lambda: cluster.change_membership(voters, set(configuration.members) - set(voters)),
            lambda view: set(view.configuration.all_voters) == set(voters),
        )

    # a server whose log was corrupted can't catch up
    if not all(cluster.view.servers[name].alive for name in configuration.voters):
        return
    followers = [name for name in configuration.voters if name != leader.id]
    if followers:
        yield change_to([name for name in configuration.voters if name != followers[0]])
        yield change_to(list(configuration.voters))
    if len(followers) > 1:
        yield change_to([name for name in configuration.voters if name not in followers])
        yield change_to(list(configuration.voters))


def _transfers(cluster: Cluster, leader: ServerView) -> Iterator[OperatorRequest]:
    """The leader hands over to another running voter, if there is one (thesis 3.10)."""
    followers = [name for name in leader.configuration.voters if name != leader.id]
    running_followers = [name for name in followers if cluster.view.servers[name].alive]
    if running_followers:
        target = running_followers[0]
        yield OperatorRequest(
            f"transfer leadership to {target}",
            lambda: cluster.transfer_leadership(target),
            lambda view: view.leader == target,
        )


_KINDS = (
    ("no snapshot", _snapshots, ("take_snapshot",)),
    (
        "no membership change",
        _membership_changes,
        ("why_no_change", "advance_change", "is_removed"),
    ),
    ("no transfer", _transfers, ("advance_transfer", "answer_timeout_now", "hears_leader")),
)
"""For each kind of request: its failure's name, a function that yields requests, and its rules."""
