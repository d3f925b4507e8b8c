"""A path through a model: choose each step yourself, or go back. It has a trace, like every run."""

from collections.abc import Iterable

from msgspec.structs import replace

from raftcore._support.reprs import short_repr, summary
from raftcore.arguments.public import public_class
from raftcore.arguments.scalars import int_argument
from raftcore.checks.violation import Violation
from raftcore.cluster.api.codegen import cluster_arguments, import_lines
from raftcore.errors import ConfigError, ControlError
from raftcore.formats.scenario import Scenario
from raftcore.modelcheck.bounds import BOUND_NAMES, Bounds
from raftcore.modelcheck.model import Model
from raftcore.modelcheck.path_trace import PathTrace
from raftcore.modelcheck.state import (
    DELIVER,
    DROP,
    DUPLICATE,
    REQUEST,
    SYNC,
    Choice,
    describe_packet,
)
from raftcore.statemachine.command_text import format_command
from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView
from raftcore.user_code.common.rule_code import RuleNames
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.config import Config
from raftcore.vocabulary.validation import as_list


@public_class
class ModelPath:
    """A path through the states of a model, in which you choose each step.

    Args:
        bounds: The bounds of the model.
        path: The first steps to take, each as an index into `enabled`.

    Attributes:
        path: The steps so far.
        descriptions: The same steps as text.
        violation: What the latest step violated, or None.

    Raises:
        ConfigError: An argument is not valid, or a step does not exist.

    Examples:
        >>> model_path = ModelPath(Bounds(terms=2))
        >>> model_path.enabled
        ('S1 times out', 'S2 times out', 'S3 times out')
        >>> model_path.choose(0)
        >>> model_path.back()
    """

    bounds: Bounds
    path: tuple[int, ...]
    descriptions: tuple[str, ...]
    violation: Violation | None

    def __init__(self, bounds: Bounds, path: Iterable[int] = ()) -> None:
        if not isinstance(bounds, Bounds):
            raise ConfigError(
                f"bounds={short_repr(bounds)} must be Bounds, for example Bounds(size=3, terms=2)"
            )
        steps = as_list(path)
        if steps is None:
            raise ConfigError(
                f"path={short_repr(path)} must be indexes among the enabled steps, for example (0, "
                "2)"
            )
        self.bounds = bounds
        self._model = Model(bounds)
        self._begin(steps)

    def __repr__(self) -> str:
        return summary(self, "view")

    def _begin(self, path: Iterable[int]) -> None:
        self.path = ()
        self.descriptions = ()
        self.violation = None
        self._state = self._model.initial_state
        self._path_trace = PathTrace(self.bounds)
        self._trace: Trace | None = None
        for start in self._model.transitions.first_starts:
            self._path_trace.add_transition(start)
        for index in path:
            self.choose(index)

    # ---- steps

    @property
    def enabled(self) -> tuple[str, ...]:
        """Descriptions of the steps that are possible now."""
        return tuple(map(self._describe_choice, self._model.enabled(self._state)))

    def choose(self, index: int) -> None:
        """Take one of the enabled steps.

        Args:
            index: The step's position in `enabled`, from 0.

        Raises:
            ConfigError: There is no such step.
        """
        choices = self._model.enabled(self._state)
        place = int_argument("index", index)
        if place is None or not 0 <= place < len(choices):
            raise ConfigError(
                f"there is no step {short_repr(index)} after {list(self.path)}; choose one of "
                f"{len(choices)}, counting from 0"
            )
        self._take(place, choices[place])

    def _take(self, place: int, choice: Choice) -> None:
        # if a rule raises an error here, the path stays as it is
        step = self._model.successor(self._state, choice)
        self.descriptions = (*self.descriptions, self._describe_choice(choice))
        first_position = len(self._path_trace.events)
        kind, _ = choice
        request = self._model.next_request(self._state) if kind == REQUEST else None
        self._path_trace.add_choice(choice, request)
        if step.transition:
            self._path_trace.add_transition(step.transition)
        self._state = step.state
        self.path = (*self.path, place)
        self._trace = None
        evidence = tuple(range(first_position, len(self._path_trace.events)))
        broken = step.broken
        self.violation = None
        if broken:
            self.violation = Violation(
                broken.property, self.now_ms, broken.sentence, broken.servers, evidence
            )

    def back(self) -> None:
        """Undo the latest step.

        Raises:
            ControlError: The path is empty.
        """
        if not self.path:
            raise ControlError("this path has no step to take back")
        self._begin(self.path[:-1])

    def _describe_choice(self, choice: Choice) -> str:
        kind, place = choice
        if kind in (DELIVER, DROP, DUPLICATE):
            packet = self._model.transitions.packets[self._state.messages[place]]
            return f"{kind} {describe_packet(packet)}"
        name = self.server_ids[place]
        if kind == REQUEST:
            request = self._model.next_request(self._state)
            return f"{request.client_id} asks {name} for {format_command(request.command)}"
        if kind == SYNC:
            return f"{name}'s {kind}"
        return f"{name} {kind}"

    # ---- the interface of a run

    @property
    def server_ids(self) -> tuple[ServerId, ...]:
        """The names of the servers, S1 … Sn."""
        return self.bounds.server_ids

    @property
    def syncing(self) -> tuple[ServerId, ...]:
        """The servers whose disk is syncing: a crash would lose what they wrote last."""
        servers = [self._model.transitions.states[state_id] for state_id in self._state.servers]
        return tuple(server_state.server for server_state in servers if server_state.is_syncing)

    @property
    def config(self) -> Config:
        """The settings of all servers."""
        return self.bounds.config

    @property
    def scenario(self) -> Scenario:
        """Size, configuration and rules. The steps are not part of it; `path` repeats them."""
        return Scenario(
            size=self.bounds.size, seed=0, config=self.config, rules=self.bounds.rulebook.names()
        )

    def as_code(self) -> str:
        """Python code that creates the same path."""
        scenario = self.scenario
        names = RuleNames(trusted=True)
        bounds = [f"{name}={getattr(self.bounds, name)}" for name in BOUND_NAMES]
        if self.bounds.slow_disks:
            bounds.append("slow_disks=True")
        settings = [
            argument
            for argument in cluster_arguments(scenario, names)
            if not argument.startswith("seed=")
        ]
        lines = [
            *import_lines(scenario, [], names),
            "from raftcore.modelcheck import Bounds, ModelPath",
            "",
            f"model_path = ModelPath(Bounds({', '.join([*bounds, *settings])}), {list(self.path)})",
            *(f"# {description}" for description in self.descriptions),
        ]
        return "\n".join(lines) + "\n"

    @property
    def now_ms(self) -> float:
        """The time of the latest step, for displays: steps are 10 ms apart."""
        return self._path_trace.now_ms

    @property
    def trace(self) -> Trace:
        """All events so far.

        The trace is rebuilt after each step, because a delivery changes an earlier event: it
        fills in the arrival time of the MessageSent.
        """
        if self._trace is None:
            self._trace = Trace(
                self.server_ids,
                self._path_trace.events,
                self.config,
                has_fates=False,
                rules=self.scenario.rules,
            )
        return self._trace

    @property
    def view(self) -> ClusterView:
        """The present state."""
        return replace(self.trace.view(), at_ms=self.now_ms)
