"""Correct Rafts that differ from PlainRaft in what the paper leaves open."""

from msgspec.structs import replace
from solutions.plain_raft import PlainRaft

from raftcore.nodes import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    PreVote,
    PreVoteReply,
    Role,
    Saved,
    State,
)


class NoOpRaft(PlainRaft):
    """Begins each term with a no-op (§8)."""

    def start_leading(self) -> None:
        super().start_leading()
        self.on_command(None)


class BatchingRaft(PlainRaft):
    """Collects commands before it sends them. It has one timer, and reports no progress."""

    TICK_MS = 10

    def on_start(self, saved: Saved) -> None:
        self.deadlines_ms: dict[str, float] = {}
        super().on_start(saved)
        super().set_timer("tick", self.random.uniform(0, self.TICK_MS))

    def report(self) -> State:
        return replace(super().report(), next_index=None, match_index=None)

    def set_timer(self, name: str, after_ms: float) -> None:
        self.deadlines_ms[name] = self.now_ms + after_ms

    def stop_timer(self, name: str) -> None:
        self.deadlines_ms.pop(name, None)

    def on_timer(self, name: str) -> None:
        if name != "tick":  # the action TimeOut
            return
        super().set_timer("tick", self.TICK_MS)
        for due in [it for it, at_ms in self.deadlines_ms.items() if at_ms <= self.now_ms]:
            self.stop_timer(due)
            super().on_timer(due)

    def on_command(self, command: object) -> None:
        self.replace_from(self.last_index + 1, [Entry(self.current_term, command)])
        self.advance_commit_index()
        due_ms = min(self.deadlines_ms["heartbeat"], self.now_ms + self.TICK_MS)
        self.deadlines_ms["heartbeat"] = due_ms


class PipeliningRaft(PlainRaft):
    """Sends a few entries at a time, and the next ones before it has a reply (thesis 10.2.2)."""

    MAX_ENTRIES = 8

    def replicate(self, peer: str) -> None:
        before = self.next_index[peer] - 1
        if before < self.base:
            super().replicate(peer)
            return
        term, commit = self.current_term, self.commit_index
        entries = self.log[before - self.base :][: self.MAX_ENTRIES]
        self.send(peer, AppendEntries(term, self.id, before, self.term_at(before), entries, commit))
        self.next_index[peer] += len(entries)

    def handle_append_entries_reply(self, reply: AppendEntriesReply) -> None:
        peer = reply.follower_id
        if reply.success:
            self.note_match(peer, reply.match_index)
            if self.base < self.next_index[peer] <= self.last_index:
                self.replicate(peer)
        elif self.match_index[peer] < reply.prev_log_index < self.next_index[peer]:
            self.next_index[peer] = self.match_index[peer] + 1
            self.replicate(peer)


class BacktrackingRaft(PlainRaft):
    """Skips a whole term of conflicting entries with each refusal (end of §5.3)."""

    def answer_append_entries(self, request: AppendEntries) -> AppendEntriesReply:
        reply, index = super().answer_append_entries(request), request.prev_log_index
        if reply.success or request.term < self.current_term:
            return reply
        if index > self.last_index:
            return replace(reply, conflict_index=self.last_index + 1)
        term = self.term_at(index)
        while index > self.base + 1 and self.term_at(index - 1) == term:
            index -= 1
        return replace(reply, conflict_term=term, conflict_index=index)

    def handle_append_entries_reply(self, reply: AppendEntriesReply) -> None:
        peer = reply.follower_id
        if reply.success:
            self.note_match(peer, reply.match_index)
        elif self.match_index[peer] < reply.prev_log_index == self.next_index[peer] - 1:
            self.next_index[peer] = max(reply.conflict_index, self.match_index[peer] + 1)
            self.replicate(peer)


class OneEntryRaft(PlainRaft):
    """Sends one entry in each message, and the next one when it has the reply."""

    def send(self, target, message):
        if isinstance(message, AppendEntries):
            message = replace(message, entries=message.entries[:1])
        super().send(target, message)

    def note_match(self, peer, index):
        is_news = index > self.match_index[peer]
        super().note_match(peer, index)
        if is_news and index < self.last_index:
            self.replicate(peer)


class CheckQuorumRaft(PlainRaft):
    """Steps down when it has not heard from a majority for an election timeout (thesis 6.2)."""

    def start_leading(self):
        self.heard_ms = dict.fromkeys(self.peers, self.now_ms)
        super().start_leading()

    def on_message(self, source, message):
        if self.role is Role.LEADER:
            self.heard_ms[source] = self.now_ms
        super().on_message(source, message)

    def on_timer(self, name):
        since_ms = self.now_ms - self.config.election_timeout_ms[1]
        if name != "heartbeat" or self.is_majority(
            1 + sum(at_ms > since_ms for at_ms in self.heard_ms.values())
        ):
            super().on_timer(name)
        else:
            self.follow(None)


class PreVoteRaft(PlainRaft):
    """Starts an election only if a majority would vote for it (thesis 9.6)."""

    pre_votes, followed_ms = frozenset(), 0

    def start_election(self):
        self.follow(None)
        last = self.last_index, self.term_at(self.last_index)
        for peer in self.peers:
            self.send(peer, PreVote(self.current_term + 1, self.id, *last))
        self.count_pre_vote(self.id)

    def count_pre_vote(self, voter):
        self.pre_votes |= {voter}
        if self.is_majority(len(self.pre_votes)):
            super().start_election()

    def follow(self, leader):
        self.pre_votes, self.followed_ms = frozenset(), self.now_ms
        super().follow(leader)

    def on_message(self, source, message):
        if isinstance(message, PreVote):
            self.send(source, self.answer_pre_vote(message))
            return
        super().on_message(source, message)
        is_granted = isinstance(message, PreVoteReply) and message.vote_granted
        if is_granted and self.pre_votes and message.next_term == self.current_term + 1:
            self.count_pre_vote(source)

    def answer_pre_vote(self, request):
        is_recent = self.now_ms < self.followed_ms + self.config.election_timeout_ms[0]
        is_led = self.role is Role.LEADER or (self.leader_id and is_recent)
        own_end = self.term_at(self.last_index), self.last_index
        up_to_date = (request.last_log_term, request.last_log_index) >= own_end
        granted = request.next_term > self.current_term and up_to_date and not is_led
        return PreVoteReply(
            term=self.current_term,
            voter_id=self.id,
            vote_granted=granted,
            next_term=request.next_term,
        )


class LateCompactionRaft(PlainRaft):
    """Compacts its log some time after the store has offered a snapshot."""

    DELAY_MS = 40
    offered = None

    def on_snapshot(self, snapshot):
        if snapshot.last_included_index > self.commit_index:  # it comes from the leader
            super().on_snapshot(snapshot)
        else:
            self.postpone(snapshot)

    def postpone(self, snapshot):
        if self.offered is None:
            self.set_timer("compact", self.DELAY_MS)
        self.offered = snapshot

    def compact(self):
        snapshot, self.offered = self.offered, None
        if snapshot and snapshot.last_included_index > self.base:
            super().on_snapshot(snapshot)

    def on_timer(self, name):
        if name == "compact":
            self.compact()
        else:
            super().on_timer(name)


class VeryLateCompactionRaft(LateCompactionRaft):
    DELAY_MS = 500


class NextCommitCompactionRaft(LateCompactionRaft):
    """Compacts its log when it next commits an entry."""

    def postpone(self, snapshot):
        self.offered = snapshot

    def commit_to(self, index):
        if index > self.commit_index:
            self.compact()
        super().commit_to(index)


class LongLogCompactionRaft(LateCompactionRaft):
    """Declines a snapshot that would free only a few entries."""

    MIN_ENTRIES = 10

    def postpone(self, snapshot):
        if snapshot.last_included_index >= self.base + self.MIN_ENTRIES:
            self.offered = snapshot
            self.compact()


class NamelessRaft(PlainRaft):
    """Never reports who leads, so its refusals don't tell a client whom to ask."""

    def report(self):
        return replace(super().report(), leader_id=None)


CORRECT_NODES = (PlainRaft, NoOpRaft, BatchingRaft, PipeliningRaft, BacktrackingRaft)
