"""Handles: objects such as a user's cluster, which a lab can point at another run."""

from abc import ABC, abstractmethod
from typing import Any, TypeVar, cast

from raftcore.vocabulary.errors import ControlError

T = TypeVar("T")


class RunHandle(ABC):
    """Stands for one run at a time."""

    @abstractmethod
    def _fixed(self) -> Any:
        """The result of `fixed_run` for this handle."""


def fixed_run(run: T) -> T:
    """An object of the same kind that stays with the run which this one stands for now.

    All handles of a run give the same object. Whatever keeps positions in a trace needs it.
    Never give it to users, who might open a lab on it.
    """
    return cast("T", run._fixed()) if isinstance(run, RunHandle) else run  # noqa: SLF001


def is_same_run(one: object, other: object) -> bool:
    """Whether both stand for the same run now."""
    return fixed_run(one) is fixed_run(other)


def require_same_run(before: object, now: object) -> None:
    """Raise ControlError if a lab has switched runs during a call that lets time pass."""
    if now is not before:
        raise ControlError(
            "the lab switched to another run during this call, so its outcome belongs to the run "
            "that was left; repeat the call to make it in the current run"
        )
