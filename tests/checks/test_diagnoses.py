"""Each mistake gets a diagnosis that is true of it, and that names only what the evidence shows.

bugs/test_planted_bugs.py checks the first violation of each planted bug.
"""

import pytest
from helpers import node_mistakes as mistakes
from helpers import rare_mistakes as rare
from helpers.node_variants import NoOpRaft, PipeliningRaft
from helpers.trace_builder import TraceBuilder, no_op

from raftcore import Cluster, Rules
from raftcore.checks.invariants import INVARIANTS, MOST_DIRECT_FIRST
from raftcore.conformance import check_node, script
from raftcore.consensus import replication
from raftcore.fuzz import silent
from raftcore.vocabulary import events as ev

DIAGNOSES = {
    mistakes.OnlyElections: ("agreement", "Does not append the command"),
    mistakes.WithoutSnapshots: ("compaction", "Log is not compacted"),
    mistakes.WithoutRestarts: ("restarts", "Log is loaded wrongly"),
    # elections
    mistakes.ClearsVoteForLeader: ("many-elections", "Vote Once"),
    mistakes.LeaderClearsVote: ("first-election", "Vote Once"),
    mistakes.VotesTwice: ("unreliable-elections", "Vote Once"),
    mistakes.StaysCandidate: ("late-votes", "Candidate does not follow"),
    mistakes.CandidateIgnoresLeader: ("late-votes", "Candidate does not follow"),
    mistakes.KeepsVote: ("lost-leader", "Does not grant the vote"),
    mistakes.CountsRepeatedVotes: ("no-majority", "Count Each Vote Once"),
    mistakes.CountsStaleVotes: ("unreliable-elections", "Count Each Vote Once"),
    mistakes.CountsRefusals: ("unreliable-elections", "Count Each Vote Once"),
    mistakes.HalfIsMajority: ("no-majority", "Elected by Majority"),
    mistakes.IgnoresLogsInVotes: ("lagging-follower", "Election Restriction"),
    mistakes.VotesForLongerLog: ("divergent-logs", "Election Restriction"),
    rare.VotesWithoutSnapshot: ("vote-after-snapshot", "Election Restriction"),
    rare.IgnoresTermOfReply: ("deposed-leader", "Leader does not step down"),
    # timers
    mistakes.FixedTimeout: ("first-election", "Does not draw a random timeout"),
    mistakes.GlobalRandom: ("same-replay", "Nondeterministic rule"),
    mistakes.NoHeartbeats: ("first-election", "Does not send heartbeats"),
    mistakes.HeartbeatKeepsTimer: ("first-election", "Does not reset the election timer"),
    mistakes.StaleHeartbeatResetsTimer: ("unheard-leader", "Does not let the election timer run"),
    mistakes.CandidateWithoutTimer: ("no-majority", "Does not keep an election timer"),
    mistakes.DeposedLeaderWithoutTimer: ("lagging-follower", "Does not keep an election timer"),
    # replication
    mistakes.AnswersEachReply: ("idle-messages", "Too many messages"),
    mistakes.SendsWholeLog: ("bytes-for-commands", "Too many bytes"),
    mistakes.FollowsStaleLeader: ("unheard-leader", "Refuse an Earlier Term"),
    mistakes.RepliesWithoutMatchIndex: ("agreement", "Does not reply with the matching index"),
    mistakes.AlwaysTruncates: ("unreliable-agreement", "Delete Only on Conflict"),
    mistakes.NeverTruncates: ("divergent-logs", "Log Matching"),
    mistakes.IgnoresPrevLogTerm: ("divergent-logs", "Consistency Check"),
    mistakes.NeverGoesBack: ("lagging-follower", "Does not lower nextIndex"),
    mistakes.TrustsStaleReplies: ("late-replies", "Match Only What Is Acknowledged"),
    rare.CountsOldReplies: ("reused-indexes", "Match Only What Is Acknowledged"),
    rare.KeepsMatchIndex: ("reused-indexes", "Match Only What Is Acknowledged"),
    # commitment
    mistakes.LowersCommitIndex: ("overtaken-messages", "Monotonic Commit"),
    mistakes.LeaderResetsCommitIndex: ("agreement", "Monotonic Commit"),
    mistakes.SuccessMeansWholeLog: ("agreement", "Committed Is Durable"),
    mistakes.CommitsAlone: ("agreement", "Commit Only on a Majority"),
    mistakes.CommitsEarlierTerms: ("figure-8", "Commit Only Own Term"),
    type("ChecksLastEntry", (rare.ChecksTermOfLastEntry, NoOpRaft, PipeliningRaft), {}): (
        "inherited-entries",
        "Commit Only Own Term",
    ),
    mistakes.AppliesFromZero: ("agreement", "Entry is applied wrongly"),
    # persistence
    mistakes.DoesNotSaveVote: ("first-election", "Vote Once"),
    mistakes.DoesNotLoadVote: ("restarts", "Vote Once"),
    mistakes.DoesNotSaveTerm: ("lagging-follower", "Monotonic Term"),
    mistakes.FollowerDoesNotSaveLog: ("agreement", "Log is saved wrongly"),
    # snapshots
    mistakes.NeverSendsSnapshot: ("install-snapshot", "Does not send the snapshot"),
    mistakes.InstallsOldSnapshot: ("unreliable-install", "Monotonic Commit"),
    mistakes.SnapshotDropsWholeLog: ("compaction", "Log After a Snapshot"),
    rare.DropsMatchingLog: ("snapshot-within-log", "Log After a Snapshot"),
    rare.ComparesEntryAfterSnapshot: ("snapshot-within-log", "Log After a Snapshot"),
    rare.ReplyMeansLatestSnapshot: ("late-snapshot-replies", "Match Only What Is Acknowledged"),
    rare.NoReplyToKnownSnapshot: ("late-snapshot-replies", "Does not answer a leader"),
    rare.SnapshotEndsBroadcast: ("snapshot-for-crashed", "Leader does not stay"),
}
"""For each mistaken node, a scenario that it fails, and what is true of it."""


@pytest.mark.parametrize("node", DIAGNOSES, ids=lambda node: node.__name__)
def test_a_mistaken_node_gets_a_diagnosis_that_is_true_of_it(node, monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 3_000)
    scenario, expected = DIAGNOSES[node]
    [result] = check_node(node, scenario, shrink=False, cores=1, on_progress=silent)
    assert result.found.diagnosis.name == expected, result.sentence


@pytest.mark.parametrize("lowered_to", [0, 1])
def test_a_falling_commit_index_violates_only_monotonic_commit(lowered_to):
    def falls_back(me):
        if me.commit_index >= 2:
            me.commit_index = lowered_to
        else:
            replication.advance_commit_index(me)

    cluster = Cluster(size=3, seed=1, rules=Rules(advance_commit_index=falls_back))
    cluster.run_until_elected()
    cluster.run_for(100)
    cluster.submit("SET x 1")
    cluster.run_for(500)
    assert {violation.property for violation in cluster.violations} == {"Monotonic Commit"}
    assert f"from 2 to {lowered_to}" in cluster.violations[0].sentence


def test_an_old_entry_without_a_majority_is_not_first_blamed_on_figure_8():
    trace = TraceBuilder()
    trace.follow(1, "S1")
    trace.append_and_save("S1", no_op(1))
    trace.elect("S1", 2, by="S2")
    trace.emit(ev.Committed, "S1", 1)
    assert trace.violated == ["Committed Is Durable", "Commit Only Own Term"]


def test_a_candidate_is_not_blamed_for_counting_a_vote_that_was_given_twice():
    cluster = Cluster(size=3, node={"S3": mistakes.VotesTwice})
    cluster.cut("S1", "S2")
    cluster.time_out("S1")
    cluster.time_out("S2")
    cluster.run_for(100)
    assert len(cluster.view.leaders) == 2
    blamed = {one.servers[0] for one in cluster.violations if one.property == "Vote Once"}
    assert blamed == {"S3"}


def test_every_invariant_has_one_place_in_the_order_of_reports():
    assert sorted(MOST_DIRECT_FIRST, key=INVARIANTS.index) == list(INVARIANTS)
