"""The faults that end a run occur, raise no alarm with correct Raft, and expose mistakes."""

import re
from collections.abc import Callable
from random import Random

import pytest
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, Config, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.violation import Violation
from raftcore.cluster.control.scripting import run_until_view
from raftcore.consensus import Reason, election
from raftcore.consensus.extensions import membership
from raftcore.consensus.state import NodeState
from raftcore.fuzz import Counterexample, why_not_live_after_heal
from raftcore.fuzz.runner import replay, run_and_check, run_seed
from raftcore.fuzz.runs.fault_mix import RECOVERIES, FaultMix
from raftcore.fuzz.runs.guided_run import GuidedRun
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.fuzz.runs.recovery_faults import RecoveryFaults
from raftcore.user_code.rulebook import Rulebook
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import RequestVote, RequestVoteReply


def assume_old_progress(me: NodeState) -> None:
    known = set(me.progress)
    membership.advance_change(me)
    for name in me.progress.keys() - known:
        me.progress[name].match_index = 1


def vote_only_as_voter(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if not me.is_voter:
        return election.refuse_vote(me, Reason.ALREADY_VOTED)
    return election.answer_request_vote(me, request)


def end_with(kind: str, cluster: Cluster) -> str:
    """Apply this fault, and return the verdict."""
    faults, mix = RecoveryFaults(cluster, Random(1)), FaultMix.only([kind])

    def run(_stop: Callable[[], object]) -> None:
        assert faults.end_run(mix)

    return run_and_check(cluster, run, None).verdict


def three(rules: Rules | None = None, config: Config | None = None) -> Cluster:
    return Cluster(3, 1, config or PRODUCTION, rules, checks="full")


@pytest.mark.parametrize(
    "kind, shown_by",
    [
        ("rejoins", ev.Created),
        ("lost_entries", ev.Restarted),
        ("promotions", ev.MembershipChangeEnded),
        ("long_snapshots", ev.SnapshotInstalled),
    ],
)
def test_correct_raft_recovers(kind: str, shown_by: type) -> None:
    cluster = three()
    assert end_with(kind, cluster) == "no violation"
    assert any(type(event) is shown_by for event in cluster.trace)
    lost = ["Committed Is Durable"] if kind == "lost_entries" else []
    assert [violation.property for violation in cluster.violations] == lost


@pytest.mark.parametrize(
    "kind, rules, verdict",
    [
        ("rejoins", Rules(advance_change=assume_old_progress), "Match Index Is Replicated"),
        ("lost_entries", PLANTED_BUGS["37"].rules, "Convergence"),
        ("promotions", Rules(answer_request_vote=vote_only_as_voter), "Answered"),
        ("long_snapshots", PLANTED_BUGS["36"].rules, "Convergence"),
    ],
)
def test_a_mistake_is_noticed(kind: str, rules: Rules, verdict: str) -> None:
    assert end_with(kind, three(rules)) == verdict


@pytest.mark.parametrize("every, chunk_bytes, in_flight", [(0, 7, 1), (1, 10_000, 1), (3, 7, 8)])
def test_correct_raft_needs_no_second_snapshot_that_it_could_avoid(
    every: int, chunk_bytes: int, in_flight: int
) -> None:
    config = replace(
        PRODUCTION,
        snapshot_every=every,
        snapshot_chunk_bytes=chunk_bytes,
        max_messages_in_flight=in_flight,
        max_entries_per_message=1,
    )
    assert end_with("long_snapshots", three(config=config)) == "no violation"


@pytest.mark.parametrize("seed", [7_809, 13_706])
def test_a_late_reply_to_entries_is_not_taken_for_the_start_of_a_snapshot(seed: int) -> None:
    assert run_seed(seed, run_type=GuidedRun).failure is None


def test_a_replay_is_not_judged_after_a_loss_that_raft_does_not_tolerate() -> None:
    cluster = three()
    for name in cluster.server_ids:
        cluster.set_disk(name, loses_writes=True)
    cluster.run_for(1_000)
    for name in cluster.server_ids:
        cluster.crash(name)
        cluster.restart(name)
    cluster.run_for(1_000)
    assert cluster.violations
    for wanted in sorted({violation.property for violation in cluster.violations}):
        assert replay(cluster.scenario, None, wanted, cluster.now_ms) is None


def test_one_of_two_voters_may_lose_an_entry_whose_acknowledgement_is_on_its_way() -> None:
    cluster = Cluster(2, 1, checks="full", config=PRODUCTION)
    leader = cluster.run_until_elected()
    [follower] = set(cluster.server_ids) - {leader}
    cluster.run_for(500)
    cluster.set_disk(follower, loses_writes=True)
    index = cluster.view.servers[follower].synced_index
    cluster.submit(Set("x", "1"), through=leader)
    run_until_view(cluster, lambda view: view.servers[follower].synced_index > index)
    cluster.crash(follower)
    cluster.set_disk(follower, loses_writes=False)
    cluster.restart(follower)
    assert run_and_check(cluster, lambda _stop: None, None).verdict == "no violation"
    assert any("committed index" in violation.sentence for violation in cluster.violations)


def test_a_follower_that_is_not_repaired_is_said_to_have_lost_entries() -> None:
    cluster = three(PLANTED_BUGS["37"].rules)
    RecoveryFaults(cluster, Random(1)).end_run(FaultMix.only(["lost_entries"]))
    failure = run_and_check(cluster, lambda _stop: None, None).failure
    assert failure
    assert re.search("lost synced entries.*Figure 2", failure.violation.sentence)


def test_the_test_of_a_counterexample_does_not_blame_correct_rules_for_lost_entries() -> None:
    cluster = three()
    RecoveryFaults(cluster, Random(1)).end_run(FaultMix.only(["lost_entries"]))
    assert cluster.violations
    violation = Violation("Log Matching", cluster.now_ms, "of rules that were corrected", (), ())
    names: dict[str, Callable[[], None]] = {}
    exec(Counterexample(1, cluster.scenario, violation, 0, Rulebook()).as_test(), names)
    names["test_the_run_with_seed_1"]()


def test_the_assertion_for_convergence_notices_a_repeated_snapshot() -> None:
    cluster = three(PLANTED_BUGS["36"].rules)
    RecoveryFaults(cluster, Random(1)).end_run(FaultMix.only(["long_snapshots"]))
    not_live = why_not_live_after_heal(cluster)
    assert not_live
    assert "needs another one at once" in not_live.sentence


def test_few_runs_draw_such_a_fault() -> None:
    mixes = [FaultMix.sampled(Random(seed), Random(-seed)) for seed in range(800)]
    drawn = [kind for mix in mixes for kind in RECOVERIES if getattr(mix, kind)]
    assert set(drawn) == set(RECOVERIES)
    assert 30 < len(drawn) < 70


def test_a_random_run_ends_with_the_fault_of_its_mix() -> None:
    run = RandomRun(1, faults=FaultMix.only(["rejoins"]), size=3, config=PRODUCTION, checks=False)
    run.run()
    assert any(type(event) is ev.Created for event in run.cluster.trace)
