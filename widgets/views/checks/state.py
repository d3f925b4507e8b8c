"""What the browser gets to draw the checks."""

from typing import Literal, NotRequired, TypeAlias, TypedDict

VerdictName: TypeAlias = Literal["holds", "broken", "idle", "skipped", "ahead", "unknown", "waits"]
"""The verdict on a property. Besides "holds" and "broken", it can be:

- "idle": nothing has happened yet that could violate the property.
- "skipped": it is not checked for this Raft, or in this run.
- "ahead": it is violated later than the moment shown.
- "unknown": the check would take too long, or can't tell.
- "waits": it is checked when the run is paused.
"""


class InvariantState(TypedDict):
    """A property and its verdict.

    Attributes:
        about: An explanation of the property.
        at_ms: When it will be violated, if its state is "ahead".
    """

    name: str
    about: str
    state: VerdictName
    at_ms: NotRequired[float]


class EvidenceState(TypedDict):
    """An event that shows a violation."""

    position: int
    at_ms: float
    text: str


class RuleDifferenceState(TypedDict):
    """How a user's rule differs from Raft's.

    Attributes:
        values: Rows of a name, the user's value and Raft's.
        given: Rows of a field of the state or the request, and its value.
        explanation: What the rule raised, or why Raft behaves as it does, or "".
    """

    values: list[list[str]]
    given: list[list[str]]
    explanation: str


class ViolationState(TypedDict):
    """A violation and the events that show it."""

    property: str
    at_ms: float
    sentence: str
    events: list[EvidenceState]
    difference: NotRequired[RuleDifferenceState]


class FindingState(TypedDict):
    """A finding that is not a violation."""

    title: str
    sentence: str
    events: list[EvidenceState]


class ChecksState(TypedDict):
    """All verdicts up to the moment shown.

    Attributes:
        history: The verdict on the linearizability of the clients' history.
        broken: The violations to show with their evidence.
        compared: The first violation of the run that is shown beside this one.
        overdue: A liveness problem, if there is one.
        unchecked: The lease reads that Raft does not guarantee, if there are any.
    """

    invariants: list[InvariantState]
    history: InvariantState
    broken: list[ViolationState]
    compared: FindingState | None
    overdue: FindingState | None
    unchecked: FindingState | None
