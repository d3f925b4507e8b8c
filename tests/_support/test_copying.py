"""A copy shares what is immutable, and nothing else."""

from collections import defaultdict, deque
from collections.abc import Callable
from functools import partial
from random import Random
from threading import Lock

import pytest

from raftcore._support.copying import copy_state
from raftcore.arguments.public import public_function
from raftcore.vocabulary.messages import Entry


class Holder:
    __slots__ = ("reset", "value")

    def __init__(self, value: object) -> None:
        self.value = value
        self.reset = partial(self.put, None)

    def put(self, value: object) -> None:
        self.value = value


class Decorated(Holder):
    __slots__ = ("items", "unset")

    @public_function
    def __init__(self) -> None:
        super().__init__(1)
        self.items = [2]


class WithoutSlots(Holder):
    pass


def closure(value: object) -> Callable[[], object]:
    return lambda: value


def test_methods_act_on_the_copy():
    original = Holder(1)
    copy = copy_state(original)
    copy.reset()
    assert (original.value, copy.value) == (1, None)


def test_declared_fields_are_copied_however_they_were_set():
    original = Decorated()
    copy = copy_state(original)
    original.items.clear()
    assert (copy.value, copy.items) == (1, [2])
    assert not hasattr(copy, "unset")


def test_a_copied_random_stream_is_independent():
    draw = Random(1).random
    assert copy_state(draw)() == draw()


def test_containers_keep_their_settings_and_share_frozen_values():
    log = [Entry(1)]
    queue, by_name = copy_state((deque([log], maxlen=2), defaultdict(list, S1=log)))
    assert queue[0] is by_name["S1"] is not log
    assert queue[0][0] is log[0]
    assert (queue.maxlen, by_name["S2"]) == (2, [])


def test_a_substitute_replaces_its_original():
    old, new = [1], [2]
    assert copy_state(Holder(old), [(old, new)]).value is new


@pytest.mark.parametrize(
    "value", [closure([]), lambda seen=[]: seen, Lock(), iter([]), WithoutSlots(1)]
)
def test_what_cannot_be_copied_is_refused(value: object):
    with pytest.raises(TypeError):
        copy_state(Holder(value))
