"""The playhead: the runs of a lab, which one or two of them are shown, and at which moment.

Three methods can change a run: `advance`, `step_forward` and `next_notable`. They continue the
selected cluster if they reach its end, and the compared cluster if it is behind the moment shown.
All others only change what is shown. To continue a cluster, the playhead must hold its clock: the
right to advance its time. If a cell holds the clock of either cluster, neither is continued
(`own_clocks`).

The user's `Cluster` object is a handle, which can be pointed at another run, such as a fork. Each
run is wrapped in a `Branch`, whose owner is the cluster or recording that the user holds. A fork of
a cluster shares its parent's owner. `_control` points the owner at the run that the user selects.
If another playhead has pointed the owner elsewhere, `follow_handle` selects that run here too.

A click may not switch runs during a cell (running_cell.py). So a method that switches calls
`_control` before it changes anything else, and a refused click leaves the playhead as it was.
"""

from _thread import RLock
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from math import inf
from typing import TYPE_CHECKING, cast

from raftcore import Cluster
from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import LONGEST_MS, int_argument
from raftcore.cluster.control.run_control import control_of
from raftcore.cluster.control.run_switching import public_cluster, separate_cluster, switch_run
from raftcore.errors import (
    ConditionNotReached,
    ConfigError,
    ControlError,
    IncompleteStepError,
)
from raftcore.trace.diff import Difference
from raftcore.trace.handle import fixed_run, is_same_run
from raftcore.trace.run import Run
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.actions import Action
from widgets.play.branch import (
    Branch,
    Divergence,
    GestureActions,
    event_at,
    moment_after,
    moment_before,
)
from widgets.play.forks import ForkBuilder
from widgets.play.frame_source import FrameObserver, FrameSource, RunMoment
from widgets.play.running_cell import require_no_cell_since_click
from widgets.size_limit import require_drawable

if TYPE_CHECKING:
    from raftcore.recording import Recording

CATCH_UP_MS = 200.0
"""The most simulated time by which the compared run catches up in one go."""

NOTABLE_WITHIN_MS = 1_000.0
"""How long `next_notable` runs a cluster while it waits for a notable event, in simulated time."""

END_OF_RECORDING = "the recording ends here; only a fork of a simulated run continues"
CLOCK_IS_OWNED = "your code is running the cluster; to step, wait for it or interrupt the kernel"


class Playhead:
    """The runs of a lab, and the moment that is shown.

    The frame source `main` shows the selected run. `compared` shows another while `is_comparing`.
    """

    def __init__(self, run: Run) -> None:
        self._next_number = 2
        self.branches = [Branch(1, run)]
        self.branches[0].read_past()
        self.main = FrameSource(self.branches[0])
        self.compared = FrameSource(self.branches[0])
        self.is_comparing = False
        self._divergence: Divergence | None = None
        # None follows the end of the selected run. A recording starts at its beginning.
        self._moment_ms: float | None = None if self.main.branch.adapter.can_continue else 0.0
        self._known_actions = (0, 0)
        """The number of the run whose past is shown, and how many of its actions are old news.

        Any further action was requested by a cell meanwhile, and has yet to be announced.
        """
        self.lock = RLock()
        """Held by each method that reads or changes several fields, and by a player for longer."""

    @property
    def frame_sources(self) -> tuple[FrameSource, FrameSource]:
        """The frame sources of the selected and the compared run."""
        return self.main, self.compared

    @property
    def observers(self) -> list[FrameObserver]:
        return [*self.main.observers, *self.compared.observers]

    @property
    def clusters(self) -> list[Cluster]:
        """The clusters on display. Takes no lock, since other players call this."""
        # Use the owner, which another playhead may have just switched to another run.
        runs = [self.main.branch.owner]
        if self.is_comparing:
            runs.append(self.compared.branch.run)
        return [run for run in runs if isinstance(run, Cluster)]

    @property
    def run(self) -> Run:
        """The selected run, as the object that the user holds."""
        with self.lock:
            self.follow_handle()
            return self.main.branch.owner

    @property
    def runs(self) -> tuple[Run, ...]:
        """All runs, as objects for the user."""
        with self.lock:
            self.follow_handle()
            return tuple(_public_run(branch) for branch in self.branches)

    def take_over(self, branches: list[Branch]) -> None:
        """Continue with the runs of a closed lab, one of which is the selected run.

        A playhead that has several runs of its own keeps those instead.
        """
        with self.lock:
            if len(self.branches) > 1 or len(branches) < 2:
                return
            owner = self.main.branch.owner
            self.branches = list(branches)
            self._next_number = max(branch.number for branch in branches) + 1
            self._adopt(owner)
            self.compared.branch = self.main.branch

    def follow_handle(self) -> None:
        """If another playhead has switched the user's cluster, show the present of its new run."""
        with self.lock:
            branch = self.main.branch
            if fixed_run(branch.owner) is not branch.run:
                self._adopt(branch.owner)
                self.go_to_end()

    def _adopt(self, owner: Run) -> None:
        """Select the run of this cluster or recording, shown alone."""
        branch = self._branch_of(owner)
        self._add_if_new(branch)
        branch.owner = owner
        self.main.branch = branch
        self.is_comparing = False

    def _control(self, branch: Branch) -> None:
        """Select this branch, add it if it is new, and point its owner at it.

        Raises ControlError for a click during a cell.
        """
        if branch.cluster and isinstance(branch.owner, Cluster):
            switch_run(branch.owner, branch.cluster, lambda: self._require_may_select(branch.run))
        else:  # a recording can't be switched, but it may have followed its cluster elsewhere
            self._require_may_select(branch.run)
            branch.owner = _public_run(branch)
        self._add_if_new(branch)
        self.main.branch = branch

    def _require_may_select(self, run: Run) -> None:
        """Raise ControlError if a click would leave the selected run during a cell."""
        if not is_same_run(run, self.main.branch.owner):
            require_no_cell_since_click()

    def _add_if_new(self, branch: Branch) -> None:
        if branch not in self.branches:
            self.branches.append(branch)
            self._next_number += 1

    @property
    def shown_ms(self) -> float:
        """The moment shown, in simulated milliseconds."""
        return self.moments[0].at_ms

    @property
    def shows_past(self) -> bool:
        """Whether an earlier moment is shown, instead of the end of the run. Takes no lock."""
        return self._moment_ms is not None

    @property
    def moments(self) -> tuple[RunMoment, ...]:
        """The selected run at the moment shown, and the compared one if there is one."""
        with self.lock:
            self.follow_handle()
            selected = self.main.moment_at(self._moment_ms)
            if self.is_comparing:
                return (selected, self.compared.moment_at(selected.at_ms))
            return (selected,)

    def moment_of(self, source: FrameSource) -> RunMoment:
        with self.lock:
            return self.moments[0] if source is self.main else source.moment_at(self.shown_ms)

    @property
    def view(self) -> ClusterView:
        """The selected run at the moment shown."""
        return self.moments[0].view

    def first_difference(self, moments: tuple[RunMoment, ...]) -> Difference | None:
        """Where the two runs first differ; None if they don't, or if only one is shown."""
        if len(moments) == 1:
            return None
        branches = tuple(moment.branch for moment in moments)
        if self._divergence is None or self._divergence.branches != branches:
            self._divergence = Divergence(*branches)
        return self._divergence.first_difference()

    def accepts_actions(self, source: FrameSource) -> bool:
        """Whether the run of `source` takes actions: not in the past, and not a recording."""
        moment = self.moment_of(source)
        return moment.branch.adapter.can_continue and moment.at_ms >= moment.end_ms

    def take_unseen_action(self) -> Action | None:
        """The latest action that code has requested while the past is shown, returned only once."""
        with self.lock:
            branch = self.main.branch
            number, known_count = self._known_actions
            if self._moment_ms is None or number != branch.number:
                return None
            requests = branch.adapter.requested_actions[known_count:]
            self._known_actions = (number, known_count + len(requests))
            return requests[-1].action if requests else None

    # ---- moving

    @contextmanager
    def own_clocks(self) -> Iterator[bool]:
        """Hold the lock, try to own the clocks of the runs shown, and yield whether that worked.

        This never waits for a clock: the call that holds it may be waiting for the lock.
        """
        with self.lock, ExitStack() as stack:
            self.follow_handle()
            sources = self.frame_sources if self.is_comparing else (self.main,)
            for cluster in {source.branch.cluster for source in sources}:
                if cluster and not control_of(cluster).own_clock_if_free(stack):
                    yield False
                    return
            yield True

    def go_to(self, at_ms: float) -> None:
        """Show this moment, or the end if the run has not got that far. Raises ConfigError."""
        with self.lock:
            self.follow_handle()
            branch = self.main.branch
            at_ms = branch.run.trace.intended_time(at_ms, branch.adapter.end_ms)
            known_number, _ = self._known_actions
            if self._moment_ms is None or known_number != branch.number:
                self._known_actions = (branch.number, len(branch.adapter.requested_actions))
            self._moment_ms = at_ms if at_ms < branch.adapter.end_ms else None

    def go_to_event(self, position: int) -> None:
        """Show the moment of the event at this position of the trace. Raises ConfigError."""
        with self.lock:
            self.go_to(event_at(self.main.branch.run, position).at_ms)

    def go_to_end(self) -> None:
        with self.lock:
            self._moment_ms = None

    def step_back(self) -> None:
        """Show the moment of the previous event."""
        with self.lock:
            self.go_to(moment_before(self.main.branch.run, self.shown_ms))

    def step_forward(self) -> None:
        """Show the moment of the next event; at the end of a cluster, execute it.

        Raises ControlError at the end of a recording, or of a cluster that a cell is running.
        """
        with self.own_clocks() as has_clocks:
            if self.shown_ms < self.main.branch.adapter.end_ms:
                self.go_to(moment_after(self.main.branch.run, self.shown_ms))
            elif self.main.branch.adapter.is_live:
                self.main.branch.adapter.read_new_events()
            elif self.main.branch.cluster is None:
                raise ControlError(END_OF_RECORDING)
            elif has_clocks:
                self.main.branch.cluster.step()
            else:
                raise ControlError(CLOCK_IS_OWNED)
            if has_clocks:
                self._catch_up()

    def previous_notable(self) -> None:
        """Show the moment of the previous notable event, or the beginning if there is none."""
        with self.lock:
            notables = (
                branch.notable_events.before(branch.run.trace.position_before(self.shown_ms))
                for branch in (moment.branch for moment in self.moments)
            )
            self.go_to(max((notable.at_ms for notable in notables if notable), default=0.0))

    def next_notable(self) -> bool:
        """Show the moment of the next notable event of a run shown; return whether there is one.

        If a cluster has none yet, continue it until one happens, for at most NOTABLE_WITHIN_MS.

        Raises ControlError at the end of a cluster that a call is running.
        """
        with self.own_clocks() as has_clocks:
            branch = self.main.branch
            start = self.moments[0]

            def notable_ms() -> float:
                notables = [branch.notable_events.after(start.position)]
                if self.is_comparing:  # That run may be behind the selected one, or ahead of it.
                    other = self.compared.branch
                    notable = other.notable_events.after(other.run.trace.position_at(start.at_ms))
                    if notable and notable.at_ms <= branch.adapter.end_ms:
                        notables.append(notable)
                return min((notable.at_ms for notable in notables if notable), default=inf)

            def has_notable() -> bool:
                return notable_ms() < inf

            if has_notable():
                self.go_to(notable_ms())
            elif branch.cluster is not None:
                if not has_clocks:
                    raise ControlError(CLOCK_IS_OWNED)
                self.go_to_end()
                if self.is_comparing:
                    self._run_both_until(branch.cluster, has_notable)
                else:
                    with suppress(ConditionNotReached):
                        branch.cluster.run_until(has_notable, NOTABLE_WITHIN_MS)
            if has_clocks:
                self._catch_up()
            return has_notable()

    def _run_both_until(self, selected: Cluster, is_reached: Callable[[], bool]) -> None:
        """Continue both runs event by event, so that a stop leaves neither of them in its past."""
        limit_ms = min(selected.now_ms + NOTABLE_WITHIN_MS, LONGEST_MS)
        compared = self.compared.branch
        while not is_reached() and selected.now_ms < limit_ms:
            due_ms = [limit_ms, control_of(selected).next_ms]
            if notable := compared.notable_events.after(self.moments[1].position):
                due_ms.append(notable.at_ms)
            if compared.cluster and control_of(compared.cluster).next_ms > selected.now_ms:
                due_ms.append(control_of(compared.cluster).next_ms)
            control_of(selected).run_to(max(min(due_ms), selected.now_ms))
            self._catch_up()

    def advance(self, span_ms: float) -> bool:
        """Move forward by this simulated time; at the end of a cluster, continue it.

        Returns False at the end of a recording.
        """
        with self.own_clocks() as has_clocks:
            self.main.branch.adapter.read_new_events()
            if self._moment_ms is not None:
                self.go_to(self._moment_ms + span_ms)
            elif self.main.branch.cluster is None:
                return self.main.branch.adapter.is_live
            elif has_clocks:
                self.main.branch.cluster.run_for(span_ms)
            if has_clocks:
                self._catch_up()
        return True

    def catch_up_alone(self) -> None:
        """Continue only the compared cluster, while a call in slow motion runs the selected one."""
        with self.lock, ExitStack() as stack:
            cluster = self.compared.branch.cluster if self.is_comparing else None
            if cluster and control_of(cluster).own_clock_if_free(stack):
                self._catch_up()

    def _catch_up(self) -> None:
        """Let the compared cluster run towards the moment shown, if it is behind."""
        compared_cluster = self.compared.branch.cluster if self.is_comparing else None
        if compared_cluster is not None and compared_cluster.now_ms < self.shown_ms:
            with suppress(IncompleteStepError):  # an error of a rule has ended it
                compared_cluster.run_for(min(self.shown_ms - compared_cluster.now_ms, CATCH_UP_MS))

    # ---- forks

    def add_fork(self, fork: ForkBuilder) -> Branch:
        """Select a complete fork, and compare it with its parent.

        The fork of an Undo takes its origin's place on the screen instead. Raises ControlError.
        """
        with self.lock:
            if fork.origin not in self.branches:
                raise ControlError(f"{fork.origin.name} was deleted while it was being forked")
            if fork.undone:
                return self._add_undone(fork, fork.undone)
            branch = Branch(
                self._next_number,
                fork.cluster,
                fork.origin,
                fork.at_ms,
                inherited=len(control_of(fork.cluster).requested_actions),
            )
            branch.inherit(fork.origin)
            _inherit_owner(branch, fork.origin)
            self._control(branch)
            self.compared.branch = fork.origin
            self.is_comparing = True
            self.go_to(fork.at_ms)
            return branch

    def _add_undone(self, fork: ForkBuilder, undone: GestureActions) -> Branch:
        """Add the fork made by Undo.

        It replaces its origin if Undo made that too, and nothing has happened in it since.
        """
        origin = fork.origin
        parent = origin.parent if origin.is_only_undo else origin
        title = f"without: {undone.text}"
        branch = Branch(
            self._next_number,
            fork.cluster,
            parent,
            fork.at_ms,
            title,
            len(control_of(fork.cluster).requested_actions),
        )
        branch.is_undo = True
        branch.inherit(origin)
        _inherit_owner(branch, origin)
        if self.is_comparing and origin is self.compared.branch:
            self._replace_compared(branch)
        else:
            self._control(branch)
            self.go_to(fork.at_ms)
        if origin.is_only_undo and not self._forks_of(origin):
            self.delete(origin.number)
        return branch

    def _replace_compared(self, branch: Branch) -> None:
        """Show this new branch as the compared run. A user's cluster on the old one follows."""
        owner = branch.owner
        if isinstance(owner, Cluster) and is_same_run(owner, self.compared.branch.run):
            assert branch.cluster is not None
            switch_run(owner, branch.cluster, require_no_cell_since_click)
        self._add_if_new(branch)
        self.compared.branch = branch

    def _forks_of(self, branch: Branch) -> list[Branch]:
        return [fork for fork in self.branches if fork.parent is branch]

    def add_recipe(self, cluster: Cluster, name: str) -> None:
        """Select this new run, shown alone."""
        with self.lock:
            previous = self.main.branch
            branch = Branch(
                self._next_number,
                cluster,
                title=name,
                inherited=len(control_of(cluster).requested_actions),
            )
            branch.recipe = name
            _inherit_owner(branch, previous)
            self._control(branch)
            self.is_comparing = False
            self.go_to_end()

    def delete(self, number: object) -> None:
        """Remove the run with this number. Its forks become forks of its parent.

        Raises ConfigError, and ControlError for the first run.
        """
        with self.lock:
            branch = self.branch_numbered(number)
            if branch is self.branches[0]:
                raise ControlError(f"{branch.name} can't be deleted: it is the lab's first run")
            at_ms = self.shown_ms
            if branch is self.main.branch:
                self._control(branch.parent or self.branches[0])
                if branch.recipe:
                    self.go_to_end()
                else:
                    self.go_to(at_ms)
            for fork in self._forks_of(branch):
                fork.parent = branch.parent
                fork.at_ms = min(fork.at_ms, branch.at_ms)
                fork.is_undo = False
            self.branches = [other for other in self.branches if other is not branch]
            self._divergence = None
            if (
                self.compared.branch not in self.branches
                or self.compared.branch is self.main.branch
            ):
                self.compared.branch = self.main.branch
                self.is_comparing = False

    def select(self, number: object) -> None:
        """Select the run with this number, and compare it with the one selected before.

        A recipe is compared only with its own forks. The moment stays, except on the way back from
        an Undo, which leads from the present to the present. Raises ConfigError.
        """
        with self.lock:
            branch = self.branch_numbered(number)
            previous = self.main.branch
            at_ms = self.shown_ms
            is_related = branch.ancestry[-1] is previous.ancestry[-1]
            involves_recipe = branch.is_recipe or previous.is_recipe
            if involves_recipe and not is_related:
                self._control(branch)
                self.is_comparing = False
                self.go_to_end()
                return
            is_restoring = not self.shows_past and any(
                moment.branch.is_undo and moment.branch.parent is branch for moment in self.moments
            )
            if branch is not previous:
                self._control(branch)
                self.compared.branch = previous
                self.is_comparing = True
            if is_restoring and branch.cluster:
                self.go_to_end()
            else:
                self.go_to(at_ms)

    def branch_numbered(self, number: object) -> Branch:
        """The run with this number. Raises ConfigError."""
        run_number = int_argument("run", number)
        branch = next(
            (candidate for candidate in self.branches if candidate.number == run_number), None
        )
        if branch is None:
            numbers = ", ".join(str(candidate.number) for candidate in self.branches)
            raise ConfigError(f"this lab has no run {short_repr(number)}; choose from {numbers}")
        return branch

    def compare(self, run: Run) -> None:
        """Show this run beside the selected one. Raises ConfigError."""
        require_drawable(run)
        run.trace.subscribe()  # raises if the cluster has no trace
        with self.lock:
            self.follow_handle()
            self.compared.branch = self._branch_of(run)
            self._add_if_new(self.compared.branch)
            self.is_comparing = self.compared.branch is not self.main.branch

    def show(self, run: Run, at_ms: float) -> None:
        """Control this cluster or recording from now on, and show it alone at this moment.

        The cluster that was controlled before stays with its run. Raises ConfigError.
        """
        with self.lock:
            self._require_may_select(run)
            self._adopt(run)
            self.go_to(at_ms)

    def switch_to(self, run: Run, at_ms: float, made_from: Branch | None = None) -> None:
        """Select this run as a click does, shown alone at this moment. Raises ConfigError.

        A new run belongs to the owner of `made_from`, which by default is the selected run.
        """
        with self.lock:
            self._control(self._branch_of(run, made_from or self.main.branch))
            self.is_comparing = False
            self.go_to(at_ms)

    def _branch_of(self, run: Run, made_from: Branch | None = None) -> Branch:
        """The branch of this run. If the lab has none, a new one that is not added yet."""
        fixed_handle = fixed_run(run)
        branch_by_run_id = {id(branch.run): branch for branch in self.branches}
        if id(fixed_handle) in branch_by_run_id:
            return branch_by_run_id[id(fixed_handle)]
        origin = fixed_handle.origin if isinstance(fixed_handle, Cluster) else None
        parent = branch_by_run_id.get(id(fixed_run(origin.cluster))) if origin else None
        at_ms = 0.0
        inherited = 0
        if origin and parent:
            at_ms = origin.at_ms
            inherited = origin.given
        branch = Branch(self._next_number, fixed_handle, parent, at_ms, inherited=inherited)
        if parent:
            branch.inherit(parent)
        branch.read_past()
        if made_from:
            _inherit_owner(branch, made_from)
        else:
            branch.owner = run
        return branch

    def stop_comparing(self) -> None:
        with self.lock:
            self.is_comparing = False


def _inherit_owner(branch: Branch, origin: Branch) -> None:
    """Give a new branch the owner of `origin`. A fork of a recording gets its own cluster."""
    if origin.cluster:
        branch.owner = origin.owner
    elif branch.cluster:
        branch.owner = separate_cluster(branch.cluster)


def _public_run(branch: Branch) -> Run:
    """The branch's run as an object for the user: its owner if possible, never a fixed handle."""
    if is_same_run(branch.owner, branch.run):
        return branch.owner
    if branch.cluster:
        return public_cluster(branch.cluster)
    # The owner is a cluster's recording: no other recording can switch to another run.
    source = cast("Recording", branch.run).source
    return public_cluster(cast("Cluster", source)).recording
