"""Checks how a node grants and counts votes (§5.2, §5.4.1).

A node is another Raft implementation. `findings.violate` reports an unsafe step, and
`findings.depart` a safe step that differs from Figure 2.
"""

from raftcore.nodes.message_format import quoted
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.step import CheckedStep
from raftcore.vocabulary.basic_types import CANDIDATE, LEADER
from raftcore.vocabulary.messages import (
    Message,
    RequestVote,
    RequestVoteReply,
)
from raftcore.vocabulary.quorum import majority
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

ONLY_GRANTED = "Count only granted votes"
"""The advice for a node that counts a refusal as a vote."""


class ElectionCheck:
    """Tracks the votes that one node has given and received.

    `me` is the node's state after the step, and `step.before` is its state before the step.
    """

    def __init__(self, step: CheckedStep, findings: Findings) -> None:
        self.me = step.me
        self.peers = step.peers
        self.step = step
        self.findings = findings
        self._vote_term = step.me.current_term
        """The term in which the node gave the vote that it reports."""
        self.led_term = 0
        """The latest term in which the node was leader, or had the votes of a majority."""
        self.enter_term()

    def enter_term(self) -> None:
        self._votes = {self.me.id}
        """The servers that have voted for the node, if it is a candidate in this term."""
        self._invalid_votes: dict[str, list[str]] = {}
        """Descriptions of the replies that must not count, oldest first. They are grouped by
        what is wrong with them: each key is the advice for a node that counts such a reply."""

    def check_vote_is_reset(self) -> None:
        """Check that the node does not carry its vote over into a new term."""
        me = self.me
        before = self.step.before
        # An unchanged votedFor is fine if the node may have voted for the same server again.
        raised_term_itself = getattr(self.step.message, "term", 0) < me.current_term
        started_election = me.voted_for == me.id and raised_term_itself
        granted_to = [
            target for target, message in self.step.sent if getattr(message, "vote_granted", False)
        ]
        may_be_new = started_election or me.voted_for in (None, self.step.source, *granted_to)
        if me.voted_for != before.voted_for or may_be_new:
            self._vote_term = me.current_term
        else:
            self.findings.depart(
                ProgressRule.RESET_VOTE,
                f"entered term {me.current_term} and still reports {self._vote_text}. Reset "
                "votedFor when the term grows",
            )

    def check_request_vote(self, request: RequestVote, reply: Message | None) -> None:
        """Check that the node grants or refuses its vote as Figure 2 says."""
        me = self.me
        before = self.step.before
        sender_is_behind = me.log.is_ahead_of(request.last_log_index, request.last_log_term)
        old_vote_expired = before.term < request.term or self._vote_term < request.term
        had_voted_for_sender = before.voted_for == self.step.source and not old_vote_expired
        may_vote = old_vote_expired or had_voted_for_sender or before.voted_for is None
        if getattr(reply, "vote_granted", False):
            if sender_is_behind and not had_voted_for_sender:
                self.findings.violate(
                    SafetyRule.ELECTION_RESTRICTION,
                    f"granted {self.step.input_text}, but {self.step.log_end_text}. Vote only for "
                    "a log that is at least as up-to-date: compare the last terms, and then the "
                    "lengths",
                )
        elif not sender_is_behind and may_vote:
            verb = "refused" if reply else "did not give"
            refusal = f"{verb} {self.step.source} its vote in term {request.term}"
            if me.voted_for and self._vote_term < request.term:
                text = (
                    f"{refusal}. It reports {self._vote_text}. Reset votedFor when the term grows"
                )
            else:
                text = (
                    f"{refusal}, although it had not voted for another server and "
                    f"{quoted(request)} is up-to-date: {self.step.log_end_text}"
                )
            self.findings.depart(ProgressRule.GRANT_VOTE, text)
        elif request.term == before.term and self.step.has_reset_timer:
            self.findings.depart(
                ProgressRule.LEAVE_ELECTION_TIMER,
                f"reset its election timer although it refused {self.step.input_text}. Only the "
                "current leader or a granted vote resets it",
            )

    def check_candidate(self) -> None:
        """Check that a candidate becomes leader exactly when a majority has voted for it."""
        me = self.me
        reply = self.step.message
        if me.current_term != self.step.before.term:
            return
        votes = self._votes
        advice = self._record_reply(reply) if type(reply) is RequestVoteReply else ""
        has_majority = self._is_majority(len(votes))
        if has_majority:  # the node may become leader and step down within one later step
            self.led_term = me.current_term
        tally = f"in term {me.current_term} with the votes of {', '.join(sorted(votes))}"
        if me.role is LEADER and not has_majority:
            # If no invalid replies explain this, leave it to the invariant Elected by Majority.
            if miscount := self._miscounted_text(advice):
                self.findings.violate(
                    SafetyRule.COUNT_VOTES,
                    f"became leader {tally}, which is not a majority of the "
                    f"{len(self.peers) + 1} servers. {miscount}",
                )
        elif me.role is CANDIDATE and has_majority:
            self.findings.depart(
                ProgressRule.LEAD,
                f"is still a candidate {tally}, which is a majority of the "
                f"{len(self.peers) + 1} servers. {self.step.unused_majority_text}",
                about_source=False,
            )

    def _is_majority(self, count: int) -> bool:
        return count >= majority(len(self.peers) + 1)

    def _miscounted_text(self, advice: str) -> str:
        """Describe the invalid replies that would complete its majority; "" if none would.

        Args:
            advice: What `_record_reply` returned for the reply that made the node leader.
                It is "" if that reply was valid.
        """
        vote_count = len(self._votes)
        if advice and self._is_majority(vote_count + len(self._invalid_votes[advice])):
            return f"It had just received {self._invalid_votes[advice][-1]}. {advice}"
        # refusals are common, so an earlier one is no evidence that it was counted
        invalid_grants = [
            texts
            for their_advice, texts in self._invalid_votes.items()
            if their_advice != ONLY_GRANTED
        ]
        if not self._is_majority(vote_count + sum(map(len, invalid_grants))):
            return ""
        return f"It had also received {', and '.join(texts[-1] for texts in invalid_grants)}"

    def _record_reply(self, reply: RequestVoteReply) -> str:
        """Record a reply. If it must not count, return the advice for a node that counts it."""
        description = self.step.input_text
        if not reply.vote_granted:
            advice = ONLY_GRANTED
        elif reply.term != self.me.current_term:
            advice = "A vote counts once, in the term in which it was cast, and in no other"
        elif self.step.source in self._votes:
            advice = "Count each voter once"
            description += " a second time"
        else:
            self._votes.add(self.step.source)
            return ""
        self._invalid_votes.setdefault(advice, []).append(description)
        return advice

    @property
    def _vote_text(self) -> str:
        return f"votedFor {self.me.voted_for}, from term {self._vote_term}"
