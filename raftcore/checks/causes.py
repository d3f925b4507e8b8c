"""Names of the failures in which a run makes no progress or sends too much, and their causes.

Only a `NodeDiagnosis` (user_code/common/node_plugin.py) finds causes. Reports and views show them.
"""

from msgspec import Struct

from raftcore.checks.liveness.convergence import ANSWERED, CONVERGENCE
from raftcore.checks.violation import Violation
from raftcore.vocabulary.basic_types import ServerId

NO_LEADER = "No leader"
DEPOSED = "Leader does not stay"
NO_ANSWER = "No answer"
NOT_APPLIED = "Not applied"
TOO_MANY_MESSAGES = "Too many messages"
TOO_MANY_BYTES = "Too many bytes"

STUCK = NO_LEADER, NO_ANSWER, NOT_APPLIED, CONVERGENCE, ANSWERED
"""The failures in which a run has stopped making progress."""


class Cause(Struct, frozen=True):
    """The probable cause of a failure or, if none is known, an observation made before it.

    Attributes:
        at_ms: The time of the step that caused the failure. If no such step is known, this is when
            a stuck run last made progress, or, for other runs, when the failure occurred.
        sentence: What happened.
        servers: The server that took the step; empty without such a step.
        rule: The rule that the step broke, as a phrase that can follow "Does not", or "".
        is_likely: Whether there is evidence that this has caused the failure.
    """

    at_ms: float
    sentence: str
    servers: tuple[ServerId, ...] = ()
    rule: str = ""
    is_likely: bool = False

    @property
    def heading(self) -> str:
        return "Likely cause" if self.is_likely else "Observed"

    def __str__(self) -> str:
        when = f", at {self.at_ms:,.1f} ms" if self.servers else ""
        return f"{self.heading}{when}: {self.sentence}."


class Diagnosis(Struct, frozen=True):
    """A violation together with its cause.

    Attributes:
        cause: None if nothing is known beyond what the violation says.
    """

    violation: Violation
    cause: Cause | None

    @property
    def begin(self) -> Cause | Violation:
        """Where the trouble began: the cause if one is known, otherwise the violation."""
        return self.cause or self.violation

    @property
    def name(self) -> str:
        """The mistake in a few words, without servers and times."""
        rule = self.cause and self.cause.rule
        return f"Does not {rule}" if rule else str(self.violation.property)

    def __repr__(self) -> str:
        return f"<Diagnosis: {self}>"

    def __str__(self) -> str:
        if self.cause is None:
            return str(self.violation)
        if self.cause.is_likely:
            return f"{self.cause} Effect: {self.violation}"
        return f"{self.violation}. The cause is unknown. {self.cause}"
