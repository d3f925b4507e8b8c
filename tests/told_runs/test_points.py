"""A story tells what its run is about, at the moment at which it happens."""

import asyncio

import pytest
from helpers.mentions import Mentions
from helpers.needs import needs_posix
from helpers.opaque_raft import OpaqueRaft
from solutions.plain_raft import PlainRaft

from raftcore import PRODUCTION, RECIPES, Cluster, Config
from raftcore.bugs import PLANTED_BUGS
from raftcore.told_runs.layout import describe_logs
from widgets import Story


def told(run, after_ms=-1.0, before_ms=1e9) -> str:
    steps = Story("A run", run).steps
    return " ".join(step.caption for step in steps if after_ms < step.at_ms < before_ms)


def caption_at(cluster, at_ms) -> str:
    return told(cluster, at_ms - 0.001, at_ms + 0.001)


def test_a_fault_right_after_a_call_is_in_no_earlier_picture():
    cluster = Cluster(size=5, seed=7)
    cluster.client().set("city", "Oslo")
    leader = cluster.leader
    cluster.crash(leader)
    cluster.run_for(800)
    steps = Story("A crash", cluster).steps
    first = next(it for it in steps if not cluster.trace.view_at(it.at_ms).servers[leader].alive)
    assert first.caption == Mentions(f"SET city Oslo … committed … {leader} crashes")
    assert first.servers == (leader,)


def crash_during_an_append() -> Cluster:
    cluster = Cluster(seed=17)
    cluster.client("C1").set("x", 1)
    cluster.run_for(60)
    leader = cluster.leader
    cluster.submit("APPEND x b", client="C1")
    cluster.run_for(25)
    cluster.crash(leader)
    cluster.run_for(900)
    cluster.restart(leader)
    cluster.run_for(300)
    cluster.client("C1").get("x")
    cluster.run_for(50)
    return cluster


def test_an_entry_of_an_older_term_is_committed_through_one_of_the_leaders_term():
    cluster = crash_during_an_append()
    entries = cluster.recording.entries.set_index("index")
    assert (entries.term[4], entries.term[5]) == (1, 2)
    assert caption_at(cluster, entries.committed_at_ms[4]) == Mentions(
        "confirmed entry 5 … own term … commits entries 4–5 … can't commit entry 4 … §5.4.2"
    )


def test_a_retry_that_a_session_stops_is_skipped():
    cluster = crash_during_an_append()
    entry = cluster.recording.entries.set_index("index").loc[6]
    assert entry.repeated
    assert caption_at(cluster, entry.committed_at_ms) == Mentions(
        "skips it as a repeat … repeats entry 4 … APPEND x b"
    )


def test_a_retry_without_a_session_overwrites_a_later_write():
    cluster = Cluster(3, seed=4, client_sessions=False)
    cluster.client("C1").set("x", 0)
    cluster.set_link(cluster.leader, "C1", up=False)
    cluster.submit("SET x 1", client="C1")
    cluster.run_for(80)
    cluster.client("C2").set("x", 2)
    cluster.heal()
    cluster.run_for(900)
    assert cluster.client("C2").get("x") == 1
    assert told(cluster) == Mentions(
        "reply to C1 is lost … carried out again … overwrites entry 4, C2's “SET x 2”"
    )
    assert "what others have missed" not in told(cluster)


def test_a_deleted_write_comes_back_as_a_retry():
    cluster = Cluster(seed=5)
    cluster.client("C1").set("x", 1)
    old_leader, (follower, *others) = cluster.leader, cluster.followers
    cluster.partition({old_leader, follower, "C1"}, {*others, "C2"})
    cluster.submit("SET x lost", client="C1")
    cluster.run_for(600)
    cluster.client("C2").set("x", "won")
    cluster.heal()
    cluster.run_for(1_500)
    assert told(cluster) == Mentions(
        "as entry 4. It lacks a majority … deletes entries 4–5 … as entry 7. It is the same request"
    )


def test_a_commit_over_slow_links_names_who_confirms_and_how_long_that_takes():
    cluster = Cluster(3, seed=1, delay_ms=10, sync_ms=0)
    cluster.client().set("x", 1)
    for name, delay_ms in zip(cluster.followers, (90, 60), strict=True):
        cluster.set_link(name, cluster.leader, delay_ms=delay_ms)
    cluster.run_for(200)
    cluster.client().set("x", 2)
    voters = " and ".join(sorted([cluster.leader, cluster.followers[1]]))
    assert told(cluster) == Mentions(f"a delay of 60 ms … copies on {voters}, that has taken 70 ms")


def led_by_s1(size=3, **settings) -> Cluster:
    cluster = Cluster(size, seed=1, **settings)
    cluster.time_out("S1")
    cluster.client("C1").set("x", 1)
    return cluster


@pytest.mark.parametrize("is_outgoing", [False, True])
def test_a_link_that_is_cut_one_way_stops_answers_but_only_its_own_messages(is_outgoing):
    cluster = led_by_s1()
    for name in "S2", "S3":
        cluster.set_link(*(("S1", name) if is_outgoing else (name, "S1")), up=False)
    cluster.run_for(1)
    cluster.transfer_leadership("S2")
    cluster.run_for(100)
    assert "No other voter can answer the leader S1" in told(cluster)
    assert ("TimeoutNow, but the link to S2 is cut" in told(cluster)) == is_outgoing


def test_commands_that_are_given_up_are_counted_as_such():
    cluster = led_by_s1(client_limit_ms=500)
    cluster.crash("S2", "S3")
    for _ in range(3):
        cluster.submit("GET x", client="C1")
    cluster.run_for(2_000)
    assert told(cluster) == Mentions("C1 gives up … 2 commands are given up")
    assert "answered" not in told(cluster)


def test_a_retry_overwrites_no_write_of_another_key():
    cluster = led_by_s1(client_sessions=False)
    cluster.set_link("S1", "C1", up=False)
    cluster.submit("SET x 2", client="C1")
    cluster.run_for(80)
    cluster.client("C2").set("y", 5)
    cluster.heal()
    cluster.run_for(900)
    assert "It is carried out again." in told(cluster)


def test_among_many_reads_a_stale_one_is_told():
    cluster = led_by_s1()
    cluster.run_for(100)
    for _ in range(8):
        cluster.isolate("S3")
        cluster.client("C1").get("x")
        cluster.submit("GET x STALE", through="S3").result()
        cluster.heal()
        cluster.run_for(60)
    cluster.isolate("S3")
    cluster.client("C1").set("x", 2)
    cluster.submit("GET x STALE", through="S3").result()
    assert told(cluster) == Mentions("x is 1. That is stale")


def test_each_forced_timeout_of_a_race_is_told_and_a_fault_that_returns_is_told_last():
    cluster = led_by_s1(size=5)
    cluster.start_workload(clients=2)
    cluster.run_for(200)
    cluster.time_out("S2")
    cluster.time_out("S3")
    cluster.run_for(600)
    cluster.isolate("S4")
    cluster.heal()
    cluster.isolate("S4")
    assert told(cluster) == Mentions(
        "S2's election timer … forced … S3's election timer … cut off … work again … S4 is cut off"
    )


def promotion_and_crash() -> Cluster:
    cluster = Cluster(size=3, seed=11, config=PRODUCTION)
    for value in range(3):
        cluster.client("C1").set("x", value)
    cluster.create_server("S4")
    cluster.change_membership(["S1", "S2", "S3"], ["S4"])
    cluster.run_for(300)
    cluster.client("C1").set("y", 1)
    cluster.change_membership(["S1", "S2", "S3", "S4"])
    cluster.run_for(300)
    cluster.crash(cluster.leader)
    cluster.run_for(800)
    cluster.client("C1").get("y")
    cluster.run_for(100)
    return cluster


def test_a_learner_becomes_a_voter():
    assert told(promotion_and_crash()) == Mentions(
        "S4 is now a learner … learner S4 has caught up, and becomes a voter … S4 is now a voter"
    )


def test_a_commit_is_told_at_its_moment_and_a_later_read_has_its_own_steps():
    cluster = promotion_and_crash()
    committed_ms = cluster.recording.entries.set_index("index").committed_at_ms[9]
    asked_ms = cluster.recording.operations.iloc[-1].called_at_ms
    assert caption_at(cluster, committed_ms) == Mentions("confirmed entry 9, so S1 commits it")
    assert told(cluster, asked_ms) == Mentions("answers C1's read … C1 is told that y is 1")


def test_a_lease_read_is_called_stale_and_the_lease_is_named():
    config = PRODUCTION.replace(election_timeout_ms=(1000, 1500), client_retry_ms=60)
    cluster = Cluster(size=3, seed=12, config=config)
    cluster.client("C2").set("x", 1)
    cluster.run_for(100)
    old_leader, others = cluster.leader, cluster.followers
    cluster.submit("GET x LEASE", client="C1", through=old_leader).result()
    for name in others:
        cluster.set_clock_rate(name, 5)
    cluster.partition({old_leader, "C1"}, {*others, "C2"})
    cluster.client("C2").set("x", 2)
    cluster.run_for(5)
    asked_ms = cluster.now_ms
    assert cluster.submit("GET x LEASE", client="C1", through=old_leader).result() == 1
    cluster.heal()
    cluster.run_for(400)
    assert told(cluster, asked_ms) == Mentions("its lease has not ended … x is 1. That is stale")


def test_a_lost_timeout_now_is_sent_again():
    cluster = Cluster(size=3, seed=2)
    cluster.run_until_elected()
    cluster.run_for(300)
    target = cluster.followers[0]
    cluster.transfer_leadership(target)
    cluster.drop_message(int(cluster.recording.messages.query("kind == 'TimeoutNow'").id.iloc[0]))
    cluster.run_for(1_000)
    assert told(cluster) == Mentions(f"is lost … TimeoutNow again … {target} leads term 2")


def test_a_transfer_fails_because_its_target_does_not_take_over_in_time():
    cluster = Cluster(size=3, seed=14, config=PRODUCTION)
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    target = cluster.followers[0]
    cluster.isolate(target)
    cluster.run_for(10)
    cluster.transfer_leadership(target)
    cluster.run_for(10)
    cluster.submit("SET x 2", client="C1")
    cluster.run_for(900)
    assert told(cluster) == Mentions(
        f"the link to {target} is cut … has failed … within an election timeout … SET x 2"
    )


def test_the_leader_takes_a_snapshot_before_a_follower_installs_it():
    cluster = Cluster(size=3, seed=15, config=Config(snapshot_every=5))
    cluster.client("C1").set("x", 0)
    cluster.run_for(100)
    cluster.crash("S2")
    for value in range(1, 10):
        cluster.client("C1").set("x", value)
    cluster.run_for(50)
    cluster.restart("S2")
    cluster.run_for(500)
    assert told(cluster) == Mentions(
        "S1 takes a snapshot … S2 is restarted … gone from S1's log … S2 installs S1's snapshot"
    )


def test_the_pre_votes_of_a_minority_fail_and_its_term_stays():
    cluster = Cluster(seed=13, config=PRODUCTION)
    cluster.client("C1").set("x", 1)
    cluster.run_for(100)
    cluster.partition(cluster.followers[:2])
    cluster.run_for(900)
    cluster.heal()
    cluster.run_for(400)
    assert told(cluster) == Mentions(
        "asks who would vote … no majority … stays at 1 … rounds of pre-votes … leads term 1"
    )


@pytest.mark.parametrize(
    "name, point",
    [
        ("Split vote", "The vote in term 2 is split"),
        ("Disruptive server", "No other voter can answer S5 … steps down … refuses to vote for S5"),
        ("Minority leader", "makes no majority … appends C1's “SET x 1” … SET x 2"),
        ("One-way partition", "to S1 are cut. No other voter can answer the leader S1"),
        ("Late entries", "delayed by 600 ms, as are 3 more messages … was C1's “SET x 1”"),
        ("Figure 8", "At first … ends in a later term than S2's … deletes entry 2"),
        ("Lost answer", "Entry 4 is C1's “APPEND x b” … is lost … skips it as a repeat"),
        ("Full disk", "S1 halts: the disk is full"),
    ],
)
def test_the_story_of_a_recipe_has_its_point(name, point):
    cluster = RECIPES[name].cluster()
    cluster.run_for(2_000)
    assert told(cluster) == Mentions(point)


@pytest.mark.parametrize(
    "number, cause",
    [
        ("5", "deletes … although nothing that"),
        ("6", "which is not what"),
        ("9", "which is no majority"),
        ("10", "from which it has no vote in this election"),
        ("21", "0 of 3 new voters, which is no majority"),
        ("27b", "x is 1. That is stale"),
    ],
)
def test_the_story_of_a_planted_bug_names_its_cause(number, cause):
    assert told(PLANTED_BUGS[number].reproduce()) == Mentions(cause)


@pytest.mark.parametrize("node", [PlainRaft, OpaqueRaft])
def test_another_raft_is_told_as_far_as_it_reports(node):
    cluster = Cluster(3, seed=1, node=node)
    leader = cluster.run_until_elected()
    cluster.client().set("city", "Oslo")
    cluster.crash(leader)
    cluster.client().get("city")
    assert told(cluster) == Mentions(f"{leader} leads term 1 … {leader} crashes … city is Oslo")
    assert ("with the votes" in told(cluster)) == (node is PlainRaft)


@pytest.mark.slow
@needs_posix("raftcore.live")
def test_the_faults_of_a_live_cluster_are_told():
    from raftcore.live import LiveClient, LiveCluster  # noqa: PLC0415

    async def write_city(cluster: LiveCluster) -> None:
        async with LiveClient(cluster.data) as client:
            await client.set("city", "Oslo")

    with LiveCluster(size=3) as cluster:
        asyncio.run(write_city(cluster))
        cluster.crash("S1")
        cluster.restart("S1")
        asyncio.run(write_city(cluster))
        assert told(cluster.recording) == Mentions("leads term … S1 crashes … S1 is restarted")


def test_a_story_says_what_a_violation_is():
    cluster = Cluster(size=3)
    cluster.client().set("city", "Oslo")
    name = cluster.leader
    cluster.crash(name)
    cluster.wipe(name)
    cluster.restart(name)
    assert cluster.violations[0].sentence.removesuffix(".") in told(cluster)


def test_a_long_log_is_described_by_its_last_entry():
    cluster = Cluster(logs={"S1": [1] * 30 + [3], "S2": [1, 2], "S3": []})
    assert describe_logs(cluster.view) == Mentions(
        'S1 has a log that ends with entry 31 of term 3; S2 has "1 2"; S3 has an empty log'
    )
