"""Large values are not walked item by item, are checked like small ones, and are kept once."""

from collections import Counter, OrderedDict
from cProfile import Profile
from datetime import date
from http import HTTPMethod, HTTPStatus
from math import inf, nan
from typing import Any

import pytest

from raftcore import Cluster
from raftcore.errors import CommandError
from raftcore.statemachine.store import Store
from raftcore.vocabulary.events import Called
from raftcore.vocabulary.values import MAX_DEPTH, MAX_DIGITS, decode_value, encode_value


def grow(store: Store) -> Any:
    store["queue"].append(store["queue"][0])
    store["backup"] = store["queue"]
    return store["queue"]


def calls_to_grow(queue: list[Any]) -> int:
    client = Cluster(3, 1, commands=[grow]).client()
    client.set("queue", queue)
    with Profile() as profile:
        client.run("GROW")
    return sum(entry.callcount for entry in profile.getstats())


@pytest.mark.parametrize("item", [7, 0.5, "mail", None, [1, [True]], {"id": 1, "tags": ["a"]}])
def test_a_longer_list_needs_no_call_for_each_item(item: object) -> None:
    assert calls_to_grow([item] * 1_000) < calls_to_grow([item]) + 1_000


def test_equal_values_are_kept_once_even_after_a_restart() -> None:
    cluster = Cluster(3, 1, commands=[grow])
    cluster.client().set("queue", ["mail"])
    for _ in range(10):
        cluster.client().run("GROW")
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.run_for(1_000)
    calls = [event for event in cluster.trace if isinstance(event, Called)]
    texts = [text for call in calls for text in (call.value, *dict(call.changes).values())]
    assert len(calls) > 30
    assert len(set(map(id, texts))) == 10


def test_what_json_would_change_is_refused_wherever_it_is(subtests: pytest.Subtests) -> None:
    cycle: list[Any] = []
    cycle += [cycle] * 1_000
    numbers = [nan, inf, -inf, 10**MAX_DIGITS, -(10**MAX_DIGITS)]
    subclasses = [Counter("a"), OrderedDict(), HTTPStatus.OK, HTTPMethod.GET]
    others = [(), {1}, b"a", date.min, {1: 2}, {"a": 1, None: 2}, "\ud800", cycle]
    for bad in (*numbers, *subclasses, *others):
        for value in ([bad], {"a": bad}, [1, 0.5, bad, "a"], [[1], {"a": [0.5, bad]}, None]):
            with subtests.test(value=value), pytest.raises(CommandError):
                encode_value(value)


@pytest.mark.parametrize("value", [1, [], {}])
def test_the_limit_on_depth_is_exact(value: object) -> None:
    for _ in range(MAX_DEPTH):
        value = [value]
    assert decode_value(encode_value(value)) == value
    with pytest.raises(CommandError):
        encode_value([value])
