"""Breadth-first search over all states of a model, which finds a shortest path to a violation.

States are merged if no rule or invariant can tell them apart, or if they differ only in the names
of servers. Deliveries without any effect are skipped, since a packet that is never delivered has
the same effect.
"""

from array import array

from msgspec import Struct
from msgspec.structs import replace

from raftcore._support.reprs import short_repr, summary
from raftcore._support.stopwatch import Stopwatch
from raftcore.arguments.public import public_class, public_function
from raftcore.arguments.scalars import int_argument
from raftcore.checks.violation import RuleFailure, Violation
from raftcore.errors import ConfigError, RuleError, UnknownOutcomeError
from raftcore.modelcheck.bounds import Bounds
from raftcore.modelcheck.model import Model, Successor
from raftcore.modelcheck.model_invariants import SOMETIMES
from raftcore.modelcheck.path import ModelPath
from raftcore.modelcheck.state import ModelState
from raftcore.modelcheck.symmetry import SymmetricTransitions, Symmetry, SymmetryBroken
from raftcore.modelcheck.transitions import NondeterministicRule, TransitionTable
from raftcore.user_code.common.errors import hide_wrapper_frames
from raftcore.user_code.determinism import NONDETERMINISTIC, nondeterminism_message
from raftcore.vocabulary.wording import counted

_NO_PREDECESSOR = -1
"""Stands for the predecessor of the first state, and for the step that led to that state."""


@public_class
class ExploreResult(Struct, frozen=True, kw_only=True):
    """The result of `explore`, with the same statistics that TLC reports.

    As a condition, it is true if the search has `passed`.

    Attributes:
        bounds: The bounds of the model.
        start: The path that the search started from, as indexes into `ModelPath.enabled`.
        states_generated: The number of states reached, counting repetitions.
        distinct_states: The number of different states reached.
        depth: The number of steps from the start to the farthest state.
        seconds: The wall-clock time of the search.
        complete: Whether every reachable state was visited.
        violation: The first violation, or None.
        path: The shortest path to the violation. It begins with `start`.
        reached: The expected situations that occurred, such as a call of each custom rule.
        missed: The expected situations that never occurred.
        asymmetry: Why symmetry reduction was off, or "" if it was on.
    """

    bounds: Bounds
    start: tuple[int, ...]
    states_generated: int
    distinct_states: int
    depth: int
    seconds: float
    complete: bool
    violation: Violation | None
    path: tuple[int, ...]
    reached: tuple[str, ...]
    missed: tuple[str, ...]
    asymmetry: str

    def __repr__(self) -> str:
        return summary(self, "distinct_states", "depth", verdict=self._verdict)

    def __bool__(self) -> bool:
        """Whether all invariants hold. Raises UnknownOutcomeError if the search could not tell."""
        if self.violation is None and not self.passed:
            raise UnknownOutcomeError(f"the result is neither true nor false. {self._verdict}")
        return self.passed

    @property
    def states_per_s(self) -> float:
        """Generated states per second."""
        return self.states_generated / self.seconds

    @property
    def passed(self) -> bool:
        """Whether the search was complete, found no violation, and missed no expected situation."""
        return self.complete and self.violation is None and not self.missed

    def model_path(self) -> ModelPath:
        """The path to the violation; if there is none, the path that the search started from."""
        return ModelPath(self.bounds, self.path or self.start)

    def __str__(self) -> str:
        states = f"{self.states_generated:,} states generated, {self.distinct_states:,} distinct"
        statistics = f"{states}, depth {self.depth}, {self.states_per_s:,.0f} states/s"
        asymmetry = [f"No symmetry reduction: {self.asymmetry}."] if self.asymmetry else []
        return "\n".join([self._verdict, *asymmetry, statistics])

    @property
    def _verdict(self) -> str:
        if isinstance(self.violation, RuleFailure):
            return f"The search was aborted: {self.violation.sentence}."
        if self.violation:
            return (
                f"{self.violation.property} is violated after {counted(len(self.path), 'step')}: "
                f"{self.violation.sentence}."
            )
        if not self.complete:
            return "No violation so far; the search is incomplete."
        if self.missed:
            return (
                f"No violation, but some things never happened: {', '.join(self.missed)}. "
                "Choose larger bounds."
            )
        return (
            "All invariants hold in every reachable "
            f"state{' from the given path on' if self.start else ''}."
        )


@public_function
def explore(bounds: Bounds | ModelPath, limit: int = 1_000_000) -> ExploreResult:
    """Search all states within the bounds, breadth first, until an invariant is violated.

    If a rule depends on server names, the search starts again without symmetry reduction.

    Args:
        bounds: The bounds of the model, or a ModelPath to continue from.
        limit: The number of distinct states at which the search stops.

    Raises:
        ConfigError: An argument is not valid.
        RuleError: A custom rule fails.

    Examples:
        >>> result = explore(Bounds(size=2, terms=1, commands=0))
        >>> result.complete, result.violation
        (True, None)
    """
    if not isinstance(bounds, Bounds | ModelPath):
        raise ConfigError(
            f"bounds={short_repr(bounds)} must be Bounds, for example Bounds(size=3, terms=2), "
            "or a ModelPath"
        )
    max_states = int_argument("limit", limit)
    if max_states is None or max_states < 1:
        raise ConfigError(f"limit={short_repr(limit)} must be a number of states, 1 or more")
    try:
        model_path = bounds if isinstance(bounds, ModelPath) else ModelPath(bounds)
        try:
            return _run_search(model_path, max_states, asymmetry="")
        except SymmetryBroken as difference:
            asymmetry = str(difference)
        return _run_search(model_path, max_states, asymmetry)
    except RuleError as error:
        hide_wrapper_frames(error)
        raise


def _run_search(model_path: ModelPath, limit: int, asymmetry: str) -> ExploreResult:
    search = BreadthFirstSearch(model_path, limit, asymmetry)
    try:
        search.run()
    except NondeterministicRule as difference:
        return replace(
            search.result(),
            violation=RuleFailure(NONDETERMINISTIC, 0.0, str(difference), (), ()),
            complete=False,
        )
    return search.result()


class BreadthFirstSearch:
    """A breadth-first search that keeps only a fingerprint and the predecessor of each state.

    `asymmetry` says why symmetry reduction is off. If it is "", the reduction is on, and the search
    raises SymmetryBroken when the reduction turns out to be invalid.
    """

    def __init__(self, model_path: ModelPath, limit: int, asymmetry: str) -> None:
        self._start = model_path.path
        self._asymmetry = asymmetry
        self._model = Model(
            model_path.bounds, TransitionTable if asymmetry else SymmetricTransitions
        )
        self._symmetry = Symmetry(self._model.interner, model_path.server_ids)
        self._limit = limit
        self._stopwatch = Stopwatch()
        self._fingerprints: set[bytes] = set()
        self._parents = array("q")
        """The number of each state's predecessor. States are numbered in order of discovery."""
        self._choices = array("q")
        """For each state, the index of the step that led to it from its predecessor."""
        self._frontier: list[tuple[int, ModelState]] = []
        """The states of the current level, each with its number."""
        self._states_generated = 1
        self._depth = 0
        self._violation = model_path.violation
        self._path = model_path.path if model_path.violation else ()
        if not model_path.violation:
            first_state = self._model.state_at(model_path.path)
            self._visit(_NO_PREDECESSOR, _NO_PREDECESSOR, first_state, self._frontier)

    def run(self) -> None:
        """Search level by level."""
        while self._frontier:
            next_level: list[tuple[int, ModelState]] = []
            for state_number, state in self._frontier:
                if not self._expand(state_number, state, next_level):
                    return
            self._frontier = next_level
            if next_level:
                self._depth += 1

    def _expand(
        self, state_number: int, state: ModelState, next_level: list[tuple[int, ModelState]]
    ) -> bool:
        """Visit all successors of a state. Returns whether to continue."""
        successor = self._model.successor
        for index, choice in enumerate(self._model.enabled(state)):
            step = successor(state, choice)
            self._states_generated += 1
            if step.broken:
                self._path = (*self._path_to(state_number), index)
                self._violation = ModelPath(self._model.bounds, self._path).violation
                if self._violation is None:  # the same steps gave another result when replayed
                    raise NondeterministicRule(
                        nondeterminism_message(self._model.bounds.rulebook.custom_code())
                    )
                return False
            if not is_stuttering(state, step):
                self._visit(state_number, index, step.state, next_level)
        return len(self._fingerprints) < self._limit

    def _visit(
        self, parent: int, index: int, state: ModelState, next_level: list[tuple[int, ModelState]]
    ) -> None:
        """Add a state to the next level, unless an equivalent one was seen before."""
        state_number = len(self._fingerprints)
        self._fingerprints.add(self._fingerprint(state))
        is_new = len(self._fingerprints) > state_number
        if is_new:
            next_level.append((state_number, state))
            self._parents.append(parent)
            self._choices.append(index)

    def _fingerprint(self, state: ModelState) -> bytes:
        """Pack the state's numbers into bytes, which are equal for equivalent states."""
        servers, messages, ghost_state, budget = state
        if self._asymmetry:
            return array("l", (*budget, *servers, ghost_state, *sorted(messages))).tobytes()
        return array(
            "l", (*budget, *self._symmetry.representative(servers, messages, ghost_state))
        ).tobytes()

    def _path_to(self, state_number: int) -> tuple[int, ...]:
        path: list[int] = []
        while state_number > 0:  # the search began at state 0
            path.append(self._choices[state_number])
            state_number = self._parents[state_number]
        return (*self._start, *reversed(path))

    def result(self) -> ExploreResult:
        sometimes = self._sometimes_reached()
        return ExploreResult(
            bounds=self._model.bounds,
            start=self._start,
            states_generated=self._states_generated,
            distinct_states=len(self._fingerprints),
            depth=self._depth,
            seconds=self._stopwatch.seconds,
            complete=not self._frontier and not self._violation,
            violation=self._violation,
            path=self._path,
            reached=tuple(name for name, was_reached in sometimes.items() if was_reached),
            missed=tuple(name for name, was_reached in sometimes.items() if not was_reached),
            asymmetry=self._asymmetry,
        )

    def _sometimes_reached(self) -> dict[str, bool]:
        """Whether each thing that should happen in some state has happened.

        That includes a call of each custom rule, since a rule that was never called was not tested.
        """
        model = self._model
        goals = {goal.name: any(map(goal.holds, model.ghost_states.values())) for goal in SOMETIMES}
        return goals | {
            f"{rule} is called": rule in model.transitions.called_rules
            for rule in model.bounds.rulebook.everywhere.custom
        }


def is_stuttering(state: ModelState, step: Successor) -> bool:
    """Whether a delivery had no effect: the state is unchanged and there is no reply."""
    next_state, transition, _ = step
    if transition is None or transition.sent:
        return False
    return (
        next_state.servers == state.servers
        and next_state.ghost_state == state.ghost_state
        and next_state.budget == state.budget
    )
