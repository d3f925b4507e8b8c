"""A Raft as tutorials write it, with four typical mistakes left in on purpose. Lab 14 finds them.

It has no snapshots. Each mistake is in a short method, so that a small subclass can correct it.
"""

from collections.abc import Sequence
from typing import Any

from raftcore.nodes import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    Message,
    Node,
    PreVote,
    RequestVote,
    RequestVoteReply,
    Role,
    Saved,
    State,
)
from raftcore.vocabulary.basic_types import Index, ServerId, Term

BATCH = 2
"""The maximum number of entries per message. It is small, so that short runs reach it."""


class Tutorial(Node):
    """Figure 2 with four mistakes. `log[0]` is a dummy, so `log[i]` is the entry with index i."""

    def on_start(self, saved: Saved) -> None:
        self.term = saved.current_term
        self.vote = saved.voted_for
        self.log = [Entry(0, None), *saved.entries]
        self.commit_index = self.last_applied = 0
        self.role = Role.FOLLOWER
        self.leader: ServerId | None = None
        self.votes: set[ServerId] = set()
        self.next: dict[ServerId, Index] = {}
        self.match: dict[ServerId, Index] = {}
        self.sent: dict[ServerId, Index] = {}  # where the latest request to a follower ends
        self.wait()

    def report(self) -> State:
        return State(
            role=self.role,
            current_term=self.term,
            voted_for=self.vote,
            leader_id=self.leader,
            commit_index=self.commit_index,
            last_log_index=len(self.log) - 1,
        )

    def on_timer(self, name: str) -> None:
        if name == "election":
            self.start_election()
        elif self.role is Role.LEADER:
            self.broadcast()

    def on_message(self, source: ServerId, message: Message) -> None:
        assert not isinstance(message, PreVote)  # only for nodes with `has_pre_vote`
        term = self.term
        if message.term > term:
            self.become_follower(message.term)
        current = message.term == self.term
        match message:
            case RequestVote():
                granted = current and self.grant(message)
                self.send(source, RequestVoteReply(self.term, self.id, granted))
            case RequestVoteReply(vote_granted=True) if current and self.role is Role.CANDIDATE:
                self.count_vote(source)
            case AppendEntries():
                success = current and self.accept(message)
                self.send(source, self.reply(term, success, message))
            case AppendEntriesReply() if current and self.role is Role.LEADER:
                self.on_reply(source, message)

    # ---- elections

    def wait(self) -> None:
        low, high = self.config.election_timeout_ms
        self.set_timer("election", self.random.uniform(low, high))

    def remember(self, term: Term, vote: ServerId | None) -> None:
        self.term = term
        self.vote = vote
        self.save_term_and_vote(term, vote)

    def become_follower(self, term: Term) -> None:
        if self.role is Role.LEADER:
            self.wait()
        self.role = Role.FOLLOWER
        self.leader = None
        self.remember(term, None)

    def start_election(self) -> None:
        self.role = Role.CANDIDATE
        self.leader = None
        self.remember(self.term + 1, self.id)
        self.wait()
        end = len(self.log) - 1, self.log[-1].term
        for peer in self.peers:
            self.send(peer, RequestVote(self.term, self.id, *end))
        self.votes = set()
        self.count_vote(self.id)

    def grant(self, request: RequestVote) -> bool:
        unspent = self.vote in (None, request.candidate_id)
        theirs = request.last_log_term, request.last_log_index
        mine = self.log[-1].term, len(self.log) - 1
        if not unspent or theirs < mine:
            return False
        self.remember(self.term, request.candidate_id)
        self.wait()
        return True

    def count_vote(self, voter: ServerId) -> None:
        self.votes.add(voter)
        if 2 * len(self.votes) > len(self.peers) + 1:
            self.role, self.leader = Role.LEADER, self.id
            self.next = dict.fromkeys(self.peers, len(self.log))
            self.match = dict.fromkeys(self.peers, 0)
            self.stop_timer("election")
            self.broadcast()

    # ---- leaders

    def on_command(self, command: Any) -> None:
        self.write(len(self.log), [Entry(self.term, command)])
        self.count_copies()
        self.broadcast()

    def broadcast(self) -> None:
        for peer in self.peers:
            self.replicate(peer)
        self.set_timer("heartbeat", self.config.heartbeat_ms)

    def replicate(self, peer: ServerId) -> None:
        first = self.next[peer]
        entries = tuple(self.log[first : first + BATCH])
        before = first - 1, self.log[first - 1].term
        self.sent[peer] = first - 1 + len(entries)
        request = AppendEntries(self.term, self.id, *before, entries, self.commit_index)
        self.send(peer, request)

    def on_reply(self, peer: ServerId, reply: AppendEntriesReply) -> None:
        if reply.success:
            self.advance(peer, self.sent[peer])
        else:
            self.go_back(peer)

    def advance(self, peer: ServerId, index: Index) -> None:
        if index > self.match[peer]:
            self.match[peer] = index
            self.next[peer] = index + 1
            self.count_copies()
            if index + 1 < len(self.log):
                self.replicate(peer)

    def go_back(self, peer: ServerId) -> None:
        if self.next[peer] > self.match[peer] + 1:
            self.next[peer] -= 1
            self.replicate(peer)

    def count_copies(self) -> None:
        ends = sorted([len(self.log) - 1, *self.match.values()])
        index = ends[(len(ends) - 1) // 2]
        current = self.log[index].term == self.term
        if current and index > self.commit_index:
            self.commit(index)

    # ---- followers

    def accept(self, request: AppendEntries) -> bool:
        self.follow(request.leader_id)
        index = request.prev_log_index
        if not self.has(index, request.prev_log_term):
            return False
        for known, entry in enumerate(request.entries):
            if not self.has(index + known + 1, entry.term):
                self.write(index + known + 1, request.entries[known:])
                break
        self.learn_commit(request.leader_commit, index + len(request.entries))
        return True

    def follow(self, leader: ServerId) -> None:
        if self.role is Role.CANDIDATE:
            self.become_follower(self.term)
        self.leader = leader
        self.wait()

    def learn_commit(self, leader_commit: Index, last_new: Index) -> None:
        if leader_commit > self.commit_index:
            self.commit(min(leader_commit, last_new))

    def reply(self, term: Term, success: bool, request: AppendEntries) -> AppendEntriesReply:
        return AppendEntriesReply(term, self.id, success)

    # ---- the log

    def has(self, index: Index, term: Term) -> bool:
        return index < len(self.log) and self.log[index].term == term

    def write(self, index: Index, entries: Sequence[Entry]) -> None:
        self.log[index:] = entries
        self.save_entries(index, entries)

    def commit(self, index: Index) -> None:
        self.commit_index = index
        while self.last_applied < index:
            self.last_applied += 1
            self.apply_entry(self.last_applied)

    def apply_entry(self, index: Index) -> None:
        self.apply(index, self.log[index - 1])
