"""Heartbeats for views that no player updates."""

from functools import partial

from widgets.play.pacer import start_pacer
from widgets.views.base import View

INTERVAL_S = 1.0


class KernelHeartbeat:
    """Tells views once a second that the kernel is alive, while a browser shows the first one."""

    def __init__(self, *views: View) -> None:
        self._views = views
        self._count = 0
        self._watching: object = None
        """A token for the current pacer; None while no browser shows the view.

        A pacer stops when its token has been replaced, so reopening the view never leaves two.
        """
        views[0].on_watch(self._watch)

    def _watch(self, watched: bool) -> None:
        self._watching = object() if watched else None
        if watched:
            start_pacer(partial(self._beat, self._watching))

    def _beat(self, watching: object, _woken: bool) -> float | None:
        """Send one heartbeat. Returns the seconds until the next one, or None to stop."""
        if watching is not self._watching:
            return None
        self._count += 1
        for view in self._views:
            view.beat(self._count)
        return INTERVAL_S
