"""When a player has work to do, in real time."""

import time

FRAME_INTERVAL_S = 0.1  # views animate what happens between two frames
MAX_FRAME_INTERVAL_S = 0.5  # for the slowest browsers
DRAWING_SHARE = 0.2  # of a browser's time, at most; the rest is for animation and clicks
PAUSED_INTERVAL_S = 0.2  # between two looks for what a notebook cell has changed
MIN_FRAME_INTERVAL_S = 0.01  # after a command a frame is sent at once, but not more often than this
TICK_INTERVAL_S = 0.02
SLICE_MS = 20.0  # simulated time between two moments at which another thread can have the cluster


class Schedule:
    """Simulated time that is due, and when the next frame is."""

    def __init__(self) -> None:
        self._began_s = self._now_s = self._frame_s = self._next_frame_s = time.monotonic()
        self._interval_s = FRAME_INTERVAL_S
        self._due_ms = 0.0
        self._heartbeat = 0

    def update(self, woken: bool, speed: float, draw_s: float) -> None:
        """Read the clock.

        woken: a frame is wanted soon. speed: simulated milliseconds per real millisecond, 0 while
        paused. draw_s: how long the browser takes to draw a frame.

        If the machine is too slow for this speed, the time that it lags behind is dropped.
        """
        before_s = self._now_s
        self._now_s = time.monotonic()
        shortest_s = FRAME_INTERVAL_S if speed else PAUSED_INTERVAL_S
        self._interval_s = max(shortest_s, min(draw_s / DRAWING_SHARE, MAX_FRAME_INTERVAL_S))
        self._due_ms = min(
            self._due_ms + (self._now_s - before_s) * 1000 * speed, FRAME_INTERVAL_S * 1000 * speed
        )
        if woken:
            self._next_frame_s = min(self._next_frame_s, self._frame_s + MIN_FRAME_INTERVAL_S)

    def take_slice_ms(self) -> float:
        """The simulated time to be executed now."""
        slice_ms = min(self._due_ms, SLICE_MS)
        self._due_ms -= slice_ms
        return slice_ms

    def take_frame(self) -> bool:
        """Whether a frame is due."""
        if self._now_s < self._next_frame_s:
            return False
        self._frame_s, self._next_frame_s = self._now_s, self._now_s + self._interval_s
        return True

    def postpone_frame(self) -> None:
        """Make the frame that was just taken due again soon, since it may show a click."""
        self._next_frame_s = self._now_s + TICK_INTERVAL_S

    def take_heartbeat(self) -> int | None:
        """The number of the next heartbeat, once a second."""
        seconds = int(self._now_s - self._began_s) + 1
        if seconds == self._heartbeat:
            return None
        self._heartbeat = seconds
        return seconds

    def wait_s(self, busy: bool) -> float:
        """Real seconds until there is work again. busy: the run is playing."""
        if self._due_ms > 0:
            return 0.0
        until_frame_s = max(0.0, self._next_frame_s - time.monotonic())
        return min(until_frame_s, TICK_INTERVAL_S) if busy else until_frame_s
