"""Stops custom rules that do not return, or that take all memory.

A watchdog thread, which runs while custom rules are called, measures each call. After the timeout it raises RuleTimeout in the rule's
thread (PyThreadState_SetAsyncExc). If the rule catches that, a trace function raises it again at each line. C code such as time.sleep can
only be interrupted by a signal, and only in the main thread; in other threads the rule is abandoned (thread.py).

C code that keeps the interpreter's lock, such as a regular expression that backtracks for ever, also stops the watchdog. In the main
thread, the signal of a timer then raises RuleTimeout. In other threads nothing can end it; a lab says that the kernel does not answer.

A timeout always ends the run, so no trace depends on the speed of the machine.
"""

import _signal  # type: ignore[import-not-found]  # as in interrupts.py
import ctypes
import os
import signal
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from functools import wraps
from math import inf
from mmap import PAGESIZE
from pathlib import Path
from threading import Lock, Thread, get_ident, main_thread
from types import CodeType, FrameType
from typing import Any, NoReturn

from msgspec.structs import replace

from raftcore.consensus.rule_table import Rules
from raftcore.custom_rules.errors import RULE_WRAPPERS, error_at, raised_error, rule_title, rule_wrapper, running_place
from raftcore.interrupts import Uninterrupted, is_interrupt
from raftcore.vocabulary.errors import RuleError
from raftcore.vocabulary.source_lines import code_of, is_user_code

RULE_TIMEOUT_S = 2.0
"""Processor time for one call of a custom rule."""

NEVER_RETURNS = "does not return"
"""The name of this problem in hunts, after the rule's name."""

WAITING = 2.0
"""A call may last so many times its timeout while it sleeps, or while other processes use the processor."""

TICK_S = 0.05
STUCK_S = 1.0
"""After the timeout, RuleTimeout is raised again and again for so long before C code is interrupted by a signal, or abandoned."""

MOST_BYTES = 1 << 30
"""Memory that one call of a custom rule may take. Without a limit, the system may kill the whole kernel, which has 2 GB on Binder."""

MOST_FRAMES = 100_000
"""A rule with so many frames recurses for ever. Python itself reports that, except after a call of sys.setrecursionlimit."""

STATM = Path("/proc/self/statm")
"""The memory of this process in pages, on Linux."""

TIMER_S = 0.5
"""Processor time between two signals. A signal ends a rule that has used RESERVE_S more than its timeout."""

RESERVE_S = 1.0

IDLE_TICKS = 20
"""The watchdog ends after so many ticks without a call."""

DEBUGGERS = ("bdb", "pydevd", "_pydevd_bundle.pydevd_frame")
"""Debuggers that may pause a rule. Then the timeout starts again."""


class RuleTimeout(BaseException):
    """Raised in a rule after its timeout. It is no Exception, so that few rules catch it."""

    def __init__(self) -> None:
        """Python calls this in the rule's own thread, before the rule can catch the exception. From then on each of its lines raises."""
        super().__init__("this rule has not returned")
        frame: FrameType | None = sys._getframe(1)  # noqa: SLF001  documented, if not for every Python
        for _ in range(MOST_FRAMES):
            if frame is None or frame.f_code in RULE_WRAPPERS:
                break
            if frame.f_globals is not globals():
                frame.f_trace = _raise_again
            frame = frame.f_back
        _tracers.setdefault(get_ident(), sys.gettrace())
        sys.settrace(_trace_nothing)


class Settled(BaseException):
    """Replaces a pending RuleTimeout in a thread whose rule has returned."""


_tracers: dict[int, Any] = {}
"""The trace functions that threads had before, by thread."""


def _trace_nothing(_frame: FrameType, _what: str, _about: object) -> None:
    """The trace function for later calls."""


def _raise_again(_frame: FrameType, _what: str, _about: object) -> NoReturn:
    raise RuleTimeout


class Call:
    """One call of a custom rule. code: the rule's, to find its frame. sentence, place: of the error, after the timeout.

    most_bytes: the memory that it may take. before_bytes: what this process had taken when the watchdog first saw the call. has_timer:
    whether the timer was started for it.
    """

    __slots__ = (
        "before_bytes", "began_s", "code", "done", "has_timer", "most_bytes", "name", "outer", "place", "sentence", "timeout_s", "waited_s",
    )  # fmt: skip

    def __init__(self, name: str, code: CodeType | None, timeout_s: float, most_bytes: float, outer: "Call | None") -> None:
        self.name = name
        self.code = code
        self.timeout_s = timeout_s
        self.outer = outer
        self.sentence = self.place = ""
        self.done = False
        self.waited_s = 0.0
        self.began_s = -1.0
        self.before_bytes = 0
        self.most_bytes = most_bytes
        self.has_timer = False

    @property
    def takes_all_memory(self) -> bool:
        """Whether it has taken more memory than it may."""
        return taken_bytes() - self.before_bytes > self.most_bytes

    def expire(self, frames: Iterable[FrameType], after_s: float) -> None:
        """Set the sentence. frames: those of its thread."""
        frames = list(frames)
        self.place = running_place(frames, self.code, recurses=len(frames) == MOST_FRAMES)
        what = f"has not returned for {round(after_s) or self.timeout_s:g} s"
        if self.takes_all_memory:
            what = f"has taken {self.most_bytes / 1e9:.1f} GB of memory"
        elif len(frames) == MOST_FRAMES:
            what = "calls itself again and again"
        self.sentence = f"{self.name} {what}"

    def error(self) -> RuleError:
        """The error after the timeout."""
        failure = error_at(self.sentence, self.place)
        failure.finding = f"{self.code.co_name if self.code and is_user_code(self.code.co_filename) else self.name} {NEVER_RETURNS}"
        return failure


class Watchdog:
    """Measures all running calls of custom rules, by thread.

    abandon: by thread, the function that takes the error of a rule that can't be interrupted there.
    """

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Begin without calls; also in a forked process, which has neither the threads nor the timer of its parent."""
        self.abandon: dict[int, Callable[[RuleError], None]] = {}
        self._calls: dict[int, Call] = {}
        self._lock = Lock()
        self._main = main_thread().ident
        self._awake = self._has_timer = False

    def new_call(self, name: str, code: CodeType | None, timeout_s: float, most_bytes: float) -> Call:
        """A call in this thread. It can be ended even if `begin` was interrupted."""
        return Call(name, code, timeout_s, most_bytes, self._calls.get(get_ident()))

    def begin(self, call: Call) -> None:
        """Register a call."""
        self._calls[get_ident()] = call
        if not self._awake:
            self._wake()
        call.has_timer = self.start_timer()

    def end(self, call: Call) -> None:
        """Unregister a call that has returned or raised. After this, no RuleTimeout is pending in this thread. May be repeated."""
        while True:
            try:
                with self._lock:
                    call.done = True
                    thread = get_ident()
                    if call.outer is None:
                        self._calls.pop(thread, None)
                    else:
                        self._calls[thread] = call.outer
                    if call.sentence:
                        _settle(thread)
                        if thread in _tracers:
                            sys.settrace(_tracers.pop(thread))
            except RuleTimeout:  # it came just now
                continue
            else:
                break
        if call.has_timer:
            self.stop_timer()

    def is_in_rule(self) -> bool:
        """Whether this thread executes a custom rule."""
        return get_ident() in self._calls

    def interrupt(self) -> None:
        """Raise RuleTimeout if the rule in this thread has timed out; for signal handlers."""
        call = self._calls.get(get_ident())
        if call and call.sentence:
            raise RuleTimeout

    # ---- the thread

    def _wake(self) -> None:
        with Uninterrupted(), self._lock:
            if not self._awake and sys.platform != "emscripten":  # Python has no threads there, so nothing ends a rule
                self._awake = True
                Thread(target=self._watch, name="raft-rule-watchdog", daemon=True).start()

    def _watch(self) -> None:
        idle, last_s = 0, time.monotonic()
        while idle < IDLE_TICKS or not self._fall_asleep():
            time.sleep(TICK_S)
            now_s = time.monotonic()
            passed_s, last_s = min(now_s - last_s, 2 * TICK_S), now_s  # more, where this process was stopped
            idle = 0 if self._calls else idle + 1
            for thread, call in list(self._calls.items()):
                self._look(thread, call, passed_s)

    def _fall_asleep(self) -> bool:
        with self._lock:
            self._awake = False
            self._awake = bool(self._calls)  # read last: a call that begins now finds the watchdog asleep, and waits for the lock
            return not self._awake

    def _look(self, thread: int, call: Call, passed_s: float) -> None:
        if call.began_s < 0:
            call.began_s, call.before_bytes = time.process_time(), taken_bytes()
            return
        call.waited_s += passed_s
        used_s = time.process_time() - call.began_s
        spent = call.waited_s >= call.timeout_s and (used_s >= call.timeout_s or call.waited_s >= WAITING * call.timeout_s)
        if call.sentence:
            self._insist(thread, call)
        elif spent or call.takes_all_memory or _recurses(thread):
            self._expire(thread, call)

    def _expire(self, thread: int, call: Call) -> None:
        frames = list(_frames_of(thread))
        if any(frame.f_globals.get("__name__") in DEBUGGERS for frame in frames):
            call.waited_s, call.began_s = 0.0, -1.0
            return
        with self._lock:
            if not call.done:
                call.expire(frames, call.waited_s)
                call.waited_s = 0.0
                frames.clear()  # their variables may hold what filled the memory
                _raise_in(thread, RuleTimeout)

    def _insist(self, thread: int, call: Call) -> None:
        with self._lock:
            if call.done:
                return
            _raise_in(thread, RuleTimeout)
            if call.waited_s < STUCK_S:
                return
            if thread in self.abandon:
                del self._calls[thread]
                self.abandon.pop(thread)(call.error())
        if thread == self._main and hasattr(signal, "pthread_kill"):
            signal.pthread_kill(thread, signal.SIGINT)
            call.waited_s = 0.0

    # ---- the timer of the main thread

    def start_timer(self) -> bool:
        """Start the timer, and return whether this did: only in the main thread, and not if it runs or the user needs its signal."""
        if self._has_timer or get_ident() != self._main or not hasattr(signal, "setitimer"):
            return False
        if _signal.getsignal(signal.SIGVTALRM) not in (_signal.SIG_DFL, self._handle_timer):
            return False
        _signal.signal(signal.SIGVTALRM, self._handle_timer)
        signal.setitimer(signal.ITIMER_VIRTUAL, TIMER_S, TIMER_S)
        self._has_timer = True
        return True

    def stop_timer(self) -> None:
        """Stop the timer, whose signal would end a program that knows nothing of it."""
        signal.setitimer(signal.ITIMER_VIRTUAL, 0)
        _signal.signal(signal.SIGVTALRM, _signal.SIG_DFL)
        self._has_timer = False

    def _handle_timer(self, _signal: int, _frame: FrameType | None) -> None:
        call, now_s = self._calls.get(get_ident()), time.process_time()
        if call is None or call.done:
            return
        if call.began_s < 0:
            call.began_s, call.before_bytes = now_s, taken_bytes()
        elif now_s - call.began_s >= call.timeout_s + RESERVE_S and self._lock.acquire(blocking=False):  # this thread may hold it
            try:
                call.expire(_frames_of(get_ident()), now_s - call.began_s)  # the watchdog does not interrupt this
            finally:
                self._lock.release()
            raise RuleTimeout


def taken_bytes() -> int:
    """The memory of this process; if the system does not tell that, the most that it has had so far. 0 on Windows."""
    with suppress(OSError):  # macOS and Windows have no such file, and the process that grades a submission may not read it
        return int(STATM.read_text().split()[1]) * PAGESIZE
    if sys.platform == "win32":
        return 0
    import resource  # noqa: PLC0415  Pyodide has no such module either, and no watchdog

    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss * (1 if sys.platform == "darwin" else 1024)


WATCHDOG = Watchdog()
"""One watchdog for all threads."""

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=WATCHDOG.reset)


def with_timeout(rules: Rules, timeout_s: float) -> Rules:
    """The same table, in which custom rules raise RuleError after the timeout. Raft's own rules are unchanged."""
    if not rules.custom:
        return rules
    named = {name: getattr(rules, name) for name in rules.custom}
    return replace(rules, **{name: limited(rule, timeout_s, rule_title(name, rule), MOST_BYTES) for name, rule in named.items()})


def limited(rule: Callable[..., Any], timeout_s: float, title: str, most_bytes: float = inf) -> Callable[..., Any]:
    """The same function, which raises RuleError after this processor time, or if it takes more memory. title: what the error calls it."""
    code = code_of(rule)

    @rule_wrapper
    @wraps(rule)
    def call_rule(*arguments: Any) -> Any:
        failure: RuleError | None = None
        answer = None
        call = WATCHDOG.new_call(title, code, timeout_s, most_bytes)
        try:
            try:
                WATCHDOG.begin(call)
                answer = rule(*arguments)
            except RuleError as error:
                failure = error
            except SystemExit as error:
                failure = raised_error(title, error)
            except KeyboardInterrupt as error:
                if not call.sentence and is_interrupt(error):
                    raise
                failure = raised_error(title, error)
            finally:
                WATCHDOG.end(call)
        except RuleTimeout:  # raised between the rule and this line
            pass
        except BaseException:  # `end` may have been interrupted, and the watchdog would later stop whatever this thread does
            WATCHDOG.end(call)
            raise
        if call.sentence:
            failure = call.error()
        if failure:
            raise failure
        return answer

    return call_rule


def _raise_in(thread: int, kind: type[BaseException]) -> None:
    """Raise this in a thread as soon as it executes Python code. It replaces an exception that is still pending."""
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(kind))


def _settle(thread: int) -> None:
    """Clear the pending exception of this thread.

    Python could also withdraw it, but in 3.11 that leaves a flag behind which stops every function that a debugger traces.
    """
    try:
        _raise_in(thread, Settled)
        while True:
            pass
    except Settled:
        return


def _recurses(thread: int) -> bool:
    return sys.getrecursionlimit() > MOST_FRAMES and sum(1 for _ in _frames_of(thread)) == MOST_FRAMES


def _frames_of(thread: int) -> Iterator[FrameType]:
    """The frames of a thread, innermost first, and at most MOST_FRAMES: all those of an endless recursion would take gigabytes."""
    frame = sys._current_frames().get(thread)  # noqa: SLF001  documented, if not for every Python
    for _ in range(MOST_FRAMES):
        if frame is None:
            return
        yield frame
        frame = frame.f_back
