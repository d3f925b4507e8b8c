"""Reasons in words that need no knowledge of Raft."""

from raftcore.vocabulary.reasons import Reason

REASONS = {
    Reason.STALE_TERM: "older term",
    Reason.LOG_BEHIND: "older log",
    Reason.LOG_GAP: "missing entry",
    # A custom rule's refusal gets this reason even if the logs match, so claim no conflict.
    Reason.LOG_CONFLICT: "log check failed",
    Reason.LEADER_HEARD: "heard from a leader",
    Reason.UNKNOWN: "reason unknown",
}
"""Plain wording for the reasons whose values are technical terms."""


def reason_text(reason: Reason) -> str:
    """A reason in a few words.

    >>> reason_text(Reason.LOG_BEHIND), reason_text(Reason.LINK_CUT)
    ('older log', 'link cut')
    """
    return REASONS.get(reason, reason.value)


def reason_suffix(reason: Reason | None) -> str:
    """The text of a reason after a comma; "" without a reason."""
    return f", {reason_text(reason)}" if reason else ""
