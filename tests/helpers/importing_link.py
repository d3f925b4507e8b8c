"""A link that makes the lab's page download the rest of Python's standard library."""

from raftcore import Scenario
from raftcore.cluster.api.shared_run import SharedRun
from raftcore.vocabulary.custom_rule import CustomRule


def importing_link() -> str:
    """Its fragment. It names a rule that is missing from a module that imports tomllib."""
    function = "raftcore.course.classroom.teacher.course_file:missing"
    rule = CustomRule(None, "start_election", function, importable=True)
    return SharedRun(Scenario(size=3, seed=1, rules=(rule,)), at_ms=0.0, digest="").fragment()
