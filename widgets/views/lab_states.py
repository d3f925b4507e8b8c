"""The states of the other views, which are sent to the browser. `python -m widgets.js.write_types` writes them for the JavaScript."""

from typing import Literal, NotRequired, TypeAlias, TypedDict

from raftcore.vocabulary.basic_types import ClientId, ServerId
from widgets.play.commands import AutopilotStrength
from widgets.text.cluster_status import Tone

AnswerKind: TypeAlias = Literal["choice", "several", "number", "order"]
VerdictName: TypeAlias = Literal["holds", "broken", "idle", "ahead", "unknown", "waits"]

# ---- events, checks, status


class EventLine(TypedDict):
    """An event in the feed. position: in the trace. refused: whether one may ask why."""

    position: int
    at_ms: float
    kind: str
    who: list[str]
    text: str
    refused: NotRequired[bool]


class EventFeedState(TypedDict):
    """The latest events, newest first."""

    kinds: list[str]
    servers: list[ServerId]
    lines: list[EventLine]
    playing: bool


class InvariantState(TypedDict):
    """A property and its verdict. at_ms: when it will be violated, if its state is "ahead"."""

    name: str
    about: str
    state: VerdictName
    at_ms: NotRequired[float]


class EvidenceState(TypedDict):
    """An event that shows a violation."""

    position: int
    at_ms: float
    text: str


class ViolationState(TypedDict):
    """A violation and the events that show it."""

    property: str
    at_ms: float
    sentence: str
    events: list[EvidenceState]


class FindingState(TypedDict):
    """A finding that is no violation."""

    title: str
    sentence: str
    events: list[EvidenceState]


class ChecksState(TypedDict):
    """All verdicts up to the moment shown."""

    invariants: list[InvariantState]
    history: InvariantState
    broken: list[ViolationState]
    overdue: FindingState | None
    unchecked: FindingState | None


class ForkProgressState(TypedDict):
    """A fork that is being made, with the share that is done."""

    share: float
    text: str


class StatusState(TypedDict):
    """Notices, and the cluster's state in words. past: whether an earlier moment is shown. unclear: whether one may ask why."""

    notice: str
    confirmation: str
    question: str
    forking: ForkProgressState | None
    past: bool
    introducing: bool
    text: str
    tone: Tone
    unclear: bool


class NarrationState(TypedDict):
    """What has just happened, and what that is about. message: 0 for none. entry: an index in the log of `servers[0]`, 0 for none."""

    text: str
    servers: list[str]
    message: int
    entry: int
    playing: bool
    has_previous: bool
    has_next: bool


# ---- commands, time, runs


class ReadModeState(TypedDict):
    """A read mode to select. mode: "" stands for the configured one."""

    mode: str
    label: str
    about: str


class PendingState(TypedDict):
    """An operation that waits for its outcome."""

    client: ClientId
    text: str


class OutcomeState(TypedDict):
    """An operation's outcome. ok: None if it is unknown."""

    text: str
    ok: bool | None


class CommandBarState(TypedDict):
    """What clients can send, and the outcomes of what they sent."""

    servers: list[ServerId]
    clients: list[ClientId]
    reads: list[ReadModeState]
    pending: list[PendingState]
    outcomes: list[OutcomeState]


class ClipboardState(TypedDict):
    """The latest text to be copied, and how many there have been."""

    text: str
    number: int


class RecipeState(TypedDict):
    """A situation to start from, and what to watch in it."""

    name: str
    group: str
    watch: str


class TransportState(TypedDict):
    """The moment shown, and the run around it. frame: its number.

    seed: in decimal digits, or "" if it is not shown. recipe: the name of the one that the run began with, or "".
    """

    frame: int
    now_ms: float
    end_ms: float
    past: bool
    can_continue: bool
    playing: bool
    speed: float
    autopilot: AutopilotStrength
    seed: str
    recipe: str
    clipboard: ClipboardState


class OverviewState(TypedDict):
    """A whole run. terms: (begin_ms, term, leader, led from, led until); marks: (at_ms, kind, text)."""

    terms: list[tuple[float, int, str, float | None, float | None]]
    marks: list[tuple[float, Literal["fault", "violation"], str]]


class ChallengeState(TypedDict):
    """A challenge, and how the run that is shown does in it.

    seed: in decimal digits. points, lesson: "" until it is solved. allowed: "" from then on.
    """

    name: str
    seed: str
    goal: str
    allowed: str
    hints: list[str]
    status: str
    actions: str
    points: str
    lesson: str
    verdict: Literal["open", "solved", "over"]


class BranchState(TypedDict):
    """A run of the lab, from `at_ms` of its parent to `end_ms`."""

    number: int
    name: str
    parent: int | None
    at_ms: float
    end_ms: float


class DifferenceState(TypedDict):
    """Where two runs first differ; at_ms is None if they do not."""

    at_ms: float | None
    text: str
    events: list[str]


class ForkTreeState(TypedDict):
    """All runs, if there are several."""

    branches: list[BranchState]
    now_ms: float
    selected: int
    compared: int | None
    first_difference: DifferenceState | None


class RunTitleState(TypedDict):
    """The title of a run that is shown beside another one."""

    shown: bool
    run: int
    name: str
    at: str
    selected: bool


class SessionState(TypedDict):
    """A client's session. differing: the servers that remember something else than the leader."""

    client: ClientId
    number: int
    sequence_num: int
    left_ms: float
    differing: list[ServerId]


class LeaseState(TypedDict):
    """What is left of the leader's lease."""

    leader: ServerId
    left_ms: float
    share: float


class SessionsState(TypedDict):
    """Sessions, reads and the lease. more: how many sessions are not shown."""

    sessions: list[SessionState]
    more: int
    reads: list[str]
    lease: LeaseState | None


class TimelineState(TypedDict):
    """The moment shown, the run's end, and the length of time to show. drawing: changes with each new drawing."""

    at_ms: float
    end_ms: float
    span_ms: float
    drawing: int


class TabState(TypedDict):
    """A tab of the drawer. note: how much is behind it."""

    title: str
    note: str
    alarming: bool


class DrawerState(TypedDict):
    """The tabs, in order."""

    tabs: list[TabState]


class ChoicesState(TypedDict):
    """The successors of a state of the model, and the path to it."""

    choices: list[str]
    taken: list[str]
    path: str
    violation: str
    notice: str


class VerdictState(TypedDict):
    """Whether an answer is right, and why. solution: the right options."""

    right: bool
    title: str
    sentences: list[str]
    solution: list[str]


class PredictionState(TypedDict):
    """A question, and once it is answered the verdict.

    seed: that of the situation; None if a cluster was given. facts: what one must know besides the picture. unit: that of a number.
    can_show: whether the run continues.
    """

    question: str
    seed: int | None
    facts: str
    kind: AnswerKind
    options: list[str]
    unit: str
    given: str | float | list[str] | None
    verdict: VerdictState | None
    can_show: bool
    notice: str
