"""Detects common mistakes in the conditions that users pass to `Cluster.run_until`."""

import warnings
from collections.abc import Coroutine, Iterator


def warn_if_always_true(result: object) -> None:
    """Warn if the result of a condition shows that a call or an `all` was forgotten."""
    if not result:
        return
    if callable(result):
        kind = "a function or method"
        advice = "call it, as in write.done()"
    elif isinstance(result, Iterator):
        kind = "a generator or iterator"
        advice = "put all(…) or any(…) around it"
    elif isinstance(result, Coroutine):
        kind = "a coroutine"
        advice = "define the condition without async"
    else:
        return
    warnings.warn(
        f"the condition returned {kind}, which always counts as true; {advice}",
        stacklevel=7,  # the caller of Cluster.run_until, which has a wrapper
    )
