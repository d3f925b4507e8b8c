"""Figures 2 and 13, sentence by sentence: a mistake that breaks each, and a scenario that fails it.

A mistake is a class, or replaces texts in the model solution.
"""

import pytest
from helpers import node_mistakes as mistakes
from helpers import rare_mistakes as rare
from helpers.article_raft import LEADER_CLEARS_ITS_VOTE, changed_article
from helpers.needs import needs_go
from helpers.opaque_raft import OpaqueRaft
from helpers.partial_grades import graded_only
from helpers.paths import PLAIN_RAFT
from helpers.samples import sample
from solutions.plain_raft import PlainRaft

from raftcore.conformance import check_node, script
from raftcore.fuzz import silent
from raftcore.nodes import MitRaft


def changed(right, wrong):
    source = PLAIN_RAFT.read_text(encoding="utf-8")
    assert source.count(right) == 1, right
    scope = {"__name__": __name__}
    exec(source.replace(right, wrong), scope)
    return scope["PlainRaft"]


def without_term_of(kind):
    right = "if message.term > self.current_term"
    return changed(right, f"{right} and type(message) is not {kind}")


class KeepsEntriesAfterConflict(PlainRaft):
    def replace_from(self, index, entries):
        super().replace_from(index, [*entries, *self.log[index - 1 + len(entries) :]])


STATE = {
    "Persistent state is updated on stable storage before responding to RPCs": [
        (mistakes.DoesNotSaveTerm, "lost-leader"),
        (mistakes.DoesNotSaveVote, "crashes-after-votes"),
        (mistakes.FollowerDoesNotSaveLog, "restarts"),
    ],
    "currentTerm: latest term server has seen, increases monotonically": [
        (changed("message.term > self", "message.term != self"), "unheard-leader"),
        (changed("saved.current_term", "0"), "crashes-after-votes"),
    ],
    "votedFor: candidateId that received vote in current term, or null if none": [
        (mistakes.LeaderClearsVote, "late-votes"),
        (mistakes.ClearsVoteForLeader, "late-votes"),
        (mistakes.KeepsVote, "lost-leader"),
        (mistakes.DoesNotLoadVote, "crashes-after-votes"),
    ],
    "log[]: each entry contains command, and term when entry was received by leader": [
        (
            changed("Entry(self.current_term, command)", "Entry(self.current_term, None)"),
            "agreement",
        ),
        (changed("Entry(self.current_term,", "Entry(1,"), "divergent-logs"),
        (changed("saved.entries", "[]"), "restarts"),
    ],
    "log[]: first index is 1": [(mistakes.AppliesFromZero, "agreement")],
    "commitIndex: initialized to 0, increases monotonically": [
        (
            changed(
                "commit_index = self.last_applied = self.base",
                "commit_index = self.last_index; self.last_applied = self.base",
            ),
            "figure-7",
        ),
        (mistakes.LowersCommitIndex, "overtaken-messages"),
    ],
    "lastApplied: initialized to 0, increases monotonically": [
        (
            changed(
                "self.last_applied = self.base", "self.base; self.last_applied = self.last_index"
            ),
            "restarts",
        ),
        (mistakes.InstallsAppliedSnapshot, "overtaken-snapshot"),
    ],
    "nextIndex[]: reinitialized after election": [
        (
            changed("self.next_index = dict", "self.next_index = self.next_index or dict"),
            "late-replies",
        ),
    ],
    "matchIndex[]: reinitialized after election, to 0": [
        (rare.KeepsMatchIndex, "reused-indexes"),
        (changed("(self.peers, 0)", "(self.peers, self.last_index)"), "inherited-entries"),
    ],
}

APPEND_ENTRIES = {
    "term: leader's term": [(changed("AppendEntries(term,", "AppendEntries(1,"), "lost-leader")],
    "prevLogIndex: index of log entry immediately preceding new ones": [
        (changed("self.id, before,", "self.id, before + 1,"), "agreement"),
    ],
    "prevLogTerm: term of prevLogIndex entry": [
        (changed("self.term_at(before)", "term"), "agreement")
    ],
    "entries[]: log entries to store": [
        (changed("entries, commit))", "[], commit))"), "agreement")
    ],
    "leaderCommit: leader's commitIndex": [
        (changed("entries, commit))", "entries, self.last_index))"), "leader-without-majority"),
    ],
    "Result term: currentTerm, for leader to update itself": [
        (changed("self.current_term, self.id, True", "0, self.id, True"), "agreement"),
    ],
    "Result success: true if follower contained entry matching prevLogIndex and prevLogTerm": [
        (changed("True, last_new_index", "False, last_new_index"), "agreement"),
    ],
    "1. Reply false if term < currentTerm": [(mistakes.FollowsStaleLeader, "unheard-leader")],
    "2. Reply false if log doesn't contain an entry at prevLogIndex with prevLogTerm": [
        (mistakes.IgnoresPrevLogTerm, "divergent-logs"),
        (
            changed("if not self.has(request", "if request.entries and not self.has(request"),
            "divergent-logs",
        ),
    ],
    "3. If an existing entry conflicts with a new one, delete it and all that follow it": [
        (mistakes.NeverTruncates, "divergent-logs"),
        (KeepsEntriesAfterConflict, "divergent-logs"),
        (mistakes.AlwaysTruncates, "overtaken-messages"),
    ],
    "4. Append any new entries not already in the log": [
        (changed("request.entries[known:]", "request.entries"), "overtaken-messages"),
    ],
    "5. Set commitIndex = min(leaderCommit, index of last new entry)": [
        (changed("min(request.leader_commit, last_new_index)", "0"), "agreement"),
        (
            changed("min(request.leader_commit, last_new_index)", "last_new_index"),
            "leader-without-majority",
        ),
        (rare.CommitsToEndOfLog, "divergent-logs"),
    ],
}

REQUEST_VOTE = {
    "term: candidate's term": [
        (changed("RequestVote(self.current_term", "RequestVote(1"), "lost-leader")
    ],
    "candidateId: candidate requesting vote": [
        (changed("self.id, self.last_index,", "peer, self.last_index,"), "rival-candidates"),
    ],
    "lastLogIndex: index of candidate's last log entry": [
        (
            changed("self.last_index, last_term", "self.last_index + 9, last_term"),
            "lagging-follower",
        ),
        (changed("self.last_index, last_term", "len(self.log), last_term"), "vote-after-snapshot"),
    ],
    "lastLogTerm: term of candidate's last log entry": [
        (changed("last_index, last_term", "last_index, self.current_term"), "lagging-follower"),
    ],
    "Result term: currentTerm, for candidate to update itself": [
        (changed("RequestVoteReply(self.current_term", "RequestVoteReply(0"), "first-election"),
    ],
    "Result voteGranted: true means candidate received vote": [
        (changed("self.id, granted", "self.id, True"), "rival-candidates"),
        (changed(" and reply.vote_granted", ""), "rival-candidates"),
    ],
    "1. Reply false if term < currentTerm": [
        (changed("current and unspent", "unspent"), "lost-leader")
    ],
    "2. If votedFor is null or candidateId": [(mistakes.VotesTwice, "rival-candidates")],
    "2. and candidate's log is at least as up-to-date as receiver's log, grant vote": [
        (mistakes.IgnoresLogsInVotes, "lagging-follower"),
        (mistakes.VotesForLongerLog, "divergent-logs"),
        (changed("request.last_log_index) >=", "self.last_index) >="), "lagging-follower"),
        (changed(">= own_end", "> own_end"), "first-election"),
    ],
}

SERVERS = {
    "All: if commitIndex > lastApplied, increment lastApplied and apply log[lastApplied]": [
        (changed("self.last_applied += 1", "self.last_applied = self.commit_index"), "agreement"),
    ],
    "All: if request or response contains term T > currentTerm, set currentTerm = T": [
        (without_term_of("AppendEntries"), "lost-leader"),
        (without_term_of("AppendEntriesReply"), "deposed-leader"),
        (without_term_of("RequestVote"), "lost-leader"),
        (without_term_of("InstallSnapshot"), "install-snapshot"),
    ],
    "All: and convert to follower": [
        (
            changed("Role.FOLLOWER, None\n        self.save", "self.role, None\n        self.save"),
            "deposed-leader",
        ),
    ],
    "Followers: respond to RPCs from candidates and leaders": [
        (
            changed("self.send(source, self.answer_request", "(self.answer_request"),
            "first-election",
        ),
        (changed("self.send(source, self.answer_append", "(self.answer_append"), "agreement"),
        (rare.NoReplyToKnownSnapshot, "late-snapshot-replies"),
    ],
    "Followers: if election timeout elapses, convert to candidate": [
        (mistakes.DeposedLeaderWithoutTimer, "deposed-leader"),
    ],
    "Followers: without receiving AppendEntries from current leader": [
        (mistakes.HeartbeatKeepsTimer, "first-election"),
        (mistakes.StaleHeartbeatResetsTimer, "unheard-leader"),
    ],
    "Followers: or granting vote to candidate": [
        (rare.RefusedVoteResetsTimer, "late-votes"),
    ],
    "Candidates: increment currentTerm": [
        (changed("current_term += 1", "current_term = 1"), "lost-leader")
    ],
    "Candidates: vote for self": [
        (changed("self.vote_for(self.id)", "self.vote_for(None)"), "rival-candidates"),
        (changed("{self.id}", "set()"), "lost-leader"),
    ],
    "Candidates: reset election timer": [(mistakes.CandidateWithoutTimer, "no-majority")],
    "Candidates: send RequestVote RPCs to all other servers": [
        (
            changed("peers:\n            self.send(", "peers[1:]:\n            self.send("),
            "lagging-follower",
        ),
    ],
    "Candidates: if votes received from majority of servers, become leader": [
        (mistakes.HalfIsMajority, "no-majority"),
        (mistakes.CountsRepeatedVotes, "no-majority"),
        (mistakes.CountsStaleVotes, "late-votes"),
    ],
    "Candidates: if AppendEntries received from new leader, convert to follower": [
        (mistakes.StaysCandidate, "late-votes"),
        (mistakes.CandidateIgnoresLeader, "late-votes"),
    ],
    "Candidates: if election timeout elapses, start new election": [
        (changed("else:\n", "elif self.role is Role.FOLLOWER:\n"), "no-majority"),
    ],
    "Leaders: send heartbeats to each server; repeat during idle periods": [
        (mistakes.NoHeartbeats, "first-election"),
        (rare.SnapshotEndsBroadcast, "snapshot-for-crashed"),
    ],
    "Leaders: if command received from client, append entry to local log": [
        (mistakes.OnlyElections, "agreement")
    ],
    "Leaders: send AppendEntries with log entries starting at nextIndex": [
        (mistakes.SendsWholeLog, "bytes-for-commands")
    ],
    "Leaders: if successful, update nextIndex and matchIndex for follower": [
        (changed("[peer], index + 1)", "[peer], 0)"), "bytes-for-commands"),
        (mistakes.SuccessMeansWholeLog, "overtaken-messages"),
        (rare.CountsOldReplies, "reused-indexes"),
    ],
    "Leaders: if it fails because of log inconsistency, decrement nextIndex and retry": [
        (mistakes.NeverGoesBack, "lagging-follower")
    ],
    "Leaders: if a majority of matchIndex[i] >= N": [
        (mistakes.CommitsAlone, "leader-without-majority"),
        (changed("(len(reached) - 1) // 2", "len(reached) // 2"), "leader-without-majority"),
        (changed("(len(reached) - 1) // 2", "0"), "lagging-follower"),
    ],
    "Leaders: and log[N].term == currentTerm, set commitIndex = N": [
        (mistakes.CommitsEarlierTerms, "inherited-entries"),
        (mistakes.CommitsEarlierTerms, "figure-8"),
    ],
}

INSTALL_SNAPSHOT = {
    "Invoked by leader to send a snapshot to a follower": [
        (mistakes.NeverSendsSnapshot, "install-snapshot")
    ],
    "term: leader's term": [
        (changed("InstallSnapshot(term,", "InstallSnapshot(1,"), "install-snapshot")
    ],
    "leaderId: so follower can redirect clients": [
        (changed("self.follow(request.leader_id)\n        index", "index"), "overtaken-snapshot"),
    ],
    "lastIncludedIndex: the snapshot replaces all entries up through this index": [
        (changed("self.base, last_term", "self.base - 1, last_term"), "install-snapshot"),
    ],
    "lastIncludedTerm: term of lastIncludedIndex": [
        (changed("self.base, last_term", "self.base, term"), "install-snapshot")
    ],
    "data[]: raw bytes of the snapshot": [(changed("data=data", 'data=b""'), "install-snapshot")],
    "Result term: currentTerm, for leader to update itself": [
        (changed("self.current_term, self.id, index", "0, self.id, index"), "install-snapshot"),
    ],
    "1. Reply immediately if term < currentTerm": [
        (
            changed("return InstallSnapshotReply(self.current_term, self.id, 0)", "pass"),
            "install-snapshot",
        ),
    ],
    "5. Save snapshot file, discard any existing snapshot with a smaller index": [
        (
            changed("self.save_snapshot(", "if index <= self.commit_index: self.save_snapshot("),
            "install-snapshot",
        ),
        (mistakes.InstallsOldSnapshot, "late-snapshot-replies"),
    ],
    "6. If an entry matches the snapshot's last one, retain log entries following it": [
        (rare.DropsMatchingLog, "snapshot-within-log")
    ],
    "7. Discard the entire log": [(rare.KeepsConflictingLog, "snapshot-over-conflict")],
    "8. Reset state machine using snapshot contents": [
        (changed("self.last_applied = index", "index"), "install-snapshot"),
        (mistakes.RestartsBeforeSnapshot, "restart-from-snapshot"),
    ],
}

BROKEN = [
    pytest.param(mistake, scenario, id=sentence)
    for box in (STATE, APPEND_ENTRIES, REQUEST_VOTE, SERVERS, INSTALL_SNAPSHOT)
    for sentence, cases in box.items()
    for mistake, scenario in cases
]

HARMLESS = {
    "currentTerm: initialized to 0": (
        changed("saved.current_term", "saved.current_term or 1"),
        "Only the order of terms matters.",
    ),
    "nextIndex[]: initialized to leader last log index + 1": (
        changed("self.peers, self.last_index + 1", "self.peers, self.base + 1"),
        "A lower guess only sends entries that the follower has.",
    ),
    "matchIndex[]: increases monotonically": (
        mistakes.LateReplyLowersMatch,
        "A lower value is still true, and only sends entries again.",
    ),
    "AppendEntries, result term, in the reply to a former leader": (
        changed(
            "# 1\n            return AppendEntriesReply(self.current_term",
            "# 1\n            return AppendEntriesReply(request.term",
        ),
        "It can't commit, and steps down when the new leader or a candidate reaches it.",
    ),
    "RequestVote, result term, in the reply to an outdated candidate": (
        changed("RequestVoteReply(self.current_term", "RequestVoteReply(request.term"),
        "The vote is still refused, and the candidate learns the term from the next request.",
    ),
    "AppendEntries, leaderId: so follower can redirect clients": (
        changed("Role.FOLLOWER, leader", "Role.FOLLOWER, None"),
        "A client that is not told who leads tries the next server.",
    ),
    "RequestVote 2: or candidateId": (
        changed("in (None, request.candidate_id)", "is None"),
        "Refusing a repeated request has the same effect as losing it.",
    ),
    "All: term T > currentTerm, in a response to RequestVote": (
        without_term_of("RequestVoteReply"),
        "Ignoring this refusal has the same effect as losing it.",
    ),
    "All: term T > currentTerm, in a response to InstallSnapshot": (
        without_term_of("InstallSnapshotReply"),
        "Ignoring this refusal has the same effect as losing it.",
    ),
    "Followers: granting a vote resets the election timer": (
        changed("candidate)\n        self", "candidate)\n        if candidate == self.id: self"),
        "The winner's heartbeat resets it a round trip later; at worst there is another election.",
    ),
    "Leaders: upon election, send initial empty AppendEntries": (
        changed(
            '"election")\n        self.broadcast()', '"election"); self.set_timer("heartbeat", 50)'
        ),
        "The next heartbeat has the same effect, as if the first had been lost.",
    ),
    "Leaders: N > commitIndex": (
        changed("index > self.commit_index and ", ""),
        "It only keeps commitIndex from decreasing, which is tested above.",
    ),
}
"""Violations that can only cost time, each with the reason."""

# A node can't break the remaining sentences:
# - "Respond after entry applied to state machine": the lab answers the clients.
# - Figure 13's offset and done, and its steps 2 to 4: a snapshot is sent in one message.
# - "Load snapshot's cluster configuration": the membership of a cluster of nodes is fixed.


def results_of(node, *only):
    return check_node(node, only, shrink=False, cores=1, on_progress=silent)


@pytest.mark.slow
@pytest.mark.parametrize("mistake, scenario", sample(BROKEN, every=3))
def test_a_broken_sentence_fails_its_scenario_and_loses_its_points(mistake, scenario, monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 4_000)  # a cluster that is stuck takes less time
    assert graded_only(mistake, [scenario], monkeypatch).criteria[0].points == 0


@pytest.mark.slow
@pytest.mark.parametrize("sentence", HARMLESS)
def test_a_harmless_violation_raises_no_alarm(sentence):
    node, reason = HARMLESS[sentence]
    results = results_of(node, "deposed-leader", "late-votes", "install-snapshot")
    assert [result for result in results if result.failed] == [], reason


@pytest.mark.parametrize(
    "mistake, effect",
    [
        (mistakes.LeaderClearsVote, "Election Safety"),
        (mistakes.CandidateIgnoresLeader, script.NOT_FOLLOWING),
    ],
)
def test_the_end_of_an_election_is_tested_in_an_opaque_node(mistake, effect):
    [result] = results_of(type("Wrong", (OpaqueRaft, mistake), {}), "late-votes")
    assert result.found.violation.property == effect


@pytest.mark.slow
@needs_go
def test_an_mit_raft_whose_leader_clears_its_vote_gets_two_leaders(tmp_path):
    [result] = results_of(MitRaft(changed_article(tmp_path, LEADER_CLEARS_ITS_VOTE)), "late-votes")
    assert result.found.violation.property == "Election Safety"
