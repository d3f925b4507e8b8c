"""Two threads use one cluster: a lab runs it while a notebook cell acts on it."""

import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from threading import Event, Thread

import pytest

from raftcore import Cluster
from raftcore.vocabulary.actions import Crash, SetLink, Submit
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.events import Acted, Completed


@pytest.fixture(autouse=True)
def threads_take_turns_often() -> Iterator[None]:
    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    yield
    sys.setswitchinterval(interval)


def test_actions_while_another_thread_runs_the_cluster_are_all_applied() -> None:
    cluster, all_is_done = Cluster(5, 6), Event()

    def play() -> None:
        while not all_is_done.is_set():
            cluster.run_for(20)

    def ask(client: str) -> list[object]:
        return [cluster.client(client).set("x", number) for number in range(25)]

    def disturb() -> None:
        for _ in range(10):
            for act in (
                lambda: cluster.crash("S1"),
                lambda: cluster.cut("S2", "S3"),
                cluster.heal,
                lambda: cluster.restart("S1"),
            ):
                act()
                cluster.run_for(1)
                assert cluster.view.servers["S2"].alive

    with ThreadPoolExecutor(5) as pool:
        playing, disturbing = pool.submit(play), pool.submit(disturb)
        answers = [
            future.result() for future in [pool.submit(ask, f"C{number}") for number in (1, 2, 3)]
        ]
        disturbing.result()
        all_is_done.set()
        playing.result()

    times = [event.at_ms for event in cluster.trace]
    assert times == sorted(times)
    assert [len(answer) for answer in answers] == [25, 25, 25]
    assert len([event for event in cluster.trace if isinstance(event, Completed)]) == 75
    actions = cluster.scenario.actions
    assert [event.action for event in cluster.trace if isinstance(event, Acted)] == list(actions)
    assert [
        len([action for action in actions if isinstance(action, kind)])
        for kind in (Crash, SetLink, Submit)
    ] == [10, 20, 75]


def test_the_scenario_repeats_a_run_of_two_threads() -> None:
    cluster = Cluster(3, 8)

    def submit(client: str) -> None:
        for number in range(100):
            cluster.submit(Set(client, str(number)), client=client)
            cluster.run_for(3)

    with ThreadPoolExecutor(3) as pool:
        for future in [pool.submit(submit, f"C{number}") for number in (1, 2, 3)]:
            future.result()
    cluster.run_for(1_000)
    again = Cluster.from_scenario(cluster.scenario)
    again.run_for(cluster.now_ms)
    assert again.trace.to_bytes() == cluster.trace.to_bytes()
    assert len(cluster.scenario.actions) == 300


def test_a_subscriber_in_another_thread_gets_every_event_once_and_in_order() -> None:
    cluster = Cluster(3, 9)
    reader = cluster.trace.subscribe()

    def read() -> list[object]:
        taken: list[object] = []
        while cluster.now_ms < 3_000:
            taken += reader.take()
        return taken

    with ThreadPoolExecutor(1) as pool:
        reading = pool.submit(read)
        while cluster.now_ms < 3_000:
            cluster.run_for(10)
        taken = reading.result()
    taken += reader.take()
    assert taken == list(cluster.trace)


def test_a_thread_that_holds_the_lock_does_not_wait_for_the_owner_of_the_clock():
    """The owner needs the lock for its next step, so the two would wait for each other."""
    cluster = Cluster(size=3)
    simulation = cluster._simulation

    def run_with_lock():
        with simulation.lock:
            cluster.run_for(1)

    thread = Thread(target=run_with_lock, daemon=True)
    with simulation.own_clock():
        thread.start()
        thread.join(timeout=30)
        assert cluster.now_ms == 1
