"""Mistakes that show only in a rare order of messages, which a scenario has to bring about.

Each subclass of PlainRaft can be put in front of any of its variants.
"""

from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from helpers.node_variants import PipeliningRaft
from raftcore.nodes import AppendEntriesReply, InstallSnapshot, InstallSnapshotReply, Role


class IgnoresTermOfReply(PlainRaft):
    def on_message(self, source, message):
        if not isinstance(message, AppendEntriesReply) or message.term <= self.current_term:
            super().on_message(source, message)


class CountsOldReplies(PlainRaft):
    def is_current_reply(self, reply):
        is_success = isinstance(reply, AppendEntriesReply) and reply.success
        if self.role is Role.LEADER and is_success and reply.match_index <= self.last_index:
            return True
        return super().is_current_reply(reply)


class KeepsMatchIndex(PlainRaft):
    def start_leading(self):
        before = self.match_index
        super().start_leading()
        self.match_index |= before


class ChecksTermOfLastEntry(PlainRaft):
    def advance_commit_index(self):
        reached = sorted([self.last_index, *self.match_index.values()])
        if self.term_at(self.last_index) == self.current_term:
            self.commit_to(reached[(len(reached) - 1) // 2])


class VotesWithoutSnapshot(PlainRaft):
    def answer_request_vote(self, request):
        later = request if self.log else replace(request, last_log_term=request.term)
        return super().answer_request_vote(later)


class KeepsConflictingLog(PlainRaft):
    def on_snapshot(self, snapshot):
        self.snapshot, self.log = snapshot, self.log[snapshot.last_included_index - self.base :]
        self.save_snapshot(snapshot, self.log)


class DropsMatchingLog(PlainRaft):
    def on_snapshot(self, snapshot):
        if snapshot.last_included_index > self.commit_index:
            self.log = []
        super().on_snapshot(snapshot)


class ReplyMeansLatestSnapshot(PlainRaft):
    def on_message(self, source, message):
        if isinstance(message, InstallSnapshotReply):
            message = replace(message, last_included_index=self.base)
        super().on_message(source, message)


class NoReplyToKnownSnapshot(PlainRaft):
    def on_message(self, source, message):
        is_current = isinstance(message, InstallSnapshot) and message.term == self.current_term
        if is_current and message.last_included_index <= self.commit_index:
            self.follow(source)
        else:
            super().on_message(source, message)


class AppendsFirstEntriesAgain(PlainRaft):
    """Takes prevLogIndex 0 for the beginning of the log that it still has."""

    def answer_append_entries(self, request):
        if request.prev_log_index == 0:
            request = replace(
                request, prev_log_index=self.base, prev_log_term=self.term_at(self.base)
            )
        return super().answer_append_entries(request)


class SnapshotEndsBroadcast(PlainRaft):
    def broadcast(self):
        for peer in self.peers:
            self.replicate(peer)
            if self.next_index[peer] <= self.base:
                break
        self.set_timer("heartbeat", self.config.heartbeat_ms)


class ComparesEntryAfterSnapshot(PlainRaft):
    def on_snapshot(self, snapshot):
        if not self.has(snapshot.last_included_index + 1, snapshot.last_included_term):
            self.log = self.log[: snapshot.last_included_index - self.base]
        super().on_snapshot(snapshot)


class TrustsAnySnapshotReply(PlainRaft):
    def is_current_reply(self, reply):
        return hasattr(reply, "last_included_index") or super().is_current_reply(reply)


class RefusedVoteResetsTimer(PlainRaft):
    def answer_request_vote(self, request):
        if request.term == self.current_term and self.role is not Role.LEADER:
            self.reset_election_timer()
        return super().answer_request_vote(request)


class CommitsToEndOfLog(PipeliningRaft):
    def answer_append_entries(self, request):
        reply = super().answer_append_entries(request)
        if reply.success:
            self.commit_to(min(request.leader_commit, self.last_index))
        return reply
