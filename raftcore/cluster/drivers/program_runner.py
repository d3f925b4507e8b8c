"""Runs client programs: coroutines that the simulated clock resumes, without asyncio.

Each call of a program's client returns a `Wait`. Awaiting it suspends the program and hands the
Wait to the runner, which submits the command or starts the sleep, and resumes the program later.

An exception or the result False, even within a tuple or a list, becomes a ProgramFailed event,
which is reported as a violation. A "mistake" is something that can't be simulated, such as using
asyncio or forgetting an `await`. It ends the run with a RuleError. docs/decisions/simulation.md has
the reasons.
"""

import inspect
import sys
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from itertools import cycle, islice
from traceback import walk_stack
from typing import Any, NoReturn, TypeAlias, cast

from raftcore._support.source_lines import is_user_code, line_of
from raftcore.arguments.scalars import as_bool
from raftcore.cluster.clients.sim_client import SubmittedCommand
from raftcore.cluster.drivers.program_client import OnAnswer, ProgramClient
from raftcore.cluster.state.program_state import Line, ProgramState
from raftcore.cluster.state.world import SimWorld
from raftcore.errors import Refused, RuleError, UnknownOutcomeError
from raftcore.user_code.applications.client_programs import program_title
from raftcore.user_code.applications.functions import describe_error, kind_and_place, one_line_text
from raftcore.user_code.applications.unawaited import (
    AnyCoroutine,
    reporting_unawaited,
    unawaited_in,
)
from raftcore.user_code.common.errors import error_at
from raftcore.user_code.common.printing import PrintRecorder
from raftcore.user_code.common.timeout import limited
from raftcore.vocabulary.actions import Action, StartWorkload, Submit
from raftcore.vocabulary.basic_types import FIRST_WORKLOAD_CLIENT, ClientId
from raftcore.vocabulary.events import Completed, ProgramFailed
from raftcore.vocabulary.times import time_after

Apply: TypeAlias = Callable[[Submit], SubmittedCommand]

SHORTEST_COMMAND_MS = 1.0
"""The least time that a command takes for a program.

Without it, a correct loop of commands would stop time in a network without delays.
"""

MAX_STEPS_PER_MS = 1_000
"""How often a program may start a sleep within one simulated millisecond."""

MAX_CANCELLED_WAITS = 100
"""How often a stopped program's awaits are cancelled before it is left suspended.

A limit is needed because a loop with a bare `except:` survives every cancellation.
"""

NOT_AWAITED = (
    "did not await a call of its client. Write `await client.…` for each call, one at a time; "
    "instead of asyncio.gather, use more clients"
)
NOT_SIMULATED = (
    "uses asyncio, or awaits something other than its client, which does not work in simulated "
    "time. To wait, write `await client.sleep(ms)`; to do several things at once, use more clients"
)
STOPS_TIME = (
    f"has slept {MAX_STEPS_PER_MS:,} times within one millisecond, so time does not advance; "
    "sleep longer, such as `await client.sleep(10)`"
)


class ProgramWorkload:
    """Deals the programs to the clients in turn. Their commands go to `apply`."""

    def __init__(self, world: SimWorld, settings: StartWorkload, apply: Apply) -> None:
        programs = islice(cycle(settings.programs or ()), settings.clients)
        self._runners = [
            ProgramRunner(world, f"C{number}", program, apply)
            for number, program in enumerate(programs, FIRST_WORKLOAD_CLIENT)
        ]

    def stop(self) -> None:
        for runner in self._runners:
            runner.stop()


class Wait:
    """What a program awaits: the answer to a Submit, or a number of milliseconds.

    It is not a coroutine, so that the runner learns of a call that is never awaited.
    """

    def __init__(self, runner: ProgramRunner, subject: Action | float, on_answer: OnAnswer) -> None:
        self._runner = runner
        self._on_answer = on_answer
        self.subject = subject
        lines = _running_lines()
        self.line = lines[0] if lines else None
        self.callers = lines[1:]

    def __await__(self) -> Generator[Wait, Completed | None, Any]:
        is_closed = self._runner.cancelled_waits > 0
        if is_closed and self._runner.cancelled_waits < MAX_CANCELLED_WAITS:
            self._runner.cancelled_waits += 1
            raise GeneratorExit  # a closed coroutine must not suspend, not even in `finally`
        try:
            answer = yield self
        except GeneratorExit:
            self._runner.cancelled_waits += 1
            raise
        result = self._on_answer(answer) if answer else None  # a sleep has no answer
        if isinstance(result, Wait):  # a compare-and-set must be retried
            return (yield from result.__await__())
        return result


class ProgramRunner:
    """Runs one client's program, from one await to the next in each step of the clock."""

    def __init__(self, world: SimWorld, client: ClientId, program: str, apply: Apply) -> None:
        self._world = world
        self._client = client
        self._program = program
        self._apply = apply
        self._state = ProgramState(client, program)
        world.programs.append(self._state)
        self._with_timeout = partial(
            limited, timeout_s=world.rules.timeout_s, title=program_title(program)
        )
        self._advance_with_timeout = self._with_timeout(self._advance)
        self._recorder = PrintRecorder(client, world.clock, world.emit)
        self._coroutine: AnyCoroutine | None = None
        """The running program. The first step creates it: Python warns if one never starts."""
        self._wait: Wait | None = None
        """The client call that the program made in this step, and must await."""
        self._mistake: RuleError | None = None
        """The first mistake. It is raised after the step, so that the program can't catch it."""
        self._counted_ms = 0
        self._steps_in_ms = 0
        """How many sleeps the program has started in the millisecond `_counted_ms`."""
        self._is_stopped = False
        self.cancelled_waits = 0
        """How many awaits were cancelled. `stop` or the garbage collector cancels the first."""
        world.clock.call_after(0.0, self._step, None)

    def stop(self) -> None:
        """End the program where it waits. A command that it has sent still finishes."""
        self._is_stopped = True
        self._recorder.call(self._with_timeout(self._close))

    def _close(self) -> None:
        if self._coroutine:
            # The program is being cancelled, so an exception that it raises now is not a violation.
            # Nor is a coroutine that it had yet to await.
            with suppress(Exception), reporting_unawaited(lambda _: None):
                self._coroutine.close()

    def _step(self, answer: Completed | None) -> None:
        if self._is_stopped:
            return
        self._wait = None
        try:
            with (
                _without_asyncio(partial(self._note_mistake, NOT_SIMULATED)),
                reporting_unawaited(self._note_unawaited),
            ):
                outcome = self._recorder.call(self._advance_with_timeout, answer)
        except RuleError as error:
            raise self._mistake or error from None
        if self._mistake:
            raise self._mistake
        if isinstance(outcome, Wait):
            self._begin(outcome)
            return
        self._state.ended_ms = self._world.now_ms
        if outcome and self._world.emit:
            self._world.emit(outcome)

    def _advance(self, answer: Completed | None) -> Wait | ProgramFailed | None:
        """Run the program until it waits, fails or returns."""
        if self._coroutine is None:
            client = ProgramClient(self._client, self._world, self._wait_for)
            self._coroutine = self._world.rules.programs[self._program](client)
        frame = self._coroutine.cr_frame  # this keeps the variables beyond the program's end
        assert frame
        try:
            awaited_object = self._coroutine.send(answer)
        except StopIteration as end:
            self._check_awaited()
            for coroutine in unawaited_in([end.value, *frame.f_locals.values()]):
                self._note_unawaited(coroutine)
                coroutine.close()
            results = end.value if isinstance(end.value, tuple | list) else [end.value]
            if False in map(as_bool, results):
                return self._fail(None, ("False", ""), f"returned {one_line_text(end.value)}")
            return None
        except _failures() as error:
            self._check_awaited()
            return self._fail(error, kind_and_place(error), _describe_failure(error))
        if self._wait is None or awaited_object is not self._wait:
            self._note_mistake(NOT_SIMULATED, _suspended_line(self._coroutine))
        return self._wait

    def _fail(
        self, error: BaseException | None, kind: tuple[str, str], sentence: str
    ) -> ProgramFailed:
        self._state.raised = kind
        self._state.failure = error, sentence
        return ProgramFailed(self._world.now_ms, self._client, self._program, sentence)

    def _wait_for(self, subject: Action | float, on_answer: OnAnswer) -> Wait:
        self._check_awaited()
        self._wait = Wait(self, subject, on_answer)
        return self._wait

    def _begin(self, wait: Wait) -> None:
        if isinstance(wait.subject, float):
            self._check_time_passes(wait)
            self._state.sleep = wait.subject, wait.line
            self._state.longest_sleep_ms = max(self._state.longest_sleep_ms, wait.subject)
            wake_ms = time_after(self._world.now_ms, wait.subject)
            self._world.clock.call_at(wake_ms, self._step, None)
            return
        assert isinstance(wait.subject, Submit)
        self._state.command = wait.subject.command, wait.line
        self._state.sleep = None
        self._state.callers = wait.callers
        self._world.workload_commands += 1
        operation = self._apply(wait.subject)
        operation.on_answer = self._take_answer

    def _take_answer(self, answer: Completed) -> None:
        delay_ms = max(SHORTEST_COMMAND_MS - answer.latency_ms, 0.0)
        self._world.clock.call_after(delay_ms, self._step, answer)

    # ---- mistakes

    def _check_awaited(self) -> None:
        """Note a mistake if the program has called its client in this step, and not awaited it."""
        if self._wait:
            self._note_mistake(NOT_AWAITED, self._wait.line)

    def _note_unawaited(self, coroutine: AnyCoroutine) -> None:
        problem = (
            f"never awaited its call of {coroutine.__qualname__}, so that did not run; write "
            "`await` before the call"
        )
        self._note_mistake(problem, coroutine.cr_origin[0][:2] if coroutine.cr_origin else None)

    def _check_time_passes(self, wait: Wait) -> None:
        now_ms = int(self._world.now_ms)
        self._steps_in_ms = self._steps_in_ms + 1 if now_ms == self._counted_ms else 1
        self._counted_ms = now_ms
        if self._steps_in_ms > MAX_STEPS_PER_MS:
            raise self._note_mistake(STOPS_TIME, wait.line)

    def _note_mistake(self, problem: str, line: Line) -> RuleError:
        """Keep and return the first mistake, since later ones follow from it."""
        if self._mistake is None:
            place = line_of(*line) if line else ""
            self._mistake = error_at(f"{program_title(self._program)} {problem}", place)
        return self._mistake


class _RefusingLoop:
    """An event loop that reports every use."""

    def __init__(self, report: Callable[[Line], object]) -> None:
        self._report = report

    def __getattr__(self, name: str) -> NoReturn:
        lines = _running_lines()
        self._report(lines[0] if lines else None)
        raise RuntimeError("a client program has no event loop")


@contextmanager
def _without_asyncio(report: Callable[[Line], object]) -> Iterator[None]:
    """Take the place of this thread's event loop, so that a program runs alike with or without one.

    In a notebook, the kernel's loop would otherwise run the program's tasks, and close the async
    generators that it abandons. Both settings apply only to this thread.
    """
    # imported here, since it is slow to import and most runs have no programs
    from asyncio import _get_running_loop, _set_running_loop  # noqa: PLC0415

    outer_loop = _get_running_loop()
    outer_hooks = sys.get_asyncgen_hooks()
    try:
        _set_running_loop(cast("Any", _RefusingLoop(report)))
        sys.set_asyncgen_hooks(firstiter=None, finalizer=_skip_cleanup)
        yield
    finally:
        sys.set_asyncgen_hooks(*outer_hooks)
        _set_running_loop(outer_loop)


def _skip_cleanup(_generator: object) -> None:
    """Skip an abandoned async generator's cleanup, whose timing would differ between replays."""


def _running_lines() -> tuple[tuple[str, int], ...]:
    """The lines of the program and its helpers that are running now, innermost first."""
    lines: list[tuple[str, int]] = []
    for frame, line in walk_stack(inspect.currentframe()):
        if frame.f_code is ProgramRunner._advance.__code__:  # noqa: SLF001  in this module
            break
        if is_user_code(frame.f_code.co_filename):
            lines.append((frame.f_code.co_filename, line))
    return tuple(dict.fromkeys(lines))  # a recursion repeats its lines


def _suspended_line(coroutine: object) -> Line:
    """The innermost line of the user's code at which a coroutine waits."""
    line = None
    while inspect.iscoroutine(coroutine):
        frame = coroutine.cr_frame
        if frame and is_user_code(frame.f_code.co_filename):
            line = frame.f_code.co_filename, frame.f_lineno
        coroutine = coroutine.cr_await
    return line


def _failures() -> tuple[type[BaseException], ...]:
    """What a program can fail with. The failure of a `pytest.raises` is not an Exception."""
    pytest = sys.modules.get("pytest")
    return (Exception, pytest.fail.Exception) if pytest else (Exception,)


def _describe_failure(error: BaseException) -> str:
    sentence = describe_error(error)
    if isinstance(error, UnknownOutcomeError):
        return f"{sentence}. Any command can time out under faults, so catch TimeoutError"
    if isinstance(error, Refused):
        return f"{sentence}. If the command may refuse here, catch Refused"
    return sentence
