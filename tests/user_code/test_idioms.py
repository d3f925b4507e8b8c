"""Whatever is valid in a notebook works in a cluster, and the same in a worker process."""

import sys
from collections.abc import Iterator
from functools import partial
from typing import Any

import pytest
from helpers.idioms import IDIOMS, Idiom, mixed, random_mix, vote_rule
from helpers.mentions import Mentions
from helpers.seeds import seeds

from raftcore import Cluster, CommandError, ConfigError, Rules
from raftcore.fuzz import hunt
from raftcore.fuzz.seeds import _call as call_packed
from raftcore.study import campaign
from raftcore.study.fingerprint import fingerprint
from raftcore.workers import LocalProcesses, pack
from widgets import LivePlot

CASES = IDIOMS | {f"mix {seed}": random_mix(seed) for seed in seeds(5, weekly=200)}

needs_3_15 = pytest.mark.skipif(sys.version_info < (3, 15), reason="needs Python 3.15")


def run_cell(code: str) -> dict[str, Any]:
    names: dict[str, Any] = {"__name__": "__main__"}
    exec(compile(code, "cell", "exec"), names)
    return names


def notebook(idiom: Idiom) -> dict[str, Any]:
    return run_cell(f"""
from raftcore import Cluster, CommandError, RequestVoteReply, Rules
{idiom.code}
{vote_rule(idiom)}
def stock(store: Store, amount: {idiom.hint}) -> Undefined:
    store["apples"] = [amount, {idiom.seven}]

def has_seven(store: Store) -> {idiom.hint}:
    return store["apples"][1] == ({idiom.seven})

async def shopper(client: Client) -> {idiom.hint}:
    await client.set("pears", {idiom.seven})

def run(seed: {idiom.hint}) -> Undefined:
    rules = Rules(answer_request_vote=answer_request_vote)
    cluster = Cluster(3, seed=seed, rules=rules, commands=[stock], invariants=[has_seven])
    cluster.client().run("STOCK 3")
    cluster.start_workload(shopper, clients=1)
    cluster.run_until_finished()
    return cluster

def measure(cluster: Undefined):
    client = cluster.client()
    apples, pears = client.get("apples"), client.get("pears")
    try:
        client.call("stock", "many")
        is_refused = False
    except CommandError:
        is_refused = True
    is_right = apples == [3, 7] and pears == 7 and not cluster.violations
    return {{"is right": is_right, "is refused": is_refused, "ms": cluster.now_ms}}

def work(seed):
    return measure(run(seed))
""")


@pytest.fixture(scope="module")
def worker() -> Iterator[LocalProcesses]:
    with LocalProcesses(1) as processes:
        yield processes


@pytest.mark.parametrize("idiom", CASES.values(), ids=CASES)
def test_a_worker_gets_the_result_of_the_notebook(idiom: Idiom, worker: LocalProcesses) -> None:
    packed = pack(notebook(idiom)["work"])  # before any lazy import has run
    result = notebook(idiom)["work"](1)

    assert result["is right"]
    assert worker.submit(call_packed, packed, 1).result() == result


@pytest.mark.parametrize("idiom", CASES.values(), ids=CASES)
def test_running_the_code_does_not_change_its_fingerprint(idiom: Idiom) -> None:
    work = notebook(idiom)["work"]
    before = fingerprint(work)
    work(1)

    assert fingerprint(work) == before


@pytest.mark.slow
def test_hunts_and_campaigns_take_all_idioms(worker: LocalProcesses, tmp_path) -> None:
    names = notebook(mixed(IDIOMS.values()))
    messages: list[str] = []
    found = hunt(
        Rules(answer_request_vote=names["answer_request_vote"]),
        commands=[names["stock"]],
        requests=["STOCK 3"],
        invariants=[names["has_seven"]],
        seeds=2,
        cores=2,
        on_progress=messages.append,
    )
    assert found is None
    assert "one core" not in "".join(messages)

    for count in (1, 2):  # the second campaign resumes, in a kernel that has started again
        names = notebook(mixed(IDIOMS.values()))
        table = campaign(
            names["run"], names["measure"], seeds=count, executor=worker, path=tmp_path / "rows"
        )
        assert list(table["is right"]) == [True] * count


@pytest.mark.parametrize("hint", ["Name", "Word", "Nested", "'Name'", "Maybe[str]"])
@pytest.mark.parametrize("wrap", ["label", "partial(label)", "Labeller()"])
def test_another_name_for_a_type_converts_as_that_type_does(hint: str, wrap: str) -> None:
    names = run_cell(f"""
from functools import partial
from typing import NewType
type Name = str
Word = NewType("Word", str)
type Nested = Word
type Maybe[T] = T | None
def label(store, text: {hint}): return text
class Labeller:
    def __call__(self, store, text: {hint}): return text
command = {wrap}""")
    client = Cluster(1, commands={"label": names["command"]}).client()

    assert client.run("LABEL 1.50") == "1.50"
    assert client.run("LABEL 7") == "7"
    with pytest.raises(CommandError, match=r"LABEL needs .* for text, not 7"):
        client.call("label", 7)


@pytest.mark.parametrize("header", ["@dataclass\nclass Item:", "class Item(TypedDict):"])
def test_the_fields_of_a_class_keep_their_types_in_a_worker(header, worker) -> None:
    names = run_cell(f"""
from dataclasses import dataclass
from typing import TypedDict
from raftcore import Cluster
type Count = int
{header}
    count: Count
def order(store, item: Item): ...
def work(seed):
    Cluster(1, commands=[order]).client().call("order", {{"count": "many"}})""")

    with pytest.raises(CommandError, match=r"needs .*Item for item"):
        worker.submit(call_packed, pack(names["work"]), 1).result()


@pytest.mark.parametrize(
    "code, expected",
    [
        ("def label[T: str](store, text: T): return text", "7"),
        ("def label(store, text: Annotated[Word, 'a note']): return text", "7"),
        ("@dataclass\nclass Tag:\n a: Undefined\ndef label(store, text: Tag): ...", "Undefined"),
    ],
    ids=["a bound", "a new type", "an undefined field"],
)
def test_a_worker_converts_or_refuses_a_word_as_the_notebook_does(code, expected, worker) -> None:
    work = run_cell(f"""
from dataclasses import dataclass
from typing import Annotated, NewType
from raftcore import Cluster, ConfigError
Word = NewType("Word", str)
{code}
def work(seed):
    try:
        return Cluster(1, commands=[label]).client().run("LABEL 7")
    except ConfigError as error:
        return error.args[0].split("'")[-2]""")["work"]

    assert [work(1), worker.submit(call_packed, pack(work), 1).result()] == [expected] * 2


@pytest.mark.parametrize(
    "code", ["type Kind = {}", "Kind = NewType('Kind', {})", "Kind = TypeVar('Kind', bound={})"]
)
def test_a_fingerprint_changes_with_what_a_name_stands_for(code: str) -> None:
    cell = f"from typing import NewType, TypeVar\n{code}\ndef work(seed): return Kind"
    works = [run_cell(cell.format(kind))["work"] for kind in ("int", "float")]

    assert fingerprint(works[0]) != fingerprint(works[1])


def test_a_plot_takes_a_function_with_an_undefined_hint() -> None:
    terms = run_cell("def terms(cluster: Undefined): return {'size': len(cluster.servers)}")[
        "terms"
    ]
    plot = LivePlot(Cluster(3), terms)

    assert 3 in plot.data.to_numpy()
    plot.close()


@needs_3_15
def test_an_invariant_may_check_with_a_helper_that_is_imported_lazily(tmp_path, monkeypatch):
    (tmp_path / "lazy_checks.py").write_text("def require(condition): assert condition")
    monkeypatch.syspath_prepend(tmp_path)
    names = run_cell(
        "lazy from lazy_checks import require\ndef small(store): require(store['x'] < 3)"
    )
    cluster = Cluster(1, invariants=[names["small"]])
    cluster.client().set("x", 5)

    assert cluster.violations


@needs_3_15
def test_a_lazy_import_that_fails_does_so_in_a_worker_too(worker: LocalProcesses) -> None:
    work = run_cell("lazy import not_installed\ndef work(seed): return not_installed.size")["work"]

    with pytest.raises(ImportError, match="not_installed"):
        worker.submit(call_packed, pack(work), 1).result()


@needs_3_15
def test_a_module_that_is_imported_lazily_is_copied(worker, tmp_path, monkeypatch) -> None:
    """The worker has started before, and so can't import it."""
    worker.submit(int).result()
    (tmp_path / "lazy_settings.py").write_text(
        "lazy import colorsys\nOFF = sentinel('OFF')\nSIZE: Undefined = OFF"
    )
    monkeypatch.syspath_prepend(tmp_path)
    work = run_cell(
        "lazy import lazy_settings as s\n"
        "def work(seed): return s.SIZE is s.OFF, s.colorsys.__name__"
    )["work"]

    assert worker.submit(call_packed, pack(work), 1).result() == (True, "colorsys")


UNSENDABLE = {
    "a global": ("guard = Lock()\ndef run(seed): guard", "guard … run … lock"),
    "in a helper": (
        "size = 3\nguards = [Lock()]\ndef helper(): run, guards\ndef run(seed): helper, size",
        "guards … helper … lock",
    ),
    "a closure": (
        "def make(guard): return lambda seed: guard\nrun = make(Lock())",
        "guard … lambda … lock",
    ),
    "a default": ("def run(seed, guard=Lock()): ...", "guard … run … lock"),
    "a cluster": ("shared = Cluster(1)\ndef run(seed): shared", "shared … run … Cluster"),
    "an attribute": (
        "class Run:\n def __call__(self, seed): ...\nrun = Run()\nrun.guard = Lock()",
        "lock",
    ),
    "a struct": ("class Row(Struct):\n size: int\ndef run(seed): Row(1)", "Row … run … module"),
}


@pytest.mark.parametrize("code, facts", UNSENDABLE.values(), ids=UNSENDABLE)
def test_what_cannot_be_sent_is_named(code: str, facts: str) -> None:
    imports = "from threading import Lock\nfrom msgspec import Struct\nfrom raftcore import Cluster"
    run = run_cell(f"{imports}\n{code}")["run"]

    with pytest.raises(ConfigError) as refusal:
        campaign(run, partial(dict), seeds=1)
    assert str(refusal.value) == Mentions(facts)
