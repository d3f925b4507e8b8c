"""The seeds of random tests: the same few each time, or more and fresh ones if FIRST_SEED is set.

`make test-newest` sets it. Use these only in a test that must pass with any seed.
"""

import os

FIRST_SEED = int(os.environ["FIRST_SEED"]) if "FIRST_SEED" in os.environ else None


def seeds(usual: int, *, weekly: int) -> range:
    """The first `usual` seeds, or `weekly` seeds from FIRST_SEED on."""
    if FIRST_SEED is None:
        return range(usual)
    return range(FIRST_SEED, FIRST_SEED + weekly)
