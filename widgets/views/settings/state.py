"""What the browser gets to draw the settings."""

from typing import TypedDict


class TimingState(TypedDict):
    """What the dials show.

    Attributes:
        loss: The share of messages that are lost, from 0 to 1.
        has_fixed_timeouts: Whether the dials for timeouts are disabled, as they are for nodes.
        text: A sentence on whether the timing requirement is met (§5.6).
    """

    delay_ms: list[float]
    loss: float
    election_timeout_ms: list[float]
    heartbeat_ms: float
    has_fixed_timeouts: bool
    text: str
    alarming: bool


class SettingsState(TypedDict):
    """The settings in force at the moment shown.

    Attributes:
        extensions: Whether each is on, by its name in `Config`.
        has_nodes: Whether a server runs another Raft, which can't switch.
        guard_refusal: Why the leader guard must stay on, or "".
        size: The number of servers with which the run began.
        max_size: The most servers that a lab shows.
        available_commands: The names of the actions to offer, such as "Crash"; None for all.
    """

    timing: TimingState
    extensions: dict[str, bool]
    snapshot_every: int
    has_nodes: bool
    is_live: bool
    is_challenge: bool
    guard_refusal: str
    size: int
    max_size: int
    available_commands: list[str] | None
