"""The scenarios accept each correct Raft, and name the effect of each typical mistake."""

import re

import pytest
from helpers import node_mistakes as mistakes
from helpers import rare_mistakes as rare
from helpers.node_variants import CORRECT_NODES, NoOpRaft, PipeliningRaft
from helpers.samples import sample

from raftcore.checks.causes import (
    DEPOSED,
    NO_ANSWER,
    NO_LEADER,
    NOT_APPLIED,
    TOO_MANY_BYTES,
    TOO_MANY_MESSAGES,
)
from raftcore.conformance import check_node, script
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.fuzz import silent
from raftcore.nodes.mirror import WRONG_APPLY, WRONG_SAVE
from raftcore.user_code.determinism import NONDETERMINISTIC
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

SERVER = r"S\d"
INDEX = r"index \d+"
VOTE_AND_LOG_END = [SERVER, "RequestVote", SERVER, INDEX, r"term \d+"]

# A mistake, the scenario that catches it, the name of the failure, and the facts that the report
# must give, in this order. A fact is a pattern for a value, or for a term from the paper or code.
CAUGHT = [
    (mistakes.ClearsVoteForLeader, "many-elections", "Vote Once", [SERVER, "AppendEntries"]),
    (
        mistakes.VotesTwice,
        "unreliable-elections",
        "Vote Once",
        [SERVER, SERVER, SERVER, "RequestVote"],
    ),
    (
        mistakes.CountsRepeatedVotes,
        "no-majority",
        SafetyRule.COUNT_VOTES,
        [SERVER, "4", "RequestVoteReply"],
    ),
    (
        mistakes.CountsStaleVotes,
        "unreliable-elections",
        SafetyRule.COUNT_VOTES,
        [SERVER, "5", "RequestVoteReply"],
    ),
    (mistakes.HalfIsMajority, "no-majority", "Elected by Majority", ["S1", "S2", "S3", "S4"]),
    (
        mistakes.IgnoresLogsInVotes,
        "lagging-follower",
        SafetyRule.ELECTION_RESTRICTION,
        VOTE_AND_LOG_END,
    ),
    (
        mistakes.VotesForLongerLog,
        "divergent-logs",
        SafetyRule.ELECTION_RESTRICTION,
        VOTE_AND_LOG_END,
    ),
    (mistakes.FixedTimeout, "first-election", NO_LEADER, ["S1", "S2", "S3", "133"]),
    (
        mistakes.GlobalRandom,
        "same-replay",
        NONDETERMINISTIC,
        ["GlobalRandom", "SetTimer", "SetTimer"],
    ),
    (mistakes.NoHeartbeats, "first-election", DEPOSED, [SERVER]),
    (mistakes.HeartbeatKeepsTimer, "first-election", DEPOSED, [SERVER, "AppendEntries"]),
    (mistakes.StaleHeartbeatResetsTimer, "unheard-leader", NO_LEADER, ["AppendEntries", "term=1"]),
    (
        mistakes.FollowsStaleLeader,
        "unheard-leader",
        SafetyRule.REFUSE_EARLIER_TERM,
        ["term=1", "currentTerm", "2"],
    ),
    (mistakes.CandidateWithoutTimer, "no-majority", NO_LEADER, ["S1", "S2", "S3", "S4"]),
    (mistakes.DeposedLeaderWithoutTimer, "lagging-follower", NO_LEADER, [SERVER]),
    (mistakes.AnswersEachReply, "idle-messages", TOO_MANY_MESSAGES, ["2,000 ms", "AppendEntries"]),
    (mistakes.LowersCommitIndex, "overtaken-messages", "Monotonic Commit", [SERVER, "commitIndex"]),
    (
        mistakes.SuccessMeansWholeLog,
        "agreement",
        "Committed Is Durable",
        [SERVER, "index 1", "S3", SERVER],
    ),
    (
        mistakes.RepliesWithoutMatchIndex,
        "agreement",
        NO_ANSWER,
        ["match_index=0", "matchIndex", SERVER, "0"],
    ),
    (
        mistakes.RepliesWithoutMatchIndex,
        "divergent-logs",
        NO_ANSWER,
        [r"a wait of 1(\.\d+)? s"],
    ),  # gives up early
    (mistakes.AppliesFromZero, "agreement", WRONG_APPLY, ["index 0", "index 1"]),
    (
        mistakes.AlwaysTruncates,
        "unreliable-agreement",
        SafetyRule.DELETE_ON_CONFLICT,
        [SERVER, INDEX, "AppendEntries"],
    ),
    (mistakes.NeverTruncates, "divergent-logs", "Log Matching", [SERVER, SERVER, INDEX, INDEX]),
    (
        mistakes.IgnoresPrevLogTerm,
        "divergent-logs",
        SafetyRule.CONSISTENCY_CHECK,
        ["prev_log_term=2", "term 1"],
    ),
    (
        mistakes.TrustsStaleReplies,
        "late-replies",
        SafetyRule.MATCH_INDEX,
        ["matchIndex", "term=1", "term 3", "earlier term"],
    ),
    (mistakes.NeverGoesBack, "lagging-follower", NO_ANSWER, ["nextIndex", "success=False"]),
    (mistakes.SendsWholeLog, "bytes-for-commands", TOO_MANY_BYTES, ["20", "entry 1"]),
    (
        mistakes.CommitsEarlierTerms,
        "figure-8",
        "Commit Only Own Term",
        [r"term \d", INDEX, "term 2"],
    ),
    (mistakes.DoesNotSaveVote, "first-election", "Vote Once", [SERVER, "disk"]),
    (mistakes.DoesNotLoadVote, "restarts", "Vote Once", [SERVER, SERVER]),
    (
        mistakes.DoesNotSaveTerm,
        "lagging-follower",
        "Monotonic Term",
        [r"term \d+", r"saved term \d+"],
    ),
    (mistakes.FollowerDoesNotSaveLog, "agreement", WRONG_SAVE, ["index 1", "index 0"]),
    (mistakes.NeverSendsSnapshot, "install-snapshot", NOT_APPLIED, [SERVER, INDEX]),
    (
        mistakes.InstallsOldSnapshot,
        "unreliable-install",
        "Monotonic Commit",
        [INDEX, "InstallSnapshot"],
    ),
    (
        mistakes.SnapshotDropsWholeLog,
        "compaction",
        SafetyRule.LOG_AFTER_SNAPSHOT,
        [INDEX, "snapshot", INDEX],
    ),
    (
        mistakes.RestartsBeforeSnapshot,
        "restart-from-snapshot",
        "IndexError in entry_at",
        ["IndexError", r"line \d+"],
    ),
]

# For a failure that breaks no rule of safety, the rule that the report must blame.
BLAMED_RULES = {
    mistakes.FixedTimeout: ProgressRule.RANDOM_TIMEOUT,
    mistakes.NoHeartbeats: ProgressRule.SEND_HEARTBEATS,
    mistakes.HeartbeatKeepsTimer: ProgressRule.RESET_ELECTION_TIMER,
    mistakes.StaleHeartbeatResetsTimer: ProgressRule.LEAVE_ELECTION_TIMER,
    mistakes.CandidateWithoutTimer: ProgressRule.KEEP_ELECTION_TIMER,
    mistakes.DeposedLeaderWithoutTimer: ProgressRule.KEEP_ELECTION_TIMER,
    mistakes.RepliesWithoutMatchIndex: ProgressRule.REPORT_MATCH,
    mistakes.NeverGoesBack: ProgressRule.LOWER_NEXT_INDEX,
    mistakes.NeverSendsSnapshot: ProgressRule.SEND_SNAPSHOT,
}

# Some invariants can be violated in several ways. The violating event tells them apart.
VIOLATING_EVENTS = {
    mistakes.ClearsVoteForLeader: ev.VoteCleared,
    mistakes.VotesTwice: ev.Synced,
    mistakes.DoesNotSaveVote: ev.MessageSent,
    mistakes.DoesNotLoadVote: ev.VoteCleared,
    mistakes.LowersCommitIndex: ev.Committed,
    mistakes.InstallsOldSnapshot: ev.Applied,
}


def results_of(node, only, **options):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent, **options)


@pytest.mark.parametrize(
    "node, name, failure_name, facts", CAUGHT, ids=[case[0].__name__ for case in CAUGHT]
)
def test_a_mistake_is_caught_with_the_facts_about_its_effect(node, name, failure_name, facts):
    [result] = results_of(node, name)
    violation = result.found.violation
    cause = result.found.cause

    assert violation.property == failure_name, result
    assert violation.sentence in result.sentence
    assert re.search(".*".join(rf"\b{fact}\b" for fact in facts), result.sentence), result
    if node in BLAMED_RULES:
        assert cause.rule == BLAMED_RULES[node], result
        assert cause.sentence in result.sentence
    if node in VIOLATING_EVENTS:
        with result.cluster() as cluster:
            [replayed_violation, *_] = cluster.violations
            assert type(cluster.trace[replayed_violation.evidence[-1]]) is VIOLATING_EVENTS[node]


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
    seeds = sample(range(1, 4), every=3, start=DIRECTED.index((node, name)))
    assert [seed for seed in seeds if not results_of(node, name, seed=seed)[0].failed] == []


@pytest.mark.slow
@pytest.mark.parametrize("node", CORRECT_NODES[1:])
def test_a_correct_raft_passes(node):
    """course/project/test_points.py runs the scenarios with the first, the model solution."""
    number = CORRECT_NODES.index(node)
    scenarios = sample(SCENARIOS, every=len(CORRECT_NODES[1:]), start=number)
    results = results_of(node, [*scenarios, "random"], seed=2 + number, runs=2)
    assert [result for result in results if not result.passed] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "node, part", [(mistakes.OnlyElections, "elections"), (mistakes.WithoutSnapshots, "random")]
)
def test_an_unfinished_raft_passes_what_needs_no_more(node, part):
    """course/project/test_points.py has the other parts, and those that such a Raft fails."""
    assert [result for result in results_of(node, part, runs=3) if not result.passed] == []
