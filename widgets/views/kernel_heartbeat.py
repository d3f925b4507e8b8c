"""Heartbeats for views that no player updates."""

from functools import partial

from widgets.play.pacer import start_pacer
from widgets.views.base import View

INTERVAL_S = 1.0


class KernelHeartbeat:
    """Lets these views know once a second that the kernel is alive, while the first of them is open
    in a browser.
    """

    def __init__(self, *views: View) -> None:
        self._views = views
        self._count = 0
        # another object each time that a browser opens the view; None while it is open in none
        self._watching: object = None
        views[0].on_watch(self._watch)

    def _watch(self, watched: bool) -> None:
        self._watching = object() if watched else None
        if watched:
            start_pacer(partial(self._beat, self._watching))

    def _beat(self, watching: object, _woken: bool) -> float | None:
        if watching is not self._watching:
            return None
        self._count += 1
        for view in self._views:
            view.beat(self._count)
        return INTERVAL_S
