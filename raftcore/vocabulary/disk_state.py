"""The state of a server's simulated disk."""

from msgspec import Struct
from msgspec.structs import force_setattr

from raftcore._support.reprs import short_repr
from raftcore.arguments.scalars import LONGEST_MS, as_float, check_bool, int_argument
from raftcore.errors import ConfigError


class DiskState(Struct, frozen=True):
    """A disk and its faults.

    sync_ms: duration of a sync, in simulated milliseconds.
    sync_fails: every sync reports an error, and nothing is kept.
    capacity_bytes: None is unlimited.
    loses_writes: written data is reported as synced, and is lost on a power failure. A server
        notices the loss if later data was kept, and refuses to start. A loss at the end of its log
        leaves no trace: the server starts, and may vote twice.
    reads_fail: no file can be read, so the server can't start.
    """

    sync_ms: float = 1.0
    sync_fails: bool = False
    capacity_bytes: int | None = None
    loses_writes: bool = False
    reads_fail: bool = False

    def __post_init__(self) -> None:
        sync_ms = as_float(self.sync_ms)
        if sync_ms is None or not 0.0 <= sync_ms <= LONGEST_MS:
            raise ConfigError(
                f"sync_ms={short_repr(self.sync_ms)} must be a finite number of milliseconds, "
                f"not negative and at most {LONGEST_MS:g}"
            )
        force_setattr(self, "sync_ms", sync_ms)
        for name in ("sync_fails", "loses_writes", "reads_fail"):
            force_setattr(self, name, check_bool(name, getattr(self, name)))
        if self.capacity_bytes is not None:
            capacity = int_argument("capacity_bytes", self.capacity_bytes)
            if capacity is None or not 0 <= capacity < 1 << 62:
                raise ConfigError(
                    f"capacity_bytes={short_repr(self.capacity_bytes)} must be a whole number "
                    "from 0 to 2**62 - 1, or None"
                )
            force_setattr(self, "capacity_bytes", capacity)
