"""Follows the command that the user has typed, so that a cell's writes don't hide its answer.

All that is shown about the command is read from its run's trace, up to the moment shown. So it is
still true after a jump in time, and another run does not show it.
"""

from time import monotonic

from msgspec import Struct
from msgspec.structs import replace

from raftcore.trace.trace import Trace
from raftcore.trace.view import ClusterView, OperationView
from raftcore.vocabulary.basic_types import ClientId
from raftcore.vocabulary.events import Completed, Queued

ANSWER_STAYS_S = 5.0
"""The real time for which the answer is shown in place of newer requests."""


class RequestInView(Struct, frozen=True):
    """A request, and a view that has its details, such as the server that answered it."""

    request: OperationView | Completed
    view: ClusterView


class OwnRequest:
    """A command that has just been submitted. Its events come after the first `start` ones."""

    def __init__(self, trace: Trace, start: int, client: ClientId, sequence_num: int) -> None:
        self._trace = trace
        self._client = client
        self._sequence_num = sequence_num
        self._submitted_position = len(trace)
        self._read_position = start
        """How many events have been searched. The search ends just after the answer."""
        self._queued: Queued | None = None
        self._answer: RequestInView | None = None
        self._expiry_s = 0.0

    def _read_to(self, position: int) -> None:
        """Search the first `position` events for the answer. Its time on display begins then."""
        while self._answer is None and self._read_position < position:
            event = self._trace[self._read_position]
            self._read_position += 1
            if not isinstance(event, Queued | Completed):
                continue
            if (event.client, event.sequence_num) != (self._client, self._sequence_num):
                continue
            if isinstance(event, Queued):
                self._queued = event
            else:
                self._answer = RequestInView(event, self._trace.view_after(self._read_position))
                self._expiry_s = monotonic() + ANSWER_STAYS_S

    def state_at(self, position: int, at_ms: float) -> RequestInView | None:
        """The request at this moment; None before it was submitted, or once its time is over."""
        self._read_to(position)
        has_expired = self._answer is not None and monotonic() >= self._expiry_s
        if has_expired or position < self._submitted_position:
            return None
        if self._answer and position >= self._read_position:
            return self._answer
        view = replace(self._trace.view_after(position), at_ms=at_ms)
        operation = view.pending.get(self._client)
        if operation is None:  # a client that is stopped discards its queue
            return None
        is_queued = operation.sequence_num < self._sequence_num
        last_queued = self._queued if is_queued else None
        return RequestInView(replace(operation, last_queued=last_queued), view)
