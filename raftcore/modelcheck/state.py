"""States of a model, and the choices that lead from one to the next."""

from typing import NamedTuple, TypeAlias

from raftcore.modelcheck.bounds import Budget
from raftcore.vocabulary.basic_types import ServerId
from raftcore.vocabulary.events import MessageSent
from raftcore.vocabulary.extension_messages import PreVote, PreVoteReply
from raftcore.vocabulary.messages import (
    AppendEntries,
    AppendEntriesReply,
    Message,
    RequestVote,
    RequestVoteReply,
)


class Packet(NamedTuple):
    """A message in flight."""

    source: ServerId
    target: ServerId
    message: Message

    @property
    def round(self) -> int:
        """The leader's round of heartbeats that this message belongs to; 0 for none."""
        return self.message.round if isinstance(self.message, AppendEntries) else 0


class ModelState(NamedTuple):
    """One state of the model, as numbers (Interner).

    messages: the packets in flight, in the order of sending. ghost_state: what the invariants
    remember of the past.
    """

    servers: tuple[int, ...]
    messages: tuple[int, ...]
    ghost_state: int
    budget: Budget


FIRST_START = "starts for the first time"
TIME_OUT = "times out"
SEND_HEARTBEATS = "sends heartbeats"
CRASH = "crashes"
RESTART = "restarts"
REQUEST = "is asked"
SYNC = "disk syncs"
DELIVER = "deliver"
DROP = "lose"
DUPLICATE = "duplicate"

Choice: TypeAlias = tuple[str, int]
"""A possible step: its kind, and the position of the server, or for deliver, lose and duplicate the
position of the packet in flight.
"""


def describe_packet(packet: Packet | MessageSent) -> str:
    return f"{describe_message(packet.message)} {packet.source} -> {packet.target}"


def describe_message(message: Message) -> str:
    """A short description of a message.

    >>> describe_message(RequestVoteReply(2, "S1", vote_granted=True))
    'RequestVoteReply(term 2, granted)'
    """
    match message:
        case RequestVote():
            text = (
                f"term {message.term}, last entry {message.last_log_index} of term "
                f"{message.last_log_term}"
            )
        case RequestVoteReply() | PreVoteReply():
            text = f"term {message.term}, {'granted' if message.vote_granted else 'refused'}"
        case PreVote():
            text = f"next term {message.next_term}"
        case AppendEntries():
            last = message.prev_log_index + len(message.entries)
            text = (
                f"term {message.term}, "
                f"{f'entries up to {last}' if message.entries else 'heartbeat'} after "
                f"{message.prev_log_index}"
            )
        case AppendEntriesReply():
            text = (
                f"term {message.term}, "
                f"{f'matches up to {message.match_index}' if message.success else 'refused'}"
            )
        case _:
            text = "…"
    return f"{type(message).__name__}({text})"
