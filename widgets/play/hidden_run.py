"""The warning for code that changes a run which its lab no longer shows."""

import warnings
from inspect import currentframe
from itertools import takewhile
from traceback import walk_stack

HIDDEN_RUN = (
    "Your code is acting on a run that the lab no longer shows. Undo, Fork and Recipes begin "
    "another run: use lab.cluster (or bar.cluster) for the one on display."
)


def warn_of_hidden_run() -> None:
    """Warn at the user's own line, however many of the lab's functions lie between."""
    modules = (frame.f_globals.get("__name__", "") for frame, _ in walk_stack(currentframe()))
    own = takewhile(lambda name: name.startswith(("raftcore.", "widgets.")), modules)
    warnings.warn(HIDDEN_RUN, stacklevel=len(list(own)) + 1)
