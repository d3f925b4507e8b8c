"""Grades one student's Raft in one part of the project.

The cluster, the checks and the points are in this process. Only the servers run submitted code.
"""

from contextlib import closing
from pathlib import Path

from msgspec.structs import replace

from raftcore._support.portable_paths import scratch_folder
from raftcore._support.printable import printable
from raftcore.course.grading.report import Report
from raftcore.course.project import grade_part, no_points
from raftcore.course.project.project_files import (
    GO_PROTOCOL,
    NO_RAFT,
    SubmittedRaft,
    decode_source,
    find_raft,
)
from raftcore.course.submissions.outcome import GraderError, Outcome
from raftcore.course.submissions.project_build import server_command
from raftcore.course.submissions.project_program import SubmittedProgram
from raftcore.course.submissions.resemblance import remarks
from raftcore.course.submissions.sandbox import Sandbox
from raftcore.course.submissions.sandbox_process import SandboxGroup
from raftcore.errors import RuleError
from raftcore.fuzz.failure import has_timed_out

SERVER_S = 20
"""The limit on a server's processor time, from its start to its crash.

It exceeds the limit for one step in Python, so that an endless loop is reported with its line.
"""


def grade_project_part(
    files: tuple[Path, ...],
    part: str,
    seed: int,
    sandbox: Sandbox,
    *,
    replay: bool,
    points: dict[str, int] | None = None,
) -> Outcome:
    """Grade the Raft among these files. Raises GraderError if the submission is not to blame.

    With `replay`, the outcome includes a page that plays the reported failure. `points` is passed
    on to `grade_part`.
    """
    raft = find_raft(files)
    if not raft:
        return Outcome(no_points(part, NO_RAFT, points))
    sandbox = sandbox.with_limits(processor_s=SERVER_S)
    sandboxes = SandboxGroup(sandbox)
    with scratch_folder("raft-lab-") as folder:
        try:
            command = server_command(raft, folder, sandbox)
            program = SubmittedProgram(command, printable(raft.main), sandboxes)
            with closing(program()) as server:
                node_details = server.loaded
        except RuleError as error:
            outcome = Outcome(no_points(part, str(error), points), is_refused=True)
            report = None
        else:
            program.has_pre_vote = node_details.has_pre_vote
            # shrinking starts so many sandboxes that it would take longer than the grading
            report = grade_part(program, part, seed, cores=1, points=points)
            # `_with_files` completes this to a text such as "class Raft of raft.py".
            class_prefix = f"class {node_details.name} of " if node_details.name else ""
            outcome = Outcome(report.grade, counted=class_prefix)
        if sandboxes.failure:
            raise GraderError(sandboxes.failure)
        if replay and report is not None:
            outcome = _with_replay(outcome, report, folder / "replay.html", sandboxes)
    outcome = _with_files(_with_not_reached(outcome), raft)
    return outcome.with_rivals_flagged() if raft.ignored else outcome


def _with_not_reached(outcome: Outcome) -> Outcome:
    """Add a remark that names the scenarios whose test situation never came about."""
    if not outcome.grade.not_reached:
        return outcome
    remark = (
        f"Not reached: {', '.join(outcome.grade.not_reached)}. This Raft never got into the "
        "situation to be tested, so the points do not show whether it handles it correctly."
    )
    return replace(outcome, remarks=(*outcome.remarks, remark))


def _with_replay(outcome: Outcome, report: Report, page: Path, sandboxes: SandboxGroup) -> Outcome:
    """Add a page that plays the reported failure, or a remark on why there can be none."""
    try:
        if not report.counterexample:
            return outcome
        if has_timed_out(report.counterexample.violation):
            return replace(outcome, remarks=("There is no replay, since it would hang too.",))
        report.to_html(page)
        sandboxes.check()  # otherwise the page could show the grader's failure as the student's
    except RuleError as error:  # the Raft answered differently in the replay, or too slowly
        return replace(outcome, remarks=(f"There is no replay: {error}",))
    return replace(outcome, replay=page.read_bytes())


def _with_files(outcome: Outcome, raft: SubmittedRaft) -> Outcome:
    """Add which file was graded, the source code, and remarks about copied code."""
    ignored_note = f", and not {', '.join(raft.ignored)}" if raft.ignored else ""
    sources = {
        name: decode_source(text)
        for name, text in raft.sources.items()
        if name != "protocol.go" or text != GO_PROTOCOL.read_bytes()
    }
    counted_place = f"{outcome.counted}{raft.counted}{ignored_note}"
    copy_remarks = remarks(raft.sources)
    return replace(
        outcome,
        counted=counted_place,
        sources=sources,
        remarks=copy_remarks + outcome.remarks,
        is_untouched=not raft.own_line_count,
    )
