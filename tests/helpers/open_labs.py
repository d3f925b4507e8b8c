"""Cleans up after a test or a notebook."""

import sys


def close_labs() -> None:
    """Close all labs of this process, and the pane in which they are docked."""
    if "widgets.play.player" in sys.modules:  # most tests need no widgets
        for player in list(sys.modules["widgets.play.player"]._players.values()):
            player.close()
    if "widgets.jupyter.dock_pane" in sys.modules:
        sys.modules["widgets.jupyter.dock_pane"].dock_pane.close()
