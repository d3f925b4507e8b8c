"""Refuses conditions for `Cluster.run_until` that would hold at once, whatever the cluster does."""

from collections.abc import Collection, Coroutine, Iterator, ValuesView

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError
from raftcore.vocabulary.basic_types import CANDIDATE, FOLLOWER

_PLAIN_COLLECTIONS = (list, tuple, set, frozenset)
"""What comprehensions give. A store and the values in it have other classes."""


def refuse_if_always_true(result: object) -> None:
    """Raise ConfigError if a condition's result shows that a call or an `all` was forgotten."""
    if type(result) is bool or not result:
        return
    if callable(result):
        kind = "a function or method"
        advice = "call it, as in write.done()"
    elif isinstance(result, Iterator):
        kind = "a generator or iterator"
        advice = "put all(…) or any(…) around it"
    elif isinstance(result, Coroutine):
        result.close()  # Otherwise Python would also warn that it was never awaited.
        kind = "a coroutine"
        advice = "define the condition without async"
    elif isinstance(result, str) and result in (FOLLOWER, CANDIDATE):
        kind = "a role"
        advice = 'compare it, as in server.role == "leader"'
    elif _has_failed_tests(_items_of(result)):
        kind = short_repr(result)
        advice = "put all(…) or any(…) around its values"
    else:
        return
    raise ConfigError(f"the condition returned {kind}, which always counts as true; {advice}")


def _items_of(result: object) -> Collection[object]:
    if type(result) is dict:
        return result.values()
    if isinstance(result, ValuesView) or type(result) in _PLAIN_COLLECTIONS:
        assert isinstance(result, Collection)
        return result
    return ()


def _has_failed_tests(items: Collection[object]) -> bool:
    """Whether the items are the results of tests, not all true, and not the matches of a filter."""
    has_false = any(item is False for item in items)
    is_all_empty = bool(items) and all(item is None or item == 0 for item in items)
    return has_false or is_all_empty
