"""Notices the coroutines that a client program creates and never awaits.

Python finds such a coroutine when it is freed, and calls a function of `warnings`. That function is
replaced here. Outside a step of a program, and in other threads, it does what it always does.
"""

import gc
import inspect
import sys
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from threading import get_ident
from types import CoroutineType
from typing import Any

from raftcore._support.source_lines import is_own_definition

type AnyCoroutine = CoroutineType[Any, Any, Any]
type Report = Callable[[AnyCoroutine], object]

_REPORT = ContextVar[Report]("report_unawaited")
_PYTHONS_WARNING: Report = vars(warnings)["_warn_unawaited_coroutine"]


def _report(coroutine: AnyCoroutine) -> None:
    _REPORT.get(_PYTHONS_WARNING)(coroutine)


vars(warnings)["_warn_unawaited_coroutine"] = _report


@contextmanager
def reporting_unawaited(report: Report) -> Iterator[None]:
    """Report the coroutines that the block drops. Their `cr_origin` has the line that made them."""
    outer_depth = sys.get_coroutine_origin_tracking_depth()
    thread = get_ident()

    def pause_during_collection(phase: str, _counts: object) -> None:
        # The garbage collector also frees the coroutines of other runs.
        if get_ident() == thread:
            _REPORT.set(_PYTHONS_WARNING if phase == "start" else report)

    with _REPORT.set(report):
        gc.callbacks.append(pause_during_collection)
        try:
            sys.set_coroutine_origin_tracking_depth(1)
            yield
        finally:
            sys.set_coroutine_origin_tracking_depth(outer_depth)
            gc.callbacks.remove(pause_during_collection)


def unawaited_in(values: list[object]) -> Iterator[AnyCoroutine]:
    """Yield the coroutines that have not started, in these collections and objects of the user's.

    Python would notice only much later if an object keeps a coroutine of its own method.
    """
    seen_ids = set()
    for value in values:  # the list grows
        if id(value) in seen_ids:
            continue
        seen_ids.add(id(value))
        if inspect.iscoroutine(value):
            if inspect.getcoroutinestate(value) == inspect.CORO_CREATED:
                yield value
        elif isinstance(value, list | tuple | set | dict) or is_own_definition(type(value)):
            values += gc.get_referents(value)
