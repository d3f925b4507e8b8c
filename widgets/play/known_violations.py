"""Remembers which violations the user has seen, so that each pauses the lab only once."""

from widgets.play.branch import Branch
from widgets.play.pane import RunMoment
from widgets.text.error_text import violation_text


class KnownViolations:
    """How many violations of one run, `branch`, are known."""

    def __init__(self) -> None:
        self.branch: Branch | None = None
        self._count = 0

    def accept(self, moment: RunMoment) -> str:
        """Mark the violations up to this moment as seen. Returns the first new one, or ""."""
        violations = moment.branch.checker.violations_at(moment.position)
        new = violations[self._count :] if moment.branch is self.branch else ()
        self.branch = moment.branch
        self._count = len(violations)
        return violation_text(new[0].violation) if new else ""
