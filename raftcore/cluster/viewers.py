"""Finds what shows a run, since raftcore imports no widgets."""

from collections.abc import Callable
from functools import cache
from importlib.metadata import entry_points
from typing import Any

from raftcore.vocabulary.errors import ControlError


@cache
def viewer(name: str) -> Callable[..., Any]:
    """A viewer of runs that an installed package offers (entry point group raftcore.viewers).

    Raises ControlError.
    """
    for found in entry_points(group="raftcore.viewers", name=name):
        show: Callable[..., Any] = found.load()
        return show
    raise ControlError(
        f"no installed package shows runs as {name!r}; install the lab again: make setup"
    )
