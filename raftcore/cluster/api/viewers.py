"""Finds the viewer that displays a run, since raftcore does not import widgets."""

from collections.abc import Callable
from functools import cache
from importlib.metadata import entry_points
from typing import Any

from raftcore.errors import ControlError


@cache
def viewer(name: str) -> Callable[..., Any]:
    """A viewer of runs that an installed package offers (entry point group raftcore.viewers).

    Raises ControlError.
    """
    for entry_point in entry_points(group="raftcore.viewers", name=name):
        show: Callable[..., Any] = entry_point.load()
        return show
    raise ControlError(
        f"the {name!r} viewer is missing because the lab is not installed in this Python "
        "environment; run `pip install .` in the project's folder"
    )
