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
    """One state of the model. Its parts are given by their numbers in the Interner.

    Attributes:
        servers: The state of each server.
        messages: The packets in flight, in the order of sending.
        ghost_state: What the invariants remember of the past.
        budget: How many more commands, heartbeats and faults may happen.
    """

    servers: tuple[int, ...]
    messages: tuple[int, ...]
    ghost_state: int
    budget: Budget


# The kinds of steps. Each value is also the step's wording in a description.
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
"""A possible step: its kind, and a position.

For DELIVER, DROP and DUPLICATE that is the position of a packet in flight, otherwise of a server.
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
            last_index = message.prev_log_index + len(message.entries)
            content = f"entries up to {last_index}" if message.entries else "heartbeat"
            text = f"term {message.term}, {content} after {message.prev_log_index}"
        case AppendEntriesReply():
            answer = f"matches up to {message.match_index}" if message.success else "refused"
            text = f"term {message.term}, {answer}"
        case _:
            text = "…"
    return f"{type(message).__name__}({text})"
