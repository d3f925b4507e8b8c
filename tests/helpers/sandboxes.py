"""The sandbox in which submissions run. A test that asks for it is skipped where there is none."""

from functools import cache

from helpers.needs import skip_or_fail
from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.sandbox import Sandbox


@cache
def real_sandbox() -> Sandbox:
    try:
        return Sandbox.find()
    except GraderError as error:
        skip_or_fail(str(error))
