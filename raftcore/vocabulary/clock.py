"""The clock that servers and clients use. It may be simulated or real."""

from collections.abc import Callable
from typing import Protocol


class Clock(Protocol):
    """The current time in milliseconds, and a way to schedule calls."""

    @property
    def now_ms(self) -> float: ...

    def call_at(self, at_ms: float, act: Callable[[float], None], subject: float) -> None:
        """Schedule the call `act(subject)` for the time `at_ms`."""
