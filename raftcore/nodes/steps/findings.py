"""Turns what the checks of a step find into events, without repeating them too often.

A node is another Raft implementation, whose steps the lab compares with Figures 2 and 13.
"""

from raftcore.nodes.steps.step import CheckedStep
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.step_rules import ProgressRule, SafetyRule

REPEAT_MS = 1_000.0
"""Within a term, the same finding about the same peer is emitted at most this often."""


class Findings:
    """The findings about one node. Each `text` is a sentence without the server's name."""

    def __init__(self, step: CheckedStep) -> None:
        self.me = step.me
        self.step = step
        self._step_findings: list[ev.Event] = []
        """The findings of the current step."""
        self._reported_ms: dict[tuple[SafetyRule | ProgressRule, ServerId | None], float] = {}
        """When each rule was last reported in this term, by the peer that it concerned."""

    def enter_term(self) -> None:
        self._reported_ms.clear()

    def violate(self, rule: SafetyRule, text: str) -> None:
        """Report an unsafe step. Only its first violation counts, as the others follow from it."""
        me = self.me
        if any(type(finding) is ev.UnsafeStep for finding in self._step_findings):
            return
        if self._claim_report(rule, None):
            self._step_findings.append(ev.UnsafeStep(me.now_ms, me.id, rule, f"{me.id} {text}"))

    def depart(self, rule: ProgressRule, text: str, about_source: bool = True) -> None:
        """Report a step that is safe, but differs from the figures.

        `about_source` says whether the finding concerns the sender of the step's message.
        """
        me = self.me
        peer = self.step.source if about_source and self.step.source else None
        if self._claim_report(rule, peer):
            sentence = f"{me.id} {text}"
            self._step_findings.append(
                ev.Departed(me.now_ms, me.id, rule, sentence, me.current_term, peer)
            )

    def emit(self) -> None:
        """Insert the step's findings before its other events, which are their effects."""
        if self._step_findings:
            first = self.step.before.event_count
            self.me.events[first:first] = self._step_findings
            self._step_findings = []

    def _claim_report(self, rule: SafetyRule | ProgressRule, peer: ServerId | None) -> bool:
        """Record that this finding is reported now; return False if it is too soon to repeat it."""
        now_ms = self.me.now_ms
        reported_ms = self._reported_ms.get((rule, peer))
        if reported_ms is not None and now_ms < reported_ms + REPEAT_MS:
            return False
        self._reported_ms[rule, peer] = now_ms
        return True
