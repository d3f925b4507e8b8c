"""The scenarios accept each correct Raft, and name the effect of each typical mistake."""

import re

import pytest
from helpers import node_mistakes as mistakes
from helpers import rare_mistakes as rare
from helpers.node_variants import CORRECT_NODES, NoOpRaft, PipeliningRaft

from raftcore.conformance import check_node, script
from raftcore.conformance.suite import PARTS
from raftcore.fuzz import silent

CAUGHT = [
    (mistakes.ClearsVoteForLeader, "many-elections", "forgot its vote .* can vote twice"),
    (mistakes.VotesTwice, "unreliable-elections", "vote for S. .*then .*S. in term"),
    (mistakes.CountsRepeatedVotes, "no-majority", "became leader .* not a majority"),
    (mistakes.CountsStaleVotes, "unreliable-elections", "became leader .* not a majority"),
    (mistakes.HalfIsMajority, "no-majority", "became leader .* not a majority"),
    (mistakes.IgnoresLogsInVotes, "lagging-follower", "S. granted RequestVote.* its log ends at"),
    (mistakes.VotesForLongerLog, "divergent-logs", "S. granted RequestVote.* its log ends at"),
    (mistakes.FixedTimeout, "first-election", "no leader among .* latest term is 133"),
    (mistakes.GlobalRandom, "same-replay", "in a replay, .* must be deterministic"),
    (mistakes.NoHeartbeats, "first-election", "heartbeats.* stopped following"),
    (mistakes.HeartbeatKeepsTimer, "first-election", "election timer .* stopped following"),
    (mistakes.StaleHeartbeatResetsTimer, "unheard-leader", "none of .* has become leader"),
    (mistakes.FollowsStaleLeader, "unheard-leader", "accepted .*term=1.* currentTerm is 2"),
    (mistakes.CandidateWithoutTimer, "no-majority", "there is no leader"),
    (mistakes.DeposedLeaderWithoutTimer, "lagging-follower", "there is no leader"),
    (mistakes.AnswersEachReply, "idle-messages", "messages in 2,000 ms without commands"),
    (mistakes.LowersCommitIndex, "overtaken-messages", "lowered its commitIndex from"),
    (mistakes.SuccessMeansWholeLog, "agreement", "committed index 1, but .* only S. has it"),
    (mistakes.RepliesWithoutMatchIndex, "agreement", "a majority has it: its matchIndex .* only 0"),
    (mistakes.RepliesWithoutMatchIndex, "divergent-logs", "after 1,... ms.*no answer"),
    (mistakes.AppliesFromZero, "agreement", "applied index 0; expected index 1"),
    (mistakes.AlwaysTruncates, "unreliable-agreement", "S. deleted .* does not conflict"),
    (mistakes.NeverTruncates, "divergent-logs", "different entries before"),
    (mistakes.IgnoresPrevLogTerm, "divergent-logs", "accepted .*prev_log_term=2.* from term 1"),
    (mistakes.TrustsStaleReplies, "late-replies", "raised its matchIndex .* earlier term"),
    (mistakes.NeverGoesBack, "lagging-follower", "client.*no answer"),
    (mistakes.SendsWholeLog, "bytes-for-commands", "bytes for 20 commands .* entry 1 in"),
    (mistakes.CommitsEarlierTerms, "figure-8", "leader of term ., committed .* from term 2"),
    (mistakes.DoesNotSaveVote, "first-election", "disk.*no such vote"),
    (mistakes.DoesNotLoadVote, "restarts", "forgot its vote"),
    (mistakes.DoesNotSaveTerm, "lagging-follower", "in term .*saved term"),
    (mistakes.FollowerDoesNotSaveLog, "agreement", "saved log.*index 0"),
    (mistakes.NeverSendsSnapshot, "install-snapshot", "has not caught up"),
    (mistakes.InstallsOldSnapshot, "unreliable-install", "applied .* has committed only up to"),
    (mistakes.SnapshotDropsWholeLog, "compaction", "deleted .* when it saved a snapshot"),
    (mistakes.RestartsBeforeSnapshot, "restart-from-snapshot", "raised IndexError.*line"),
]


def results_of(node, only, **options):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent, **options)


@pytest.mark.parametrize("node, name, effect", CAUGHT, ids=[case[0].__name__ for case in CAUGHT])
def test_a_mistake_is_caught_with_a_sentence_about_its_effect(node, name, effect):
    [result] = results_of(node, name)
    assert re.search(effect, result.sentence), result


def mixed(mistake, *designs):
    """The mistake in a Raft of another design."""
    return type(mistake.__name__ + designs[0].__name__, (mistake, *designs), {})


DIRECTED = [
    (rare.IgnoresTermOfReply, "deposed-leader"),
    (mistakes.DeposedLeaderWithoutTimer, "deposed-leader"),
    (mistakes.DoesNotSaveTerm, "lost-leader"),
    (mistakes.TrustsStaleReplies, "late-replies"),
    (rare.CountsOldReplies, "reused-indexes"),
    (mixed(rare.CountsOldReplies, NoOpRaft), "reused-indexes"),
    (rare.KeepsMatchIndex, "reused-indexes"),
    (mistakes.CommitsEarlierTerms, "inherited-entries"),
    (mixed(rare.ChecksTermOfLastEntry, NoOpRaft, PipeliningRaft), "inherited-entries"),
    (mistakes.LowersCommitIndex, "overtaken-messages"),
    (rare.VotesWithoutSnapshot, "vote-after-snapshot"),
    (mixed(rare.KeepsConflictingLog, NoOpRaft), "snapshot-over-conflict"),
    (rare.DropsMatchingLog, "snapshot-within-log"),
    (rare.ComparesEntryAfterSnapshot, "snapshot-within-log"),
    (rare.TrustsAnySnapshotReply, "late-snapshot-replies"),
    (rare.ReplyMeansLatestSnapshot, "late-snapshot-replies"),
    (mistakes.InstallsOldSnapshot, "late-snapshot-replies"),
    (rare.NoReplyToKnownSnapshot, "late-snapshot-replies"),
    (rare.AppendsFirstEntriesAgain, "compacted-requests"),
    (rare.SnapshotEndsBroadcast, "snapshot-for-crashed"),
]


@pytest.mark.slow
@pytest.mark.parametrize("node, name", DIRECTED, ids=[case[0].__name__ for case in DIRECTED])
def test_a_directed_scenario_needs_no_luck(node, name, monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 4_000)  # a cluster that is stuck takes less time
    assert [seed for seed in range(1, 4) if not results_of(node, name, seed=seed)[0].failed] == []


@pytest.mark.slow
@pytest.mark.parametrize("node", CORRECT_NODES[1:])
def test_a_correct_raft_passes(node):
    """course/project/test_points.py runs the scenarios with the first, the model solution."""
    results = results_of(node, PARTS, seed=2 + CORRECT_NODES.index(node), runs=2)
    assert [result for result in results if not result.passed] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "node, part", [(mistakes.OnlyElections, "elections"), (mistakes.WithoutSnapshots, "random")]
)
def test_an_unfinished_raft_passes_what_needs_no_more(node, part):
    """course/project/test_points.py has the other parts, and those that such a Raft fails."""
    assert [result for result in results_of(node, part, runs=3) if not result.passed] == []
