"""The result of a check that failed."""

from typing import NamedTuple

from msgspec import Struct

from raftcore.vocabulary.basic_types import Index, ServerId, Term


class NamedEntry(NamedTuple):
    """An entry in one server's log that a violation names."""

    server: ServerId
    log_index: Index
    term: Term


class Violation(Struct, frozen=True):
    """A property that does not hold in a run.

    Attributes:
        property: The property's name, such as "Election Safety".
        at_ms: When the violation was detected, in simulated milliseconds.
        sentence: What happened.
        servers: The servers involved.
        evidence: The trace positions of the events that show it. The last is the violation itself.
        section: Where the paper or the thesis states the property, or "".
        index: The log index that the sentence is about, or None.
        entries: The log entries that the sentence names. The lab marks them.
    """

    property: str
    at_ms: float
    sentence: str
    servers: tuple[ServerId, ...]
    evidence: tuple[int, ...]
    section: str = ""
    index: Index | None = None
    entries: tuple[NamedEntry, ...] = ()

    def headline(self) -> str:
        """What has happened, in a few words."""
        return f"{self.property} is violated"

    def __repr__(self) -> str:
        return f"<{type(self).__name__}: {self}>"

    def __str__(self) -> str:
        section = f" ({self.section})" if self.section else ""
        return f"{self.property}{section}, at {self.at_ms:,.1f} ms: {self.sentence}"


class ComparedValue(NamedTuple):
    """A table row with a value on which a custom rule and its reference disagree."""

    name: str
    actual: str
    expected: str


class RuleDifference(Violation, frozen=True, kw_only=True):
    """A call in which a custom rule did not do what its reference does.

    The reference is the rule that it is compared with, usually Raft's own.

    Attributes:
        rule: The rule's name.
        values: What differs.
        given: Names and values: the state that matters, and the fields of the rule's request.
        error: What one of the two rules raised, or "".
        reason: A sentence about why the reference behaves as it does, or "".
    """

    rule: str
    values: tuple[ComparedValue, ...]
    given: tuple[tuple[str, str], ...]
    error: str = ""
    reason: str = ""

    def headline(self) -> str:
        return f"Your {self.rule} differs from Raft's"


class RuleFailure(Violation, frozen=True):
    """A custom rule that raised, did not return, or is not deterministic.

    Attributes:
        property: The failure's short name, taken from RuleError.finding.
        line: The source line where a user's own Raft raised or panicked, or "". Failures at
            different lines count as different failures.
        problem: Copied from RuleError.problem.
        timed_out: Copied from RuleError.timed_out.
    """

    line: str = ""
    problem: str = ""
    timed_out: bool = False

    def headline(self) -> str:
        return self.property

    def __str__(self) -> str:
        return f"{self.sentence}, at {self.at_ms:,.1f} ms"
