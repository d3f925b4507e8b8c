"""A dataset is not continued after a change in the text of `run`, or in a parameter."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from raftcore import Scenario
from raftcore.actions import Crash
from raftcore.study import grid
from raftcore.study.source_hashes import hash_sources

SCRIPTS = {
    "a function": "def run(seed): return 0.1",
    "a lambda": "run = lambda seed: 0.1",
    "a partial function": "from functools import partial\nrun = partial(print, loss=0.1)",
    "a bound method": "class Link:\n    def run(self, seed): return 0.1\nrun = Link().run",
    "a callable object": "class Run:\n    def __call__(self, seed): return 0.1\nrun = Run()",
    "a cached function": "from functools import cache\n@cache\ndef run(seed): return 0.1",
}


def hashes_of(run: object) -> dict[str, str]:
    return hash_sources(run, [print], [{}])


@pytest.fixture
def run_of(tmp_path: Path) -> Callable[[str], Any]:
    """Executes a script, and returns its function `run`."""

    def execute(text: str) -> Any:
        path = tmp_path / f"study{hash(text)}.py"
        path.write_text(text)
        names: dict[str, Any] = {"__name__": "__main__"}
        exec(compile(text, path, "exec"), names)
        return names["run"]

    return execute


@pytest.mark.parametrize("script", SCRIPTS.values(), ids=SCRIPTS)
def test_a_changed_text_is_noticed(run_of, script: str):
    assert hashes_of(run_of(script)) == hashes_of(run_of(script))
    assert hashes_of(run_of(script)) != hashes_of(run_of(script.replace("0.1", "0.2")))


def test_a_changed_value_behind_a_name_is_noticed():
    one, same, other = (
        hash_sources(print, [print], grid(network={"bad": {"loss": loss}}))
        for loss in (0.1, 0.1, 0.2)
    )
    assert one == same != other
    assert hash_sources(print, [print], grid(a=[1], b=[2])) == hash_sources(
        print, [print], grid(b=[2], a=[1])
    )


def test_addresses_of_objects_do_not_count():
    one, other = (partial(print, np.random.default_rng(1), object()) for _ in range(2))
    assert hashes_of(one) == hashes_of(other)


def test_the_text_of_this_lab_does_not_count(monkeypatch: pytest.MonkeyPatch) -> None:
    """Otherwise a new version of it would end a dataset."""
    before = hashes_of(grid)
    monkeypatch.setattr("raftcore.study.source_hashes.getsource", lambda _code: "another text")
    assert hashes_of(grid) == before


def test_values_with_the_same_summary_have_different_hashes():
    one, other = (
        partial(
            print,
            {"runs": [Scenario(size=3, seed=1, actions=(Crash(1.0, server),))]},
        )
        for server in ("S1", "S2")
    )
    assert hash_sources(one, [], [{}]) != hash_sources(other, [], [{}])
