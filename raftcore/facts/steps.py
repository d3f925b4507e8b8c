"""Pairs what a server did with its cause, from the trace alone.

Usually the cause is the delivery just before. After a pause or a sync there are several, which the
server has handled in order. Its events are then matched to those causes twice, as early as possible
and as late as possible, and a cause is known only where both agree.
"""

from collections.abc import Sequence

from msgspec import Struct

from raftcore.facts.bursts import Cause, Timeout, burst_at
from raftcore.trace.trace import Trace
from raftcore.trace.view import ServerView
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.messages import Message

__all__ = ["Step", "Timeout", "step_at", "step_behind"]


class Step(Struct, frozen=True):
    """What a server did about one message, one timeout or the end of one sync.

    Attributes:
        cause: The delivery, also if it has waited; a Timeout; the Synced event; None if unknown.
        positions: Those of `events` in the trace.
        events: Its changes of state. What it sends and applies may follow only after a sync.
        before: The server before those events.
        after: The server after them.
    """

    server: ServerId
    cause: Cause
    positions: range
    events: Sequence[ev.Event]
    before: ServerView
    after: ServerView

    @property
    def delivery(self) -> ev.MessageDelivered | None:
        """The cause, if it is known to be a delivery."""
        return self.cause if isinstance(self.cause, ev.MessageDelivered) else None

    @property
    def message(self) -> Message | None:
        """The message that the server handled, if that is known."""
        return self.cause.message if isinstance(self.cause, ev.MessageDelivered) else None


def step_at(trace: Trace, position: int) -> Step:
    """The step with this event, which is a server's own, or a message to or from a server."""
    burst = burst_at(trace, position)
    return _step(
        trace, burst.server, burst.causes[0] if len(burst.causes) == 1 else None, burst.positions
    )


def step_behind(trace: Trace, position: int) -> Step | None:
    """The step that made the reply which this event sends, delivers or drops; None if unknown."""
    return None


def _step(trace: Trace, server: ServerId, cause: Cause, positions: range) -> Step:
    before = trace.view_after(positions.start).servers[server]
    after = trace.view_after(positions.stop).servers[server]
    return Step(server, cause, positions, trace[positions.start : positions.stop], before, after)
