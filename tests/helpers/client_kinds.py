"""Programs that must behave alike with each kind of client, and ways to run them."""

import json
from collections.abc import Awaitable, Callable
from inspect import isawaitable
from random import Random
from typing import Any

import pytest
from hypothesis import strategies as st

from helpers.strategies import json_values, lookalikes
from raftcore import Cluster, RaftLabError
from raftcore.errors import CommandError
from raftcore.vocabulary.values import encode_value

Program = Callable[[Any], Awaitable[None]]


async def settled(result: Any) -> Any:
    """The result of a call, whether or not this kind of client must be awaited."""
    return await result if isawaitable(result) else result


def typed(value) -> str:
    return encode_value(value) if isinstance(value, float) else json.dumps(value)


def put(store, key, value):
    store[key] = value


def run_directly(program: Program) -> None:
    cluster = Cluster(size=1, commands=[put])
    with pytest.raises(StopIteration):
        program(cluster.client()).send(None)
    assert cluster.violations == ()


def run_as_workload(program: Program) -> None:
    finished = []

    async def whole(client):
        await program(client)
        finished.append(True)

    cluster = Cluster(size=1, commands=[put])
    cluster.start_workload(whole, clients=1)
    cluster.run_until(lambda: finished or cluster.violations)
    assert cluster.violations == ()


typed_words = st.sampled_from(["null", "1.50", "1e3", "-0", "007", "True", "ABSENT", "'null'"])

writes = st.one_of(
    st.tuples(st.just("set"), st.just("x"), st.none() | json_values),
    st.tuples(st.just("append"), st.just("x"), lookalikes | st.sampled_from(["nu", "ll"])),
    st.tuples(st.just("delete"), st.just("x")),
    st.tuples(st.just("run"), (typed_words | json_values.map(typed)).map("SET x {}".format)),
)
"""A client's method and its arguments, which write the key x."""

own_writes = st.tuples(st.just("call"), st.just("put"), st.just("x"), st.none() | json_values)


def swapping_after(calls: list[tuple[Any, ...]]) -> Program:
    """A program that expects `cas` to accept whatever `get` returns after these writes."""

    async def write(client) -> None:
        await settled(client.delete("x"))
        for method, *arguments in calls:
            await settled(getattr(client, method)(*arguments))

    async def program(client) -> None:
        await write(client)
        held = await settled(client.get("x"))
        assert await settled(client.cas("x", [held], "wrong")) is False
        assert await settled(client.cas("x", held, "new")) is True
        assert await settled(client.cas("x", None, "wrong")) is False
        assert await settled(client.get("x")) == "new"

        await write(client)
        is_absent = await settled(client.get("x", ...)) is ...
        word = "ABSENT" if is_absent else typed(held)
        assert await settled(client.run(f"CAS x {word} new")) is True

    return program


CALLS = [
    (("delete", "x"), None),
    (("get", "x", 7), 7),
    (("set", "x", 1), True),
    (("append", "x", "2"), "12"),
    (("cas", "x", 12, [1]), False),
    (("cas", "x", "12", None), True),
    (("get", "x", 7), None),
    (("run", "CAS x ABSENT 1"), False),
    (("cas", "x", None, [1]), True),
    (("run", "GET x"), [1]),
    (("call", "missing"), CommandError),
    (("set", 1, 1), CommandError),
    (("set", "x", {1}), CommandError),
    (("cas", "x", (1,), 1), CommandError),
    (("run", "NONSENSE"), CommandError),
    (("sleep", 1), None),
    (("sleep", -1), ValueError),
]


async def use_every_member(client) -> None:
    for (method, *arguments), expected in CALLS:
        try:
            result = await settled(getattr(client, method)(*arguments))
        except RaftLabError as error:
            result = error
        if isinstance(expected, type):
            assert isinstance(result, expected), (method, arguments)
        else:
            assert repr(result) == repr(expected), (method, arguments)
    before_ms = client.now_ms
    await settled(client.sleep(20))
    assert client.now_ms >= before_ms + 19
    assert client.id.startswith("C")
    assert isinstance(client.random, Random)
    assert client.random.random() != client.random.random()
