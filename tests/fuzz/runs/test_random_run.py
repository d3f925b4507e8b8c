"""Random runs with wrong rules or a wrong disk soon violate an invariant."""

from random import Random

import pytest
from helpers.broken_rules import first_violation, trace_violations, vote_twice
from msgspec.structs import replace

from raftcore import FIGURE_2, Rules
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.monitor import Monitor
from raftcore.consensus import Reason, election, replication
from raftcore.consensus.node_io import Ready
from raftcore.consensus.state import NodeState
from raftcore.fuzz.runner import run_seed
from raftcore.fuzz.runs.fault_mix import FaultMix
from raftcore.fuzz.runs.random_run import RandomRun
from raftcore.server import Server
from raftcore.storage.sim_disk import SimDisk
from raftcore.vocabulary.actions import ChangeMembership, TakeSnapshot, TransferLeadership
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    RequestVote,
    RequestVoteReply,
)


def vote_without_log_check(me: NodeState, request: RequestVote) -> RequestVoteReply:
    if request.term < me.current_term or me.voted_for not in (None, request.candidate_id):
        return election.refuse_vote(me, Reason.ALREADY_VOTED)
    me.vote_for(request.candidate_id)
    return RequestVoteReply(me.current_term, me.id, vote_granted=True)


def pre_vote_without_log_check(me: NodeState, request: PreVote) -> PreVoteReply:
    return PreVoteReply(
        me.current_term, request.next_term, me.id, vote_granted=True, asked_ms=request.asked_ms
    )


def skip_consistency_check(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """Without the receiver's second step in Figure 2: append wherever the log is long enough."""
    if request.term < me.current_term or request.prev_log_index > me.log.last_index:
        return replication.answer_append_entries(me, request)
    me.follow(request.leader_id)
    last_new_index = me.log.merge(request.prev_log_index, request.entries)
    me.commit_to(min(request.leader_commit, last_new_index))
    return AppendEntriesReply(me.current_term, me.id, True, last_new_index)


def truncate_when_refusing(me: NodeState, request: AppendEntries) -> AppendEntriesReply:
    """A follower may delete conflicting entries as soon as it refuses, since no leader of this term
    has them (openraft).
    """
    prev, current = request.prev_log_index, request.term >= me.current_term
    reply = replication.answer_append_entries(me, request)
    if (
        current
        and me.commit_index < prev <= me.log.last_index
        and not me.log.has(prev, request.prev_log_term)
    ):
        me.log.replace_from(prev, ())
    return reply


def test_runs_of_figure_2_use_no_extensions() -> None:
    for seed in range(10):
        run = RandomRun(seed, config=replace(FIGURE_2, heartbeat_ms=40), checks=False)
        run.run_faults()
        assert not any(
            isinstance(action, ChangeMembership | TakeSnapshot | TransferLeadership)
            for action in run.cluster.scenario.actions
        )


def test_runs_with_the_shortest_heartbeat_may_change_it() -> None:
    for seed in range(10):
        RandomRun(
            seed,
            faults=FaultMix.only(["timing"]),
            config=replace(FIGURE_2, heartbeat_ms=1),
            checks=False,
        ).run_faults(rounds=20)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [4, 70, 74, 78, 96, 342])
def test_rule_that_truncates_without_appending_is_correct(seed: int) -> None:
    """The log must notice its new end, and the leader must not take a refusal for a
    loss of data.
    """
    assert run_seed(seed, Rules(answer_append_entries=truncate_when_refusing)).failure is None


@pytest.mark.parametrize("seed", [2_000_284, 2_001_058])
def test_nemesis_tolerates_a_successor_that_steps_down(seed: int) -> None:
    assert run_seed(seed).failure is None


WRONG_RULES = {
    "votes without looking at logs": (
        Rules(
            answer_request_vote=vote_without_log_check, answer_pre_vote=pre_vote_without_log_check
        ),
        "Leader Completeness",
    ),
    "votes twice a term": (Rules(answer_request_vote=vote_twice), "Vote Once"),
    "votes counted for another term": (PLANTED_BUGS["10"].rules, "Elected by Majority"),
    "older terms committed by counting": (PLANTED_BUGS["1"].rules, "Commit Only Own Term"),
    "truncates at every append": (PLANTED_BUGS["5"].rules, "Committed Is Durable"),
    "commits up to its own end": (PLANTED_BUGS["7"].rules, "State Machine Safety"),
    "appends without the consistency check": (
        Rules(answer_append_entries=skip_consistency_check),
        "Log Matching",
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", WRONG_RULES)
def test_wrong_rule_violates_an_invariant(name: str) -> None:
    rules, invariant = WRONG_RULES[name]
    cluster = first_violation(
        invariant, rules, first_seed=26 if invariant == "State Machine Safety" else 0
    )
    monitor = Monitor(cluster.trace.server_ids, cluster.config)
    monitor.absorb(cluster.trace)
    assert trace_violations(cluster) == monitor.violations


def test_server_that_does_not_wait_for_its_disk_violates_invariants(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def act_before_sync(self: Server, ready: Ready) -> None:
        process_ready(self, ready)
        if ready in self._held:
            self._held.remove(ready)
            self._carry_out(ready)

    process_ready = Server._process_ready
    monkeypatch.setattr(Server, "_process_ready", act_before_sync)
    first_violation("Vote Once")
    first_violation("Committed Is Durable")


def test_disk_that_loses_synced_data_violates_invariants(monkeypatch: pytest.MonkeyPatch) -> None:
    def forget(self: SimDisk, random: Random) -> None:
        crash(self, random)
        self.files.clear()

    crash = SimDisk.crash
    monkeypatch.setattr(SimDisk, "crash", forget)
    for invariant in ("Monotonic Term", "Committed Is Durable"):
        first_violation(invariant)
