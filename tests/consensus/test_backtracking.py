"""Without fast backtracking, a refusal takes a leader back by one entry (Figure 2)."""

from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import FIGURE_2, AppendEntriesReply, Cluster, Rules
from raftcore.checks.liveness.overdue import overdue
from raftcore.consensus.replication import handle_append_entries_reply
from raftcore.fuzz.liveness.liveness_after_heal import why_not_live_after_heal
from raftcore.vocabulary.events import MessageDelivered, MessageSent, ProgressChanged


def diverged_logs(random: Random) -> tuple[dict[str, str], int]:
    """Logs in which S1 lacks entries or has other ones, and how many entries all of them share."""
    shared = random.randint(0, 3)
    leader_log = "1 " * shared + "3 " * random.randint(2, 8)
    follower_log = "1 " * shared + "2 " * random.randint(0, 9)
    return {"S1": follower_log, "S2": leader_log, "S3": leader_log}, shared


@pytest.mark.parametrize("seed", seeds(12, weekly=200))
def test_next_index_passes_every_entry_that_the_follower_lacks(seed: int):
    logs, shared = diverged_logs(Random(seed))
    cluster = Cluster(seed=seed, config=FIGURE_2, logs=logs)
    cluster.time_out("S2")
    cluster.run_until_converged()
    steps = cluster.recording.progress.query("follower == 'S1' and match_index == 0")
    assert list(steps["next_index"]) == list(range(len(logs["S2"].split()) + 1, shared, -1))


@pytest.mark.parametrize("seed", seeds(12, weekly=200))
def test_repair_ends_despite_pipelining_snapshots_and_late_or_repeated_refusals(seed: int):
    random = Random(seed)
    logs, _ = diverged_logs(random)
    config = FIGURE_2.replace(
        election_timeout_ms=(5_000, 6_000),
        max_entries_per_message=random.choice([1, 3]),
        late_replies_ms=(0, 120),
        sync_ms=0,  # so that the leader handles each reply when it is delivered
        snapshot_every=random.choice([0, 7]),
    )
    cluster = Cluster(seed=seed, config=config, logs=logs, checks="full")
    cluster.time_out("S2")
    cluster.run_until(lambda: cluster.leader)
    cluster.set_link("S2", "S1", loss=0.2)
    for number in range(30):
        cluster.submit(f"SET x {number}", client=f"C{number % 5 + 1}", through="S2")
        cluster.run_for(random.uniform(5, 40))
        for sent in list(cluster.view.messages.values()):
            if "S1" in (sent.source, sent.target) and random.random() < 0.3:
                cluster.duplicate_message(sent.id)
    cluster.heal()
    cluster.run_until_converged()
    assert cluster.violations == ()

    messages, delivered, next_index, retreats = {}, None, 0, 0
    for event in cluster.trace:
        if isinstance(event, MessageSent):
            messages[event.id] = event.message
        elif isinstance(event, MessageDelivered):
            delivered = messages[event.id]
        elif isinstance(event, ProgressChanged) and event.follower == "S1":
            is_refusal = isinstance(delivered, AppendEntriesReply) and not delivered.success
            if is_refusal and event.next_index < next_index:
                # The refused request was made with nextIndex = prevLogIndex + 1.
                assert event.next_index == delivered.prev_log_index > event.match_index
                retreats += 1
            next_index = event.next_index
    assert retreats


def far_behind(seed: int) -> Cluster:
    """S2 is about to lead, and needs S1, to whose log it goes back for more than 10 s."""
    log = "1 " * Random(seed).randint(400, 500)
    cluster = Cluster(seed=seed, config=FIGURE_2, logs={"S1": "", "S2": log, "S3": log})
    cluster.crash("S3")
    cluster.time_out("S2")
    return cluster


@pytest.mark.parametrize("seed", seeds(1, weekly=10))
def test_a_long_way_back_is_no_violation_of_liveness(seed: int):
    assert why_not_live_after_heal(far_behind(seed)) is None
    cluster = far_behind(seed)
    cluster.submit("SET x 1")
    for _ in range(16):
        cluster.run_for(1_000)
        assert overdue(cluster.view, 0, cluster.config, cluster.trace.view_at) is None


def test_a_leader_that_never_goes_back_is_still_overdue():
    logs = {"S1": "", "S2": "1 1 1", "S3": "1 1 1"}

    def ignore_refusals(me, reply):
        if reply.success:
            handle_append_entries_reply(me, reply)

    rules = Rules(handle_append_entries_reply=ignore_refusals)
    cluster = Cluster(config=FIGURE_2, logs=logs, rules=rules)
    cluster.time_out("S2")
    cluster.run_for(12_000)
    assert overdue(cluster.view, 0, cluster.config, cluster.trace.view_at).kind == "behind"


def test_a_leader_waits_for_a_new_server_while_it_goes_back():
    """Thesis 4.2.1 gives up on a server that is down or slow, and this one is neither."""
    cluster = Cluster(config=FIGURE_2, logs={"S1": "1 " * 150})
    cluster.run_until_converged()
    cluster.add_server("S2")
    cluster.run_for(7_000)
    assert cluster.view.configuration.voters == ("S1", "S2")
