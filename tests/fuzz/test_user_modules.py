"""Worker processes see the user's modules as the notebook does."""

import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module, reload
from pathlib import Path
from typing import Any

import pytest

from raftcore.fuzz.worker_pool import map_seeds, pack
from raftcore.study import LocalProcesses, campaign
from raftcore.vocabulary.errors import ConfigError

SETTINGS = """
import enum, os, random, threading
from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import dataclass
from functools import cache
from msgspec import Struct
from raftcore import Config, Rules

LOSS = 1
TABLE = {"loss": 1}
LOCK = threading.Lock()
NOTHING = object()
CONFIG, RULES = Config(), Rules()
PAIR = ([1], 2)
FIRST = PAIR[0]
CURRENT = DEFAULTS = {"loss": 1}
PROCESS = os.getpid()
RNG = random.Random()
draw = RNG.random
is_nothing = lambda given: given is NOTHING
LOG = None
CALLS, VOTES, ORDER, LATEST = Counter(a=1), defaultdict(list), OrderedDict(a=1, b=3), deque([1], maxlen=2)
TALLY = {"calls": CALLS, "terms": defaultdict(int)}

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

def loss(given=NOTHING):
    with LOCK:
        return LOSS * Point(Kind.ONE.value).x if given is NOTHING else given

@cache
def cached(): return LOSS

def fixed(): return 1

def is_missing(given=NOTHING, kinds=frozenset("abcdefgh")): return given is NOTHING

class Holder:
    def __init__(self, held): self.held, self.kinds = held, set("abcdefgh")

HOLDER, OLD = Holder(TABLE), Holder(DEFAULTS)
ALL = {"holder": HOLDER}
"""
MODEL = """
def loss():
    from . import settings
    return settings.LOSS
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
    "an attribute of a class": "settings.Limits.most = 3\ndef work(seed): return settings.Limits().most",
    "a function": "settings.fixed = lambda: 3\ndef work(seed): return settings.fixed()",
    "a config": "settings.CONFIG = settings.Config(snapshot_every=3)\ndef work(seed): return settings.CONFIG.snapshot_every",
    "a rule": "settings.RULES = settings.Rules(answer_request_vote=lambda me, ask: 3)\n"
    "def work(seed): return settings.RULES.answer_request_vote(0, 0)",
    "an item that an object holds": "settings.TABLE['loss'] = 3\ndef work(seed): return settings.HOLDER.held['loss']",
    "a list in a tuple": "settings.FIRST[0] = 3\ndef work(seed): return settings.PAIR[0] is settings.FIRST and settings.FIRST[0]",
    "a counter": "settings.CALLS['a'] += 2\ndef work(seed): return settings.TALLY['calls'] is settings.CALLS and settings.CALLS['a']",
    "a defaultdict": "settings.VOTES['a'].append(3)\ndef work(seed): return sum(settings.VOTES['a'] + settings.VOTES['b'])",
    "a default": "settings.TALLY['terms'].default_factory = lambda: 3\ndef work(seed): return settings.TALLY['terms']['a']",
    "an order": "settings.ORDER.move_to_end('a')\ndef work(seed): return next(iter(settings.ORDER.values()))",
    "a deque": "settings.LATEST.extend([3, 4])\ndef work(seed): return settings.LATEST[0]",
    "the length of a deque": "settings.LATEST = settings.deque([1], maxlen=3)\ndef work(seed): return settings.LATEST.maxlen",
    "one of two names": "settings.CURRENT = {'loss': 2}\ndef work(seed): return settings.CURRENT['loss'] + settings.OLD.held['loss']",
    "what a function reads": "settings.LOSS = 3\nloss = settings.loss\ndef work(seed): return loss()",
    "what a cached function reads": "settings.LOSS = 3\nloss = settings.cached\ndef work(seed): return loss()",
    "what an object reads": "settings.LOSS = 3\nlimits = settings.Limits()\ndef work(seed): return limits.loss",
    "what another module imports late": "settings.LOSS = 3\ndef work(seed): return model.loss()",
    "what the work imports": "settings.LOSS = 3\ndef work(seed):\n    import mine.settings\n    return mine.settings.LOSS",
    "what the work sets": "def work(seed):\n    settings.LOSS = 3\n    return settings.Limits().loss",
}


@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("cell", CELLS.values(), ids=CELLS)
def test_workers_see_a_change_of(cell: str) -> None:
    assert list(map_seeds(notebook(cell)["work"], [0], cores=2)) == [(0, 3)]


UNCHANGED = {
    "a sentinel": "def work(seed): return settings.is_missing() and settings.is_nothing(settings.NOTHING)",
    "an alias": "def work(seed): return settings.ALL['holder'] is settings.HOLDER",
    "a method of a generator": "def work(seed): return settings.draw.__self__ is settings.RNG",
    "what was opened later": "settings.LOG = settings.LOCK\ndef work(seed): return settings.LOG is None",
    "what each import makes anew": "here = settings.PROCESS\ndef work(seed): return settings.PROCESS == here",
}


@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("cell", UNCHANGED.values(), ids=UNCHANGED)
def test_a_module_works_with(cell: str) -> None:
    assert list(map_seeds(notebook(cell)["work"], [0], cores=2)) == [(0, True)]


@pytest.mark.usefixtures("file")
def test_large_objects_are_not_sent() -> None:
    packed = pack(notebook("settings.DATA = bytes(1_000_000)\ndef work(seed): return settings.LOSS")["work"])
    assert packed
    assert len(packed) < 50_000


def measured(names: dict[str, Any], executor: Any) -> int:
    return int(campaign(names["run"], names["measure"], seeds=1, executor=executor)["value"][0])


STUDY = """
from raftcore import Cluster
def run(seed): return Cluster(size=1, seed=seed)
def measure(cluster): return {"value": settings.LOSS * settings.fixed()}
"""


def test_the_same_workers_follow_each_change_and_a_reload(file: Path) -> None:
    names = notebook(STUDY)
    with LocalProcesses(1) as workers:
        for loss in (2, 3, 2):
            names["settings"].LOSS = loss
            assert measured(names, workers) == loss
        file.write_text(SETTINGS.replace("return 1", "return 10"))
        reload(names["settings"])
        assert measured(names, workers) == 10


def test_a_value_that_was_edited_but_not_reloaded_stays(file: Path) -> None:
    names = notebook(STUDY)
    file.write_text(SETTINGS.replace("LOSS = 1", "LOSS = 10"))
    assert measured(names, None) == 1


def test_a_function_that_was_edited_but_not_reloaded_is_refused(file: Path) -> None:
    names = notebook(STUDY)
    file.write_text(SETTINGS.replace("return 1", "return 10"))
    with pytest.raises(ConfigError, match=r"mine\.settings\.fixed was edited after its import; call importlib\.reload\(mine\.settings\)"):
        measured(names, None)


def test_a_new_comment_is_no_edit(file: Path) -> None:
    names = notebook(STUDY)
    file.write_text("# a comment" + SETTINGS.replace("    with LOCK", "    # another\n    with LOCK").replace("LOSS = 1", "\nLOSS = 1"))
    assert measured(names, None) == 1


@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("function", ["lambda lock=settings.LOCK: 1", "settings.draw"])
def test_a_replaced_function_that_cannot_be_sent_is_refused(function: str) -> None:
    names = notebook(f"settings.fixed = {function}\n{STUDY}")
    with pytest.raises(ConfigError, match=r"mine\.settings\.fixed was set to an object that can't be sent"):
        measured(names, None)


@pytest.mark.usefixtures("file")
def test_threads_leave_the_modules_of_the_notebook_alone() -> None:
    names = notebook(STUDY)
    with ThreadPoolExecutor(1) as threads:
        for loss in (2, 3):
            names["settings"].LOSS = loss
            assert measured(names, threads) == loss
    assert import_module("mine.settings") is names["settings"]


OBJECTS = """
import collections, datetime, functools, itertools, logging, queue, re, uuid, numpy, pandas
from raftcore import Cluster

ARRAY, LARGE = numpy.zeros(50_000), list(range(50_000))
FRAME = pandas.DataFrame({"name": ["a", "b"], "loss": [0.1, 0.2]})
SERIES, LABELS = pandas.Series([1]), pandas.DataFrame({"a": [1]})
COUNTS, PATTERN, BASE = collections.defaultdict(lambda: []), re.compile("a"), Cluster(size=1)
LOGGER, IDS, JOBS, BEGAN = logging.getLogger("mine"), itertools.count(), queue.Queue(), datetime.datetime.now()
GENERATOR, _cache = numpy.random.default_rng(), {}

def times(factor): return lambda given: factor * given
double = times(2)

def memoize(function):
    known = {}
    return lambda given: known.setdefault(given, function(given))
triple, ID = memoize(times(3)), uuid.uuid4()

class Model:
    def __init__(self): self.itself, self.lock, self.rng, self.memo = self, threading.Lock(), random.Random(), {}
    @functools.cached_property
    def table(self): return numpy.ones(3)
MODEL = Model()

def use(seen={}):
    global LOG
    LOG = logging.getLogger("later")
    LOGGER.setLevel(5), LOGGER.info("used"), JOBS.put(next(IDS)), RNG.random(), GENERATOR.random(), MODEL.rng.random(), cached()
    _cache[1] = MODEL.memo[1] = seen[1] = MODEL.table
    FRAME.describe(), FRAME.to_numpy(), FRAME.loc[0], repr(FRAME), ARRAY.sum(), triple(1)
"""
CHANGES = {
    "ARRAY": "settings.ARRAY[25_000] = 1",
    "LARGE": "settings.LARGE[-1] = 0",
    "FRAME": "settings.FRAME.loc[1, 'name'] = 'c'",
    "SERIES": "settings.SERIES.index = [1]",
    "LABELS": "settings.LABELS.columns = ['b']",
    "COUNTS": "settings.COUNTS['a'].append(1)",
    "PATTERN": "settings.PATTERN = settings.re.compile('b')",
    "BASE": "settings.BASE.run_for(500)",
    "MODEL": "settings.MODEL.loss = 3",
    "Limits.most": "settings.Limits.most = settings.Point(2)",
    "triple": "settings.triple = settings.memoize(settings.double)",
    "double": "settings.double = settings.times(3)",
}


def test_an_object_that_was_changed_and_is_not_sent_is_named(file: Path) -> None:
    file.write_text(SETTINGS + OBJECTS)
    with LocalProcesses(1) as workers:
        for name, change in CHANGES.items():
            names = notebook(f"{change}\n{STUDY}")
            with pytest.raises(ConfigError, match=rf"^mine\.settings\.{name} .* differs from what a worker imports\. Pass it"):
                measured(names, workers)
            reload(names["settings"])


LAZY = """
import numpy
NAME = None

def delays():
    global NAME
    if NAME is None:
        NAME = numpy.ones(3)
    return NAME
"""


@pytest.mark.parametrize("cell, name", [("settings.delays()", "NAME"), ("settings.NEW = settings.numpy.ones(3)", "NEW")])
def test_an_object_that_a_worker_lacks_is_named(file: Path, cell: str, name: str) -> None:
    file.write_text(SETTINGS + LAZY)
    with pytest.raises(ConfigError, match=rf"^mine\.settings\.{name} is None or missing .* on first use, name it {name}_cache"):
        list(map_seeds(notebook(f"{cell}\ndef work(seed): return settings.LOSS")["work"], [0], cores=2))


def test_a_worker_loads_its_own_array_if_it_is_named_as_a_cache(file: Path) -> None:
    file.write_text(SETTINGS + LAZY.replace("NAME", "NAME_cache"))
    assert list(map_seeds(notebook("settings.delays()\ndef work(seed): return settings.delays().sum()")["work"], [0], cores=2)) == [(0, 3)]


READS = {
    "a table from a file": (
        "TABLE = pandas.read_csv(io.StringIO('a,b,c,d\\n1,x,2,2020-01-01\\n3,y,4,2020-01-02'), parse_dates=['d'])",
        "TABLE.iloc[0], TABLE.query('a > 1'), TABLE.dropna(), TABLE.T",
    ),
    "an index": (
        "TABLE = pandas.Series([1, 2, 3], pandas.to_datetime(['2020-01-01', '2020-01-02', '2020-01-03']))",
        "TABLE.loc['2020-01']",
    ),
    "an index with levels": (
        "TABLE = pandas.DataFrame({'a': ['x', 'y'], 'b': [1, 2], 'c': [3, 4]}).set_index(['a', 'b'])",
        "TABLE.loc['x']",
    ),
    "a fork": ("BASE = Cluster(size=3)\nBASE.run_for(500)", "BASE.fork(), BASE.fork(at_ms=100).run_for(500)"),
    "a recording": ("BASE = Cluster(size=3)\nBASE.run_for(500)", "BASE.recording.elections, BASE.violations, BASE.trace.view_at(100)"),
    "a type hint": ("Kinds = typing.List['Kind']\ndef first(kinds: Kinds): pass", "typing.get_type_hints(first)"),
    "the environment": ("from os import environ", "environ['MINE']"),
    "a strategy": ("from hypothesis import strategies\nSEEDS = strategies.integers()", "SEEDS.validate()"),
    "a class of attrs": ("import attrs\n@attrs.frozen\nclass Link: loss: float = 0.1", "Link()"),
}


def test_an_object_that_was_only_read_is_no_change(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with LocalProcesses(1) as workers:
        for name, (definition, read) in READS.items():
            file.write_text(f"{SETTINGS}\nimport io, pandas, typing\nfrom raftcore import Cluster\n{definition}")
            sys.modules.pop("mine", None), sys.modules.pop("mine.settings", None)
            monkeypatch.setenv("MINE", name)
            names = notebook(STUDY)
            exec(read, vars(names["settings"]))
            assert measured(names, workers) == 1, name


def test_objects_that_were_only_used_are_no_change(file: Path) -> None:
    file.write_text(SETTINGS + OBJECTS)
    assert list(map_seeds(notebook("settings.use()\ndef work(seed): return settings.LOSS")["work"], [0], cores=2)) == [(0, 1)]


DRAWS = """
import random, numpy
from random import gauss, random as share
from numpy.random import rand

def work(seed):
    random.seed(seed), numpy.random.seed(seed)
    return gauss(0, 1), share(), rand()
"""


@pytest.mark.usefixtures("file")
def test_imported_functions_of_a_generator_follow_its_seed() -> None:
    work = notebook(DRAWS)["work"]
    assert list(map_seeds(work, [7], cores=2)) == [(7, work(7))]


def test_what_an_import_adds_to_another_module_is_there_once(file: Path) -> None:
    file.with_name("model.py").write_text("from . import settings\nsettings.TABLE['loss'] += 2")
    assert list(map_seeds(notebook("def work(seed): return model.settings.TABLE['loss']")["work"], [0], cores=2)) == [(0, 3)]
