"""Checks that clients get answers after a heal, and while a quorum stays connected.

Probe clients submit one command of each kind, and one read of each mode, and submit them again
until each has an answer. After a heal, one more client must get its answer by a retry.

A "heal" repairs all faults. A "probe" is a command that the check itself submits, to see whether
the cluster answers. An answer whose `ok` is None means that the outcome is unknown, usually because
the client gave up.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress

from msgspec import Struct
from msgspec.structs import replace

from raftcore.checks.liveness.convergence import (
    ANSWERED,
    NotConverged,
    answer_limit_ms,
    backtracking_ms,
    can_answer_in_time,
    check_convergence,
    check_not_refused,
    convergence_limit_ms,
    snapshot_ms,
    works_off_backlog,
)
from raftcore.checks.liveness.overdue import gave_up
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.control.scripting import run_until_view
from raftcore.errors import ConditionNotReached
from raftcore.explain.eligible_leaders import eligible_leaders, guarantees_leader
from raftcore.fuzz.application import has_application
from raftcore.statemachine.command_text import format_command
from raftcore.trace.identity import is_behaviour
from raftcore.trace.view import ClusterView, idle_clients
from raftcore.vocabulary.basic_types import ClientId, ServerId
from raftcore.vocabulary.commands import Append, Cas, Command, Delete, Get, ReadMode, Set
from raftcore.vocabulary.events import Completed, MessageDropped

PROBE_KEY = "answered"
"""A key that no other client uses, so that the probes do not change what other clients see."""

READ_PROBES: tuple[Command, ...] = (
    Get(PROBE_KEY, ReadMode.READ_INDEX),
    Get(PROBE_KEY, ReadMode.LEASE),
)
"""Reads that must be answered even if nobody writes. That needs a new leader's no-op (§8)."""

OTHER_PROBES: tuple[Command, ...] = (
    Set(PROBE_KEY, "yes"),
    Append(PROBE_KEY, "!"),
    Cas(PROBE_KEY, "yes", "no"),
    Delete(PROBE_KEY),
    Get(PROBE_KEY, ReadMode.LOG),
    Get(PROBE_KEY, ReadMode.STALE),
)

NEUTRAL_WRITE = Cas(PROBE_KEY, "yes", "yes")
"""The only write among the probes of an application, which may not expect a change of its store."""

FIRST_PROBE_CLIENT = 9
"""C9 is the first probe client. C1 to C8 belong to the workload."""


class LivenessResult(Struct, frozen=True):
    """The result of a liveness check.

    Attributes:
        checked: The properties that Raft guarantees in this situation. Others were not checked.
        not_live: What failed, or None.
    """

    checked: tuple[str, ...] = ()
    not_live: NotConverged | None = None


NOT_APPLICABLE = LivenessResult()


def check_while_connected(cluster: Cluster) -> LivenessResult:
    """Check that clients are answered while some quorum stays connected.

    Not applicable if no quorum stays connected for long enough, or if the Config turns off what
    guarantees a leader: pre-vote, check-quorum and the leader guard.
    """
    config = cluster.config
    if not guarantees_leader(config):
        return NOT_APPLICABLE

    def reason_to_answer(view: ClusterView) -> str:
        possible_leaders = eligible_leaders(view, config)
        return f"{possible_leaders[0]} could lead a connected quorum" if possible_leaders else ""

    return check_clients_answered(cluster, reason_to_answer)


def check_clients_answered(
    cluster: Cluster, reason_to_answer: Callable[[ClusterView], str]
) -> LivenessResult:
    """Run until every probe client has an answer.

    `reason_to_answer` returns why the cluster must be able to answer now, or "" if it does not have
    to. A missing answer is a failure only if there was such a reason for as long as an answer may
    take. It is not a failure while the servers are still working off a backlog of entries.
    """
    other_probes = OTHER_PROBES
    if has_application(cluster.scenario):
        other_probes = (NEUTRAL_WRITE, *(probe for probe in OTHER_PROBES if type(probe) is Get))
    if not cluster.config.has_extensions:  # Figure 2 has no no-op, so a read may wait for a write
        return _check_probes(cluster, other_probes + READ_PROBES, reason_to_answer)
    reads = _check_probes(cluster, READ_PROBES, reason_to_answer)
    if not reads.checked or reads.not_live is not None:
        return reads
    return _check_probes(cluster, other_probes, reason_to_answer)


def _check_probes(
    cluster: Cluster, commands: tuple[Command, ...], reason_to_answer: Callable[[ClusterView], str]
) -> LivenessResult:
    """Submit these commands, and check them as `check_clients_answered` describes."""
    config = cluster.config
    size = len(cluster.server_ids)
    if not can_answer_in_time(config, size) or not reason_to_answer(cluster.view):
        return NOT_APPLICABLE
    limit_ms = answer_limit_ms(config, size) + snapshot_ms(cluster.view, config)
    limit_ms += backtracking_ms(cluster.view, config)
    began_ms = cluster.now_ms
    since_ms = began_ms  # since this time, the cluster should have been able to answer
    probes = ProbeClients(cluster, commands)
    while cluster.now_ms < began_ms + 2 * limit_ms:
        cluster.run_for(cluster.config.heartbeat_ms)
        probes.collect_answers()
        if probes.all_answered():
            return LivenessResult((ANSWERED,))
        reason = reason_to_answer(cluster.view)
        is_overdue = cluster.now_ms >= since_ms + limit_ms
        if not reason:
            since_ms = cluster.now_ms
        elif is_overdue:
            if not works_off_backlog(cluster.trace.view_at(since_ms), cluster.view, cluster.config):
                return LivenessResult((ANSWERED,), probes.first_unanswered(since_ms, reason))
            since_ms = cluster.now_ms
    return NOT_APPLICABLE


def check_retry_answered(cluster: Cluster) -> NotConverged | None:
    """Drop the leader's first reply to a client, and check that the retry is answered in time.

    The cluster must have no faults. Returns what failed, or None. The check is skipped without
    sessions, since the command could be applied twice. It is also skipped if clients wait very long
    before they retry.
    """
    config = cluster.config
    leader = cluster.leader
    if (
        leader is None
        or not config.client_sessions
        or config.client_retry_ms > convergence_limit_ms(config)
    ):
        return None
    client = next(_probe_clients(cluster.view))
    operation = _submit_and_lose_reply(cluster, client, leader)
    repaired_view = cluster.view
    limit_ms = answer_limit_ms(config, len(cluster.server_ids)) + snapshot_ms(repaired_view, config)
    while operation.answer is None and cluster.now_ms < repaired_view.at_ms + limit_ms:
        cluster.run_for(config.heartbeat_ms)
    outcome = operation.answer
    failure: NotConverged | None
    if outcome is None:
        if works_off_backlog(repaired_view, cluster.view, config):
            return None
        failure = NotConverged(
            "unanswered", f"{client} has had no answer for {limit_ms:,.0f} ms", ANSWERED
        )
    elif outcome.ok is None and outcome.latency_ms >= config.client_limit_ms:
        failure = gave_up(cluster.view, repaired_view.at_ms, config, cluster.trace.view_at)
    else:
        failure = check_not_refused(cluster.view, outcome, config)
    if failure is None:
        return None
    sentence = f"{failure.sentence}, although all faults were healed and only one reply was lost"
    return replace(failure, sentence=sentence)


def _submit_and_lose_reply(
    cluster: Cluster, client: ClientId, leader: ServerId
) -> SubmittedCommand:
    """Submit a write, and cut the link to its client until a reply has been dropped."""

    def is_lost(_: ClusterView) -> bool:
        # Skip the output of rules, since printing must not change the run.
        event = next(filter(is_behaviour, reversed(cluster.trace)))
        return type(event) is MessageDropped and event.target == client

    cluster.set_link(leader, client, up=False)
    write = NEUTRAL_WRITE if has_application(cluster.scenario) else Set(PROBE_KEY, "again")
    operation = simulation_of(cluster).submit(write, client=client, through=leader)
    with suppress(ConditionNotReached):
        run_until_view(cluster, is_lost, convergence_limit_ms(cluster.config), {MessageDropped})
    cluster.set_link(leader, client, up=True)
    return operation


class ProbeClients:
    """One client for each command. It submits the command again if the outcome is unknown."""

    def __init__(self, cluster: Cluster, commands: tuple[Command, ...]) -> None:
        self._cluster = cluster
        clients = _probe_clients(cluster.view)
        self._waiting: list[tuple[ClientId, Command, SubmittedCommand]] = []
        for command in commands:
            self._submit(next(clients), command)

    def _submit(self, client: ClientId, command: Command) -> None:
        self._waiting.append(
            (client, command, simulation_of(self._cluster).submit(command, client=client))
        )

    def all_answered(self) -> bool:
        return not self._waiting

    def collect_answers(self) -> None:
        """Stop waiting for answered commands, and resubmit those whose client has given up."""
        waiting = self._waiting
        self._waiting = []
        for client, command, operation in waiting:
            if operation.answer is None:
                self._waiting.append((client, command, operation))
            elif operation.answer.ok is None and not self._failed_after_retry(operation.answer):
                self._submit(client, command)

    def _failed_after_retry(self, outcome: Completed) -> bool:
        """Whether this unknown outcome is really a server's answer that a compare-and-set failed.

        Without sessions, a client that has retried can't trust that answer: an earlier attempt may
        have succeeded. It reports an unknown outcome, but the cluster did answer.
        """
        config = self._cluster.config
        is_after_retry = config.client_retry_ms <= outcome.latency_ms < config.client_limit_ms
        return isinstance(outcome.command, Cas) and not config.client_sessions and is_after_retry

    def first_unanswered(self, since_ms: float, reason: str) -> NotConverged:
        """Describe the first unanswered command, and the state of the cluster, as a failure."""
        client, command, _ = self._waiting[0]
        view = self._cluster.view
        not_converged = check_convergence(view) if view.leader is None else None
        state = not_converged.sentence if not_converged else f"{view.leader} leads"
        leader = view.servers[view.leader] if view.leader else None
        # Only the built-in Raft needs a no-op. Another Raft (a node) reads through the log.
        if leader and not leader.node:
            last_term, _ = leader.log.end
            if last_term < leader.current_term:
                state += ", and has not appended a no-op in its term (§8)"
        waited_ms = self._cluster.now_ms - since_ms
        sentence = (
            f"{client} has had no answer to {format_command(command)} for {waited_ms:,.0f} ms, "
            f"although {reason}: {state}"
        )
        return NotConverged(
            not_converged.kind if not_converged else "unanswered", sentence, ANSWERED
        )


def _probe_clients(view: ClusterView) -> Iterator[ClientId]:
    """Clients that wait for nothing and whose links have no faults."""
    faulty_endpoints = {name for pair in view.links for name in pair}
    names = (f"C{number}" for number in range(FIRST_PROBE_CLIENT, 10_000))
    return (name for name in idle_clients(view, names) if name not in faulty_endpoints)
