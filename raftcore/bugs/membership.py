"""Bugs in membership changes (§6, thesis ch. 4).

Each bug has wrong rules, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from collections.abc import Set as AbstractSet
from contextlib import suppress

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.consensus import replication
from raftcore.consensus.extensions import membership, snapshots
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.errors import ControlError
from raftcore.staging import ROUND_TRIP_MS, elect, settle
from raftcore.vocabulary.basic_types import Index, ServerId
from raftcore.vocabulary.membership import Configuration
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from raftcore.vocabulary.quorum import has_majority, majority

# ---- wrong rules


def snapshot_old_configuration(me: NodeState, index: Index, data: bytes) -> None:
    """Take a snapshot with the first configuration in the log."""
    old_snapshot = me.snapshot
    _, configuration = me.log.configurations[0]
    snapshots.take_snapshot(me, index, data)
    if me.snapshot and me.snapshot is not old_snapshot:
        # wrong: later entries that changed the configuration are compacted now, and so are lost
        me.snapshot = replace(me.snapshot, configuration=configuration)


def keep_truncated_configuration(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Use the latest configuration that was ever in the log."""
    index, configuration = me.log.configurations[-1]
    reply = replication.answer_append_entries(me, request)
    if me.log.configuration_index < index:
        # wrong: a configuration must be dropped when its entry is deleted
        me.log.configurations.append((index, configuration))
        me.log.configuration = configuration
    return reply


def change_before_first_commit(me: NodeState, wanted: Configuration) -> str:
    """Why a membership change can't start. It need not wait for the leader's first commit."""
    objection = membership.why_no_change(me, wanted)
    # wrong: the change of an earlier leader may still be committed
    return "" if objection == membership.no_commit_yet(me) else objection


def either_majority(configuration: Configuration, agreeing: AbstractSet[ServerId]) -> bool:
    """Whether a majority agrees. In a joint configuration, one group of voters is enough."""
    # wrong: both majorities are needed
    return any(has_majority(voters, agreeing) for voters in configuration.voter_groups)


def count_learners(me: NodeState) -> None:
    """Commit entries by counting the replicas on voters and learners."""
    # wrong: learners have no vote
    _commit_by_count(me, {*me.configuration.voters, *me.configuration.learners})


def never_removed(me: NodeState) -> bool:
    """Whether this leader must step down since it is no longer a member."""
    # wrong: it must step down once a configuration without it is committed (thesis 4.2.2)
    return False


def advance_own_change_only(me: NodeState) -> None:
    """Take the next step of a membership change that this leader was asked for."""
    # wrong: a new leader must also complete a joint configuration in its log (§6)
    if me.leader_state and me.leader_state.change:
        membership.advance_change(me)


def count_itself(me: NodeState) -> None:
    """Commit entries by counting the replicas on the voters and on this leader."""
    # wrong: a leader without a vote must not count itself (thesis 4.2.2)
    _commit_by_count(me, {*me.configuration.voters, me.id})


def _commit_by_count(me: NodeState, names: AbstractSet[ServerId]) -> None:
    """Commit by counting replicas on these servers, although some of them may not be voters.

    The number of replicas needed is still a majority of the voters, such as 2 with 3 voters.
    """
    if me.configuration.is_joint:
        replication.advance_commit_index(me)
        return
    match_indexes = [
        me.synced_index if name == me.id else me.progress[name].match_index for name in names
    ]
    replicas_needed = majority(len(me.configuration.voters))
    index = sorted(match_indexes, reverse=True)[replicas_needed - 1]
    if index > me.commit_index and me.log.term_at(index) == me.current_term:
        me.commit_to(index)


# ---- triggers


def restart_two_from_snapshots(cluster: Cluster) -> None:
    """Three servers become five.

    Two of them restart from their snapshots, while the other three elect a leader.
    """
    elect(cluster, "S1")
    settle(cluster)
    create_s4_and_s5(cluster)
    cluster.change_membership(("S1", "S2", "S3", "S4", "S5"))
    cluster.run_for(1_000)
    for name in ("S1", "S2"):
        cluster.take_snapshot(name)
        cluster.run_for(10)
        cluster.crash(name)
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    for name in ("S1", "S2"):
        cluster.restart(name)
    cluster.time_out("S1")
    cluster.time_out("S3")
    settle(cluster)


def truncate_configuration(cluster: Cluster) -> None:
    """S1 adds S5, but S2 is elected before any other server learns of that, and removes S4."""
    add_s5_unheard(cluster)
    elect(cluster, "S2")
    cluster.heal()
    settle(cluster)
    cluster.partition({"S2", "S3"}, {"S1", "S4", "S5"})
    cluster.change_membership(("S1", "S2", "S3"))
    settle(cluster)
    cluster.time_out("S1")
    cluster.time_out("S3")
    settle(cluster)


def overlap_two_changes(cluster: Cluster) -> None:
    """S1 adds S5, but S2 is elected before it learns of that, and removes S1. Then S1 returns.

    This case was reported on the raft-dev mailing list in 2015.
    """
    add_s5_unheard(cluster)
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.partition({"S2", "S3"})
    with suppress(ControlError):  # correct rules refuse it
        cluster.change_membership(("S2", "S3", "S4"))
    settle(cluster)
    cluster.restart("S1")
    cluster.time_out("S3")
    elect(cluster, "S1")
    settle(cluster)


def add_s5_unheard(cluster: Cluster) -> None:
    """S1 leads four servers, and appends a configuration with S5 that only S5 receives."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.create_server("S5")
    initial_voters = ("S1", "S2", "S3", "S4")
    cluster.change_membership(initial_voters, learners=("S5",))
    cluster.run_for(1_000)
    cluster.partition({"S1", "S5"})
    cluster.change_membership((*initial_voters, "S5"))
    settle(cluster)


def partition_joint_configuration(cluster: Cluster) -> None:
    """S1, S2, S3 change to S3, S4, S5.

    A partition separates old from new voters while all servers have the joint configuration.
    """
    begin_joint_configuration(cluster, ("S3", "S4", "S5"))
    cluster.partition({"S1", "S2"}, {"S3", "S4", "S5"})
    cluster.crash("S1")  # as the leader, it would complete the change with the old voters alone
    cluster.restart("S1")
    cluster.time_out("S2")
    cluster.time_out("S4")
    settle(cluster)


def crash_during_joint_configuration(cluster: Cluster) -> None:
    """S1, S2, S3 change to S2, S4, S5.

    S1 crashes while all servers have the joint configuration, and S2 takes over.
    """
    begin_joint_configuration(cluster, ("S2", "S4", "S5"))
    cluster.crash("S1")
    elect(cluster, "S2")
    cluster.run_for(25_000)


def begin_joint_configuration(cluster: Cluster, voters: tuple[ServerId, ...]) -> None:
    """S1 starts a change to these voters. Run until all servers have the joint configuration."""
    elect(cluster, "S1")
    settle(cluster)
    create_s4_and_s5(cluster)
    cluster.change_membership(("S1", "S2", "S3"), learners=("S4", "S5"))
    cluster.run_for(1_000)
    cluster.change_membership(voters)
    cluster.run_for(15)


def create_s4_and_s5(cluster: Cluster) -> None:
    cluster.create_server("S4")
    cluster.create_server("S5")


def replicate_to_learner_only(cluster: Cluster) -> None:
    """S1 reaches only a learner, and crashes."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.create_server("S4")
    cluster.change_membership(("S1", "S2", "S3"), learners=("S4",))
    cluster.run_for(1_000)
    cluster.partition({"S1", "S4"})
    cluster.submit("SET x 1", through="S1")
    settle(cluster)
    cluster.crash("S1")
    elect(cluster, "S2")
    settle(cluster)


def commit_while_leaving(cluster: Cluster) -> None:
    """S1 has removed itself, and receives a command that only S2 of the other three gets."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.run_for(50)
    cluster.change_membership(("S2", "S3", "S4"))
    cluster.run_for(ROUND_TRIP_MS)
    cluster.partition({"S1", "S2"}, {"S3", "S4"})
    cluster.submit("SET x 1", through="S1")
    settle(cluster)
    cluster.crash("S1")
    elect(cluster, "S3")
    settle(cluster)


def remove_leader(cluster: Cluster) -> None:
    """S1 removes itself, and the others commit that."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.remove_server("S1")
    cluster.run_for(25_000)


MEMBERSHIP = (
    PlantedBug(
        number="18",
        name="Old configuration in snapshots",
        description=(
            "A snapshot contains the configuration from before the entries that it replaces."
        ),
        property="Election Safety",
        violates_first=("Configuration Follows Log",),
        seen_in="openraft#1808",
        rules=Rules(take_snapshot=snapshot_old_configuration),
        trigger=restart_two_from_snapshots,
    ),
    PlantedBug(
        number="19",
        name="Configuration kept after truncation",
        description="A server still uses a configuration whose entry was truncated.",
        property="Election Safety",
        violates_first=("Configuration Follows Log", "Latest Configuration In Use"),
        seen_in="canonical/raft#250",
        rules=Rules(answer_append_entries=keep_truncated_configuration),
        trigger=truncate_configuration,
        size=4,
    ),
    PlantedBug(
        number="20",
        name="Membership change before the first commit",
        description=(
            "A new leader changes the membership before it has committed an entry of its own term."
        ),
        property="Election Safety",
        violates_first=("Leader Completeness",),
        seen_in="raft-dev 2015; braft#182",
        rules=Rules(why_no_change=change_before_first_commit),
        trigger=overlap_two_changes,
        size=4,
    ),
    PlantedBug(
        number="21",
        name="One majority in a joint configuration",
        description=(
            "In a joint configuration, one of the two majorities is enough to elect and commit."
        ),
        property="Election Safety",
        violates_first=("Joint Quorum", "Committed Is Durable", "Monotonic Rounds"),
        seen_in="camunda#60086",
        rules=Rules(is_quorum=either_majority),
        trigger=partition_joint_configuration,
    ),
    PlantedBug(
        number="22a",
        name="Learners counted",
        description="A leader counts learners towards the majority.",
        property="Leader Completeness",
        violates_first=("Committed Is Durable",),
        seen_in="ra PR#427",
        rules=Rules(advance_commit_index=count_learners),
        trigger=replicate_to_learner_only,
    ),
    PlantedBug(
        number="22b",
        name="Removed leader counts itself",
        description=(
            "A leader counts itself towards the majority although it is not in the configuration."
        ),
        property="Leader Completeness",
        violates_first=("Committed Is Durable",),
        seen_in="ra PR#427",
        rules=Rules(advance_commit_index=count_itself),
        trigger=commit_while_leaving,
        size=4,
    ),
    PlantedBug(
        number="33",
        name="Removed leader does not step down",
        description="A leader continues to lead after its removal was committed.",
        property="Convergence",
        seen_in="etcd#11038",
        rules=Rules(is_removed=never_removed),
        trigger=remove_leader,
        size=4,
    ),
    PlantedBug(
        number="42",
        name="Joint configuration never left",
        description=(
            "A new leader does not complete the joint configuration that an earlier leader began."
        ),
        property="Convergence",
        seen_in="etcd#12136",
        rules=Rules(advance_change=advance_own_change_only),
        trigger=crash_during_joint_configuration,
    ),
)
