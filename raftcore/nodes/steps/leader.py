"""Checks how a leader handles replies and commits entries (§5.3, §5.4).

The leader is a node: another Raft implementation. `findings.violate` reports an unsafe step, and
`findings.depart` a safe step that differs from Figure 2.
"""

from collections.abc import Iterable
from statistics import median_low

from raftcore.nodes import protocol
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.step import LEADER_REQUESTS, CheckedStep
from raftcore.vocabulary.basic_types import LEADER, Index, ServerId
from raftcore.vocabulary.extension_messages import InstallSnapshotReply
from raftcore.vocabulary.messages import (
    AppendEntriesReply,
)
from raftcore.vocabulary.quorum import majority
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

_REPLIES = AppendEntriesReply, InstallSnapshotReply


class LeaderCheck:
    """Tracks what one node, as leader, has learned about each follower in its term.

    `me` is the node's state after the step, and `step.before` is its state before the step.
    """

    def __init__(self, step: CheckedStep, findings: Findings) -> None:
        self.me = step.me
        self.peers = step.peers
        self.step = step
        self.findings = findings
        self.enter_term()

    def enter_term(self) -> None:
        self.acknowledged = dict.fromkeys(self.peers, 0)
        """The highest index that each follower has named in a successful reply."""
        self.sent_up_to = dict.fromkeys(self.peers, 0)
        """The highest index that the leader has sent to each follower."""
        self._answered_up_to = dict.fromkeys(self.peers, 0)
        """The value of `sent_up_to` at each follower's latest successful reply.

        Some nodes' replies name no match_index. Their leader may still know which request a reply
        answers, from the reply's `round`. So a success may acknowledge all that was sent by then.
        """
        self._stale_replies: dict[ServerId, tuple[Index, str]] = {}
        """For each follower, the highest index that it has acknowledged in a reply of another term,
        and the description of that reply."""
        self._next_index: dict[ServerId, Index] = {}
        """The nextIndex that the leader reported in its previous step."""
        self._match_index: dict[ServerId, Index] = {}
        """The matchIndex that the leader last reported."""

    def check_step(self, state: protocol.State) -> None:
        """Check the leader's nextIndex, matchIndex and commitIndex."""
        me = self.me
        reply = self.step.message
        if isinstance(reply, _REPLIES) and reply.term == me.current_term:
            self.check_reply(reply, state)
        elif type(reply) is AppendEntriesReply:
            self.note_stale_reply(reply)
        if state.match_index and state.match_index != self._match_index:
            self._check_match_index(state.match_index)
            self._match_index = dict(state.match_index)
        self._next_index = dict(state.next_index or ())
        has_committed = me.commit_index > self.step.before.commit_index
        sender_has_uncommitted = self.acknowledged.get(self.step.source, 0) > me.commit_index
        if not has_committed and not sender_has_uncommitted:
            return  # nothing was committed, and this step's sender gives no reason to commit
        # The leader should commit what a majority has certainly acknowledged. It must not commit
        # more than a majority may have acknowledged, on the most generous reading of the replies.
        majority_index = self._on_majority(self.acknowledged.values())
        if has_committed and me.commit_index > self._on_majority(map(self._may_match, self.peers)):
            self.findings.violate(
                SafetyRule.LEADER_COMMIT,
                f"raised its commitIndex to {me.commit_index} after {self.step.input_text}, but "
                f"{self.why_no_majority(me.commit_index)}",
            )
        elif majority_index > me.commit_index and me.log.term_at(majority_index) == me.current_term:
            self.findings.depart(
                ProgressRule.LEADER_COMMIT,
                f"has commitIndex {me.commit_index}, although {self._acknowledgements_text}. So "
                f"a majority that includes the leader has index {majority_index}, which is from "
                "this term",
                about_source=False,
            )

    def note_stale_reply(self, reply: AppendEntriesReply) -> None:
        """Remember a reply of another term, which may explain a later commit."""
        highest, _ = self._stale_replies.get(self.step.source, (0, ""))
        if reply.success and reply.match_index > highest:
            self._stale_replies[self.step.source] = reply.match_index, self.step.input_text

    def why_no_majority(self, index: Index) -> str:
        """Explain who has acknowledged this index, and which stale reply may have been counted."""
        size = len(self.peers) + 1
        lagging_peers = [peer for peer in self.peers if self.acknowledged[peer] < index]
        holders = size - len(lagging_peers)
        facts = (
            f"{self._acknowledgements_text}. With the leader, that is {holders} of {size} servers"
        )
        stale_replies = [
            text
            for peer, (stale_index, text) in self._stale_replies.items()
            if peer in lagging_peers and stale_index >= index
        ]
        if stale_replies and holders + len(stale_replies) >= majority(size):
            advice = "Count only replies of the current term"
            return f"{facts}. It had received {stale_replies[-1]}. {advice}"
        return f"{facts}, and a majority is {majority(size)}"

    def _on_majority(self, followers: Iterable[Index]) -> Index:
        """The highest index on a majority, if the followers have reached these indexes."""
        last_index = self.me.log.last_index
        return min(median_low([last_index, *followers]), last_index)

    def _may_match(self, peer: ServerId) -> Index:
        """The highest matchIndex that the follower's replies justify.

        If no reply has named an index, a success may cover everything that had been sent by then.
        """
        return self.acknowledged[peer] or self._answered_up_to[peer]

    def check_reply(
        self, reply: AppendEntriesReply | InstallSnapshotReply, state: protocol.State
    ) -> None:
        """Check how a leader handled a reply from its own term."""
        peer = self.step.source
        # A node need not report these indexes. One that is missing is None, and is not checked.
        next_index = (state.next_index or {}).get(peer)
        match_index = (state.match_index or {}).get(peer)
        if isinstance(reply, AppendEntriesReply) and not reply.success:
            self._check_refusal(reply.prev_log_index, next_index)
            return
        if isinstance(reply, AppendEntriesReply):
            index = reply.match_index
            self._answered_up_to[peer] = self.sent_up_to[peer]
        else:
            index = reply.last_included_index
        self.acknowledged[peer] = max(self.acknowledged[peer], index)
        if match_index is not None and match_index < index:
            text = f"has matchIndex {match_index} for {peer} after {self.step.input_text}"
            self.findings.depart(ProgressRule.RAISE_MATCH_INDEX, f"{text}. Raise it to {index}")
        elif next_index is not None and next_index <= index:
            text = f"has nextIndex {next_index} for {peer} after {self.step.input_text}"
            self.findings.depart(ProgressRule.RAISE_NEXT_INDEX, f"{text}. Raise it to {index + 1}")

    def _check_refusal(self, refused_index: Index, next_index: Index | None) -> None:
        """Check that the leader goes back after a follower has refused this prevLogIndex."""
        peer = self.step.source
        base_index = self.me.log.base_index
        # Only a refusal of the current nextIndex, beyond what is acknowledged, needs a reaction.
        is_current = refused_index == self._next_index.get(peer, 0) - 1
        needs_reaction = is_current and refused_index > self.acknowledged[peer]
        probes = (
            message
            for target, message in self.step.sent
            if target == peer and isinstance(message, LEADER_REQUESTS)
        )
        # An InstallSnapshot has no prev_log_index, and counts as going back to index 0.
        goes_back = any(getattr(probe, "prev_log_index", 0) < refused_index for probe in probes)
        if not needs_reaction or goes_back:
            return
        # A node that reports no nextIndex gets the benefit of the doubt.
        may_have_lowered_next_index = next_index is None or next_index <= refused_index
        if may_have_lowered_next_index:
            return
        text = f"has nextIndex {next_index} for {peer} after {self.step.input_text}"
        if refused_index <= base_index:
            advice = f"Its log begins after index {base_index}, so send the snapshot"
            self.findings.depart(ProgressRule.SEND_SNAPSHOT, f"{text}. {advice}")
        else:
            advice = "Lower nextIndex after a refusal, and try again"
            self.findings.depart(ProgressRule.LOWER_NEXT_INDEX, f"{text}. {advice}")

    def _check_match_index(self, match_index: dict[ServerId, Index]) -> None:
        me = self.me
        for peer, acknowledged in self.acknowledged.items():
            index = match_index.get(peer, 0)
            if index <= max(self._may_match(peer), self._match_index.get(peer, 0)):
                continue
            if self.step.before.role is LEADER:
                reply = self.step.message
                if isinstance(reply, _REPLIES) and reply.term < me.current_term:
                    advice = "Ignore a reply of an earlier term"
                else:
                    advice = "Take matchIndex from the index that a successful reply names"
                self.findings.violate(
                    SafetyRule.MATCH_INDEX,
                    f"raised its matchIndex for {peer} to {index} after {self.step.input_text}, "
                    f"but in term {me.current_term} {peer} has acknowledged only index "
                    f"{acknowledged}. {advice}",
                )
                continue
            text = (
                f"became leader of term {me.current_term} with matchIndex {index} for {peer}. "
                "Reset matchIndex to 0 after each election"
            )
            if index > self.step.before.commit_index:
                self.findings.violate(SafetyRule.MATCH_INDEX, text)
            else:  # a matchIndex this low can't commit anything new
                self.findings.depart(ProgressRule.RESET_MATCH_INDEX, text, about_source=False)

    @property
    def _acknowledgements_text(self) -> str:
        listing = ", ".join(f"{peer} up to {index}" for peer, index in self.acknowledged.items())
        return f"in term {self.me.current_term} its followers have acknowledged: {listing}"
