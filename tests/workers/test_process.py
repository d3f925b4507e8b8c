"""A worker that is slow is not taken for one that is stuck."""

import time
from functools import partial

import pytest

from raftcore.workers.process import Worker


class SlowToLoad:
    def __reduce__(self):
        return time.sleep, (4,)


@pytest.mark.real_time
def test_a_worker_sends_heartbeats_while_it_loads_its_work(monkeypatch):
    monkeypatch.setattr("raftcore.workers.process.SILENCE_LIMIT_S", 3)
    worker = Worker()
    try:
        assert worker.call(partial(repr, SlowToLoad())) == "None"
    finally:
        worker.terminate()
        worker.close()
