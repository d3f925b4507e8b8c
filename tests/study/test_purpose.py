"""A dataset is not continued after a change in the user's code, wherever the changed value is."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from raftcore.study import grid
from raftcore.study.purpose import purpose_of, source_of

SCRIPTS = {
    "a number": "LOSS = 0.1\ndef run(seed): return LOSS",
    "a dictionary": "LOSS = {'loss': 0.1}\ndef run(seed): return LOSS",
    "a list in a list": "LOSS = [[0.1]]\ndef run(seed): return LOSS",
    "a default argument": "LOSS = 0.1\ndef run(seed, loss=LOSS): return loss",
    "a default argument of a helper": "LOSS = 0.1\ndef loss(it=LOSS): return it\ndef run(seed): return loss()",
    "a class attribute": "class Link:\n    loss = 0.1\ndef run(seed): return Link.loss",
    "an attribute": "class Link: pass\nLINK = Link()\nLINK.loss = 0.1\ndef run(seed): return LINK.loss",
    "a method": "class Link:\n    def loss(self): return 0.1\ndef run(seed): return Link().loss()",
    "a helper": "def loss(): return 0.1\ndef run(seed): return loss()",
    "a helper in a table": "def loss(): return 0.1\nTABLE = {'a': loss}\ndef run(seed): return TABLE['a']()",
    "a closure": "def make(loss):\n    return lambda seed: loss\nrun = make(0.1)",
    "a bound method": "class Link:\n    def run(self, seed): return self.loss\nlink = Link()\nlink.loss = 0.1\nrun = link.run",
    "a callable object": "class Run:\n    def __call__(self, seed): return 0.1\nrun = Run()",
    "a property": "class Link:\n    @property\n    def loss(self): return 0.1\ndef run(seed): return Link().loss",
    "a slot": "class Link:\n    __slots__ = ['loss']\nLINK = Link()\nLINK.loss = 0.1\ndef run(seed): return LINK",
    "a context manager": "from contextlib import contextmanager\n@contextmanager\ndef loss(): yield 0.1\ndef run(seed): return loss()",
    "a cached function": "from functools import cache\n@cache\ndef run(seed): return 0.1",
    "rules": "from raftcore import Rules\nRULES = Rules(has_lost_majority=lambda me: 0.1)\ndef run(seed): return RULES",
    "a dictionary with attributes": "class D(dict):\n    __getattr__ = dict.__getitem__\nLINK = D(loss=0.1)\ndef run(seed): return LINK",
    "a module with type hints": "from numpy.typing import NDArray\nLOSS = 0.1\ndef run(seed): return LOSS, NDArray",
    "a long array": "import numpy\nLOSS = numpy.full(5000, 0.5)\nLOSS[2500] = 0.1\ndef run(seed): return LOSS",
    "a long table": "import pandas\nLOSS = pandas.DataFrame({'loss': [0.5] * 500 + [0.1] + [0.5] * 500})\ndef run(seed): return LOSS",
}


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
def test_a_changed_setting_is_noticed(run_of, script: str):
    assert source_of(run_of(script)) == source_of(run_of(script))
    assert source_of(run_of(script)) != source_of(run_of(script.replace("0.1", "0.2")))


def test_a_changed_value_behind_a_name_is_noticed():
    one, same, other = (purpose_of(print, print, grid(network={"bad": {"loss": loss}}), []) for loss in (0.1, 0.1, 0.2))
    assert one == same != other
    assert purpose_of(print, print, grid(a=[1], b=[2]), []) == purpose_of(print, print, grid(b=[2], a=[1]), [])


def test_a_module_is_described_by_what_it_defines_only_if_a_user_wrote_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, run_of):
    """Otherwise a dataset could not be continued on another machine."""
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "own_settings.py").write_text("LOSS = 0.125")
    (tmp_path / "own_helpers.py").write_text("from own_settings import LOSS\ndef loss(): return LOSS")
    for script in (
        "import numpy, own_settings\ndef run(seed): return numpy, own_settings",
        "import own_helpers\ndef run(seed): return own_helpers.loss()",
        "def run(seed):\n    from own_settings import LOSS\n    from . import lost\n    return LOSS",
    ):
        described = source_of(run_of(script))
        assert "0.125" in described, script
        assert "site-packages" not in described


def test_equal_values_have_the_same_text():
    assert source_of({8, 0}) == source_of({0, 8}), "the order of a set depends on its history"
    assert source_of(partial(print, [(1, 2)])) == source_of(partial(print, [(1, 2)]))
    circle: list[object] = [1]
    circle.append(circle)
    assert source_of(circle) == source_of(circle)
    assert source_of((str, int, str)) != source_of((str, int, int))
    assert " at 0x" not in source_of(np.random.default_rng(1))


def test_the_code_of_this_lab_is_not_described(run_of: Callable[[str], Any]) -> None:
    """Otherwise a new version of it would end a dataset."""
    assert "def " not in source_of(run_of("from widgets.figures import sweep as run"))
