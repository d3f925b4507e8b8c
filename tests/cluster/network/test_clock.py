"""The simulated clock makes each scheduled call once, in order."""

from math import inf

from raftcore.cluster.network.clock import VirtualClock


def test_calls_are_made_in_order_of_time_then_of_scheduling() -> None:
    clock, seen = VirtualClock(), []
    for at_ms, name in ((5.0, "c"), (1.0, "a"), (5.0, "d"), (2.0, "b")):
        clock.call_at(at_ms, lambda name: seen.append((clock.now_ms, name)), name)
    assert clock.run(10.0, 100)
    assert seen == [(1.0, "a"), (2.0, "b"), (5.0, "c"), (5.0, "d")]


def test_run_ends_after_the_calls_at_the_given_time() -> None:
    clock, seen = VirtualClock(), []
    for at_ms in (1.0, 2.0, 2.5):
        clock.call_at(at_ms, seen.append, at_ms)
    assert clock.run(2.0, 100)
    assert seen == [1.0, 2.0]
    assert clock.next_ms == 2.5


def test_run_stops_at_the_limit_and_returns_false() -> None:
    clock, seen = VirtualClock(), []
    for at_ms in (1.0, 2.0, 3.0):
        clock.call_at(at_ms, seen.append, at_ms)
    assert not clock.run(10.0, 2)
    assert seen == [1.0, 2.0]
    assert clock.run(10.0, 2)
    assert clock.next_ms == inf


def test_a_call_may_schedule_more_calls_for_the_same_time() -> None:
    clock, seen = VirtualClock(), []

    def again(count: int) -> None:
        seen.append((clock.now_ms, count))
        if count:
            clock.call_after(0.0, again, count - 1)

    clock.call_after(3.0, again, 2)
    clock.run(3.0, 100)
    assert seen == [(3.0, 2), (3.0, 1), (3.0, 0)]


def test_a_limit_costs_nothing_and_a_call_may_stop_the_run() -> None:
    clock, seen = VirtualClock(), []
    clock.call_at(1.0, lambda _: clock.stop(), None)
    clock.call_at(2.0, seen.append, 2.0)
    assert not clock.run(10.0, 10**18)
    assert seen == []
    assert clock.run(10.0, 10**18)
    assert seen == [2.0]
