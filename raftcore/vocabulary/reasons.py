"""Why a request, a command or a message failed."""

from enum import StrEnum


class Reason(StrEnum):
    """Why a server refused a request, a command failed, or the network dropped a message."""

    STALE_TERM = "stale term"
    ALREADY_VOTED = "already voted"
    LOG_BEHIND = "log behind"
    LOG_GAP = "log gap"
    LOG_CONFLICT = "log conflict"
    LEADER_HEARD = "leader heard"
    NOT_LEADER = "not the leader"
    TRANSFERRING = "leadership is being transferred"
    TOO_MANY_REQUESTS = "too many requests"
    SESSION_EXPIRED = "session expired"
    OVERTAKEN = "overtaken by a later command"
    UNKNOWN = "unknown"  # another Raft gives no reasons

    MISMATCH = "the key holds something else"
    TOO_LARGE = "the value would be too large"
    REFUSED = "the command refused or failed"
    RAISED = "the command raised an exception or is missing"

    LOST = "lost"
    LINK_CUT = "link cut"
    SERVER_DOWN = "server down"
    SERVER_FULL = "inbox full"
    SENDER_DOWN = "sender lost power"
    QUEUE_FULL = "queue full"


STALE_TERM = Reason.STALE_TERM
"""This reason is also a plain constant, since looking it up in the Enum for each reply is slow."""
