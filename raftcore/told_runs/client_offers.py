"""Offers what clients ask and are told. A write that goes well is told by its commit alone."""

from msgspec import Struct

from raftcore.told_runs.log_offers import LogOffers, Request
from raftcore.told_runs.offers import Offers, Rank
from raftcore.vocabulary import events as ev
from raftcore.vocabulary.basic_types import Index
from raftcore.vocabulary.commands import Get, ReadMode
from raftcore.vocabulary.messages import ClientReply, ClientRequest
from raftcore.vocabulary.reasons import Reason


class _Operation(Struct):
    """A command that has not ended yet.

    Attributes:
        start: The position of the event to tell before its answer: its call, or a server's read.
        last_write: The index of the last write of its key that was committed before its call.
    """

    start: int
    episode: int
    last_write: Index
    mode: ReadMode | None = None
    awaits_reply: bool = False


class ClientOffers:
    def __init__(self, offers: Offers, logs: LogOffers) -> None:
        self._offers = offers
        self._logs = logs
        self._operations: dict[Request, _Operation] = {}

    def absorb(self, event: ev.Event, position: int) -> None:
        offers = self._offers
        operations = self._operations
        match event:
            case ev.MessageSent(message=ClientRequest(sequence_num=number), copy_of=0):
                if operation := operations.get((event.source, number)):
                    if operation.awaits_reply:
                        self._logs.retries.setdefault((event.source, number), position)
                        offers.add(Rank.DETAIL, "retry", position)
                    operation.awaits_reply = True
            case ev.MessageDelivered(message=ClientReply() as reply):
                if operation := operations.get((event.target, reply.sequence_num)):
                    operation.awaits_reply = False
                    if not reply.is_answer and reply.reason is not Reason.NOT_LEADER:
                        offers.add(Rank.CONTEXT, reply.reason, operation.start, position)
            case ev.MessageDropped(message=ClientReply(is_answer=True, sequence_num=number)):
                commit = self._logs.commits.get((event.target, number))
                offers.add(Rank.POINT, "lost answer", commit, position)
            case ev.Invoked():
                keys = getattr(event.command, "key", None), None
                index = max(self._logs.last_writes.get(key, 0) for key in keys)
                operation = _Operation(position, offers.episode, index)
                operations[event.client, event.sequence_num] = operation
            case ev.ReadServed():
                if operation := operations.get((event.client, event.sequence_num)):
                    operation.start = position
                    operation.mode = event.mode
            case ev.Completed():
                if operation := operations.pop((event.client, event.sequence_num), None):
                    self._absorb_end(event, operation, position)
            case ev.SessionExpired():
                offers.add(Rank.POINT, "expiry", position)

    def _absorb_end(self, end: ev.Completed, operation: _Operation, position: int) -> None:
        offers = self._offers
        if not end.ok:
            offers.add(Rank.POINT, ("failure", end.ok), position)
        elif not isinstance(end.command, Get):
            rank = Rank.ROUTINE if end.value is None else Rank.DETAIL
            offers.add(rank, "answer", position, replaces=True)
        elif operation.mode and 0 < end.index < operation.last_write:
            offers.add(Rank.POINT, "outdated read", operation.start, position)
        else:
            offers.add(Rank.CONTEXT, ("read", operation.mode), operation.start, position)

    def finish(self) -> None:
        """Offer the commands that are still waiting at the end, and are in no leader's log."""
        for request, operation in self._operations.items():
            if request not in self._logs.proposed:
                self._offers.add(
                    Rank.CONTEXT, "waiting", operation.start, episode=operation.episode
                )
