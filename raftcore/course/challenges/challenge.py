"""The definition of a challenge, and its starting situation for a seed.

A challenge's judge is a generator. It yields the status in words, and receives each event with the
cluster's view after its step. It returns a sentence once the goal is reached, or raises GoalMissed.
A status must be true of the view that came last. The final sentence stays on the screen while the
run goes on, so it says what has happened, and not what is.
A judge must not reread earlier events, or each event would take longer than the last.
"""

from collections.abc import Callable, Generator, Mapping
from typing import TypeAlias, get_args

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore._support.arguments import takes_one_argument
from raftcore._support.reprs import short_repr, summary
from raftcore.arguments.keywords import KeywordsOnly
from raftcore.arguments.scalars import check_count
from raftcore.cluster.api.cluster import Cluster
from raftcore.cluster.api.handle import simulation_of
from raftcore.errors import ConfigError
from raftcore.formats.migrations.scenarios import without_pins
from raftcore.formats.scenario import Scenario
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import (
    SWITCHES,
    Action,
    ChangeMembership,
    DelayMessage,
    DropMessage,
    DuplicateMessage,
    FlipBit,
    HoldMessage,
    Pause,
    ReleaseMessage,
    Resume,
    SetClockRate,
    SetConfig,
    SetDisk,
    SetLink,
    SetTimers,
    Submit,
    SwapRules,
    TakeSnapshot,
    TransferLeadership,
    Wipe,
    given_fields,
    method_name,
)
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import Event
from raftcore.vocabulary.validation import as_list

Judge: TypeAlias = Generator[str, tuple[Event, ClusterView], str]


class GoalMissed(Exception):
    """Raised by a judge when this run can no longer reach the goal. The message says why."""


MAX_POINTS = 10
MIN_POINTS = 5
"""The fewest points for a solution within the budget, however many extra actions it uses."""

LIMIT_MS = 60_000.0
"""The simulated time within which a challenge must be solved."""

ALL_ACTIONS: tuple[type[Action], ...] = get_args(Action)
SOLVED_EXAMPLE = "solved=lambda view: len(view.leaders) == 2"


class ChallengeSpec(Struct, metaclass=KeywordsOnly, frozen=True, kw_only=True):
    """A situation, and a goal to reach in it. `Challenge(spec)` opens it in a lab.

    Only `start`, `goal`, and one of `solved` and `judge` are required.

    Attributes:
        start: Builds the cluster from a seed, with ordinary actions. Every seed must be solvable,
            and none may solve itself.
        goal: The task. It may contain {leader}, the leader at the start, and {other}, the next
            server in the ring. Without a leader, these are S1 and S2.
        solved: Takes the cluster's view, and returns whether the goal is reached. It sees
            only states between steps, such as after a server has handled a message.
        judge: For a goal that depends on what happened before. It takes the view at the start, and
            returns a generator that receives each event with the view after its step.
        name: The title, and the key in CHALLENGES for a challenge that is listed there.
        allowed: The types of action that the student may use. Any other ends the attempt. By
            default, all. `SetConfig` may change only the timing, and not Raft's extensions.
        budget: The maximum number of actions. By default there is none.
        par: The number of actions in the model solution. Each further one costs a point. By
            default, every solution gets all points.
        hints: Hints, with the same placeholders as `goal`.
        solution: Solves the challenge. If a split vote can spoil it, 98 of 100 seeds are enough.
        section: The relevant section of the paper or the thesis.
        teaches: The lesson, in one sentence, which is shown once the challenge is solved.

    Raises:
        ConfigError: An argument is missing or invalid.

    Examples:
        >>> spec = ChallengeSpec(
        ...     start=lambda seed: Cluster(size=5, seed=seed),
        ...     goal="Get two servers to lead at the same time.",
        ...     solved=lambda view: len(view.leaders) == 2,
        ... )
    """

    start: Callable[[int], Cluster]
    goal: str
    solved: Callable[[ClusterView], object] | None = None
    judge: Callable[[ClusterView], Judge] | None = None
    name: str = "Challenge"
    allowed: tuple[type[Action], ...] = ALL_ACTIONS
    budget: int | None = None
    par: int | None = None
    hints: tuple[str, ...] = ()
    solution: Callable[[Cluster], None] | None = None
    section: str = ""
    teaches: str = ""

    def __post_init__(self) -> None:
        # start=Cluster is refused, since the class would take the seed as its size.
        if isinstance(self.start, type) or not takes_one_argument(self.start):
            raise ConfigError(
                f"start={short_repr(self.start)} must be a function that takes a seed and returns "
                "a new cluster, such as lambda seed: Cluster(size=5, seed=seed)"
            )
        if not isinstance(self.goal, str):
            raise ConfigError(
                f"goal={short_repr(self.goal)} must be the task in words; pass the function that "
                "tests it as solved"
            )
        if (self.solved is None) == (self.judge is None):
            raise ConfigError(f"a challenge needs either solved or judge, such as {SOLVED_EXAMPLE}")
        if self.solved is not None and not takes_one_argument(self.solved):
            raise ConfigError(f"solved must be a function of the view, such as {SOLVED_EXAMPLE}")
        allowed = as_list(self.allowed)
        if not allowed or not all(kind in ALL_ACTIONS for kind in allowed):
            raise ConfigError(
                f"allowed={short_repr(self.allowed)} must be a list of classes from raftcore, such "
                "as [Crash, Restart]"
            )
        force_setattr(self, "allowed", tuple(allowed))
        hints = as_list(self.hints)
        if hints is None or not all(isinstance(hint, str) for hint in hints):
            raise ConfigError(f"hints={short_repr(self.hints)} must be a list of sentences")
        force_setattr(self, "hints", tuple(hints))
        for name in ("budget", "par"):
            if getattr(self, name) is not None:
                check_count(name, getattr(self, name))

    def __repr__(self) -> str:
        return summary(self, "name", "section")

    @property
    def allowed_text(self) -> str:
        """The allowed actions in words; "" if all are allowed."""
        if self.allowed == ALL_ACTIONS:
            return ""
        return ", ".join(map(name_action, self.allowed))

    @property
    def lesson(self) -> str:
        """The sentence `teaches`, followed by the section of the paper."""
        if self.teaches and self.section:
            return f"{self.teaches.removesuffix('.')} ({self.section})."
        return self.teaches or self.section

    def allows(self, action: Action) -> bool:
        """Whether a student may take this action. Switching an extension is never allowed."""
        return isinstance(action, self.allowed) and not is_switch(action)

    def is_within_budget(self, used: int) -> bool:
        """Whether a student may use this number of actions."""
        return self.budget is None or used <= self.budget

    def points(self, used: int) -> int:
        """The points for a solution with this number of actions."""
        if not self.is_within_budget(used):
            return 0
        extra_actions = 0 if self.par is None else max(0, used - self.par)
        return max(MIN_POINTS, MAX_POINTS - extra_actions)


def _judge_by(solved: Callable[[ClusterView], object]) -> Judge:
    """Turn a condition on the view into a judge."""
    while True:
        _, view = yield "Not solved yet"
        if solved(view):
            return f"The goal was reached at {view.at_ms:,.0f} ms"


ACTION_NAMES: Mapping[type[Action], str] = {
    Pause: "Pause server",
    Resume: "Resume server",
    TransferLeadership: "Make leader",
    SetLink: "Cut or change a link",
    SetConfig: "change the Timing (under Panels, Settings)",
    SetTimers: "Align or Spread the timers (click a server, More …, Clock)",
    SetClockRate: "change a Clock (under More …)",
    SetDisk: "change a Disk (under More …)",
    ChangeMembership: "change the Members (under More …)",
    FlipBit: "Flip a bit (under More …, Disk)",
    Wipe: "Wipe disk (under More …, Disk)",
    TakeSnapshot: "take a Snapshot (under More …, Server)",
    SwapRules: "change the rules",
    Submit: "Submit a command",
    DropMessage: "Drop a message",
    DuplicateMessage: "Duplicate a message",
    HoldMessage: "Hold a message",
    ReleaseMessage: "Deliver a message",
    DelayMessage: "Delay a message",
}
"""The words with a capital letter are the labels of the lab's controls."""


def is_switch(action: Action) -> bool:
    return isinstance(action, SetConfig) and bool(given_fields(action, SWITCHES))


def name_action(kind: type[Action]) -> str:
    """What an action is called in a sentence, with the label of its control.

    >>> name_action(DropMessage), name_action(Pause)
    ('Drop a message', 'Pause server')
    """
    return ACTION_NAMES.get(kind) or method_name(kind).replace("_", " ").capitalize()


class Start:
    """The starting situation of a challenge for one seed.

    `position` is the number of events before the student's turn. Raises ConfigError if the
    challenge's `start` does not return a cluster, or if the goal is already reached.
    """

    def __init__(self, challenge: ChallengeSpec, cluster: Cluster) -> None:
        _require_cluster(cluster)
        if challenge.solved is not None and challenge.solved(cluster.view):
            raise ConfigError("solved is already true at the start, so there is nothing to solve")
        self.challenge = challenge
        self.scenario: Scenario = cluster.scenario
        self.at_ms = cluster.now_ms
        self.position = len(cluster.trace)
        self.view = cluster.view
        requests = simulation_of(cluster).requested_actions
        self.setup = [without_pins(request.action) for request in requests if not request.is_void]
        """The challenge's own actions, including those that it has scheduled for later."""

    def new_judge(self) -> Judge:
        """A judge for one attempt."""
        challenge = self.challenge
        if challenge.solved is not None:
            return _judge_by(challenge.solved)
        assert challenge.judge is not None  # a challenge has one of the two
        judge = challenge.judge(self.view)
        _require_generator(judge)
        return judge

    def text(self, template: str) -> str:
        """Fill the servers' names into a goal or a hint. Other braces stay as they are."""
        text = template
        names = in_ring_order(self.view)
        for placeholder, name in zip(("{leader}", "{other}"), names, strict=False):
            text = text.replace(placeholder, name)
        return text


def _require_generator(judge: object) -> None:
    if not isinstance(judge, Generator):
        raise ConfigError(f"judge must return a generator; for a condition, pass {SOLVED_EXAMPLE}")


def _require_cluster(cluster: object) -> None:
    if not isinstance(cluster, Cluster):
        raise ConfigError(f"start returned {short_repr(cluster)}; it must return the cluster")


def in_ring_order(view: ClusterView) -> list[ServerId]:
    """The leader, or the first server if there is none, and then the others in ring order.

    The lab draws the servers in a ring. If S3 leads five servers, the order is S3, S4, S5, S1, S2.
    """
    names = list(view.servers)
    first = names.index(view.leader) if view.leader else 0
    return names[first:] + names[:first]
