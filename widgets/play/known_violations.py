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
        """Mark the violations up to this moment as seen. Returns a new one, or "".

        A property's first violation is preferred to one more of a property that the user has seen.
        """
        violations = moment.branch.checker.violations_at(moment.position)
        seen_count = self._count if moment.branch is self.branch else len(violations)
        self.branch = moment.branch
        self._count = len(violations)
        new_violations = [report.violation for report in violations[seen_count:]]
        if not new_violations:
            return ""
        seen_properties = {report.violation.property for report in violations[:seen_count]}
        news = (new for new in new_violations if new.property not in seen_properties)
        return violation_text(next(news, new_violations[0]))
