"""Checks the numbers and booleans that users pass, and converts them to Python's own types.

A NumPy or pandas scalar thus gives the same trace as a number that was typed. For an unsuitable
value, the `as_…` functions return None, and the `check_…` functions raise ConfigError.
"""

from math import inf
from numbers import Real
from operator import index

from raftcore._support.reprs import short_repr
from raftcore.errors import ConfigError

LONGEST_MS = 1e12
"""The longest duration, and the latest time in any run: about 32 years.

Up to this value, a float can still resolve 0.01 ms, which is the shortest heartbeat interval on the
fastest clock. If adding that interval made no difference, time would never advance.
"""


def as_int(value: object) -> int | None:
    """The value as an int; None if it is not an integer. Booleans and 2.0 don't count.

    >>> as_int(3), as_int(2.0), as_int(True), as_int("3")
    (3, None, None, None)
    """
    if type(value) is int:
        return value
    if as_bool(value) is not None:
        return None
    try:
        return index(value)  # type: ignore[arg-type]  # raises TypeError if it is not an integer
    except TypeError:
        return None


def int_argument(name: str, value: object) -> int | None:
    """Like `as_int`, but raise ConfigError for a float such as 3.0, as from a row of a table.

    The caller's own error would mislead, since such a number is whole, and may be in range.
    """
    integer = as_int(value)
    if integer is None and is_whole_float(value):
        raise ConfigError(
            f"{name}={short_repr(value)} is a float, but must be an int; convert it with int(…)"
        )
    return integer


def is_whole_float(value: object) -> bool:
    """Whether the value is a number such as 3.0."""
    number = as_float(value)
    return as_int(value) is None and number is not None and number.is_integer()


def as_float(value: object) -> float | None:
    """The value as a float; None if it is not a number. A huge number becomes infinity.

    >>> as_float(3), as_float(10**400), as_float(False), as_float("3")
    (3.0, inf, None, None)
    """
    if type(value) is float:
        return value
    # NumPy registers its durations (kind "m") as numbers, but they have a unit of their own.
    if isinstance(value, bool) or not isinstance(value, Real) or _dtype_kind(value) == "m":
        return None
    try:
        return float(value)
    except OverflowError:  # a file may hold an integer of any length
        return -inf if value < 0 else inf


def as_bool(value: object) -> bool | None:
    """The value as a bool; None if it is not a boolean.

    >>> as_bool(True), as_bool(1), as_bool("yes")
    (True, None, None)
    """
    if isinstance(value, bool):
        return value
    is_numpy_bool = _dtype_kind(value) == "b" and getattr(value, "shape", None) == ()
    return bool(value) if is_numpy_bool else None


def _dtype_kind(value: object) -> str | None:
    """NumPy's letter for the kind of a value; None for other libraries' values."""
    return getattr(getattr(value, "dtype", None), "kind", None)


def check_bool(name: str, value: object) -> bool:
    """The value as a bool. Raises ConfigError unless it is one."""
    switch = as_bool(value)
    if switch is None:
        raise ConfigError(f"{name}={short_repr(value)} must be True or False")
    return switch


def check_probability(name: str, value: object) -> float:
    """The value as a float. Raises ConfigError unless it is between 0 and 1."""
    probability = as_float(value)
    if probability is None or not 0.0 <= probability <= 1.0:
        raise ConfigError(
            f"{name}={short_repr(value)} is not a probability; it must be a number between 0 and 1"
        )
    return probability


def check_positive(**numbers: object) -> None:
    """Raise ConfigError unless each keyword argument is a finite number above 0."""
    for name, value in numbers.items():
        number = as_float(value)
        is_valid = number is not None and 0.0 < number < inf
        if not is_valid:
            raise ConfigError(f"{name}={short_repr(value)} must be a finite number above 0")


def check_count(name: str, value: object) -> int:
    """The value as an int. Raises ConfigError unless it is 1 or more."""
    count = int_argument(name, value)
    if count is None or count < 1:
        raise ConfigError(f"{name}={short_repr(value)} must be a whole number, 1 or more")
    return count


def check_delay(delay_ms: object) -> tuple[float, float]:
    """The shortest and the longest delay, given both or one number. Raises ConfigError."""
    if isinstance(delay_ms, tuple | list):
        return check_range("delay_ms", delay_ms, minimum=0.0)
    constant_ms = as_float(delay_ms)
    if constant_ms is None or not 0 <= constant_ms <= LONGEST_MS:
        raise ConfigError(
            f"delay_ms={short_repr(delay_ms)} must be a number of milliseconds from 0 to "
            f"{LONGEST_MS:g}, or a pair of numbers: (shortest, longest)"
        )
    return constant_ms, constant_ms


def check_range(name: str, bounds: object, minimum: float) -> tuple[float, float]:
    """The bounds as floats.

    Raises ConfigError unless they are (shortest, longest) in milliseconds, between `minimum` and
    LONGEST_MS.
    """
    shortest = longest = None
    if isinstance(bounds, tuple | list) and len(bounds) == 2:
        shortest, longest = map(as_float, bounds)
    if shortest is None or longest is None:
        raise ConfigError(
            f"{name}={short_repr(bounds)} must be a pair of numbers: (shortest, longest) "
            "in milliseconds"
        )
    if not all(minimum <= bound <= LONGEST_MS for bound in (shortest, longest)):
        raise ConfigError(
            f"{name}={short_repr(bounds)} must be finite and at least {minimum:g} ms, "
            f"and at most {LONGEST_MS:g} ms"
        )
    if shortest > longest:
        raise ConfigError(
            f"{name}={short_repr(bounds)} has the longer time first; write the shorter first: "
            f"({longest:g}, {shortest:g})"
        )
    return shortest, longest
