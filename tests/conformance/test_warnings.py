"""Each mistake that a notebook of the project warns against fails a scenario of that part."""

import re

import pytest
from helpers import node_mistakes as mistakes
from helpers import rare_mistakes as rare
from solutions.plain_raft import PlainRaft

from raftcore._support.lab_files import LABS
from raftcore.conformance import check_node, script
from raftcore.conformance.scenarios import SCENARIOS
from raftcore.course.project import PARTS
from raftcore.fuzz import silent
from raftcore.nodes import AppendEntries, InstallSnapshotReply, Role


class LeaderKeepsTimer(PlainRaft):
    def start_leading(self):
        super().start_leading()
        self.reset_election_timer()


class KeepsVoters(PlainRaft):
    def start_election(self):
        before = self.votes
        super().start_election()
        self.votes |= before


class FollowerCountsVotes(PlainRaft):
    def handle_request_vote_reply(self, reply):
        if self.role is not Role.LEADER and reply.vote_granted:
            self.votes.add(reply.voter_id)
            self.count_votes()


class OnlyMatchResetsTimer(PlainRaft):
    def follow(self, leader):
        self.role, self.leader_id = Role.FOLLOWER, leader

    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        if reply.success:
            self.reset_election_timer()
        return reply


class GoesBackAfterEachRefusal(PlainRaft):
    def replicate(self, peer):
        """As in part 2. With part 4, a nextIndex below 1 only sends a harmless empty snapshot."""
        term, before = self.current_term, self.next_index[peer] - 1
        entries, commit = self.log[before:], self.commit_index
        self.send(peer, AppendEntries(term, self.id, before, self.term_at(before), entries, commit))

    def handle_append_entries_reply(self, reply):
        peer = reply.follower_id
        if reply.success:
            self.note_match(peer, reply.match_index)
        else:
            self.next_index[peer] -= 1
            self.replicate(peer)


class WaitsForReplies(PlainRaft):
    def advance_commit_index(self):
        if self.peers:
            super().advance_commit_index()


class DoesNotLoadLog(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.log = []


class CommitsLoadedLog(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.commit_to(self.last_index)


class GivesUpOnPeer(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.unanswered = dict.fromkeys(self.peers, 0)

    def on_message(self, source, message):
        self.unanswered[source] = 0
        super().on_message(source, message)

    def replicate(self, peer):
        self.unanswered[peer] += 1
        if self.unanswered[peer] < 10:
            super().replicate(peer)


class InstallsBelowCommitIndex(PlainRaft):
    def answer_install_snapshot(self, request):
        if request.term == self.current_term and request.last_included_index > self.base:
            self.commit_index = self.base
        return super().answer_install_snapshot(request)


class SnapshotReplyKeepsNextIndex(PlainRaft):
    def on_message(self, source, message):
        before = dict(self.next_index)
        super().on_message(source, message)
        if isinstance(message, InstallSnapshotReply):
            self.next_index = before


HINTS = {
    "There is never a leader": [(mistakes.FixedTimeout, "first-election")],
    "The leader does not stay": [
        (mistakes.NoHeartbeats, "first-election"),
        (mistakes.HeartbeatKeepsTimer, "first-election"),
        (LeaderKeepsTimer, "first-election"),
    ],
    "A server leads without a majority": [
        (mistakes.CountsRepeatedVotes, "no-majority"),
        (mistakes.CountsStaleVotes, "late-votes"),
        (FollowerCountsVotes, "late-votes"),
        (KeepsVoters, "no-majority"),
    ],
    "A server forgets its vote, or votes twice": [
        (mistakes.ClearsVoteForLeader, "rival-candidates"),
        (mistakes.VotesTwice, "rival-candidates"),
    ],
    "Nobody is elected after a fault": [
        (mistakes.CandidateWithoutTimer, "no-majority"),
        (mistakes.DeposedLeaderWithoutTimer, "deposed-leader"),
        (mistakes.StaleHeartbeatResetsTimer, "unheard-leader"),
        (rare.RefusedVoteResetsTimer, "late-votes"),
    ],
    "Too many messages": [(mistakes.AnswersEachReply, "idle-messages")],
    "An index is off by one": [(mistakes.AppliesFromZero, "agreement")],
    "An entry is committed without a majority": [
        (mistakes.SuccessMeansWholeLog, "agreement"),
        (mistakes.TrustsStaleReplies, "late-replies"),
        (rare.KeepsMatchIndex, "reused-indexes"),
    ],
    "A follower loses entries": [(mistakes.AlwaysTruncates, "overtaken-messages")],
    "matchIndex or commitIndex goes back": [
        (mistakes.LowersCommitIndex, "overtaken-messages"),
        (rare.CommitsToEndOfLog, "divergent-logs"),
    ],
    "nextIndex falls too far, or messages multiply": [
        (GoesBackAfterEachRefusal, "lagging-follower"),
        (mistakes.AnswersEachReply, "messages-for-commands"),
    ],
    "A new leader lacks a committed entry": [(mistakes.VotesForLongerLog, "divergent-logs")],
    "A single server does nothing": [(WaitsForReplies, "single-server")],
    "A server forgets its vote": [(mistakes.DoesNotLoadVote, "restarts")],
    "The log in memory differs from the saved one": [(DoesNotLoadLog, "restarts")],
    "A leader commits an entry of an earlier term": [(mistakes.CommitsEarlierTerms, "figure-8")],
    "A server applies the wrong index": [(CommitsLoadedLog, "figure-7")],
    "A follower does not catch up": [(GivesUpOnPeer, "restarts")],
    "An index is out of range": [
        (mistakes.RestartsBeforeSnapshot, "restart-from-snapshot"),
        (rare.VotesWithoutSnapshot, "vote-after-snapshot"),
    ],
    "A late AppendEntries begins within the snapshot": [
        (rare.AppendsFirstEntriesAgain, "compacted-requests"),
    ],
    "A server deletes entries that it had": [(mistakes.SnapshotDropsWholeLog, "compaction")],
    "A server goes back to an older state": [
        (mistakes.InstallsOldSnapshot, "late-snapshot-replies"),
        (InstallsBelowCommitIndex, "overtaken-snapshot"),
    ],
    "A follower gets the snapshot again and again": [
        (rare.NoReplyToKnownSnapshot, "late-snapshot-replies"),
        (SnapshotReplyKeepsNextIndex, "install-snapshot"),
    ],
}
"""By the title of the hint: its mistakes, each with a scenario that it fails."""

WARNINGS = [
    *(case for cases in HINTS.values() for case in cases),
    # from "What to write"
    (OnlyMatchResetsTimer, "lagging-follower"),
    (OnlyMatchResetsTimer, "overtaken-snapshot"),
]


def result_of(node, name):
    return check_node(node, name, shrink=False, cores=1, on_progress=silent)[0]


@pytest.mark.parametrize("part", PARTS.values(), ids=PARTS)
def test_each_hint_is_listed_with_scenarios_of_its_part(part):
    text = (LABS / "project" / part.notebook).read_text(encoding="utf-8")
    titles = re.findall("<summary><b>(.*?)</b>", text.partition("## Hints")[2])
    assert {SCENARIOS[name].part for title in titles for _, name in HINTS[title]} == {part.name}


@pytest.mark.slow
@pytest.mark.parametrize("node, name", WARNINGS)
def test_the_mistake_fails(node, name, monkeypatch):
    monkeypatch.setattr(script, "LIMIT_MS", 4_000)  # a cluster that is stuck takes less time
    result = result_of(node, name)
    assert result.failed
    assert "ControlError" not in result.sentence  # that would be a mistake of the scenario


@pytest.mark.parametrize("name", ["lagging-follower", "overtaken-snapshot"])
def test_separate_heartbeats_may_be_all_that_resets_the_timer(name):
    class AsInHashicorp(OnlyMatchResetsTimer):
        def broadcast(self):
            super().broadcast()
            for peer in self.peers:
                self.send(peer, AppendEntries(self.current_term, self.id, 0, 0, [], 0))

    assert result_of(AsInHashicorp, name).passed


def test_a_match_index_that_falls_is_harmless():
    assert result_of(mistakes.LateReplyLowersMatch, "overtaken-messages").passed
