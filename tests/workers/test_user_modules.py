"""Worker processes see the user's modules as the notebook does."""

import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module, reload
from pathlib import Path
from typing import Any

import cloudpickle
import pytest

from raftcore.errors import ConfigError
from raftcore.fuzz.seeds import map_seeds
from raftcore.study import LocalProcesses, campaign
from raftcore.workers import pack

SETTINGS = """
import enum
from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from msgspec import Struct
from raftcore import Config, Rules
from raftcore.consensus import election

LOSS = 1
TABLE = {"loss": 1}
NOTHING = object()
CONFIG, RULES = Config(), Rules()
PAIR = ([1], 2)
FIRST = PAIR[0]
CALLS, VOTES, LATEST = Counter(a=1), defaultdict(list), deque([1], maxlen=2)

class Kind(enum.Enum):
    ONE = 1

class Point(Struct):
    x: int

@dataclass
class Limits:
    least: int = 0
    most = 1
    @property
    def loss(self): return LOSS

def loss(given=NOTHING): return LOSS * Point(Kind.ONE.value).x if given is NOTHING else given

def fixed(): return 1

def vote(me, ask): return election.answer_request_vote(me, ask)

class Holder:
    def __init__(self, held): self.held = held

HOLDER = Holder(TABLE)
"""
MODEL = """
import mine.settings as chosen
def loss(): return chosen.LOSS
"""


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The file of the module `mine.settings`."""
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "model.py").write_text(MODEL)
    (tmp_path / "mine" / "settings.py").write_text(SETTINGS)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.delattr(sys.modules["__main__"], "__file__", raising=False)
    yield tmp_path / "mine" / "settings.py"
    for name in ("mine", "mine.model", "mine.settings"):
        sys.modules.pop(name, None)


def notebook(cell: str) -> dict[str, Any]:
    names: dict[str, Any] = {"__name__": "__main__"}
    exec(f"from mine import model, settings\n{cell}", names)
    return names


CELLS = {
    "a value": "settings.LOSS = 3\ndef work(seed): return settings.LOSS",
    "a new value": "settings.NEW = 3\ndef work(seed): return settings.NEW",
    "an item": "settings.TABLE['loss'] = 3\ndef work(seed): return settings.TABLE['loss']",
    "an attribute of a class": (
        "settings.Limits.most = 3\ndef work(seed): return settings.Limits().most"
    ),
    "a function": "settings.fixed = lambda: 3\ndef work(seed): return settings.fixed()",
    "a config": (
        "settings.CONFIG = settings.Config(snapshot_every=3)\ndef work(seed): "
        "return settings.CONFIG.snapshot_every"
    ),
    "a rule": "settings.RULES = settings.Rules(answer_request_vote=lambda me, ask: 3)\n"
    "def work(seed): return settings.RULES.answer_request_vote(0, 0)",
    "an item that an object holds": (
        "settings.TABLE['loss'] = 3\ndef work(seed): return settings.HOLDER.held['loss']"
    ),
    "a list in a tuple": (
        "settings.FIRST[0] = 3\ndef work(seed): return settings.PAIR[0] is settings.FIRST and "
        "settings.FIRST[0]"
    ),
    "a counter": "settings.CALLS['a'] += 2\ndef work(seed): return settings.CALLS['a']",
    "a defaultdict": (
        "settings.VOTES['a'].append(3)\ndef work(seed): return sum(settings.VOTES['a'] + "
        "settings.VOTES['b'])"
    ),
    "an array": (
        "import numpy\nsettings.DATA = numpy.full(50_000, 3)\ndef work(seed): "
        "return settings.DATA[-1]"
    ),
    "a module of a package": (
        "import mine\nsettings.LOSS = 3\ndef work(seed): return mine.settings.LOSS"
    ),
    "a deque": "settings.LATEST.extend([3, 4])\ndef work(seed): return settings.LATEST[0]",
    "what a function reads": (
        "settings.LOSS = 3\nloss = settings.loss\ndef work(seed): return loss()"
    ),
    "what an object reads": (
        "settings.LOSS = 3\nlimits = settings.Limits()\ndef work(seed): return limits.loss"
    ),
    "what another module reads": "settings.LOSS = 3\ndef work(seed): return model.loss()",
}


@pytest.mark.slow
@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("cell", CELLS.values(), ids=CELLS)
def test_workers_see_a_change_of(cell: str) -> None:
    assert list(map_seeds(notebook(cell)["work"], [0], cores=2)) == [(0, 3)]


@pytest.mark.usefixtures("file")
def test_only_the_values_that_a_function_uses_are_sent() -> None:
    cell = "settings.DATA = bytes(1_000_000)\nwork = settings.loss"
    packed = pack(notebook(cell)["work"])
    assert packed
    assert len(packed) < 50_000


@pytest.mark.usefixtures("file")
def test_the_registry_of_cloudpickle_stays_as_it_was() -> None:
    before = cloudpickle.list_registry_pickle_by_value()
    assert pack(notebook("work = settings.loss")["work"])
    assert cloudpickle.list_registry_pickle_by_value() == before


@pytest.mark.slow
@pytest.mark.usefixtures("file")
def test_a_rule_of_a_module_keeps_its_name_in_a_worker() -> None:
    work = notebook("""
from raftcore import Cluster, Rules
def work(seed):
    return Cluster(rules=Rules(answer_request_vote=settings.vote)).scenario.rules[0].function
""")["work"]
    assert list(map_seeds(work, [0], cores=2)) == [(0, "mine.settings:vote")]


def measured(names: dict[str, Any], executor: Any) -> int:
    return int(campaign(names["run"], names["measure"], seeds=1, executor=executor)["value"][0])


STUDY = """
from raftcore import Cluster
def run(seed): return Cluster(size=1, seed=seed)
def measure(cluster): return {"value": settings.LOSS * settings.fixed()}
"""


@pytest.mark.slow
def test_the_same_workers_follow_each_change_and_a_reload(file: Path) -> None:
    names = notebook(STUDY)
    with LocalProcesses(1) as workers:
        for loss in (2, 3, 2):
            names["settings"].LOSS = loss
            assert measured(names, workers) == loss
        file.write_text(SETTINGS.replace("return 1", "return 10"))
        reload(names["settings"])
        assert measured(names, workers) == 10


@pytest.mark.slow
def test_a_file_that_was_edited_but_not_reloaded_has_no_effect(file: Path) -> None:
    names = notebook(STUDY)
    file.write_text(SETTINGS.replace("LOSS = 1", "LOSS = 10").replace("return 1", "return 10"))
    assert measured(names, None) == 1


@pytest.mark.usefixtures("file")
def test_a_module_with_an_object_that_cannot_be_sent_is_refused() -> None:
    names = notebook(f"import threading\nsettings.LOCK = threading.Lock()\n{STUDY}")
    with pytest.raises(ConfigError, match="another process"):
        measured(names, None)


@pytest.mark.usefixtures("file")
def test_threads_leave_the_modules_of_the_notebook_alone() -> None:
    names = notebook(STUDY)
    with ThreadPoolExecutor(1) as threads:
        for loss in (2, 3):
            names["settings"].LOSS = loss
            assert measured(names, threads) == loss
    assert import_module("mine.settings") is names["settings"]


DRAWS = """
import random, numpy
from random import gauss, random as share
from numpy.random import rand

def work(seed):
    random.seed(seed), numpy.random.seed(seed)
    return gauss(0, 1), share(), rand()
"""


@pytest.mark.slow
@pytest.mark.usefixtures("file")
def test_imported_functions_of_a_generator_follow_its_seed() -> None:
    work = notebook(DRAWS)["work"]
    assert list(map_seeds(work, [7], cores=2)) == [(7, work(7))]


@pytest.mark.slow
def test_what_an_import_adds_to_another_module_is_there_once(file: Path) -> None:
    file.with_name("model.py").write_text("from . import settings\nsettings.TABLE['loss'] += 2")
    assert list(
        map_seeds(
            notebook("def work(seed): return model.settings.TABLE['loss']")["work"], [0], cores=2
        )
    ) == [(0, 3)]
