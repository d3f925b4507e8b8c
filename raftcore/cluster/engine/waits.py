"""Lets time pass in a simulation until something holds, and says why if it never does."""

import math
from collections.abc import Callable, Collection
from collections.abc import Set as AbstractSet
from functools import partial

from msgspec.structs import replace

from raftcore._support.interrupts import Uninterrupted
from raftcore.arguments.scalars import LONGEST_MS
from raftcore.checks.liveness.lagging_members import (
    converged_leader,
    describe_divergence,
    describe_halts,
    describe_lag,
    is_wait_over,
)
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.engine.simulation import STEPS_PER_BATCH, Simulation, StepUntil
from raftcore.errors import (
    ConditionNotReached,
    ControlError,
)
from raftcore.explain.answer import timeout_note
from raftcore.explain.pending import why_gave_up
from raftcore.explain.short_timers import timer_note
from raftcore.statemachine.display_text import short_command
from raftcore.trace.view import ClusterView
from raftcore.vocabulary.basic_types import LEADER, ServerId, Term
from raftcore.vocabulary.events import Completed, Event
from raftcore.vocabulary.times import precise_time, time_after
from raftcore.vocabulary.validation import check_time

WAIT_ADVICE = (
    "If a fault is the cause, repair it; if the cluster needs more time, pass a longer limit_ms"
)

IDLE_POLL_MS = 10.0
"""How often a wait tests its condition once no event is left before its limit."""


def run_until(
    simulation: Simulation,
    is_reached: Callable[[], object],
    name: str,
    limit_ms: float,
    after: AbstractSet[type[Event]],
    runs_to_limit: bool,
) -> None:
    """Run until the condition with this name holds. Raises ConditionNotReached.

    The condition is tested after each event of a kind in `after`, and after each batch. If
    `after` is empty, it is tested after every event. With `runs_to_limit`, the clock moves on
    to the limit even when no step is left before it. Otherwise it stays at the last step.
    """
    simulation.require_trace()
    until_ms = _end_of_wait(simulation, limit_ms)
    step_to_event = partial(_step_to_event_of, simulation, after, until_ms)
    while not is_reached():
        tested_ms = simulation.world.now_ms  # a condition that calls a client lets time pass too
        has_advanced = tested_ms <= until_ms and simulation.as_batch(step_to_event)
        if runs_to_limit and not has_advanced and tested_ms < until_ms:
            _pass_idle_time(simulation, until_ms)
            has_advanced = True
        if not has_advanced:
            failure = f"the condition ({name}) did not hold"
            members = simulation.view.configuration.members  # the condition may depend on any
            raise _not_reached(simulation, failure, limit_ms, awaited=members)


def run_until_elected(simulation: Simulation, limit_ms: float) -> ServerId:
    """Run until a majority follows a new leader, and return its name."""
    world = simulation.world
    with simulation.lock:
        former_leader = world.leader
        former_term = world.servers[former_leader].node.state.current_term if former_leader else 0

    def new_leader() -> ServerId | None:
        if (
            _winner_after(simulation, former_term) is None
        ):  # much faster than looking for a majority
            return None
        leader = world.leader
        is_new = leader and world.servers[leader].node.state.current_term > former_term
        return leader if is_new else None

    if former_leader:
        failure = f"{former_leader} was the leader already, and no election replaced it"
        advice = (
            "To accept the current leader too, write "
            f"`cluster.leader or cluster.run_until_elected()`. {WAIT_ADVICE}"
        )
    else:
        failure = "no election gave a leader that a majority follows"
        advice = WAIT_ADVICE
    until_ms = _end_of_wait(simulation, limit_ms)
    elected_leader = _wait_up_to_limit(simulation, new_leader, until_ms)
    if elected_leader is None:
        raise _not_reached(simulation, failure, limit_ms, advice)
    return elected_leader


def run_until_converged(simulation: Simulation, limit_ms: float) -> ServerId:
    """Run until the running members have a leader's log and store, and return its name."""
    trace = simulation.require_trace()
    until_ms = _end_of_wait(simulation, limit_ms)

    def final_view() -> ClusterView | None:
        view = trace.view()
        return view if is_wait_over(view) else None

    view = _wait_up_to_limit(simulation, final_view, until_ms)
    if view is None:
        view = simulation.view
    if leader := converged_leader(view):
        return leader
    if halts := describe_halts(view):
        raise ConditionNotReached(f"the cluster did not converge. {halts}")
    if divergence := describe_divergence(view):
        raise ConditionNotReached(f"the servers have diverged: {divergence}")
    advice = WAIT_ADVICE
    if simulation.world.stop_workload:
        advice = f"A workload can keep followers behind, so call stop_workload(). {advice}"
    cause = describe_lag(view)
    raise _not_reached(simulation, "the cluster did not converge", limit_ms, advice, cause)


def run_until_won(simulation: Simulation, limit_ms: float = 60_000) -> ServerId:
    """Run until a server wins the next election, and return it before the others know.

    Raises ConditionNotReached.
    """
    limit_ms = check_time("wait for", limit_ms)
    states = [server.node.state for server in simulation.world.servers.values()]
    former_term = max((state.current_term for state in states if state.role is LEADER), default=0)
    winner = _wait_for(
        simulation,
        partial(_winner_after, simulation, former_term),
        _end_of_wait(simulation, limit_ms),
    )
    if winner is None:
        raise _not_reached(simulation, "nobody won an election", limit_ms)
    return winner


def finish(simulation: Simulation, submitted: SubmittedCommand) -> Completed:
    """Let time pass until the client knows the outcome, or has given up.

    Raises ControlError if the run ends first.
    """
    if submitted.answer:
        return submitted.answer
    with simulation.own_clock():
        answer = _wait_for(simulation, lambda: submitted.answer, LONGEST_MS)
    if answer is None:
        raise ControlError(
            f"the run has reached its time limit, {LONGEST_MS:g} ms, and "
            f"{short_command(submitted.command)} has no answer yet"
        )
    return answer


def explain_unknown_outcome(simulation: Simulation, answer: Completed) -> str:
    """Why a client gave up, from the state at that time; "" if nothing is known."""
    if not simulation.has_trace:
        return _delay_note(simulation)
    trace = simulation.require_trace()
    with simulation.lock:
        position = trace.position_before(answer.at_ms)
        while trace[position] != answer:
            position += 1
        view = replace(trace.view_after(position), at_ms=answer.at_ms)
        explanation = why_gave_up(view, answer.client)
    advice = simulation.pace.timeout_advice(simulation) if simulation.pace else ""
    return f"{explanation}\n{advice}" if advice else explanation


def _end_of_wait(simulation: Simulation, limit_ms: float) -> float:
    """When a wait that begins now gives up. Rounding never shortens it."""
    now_ms = simulation.world.now_ms
    end_ms = max(now_ms + limit_ms, time_after(now_ms, limit_ms))
    return min(end_ms, LONGEST_MS)


def _pass_idle_time(simulation: Simulation, until_ms: float) -> None:
    """Move the clock a little towards `until_ms`, although no step is due before then.

    A condition may depend on the time alone, so it must be tested along the way.
    """
    now_ms = simulation.world.now_ms
    idle_ms = now_ms - simulation.require_trace().end_ms
    step_ms = max(IDLE_POLL_MS, idle_ms // 100)  # The steps grow, since a limit may be years.
    simulation.run_to(min(now_ms + step_ms, until_ms))


def _wait_for[T](simulation: Simulation, find: Callable[[], T | None], until_ms: float) -> T | None:
    """Run until `find` has a result, and return it; None if there is none by `until_ms`."""

    def is_found() -> bool:
        return find() is not None

    while True:
        with simulation.lock, Uninterrupted(simulation.world.clock.stop), simulation.step_guard:
            if is_found():  # another thread may have acted, or owned the clock before
                return find()
        can_continue = simulation.as_batch(lambda step_until: step_until(is_found, until_ms))
        with simulation.lock:
            if is_found() or not can_continue:
                return find()


def _wait_up_to_limit[T](
    simulation: Simulation, find: Callable[[], T | None], until_ms: float
) -> T | None:
    """Like `_wait_for`, but without a result, the clock moves on to `until_ms`."""
    while (result := _wait_for(simulation, find, until_ms)) is None:
        # Nothing is left to happen, but in slow motion a click may still restart a server.
        simulation.approach(until_ms)
        with simulation.lock:
            if simulation.next_ms > until_ms:
                simulation.run_to(until_ms)
                break
    return result


def _step_to_event_of(
    simulation: Simulation, kinds: AbstractSet[type[Event]], until_ms: float, step_until: StepUntil
) -> bool:
    """Repeat `step_to_event`, for at most one batch, until an event is of these kinds."""
    trace = simulation.require_trace()
    for _ in range(STEPS_PER_BATCH if kinds else 1):
        length_before = len(trace)
        if not simulation.step_to_event(until_ms, step_until):
            return False
        if not kinds.isdisjoint(map(type, trace[length_before:])):
            break
    return True


def _winner_after(simulation: Simulation, term: Term) -> ServerId | None:
    """A server that has become the leader of a later term, even if nobody follows it yet."""
    for name, server in simulation.world.servers.items():
        if server.node.state.role is LEADER and server.node.state.current_term > term:
            return name
    return None


def _not_reached(
    simulation: Simulation,
    failure: str,
    limit_ms: float,
    advice: str = WAIT_ADVICE,
    cause: str = "",
    awaited: Collection[ServerId] = (),
) -> ConditionNotReached:
    world = simulation.world
    with simulation.lock:
        state = f"the run is at {world.now_ms:,.0f} ms and the leader is {world.leader}"
        is_idle = simulation.next_ms == math.inf
    if world.now_ms >= LONGEST_MS:
        return ConditionNotReached(
            f"{failure} before the run reached its time limit, {LONGEST_MS:g} ms"
        )
    if is_idle:
        advice = (
            "Nothing is left to happen, so more time would change no server; restart or "
            "resume those that have stopped"
        )
    text = f"{failure} within {precise_time(limit_ms)}; {state}."
    if cause:
        return ConditionNotReached(f"{text}\n{cause}\n{advice}")
    if note := _delay_note(simulation, awaited):
        return ConditionNotReached(f"{text} {note}\n{advice}")
    return ConditionNotReached(f"{text} {advice}")


def _delay_note(simulation: Simulation, awaited: Collection[ServerId] = ()) -> str:
    """Sentences to append to the error of a wait for a majority and these servers, or ""."""
    if not simulation.has_trace:
        return timer_note(simulation.world.config)
    with simulation.lock:
        view = simulation.view
    return timeout_note(view, awaited)
