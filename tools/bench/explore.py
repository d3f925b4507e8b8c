"""States per second of the model checker on one core, for three servers, two terms and a crash."""

from raftcore.modelcheck import Bounds, explore
from tools.bench.measurement import Measurement, best_of, rate

ROUNDS = 3
MODELS = {
    "model checker, states/s": Bounds(terms=2, commands=0, crashes=1),
    "  with slow disks": Bounds(terms=2, commands=0, crashes=1, slow_disks=True),
}
LIMIT = 60_000
TARGET = 10_000


def measurements() -> list[Measurement]:
    return [measurement(name, bounds) for name, bounds in MODELS.items()]


def measurement(name: str, bounds: Bounds) -> Measurement:
    (states,) = best_of(ROUNDS, lambda: rate(lambda: explore(bounds, LIMIT).states_generated))
    return Measurement(
        name, f"{states:,.0f}", f"a target of {TARGET:,}", states / TARGET, "≥ 1", states >= TARGET
    )
