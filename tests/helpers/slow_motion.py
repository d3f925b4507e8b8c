"""Stand-ins for the browser and for the lab, in tests of slow motion."""

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager
from random import Random
from threading import Thread

from helpers.waiting import LIMIT_S
from raftcore import Cluster
from widgets import Lab, PlaybackBar


class RandomPace:
    """Lets a call advance in uneven pieces, without waiting, and often changes to full speed."""

    def __init__(self, seed: int) -> None:
        self._random = Random(seed)
        self.requests = 0

    def check_in(self, simulation: object) -> bool:
        return self._random.random() < 0.9 or not self.requests

    def wait_for_time(self, simulation: object, now_ms: float, due_ms: float) -> float:
        self.requests += 1
        return self._random.choice([now_ms, due_ms, now_ms + 0.3, now_ms + 7, now_ms + 40])

    def wait_for_action(self, simulation: object, now_ms: float) -> bool:
        return self._random.random() < 0.5

    def timeout_advice(self, simulation: object) -> str:
        return ""


def send(lab: Lab, kind: str, **fields: object) -> None:
    """Send a message to the lab's playback bar, from another thread, as a subshell does."""
    observers = lab._player.playhead.observers
    (bar,) = (view for view in observers if isinstance(view, PlaybackBar))
    in_thread(lambda: bar._on_message(bar, {"type": kind, **fields}, [])).result(LIMIT_S)


@contextmanager
def watched_lab(cluster: Cluster) -> Iterator[Lab]:
    """A paused lab that a browser shows. Closing it releases all calls."""
    with Lab(cluster, playing=False) as lab:
        send(lab, "OpenView")
        yield lab


def in_thread(function: Callable[[], object]) -> Future:
    future = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except Exception as error:  # noqa: BLE001  the test gets it from the future
            future.set_exception(error)

    Thread(target=run, daemon=True).start()
    return future
