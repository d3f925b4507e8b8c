"""The logarithm gives exactly what `decimal` gives, since traces depend on its last bit."""

import math
import sys
from decimal import Context, Decimal
from random import Random

import pytest
from helpers.seeds import seeds
from hypothesis import example, given
from hypothesis import strategies as st

from raftcore._support.portable_math import ln


def decimal_ln(number: float) -> float:
    return float(Context(prec=20).ln(Decimal(number)))


@given(st.floats(min_value=0, exclude_min=True, allow_infinity=False))
@example(1.0)
@example(math.nextafter(1, 0))
@example(math.nextafter(1, 2))
@example(sys.float_info.max)
@example(math.ulp(0))
def test_ln_of_any_positive_float(number: float) -> None:
    assert ln(number) == decimal_ln(number)


@pytest.mark.parametrize("seed", seeds(1, weekly=20))
def test_ln_of_the_numbers_that_a_workload_draws(seed: int) -> None:
    random = Random(seed)
    numbers = [1 - random.random() for _ in range(30_000)]

    assert [number for number in numbers if ln(number) != decimal_ln(number)] == []
