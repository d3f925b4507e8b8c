"""Functions whose results are the same on every system, for numbers that end up in a trace.

The functions of `math` and `**` use the C library, so their last bit differs between systems.
"""

import math
from decimal import Context, Decimal
from functools import cache

_DIGITS = 20
"""Results are rounded to this many digits, and then to a float. Traces depend on it."""

_CONTEXT = Context(prec=_DIGITS)

_BITS = 160
"""A fixed-point number is an integer that counts units of 2 ** -_BITS."""

_STEPS = 256
"""`_ln_step` caches the logarithms of the multiples of 1 / _STEPS from 0.5 to 1."""


def ln(number: float) -> float:
    """The natural logarithm of a positive number.

    The result is the same as with the module `decimal`, which is too slow to use for each command
    of a workload. So this function computes with integers instead.

    >>> ln(0.5)
    -0.6931471805599453
    """
    mantissa, exponent = math.frexp(number)
    step = round(mantissa * _STEPS)
    numerator, denominator = mantissa.as_integer_ratio()
    # number = (step / _STEPS) * rest * 2 ** exponent, where the rest is close to 1, so that its
    # series converges quickly. The logarithms of the three factors add up, and ln(2) = -ln(1/2).
    ln_rest = _ln_ratio(numerator * _STEPS, denominator * step)
    ln_half = _ln_step(_STEPS // 2)
    return _to_float(_ln_step(step) + ln_rest - exponent * ln_half)


@cache
def _ln_step(step: int) -> int:
    return _ln_ratio(step, _STEPS)


def _ln_ratio(a: int, b: int) -> int:
    """ln(a / b) in fixed point: 2 * (z + z**3 / 3 + z**5 / 5 + …), with z = (a - b) / (a + b)."""
    z = (abs(a - b) << _BITS) // (a + b)
    z_squared = (z * z) >> _BITS
    total = 0
    odd_power = z
    divisor = 1
    while odd_power:
        total += odd_power // divisor
        odd_power = (odd_power * z_squared) >> _BITS
        divisor += 2
    return 2 * total if a >= b else -2 * total


def _to_float(fixed: int) -> float:
    """A fixed-point number, rounded to _DIGITS significant digits."""
    scale = 10**40  # the smallest logarithm, 1e-16, still has more than _DIGITS digits
    scaled = (fixed * scale) >> _BITS
    surplus_digits = len(str(abs(scaled))) - _DIGITS
    return round(scaled, -surplus_digits) / scale


def power(base: float, exponent: float) -> float:
    """A power of a positive base.

    >>> power(2, 0.5)
    1.4142135623730951
    """
    return float(_CONTEXT.power(Decimal(base), Decimal(exponent)))
