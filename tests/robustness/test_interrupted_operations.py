"""Interrupts of all else that takes time: a lab, a search, tables and files.

What comes after is as if nobody had interrupted.
"""

import gc
import multiprocessing
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from random import Random

import pyarrow as pa
import pytest
from helpers.interrupt_at_line import (
    at_call,
    at_line,
    fail,
    functions_of,
    handler,
    interrupt,
    lines_of,
)
from helpers.replayed import is_repeatable
from helpers.samples import sample
from helpers.waiting import wait_until

from raftcore import PRODUCTION, Cluster
from raftcore.bugs import PLANTED_BUGS
from raftcore.checks.monitor import Monitor
from raftcore.fuzz import hunt
from raftcore.modelcheck import Bounds, ModelPath, explore
from raftcore.recording import Recording
from raftcore.study.part_files import write_parquet
from raftcore.vocabulary.actions import Crash
from widgets import Lab, Ring, to_html
from widgets.play.branch import Branch
from widgets.play.player import Player, _players
from widgets.play.player_commands import handle_command


def moments(work: Callable[[], object], most: int) -> list[int]:
    """Lines at which the work is interrupted, the same in every run of the test."""
    lines = lines_of(work)
    return sorted(Random(lines).sample(range(1, lines), min(most, lines - 1)))


class Alarm:
    """Interrupts this thread once, so many seconds after it is called; 0: not any more.

    rang: whether it has. Who waits for it asks that, too: where Python can't raise, as in a
    destructor, it reports the interrupt and goes on.
    """

    rang = False

    def __call__(self, after_s: float) -> None:
        self.rang = False
        signal.setitimer(signal.ITIMER_REAL, after_s)

    def obey(self, *_: object) -> None:
        self.rang = True
        interrupt()


@contextmanager
def timer() -> Iterator[Alarm]:
    """Lets a function interrupt this thread.

    A lock that is not held before `with` is entered is not held after an interrupt either, but a
    tracer can come between its last line and its end, where no signal can. So where locks matter,
    interrupts come from a clock. Garbage is not collected
    meanwhile: Hypothesis is called before and after that, where Python can't raise.
    """
    alarm = Alarm()
    gc.collect()
    gc.disable()
    with handler(signal.SIGALRM, alarm.obey):
        try:
            yield alarm
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            gc.enable()


def ignore(_: object) -> None:
    """Show no progress."""


# ---- actions


def test_an_action_for_later_is_scheduled_in_the_run_and_its_forks_or_in_neither():
    for line in range(
        1, lines_of(partial(Cluster(1, config=PRODUCTION).act, Crash(5.0, "S1"))) + 1
    ):
        cluster = Cluster(1, config=PRODUCTION)
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            cluster.act(Crash(5.0, "S1"))
        cluster.run_for(10)
        assert cluster.fork().scenario == cluster.scenario, f"interrupted at line {line}"


# ---- a lab


@pytest.mark.slow
def test_interrupts_of_cells_beside_a_lab_that_plays_change_no_run():
    chance = Random(3)
    cluster = Cluster(3, 4, config=PRODUCTION)
    with Lab(cluster) as lab, timer() as alarm:  # after a failure, nothing interrupts the closing
        lab.speed = 10
        cells: list[Callable[[], object]] = [
            lambda: cluster.run_for(200),
            lambda: cluster.client("C1").set("x", 1),
            lambda: [cluster.step() for _ in range(50)],
            lambda: cluster.fork().run_for(100),
            lambda: (lab.pause(), lab.play()),
            lambda: cluster.violations,
            lambda: cluster.recording.events,
            lambda: handle_command(
                lab._player, {"type": "SubmitText", "client": "C2", "text": "SET y 2"}
            ),
        ]
        for _ in range(200):
            with suppress(KeyboardInterrupt):
                alarm(chance.uniform(0.0001, 0.01))
                while not alarm.rang:
                    chance.choice(cells)()
        assert lab.notice == ""
        assert lab._player.is_running
        lab.play()
        began_ms = cluster.now_ms
        wait_until(lambda: cluster.now_ms > began_ms)
    assert is_repeatable(cluster)
    assert len(cluster.recording.events) == len(cluster.trace)


@pytest.mark.slow
def test_a_lab_that_was_interrupted_while_it_read_new_events_reads_each_once(run: Cluster):
    def read(branch: Branch) -> object:
        report = branch.checker.report_at(len(run.trace), paused=False)
        return report, branch.checker._history.first(99), branch.notable_events._by_kind

    expected = read(Branch(1, run))
    for line in moments(lambda: read(Branch(1, run)), 30):
        branch = Branch(1, run)
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            read(branch)
        assert read(branch) == expected, f"interrupted at line {line}"


@pytest.mark.slow
def test_a_lab_whose_making_was_interrupted_makes_room_for_the_next_one():
    cluster = Cluster(3, 4, config=PRODUCTION)
    cluster.run_for(1)  # each lab executes the same lines: none skips to the first election
    for line in moments(lambda: Lab(cluster), 10):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            Lab(cluster)
        old = _players.get(cluster)
        with Lab(cluster) as lab:
            assert lab.playing
            assert old is None or old is lab._player or not old.is_running
    assert cluster not in _players


def test_a_view_that_is_interrupted_as_it_opens_can_be_closed(monkeypatch: pytest.MonkeyPatch):
    views = []
    open_view = Ring.open

    def open_and_interrupt(view: Ring) -> None:
        open_view(view)
        views.append(view)
        raise KeyboardInterrupt

    monkeypatch.setattr(Ring, "open", open_and_interrupt)
    with pytest.raises(KeyboardInterrupt):
        Ring(Cluster(3))
    views[0].close()
    assert views[0].comm is None


@pytest.mark.slow
@pytest.mark.parametrize(
    "act",
    [
        Player.pause,
        Player.play,
        Player.close,
        lambda player: handle_command(player, {"type": "GoToTime", "at_ms": 100}),
    ],
)
def test_a_player_that_is_interrupted_can_be_closed(act: Callable[[Player], object]):
    cluster, chance = Cluster(3, 4, config=PRODUCTION), Random(4)
    cluster.run_for(500)
    with timer() as alarm:
        for _ in range(30):
            player = Player.of(cluster)
            with suppress(KeyboardInterrupt):
                alarm(chance.uniform(0.00001, 0.001))
                while not (player.closed or alarm.rang):
                    act(player)
                alarm(0)
            player.close()
            assert not player.is_running


# ---- searches


@pytest.mark.slow
def test_an_exploration_that_was_interrupted_can_be_made_again():
    world = Bounds(terms=1, commands=0, duplications=1)
    model_path = ModelPath(world)
    expected = explore(world)
    for line in moments(lambda: explore(model_path), 2):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            explore(model_path)
    again = explore(model_path)
    assert (again.distinct_states, again.states_generated, again.depth, again.path) == (
        expected.distinct_states,
        expected.states_generated,
        expected.depth,
        expected.path,
    )


@pytest.mark.slow
def test_a_hunt_that_was_interrupted_can_be_made_again():
    rules = PLANTED_BUGS["2"].rules

    def search() -> object:
        return hunt(rules, seeds=range(1), cores=1, on_progress=ignore)

    expected = search()
    for line in moments(search, 2):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            search()
    assert search() == expected


@pytest.mark.slow
def test_a_hunt_on_several_cores_that_was_interrupted_leaves_no_process_and_can_be_made_again():
    rules = PLANTED_BUGS["2"].rules

    def search() -> object:
        return hunt(rules, seeds=range(2), cores=2, on_progress=ignore)

    expected = search()
    for line in moments(search, 2):
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            search()
        assert multiprocessing.active_children() == [], f"interrupted at line {line}"
    assert search() == expected


# ---- tables and files


@pytest.fixture
def run() -> Cluster:
    cluster = Cluster(3, 4, config=PRODUCTION)
    for number in range(10):
        cluster.submit(f"SET x {number}")
        cluster.run_for(150)
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize("break_off, error", [(interrupt, KeyboardInterrupt), (fail, MemoryError)])
def test_tables_are_complete_after_one_was_broken_off(
    run: Cluster, break_off: Callable[[], None], error: type[BaseException]
):
    tables = ("events", "messages", "servers", "log", "operations", "elections", "violations")
    expected = {name: getattr(run.recording, name) for name in tables}

    def look(data: Recording) -> None:
        for name in tables:
            getattr(data, name)

    for line in sample(moments(lambda: look(run.fork().recording), 15), every=3, start=1):
        data = run.fork().recording
        with suppress(error), at_line(line, break_off):
            look(data)
        for name in tables:
            assert getattr(data, name).equals(expected[name]), f"{name}, broken off at line {line}"


SAVES: dict[str, Callable[[Cluster, Path], object]] = {
    "scenario.json": lambda run, path: run.scenario.save(path),
    "run.parquet": lambda run, path: run.recording.save(path),
    "run.edn": lambda run, path: run.recording.to_edn(path),
    "run.html": lambda run, path: to_html(run.recording, path),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", SAVES)
def test_a_save_that_was_interrupted_leaves_the_old_file_or_the_new(
    run: Cluster, tmp_path: Path, name: str
):
    path, save = tmp_path / name, SAVES[name]
    run.recording.events  # noqa: B018  what tables are made of is there
    save(run, path)
    whole = path.read_bytes()
    # test_atomic_files.py interrupts each line of the writing
    for line in sample(moments(lambda: save(run, path), 10), every=3, start=1):
        path.write_bytes(b"old")
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            save(run, path)
        assert path.read_bytes() in (b"old", whole), f"interrupted at line {line}"
    save(run, path)
    assert path.read_bytes() == whole


@pytest.mark.slow
def test_tables_whose_saving_was_interrupted_are_whole_or_absent(run: Cluster, tmp_path: Path):
    def save(folder: str) -> None:
        run.recording.save_tables(tmp_path / folder)

    save("whole")
    whole = {file.name: file.read_bytes() for file in (tmp_path / "whole").iterdir()}
    for number, line in enumerate(moments(lambda: save("counted"), 12)):
        folder = f"broken off {number}"
        with pytest.raises(KeyboardInterrupt), at_line(line, interrupt):
            save(folder)
        for file in (tmp_path / folder).glob("*.parquet"):
            assert file.read_bytes() == whole[file.name], f"{file.name}, interrupted at line {line}"
        save(folder)
        assert {
            file.name: file.read_bytes() for file in (tmp_path / folder).glob("*.parquet")
        } == whole


PARQUET_WRITERS: dict[str, Callable[[Recording, Path], object]] = {
    "recording": lambda data, folder: data.save(folder / "run.parquet"),
    "tables": lambda data, folder: data.save_tables(folder),
    "campaign": lambda _, folder: write_parquet(folder / "part.parquet", pa.table({"seed": [1]})),
}


@pytest.mark.parametrize("name", PARQUET_WRITERS)
def test_an_interrupt_inside_the_parquet_writer_is_neither_lost_nor_another_error(
    run: Cluster, tmp_path: Path, name: str
):
    write = partial(PARQUET_WRITERS[name], run.recording, tmp_path)
    write()
    functions = [
        code
        for code in functions_of(write)
        if code.co_qualname.startswith(("ParquetWriter.", "SpooledTemporaryFile."))
    ]
    assert functions
    for function in functions:
        with pytest.raises(KeyboardInterrupt), at_call(function, interrupt):
            write()


def test_violations_of_state_invariants_survive_an_interrupted_check(
    monkeypatch: pytest.MonkeyPatch,
):
    cluster = Cluster(size=3, seed=1, checks="full", config=PRODUCTION)
    cluster.run_until(lambda cluster: cluster.leader)
    cluster._world.servers[cluster.leader].node.state.voted_for = None
    cluster.run_for(cluster.config.heartbeat_ms)
    before = cluster.violations
    assert "Votes Match Role" in {violation.property for violation in before}

    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(Monitor, "absorb", interrupt)
        with pytest.raises(KeyboardInterrupt):
            _ = cluster.violations
    assert cluster.violations == before
