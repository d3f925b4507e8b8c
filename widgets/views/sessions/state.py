"""What the browser gets to draw sessions and reads."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import ClientId, ServerId


class SessionState(TypedDict):
    """A client's session.

    Attributes:
        number: The session's number, which is the index of the entry that opened it.
        left_ms: The time until it expires.
        differing: The servers whose copy differs from the leader's.
    """

    client: ClientId
    number: int
    sequence_num: int
    left_ms: float
    differing: list[ServerId]


class LeaseState(TypedDict):
    """What is left of a leader's lease."""

    leader: ServerId
    left_ms: float
    share: float


class SessionsState(TypedDict):
    """Sessions, reads and leases.

    Attributes:
        more: How many sessions are not shown.
    """

    sessions: list[SessionState]
    more: int
    reads: list[str]
    leases: list[LeaseState]
