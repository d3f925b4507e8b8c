"""Faults of the links between real servers."""

import asyncio
from time import monotonic
from unittest.mock import Mock

from helpers.waiting import run_async

from raftcore.live.link_faults import HEALTHY, LinkFaults
from raftcore.live.outgoing import MAX_WAITING_MESSAGES
from raftcore.live.wire import Parcel
from raftcore.vocabulary.extension_messages import TimeoutNow
from raftcore.vocabulary.link_state import Link
from raftcore.vocabulary.reasons import Reason


def test_a_healed_link_is_fast_at_once_and_keeps_the_order():
    """Else a heartbeat on a link that was slow for a moment would hold up all later ones."""

    async def send() -> None:
        arrived: asyncio.Queue[int] = asyncio.Queue()
        faults = LinkFaults(
            asyncio.get_running_loop(),
            lambda _target, parcel: arrived.put_nowait(parcel.number),
            lambda *_lost: None,
        )
        for number, link in enumerate((Link((1e6, 1e6)), Link((1e5, 1e5)), HEALTHY)):
            faults.set_link("S2", link)
            faults.send("S2", Parcel(number, TimeoutNow(1, "S1")))
        assert [await arrived.get() for _ in range(3)] == [0, 1, 2]

    run_async(send())


def test_a_timer_that_is_early_does_not_shorten_the_delay():
    arrived: list[Parcel[TimeoutNow]] = []
    loop = Mock(time=monotonic)
    faults = LinkFaults(loop, lambda _target, parcel: arrived.append(parcel), lambda *_lost: None)
    faults.set_link("S2", Link((1e6, 1e6)))
    faults.send("S2", Parcel(1, TimeoutNow(1, "S1")))
    timers = len(loop.method_calls)
    _, deliver, *arguments = loop.method_calls[-1].args
    deliver(*arguments)
    assert not arrived
    assert len(loop.method_calls) == timers + 1


def test_a_lossy_link_loses_some_messages():
    async def send() -> None:
        arrived, lost = list[int](), list[int]()
        faults = LinkFaults(
            asyncio.get_running_loop(),
            lambda _target, parcel: arrived.append(parcel.number),
            lambda _target, parcel, reason: (
                lost.append(parcel.number) if reason is Reason.LOST else None
            ),
        )
        faults.set_link("S2", Link((0.0, 0.0), loss=0.5))
        for number in range(200):
            faults.send("S2", Parcel(number, TimeoutNow(1, "S1")))
        assert arrived
        assert lost
        assert sorted(arrived + lost) == [*range(200)]

    run_async(send())


def test_a_very_slow_link_keeps_a_limited_number_of_messages():
    lost: list[int] = []
    faults = LinkFaults(Mock(), Mock(), lambda _target, parcel, _reason: lost.append(parcel.number))
    faults.set_link("S2", Link((1e9, 1e9)))
    for number in range(MAX_WAITING_MESSAGES + 1):
        faults.send("S2", Parcel(number, TimeoutNow(1, "S1")))
    assert lost == [MAX_WAITING_MESSAGES]
