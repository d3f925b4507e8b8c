"""Grades a Raft in only some scenarios of a part, which is much faster."""

from raftcore.conformance.scenarios import SCENARIOS
from raftcore.course import grade_project
from raftcore.course.project.parts import Part


def graded_only(node, scenarios, monkeypatch):
    monkeypatch.setattr(Part, "scenarios", scenarios)
    return grade_project(node, SCENARIOS[scenarios[0]].part, seed=1, cores=1).grade
