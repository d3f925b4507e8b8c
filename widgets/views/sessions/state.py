"""What the browser gets to draw sessions and reads."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import ClientId, ServerId


class SessionState(TypedDict):
    """A client's session.

    Attributes:
        differing: The servers whose copy differs from the leader's.
    """

    client: ClientId
    number: int
    sequence_num: int
    left_ms: float
    differing: list[ServerId]


class LeaseState(TypedDict):
    """What is left of the leader's lease."""

    leader: ServerId
    left_ms: float
    share: float


class SessionsState(TypedDict):
    """Sessions, reads and the lease.

    Attributes:
        more: How many sessions are not shown.
    """

    sessions: list[SessionState]
    more: int
    reads: list[str]
    lease: LeaseState | None
