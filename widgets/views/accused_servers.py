"""Chooses the servers that the ring and the logs mark in red."""

from raftcore.vocabulary.basic_types import ServerId
from widgets.play.frame import Frame
from widgets.text.error_text import violation_text
from widgets.views.narration.narration import narrated_position, narrated_violation, replaces_status


def accused_servers(frame: Frame) -> frozenset[ServerId]:
    """The servers of the violation that the lab's sentence states.

    While it states none, they are those of the violations in the checks panel.
    """
    check_report = frame.check_report
    if not check_report.first_violations:
        return frozenset()
    if frame.lab.notice:
        for report in check_report.violations:
            if violation_text(report.violation) == frame.lab.notice:
                return frozenset(report.violation.servers)
    narrated_report = narrated_violation(frame, narrated_position(frame))
    if narrated_report and replaces_status(frame):
        return frozenset(narrated_report.violation.servers)
    return check_report.servers
