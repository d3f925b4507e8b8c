"""A check that never ran, or whose result was dropped, does not pass."""

import gc
import re
import warnings
from itertools import product
from pathlib import Path
from random import Random

import pytest
from helpers.seeds import seeds

from raftcore import Cluster, ControlError, Recording, RuleError, UnknownOutcomeError
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.monitor import check_trace
from raftcore.fuzz import hunt

HELPERS = """
import functools, types
async def check(client):
    assert await client.get("x") == 1
def wrapped(client):
    return check(client)
class Seats:
    def __init__(self, client):
        self.client = client
    async def check(self):
        await check(self.client)
    async def __call__(self):
        await self.check()
    @staticmethod
    async def static(client):
        await check(client)
CHECKS = {"x": check}
module = types.SimpleNamespace(check=check)
"""

CALLS = [
    "check(client)",
    "wrapped(client)",
    "seats.check()",
    "seats()",
    "Seats.static(client)",
    "CHECKS['x'](client)",
    "module.check(client)",
    "functools.partial(check, client)()",
]

USES = [
    "{}",
    "assert {}",
    "if {}: pass",
    "result = {}",
    "results = [{} for _ in 'ab']",
    "seats.result = {}",
    "seats.results = dict(x=[{}])",
    "return {}",
    "for _ in range(10**6):\n        result = {}\n        await client.sleep(10)",
]


@pytest.fixture(autouse=True, scope="module")
def collect_failed_runs():
    """Python warns of what their programs still hold, which must not fail another test."""
    yield
    with warnings.catch_warnings(action="ignore"):
        gc.collect()


pytestmark = pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")


def program_of(statement: str):
    names = {"__name__": "__main__"}
    source = f"""{HELPERS}
async def program(client):
    seats = Seats(client)
    await client.set("x", 1)
    {statement}
    await client.sleep(5)"""
    exec(compile(source, "careless.py", "exec"), names)
    return names["program"]


def run(program) -> Cluster:
    cluster = Cluster(size=1)
    cluster.start_workload(program, clients=2)
    cluster.run_for(1_000)
    return cluster


@pytest.mark.parametrize("call, use", list(product(CALLS, USES)))
def test_a_coroutine_that_is_never_awaited_ends_the_run(call: str, use: str):
    with pytest.raises(RuleError, match=r"program .* never awaited.*line \d+ of careless"):
        run(program_of(use.format(call)))


@pytest.mark.parametrize("call", CALLS)
@pytest.mark.parametrize(
    "use", ["await {}", "later = {}\n    await client.sleep(400)\n    await later"]
)
def test_a_coroutine_may_be_awaited_later(call: str, use: str):
    cluster = run(program_of(use.format(call)))
    cluster.run_until_finished()
    assert not cluster.violations


def test_what_a_stopped_or_forgotten_run_leaves_behind_fails_no_program():
    patient = program_of("later = check(client)\n    await client.sleep(10**6)\n    await later")
    run(patient).stop_workload()
    gc.collect()
    gc.disable()
    try:
        run(patient)
        cluster = Cluster(size=1)
        cluster.start_workload(program_of("many = [[] for _ in range(200_000)]"))
        cluster.run_until(lambda: cluster.totals.answered)
    finally:
        gc.enable()
    cluster.run_until_finished()


def test_outside_a_program_python_still_warns():
    run(program_of("pass"))
    with pytest.warns(RuntimeWarning, match="never awaited"):
        program_of("pass")(None)


def test_a_hunt_does_not_pass_without_await():
    with pytest.raises(RuleError, match=r"Seats\.check"):
        hunt(workload=program_of("seats.check()"), clients=1, seeds=3, cores=1)


@pytest.mark.parametrize(
    "result, fails",
    [
        ("False", True),
        ("__import__('numpy').False_", True),
        ("False, 'why'", True),
        ("'why', False", True),
        ("[True, __import__('numpy').False_]", True),
        ("True", False),
        ("0", False),
        ("None", False),
        ("True, 'why'", False),
        ("0, None", False),
        ("()", False),
    ],
)
def test_a_program_fails_by_returning_false(result: str, fails: bool):
    program = program_of(f"return {result}")
    cluster = run(program)
    assert len(cluster.violations) == 2 * fails
    if fails:
        sentence = "returned .*False"
        assert re.search(sentence, cluster.violations[0].sentence)
        with pytest.raises(RuleError, match=sentence):
            cluster.run_until_finished()
        assert re.search(sentence, str(hunt(workload=program, clients=1, seeds=3, cores=1)))


@pytest.mark.parametrize("seed", seeds(20, weekly=200))
def test_violations_are_empty_only_if_each_invariant_has_run_to_its_end(seed: int):
    random = Random(seed)
    needed_keys = random.sample("abc", random.randint(1, 3))
    cluster = Cluster(
        3, seed, invariants={"sums": lambda store: sum(map(store.__getitem__, needed_keys)) > 0}
    )
    assert not cluster.violations
    written_keys = set()
    for key in random.choices("abcd", k=5):
        write = cluster.submit(f"SET {key} 1")
        cluster.run_until(lambda write=write: write.done() or cluster.violations)
        written_keys.add(key)
        for run_or_fork in cluster, cluster.fork():
            assert "violations" not in repr(run_or_fork)
            if missing_keys := [key for key in needed_keys if key not in written_keys]:
                sentence = f"sums.*never checked.*'{missing_keys[0]}'"
                for run_or_recording in run_or_fork, run_or_fork.recording:
                    with pytest.raises(RuleError, match=sentence):
                        _ = run_or_recording.violations
            else:
                assert not run_or_fork.violations
                assert run_or_fork.recording.violations.empty


def test_a_saved_run_has_no_violations_only_if_each_invariant_had_a_verdict(tmp_path: Path):
    def saved() -> Recording:
        cluster.recording.save(tmp_path / "run.parquet")
        return Recording.load(tmp_path / "run.parquet")

    cluster = Cluster(1, invariants={"has_bob": lambda store: store["bob"] > 0})
    assert saved().violations.empty
    write = cluster.submit("SET ada 1")
    cluster.run_until(lambda: write.done() or len(cluster.recording.violations))
    with pytest.raises(RuleError, match="has_bob was never checked"):
        _ = saved().violations
    saved().to_csv(tmp_path / "tables")
    cluster.client().set("bob", 1)
    assert saved().violations.empty


@pytest.mark.parametrize("seed", range(3))
def test_a_saved_run_needs_no_verdict_if_its_clients_only_gave_up(seed: int, tmp_path: Path):
    cluster = Cluster(3, seed, invariants={"has_bob": lambda store: store["bob"] > 0})
    for name in Random(seed).sample(cluster.server_ids, 2):
        cluster.crash(name)
    with pytest.raises(UnknownOutcomeError):
        cluster.client().set("bob", 1)
    cluster.recording.save(tmp_path / "run.parquet")
    assert not cluster.violations
    assert Recording.load(tmp_path / "run.parquet").violations.empty


def test_an_unchecked_invariant_hides_no_violation():
    invariants = {"misspelt": lambda store: store["bob"] > 0, "empty": lambda store: not store}
    cluster = Cluster(1, invariants=invariants)
    cluster.client().set("bo", 1)
    assert [violation.property for violation in cluster.violations] == ["empty"]
    assert list(cluster.recording.violations["property"]) == ["empty"]


def has_only_numbers(store):
    return store.keys() <= {"x", "y"} and sum(store.values()) >= 0


async def writer(client):
    try:
        await client.set("x", 1)
    except TimeoutError:
        return


APPLICATIONS = {
    "requests": {"requests": ["SET x 1", "SET y 2", "GET x"]},
    "program": {"workload": writer, "setup": ["SET y 2"], "ignore": "Termination"},
}


@pytest.mark.parametrize("application", APPLICATIONS.values(), ids=APPLICATIONS)
def test_a_hunt_with_an_invariant_checks_that_clients_get_answers(application):
    options = {"invariants": [has_only_numbers], "cores": 1, **application}
    found = hunt(PLANTED_BUGS["43"].rules, seeds=60, wanted="Answered", **options)
    assert found.violation.property == "Answered"
    assert not check_trace(found.cluster().trace, found.scenario.config)
    summaries = []
    assert hunt(seeds=8, on_progress=summaries.append, **options) is None
    assert "Answered" not in summaries[-1]


@pytest.mark.parametrize("seed", seeds(12, weekly=200))
def test_an_operation_is_true_only_if_it_succeeded(seed: int):
    random = Random(seed)
    cluster = Cluster(3, seed, loss=random.choice([0, 0.5]), client_limit_ms=600)
    cluster.run_for(random.choice([0, 1_000]))
    commands = random.choices(["SET x 1", "CAS x 1 2", "APPEND y a"], k=6)
    operations = [cluster.submit(command) for command in commands]
    for _ in range(8):
        for operation in operations:
            if not operation.done() or operation.outcome == "unknown":
                error_type = UnknownOutcomeError if operation.done() else ControlError
                with pytest.raises(error_type, match="outcome"):
                    bool(operation)
            else:
                assert bool(operation) == operation.took_effect
        cluster.run_for(300)
