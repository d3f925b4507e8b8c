"""Stops an endless Python loop in a user's code, and names its line.

A watchdog thread measures each call. After the timeout it raises RuleTimeout in the calling thread.
Where Python has no threads (Pyodide), sys.monitoring does so in the loop itself.
Code that sleeps or loops in C, swallows BaseException or fills the memory can't be stopped this
way; the user must restart the kernel.

A timeout always ends the run, so no trace depends on the speed of the machine.
"""

import ctypes
import os
import sys
import time
from collections.abc import Callable
from functools import wraps
from threading import Lock, Thread, get_ident
from traceback import walk_stack
from types import CodeType, FrameType
from typing import Any

from raftcore._support.source_lines import code_of, is_user_code
from raftcore.consensus.rule_table import Rules
from raftcore.errors import NEVER_RETURNS, RuleError
from raftcore.user_code.common.errors import (
    error_at,
    raised_error,
    rule_title,
    rule_wrapper,
    running_place,
)
from raftcore.user_code.common.wrapping import wrap_custom

DEBUGGERS = ("bdb", "pdb", "pydevd", "_pydevd_bundle.pydevd_frame")
"""The modules that are on the stack while a debugger has paused a call."""

RULE_TIMEOUT_S = 2.0
"""Processor time for one call of a custom rule."""

WAITING = 2.0
"""A call that sleeps, or waits for the processor, may take this many timeouts of real time."""

TICK_S = 0.05
"""The interval at which the watchdog looks at the running calls."""

IDLE_TICKS = 20
"""The watchdog's thread ends after this many ticks without a call."""

MONITORING_TOOL = 4
"""One of the two sys.monitoring ids that Python does not reserve for any kind of tool."""


class RuleTimeout(BaseException):
    """Raised in a rule after its timeout. `except Exception` does not catch it."""


class TimedCall:
    """One call of a user's function."""

    def __init__(self, title: str, code: CodeType | None, timeout_s: float) -> None:
        self._title = title
        self._code = code
        self._timeout_s = timeout_s
        self.outer: TimedCall | None = None
        """The measured call within which this one runs."""
        self.error: RuleError | None = None
        """Set once the call has timed out."""
        self._began_s: float | None = None
        """The processor time when measuring began; None until the watchdog's next tick."""
        self._waited_s = 0.0
        """The real time since measuring began."""

    def advance(self, thread: int, passed_s: float) -> bool:
        """Add real time that has passed, and return whether the call must now be stopped.

        If so, this sets `error`. Measuring then restarts, in case the rule catches RuleTimeout.
        """
        if self._began_s is None:
            self._began_s = time.process_time()
            self._waited_s = 0.0
            return False
        self._waited_s += passed_s
        # process_time includes other threads, but this one can't have used more than real time
        used_s = min(time.process_time() - self._began_s, self._waited_s)
        if used_s < self._timeout_s and self._waited_s < WAITING * self._timeout_s:
            return False
        self._began_s = None
        innermost = sys._current_frames().get(thread)  # noqa: SLF001  a documented API
        frames = [frame for frame, _ in walk_stack(innermost)] if innermost else []
        if any(frame.f_globals.get("__name__") in DEBUGGERS for frame in frames):
            return False  # the timeout starts again
        self.error = self._error(frames)
        return True

    def _error(self, frames: list[FrameType]) -> RuleError:
        code = self._code
        after_s = round(self._waited_s) or self._timeout_s  # never say "for 0 s"
        sentence = f"{self._title} has not returned for {after_s:g} s"
        error = error_at(sentence, running_place(frames, code))
        name = code.co_name if code and is_user_code(code.co_filename) else self._title
        error.finding = f"{name} {NEVER_RETURNS}"
        error.timed_out = True
        return error


class Watchdog:
    """Measures the innermost call of each thread."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Forget all calls. Also needed after a fork, which does not copy threads."""
        self._calls: dict[int, TimedCall] = {}
        self._lock = Lock()
        self._is_watching = False
        self._ticked_s = 0.0

    def begin(self, call: TimedCall) -> None:
        """Measure a call of this thread."""
        with self._lock:
            call.outer = self._calls.get(get_ident())
            self._calls[get_ident()] = call
            if not self._is_watching:
                if sys.platform == "emscripten":
                    self._monitor_loops()
                else:
                    Thread(target=self._watch, name="raft-rule-watchdog", daemon=True).start()
                self._is_watching = True

    def end(self, call: TimedCall) -> None:
        """Stop measuring a call. RuleTimeout is sent under the lock, so none arrives after this."""
        with self._lock:
            if self._calls.get(get_ident()) is not call:
                return
            if call.outer:
                self._calls[get_ident()] = call.outer
            else:
                del self._calls[get_ident()]

    def _tick(self) -> float:
        """Return the real seconds since the last tick, capped in case the process was suspended."""
        before_s = self._ticked_s
        self._ticked_s = time.monotonic()
        return min(self._ticked_s - before_s, 2 * TICK_S)

    # ---- with threads

    def _watch(self) -> None:
        idle_ticks = 0
        while True:
            time.sleep(TICK_S)
            with self._lock:
                passed_s = self._tick()
                for thread, call in self._calls.items():
                    if call.advance(thread, passed_s):
                        _raise_timeout_in(thread)
                idle_ticks = 0 if self._calls else idle_ticks + 1
                if idle_ticks == IDLE_TICKS:
                    self._is_watching = False
                    return

    # ---- without threads

    def _monitor_loops(self) -> None:
        """Check the time in each iteration of a user's loop. Every loop has a jump."""
        monitoring = sys.monitoring

        def on_jump(code: CodeType, _source: int, _target: int) -> object:
            if not is_user_code(code.co_filename):
                return monitoring.DISABLE
            call = self._calls.get(get_ident())
            if call and call.advance(get_ident(), self._tick()):
                raise RuleTimeout
            return None

        monitoring.use_tool_id(MONITORING_TOOL, "raft-lab")
        monitoring.register_callback(MONITORING_TOOL, monitoring.events.JUMP, on_jump)
        monitoring.set_events(MONITORING_TOOL, monitoring.events.JUMP)


def _raise_timeout_in(thread: int) -> None:
    """Raise RuleTimeout in a thread as soon as it executes Python code."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(
        ctypes.c_ulong(thread),
        ctypes.py_object(RuleTimeout),
    )


WATCHDOG = Watchdog()

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=WATCHDOG.reset)


def with_timeout(rules: Rules, timeout_s: float) -> Rules:
    """Return rules in which each custom rule raises RuleError after the timeout."""
    return wrap_custom(rules, lambda name, rule: limited(rule, timeout_s, rule_title(name, rule)))


def limited(rule: Callable[..., Any], timeout_s: float, title: str) -> Callable[..., Any]:
    """Wrap a function so that it raises RuleError after `timeout_s` of processor time."""
    code = code_of(rule)

    @rule_wrapper
    @wraps(rule)
    def call_rule(*arguments: Any) -> Any:
        call = TimedCall(title, code, timeout_s)
        answer = None
        failure = None
        try:
            try:
                WATCHDOG.begin(call)
                answer = rule(*arguments)
            finally:
                WATCHDOG.end(call)
        except BaseException as error:
            WATCHDOG.end(call)  # a timeout or an interrupt may have aborted the `end` above
            if isinstance(error, SystemExit):
                failure = raised_error(title, error)
            elif not call.error:  # after a timeout, `call.error` replaces any exception
                raise
        failure = call.error or failure
        if failure:  # raised here, so that it keeps no frame of the rule
            raise failure
        return answer

    return call_rule
