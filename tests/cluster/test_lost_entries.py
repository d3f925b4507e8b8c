"""A server whose log ends before its commit index or its snapshot."""

from contextlib import suppress
from random import Random

import pytest
from helpers.mentions import Mentions
from helpers.samples import sample
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import Cluster, ConditionNotReached, ControlError, RuleError, Rules
from raftcore.consensus import replication
from raftcore.consensus.extensions import reads
from raftcore.explain import why_no_leader, why_not_committed, why_pending
from raftcore.explain.fates import fate_text
from raftcore.recording.table_schemas import TABLES
from widgets import Lab, figures


def lose_writes(cluster: Cluster, count: int, *, has_snapshot: bool) -> str:
    """Elect a leader that lacks this many committed writes. Returns the old one, still isolated."""
    cluster.client().set("city", "Oslo")
    leader = cluster.run_until_converged()
    wiped, behind = cluster.followers
    cluster.crash(behind)
    for number in range(count):
        cluster.client().set(f"order{number}", "paid")
    server = cluster.servers[leader]
    if has_snapshot and server.snapshot_index < server.last_applied:
        cluster.take_snapshot(leader)
    cluster.run_for(50)
    cluster.isolate(leader)
    cluster.crash(wiped)
    cluster.wipe(wiped)
    cluster.restart(wiped, behind)
    cluster.run_until_elected()
    return leader


def truncated_server(cluster: Cluster, *, has_snapshot: bool = False) -> str:
    """Let a new leader delete the old one's committed entries. Returns the old one."""
    name = lose_writes(cluster, 3, has_snapshot=has_snapshot)
    cluster.heal()
    cluster.run_for(1_000)
    return name


def lead_and_read(cluster: Cluster, name: str) -> None:
    cluster.time_out(name)
    cluster.run_for(200)
    assert cluster.leader == name
    cluster.client().get("city")


def right_answer_read(me, request):
    return reads.answer_read(me, request)


def answer_read_from_list(me, request):
    assert me.log.entries[me.commit_index - 1].term <= me.current_term
    return reads.answer_read(me, request)


def right_answer_entries(me, request):
    return replication.answer_append_entries(me, request)


def right_handle_reply(me, reply):
    replication.handle_append_entries_reply(me, reply)


def test_it_runs_on_while_it_needs_no_lost_entry() -> None:
    cluster = Cluster(size=3, seed=1)
    server = cluster.servers[truncated_server(cluster)]
    assert server.alive
    assert server.last_index < server.commit_index


@pytest.mark.parametrize(
    "rules",
    [Rules(), Rules(answer_read=right_answer_read), Rules(answer_read=answer_read_from_list)],
)
@pytest.mark.parametrize("use_lost_entry", [Cluster.take_snapshot, lead_and_read])
def test_it_halts_when_it_needs_a_lost_entry_and_no_rule_is_blamed(use_lost_entry, rules) -> None:
    cluster = Cluster(size=3, seed=1, rules=rules)
    name = truncated_server(cluster)
    commit_index = cluster.servers[name].commit_index
    use_lost_entry(cluster, name)
    server = cluster.servers[name]
    assert server.halted == Mentions(f"{server.last_index} … commit index … {commit_index}")
    cluster.restart(name)
    cluster.run_until_converged()
    assert cluster.servers[name].kv_store == {"city": "Oslo"}


def test_it_halts_for_a_lost_entry_that_it_applied_before_a_rule_lowered_its_commit_index() -> None:
    def copy_leader_commit(me, request):
        reply = replication.answer_append_entries(me, request)
        if reply.success:
            me.commit_index = min(request.leader_commit, reply.match_index)
        return reply

    cluster = Cluster(size=3, seed=1, rules=Rules(answer_append_entries=copy_leader_commit))
    name = truncated_server(cluster)
    server = cluster.servers[name]
    last_applied = server.last_applied
    assert server.commit_index <= server.last_index < last_applied
    cluster.take_snapshot(name)
    assert server.halted == Mentions(f"{server.last_index} … commit index … {last_applied}")


def test_it_halts_when_its_log_would_end_inside_its_snapshot() -> None:
    cluster = Cluster(size=3, seed=1)
    name = truncated_server(cluster, has_snapshot=True)
    assert cluster.servers[name].halted == Mentions("snapshot … 6")
    properties = {violation.property for violation in cluster.violations}
    assert "Leader Completeness" in properties
    assert "Log Matching" not in properties  # each term had one leader
    cluster.crash(cluster.leader)
    assert "disk" not in why_no_leader(cluster.view)
    cluster.restart(name)
    assert cluster.servers[name].kv_store["order2"] == "paid"


def test_as_a_leader_it_refuses_a_membership_change() -> None:
    cluster = Cluster(size=3, seed=1)
    name = truncated_server(cluster)
    cluster.time_out(name)
    cluster.run_for(200)
    with pytest.raises(ControlError, match="commit index"):
        cluster.add_server()


@pytest.mark.parametrize(
    "rules",
    [
        Rules(),
        Rules(handle_append_entries_reply=right_handle_reply),
        Rules(answer_append_entries=right_answer_entries),
    ],
)
def test_a_wiped_leader_halts_when_a_follower_acknowledges_entries_that_it_has_lost(rules) -> None:
    cluster = Cluster(size=3, seed=1, rules=rules)
    cluster.time_out("S1")
    cluster.run_until_converged()
    cluster.pause("S3")
    for number in range(3):
        cluster.client().set("order", number)
    for name in ("S1", "S2"):
        cluster.crash(name)
        cluster.wipe(name)
    cluster.run_for(100)
    cluster.restart("S1", "S2")
    cluster.time_out("S1")
    cluster.run_for(100)
    cluster.resume("S3")
    cluster.run_for(200)
    assert cluster.servers["S1"].halted == Mentions("index 1 … matchIndex … S3")


def test_a_rule_that_reads_past_the_end_of_a_whole_log_is_still_blamed() -> None:
    def commit_too_far(me):
        me.commit_index = me.log.last_index + 1
        me.log.term_at(me.commit_index)

    with pytest.raises(RuleError, match="IndexError"):
        Cluster(rules=Rules(advance_commit_index=commit_too_far)).run_for(1_000)


@pytest.mark.parametrize("rules", [Rules(), Rules(handle_append_entries_reply=right_handle_reply)])
def test_a_rule_that_acknowledges_an_entry_which_nobody_has_is_blamed(rules) -> None:
    def off_by_one(me, request):
        reply = replication.answer_append_entries(me, request)
        return replace(reply, match_index=reply.match_index + 1)

    with pytest.raises(RuleError, match=r"off_by_one.*match_index 2.*index 1.*line") as caught:
        Cluster(size=3, rules=replace(rules, answer_append_entries=off_by_one)).run_for(1_000)
    assert "right_handle_reply" not in str(caught.value)
    assert caught.value.finding  # without one, the fuzzer would stop instead of reporting it


def test_a_leader_whose_rule_only_deletes_entries_can_be_drawn(caplog) -> None:
    def delete_log(me, request):
        me.log.replace_from(1, ())

    cluster = Cluster(size=1, seed=1, rules=Rules(answer_client_request=delete_log))
    cluster.run_until_converged()
    cluster.submit("SET city Oslo")
    cluster.run_for(100)
    assert cluster.servers["S1"].last_index == 0
    with Lab(cluster, playing=False) as lab:
        lab.show(cluster, 0)
        lab.picture()
    assert not caplog.records


def test_a_log_that_was_overwritten_inside_its_snapshot_is_explained_at_the_restart() -> None:
    cluster = Cluster(size=3, seed=1)
    name = lose_writes(cluster, 1, has_snapshot=True)
    cluster.heal()
    cluster.run_for(500)
    cluster.crash(name)
    cluster.restart(name)
    assert cluster.servers[name].halted == Mentions("overwrote … 4 … snapshot … wipe")


@pytest.mark.parametrize("count", [1, 3, 8])
def test_replacing_the_old_leader_repairs_the_cluster_and_logs_still_match(count: int) -> None:
    cluster = Cluster(size=3, seed=1, snapshot_every=2)
    name = lose_writes(cluster, count, has_snapshot=False)
    cluster.crash(name)
    cluster.run_until_converged()
    cluster.remove_server(name)
    cluster.run_until_converged()
    cluster.add_server()
    for number in range(4):
        cluster.run_until_converged()
        follower = cluster.followers[number % 2]
        cluster.crash(follower)
        cluster.client("C2").set("visits", number)
        cluster.restart(follower)
    cluster.run_until_converged()
    assert "Log Matching" not in {violation.property for violation in cluster.violations}


def act_at_random(cluster: Cluster, name: str, random: Random) -> None:
    actions = [
        cluster.heal,
        cluster.add_server,
        lambda: cluster.remove_server(random.choice(cluster.server_ids)),
        lambda: cluster.crash(name),
        lambda: cluster.restart(name),
        lambda: cluster.isolate(name),
        lambda: cluster.time_out(name),
        lambda: cluster.transfer_leadership(name),
        lambda: cluster.take_snapshot(random.choice([name, *cluster.server_ids])),
        lambda: cluster.client("C2").set("city", "Lima"),
        lambda: cluster.client("C3").get("city"),
        lambda: cluster.run_until_converged(300),
    ]
    with suppress(ControlError, ConditionNotReached):
        random.choice(actions)()
    cluster.run_for(random.choice([0, 20, 200]))


def ask_why(cluster: Cluster) -> None:
    view = cluster.view
    why_no_leader(view)
    for operation in view.pending.values():
        why_pending(view, operation)
    for name, server in view.servers.items():
        for index in range(server.log.base_index + 1, server.log.last_index + 1):
            why_not_committed(view, index, name)
            fate_text(view, name, index)


@pytest.mark.parametrize("seed", sample(seeds(12, weekly=300), every=4))
def test_whatever_follows_the_run_continues_and_can_be_drawn(seed: int, caplog) -> None:
    random = Random(seed)
    cluster = Cluster(
        size=3,
        seed=seed,
        snapshot_every=random.choice([3, 8, 1_000]),
        bandwidth_mbps=random.choice([0, 1]),
        client_limit_ms=1_500,
    )
    name = lose_writes(cluster, random.randint(1, 12), has_snapshot=random.random() < 0.5)
    for number in range(random.choice([0, 0, 1, 4])):
        cluster.submit(f"SET visit {number}", client="C4", through=cluster.leader)
        cluster.run_for(150)
    cluster.heal()
    cluster.run_for(200)
    for _ in range(12):
        act_at_random(cluster, name, random)
        ask_why(cluster)
    for position in range(len(cluster.trace)):
        log = cluster.trace.view_after(position).servers[name].log
        assert log.last_index >= log.base_index
    with Lab(cluster, playing=False) as lab:
        lab.picture()
    figures.log_grid(cluster)
    for table in TABLES:
        getattr(cluster.recording, table)
    rows = cluster.recording.servers.groupby("server", observed=True).last()
    assert rows.loc[name, "last_index"] == cluster.servers[name].last_index
    assert not caplog.records
