"""`cache_last_call` gives the function's own answers, and repeats no work for the same objects."""

from itertools import groupby
from random import Random

from raftcore._support.last_call import cache_last_call


def test_a_function_runs_exactly_when_an_argument_is_another_object() -> None:
    lists = [[1], [1], [2]]  # They can't be hashed, and two of them are equal.
    random = Random(1)
    pairs = [(random.choice(lists), random.choice(lists)) for _ in range(300)]
    computed_ids = []

    @cache_last_call
    def ids_of(first: list[int], second: list[int]) -> tuple[int, int]:
        computed_ids.append((id(first), id(second)))
        return id(first), id(second)

    expected_ids = [(id(first), id(second)) for first, second in pairs]
    assert [ids_of(*pair) for pair in pairs] == expected_ids
    assert computed_ids == [ids for ids, _ in groupby(expected_ids)]
    assert len(computed_ids) < len(pairs)
