"""What the browser gets to draw the command bar."""

from typing import TypedDict

from raftcore.vocabulary.basic_types import ClientId, ServerId


class ReadModeState(TypedDict):
    """A read mode to select. mode: "" stands for the configured one."""

    mode: str
    label: str
    about: str


class PendingState(TypedDict):
    """An operation that waits for its outcome."""

    client: ClientId
    text: str


class OutcomeState(TypedDict):
    """An operation's outcome. ok: None if it is unknown."""

    text: str
    ok: bool | None


class CommandBarState(TypedDict):
    """What clients can send, and the outcomes of what they sent.

    leader: the running leader of the latest term, which gets a command "to leader".
    """

    servers: list[ServerId]
    leader: ServerId | None
    clients: list[ClientId]
    reads: list[ReadModeState]
    pending: list[PendingState]
    outcomes: list[OutcomeState]
