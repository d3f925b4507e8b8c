"""What a simulation asks of a lab that may slow its calls down (widgets/play/slow_motion.py).

A pace only decides when, in real time, a call continues. The call still takes every step itself,
so its result does not depend on the pace. All methods are called without the cluster's lock.
"""

from typing import Protocol


class Pace(Protocol):
    """Holds back the calls of a user's code. Each method returns soon, and is then asked again."""

    def check_in(self, control: object) -> bool:
        """Report that a call is using this run, and return whether it is in slow motion."""

    def wait_for_time(self, control: object, now_ms: float, due_ms: float) -> float:
        """Return the time up to which the call may run. Its next step is at `due_ms`."""

    def wait_for_action(self, control: object, now_ms: float) -> bool:
        """Return whether the call may take an action."""

    def timeout_advice(self, control: object) -> str:
        """A sentence for the error of a client that has just given up, or ""."""
