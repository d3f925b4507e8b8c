"""The store that custom commands see converts values, and only collects changes."""

from copy import copy

import numpy as np
import pytest

from raftcore.errors import CommandError
from raftcore.statemachine.store import Store
from raftcore.vocabulary.commands import MAX_KEY_BYTES, MAX_VALUE_BYTES
from raftcore.vocabulary.values import MAX_DEPTH, decode_value, encode_value


def test_numpy_scalars_are_stored_like_those_of_python() -> None:
    assert encode_value([np.int64(1), np.float32(0.5), np.True_]) == "[1,0.5,true]"
    assert encode_value(np.str_("Oslo")) == "Oslo"


def test_reading_changes_nothing() -> None:
    store = Store({"c": "007", "a": "1.50", "b": "[1,2]"})
    assert list(store.items()) == [("a", "1.50"), ("b", [1, 2]), ("c", "007")]
    assert store.changes() == ()


def test_a_store_prints_like_a_dict_of_its_current_values() -> None:
    store = Store({"old": "1", "seats": "[1,2]"})
    store["total"] = store.pop("old")
    assert repr(store) == repr({"seats": [1, 2], "total": 1})


def test_changes_are_collected_even_if_made_in_place() -> None:
    stored = {"seats": '{"a":[]}', "old": "1"}
    store = Store(stored)
    store["seats"]["a"].append("ada")
    store.setdefault("queue", []).append(1)
    store["brief"] = store.pop("old")
    del store["brief"]
    assert store.changes() == (("old", None), ("queue", "[1]"), ("seats", '{"a":["ada"]}'))
    assert len(store) == 2
    assert stored == {"seats": '{"a":[]}', "old": "1"}


@pytest.mark.parametrize(
    "key, value", [("x", {1}), ("x", {1: 2}), ("x", [b""]), ("x", float("nan")), (1, 1), ("", 1)]
)
def test_what_cannot_be_stored_is_refused_at_the_assignment(key, value) -> None:
    with pytest.raises(CommandError):
        Store({})[key] = value


def test_a_bad_change_in_place_names_its_key() -> None:
    store = Store({"queue": "[]"})
    store["queue"].append(store["queue"])
    with pytest.raises(CommandError, match="queue"):
        store.changes()


@pytest.mark.parametrize("copy_of", [copy, lambda store: store.copy()])
def test_a_copy_is_independent_of_the_store(copy_of) -> None:
    store = Store({"ada": "1"})
    before = copy_of(store)
    store["ada"] += 1
    before["bo"] = 5
    assert before["ada"] == 1
    assert store.changes() == (("ada", "2"),)


def test_clear_removes_all_keys_without_sorting_them(monkeypatch) -> None:
    monkeypatch.setattr(Store, "__iter__", None)
    store = Store({"a": "1", "b": "2"})
    store["c"] = 3
    store.clear()
    store["b"] = 4
    assert store.changes() == (("a", None), ("b", "4"))


def test_a_write_after_a_read_is_collected() -> None:
    store = Store({"a": "1", "b": "2"})
    store["sum"] = store["a"] + store["b"]
    assert store.changes() == (("sum", "3"),)
    assert len(store) == 3


def test_deleting_a_missing_key_names_it() -> None:
    with pytest.raises(KeyError, match="ada"):
        del Store({})["ada"]


def test_a_key_and_a_value_of_the_largest_size_are_stored() -> None:
    key = "k" * MAX_KEY_BYTES
    value = "v" * MAX_VALUE_BYTES
    store = Store({})
    store[key] = value
    assert store.changes() == ((key, value),)


@pytest.mark.parametrize("wrap", [lambda x: [x], lambda x: {"a": x}], ids=["list", "dict"])
def test_values_may_be_nested_up_to_the_limit(wrap) -> None:
    value = 0.5
    for _ in range(MAX_DEPTH):
        value = wrap(value)
    assert decode_value(encode_value(value)) == value
    with pytest.raises(CommandError):
        encode_value(wrap(value))
