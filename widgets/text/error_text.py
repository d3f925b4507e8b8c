"""Errors and violations in the words of the status line."""

import logging
import traceback

from raftcore.checks.violation import RuleDifference, Violation
from raftcore.errors import RaftLabError

LOG = logging.getLogger(__name__)


def log_unexpected(error: Exception) -> None:
    """Log the traceback of an unexpected error, since the status line has no room for it."""
    if not isinstance(error, RaftLabError):
        LOG.error("the lab continues after %s", type(error).__name__, exc_info=error)


def error_text(error: Exception) -> str:
    """An error in one line. An unexpected error includes where it was raised."""
    if isinstance(error, RaftLabError):
        return str(error)
    frames = traceback.extract_tb(error.__traceback__)
    location = ""
    if frames:
        innermost = frames[-1]
        location = f" (in {innermost.name}, line {innermost.lineno} of {innermost.filename})"
    return ", ".join(
        [f"{type(error).__name__}: {error}{location}", *getattr(error, "__notes__", ())]
    )


def violation_text(violation: Violation) -> str:
    """A sentence that names the violated property, its section, and what happened.

    A RuleDifference gets only a short sentence, since the checks panel shows its details.
    """
    if isinstance(violation, RuleDifference):
        return f"On {violation.servers[0]}, your {violation.rule} differs from Raft's."
    location = f" ({violation.section})" if violation.section else ""
    return f"{violation.property} is violated{location}: {violation.sentence}"
