"""The state of one direction of a link between two addresses."""

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import as_bool, check_delay, check_probability
from raftcore.errors import ConfigError

HOLDING_DELAY_MS = (100_000.0, 100_000.0)
"""The delay with which `by_hand` keeps messages waiting until they are released."""


class Link(Struct, frozen=True):
    """One direction of a link.

    Without faults it preserves the order of messages, like a TCP connection.

    delay_ms: shortest and longest transmission time of a message, in simulated milliseconds.
    loss, duplication, reordering: the probability that a message is lost, arrives twice, or is
        delayed again so that later messages overtake it.
    """

    delay_ms: tuple[float, float]
    up: bool = True
    loss: float = 0.0
    duplication: float = 0.0
    reordering: float = 0.0

    def __post_init__(self) -> None:
        # Numbers are stored as floats, so that 5 and 5.0 give the same trace.
        force_setattr(self, "delay_ms", check_delay(self.delay_ms))
        for name in ("loss", "duplication", "reordering"):
            force_setattr(self, name, check_probability(name, getattr(self, name)))
        up = as_bool(self.up)
        if up is None:
            raise ConfigError(
                f"up={short_repr(self.up)} must be True (the link carries messages) or False (it "
                "is cut)"
            )
        force_setattr(self, "up", up)

    @property
    def carries(self) -> bool:
        """Whether any message can get through."""
        return self.up and self.loss < 1
