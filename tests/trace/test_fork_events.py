"""The trace of a fork is read like a list, and shares whole chunks with its parent."""

from itertools import product

import pytest

from raftcore.trace import fork_events, trace
from raftcore.trace.trace import Trace
from raftcore.vocabulary.events import Crashed


@pytest.fixture(autouse=True)
def small_chunks(monkeypatch):
    monkeypatch.setattr(fork_events, "CHUNK_LENGTH", 3)
    monkeypatch.setattr(trace, "CHUNK_LENGTH", 3)


def crashes(server: str, count: int) -> list[Crashed]:
    return [Crashed(float(at_ms), server) for at_ms in range(count)]


def fork_of(origin: Trace, position: int, own: list[Crashed]) -> Trace:
    fork = Trace(())
    fork.inherit(origin, position)
    for event in own:
        fork.emit(event)
    return fork


@pytest.mark.parametrize("shared, own", list(product((0, 3, 5, 6), (0, 4))))
def test_it_is_read_like_a_list(shared: int, own: int):
    fork = fork_of(Trace((), crashes("S1", 7)), shared, crashes("S2", own))
    plain = crashes("S1", shared) + crashes("S2", own)
    length = len(plain)
    assert (len(fork), list(fork)) == (length, plain)
    assert [fork[position] for position in range(-length, length)] == 2 * plain
    bounds = [None, *range(-11, 12)]
    for start, stop, step in product(bounds, bounds, (None, 2, -1)):
        assert fork[start:stop:step] == plain[start:stop:step]
    for outside in (length, -length - 1):
        with pytest.raises(IndexError):
            fork[outside]


def test_a_fork_of_a_fork_shares_the_chunks_of_both_also_after_a_replay():
    first = Trace((), crashes("S1", 7))
    second = fork_of(first, 4, crashes("S2", 6))
    third = fork_of(second, 4, crashes("S2", 3) + crashes("S3", 2))
    third.inherit_replayed(second)
    assert third[:] == crashes("S1", 4) + crashes("S2", 3) + crashes("S3", 2)
    assert second[:] == crashes("S1", 4) + crashes("S2", 6)
    assert first[:] == crashes("S1", 7)
    assert third.inherited == 7
    assert third.chunks_before(7)[0] is first.chunks_before(7)[0]
    assert third.chunks_before(7)[1] is second.chunks_before(7)[1]
