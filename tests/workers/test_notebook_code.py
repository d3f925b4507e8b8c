"""Functions that were defined in a notebook cell work in worker processes."""

import sys
from textwrap import dedent

import pytest

from raftcore import ConfigError
from raftcore.fuzz.seeds import map_seeds
from raftcore.workers import pack


def work_of(cell: str) -> object:
    """The function `work` that a cell defines."""
    names: dict[str, object] = {"__name__": "__main__"}
    exec(dedent(cell), names)
    return names["work"]


CELLS = {
    "a global": """
        STEP = 3
        def work(seed): return STEP * seed
    """,
    "a function of the cell, and one of a module": """
        from operator import mul
        def twice(number): return mul(2, number)
        def work(seed): return twice(seed) + seed
    """,
    "functions that need each other": """
        def even(seed): return seed == 0 or odd(seed - 1)
        def odd(seed): return seed > 0 and even(seed - 1)
        def work(seed): return 3 * seed if even(seed) or odd(seed) else None
    """,
    "a closure, and one that calls itself": """
        def times(factor):
            def product(seed): return seed and factor + product(seed - 1)
            return product
        work = times(3)
    """,
    "defaults, a module and a lambda": """
        import operator
        work = lambda seed, step=3, *, add=lambda one, other: operator.add(one, other): (
            add(step * seed, 0)
        )
    """,
    "a class": """
        class Step:
            size = 3
        def work(seed): return Step().size * seed
    """,
    "a partial function and a name within a name": """
        from functools import partial
        import os.path
        STEP = 3
        def product(step, seed): return [step * seed for _ in os.path.join("a") if STEP][0]
        work = partial(product, STEP)
    """,
}


@pytest.fixture
def notebook(monkeypatch: pytest.MonkeyPatch) -> None:
    """The main module of a notebook has no file."""
    monkeypatch.delattr(sys.modules["__main__"], "__file__", raising=False)


@pytest.mark.slow
@pytest.mark.usefixtures("notebook")
@pytest.mark.parametrize("cell", CELLS.values(), ids=CELLS)
def test_function_of_a_cell_works_in_a_worker(cell: str) -> None:
    assert list(map_seeds(work_of(cell), range(8), cores=2)) == [
        (seed, 3 * seed) for seed in range(8)
    ]  # type: ignore[arg-type]


@pytest.mark.parametrize(
    "held",
    ["__import__('threading').Lock()", "type('Stays', (), {'__reduce__': lambda it: it.gone})()"],
)
def test_function_that_cannot_be_pickled_is_detected(held: str) -> None:
    with pytest.raises(ConfigError, match="held, which work uses"):
        pack(work_of(f"held = {held}\ndef work(seed): return held"))
    assert pack(work_of("def work(seed): return seed"))


@pytest.mark.usefixtures("notebook")
def test_function_that_cannot_be_unpickled_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    work = work_of("class Work:\n def __reduce__(self): return 'work'\nwork = Work()")
    monkeypatch.setattr(sys.modules["__main__"], "work", work, raising=False)
    with pytest.raises(AttributeError, match="work"):
        list(map_seeds(work, range(8), cores=2))  # type: ignore[arg-type]


@pytest.mark.usefixtures("notebook")
def test_workers_start_after_a_reset_of_the_notebook(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(sys.modules["__main__"], "__spec__", raising=False)
    assert list(map_seeds(work_of("def work(seed): return 3 * seed"), range(8), cores=2)) == [
        (seed, 3 * seed) for seed in range(8)
    ]  # type: ignore[arg-type]
