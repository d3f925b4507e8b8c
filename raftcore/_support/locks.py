"""Tells whether a thread holds a lock."""

from typing import Any


def is_held_here(lock: Any) -> bool:
    """Whether the current thread holds this RLock."""
    is_held: bool = lock._is_owned()  # noqa: SLF001  no public method says so
    return is_held
