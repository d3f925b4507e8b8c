"""PlainRaft with one typical mistake each, and Rafts that are not finished yet."""

import random

from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore.nodes import AppendEntries, Role, Saved

# ---- not finished


class WithoutSnapshots(PlainRaft):
    def on_snapshot(self, snapshot):
        pass


class WithoutRestarts(WithoutSnapshots):
    def on_start(self, saved):
        super().on_start(Saved(0, None, None, []))


class OnlyElections(WithoutRestarts):
    def on_command(self, command):
        pass


# ---- elections


class ClearsVoteForLeader(PlainRaft):
    def follow(self, leader):
        if self.role is Role.CANDIDATE:
            self.voted_for = None
            self.save_term_and_vote(self.current_term, None)
        super().follow(leader)


class LeaderClearsVote(PlainRaft):
    def start_leading(self):
        self.voted_for = None
        self.save_term_and_vote(self.current_term, None)
        super().start_leading()


class StaysCandidate(PlainRaft):
    def follow(self, leader):
        self.leader_id = leader
        self.reset_election_timer()


class CandidateIgnoresLeader(PlainRaft):
    def follow(self, leader):
        if self.role is not Role.CANDIDATE:
            super().follow(leader)


class KeepsVote(PlainRaft):
    def enter_term(self, term):
        vote = self.voted_for
        super().enter_term(term)
        self.voted_for = vote
        self.save_term_and_vote(term, vote)


class VotesTwice(PlainRaft):
    def answer_request_vote(self, request):
        if request.term == self.current_term and self.role is Role.FOLLOWER:
            self.voted_for = None
        return super().answer_request_vote(request)


class CountsRepeatedVotes(PlainRaft):
    def handle_request_vote_reply(self, reply):
        super().handle_request_vote_reply(replace(reply, voter_id=str(len(self.votes))))


class CountsStaleVotes(PlainRaft):
    def handle_request_vote_reply(self, reply):
        super().handle_request_vote_reply(replace(reply, term=self.current_term))


class CountsRefusals(PlainRaft):
    def handle_request_vote_reply(self, reply):
        super().handle_request_vote_reply(replace(reply, vote_granted=True))


class IgnoresLogsInVotes(PlainRaft):
    def answer_request_vote(self, request):
        return super().answer_request_vote(replace(request, last_log_term=request.term))


class VotesForLongerLog(PlainRaft):
    def answer_request_vote(self, request):
        own_term = self.term_at(self.last_index)
        return super().answer_request_vote(replace(request, last_log_term=own_term))


class HalfIsMajority(PlainRaft):
    def is_majority(self, count):
        return 2 * count >= len(self.peers) + 1


class FixedTimeout(PlainRaft):
    def reset_election_timer(self):
        self.set_timer("election", self.config.election_timeout_ms[0])


class GlobalRandom(PlainRaft):
    def reset_election_timer(self):
        self.set_timer("election", random.uniform(*self.config.election_timeout_ms))


class NoHeartbeats(PlainRaft):
    def broadcast(self):
        super().broadcast()
        self.stop_timer("heartbeat")


class HeartbeatKeepsTimer(PlainRaft):
    def follow(self, leader):
        self.role, self.leader_id = Role.FOLLOWER, leader


class StaleHeartbeatResetsTimer(PlainRaft):
    def answer_append_entries(self, request):
        if self.role is not Role.LEADER:
            self.reset_election_timer()
        return super().answer_append_entries(request)


class CandidateWithoutTimer(PlainRaft):
    def start_election(self):
        super().start_election()
        self.stop_timer("election")


class DeposedLeaderWithoutTimer(PlainRaft):
    def enter_term(self, term):
        has_led = self.role is Role.LEADER
        super().enter_term(term)
        if has_led:
            self.stop_timer("election")


class AnswersEachReply(PlainRaft):
    def handle_append_entries_reply(self, reply):
        super().handle_append_entries_reply(reply)
        self.replicate(reply.follower_id)


# ---- replication


class LowersCommitIndex(PlainRaft):
    """Its heartbeats are empty, as in the tutorial, so they may end before what is committed."""

    def on_timer(self, name):
        super().on_timer(name)
        for peer in self.peers if name == "heartbeat" else ():
            index, term = max(self.next_index[peer] - 1, self.base), self.current_term
            empty = AppendEntries(term, self.id, index, self.term_at(index), [], self.commit_index)
            self.send(peer, empty)

    def answer_append_entries(self, request):
        is_ahead = request.leader_commit > self.commit_index
        reply = super().answer_append_entries(request)
        if reply.success and is_ahead:
            self.commit_index = min(request.leader_commit, reply.match_index)
        return reply


class LeaderResetsCommitIndex(PlainRaft):
    def broadcast(self):
        super().broadcast()
        self.commit_index = 0


class SuccessMeansWholeLog(PlainRaft):
    def handle_append_entries_reply(self, reply):
        super().handle_append_entries_reply(replace(reply, match_index=self.last_index))


class RepliesWithoutMatchIndex(PlainRaft):
    def answer_append_entries(self, request):
        return replace(super().answer_append_entries(request), match_index=0)


class AppliesFromZero(PlainRaft):
    def apply(self, index, entry):
        super().apply(index - 1, entry)


class AlwaysTruncates(PlainRaft):
    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        if reply.success and self.base <= reply.match_index < self.last_index:
            self.replace_from(reply.match_index + 1, [])
        return reply


class NeverTruncates(PlainRaft):
    def replace_from(self, index, entries):
        super().replace_from(self.last_index + 1, entries[self.last_index + 1 - index :])


class IgnoresPrevLogTerm(PlainRaft):
    def answer_append_entries(self, request):
        index = min(request.prev_log_index, self.last_index)
        return super().answer_append_entries(replace(request, prev_log_term=self.term_at(index)))


class FollowsStaleLeader(PlainRaft):
    def answer_append_entries(self, request):
        return super().answer_append_entries(replace(request, term=self.current_term))


class TrustsStaleReplies(PlainRaft):
    def is_current_reply(self, reply):
        return self.role is Role.LEADER


class LateReplyLowersMatch(PlainRaft):
    def note_match(self, peer, index):
        self.match_index[peer], self.next_index[peer] = index, index + 1
        self.advance_commit_index()


class NeverGoesBack(PlainRaft):
    def handle_append_entries_reply(self, reply):
        if reply.success:
            super().handle_append_entries_reply(reply)


class SendsWholeLog(PlainRaft):
    def replicate(self, peer):
        self.next_index[peer] = min(self.next_index[peer], self.base + 1)
        super().replicate(peer)


class CommitsAlone(PlainRaft):
    def advance_commit_index(self):
        self.commit_to(self.last_index)


class CommitsEarlierTerms(PlainRaft):
    def advance_commit_index(self):
        reached = sorted([self.last_index, *self.match_index.values()])
        self.commit_to(reached[(len(reached) - 1) // 2])


# ---- persistence


class DoesNotSaveVote(PlainRaft):
    def save_term_and_vote(self, current_term, voted_for):
        super().save_term_and_vote(current_term, None)


class DoesNotLoadVote(PlainRaft):
    def on_start(self, saved):
        super().on_start(replace(saved, voted_for=None))


class DoesNotSaveTerm(PlainRaft):
    def save_term_and_vote(self, current_term, voted_for):
        if voted_for:
            super().save_term_and_vote(current_term, voted_for)


class FollowerDoesNotSaveLog(PlainRaft):
    def save_entries(self, first_index, entries):
        if self.role is Role.LEADER:
            super().save_entries(first_index, entries)


# ---- snapshots


class NeverSendsSnapshot(PlainRaft):
    def replicate(self, peer):
        self.next_index[peer] = max(self.next_index[peer], self.base + 1)
        super().replicate(peer)

    def handle_append_entries_reply(self, reply):
        if reply.success or reply.prev_log_index > self.base:
            super().handle_append_entries_reply(reply)


class InstallsOldSnapshot(PlainRaft):
    def answer_install_snapshot(self, request):
        if request.term == self.current_term:
            self.commit_index = 0
        return super().answer_install_snapshot(request)


class InstallsAppliedSnapshot(PlainRaft):
    """Compares a snapshot only with its own snapshot, and not with its commitIndex."""

    def answer_install_snapshot(self, request):
        if request.term == self.current_term and request.last_included_index > self.base:
            self.commit_index = self.base
        return super().answer_install_snapshot(request)


class SnapshotDropsWholeLog(PlainRaft):
    def on_snapshot(self, snapshot):
        self.snapshot, self.log = snapshot, []
        self.save_snapshot(snapshot, [])


class RestartsBeforeSnapshot(PlainRaft):
    def on_start(self, saved):
        super().on_start(saved)
        self.commit_index = self.last_applied = 0
