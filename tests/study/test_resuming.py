"""A campaign resumes if and only if all the code and values that its runs use are unchanged."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from importlib import invalidate_caches
from pathlib import Path
from random import Random
from typing import Any

import pandas as pd
import pytest
from helpers.seeds import seeds

from raftcore import Cluster, FileError
from raftcore.nodes import Program
from raftcore.study import LocalProcesses, campaign, commit_latency, grid, under_load
from raftcore.study.source_hashes import hash_sources

IMPORTS = """
import contextlib, dataclasses, enum, functools, typing
from functools import partial
from random import Random, gauss
import numpy, pandas
from raftcore import Cluster, Config, Rules, Scenario
from raftcore.actions import Crash
"""

# Each script defines `run`, which reaches VALUE in its own way. A text after "---" is the user's
# module `settings`.
PLACES = {
    "code": "def run(seed): return VALUE",
    "lambda": "run = lambda seed: VALUE",
    "global": "SIZE = VALUE\ndef run(seed): return SIZE",
    "comprehension": "SIZE = VALUE\ndef run(seed): return [lambda: SIZE for _ in 'a']",
    "closure": "def make(size): return lambda seed: size\nrun = make(VALUE)",
    "default": "def run(seed, size=VALUE): return size",
    "keyword default": "def run(seed, *, size=VALUE): return size",
    "partial": "run = partial(print, size=VALUE)",
    "positional partial": "run = partial(lambda size, seed: size, VALUE)",
    "helper": "def size(): return VALUE\ndef run(seed): return size()",
    "recursion": "SIZE = VALUE\ndef other(n): return run(n) or SIZE\ndef run(n): return other(n)",
    "inner recursion": "def make(size):\n def f(n): return f(size)\n return f\nrun = make(VALUE)",
    "attribute": "def run(seed): return run.size\nrun.size = VALUE",
    "cache": "SIZE = VALUE\n@functools.cache\ndef run(seed): return SIZE",
    "decorator": "@contextlib.contextmanager\ndef run(seed): yield VALUE",
    "rules": "SIZE = VALUE\nrun = partial(Cluster, rules=Rules(start_election=lambda me: SIZE))",
    "class": "class Set:\n size = VALUE\ndef run(seed): return Set.size",
    "base": "class A:\n def size(self): return VALUE\nclass B(A): pass\nrun = lambda _: B().size()",
    "property": "class A:\n @property\n def size(self): return VALUE\nrun = lambda _: A().size",
    "static": "class A:\n @staticmethod\n def size(): return VALUE\nrun = lambda _: A.size()",
    "bound method": "class A:\n def run(self, _): return self.x\na = A()\na.x = VALUE\nrun = a.run",
    "callable": "class A:\n def __call__(self, seed): return VALUE\nrun = A()",
    "dataclass": "@dataclasses.dataclass\nclass A:\n size: object\na = A(VALUE)\nrun = lambda _: a",
    "field": "@dataclasses.dataclass\nclass A:\n"
    " size: object = dataclasses.field(default_factory=lambda: VALUE)\nrun = lambda _: A()",
    "named tuple": "class A(typing.NamedTuple):\n size: object = VALUE\nrun = lambda _: A()",
    "enum": "class A(enum.Enum):\n SIZE = [VALUE]\nrun = lambda _: A.SIZE",
    "generic": "class A(typing.Generic[typing.TypeVar('T')]):\n size = VALUE\nrun = lambda _: A",
    "type alias": "type Size = VALUE\nrun = lambda _: Size.__value__",
    "cycle": "SIZES = [VALUE]\nSIZES.append(SIZES)\nrun = lambda _: SIZES",
    "module": "import settings\nrun = lambda _: settings.SIZE---SIZE = VALUE",
    "set in module": "import settings\nsettings.SIZE = VALUE\nrun = lambda _: settings.SIZE---",
    "passed module": "import settings\nrun = lambda _: [settings.A, settings]---A = 1\nB = VALUE",
    "whole module": "import settings\nrun = lambda _: vars(settings)---SIZE = VALUE",
    "module's helper": "from settings import size\nrun = lambda _: size()"
    "---SIZE = VALUE\ndef size(): return SIZE",
}

# In each, NUMBER is 3 or 7.
VALUES = [
    "NUMBER",
    "NUMBER / 10",
    "'SNUMBER'",
    "b'NUMBER'",
    "{'S1', 'S2', 'us', 'eu', 'SNUMBER'}",
    "lambda name: name in {'S1', 'S2', 'us', 'eu', 'SNUMBER'}",
    "{'us': [(1, frozenset('abcdefNUMBER'))]}",
    "[0] * 2_000 + [NUMBER] + [0] * 2_000",
    "numpy.array([0] * 2_000 + [NUMBER] + [0] * 2_000)",
    "pandas.DataFrame({'us': [0, NUMBER]}, index=['us', 'eu'])",
    "Config(heartbeat_ms=NUMBER)",
    "Config(regions={'us': ['S1'], 'eu': ['SNUMBER']}, round_trips_ms={('us', 'eu'): 9})",
    "Scenario(size=9, seed=1, actions=(Crash(1.0, 'SNUMBER'),))",
    "(object(), gauss, Random(NUMBER), numpy.random.default_rng(1))",
]


def script(place: str, value: str, number: int) -> str:
    return PLACES[place].replace("VALUE", f"({value})").replace("NUMBER", str(number))


def execute(text: str, folder: Path, cell: int = 1) -> dict[str, Any]:
    """The variables of a script, in a kernel whose `cell` shifts its file name and its lines."""
    main, _, module = text.partition("---")
    (folder / "settings.py").write_text("\n" * cell + IMPORTS + module)
    sys.modules.pop("settings", None)
    invalidate_caches()
    variables: dict[str, Any] = {"__name__": "__main__"}
    exec(compile("# a comment\n" * cell + IMPORTS + main, f"cell-{cell}", "exec"), variables)
    return variables


def hashes_of(text: str, folder: Path, cell: int = 1) -> dict[str, str]:
    return hash_sources(execute(text, folder, cell)["run"], [print], [{}])


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The folder of the user's module."""
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    yield tmp_path
    sys.modules.pop("settings", None)


@pytest.fixture
def resume(tmp_path: Path) -> Iterator[Callable[..., pd.DataFrame]]:
    with ThreadPoolExecutor(1) as thread:
        yield partial(campaign, path=tmp_path / "rows", executor=thread, on_progress=str)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("seed", seeds(1, weekly=5))
def test_a_change_is_noticed_wherever_it_is(place: str, seed: int, folder: Path, subtests):
    for value in Random(f"{place} {seed}").sample(VALUES, 4):
        with subtests.test(value=value):
            first = hashes_of(script(place, value, 3), folder)
            assert hashes_of(script(place, value, 3), folder, cell=9) == first
            assert hashes_of(script(place, value, 7), folder)["run"] != first["run"]


def test_a_function_with_the_same_name_from_another_library_is_noticed(folder: Path):
    text = "from LIBRARY import sqrt\nrun = lambda seed: sqrt(seed)"
    libraries = ("math", "cmath", "numpy")
    hashes = {hashes_of(text.replace("LIBRARY", name), folder)["run"] for name in libraries}
    assert len(hashes) == len(libraries)


def hashes_of_all_scripts(folder: Path) -> dict[str, dict[str, str]]:
    pairs = [(place, VALUES[4]) for place in PLACES] + [("global", value) for value in VALUES]
    cell = int(os.environ["PYTHONHASHSEED"])
    return {
        f"{place}: {value}": hashes_of(script(place, value, 3), folder, cell)
        for place, value in pairs
    }


def test_another_process_has_the_same_hashes(tmp_path: Path):
    program = (
        "import json, pathlib, test_resuming\n"
        "print(json.dumps(test_resuming.hashes_of_all_scripts(pathlib.Path.cwd())))"
    )
    here = Path(__file__).parent
    search_path = os.pathsep.join(map(str, [tmp_path, here, here.parent, here.parents[1]]))
    outputs = [
        subprocess.check_output(
            [sys.executable, "-B", "-c", program],
            cwd=tmp_path,
            env=os.environ | {"PYTHONHASHSEED": hash_seed, "PYTHONPATH": search_path},
        )
        for hash_seed in ("1", "2")
    ]
    assert json.loads(outputs[0]) == json.loads(outputs[1])


@pytest.mark.parametrize(
    "text",
    [
        "OTHER = NUMBER\ndef run(seed): return seed",
        "def other(): return NUMBER\ndef run(seed): return seed.other",
        "def run(seed):\n return seed  # NUMBER",
        "import random\nrandom.seed(NUMBER)\nrun = lambda _: gauss(0, 1)",
    ],
)
def test_a_change_that_no_run_can_see_does_not_count(text: str, folder: Path):
    first, second = (hashes_of(text.replace("NUMBER", number), folder) for number in "37")
    assert first == second


@pytest.mark.parametrize("place", PLACES)
def test_a_campaign_that_has_run_resumes(place: str, folder: Path, resume):
    variables = execute(script(place, "NUMBER", 3), folder)
    use = variables["run"]
    for count in (1, 2):
        table = resume(lambda seed: use and Cluster(1, seed), lambda _: {"a": 1}, seeds=count)
        assert table["seed"].tolist() == [*range(count)]


@pytest.mark.parametrize(
    "text, cause",
    [
        ("SIZE = NUMBER\nrun = lambda seed: Cluster(SIZE)", "SIZE, which run uses"),
        ("SIZE = NUMBER\nmeasure = lambda _: {'a': SIZE}", "SIZE, which measure uses"),
        ("def run(seed, size=NUMBER): return Cluster(size)", "size, which run uses"),
        ("run = partial(lambda seed, size: Cluster(size), size=NUMBER)", "size, which run uses"),
        ("run = (lambda size: lambda seed: Cluster(size))(NUMBER)", "size, which run uses"),
        ("def size(): return NUMBER\nrun = lambda seed: Cluster(size())", "size, which run uses"),
        ("import settings\nrun = lambda _: Cluster(settings.N)---N = NUMBER", "settings, which"),
        ("run = lambda seed: Cluster(NUMBER)", "change in run;"),
    ],
)
def test_a_refusal_names_its_cause_and_keeps_the_rows(text: str, cause: str, folder: Path, resume):
    def start(number: str, seed_count: int) -> None:
        defaults = "run = lambda seed: Cluster(1)\nmeasure = lambda _: {'a': 1}\n"
        variables = execute(defaults + text.replace("NUMBER", number), folder)
        resume(variables["run"], variables["measure"], seeds=seed_count)

    start("3", 1)
    with pytest.raises(FileError, match=cause):
        start("7", 2)
    assert len(pd.read_parquet(folder / "rows")) == 1
    start("3", 2)


def test_a_cached_function_sees_what_the_notebook_has_changed(folder: Path):
    text = (
        "import settings\nsettings.SIZE = 7\nrun = lambda seed: Cluster(settings.size(2))---"
        "SIZE = 3\n@functools.cache\ndef size(depth): return size(depth - 1) if depth else SIZE"
    )
    run = execute(text, folder)["run"]
    with LocalProcesses(1) as worker:
        table = campaign(run, lambda run: {"size": len(run.servers)}, seeds=1, executor=worker)
    assert table["size"].tolist() == [7]


def test_a_campaign_in_threads_leaves_the_users_classes_alone(folder: Path, resume):
    text = "SIZE = 3\nclass A:\n def size(self): return SIZE\nrun = lambda _: Cluster(A().size())"
    variables = execute(text, folder)
    resume(variables["run"], lambda _: {"a": 1}, seeds=1)
    variables["SIZE"] = 7
    assert variables["A"]().size() == 7


def test_a_folder_of_1_7_0_keeps_its_rows_and_gets_no_new_ones(tmp_path: Path, resume):
    shutil.copytree(Path(__file__).with_name("written_by_1_7_0"), tmp_path / "rows")
    with pytest.raises(FileError, match="read_parquet"):
        resume(under_load, commit_latency, seeds=3, parameters=grid(run_ms=[100]))
    rows = pd.read_parquet(tmp_path / "rows")
    assert sorted(rows["seed"]) == [0, 1]
    assert rows["commit_p50_ms"].notna().all()


def test_a_changed_value_behind_a_name_is_noticed():
    one, same, other = (
        hash_sources(print, [print], grid(network={"bad": {"loss": loss}}))
        for loss in (0.1, 0.1, 0.2)
    )
    assert one == same != other


def test_the_order_of_the_parameters_does_not_count():
    one, other = (
        hash_sources(print, [print], points) for points in (grid(a=[1], b=[2]), grid(b=[2], a=[1]))
    )
    assert one == other


@pytest.mark.parametrize("command", [["./raft"], ["python", "raft"]])
def test_a_rebuilt_program_is_noticed(command, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)

    def hashes_after_building(code: str) -> dict[str, str]:
        (tmp_path / "raft").write_text(code)
        return hash_sources(print, [print], grid(node=[Program(command)]))

    assert hashes_after_building("a") == hashes_after_building("a") != hashes_after_building("b")
