"""Bugs in log replication and commitment (§5.3, §5.4.2).

Each bug has wrong rules, in which a comment "wrong:" marks the mistake, and a trigger: a function
that drives a new cluster until the mistake shows.
"""

from msgspec.structs import replace

from raftcore.bugs.planted_bug import PlantedBug
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import replication
from raftcore.consensus.rule_table import Rules
from raftcore.consensus.state import NodeState
from raftcore.staging import MANUAL_ELECTIONS, ROUND_TRIP_MS, elect, settle
from raftcore.vocabulary.basic_types import SNAPSHOT
from raftcore.vocabulary.messages import AppendEntries, AppendEntriesReply
from raftcore.vocabulary.quorum import quorum_index

# ---- wrong rules


def count_any_term(me: NodeState) -> None:
    """Commit every entry that a majority has, whatever its term."""
    match_indexes = {peer: progress.match_index for peer, progress in me.progress.items()}
    match_indexes[me.id] = me.synced_index
    # wrong: an entry of an older term is committed only along with one of this term (§5.4.2)
    me.commit_to(quorum_index(me.configuration, match_indexes))


def truncate_always(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Append the entries, and truncate the log after them."""
    reply = replication.answer_append_entries(me, request)
    if reply.success and reply.match_index < me.log.last_index:
        # wrong: only a conflict truncates; this may be an old message
        me.log.replace_from(reply.match_index + 1, ())
    return reply


def keep_conflicting_tail(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Replace conflicting entries, and keep the entries after them."""
    tail = me.log.after(request.prev_log_index + len(request.entries), me.log.last_index)
    reply = replication.answer_append_entries(me, request)
    if me.log.truncated and tail:
        # wrong: all entries after a conflict must go too
        me.log.replace_from(reply.match_index + 1, tail)
    return reply


def commit_to_own_end(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Commit up to the end of the follower's own log."""
    reply = replication.answer_append_entries(me, request)
    if reply.success:
        # wrong: a follower may commit only up to the last entry that this message has matched
        me.commit_to(min(request.leader_commit, me.log.last_index))
    return reply


def truncate_below_snapshot(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Treat an index that the snapshot covers as missing, and therefore as a conflict."""
    if request.term >= me.current_term and request.prev_log_index < me.snapshot_index:
        # wrong: compacted entries are committed, so they can't conflict with the leader's log
        me.log.replace_from(me.snapshot_index + 1, ())
    return replication.answer_append_entries(me, request)


def obey_stale_refusals(me: NodeState, reply: AppendEntriesReply) -> None:
    """Set nextIndex back after every refusal, however old."""
    replication.handle_append_entries_reply(me, reply)
    progress = me.progress.get(reply.follower_id)
    if (
        progress
        and reply.term == me.current_term
        and not reply.success
        and progress.state is not SNAPSHOT
    ):
        # wrong: the logs match up to matchIndex, so the refusal is stale
        progress.probe_from(max(replication.backtrack(me, reply), 1))
        me.emit_progress(reply.follower_id)


def ignore_refusals_below_match_index(me: NodeState, reply: AppendEntriesReply) -> None:
    """Ignore every refusal at or below matchIndex, as if it were stale."""
    progress = me.progress.get(reply.follower_id)
    if progress is not None and not reply.success and reply.prev_log_index <= progress.match_index:
        # wrong: a refusal of a newer message means that the follower has lost acknowledged entries
        return
    replication.handle_append_entries_reply(me, reply)


# ---- triggers


def figure_8(cluster: Cluster) -> None:
    """Figure 8, (a) to (d): an old entry reaches a majority, and is overwritten."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.partition({"S1", "S2"})  # (a)
    cluster.submit("SET x old", through="S1")
    cluster.run_for(ROUND_TRIP_MS)
    cluster.crash("S1")
    cluster.heal()
    elect(cluster, "S5")  # (b)
    cluster.isolate("S5")
    settle(cluster)
    cluster.crash("S5")
    cluster.restart("S1")
    elect(cluster, "S1")  # (c)
    run_until_view(cluster, lambda view: view.servers["S3"].log.last_index == 2)
    for name in ("S2", "S3", "S4"):
        cluster.set_link("S1", name, up=False)
    settle(cluster)
    cluster.crash("S1")
    cluster.heal()
    cluster.restart("S5")
    elect(cluster, "S5")  # (d)
    settle(cluster)


def delay_heartbeat(cluster: Cluster) -> None:
    """S2 acknowledges an entry, and then receives a heartbeat that was sent before it.

    S1 crashes before it can notice that S2 has deleted the entry.
    """
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    cluster.set_link("S1", "S2", delay_ms=(300, 300))
    cluster.run_for(100)
    cluster.set_link("S1", "S2", delay_ms=(10, 10))
    cluster.submit("SET x 1", through="S1")
    cluster.run_for(260)
    cluster.crash("S1")
    cluster.heal()
    elect(cluster, "S3")
    settle(cluster)


def overwrite_conflict_before_tail(cluster: Cluster) -> None:
    """S2 and S4 have entries with the terms 1 1 1 2 2.

    The leader of term 3 has a different fourth entry.
    """
    elect(cluster, "S1")
    for client in ("C1", "C2"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    elect(cluster, "S2")
    cluster.partition({"S2", "S4"})
    cluster.submit("SET x 2", client="C3", through="S2")
    settle(cluster)
    cluster.crash("S4")
    elect(cluster, "S1")
    cluster.heal()
    settle(cluster)


def diverge_then_commit(cluster: Cluster) -> None:
    """S2 has entries that no other server has, and then learns the leader's commit index.

    The two logs are equally long.
    """
    elect(cluster, "S1")
    settle(cluster)
    elect(cluster, "S2")
    cluster.isolate("S2")
    cluster.submit("SET x mine", client="C1", through="S2")
    settle(cluster)
    elect(cluster, "S1")
    cluster.submit("SET x 1", client="C2", through="S1")
    settle(cluster)
    cluster.heal()
    settle(cluster)


def delay_heartbeat_past_snapshot(cluster: Cluster) -> None:
    """S2 receives a heartbeat whose previous entry it has compacted since.

    S1 crashes before it can notice the truncation.
    """
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    cluster.set_link("S1", "S2", delay_ms=(600, 600))
    cluster.run_for(100)
    cluster.set_link("S1", "S2", delay_ms=(10, 10))
    for client in ("C1", "C2"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.take_snapshot("S2")
    cluster.submit("SET x 2", client="C3", through="S1")
    cluster.run_for(305)
    cluster.crash("S1")
    cluster.heal()
    elect(cluster, "S2")
    settle(cluster)


def lose_acknowledged_entries(cluster: Cluster) -> None:
    """S3's disk loses entries that S3 has acknowledged, and S3 crashes."""
    elect(cluster, "S1")
    settle(cluster)
    cluster.set_disk("S3", loses_writes=True)
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.crash("S3")
    cluster.set_disk("S3", loses_writes=False)
    cluster.restart("S3")
    cluster.run_for(2_000)


def duplicate_refusal(cluster: Cluster) -> None:
    """S3 refuses once after an isolation.

    S1 receives the refusal again after it has brought S3 up to date and compacted its log.
    """
    elect(cluster, "S1")
    settle(cluster)
    cluster.isolate("S3")
    for client in ("C1", "C2", "C3"):
        cluster.submit("SET x 1", client=client, through="S1")
    settle(cluster)
    cluster.heal()
    cluster.set_link("S3", "S1", delay_ms=(200, 200), duplication=1.0)
    run_until_view(
        cluster,
        lambda view: (
            view.servers["S3"].leader == "S1"
            and any(sent.source == "S3" for sent in view.messages.values())
        ),
    )
    cluster.set_link("S3", "S1", delay_ms=(10, 10), duplication=0.0)
    cluster.run_for(350)
    cluster.take_snapshot("S1")
    cluster.run_for(200)
    cluster.submit("SET x 2", client="C4", through="S1")
    cluster.run_for(2_000)


REPLICATION = (
    PlantedBug(
        number="1",
        name="Entries of older terms committed by counting",
        description="A leader commits an entry of an older term by counting replicas.",
        property="Leader Completeness",
        violates_first=("Commit Only Own Term",),
        seen_in="logcabin#44, canonical/raft#220, PySyncObj#169",
        rules=Rules(advance_commit_index=count_any_term),
        trigger=figure_8,
        size=5,
        config=replace(MANUAL_ELECTIONS, max_entries_per_message=1),
    ),
    PlantedBug(
        number="5",
        name="Every AppendEntries truncates",
        description=(
            "A follower truncates its log after the last entry of every AppendEntries, including "
            "heartbeats."
        ),
        property="Leader Completeness",
        violates_first=("Monotonic Commit", "Committed Is Durable", "Match Index Is Replicated"),
        seen_in="willemt/raft#37",
        rules=Rules(answer_append_entries=truncate_always),
        trigger=delay_heartbeat,
    ),
    PlantedBug(
        number="6",
        name="Entries after a conflict kept",
        description="A follower overwrites a conflicting entry, but keeps the entries after it.",
        property="Log Matching",
        seen_in="mofa#1150",
        rules=Rules(answer_append_entries=keep_conflicting_tail),
        trigger=overwrite_conflict_before_tail,
        size=5,
    ),
    PlantedBug(
        number="7",
        name="Commit up to the own last index",
        description=(
            "A follower commits up to min(leaderCommit, its own last index), "
            "which may include entries that do not match."
        ),
        property="State Machine Safety",
        seen_in="copycat#265, scylladb#9965",
        rules=Rules(answer_append_entries=commit_to_own_end),
        trigger=diverge_then_commit,
    ),
    PlantedBug(
        number="8",
        name="Compacted index treated as a conflict",
        description=(
            "A follower treats a previous index below its snapshot as a conflict, "
            "and truncates its log."
        ),
        property="Leader Completeness",
        violates_first=("Monotonic Commit", "Committed Is Durable", "Match Index Is Replicated"),
        seen_in="openraft#511",
        rules=Rules(answer_append_entries=truncate_below_snapshot),
        trigger=delay_heartbeat_past_snapshot,
    ),
    PlantedBug(
        number="12",
        name="Stale refusals obeyed",
        description="A stale refusal moves nextIndex below matchIndex.",
        property="Convergence",
        violates_first=("Monotonic Match", "Progress In Order"),
        seen_in="etcd-io/raft PR#149",
        rules=Rules(handle_append_entries_reply=obey_stale_refusals),
        trigger=duplicate_refusal,
    ),
    PlantedBug(
        number="37",
        name="Lost log not repaired",
        description=(
            "A leader never probes below matchIndex, even if the follower has lost entries that it "
            "had acknowledged."
        ),
        property="Convergence",
        seen_in="braft#292",
        rules=Rules(handle_append_entries_reply=ignore_refusals_below_match_index),
        trigger=lose_acknowledged_entries,
    ),
)
