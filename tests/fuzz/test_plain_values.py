"""Only values are copied, and containers change in place."""

from dataclasses import dataclass
from pathlib import Path
from random import Random

import numpy as np
import pytest

from raftcore import Config, Rules
from raftcore.fuzz.plain_values import MAX_SIZE, is_value, updated
from raftcore.vocabulary.basic_types import Role


@dataclass(frozen=True)
class Frozen:
    held: object


@dataclass(frozen=True, eq=False)
class Sentinel:
    pass


def test_values_are_told_from_other_objects() -> None:
    endless: list[object] = []
    endless.append(endless)
    values = [None, True, np.float64(1), "a", Path("a"), range(3), Role.LEADER, Config(), Rules(), Frozen([1]), {1: ({2},)}, len, Random]
    others = [object(), Random().random, lambda: 1, np.zeros(2), Sentinel(), Frozen(Random()), [object()], endless, "a" * MAX_SIZE]
    assert [it for it in values if not is_value(it)] == []
    assert [it for it in others if is_value(it)] == []


def test_nested_containers_change_in_place() -> None:
    inner = {1}
    own = {"kept": [inner], "removed": 1}
    assert updated(own, {"kept": [{2}, 3]}, {}) is own
    assert (own, inner) == ({"kept": [{2}, 3]}, {2})


@pytest.mark.parametrize("own", [1, np.ones(2)])
def test_an_object_of_another_type_is_replaced(own: object) -> None:
    assert updated(own, True, {}) is True
