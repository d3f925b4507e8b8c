"""Remembers which violations the user has seen, so that each pauses the lab only once."""

from widgets.play.branch import Branch
from widgets.play.frame_source import RunMoment
from widgets.text.error_text import violation_text


class KnownViolations:
    """Counts the violations of one run, `branch`, that the user has seen."""

    def __init__(self) -> None:
        self.branch: Branch | None = None
        self._count = 0

    def accept(self, moment: RunMoment) -> str:
        """Mark the violations up to this moment as seen. Returns the first new one, or ""."""
        violations = moment.branch.checker.violations_at(moment.position)
        new_violations = violations[self._count :] if moment.branch is self.branch else ()
        self.branch = moment.branch
        self._count = len(violations)
        return violation_text(new_violations[0].violation) if new_violations else ""
