"""The kinds of faults that a server can have.

The table of faults, the plots, the predictions and the checks all read these declarations.
"""

from collections.abc import Callable, Mapping
from typing import Any, Literal

from msgspec import Struct

from raftcore.vocabulary import events as ev


class FaultType(Struct, frozen=True):
    """What a kind of fault is.

    Attributes:
        kind: Its name in the table of faults and on the screen.
        part: The part of the server that it affects. A part has one fault at a time. A fault of
            "data" has no duration, and one of "process" lasts until the server runs again.
        detail: Returns the text for the column `detail`, given the fault's event.
        breaks_assumptions: Returns whether synced data may be lost, given the fault's event.
            Raft assumes stable storage (Figure 2), so its guarantees end there.
    """

    kind: str
    part: Literal["process", "clock", "disk", "data"]
    detail: Callable[[Any], str | None] = lambda _event: None
    breaks_assumptions: Callable[[Any], bool] = lambda _event: False


SERVER_FAULTS: Mapping[type, FaultType] = {
    ev.Crashed: FaultType("crash", "process", lambda event: f"power_loss={event.power_loss}"),
    ev.Halted: FaultType("halt", "process", lambda event: event.reason),
    ev.Paused: FaultType("pause", "process"),
    ev.ClockRateChanged: FaultType("clock", "clock", lambda event: f"rate={event.rate}"),
    ev.DiskChanged: FaultType(
        "disk", "disk", breaks_assumptions=lambda event: event.disk.loses_writes
    ),
    ev.DiskDamaged: FaultType(
        "bit flip", "data", lambda event: event.what, breaks_assumptions=lambda _event: True
    ),
    ev.Wiped: FaultType("wipe", "data", breaks_assumptions=lambda _event: True),
}
"""Each kind of fault, by the type of the event that begins it."""


def breaks_assumptions(event: ev.ServerEvent) -> bool:
    """Whether the event begins a fault against which Raft is not safe."""
    fault = SERVER_FAULTS.get(type(event))
    return fault is not None and fault.breaks_assumptions(event)
