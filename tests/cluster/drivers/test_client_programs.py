"""Clients that are coroutines: their results, their mistakes, and how their runs repeat."""

import asyncio
import gc
import inspect
import signal
import sys
import threading
import warnings
from contextlib import aclosing, suppress
from functools import partial
from itertools import count

import pytest

from raftcore import Cluster, Recording, Refused, Rulebook
from raftcore.errors import ConfigError, ControlError, RuleError, UnknownRulesError
from raftcore.vocabulary.events import Invoked

needs_an_operating_system = pytest.mark.skipif(
    sys.platform == "emscripten", reason="needs threads, signals and asyncio.run"
)


def take(store, amount: int):
    if amount > 1:
        raise Refused("too much")
    return [amount]


async def counter(client):
    while True:
        with suppress(TimeoutError):
            seen = await client.get("n", 0)
            await client.sleep(client.random.uniform(1, 50))
            await client.set("n", seen + 1)


async def claimer(client):
    await client.set("owner", client.id)
    await client.sleep(200)
    assert await client.get("owner") == client.id  # here


def run(workload, clients=None, **options) -> Cluster:
    cluster = Cluster(3, **options)
    cluster.start_workload(workload, clients=clients)
    cluster.run_for(1_500)
    return cluster


def marked_line(function) -> str:
    lines, first = inspect.getsourcelines(function)
    return next(f"line {at}" for at, line in enumerate(lines, first) if "# here" in line)


def sent(cluster: Cluster) -> list[Invoked]:
    return [event for event in cluster.trace if isinstance(event, Invoked)]


CALLS = [
    ("get", "x", 7),
    ("set", "x", 1),
    ("append", "x", "2"),
    ("cas", "x", "12", [1]),
    ("cas", "x", None, 2),
    ("run", "GET x"),
    ("delete", "x"),
    ("call", "take", 1),
    ("call", "take", 2),
    ("call", "take", "a"),
    ("call", "missing"),
    ("set", 1, 1),
    ("run", "NONSENSE"),
]


@pytest.mark.parametrize("trace", [True, False])
def test_a_program_gets_the_results_and_errors_of_an_ordinary_client(trace: bool):
    expected, results = [], []
    ordinary = Cluster(3, commands=[take]).client()
    for method, *arguments in CALLS:
        try:
            expected.append(getattr(ordinary, method)(*arguments))
        except (Refused, ValueError) as error:
            expected.append(error)

    async def program(client):
        for method, *arguments in CALLS:
            try:
                results.append(await getattr(client, method)(*arguments))
            except (Refused, ValueError) as error:
                results.append(error)

    run(program, 1, commands=[take], trace=trace)
    assert repr(results) == repr(expected)


def test_a_failed_assert_is_a_violation_with_its_line():
    (violation,) = run(claimer, 2).violations
    assert violation.property == "Client Programs"
    assert marked_line(claimer) in violation.sentence


def test_an_uncaught_timeout_names_what_to_catch():
    cluster = Cluster(3)
    cluster.crash("S1", "S2")
    cluster.start_workload(claimer, clients=1)
    cluster.run_for(2 * cluster.config.client_limit_ms)
    assert "TimeoutError" in cluster.violations[0].sentence


def test_every_way_to_repeat_a_run_gives_its_trace(tmp_path):
    cluster = run([counter, claimer, claimer], 4)
    cluster.start_nemesis(every_ms=300)
    cluster.run_to(3_000)
    cluster.recording.save(tmp_path / "run.raft")
    loaded = Recording.load(tmp_path / "run.raft")
    names = {"counter": counter, "claimer": claimer}
    replay = Cluster.from_scenario(loaded.scenario, workload=names)
    exec(cluster.as_code(), names)
    assert list(loaded.trace) == list(cluster.trace)
    assert len(loaded.violations) == len(cluster.violations) == 1
    for other in (replay, names["cluster"], cluster.fork(1_700)):
        other.run_to(3_000)
        assert list(other.trace) == list(cluster.trace)
    with pytest.raises(UnknownRulesError, match="claimer"):
        Cluster.from_scenario(loaded.scenario, workload=counter)
    with pytest.raises(ControlError):
        cluster.to_url("https://example.org/")


def test_a_run_that_is_long_enough_for_savepoints_forks_by_replay():
    cluster = run(counter, 30)
    while len(cluster.trace) < 45_000:
        cluster.run_for(500)
    fork = cluster.fork()
    for one in (cluster, fork):
        one.run_for(200)
    assert list(fork.trace) == list(cluster.trace)


def test_a_fork_reports_a_program_with_outside_state():
    numbers = count()

    async def leaky(client):
        await client.set("x", next(numbers))

    with pytest.raises(RuleError, match="leaky"):
        run(leaky).fork()


def test_two_programs_with_one_name_are_both_repeated():
    async def writer(client, text):
        await client.append("x", text)

    old, new = partial(writer, text="a"), partial(writer, text="b")
    cluster = run(old, 1)
    cluster.start_workload(new, clients=1)
    for one in (cluster.fork(), Cluster.from_scenario(cluster.scenario, workload=[old, new])):
        one.run_to(2_000)
        assert one.client().get("x") == "ab"


def test_time_passes_in_a_network_without_delays():
    async def poller(client):
        while True:
            await client.get("x")

    assert run(poller, 1, delay_ms=(0, 0), sync_ms=0).now_ms == 1_500


async def tidy(client):
    try:
        await counter(client)
    finally:
        await client.delete("n")


def test_a_stopped_program_sends_nothing_more():
    cluster = run(tidy)
    before = sent(cluster)
    cluster.stop_workload()
    cluster.run_for(500)
    assert sent(cluster) == before
    assert not cluster.view.pending
    assert not cluster.violations


def test_dropped_programs_are_silent(monkeypatch):
    ignored = []
    monkeypatch.setattr(sys, "unraisablehook", ignored.append)
    with warnings.catch_warnings(action="error", category=RuntimeWarning):
        Cluster(3).start_workload(tidy)
        run(tidy)
        gc.collect()
    assert not ignored


async def forgets_last(client):
    client.set("x", 1)  # here


async def forgets_sleep(client):
    client.sleep(5)  # here
    await client.get("x")


async def uses_unawaited(client):
    value = client.get("x")  # here
    await client.set("x", value + 1)


async def forgets_forever(client):
    while True:
        client.get("x")  # here


async def sleeps_in_asyncio(client):
    with suppress(Exception):
        await asyncio.sleep(1)  # here


async def yields_to_asyncio(client):
    await asyncio.sleep(0)  # here


async def gathers(client):
    await asyncio.gather(client.get("x"), client.get("y"))  # here


async def gathers_helpers(client):
    await asyncio.gather(counter(client), counter(client))  # here


async def starts_a_task(client):
    await asyncio.create_task(counter(client))  # here


async def limits_its_wait(client):
    await asyncio.wait_for(client.get("x"), 1)  # here


async def stops_time(client):
    while True:
        await client.sleep(0)  # here


async def spins(client):
    sum(1 for _ in count())  # here


@needs_an_operating_system
@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")  # what asyncio was given
@pytest.mark.parametrize(
    "program",
    [
        *(forgets_last, forgets_sleep, uses_unawaited, forgets_forever, stops_time, spins),
        *(sleeps_in_asyncio, yields_to_asyncio, gathers, gathers_helpers, starts_a_task),
        limits_its_wait,
    ],
)
def test_a_mistake_is_an_error_with_its_line_with_or_without_an_event_loop(program):
    rules = Rulebook(timeout_s=0.05) if program in (spins, forgets_forever) else None

    def check():
        with pytest.raises(RuleError, match=f"{program.__name__} .*{marked_line(program)} "):
            run(program, rules=rules)

    async def as_in_a_notebook():
        check()
        assert len(asyncio.all_tasks()) == 1

    check()
    asyncio.run(as_in_a_notebook())
    gc.collect()  # or Python warns during a later test


async def jobs(client):
    try:
        while True:
            yield await client.get("job", 0)
    finally:
        await client.set("left", True)


async def abandons_a_generator(client):
    async for _ in jobs(client):
        break
    await client.set("done", True)


async def closes_a_generator(client):
    async with aclosing(jobs(client)) as generator:
        await anext(generator)
    await client.set("done", True)


@needs_an_operating_system
@pytest.mark.parametrize(
    "program, store",
    [(abandons_a_generator, {"done": True}), (closes_a_generator, {"done": True, "left": True})],
)
def test_a_generator_ends_alike_with_and_without_an_event_loop(program, store):
    def check():
        hooks = sys.get_asyncgen_hooks()
        cluster = run(program, 1)
        assert not cluster.violations
        assert cluster.servers[cluster.leader].kv_store == store
        assert sys.get_asyncgen_hooks() == hooks

    async def as_in_a_notebook():
        check()
        await asyncio.sleep(0)
        assert len(asyncio.all_tasks()) == 1

    check()
    asyncio.run(as_in_a_notebook())


@pytest.mark.parametrize(
    "workload, options",
    [
        (take, {}),
        (lambda _client: None, {}),
        (["SET x 1"], {}),
        ([], {}),
        (partial(counter, 1), {}),
        (counter, {"rate": 5}),
        (counter, {"requests": ["GET x"]}),
        ([counter, claimer], {"clients": 1}),
    ],
)
def test_an_invalid_workload_changes_nothing(workload, options):
    cluster = Cluster(3)
    with pytest.raises(ConfigError):
        cluster.start_workload(workload, **options)
    assert not cluster.scenario.actions


@needs_an_operating_system
def test_a_run_continues_after_an_interrupt_within_a_program():
    async def interrupted(client):
        await client.sleep(10)
        signal.raise_signal(signal.SIGINT)
        await client.set("x", 1)

    cluster = Cluster(3)
    cluster.start_workload(interrupted, clients=1)
    with pytest.raises(KeyboardInterrupt):
        cluster.run_for(1_000)
    cluster.run_for(1_000)
    assert cluster.client().get("x") == 1


@needs_an_operating_system
def test_another_thread_is_not_affected_by_a_step_and_does_not_affect_it():
    seen = []

    def elsewhere():
        counter(None)
        seen.append(gc.isenabled())
        seen.append(run(claimer, 1).client().get("owner"))

    async def worker(client):
        thread = threading.Thread(target=elsewhere)
        thread.start()
        thread.join()
        await client.set("x", 1)

    with pytest.warns(RuntimeWarning, match="counter"):
        cluster = run(worker, 1, rules=Rulebook(timeout_s=60))
    assert seen == [True, "C101"]
    assert cluster.client().get("x") == 1
