"""A value comes back equal and of the same type by any path, or is refused before any change.

Values are compared by `repr`, which tells 1, 1.0 and True apart, also inside lists.
"""

from collections import Counter

import pytest
from helpers.client_kinds import put, typed
from helpers.strategies import json_values
from hypothesis import example, given, settings

from raftcore import Cluster
from raftcore.errors import CommandError, CommandFailedError
from raftcore.recording import Recording
from raftcore.vocabulary.events import SnapshotInstalled
from raftcore.vocabulary.values import decode_value


def copy(store, key, source):
    store[key] = store[source]


def read(store, key):
    return store[key]


def describe(store, key):
    return repr(store[key])


def book(store, name: str, row: int = 1, tags: list[str] | None = None, paid=False):
    return [name, row, tags, paid]


def writers(client, value):
    """Each way to write the value, under the key that it writes."""
    return {
        "set": lambda: client.set("set", value),
        "cas": lambda: client.cas("cas", None, value),
        "argument": lambda: client.call("put", "argument", value),
        "keyword": lambda: client.call("put", value=value, key="keyword"),
        "own": lambda: client.call("own"),
        "copy": lambda: client.call("copy", "copy", "set"),
        "typed": lambda: client.run(f"SET typed {typed(value)}"),
        "word": lambda: client.run(f"PUT word {typed(value)}"),
    }


@settings(max_examples=25)
@given(value=json_values)
@example(value="1234")
@example(value="3.10")
@example(value="")
@example(value=None)
@example(value={"b": [1, 1.0, True, "1"], "a": -0.0})
def test_every_reader_gets_what_every_writer_wrote(tmp_path_factory, value) -> None:
    def own(store):
        store["own"] = value

    commands = [put, copy, read, describe, own]
    cluster = Cluster(size=3, commands=commands, snapshot_every=4)
    cluster.crash("S3")  # it will need a snapshot
    client = cluster.client()
    ways = writers(client, value)
    for key, write in ways.items():
        write()
        assert repr(client.get(key, "absent")) == repr(value)
        assert repr(client.run(f"GET {key}")) == repr(value)
        assert repr(client.call("read", key)) == repr(value)
        assert client.call("describe", key) == repr(value)
        assert client.run(f"CAS {key} {typed(value)} {typed(value)}")
        assert client.cas(key, value, value)
    cluster.crash("S1")
    cluster.restart("S1", "S3")
    cluster.run_for(1_000)
    assert SnapshotInstalled in map(type, cluster.trace)
    assert not cluster.violations

    path = tmp_path_factory.mktemp("values") / "run.parquet"
    cluster.recording.save(path)
    saved = Recording.load(path)
    replayed = Cluster.from_scenario(saved.scenario, commands=commands)
    replayed.run_for(saved.now_ms)
    stores = [server.kv_store for run in (cluster, replayed) for server in run.servers.values()]
    for server in saved.view.servers.values():
        decoded = {key: decode_value(text) for key, text in server.encoded_store.items()}
        stores.append(decoded)
    for store in stores:
        assert {key: repr(held) for key, held in store.items()} == dict.fromkeys(ways, repr(value))


@pytest.mark.parametrize(
    "value",
    [(1, 2), {1}, {1: 2}, Counter("a"), b"a", float("inf"), "\ud800", 10**5_000],
    ids=lambda value: type(value).__name__,
)
def test_what_json_would_change_is_refused_before_any_change(
    value, subtests: pytest.Subtests
) -> None:
    def own(store):
        store.setdefault("own", []).append(value)

    def give(store):
        store["given"] = True
        return value

    cluster = Cluster(size=1, commands=[put, own, give])
    client = cluster.client()
    for way in ("set", "cas", "argument", "keyword"):
        with subtests.test(way), pytest.raises(CommandError):
            writers(client, value)[way]()
    assert cluster.scenario.actions == ()
    for name in ("own", "give"):
        with subtests.test(name), pytest.raises(CommandFailedError):
            client.call(name)
    assert cluster.servers["S1"].kv_store == {}


def test_keywords_may_skip_parameters_with_defaults() -> None:
    client = Cluster(size=1, commands=[book]).client()
    assert client.call("book", paid=True, name="12") == ["12", 1, None, True]


@pytest.mark.parametrize(
    "keyword, value",
    [("name", 1), ("row", "1"), ("row", 1.0), ("row", True), ("tags", [1]), ("paid", 1), ("rw", 1)],
)
def test_an_argument_that_contradicts_the_function_is_refused(keyword, value) -> None:
    cluster = Cluster(size=1, commands=[book])
    with pytest.raises(CommandError, match=keyword):
        cluster.client().call("book", **{"name": "Ada", keyword: value})
    assert cluster.scenario.actions == ()
