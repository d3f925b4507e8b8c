"""The numbers and texts that the commit plot has both in the browser and in pictures.

`make tidy` writes constants.js from this file.
"""

from widgets.text.labels import commit_title

COMMIT_TITLE = commit_title(has_commit_indexes=True)
APPLIED_TITLE = commit_title(has_commit_indexes=False)

# ---- axes

QUIET_MS = 2_500.0
"""Longer quiet periods are shortened to this, which leaves room for a fault's label."""
SHORTEST_CUT_MS = 1.0
CATCH_UP_MS = 1_000.0
"""For this long after a restart, a server's line does not stretch the axis of indexes."""
FEWEST_INDEXES = 3
TIME_LABEL_GAP_PX = 5

# ---- the labels at the ends of the lines

ALL_SERVERS = "all"
OTHER_SERVERS = "others"
NO_INDEX = "down"
AT_LEAST = "≥{index}"
MAX_RANGE_END = 999
"""A range of indexes that ends higher would be too wide, so only its start is written."""

# ---- lanes

PADDING_PX = 2
MIN_BAR_PX = 3
SWATCH_PX = 8
CLEARANCE_PX = 12
"""A label beside a bar stays this far from other bars, and from the lane's commit index."""
MARKS = {"leads": "L", "down": "✕"}
"""For bars that have no room for a word. The ring has the same marks."""
KINDS = {"link": "link fault", "fault": "fault", "cut": "partition", "down": "down"}
"""The key's words for bars of one kind whose labels differ."""
BEFORE_BAR = {"leads": "elected", "down": "goes down"}
AFTER_BAR = {"leads": "led", "down": "was down", "paused": "was paused", "cut off": "was cut off"}
"""A label beside its bar stands at a time at which the state does not hold."""
LABEL_BEFORE = "{words} ▸"
LABEL_AFTER = "◂ {words}"
FOR_DURATION = "for {duration}"
TENTHS_FROM_MS = 100
WHOLE_SECONDS_FROM_MS = 10_000
"""A duration is written in milliseconds, then in tenths of a second, then in whole seconds."""

# ---- the legend

LEADER_LEGEND = "colour: leader"
OTHERS_LEGEND = "grey: others"
RESTART_LEGEND = "○ restart"
CUT_LEGEND = "// {duration} skipped"
