"""Functions whose results are the same on every system, for numbers that end up in a trace.

Those of `math`, and `**`, come from the C library, so their last bit differs between systems.
"""

from decimal import Context, Decimal

_CONTEXT = Context(prec=20)


def ln(number: float) -> float:
    """The natural logarithm of a positive number.

    >>> ln(0.5)
    -0.6931471805599453
    """
    return float(_CONTEXT.ln(Decimal(number)))


def power(base: float, exponent: float) -> float:
    """A power of a positive base.

    >>> power(2, 0.5)
    1.4142135623730951
    """
    return float(_CONTEXT.power(Decimal(base), Decimal(exponent)))
