"""What tests of submissions need of the machine. Continuous integration must have it."""

import os
import shutil
from functools import cache
from typing import NoReturn

import pytest

from raftcore.course.submissions.outcome import GraderError
from raftcore.course.submissions.sandbox import Sandbox


@cache
def real_sandbox() -> Sandbox:
    try:
        return Sandbox.find()
    except GraderError as error:
        _lacks(str(error))


def need_go() -> None:
    if not shutil.which("go"):
        _lacks("Go is not installed")


def _lacks(why: str) -> NoReturn:
    if os.environ.get("CI"):
        pytest.fail(why)
    pytest.skip(why)
