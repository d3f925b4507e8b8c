"""Compares and adds the times that users give, which may have rounding errors.

Sixty steps of 1000 / 60 ms add up to 999.9999999999991 ms. The engine and replays use exact times,
so only the code that takes a time from a user allows for such errors.
"""

RELATIVE_ERROR = 1e-12
"""The largest share of a time that counts as a rounding error. It covers a sum of 10,000 steps."""

MAX_ERROR_MS = 1e-6
"""The largest rounding error at any time, so that late events in a long run stay apart."""


def is_same_time(first_ms: float, second_ms: float) -> bool:
    """Whether two times differ by no more than a rounding error.

    >>> is_same_time(0.1 + 0.2, 0.3), is_same_time(0.300001, 0.3)
    (True, False)
    """
    return abs(first_ms - second_ms) <= min(first_ms * RELATIVE_ERROR, MAX_ERROR_MS)


def is_later(first_ms: float, second_ms: float) -> bool:
    """Whether the first time is later than the second by more than a rounding error."""
    return first_ms > second_ms and not is_same_time(first_ms, second_ms)


def time_after(start_ms: float, duration_ms: float) -> float:
    """The sum, rounded to a whole microsecond if it misses one only by a rounding error.

    >>> time_after(0.1, 0.2), time_after(0.0, 1 / 3)
    (0.3, 0.3333333333333333)
    >>> time_after(0.14, 1.0)  # a whole duration is added as it is
    1.1400000000000001
    """
    sum_ms = start_ms + duration_ms
    # Saved runs repeat their programs' sleeps and their tasks' code, and need the same times.
    if duration_ms.is_integer():
        return sum_ms
    rounded_ms = round(sum_ms * 1_000) / 1_000
    return rounded_ms if rounded_ms > start_ms and is_same_time(rounded_ms, sum_ms) else sum_ms


def precise_time(at_ms: float) -> str:
    """A time for an error message, with enough digits to tell it from another moment.

    >>> precise_time(999.9999), precise_time(0.1 + 0.2)
    ('999.9999 ms', '0.3 ms')
    """
    return f"{at_ms:,.13g} ms"
