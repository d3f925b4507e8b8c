"""Runs steps with custom rules in a thread of their own, so that a rule that never returns can be abandoned.

Python can interrupt C code such as time.sleep only in the main thread. A lab plays its run in another one, and would wait there for ever.
"""

from _thread import RLock
from collections.abc import Callable
from queue import SimpleQueue
from threading import Thread, current_thread, get_ident, main_thread
from typing import Any, TypeVar, cast

from raftcore.custom_rules.timeout import WATCHDOG
from raftcore.vocabulary.errors import RuleError

Result = TypeVar("Result")

_free_locks: dict[int, RLock] = {}
"""For each thread of this module, a lock that is always free."""


def reentrant_in_rules(lock: RLock) -> RLock:
    """The lock. In a thread of this module one that is free, because the thread that waits for the rule holds this lock."""
    return _free_locks.get(get_ident(), lock)


def call_rules(act: Callable[..., Result], *arguments: Any) -> Result:
    """Return `act(*arguments)`, which calls custom rules. Raises what it raises, and RuleError if a rule does not return."""
    if current_thread() is not main_thread():
        return _call_apart(act, *arguments)
    has_timer = WATCHDOG.start_timer()  # once for all calls, since that takes longer than many a rule
    try:
        return act(*arguments)
    finally:
        if has_timer:
            WATCHDOG.stop_timer()


def _call_apart(act: Callable[..., Result], *arguments: Any) -> Result:
    outcomes: SimpleQueue[tuple[Result | None, BaseException | None]] = SimpleQueue()

    def run() -> None:
        thread = get_ident()
        _free_locks[thread] = RLock()
        WATCHDOG.abandon[thread] = abandon
        try:
            outcomes.put((act(*arguments), None))
        except BaseException as error:  # noqa: BLE001  the waiting thread raises it
            outcomes.put((None, error))
        finally:
            WATCHDOG.abandon.pop(thread, None)
            del _free_locks[thread]

    def abandon(error: RuleError) -> None:
        outcomes.put((None, error))

    Thread(target=run, name="raft-rules", daemon=True).start()
    result, error = outcomes.get()
    try:
        if error:
            raise error
        return cast("Result", result)
    finally:
        del error  # its traceback has this frame
