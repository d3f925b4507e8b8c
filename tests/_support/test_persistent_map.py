"""A Map behaves as a dict that is copied for each change."""

import pickle
import random
import subprocess
import sys
import tracemalloc
from collections.abc import Callable

import pytest
from helpers.paths import ROOT

from raftcore._support.persistent_map import Map

KEYS = {
    "integers": lambda number: number - 100,
    "texts": str,
    "hashes with the same low bits": lambda number: number << 20,
    "equal hashes": lambda number: number * sys.hash_info.modulus,
}


@pytest.mark.parametrize("kind", KEYS)
def test_every_version_keeps_its_contents(kind: str) -> None:
    key_of: Callable[[int], object] = KEYS[kind]
    choices = random.Random(1)
    current, model = Map[object, int](), {}
    versions = [(current, {})]
    for step in range(300):
        key = key_of(choices.randrange(120))
        current, model = current.set(key, step), model | {key: step}
        versions.append((current, model))
    for key in choices.sample(list(model), len(model)):
        current, model = (
            current.delete(key),
            {model_key: model[model_key] for model_key in model if model_key != key},
        )
        assert key not in current
        versions.append((current, model))

    for version, expected in versions[::5] + versions[-1:]:
        assert len(version) == len(expected)
        assert dict(version.items()) == expected
        assert sorted(version.values()) == sorted(expected.values())
        assert version == Map(expected)


@pytest.mark.parametrize("size", [0, 3, 100])
def test_a_missing_key_is_an_error(size: int) -> None:
    numbers = Map(dict.fromkeys(range(size), "value"))

    assert numbers.get(-5) is None
    with pytest.raises(KeyError):
        numbers[-5]
    with pytest.raises(KeyError):
        numbers.delete(-5)


def test_a_map_does_not_follow_the_dict_that_it_was_made_from() -> None:
    source = {"x": 1}
    made = Map(source)
    source["x"] = 2

    assert made["x"] == 1


def test_a_change_does_not_copy_a_large_map() -> None:
    large = Map(dict.fromkeys(range(20_000), 0))
    tracemalloc.start()
    try:
        large.set(7, 1).delete(8)
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()

    assert peak_bytes < 10_000


def test_a_process_with_other_hashes_finds_the_keys(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONHASHSEED", "random")
    packed = pickle.dumps(Map({str(number): number for number in range(100)}))
    code = (
        "import pickle, sys; numbers = pickle.load(sys.stdin.buffer); "
        "assert all(numbers[str(number)] == number for number in range(100))"
    )

    subprocess.run([sys.executable, "-c", code], input=packed, cwd=ROOT, check=True)
