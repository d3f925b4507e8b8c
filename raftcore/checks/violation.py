"""The result of a check that failed."""

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId


class Violation(Struct, frozen=True):
    """A property that does not hold.

    property: its name.
    at_ms: when this was detected, in simulated milliseconds.
    sentence: what happened.
    servers: those involved.
    evidence: positions in the trace of the events that show it, the last of which violates the
        property.
    section: of the paper or the thesis, "" if the property is not from there.
    index: of the entry that the sentence names, where the evidence is about other entries too.
    """

    property: str
    at_ms: float
    sentence: str
    servers: tuple[ServerId, ...]
    evidence: tuple[int, ...]
    section: str = ""
    index: Index | None = None

    def headline(self) -> str:
        """What has happened, in a few words."""
        return f"{self.property} is violated"

    def __str__(self) -> str:
        return (
            f"{self.property}{f' ({self.section})' if self.section else ''}, "
            f"at {self.at_ms:,.1f} ms: {self.sentence}"
        )


class RuleFailure(Violation, frozen=True):
    """A custom rule that raised, did not return, or is not deterministic.

    property: its short name, as in RuleError.finding.
    line: where a node raised or panicked, or "". Failures at different lines are not the same.
    """

    line: str = ""

    def headline(self) -> str:
        return self.property

    def __str__(self) -> str:
        return f"{self.sentence}, at {self.at_ms:,.1f} ms"
