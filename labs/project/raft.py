"""Your Raft, for one server. So far it starts and does nothing. See 01_elections.ipynb."""

from raftcore.nodes import (
    AppendEntries,
    AppendEntriesReply,
    Entry,
    InstallSnapshot,
    InstallSnapshotReply,
    Node,
    RequestVote,
    RequestVoteReply,
    Role,
    Snapshot,
    State,
)


class Raft(Node):
    def on_start(self, saved):
        """Part 1: start as a follower. Part 3: continue with what was saved."""
        self.role = Role.FOLLOWER
        self.current_term = 0
        self.voted_for = None
        self.leader_id = None
        self.log = []
        self.commit_index = 0

    def on_timer(self, name):
        """Part 1: the timer with this name has run out."""

    def on_message(self, source, message):
        """Part 1: a message has arrived from the server `source`."""

    def on_command(self, command):
        """Part 2: this server leads, and a client has a command."""

    def on_snapshot(self, snapshot):
        """Part 4: the store offers a snapshot."""

    def report(self):
        """The lab calls this after each of the methods above, to show and check this server."""
        return State(
            role=self.role,
            current_term=self.current_term,
            voted_for=self.voted_for,
            leader_id=self.leader_id,
            commit_index=self.commit_index,
            last_log_index=len(self.log),
        )
