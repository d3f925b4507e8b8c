"""Prepares a user's cluster for a built-in question, or refuses it.

A question's explanation assumes that nothing else interferes. `OBSTACLES` lists what would, for
each question. A question that states timers or delays instead accepts only a plain cluster; see
`races.py`. The situations that questions build for themselves need no preparation.
"""

from collections.abc import Callable
from enum import Flag, auto

from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.course.predictions.answers import Answer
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
from raftcore.course.predictions.races import race_text, require_plain_cluster
from raftcore.course.predictions.situations import (
    campaigning,
    is_cleanly_split,
    require,
    require_no_leader,
)
from raftcore.explain.eligible_leaders import with_actual_delays
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.timing import timeouts_differ, timing_problem
from raftcore.vocabulary.wording import join_with_and

HEARTBEAT_BYTES = 40
"""Roughly the size of an AppendEntries without entries."""


class Obstacle(Flag):
    """Something about a cluster that can make an answer or its explanation wrong."""

    OTHER_RAFT = auto()
    CUSTOM_RULES = auto()
    # Until a leader has an entry of its own term, it overwrites no follower's extra entries,
    # refuses membership changes, and needs a no-op to answer a read.
    MISSING_NO_OP = auto()
    FUTURE_FAULTS = auto()
    REGIONS = auto()
    TIMEOUTS = auto()
    LOSS = auto()
    LOW_BANDWIDTH = auto()
    LINK_DELAYS = auto()
    CUTS = auto()
    PARTIAL_CUTS = auto()
    CRASHES = auto()
    PAUSES = auto()
    CLOCKS = auto()
    FAULTY_DISKS = auto()
    SLOW_DISKS = auto()
    ONE_VOTER = auto()
    NON_MEMBERS = auto()
    ELECTION = auto()
    MEMBERSHIP_CHANGE = auto()
    TRANSFER = auto()
    # Anything that `require_plain_cluster` does not accept.
    NOT_PLAIN = auto()
    # `prepare` removes these two, instead of refusing the cluster.
    WORKLOAD = auto()
    LAST_MESSAGES = auto()
    # `prepare` tells the student about these three.
    OLD_LEADER = auto()
    NON_VOTERS = auto()
    RACE = auto()


# What interferes with a question that reads the state, watches the run, counts a majority, relies
# on timely messages, expects the leader to stay, or states the election timers.
STATE = Obstacle.OTHER_RAFT
RUN = STATE | Obstacle.CUSTOM_RULES | Obstacle.FUTURE_FAULTS
QUORUM = RUN | Obstacle.MEMBERSHIP_CHANGE | Obstacle.FAULTY_DISKS
TIMELY = (
    RUN
    | Obstacle.TIMEOUTS
    | Obstacle.LOSS
    | Obstacle.LOW_BANDWIDTH
    | Obstacle.PAUSES
    | Obstacle.CLOCKS
)
STEADY = QUORUM | TIMELY | Obstacle.TRANSFER
TIMERS = RUN | Obstacle.NOT_PLAIN | Obstacle.OLD_LEADER | Obstacle.LAST_MESSAGES

OBSTACLES: dict[Callable[[Cluster], Answer], Obstacle] = {
    elections.next_candidates: TIMERS | Obstacle.RACE | Obstacle.ELECTION,
    elections.next_election: TIMERS | Obstacle.ELECTION | Obstacle.ONE_VOTER,
    elections.votes_needed: QUORUM | Obstacle.NON_VOTERS,
    elections.winner_of_term: QUORUM | Obstacle.NON_VOTERS,
    elections.free_votes: STATE | Obstacle.NON_VOTERS,
    replication.copies_needed: QUORUM | Obstacle.NON_VOTERS,
    replication.crashes_left: QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.NON_VOTERS,
    replication.is_answered: QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.NON_VOTERS,
    replication.who_knows: RUN,
    replication.fate_of_a_command: QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.ONE_VOTER,
    replication.last_write: RUN | Obstacle.WORKLOAD,
    replication.losers: (
        STEADY
        | Obstacle.LAST_MESSAGES
        | Obstacle.CUTS
        | Obstacle.NON_MEMBERS
        | Obstacle.MISSING_NO_OP
    ),
    replication.after_old_message: RUN | Obstacle.WORKLOAD,
    failover.next_leader: TIMERS | Obstacle.RACE,
    failover.next_term: TIMERS | Obstacle.RACE,
    failover.outage: TIMERS | Obstacle.RACE | Obstacle.ELECTION | Obstacle.ONE_VOTER,
    failover.newest_entry: TIMERS | Obstacle.RACE,
    failover.after_restart: QUORUM | Obstacle.CUTS,
    failover.accepting: RUN | Obstacle.PAUSES | Obstacle.TRANSFER,
    partitions.working_group: (
        QUORUM | Obstacle.PAUSES | Obstacle.PARTIAL_CUTS | Obstacle.NON_VOTERS
    ),
    partitions.leaders_after_split: STEADY,
    partitions.command_for_old_leader: STEADY | Obstacle.PARTIAL_CUTS | Obstacle.NON_VOTERS,
    partitions.removed_entries: STEADY | Obstacle.WORKLOAD | Obstacle.MISSING_NO_OP,
    partitions.leader_after_healing: RUN,
    partitions.late_commitment: STEADY | Obstacle.PARTIAL_CUTS | Obstacle.NON_VOTERS,
    partitions.disruption: STEADY,
    partitions.one_way_partition: STEADY,
    safety.possible_leaders: QUORUM | Obstacle.LAST_MESSAGES,
    safety.voters: QUORUM
    | Obstacle.LAST_MESSAGES
    | Obstacle.ELECTION
    | Obstacle.NON_VOTERS
    | Obstacle.ONE_VOTER,
    safety.lasting_entries: QUORUM | Obstacle.LAST_MESSAGES | Obstacle.NON_VOTERS,
    safety.figure_8: QUORUM | Obstacle.LAST_MESSAGES | Obstacle.NON_VOTERS,
    safety.unmatched_log: STATE,
    persistence.persistent_state: RUN | Obstacle.FAULTY_DISKS | Obstacle.ONE_VOTER,
    persistence.volatile_commit_index: RUN | Obstacle.FAULTY_DISKS,
    persistence.synced_entries: STATE | Obstacle.FAULTY_DISKS,
    persistence.slow_disk: STEADY | Obstacle.CUTS | Obstacle.LINK_DELAYS | Obstacle.NON_VOTERS,
    persistence.lost_by_disks: TIMELY | Obstacle.CUTS | Obstacle.CRASHES | Obstacle.NON_MEMBERS,
    persistence.follower_steps: QUORUM | Obstacle.WORKLOAD,
    snapshots.entries_or_snapshot: RUN | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.WORKLOAD,
    snapshots.entries_left: STATE,
    snapshots.who_compacts: RUN | Obstacle.WORKLOAD,
    snapshots.keys_in_snapshot: STATE,
    snapshots.empty_log_wins: QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.LAST_MESSAGES,
    membership.new_majority: QUORUM,
    membership.one_more_server: QUORUM
    | Obstacle.MISSING_NO_OP
    | Obstacle.NON_VOTERS
    | Obstacle.CUTS
    | Obstacle.CRASHES
    | Obstacle.PAUSES,
    membership.completes: TIMELY | Obstacle.CUTS | Obstacle.FAULTY_DISKS,
    membership.new_configuration: STATE,
    membership.removed_leader: RUN,
    membership.removes_itself: QUORUM | Obstacle.MISSING_NO_OP,
    membership.transfer: TIMELY | Obstacle.SLOW_DISKS,
    clients.stale_read: RUN | Obstacle.LOSS | Obstacle.PAUSES,
    clients.retried_append: RUN,
    clients.entries_of_reads: RUN | Obstacle.WORKLOAD | Obstacle.MISSING_NO_OP,
    clients.slow_clock: RUN | Obstacle.LOSS | Obstacle.PAUSES | Obstacle.MISSING_NO_OP,
    recorded_runs.latency: (
        STEADY | Obstacle.NOT_PLAIN | Obstacle.CUTS | Obstacle.ONE_VOTER | Obstacle.WORKLOAD
    ),
    recorded_runs.messages_of_command: (
        STEADY | Obstacle.CUTS | Obstacle.NON_MEMBERS | Obstacle.WORKLOAD
    ),
    recorded_runs.idle_messages: QUORUM
    | Obstacle.CLOCKS
    | Obstacle.NON_MEMBERS
    | Obstacle.WORKLOAD,
    recorded_runs.rows_in_log: (
        QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.NON_MEMBERS | Obstacle.WORKLOAD
    ),
    recorded_runs.rows_in_elections: TIMERS | Obstacle.RACE,
    timing.best_timeout: RUN | Obstacle.REGIONS,
    timing.wide_area: QUORUM | Obstacle.CUTS | Obstacle.PAUSES | Obstacle.LINK_DELAYS,
    timing.lost_heartbeats: (
        RUN
        | Obstacle.LOSS
        | Obstacle.CUTS
        | Obstacle.CLOCKS
        | Obstacle.ONE_VOTER
        | Obstacle.WORKLOAD
    ),
    timing.more_servers: RUN | Obstacle.REGIONS,
}
"""Questions that are not listed take any cluster as it is."""


def prepare(run: Cluster, answer: Callable[[Cluster], Answer]) -> list[str]:
    """Make a fork suitable for a question, or raise UnsuitableRun.

    Returns what the student must know in addition to the question's own facts.
    """
    obstacles = OBSTACLES.get(answer)
    if obstacles is None:
        return []
    findings = _run_findings(run) | _network_findings(run.view) | _server_findings(run.view)
    for obstacle, (is_present, description) in findings.items():
        if obstacle in obstacles:
            require(not is_present, f"a cluster without {description}")
    if Obstacle.NOT_PLAIN in obstacles:
        require_plain_cluster(run)
    notes = []
    if Obstacle.WORKLOAD in obstacles and run.view.workload:
        run.stop_workload()
        notes.append("The workload stops now.")
    if Obstacle.LAST_MESSAGES in obstacles and _has_last_messages(run.view):
        notes.append(_deliver_last_messages(run))
    non_voters = [name for name in run.server_ids if name not in run.view.configuration.all_voters]
    if Obstacle.NON_VOTERS in obstacles and non_voters:
        notes.append(f"Count only voters: leave out {join_with_and(non_voters)}.")
    if Obstacle.OLD_LEADER in obstacles:
        notes += [
            f"{leader.id}'s heartbeats restart the timer of any follower in term "
            f"{leader.current_term} that they reach."
            for leader in run.view.leaders
        ]
    if Obstacle.RACE in obstacles:
        require_no_leader(run)
        notes.append(race_text(run, needs_winner=answer is not elections.next_candidates))
    return [note for note in notes if note]


def _deliver_last_messages(run: Cluster) -> str:
    """Run until the messages of crashed servers have arrived, and say what the picture lacks."""
    initial_view = run.view
    run_until_view(run, lambda view: not _has_last_messages(view))
    wait_ms = max(1, run.now_ms - initial_view.at_ms)
    sentences = [
        f"What a server sent before it crashed still arrives, which takes {wait_ms:,.0f} ms.",
        "Assume that this time has passed.",
    ]
    receivers: dict[Index, list[ServerId]] = {}
    for name, server in run.view.servers.items():
        if server.log.end != initial_view.servers[name].log.end:
            receivers.setdefault(server.log.last_index, []).append(name)
    for index, names in receivers.items():
        sentences.append(f"By then, entry {index} has reached {join_with_and(names)}.")
    return " ".join(sentences)


def _has_last_messages(view: ClusterView) -> bool:
    """Whether messages of crashed servers are on their way. They may change logs and timers."""
    senders = {send.source for send in view.messages.values() if send.id not in view.held_ms}
    return any(name in senders and not server.alive for name, server in view.servers.items())


Findings = dict[Obstacle, tuple[bool, str]]
"""Whether the cluster has each obstacle, and what a refusal calls it."""


def _run_findings(run: Cluster) -> Findings:
    view = run.view
    voters = view.configuration.all_voters
    is_scheduled = any(action.at_ms > run.now_ms for action in run.scenario.actions)
    is_changing = any(leader.changes_membership for leader in view.leaders)
    has_own_entries = view.leader is not None and all(
        leader.log.term_at(leader.log.last_index) == leader.current_term for leader in view.leaders
    )
    return {
        Obstacle.OTHER_RAFT: (view.has_nodes, "other Rafts than the built-in one"),
        Obstacle.CUSTOM_RULES: (bool(view.replaced_rules), "custom rules"),
        Obstacle.MISSING_NO_OP: (
            not run.config.no_op and not has_own_entries,
            "the setting no_op=False, unless the leader has appended a write in its own term",
        ),
        Obstacle.FUTURE_FAULTS: (
            is_scheduled or view.nemesis is not None,
            "a nemesis or scheduled actions",
        ),
        Obstacle.MEMBERSHIP_CHANGE: (
            is_changing or view.configuration.is_joint,
            "a membership change in progress",
        ),
        Obstacle.TRANSFER: (
            any(leader.transfer for leader in view.leaders),
            "a leadership transfer in progress",
        ),
        Obstacle.ONE_VOTER: (len(voters) == 1, "a server that is a majority by itself"),
        Obstacle.NON_MEMBERS: (
            len({*voters, *view.configuration.learners}) < len(view.servers),
            "servers that are not members",
        ),
        Obstacle.ELECTION: (bool(campaigning(view)), "an election that has already started"),
    }


def _network_findings(view: ClusterView) -> Findings:
    config = with_actual_delays(view, view.config)
    links = [view.config.healthy_link, *view.links.values()]
    has_cuts = any(set(ends).issubset(view.servers) for ends in view.cut_ms)
    heartbeat_bits = 8 * HEARTBEAT_BYTES * (len(view.servers) - 1)
    heartbeat_mbps = heartbeat_bits / (1_000 * config.heartbeat_ms)
    return {
        Obstacle.REGIONS: (bool(config.regions), "regions"),
        Obstacle.TIMEOUTS: (
            bool(timing_problem(config)) or not timeouts_differ(config),
            "election timeouts that are too short or too similar for its delays",
        ),
        Obstacle.LOSS: (
            bool(view.held_ms) or any(link.loss for link in links),
            "message loss or held messages",
        ),
        Obstacle.LOW_BANDWIDTH: (
            0 < config.bandwidth_mbps < heartbeat_mbps,
            "a bandwidth so low that heartbeats take most of it",
        ),
        Obstacle.LINK_DELAYS: (
            any(link.delay_ms != view.config.delay_ms for link in links),
            "links that have their own delays",
        ),
        Obstacle.CUTS: (has_cuts, "cut links between servers"),
        Obstacle.PARTIAL_CUTS: (not is_cleanly_split(view), "partial or one-way partitions"),
    }


def _server_findings(view: ClusterView) -> Findings:
    servers = view.servers.values()
    disks = [server.disk for server in servers if server.disk]
    is_damaged = any(server.damage or server.wiped for server in servers)
    can_fail = any(
        disk.sync_fails or disk.reads_fail or disk.loses_writes or disk.capacity_bytes is not None
        for disk in disks
    )
    drift = max(abs(server.clock_rate - 1) for server in servers)
    return {
        Obstacle.CRASHES: (not all(server.alive for server in servers), "servers that are down"),
        Obstacle.PAUSES: (any(server.paused for server in servers), "paused servers"),
        Obstacle.CLOCKS: (drift > view.config.max_clock_drift, "fast or slow clocks"),
        Obstacle.FAULTY_DISKS: (is_damaged or can_fail, "faulty, limited or wiped disks"),
        Obstacle.SLOW_DISKS: (
            any(disk.sync_ms > view.config.sync_ms for disk in disks),
            "slow disks",
        ),
    }
