"""Outages agree with the gaps between commits, and belong to the faults that caused them."""

from itertools import pairwise
from typing import get_args

import pytest
from helpers.samples import sample
from helpers.seeds import seeds

from raftcore import PRODUCTION, Cluster, Config, Recording
from raftcore.vocabulary.actions import FaultKind

CONFIGS = {"default": Config(), "production": PRODUCTION}
KINDS = get_args(FaultKind)
TIMEOUT_MS = Config().election_timeout_ms[1]
COMMIT_MS = 2 * (Config().delay_ms[1] + Config().sync_ms)
FIRST_SEED, *MORE_SEEDS = seeds(6, weekly=30)

every_nemesis = pytest.mark.parametrize(
    "kind, config, seed",
    [
        pytest.param(kind, config, seed, marks=[pytest.mark.slow] if seed in MORE_SEEDS else [])
        for config_number, config in enumerate(CONFIGS)
        for kind_number, kind in enumerate((*KINDS, "all"))
        for seed in sample((FIRST_SEED, *MORE_SEEDS), every=6, start=config_number + kind_number)
    ],
)


def under_load(kind: str, config: str, seed: int) -> Recording:
    cluster = Cluster(size=5 - 2 * (seed % 2), seed=seed, config=CONFIGS[config])
    cluster.run_until_elected()
    # With enough clients, some are free to send while others wait for a server that is down.
    cluster.start_workload(rate=50, read_share=0, clients=60)
    cluster.run_for(500)
    cluster.start_nemesis(KINDS if kind == "all" else kind, every_ms=2_000)
    cluster.run_for(12_900)
    return cluster.recording


def commit_times(run: Recording) -> list[float]:
    return sorted(set(run.entries["committed_at_ms"].dropna()))


def check_that_long_gaps_are_outages(run: Recording) -> None:
    """Outside outages, a leader's entry waits less than an election timeout for the next commit.

    The time before a command reaches the current leader is not counted: clients must find it.
    """
    outages = run.outages.fillna({"to_ms": run.now_ms})
    entries = run.entries
    for last_ms, next_ms in pairwise([*commit_times(run), run.now_ms]):
        if next_ms - last_ms < TIMEOUT_MS:
            continue
        term = entries.loc[entries["committed_at_ms"] == last_ms, "term"].max()
        waiting = entries[(entries["proposed_at_ms"] >= last_ms) & (entries["term"] >= term)]
        from_ms = waiting["proposed_at_ms"].min()
        if not from_ms < next_ms:
            continue
        within = outages[["from_ms", "to_ms"]].clip(from_ms, next_ms)
        outage_ms = (within["to_ms"] - within["from_ms"]).sum()
        assert next_ms - from_ms - outage_ms < TIMEOUT_MS, (last_ms, next_ms)


def check_that_outages_are_gaps(run: Recording) -> None:
    """No entry is both proposed and committed in an outage. Replies on their way may still come."""
    entries = run.entries
    for outage in run.outages.fillna({"to_ms": run.now_ms}).itertuples():
        proposed = entries["proposed_at_ms"] > outage.from_ms
        committed = entries["committed_at_ms"] < outage.to_ms
        assert not (proposed & committed).any(), outage


def check_that_faults_add_up(run: Recording) -> None:
    for earlier, later in pairwise(run.outages.itertuples()):
        assert earlier.from_ms < earlier.to_ms <= later.from_ms
    outages = run.outages.query("cause != 'start'")
    assert outages["fault"].notna().all()
    # The nemesis leaves a second between faults, so each outage follows from the latest one.
    # Its first entry may have been on its way when that fault began.
    for outage in outages.itertuples():
        begun = run.faults[run.faults["from_ms"] <= outage.from_ms + COMMIT_MS]
        assert outage.fault == begun["fault"].max()
    by_kind = run.faults.groupby("kind", observed=True)["outage_ms"].sum()
    assert by_kind.sum() == pytest.approx(outages["duration_ms"].sum())


@every_nemesis
def test_outages_agree_with_the_gaps_between_commits(kind: str, config: str, seed: int) -> None:
    run = under_load(kind, config, seed)
    assert len(run.faults) >= 5
    check_that_long_gaps_are_outages(run)
    check_that_outages_are_gaps(run)
    check_that_faults_add_up(run)


@pytest.mark.parametrize("kind, seed", [("delay", 501), ("loss", 543)])
def test_an_outage_begins_after_the_last_entry_that_a_leader_commits(kind: str, seed: int) -> None:
    run = under_load(kind, "default", seed)
    assert "majority in a later term" in set(run.outages["cause"])
    check_that_outages_are_gaps(run)


def with_isolated_follower(config: str = "default") -> Cluster:
    cluster = Cluster(size=5, seed=7, config=CONFIGS[config])
    cluster.client().set("city", "Oslo")
    cluster.run_for(200)
    cluster.partition({cluster.followers[0]})
    cluster.run_for(3_000)
    return cluster


@pytest.mark.parametrize("config, is_harmful", [("default", True), ("production", False)])
def test_a_rejoining_server_s_outage_belongs_to_its_partition(
    config: str, is_harmful: bool
) -> None:
    cluster = with_isolated_follower(config)
    cluster.heal()
    cluster.run_for(2_000)
    run = cluster.recording
    lost_ms = run.outages.query("cause != 'start'")["duration_ms"].sum()
    assert (lost_ms > 0) == is_harmful
    assert run.faults["outage_ms"].tolist() == [lost_ms]


def test_an_entry_that_waits_for_an_election_timeout_is_an_outage() -> None:
    cluster = Cluster(size=3, seed=1, config=Config(pre_vote=True, leader_guard=True))
    cluster.client().set("city", "Oslo")
    cluster.run_for(200)
    for follower in cluster.followers:
        cluster.set_link(follower, cluster.leader, delay_ms=(299, 299))
    cluster.run_for(1_000)
    assert len(cluster.recording.outages) == 1, "an idle leader does not stall"
    cluster.client().set("city", "Rome")
    run = cluster.recording
    stall = run.outages.iloc[-1]
    entry = run.entries.query("command == 'SET city Rome'").iloc[0]
    assert stall["cause"] == "commits stalled"
    assert stall["from_ms"] == entry["proposed_at_ms"]
    assert stall["to_ms"] == entry["committed_at_ms"]
    assert run.faults["outage_ms"].tolist() == [stall["duration_ms"]]


def test_a_later_harmless_fault_is_not_blamed_for_a_rejoining_server() -> None:
    cluster = with_isolated_follower()
    cluster.set_clock_rate(cluster.leader, 1.01)
    cluster.heal()
    cluster.run_for(2_000)
    partition, clock = cluster.recording.faults.itertuples()
    assert partition.outage_ms > 0
    assert clock.outage_ms == 0


def test_a_transfer_of_leadership_is_not_blamed_on_a_fault_elsewhere() -> None:
    cluster = with_isolated_follower()
    cluster.transfer_leadership(cluster.followers[-1])
    cluster.run_for(1_000)
    run = cluster.recording
    assert run.outages["fault"].isna().tolist() == [True, True]
    assert run.faults["outage_ms"].tolist() == [0]


def test_of_simultaneous_faults_the_one_that_stopped_the_leader_is_blamed() -> None:
    cluster = Cluster(size=5, seed=7)
    cluster.client().set("city", "Oslo")
    leader = cluster.leader
    cluster.crash(cluster.followers[0])
    cluster.crash(leader)
    cluster.set_clock_rate(leader, 1.01)
    cluster.run_for(1_000)
    assert (cluster.recording.faults["outage_ms"] > 0).tolist() == [False, True, False]


def busy(size: int = 5) -> Cluster:
    cluster = Cluster(size=size, seed=7)
    cluster.run_until_elected()
    cluster.start_workload(rate=20, read_share=0)
    cluster.run_for(500)
    return cluster


def check_that_no_fault_is_blamed(run: Recording) -> None:
    assert len(run.outages) > 1
    assert run.outages["fault"].isna().all()


@pytest.mark.parametrize("loss", [0.6, 1.0])
def test_harmless_faults_are_not_blamed_for_a_lossy_config(loss: float) -> None:
    cluster = busy()
    cluster.crash(cluster.followers[0])
    for server in cluster.server_ids:
        cluster.set_clock_rate(server, 1.01)
    cluster.run_for(2_000)
    cluster.set_config(loss=loss)
    cluster.run_for(2_000)
    check_that_no_fault_is_blamed(cluster.recording)


def test_a_transfer_is_not_blamed_on_faults_of_the_leader_or_the_target() -> None:
    cluster = busy()
    target = cluster.followers[0]
    cluster.set_clock_rate(cluster.leader, 1.01)
    cluster.crash(target)
    cluster.run_for(1_000)
    cluster.restart(target)
    cluster.run_for(200)
    cluster.transfer_leadership(target)
    cluster.run_for(1_000)
    check_that_no_fault_is_blamed(cluster.recording)


def test_a_crash_is_blamed_when_a_change_of_membership_needs_its_server() -> None:
    cluster = busy(size=3)
    crashed, removed = cluster.followers
    cluster.crash(crashed)
    cluster.run_for(500)
    cluster.set_clock_rate(cluster.leader, 1.01)
    cluster.run_for(1_000)
    cluster.remove_server(removed)
    cluster.run_for(1_000)
    assert cluster.recording.faults["outage_ms"].tolist() == pytest.approx([1_000, 0])


@pytest.mark.parametrize("seed", sample(range(4), every=3))
def test_a_stall_that_ends_in_an_election_is_one_outage(seed: int) -> None:
    cluster = Cluster(size=5, seed=seed)
    cluster.run_until_elected()
    cluster.start_workload(rate=100, read_share=0)
    cluster.start_nemesis("delay", every_ms=2_000, duration_ms=1_600, leader_share=1)
    cluster.run_for(1_400)
    run = cluster.recording
    _, outage = run.outages.itertuples()
    assert outage.from_ms == pytest.approx(run.faults["from_ms"].iloc[0], abs=COMMIT_MS)
    assert outage.to_ms == run.leaderships["from_ms"].iloc[1]
    assert run.faults["outage_ms"].tolist() == [outage.duration_ms]


def test_a_leader_s_slow_clock_is_blamed_instead_of_earlier_pauses() -> None:
    cluster = Cluster(size=3, seed=1)
    leader = cluster.run_until_elected()
    cluster.run_for(200)
    for follower in cluster.followers:
        cluster.pause(follower)
        cluster.run_for(10)
        cluster.resume(follower)
    cluster.run_for(1_000)
    cluster.set_clock_rate(leader, 0.1)
    cluster.run_for(1_500)
    assert (cluster.recording.faults["outage_ms"] > 0).tolist() == [False, False, True]


def test_a_candidate_s_slow_clock_is_not_blamed_for_its_election() -> None:
    cluster = Cluster(size=3, seed=1)
    leader = cluster.run_until_elected()
    cluster.run_for(200)
    for follower in cluster.followers:
        cluster.set_clock_rate(follower, 0.5)
    cluster.set_clock_rate(leader, 0.01)
    cluster.run_for(1_500)
    assert (cluster.recording.faults["outage_ms"] > 0).tolist() == [False, False, True]


@pytest.mark.parametrize("pause_ms, cause", [(1, "commits stalled"), (100, "leader paused")])
def test_a_pause_does_not_hide_the_stall_around_it(pause_ms: float, cause: str) -> None:
    cluster = Cluster(size=3, seed=1, heartbeat_ms=10)
    leader = cluster.run_until_elected()
    cluster.client().set("city", "Oslo")
    cluster.run_for(200)
    for follower in cluster.followers:
        cluster.set_link(follower, leader, delay_ms=(250, 250))
        cluster.set_disk(follower, sync_ms=150)
    cluster.submit("SET city Rome")
    cluster.run_for(80)
    cluster.pause(leader)
    cluster.run_for(pause_ms)
    cluster.resume(leader)
    cluster.run_for(400)
    run = cluster.recording
    _, outage = run.outages.itertuples()
    entry = run.entries.query("command == 'SET city Rome'").iloc[0]
    assert (outage.from_ms, outage.to_ms) == (entry["proposed_at_ms"], entry["committed_at_ms"])
    assert outage.cause == cause
