"""Checks that a node keeps its timers running, and acts when they expire (§5.2).

A node is another Raft implementation. It may name its timers as it likes, but only those called
"election" and "heartbeat" can be checked.
"""

from raftcore.nodes.protocol import ELECTION, HEARTBEAT
from raftcore.nodes.steps.findings import Findings
from raftcore.nodes.steps.step import CheckedStep
from raftcore.vocabulary.basic_types import LEADER
from raftcore.vocabulary.extension_messages import PreVote
from raftcore.vocabulary.messages import (
    RequestVote,
)
from raftcore.vocabulary.step_rules import ProgressRule


class TimerCheck:
    """Tracks one node's election and heartbeat timers."""

    def __init__(self, step: CheckedStep, findings: Findings) -> None:
        self.me = step.me
        self.peers = step.peers
        self.step = step
        self.findings = findings
        self._timer_names: set[str] = set()
        """Which of the names "election" and "heartbeat" the node has used."""
        self._timeout_ms: float | None = None
        """The timeout that the node set when it last started an election."""

    def check_timeout(self, name: str) -> None:
        """Check what the node did when this timer expired."""
        me = self.me
        before = self.step.before
        if not self.peers:
            return
        if name == HEARTBEAT and me.role is LEADER and not self.step.sent:
            self.findings.depart(
                ProgressRule.SEND_HEARTBEATS, f"sent nothing after {self.step.input_text}"
            )
        sent_types = {type(message) for _, message in self.step.sent}
        is_timeout = name == ELECTION and name in self._timer_names and before.role is not LEADER
        if not is_timeout or PreVote in sent_types:
            return
        if RequestVote not in sent_types or me.current_term == before.term:
            self.findings.depart(
                ProgressRule.START_ELECTION,
                f"did not ask for votes in a new term when its election timer ran out in term "
                f"{before.term}",
            )
        timeouts_ms = [
            timer.after_ms for timer in self.step.output.timers if timer.name == ELECTION
        ]
        shortest, longest = me.config.election_timeout_ms
        timeout_ms = timeouts_ms[-1] if timeouts_ms else None
        should_vary = shortest < longest
        if timeout_ms and timeout_ms == self._timeout_ms and should_vary:
            self.findings.depart(
                ProgressRule.RANDOM_TIMEOUT,
                f"set an election timeout of {timeout_ms:g} ms twice in a row. Draw a "
                "new random one each time",
            )
        self._timeout_ms = timeout_ms

    def check_running(self) -> None:
        """Check that the timer of the node's role is running, unless it uses other names."""
        me = self.me
        timer = HEARTBEAT if me.role is LEADER else ELECTION
        if timer in me.timers:
            self._timer_names.add(timer)
        elif not self.peers or (me.timers and timer not in self._timer_names):
            return  # a sole server needs no timer, and one with another name may do the job
        elif me.role is LEADER:
            text = f"leads term {me.current_term} without a timer for its next heartbeats"
            self.findings.depart(ProgressRule.SEND_HEARTBEATS, text, about_source=False)
        else:
            self.findings.depart(
                ProgressRule.KEEP_ELECTION_TIMER,
                f"is a {me.role.value} in term {me.current_term} without an election timer, so it "
                "will not start an election",
                about_source=False,
            )
