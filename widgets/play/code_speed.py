"""How a user's code runs beside a lab, as the lab and the line below the cell report it."""

from enum import StrEnum, auto


class CodeSpeed(StrEnum):
    """The state of slow motion (slow_motion.py)."""

    OFF = auto()
    """Nobody has asked for slow motion, or the code has not used the cluster since."""
    SLOW = auto()
    """Calls run at the lab's speed."""
    PAUSED = auto()
    """Calls wait for Play or a step."""
    PAST = auto()
    """Calls wait until the lab shows the present again."""
    FULL = auto()
    """The user has chosen full speed, and the lab is playing."""
    UNWATCHED = auto()
    """Calls run at full speed, because no browser shows the lab's controls."""
    NO_CLICKS = auto()
    """Calls run at full speed, because the kernel can't receive clicks while they run."""

    @property
    def holds_calls(self) -> bool:
        """Whether calls have to wait for the lab."""
        return self in (CodeSpeed.SLOW, CodeSpeed.PAUSED, CodeSpeed.PAST)
