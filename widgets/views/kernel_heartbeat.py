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
        self._pacer_token: object = None
        """A token for the current pacer; None while no browser shows the view.

        A pacer stops when its token has been replaced, so reopening the view never leaves two.
        """
        views[0].on_watch(self._watch)

    def _watch(self, is_watched: bool) -> None:
        self._pacer_token = object() if is_watched else None
        if is_watched:
            start_pacer(partial(self._beat, self._pacer_token))

    def _beat(self, token: object, _woken: bool) -> float | None:
        """Send one heartbeat. Returns the seconds until the next one, or None to stop."""
        if token is not self._pacer_token:
            return None
        self._count += 1
        for view in self._views:
            view.beat(self._count)
        return INTERVAL_S
