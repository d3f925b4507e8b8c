"""The values that the browser needs from Python, other than those of a view's layout.

`make tidy` writes constants.js from this file.
"""

from raftcore.cluster.api import shared_run
from raftcore.vocabulary import link_state
from widgets import palette
from widgets.jupyter import dock_pane
from widgets.views.playback import playback_bar

BY_HAND_MS = link_state.HOLDING_DELAY_MS[0]
FRAMES_PER_CONFIRMATION = playback_bar.FRAMES_PER_CONFIRMATION
LONGEST_CAPTION = shared_run.LONGEST_CAPTION
PANE_TITLE = dock_pane.PANE_TITLE
TERM_COLOURS = len(palette.TERMS)
