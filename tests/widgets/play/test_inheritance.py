"""A fork inherits what its lab has computed, and shows the same as a new lab on a replay."""

from collections import Counter
from random import Random
from unittest.mock import patch

import pytest
from helpers.playheads import forked
from helpers.seeds import seeds
from msgspec.structs import replace

from raftcore import PRODUCTION, Cluster, ReadMode
from raftcore.checks.monitor import Monitor
from raftcore.cluster.engine.simulation import Simulation
from raftcore.trace.fold import FOLDS
from raftcore.trace.selection import Selection
from raftcore.vocabulary.events import MessageSent
from widgets import Lab, LivePlot
from widgets.play import trace_reader
from widgets.play.branch import Branch
from widgets.play.commands import SubmitText
from widgets.play.frame_source import latest_events
from widgets.play.notable_events import NotableEvents
from widgets.play.playhead import Playhead
from widgets.play.run_checker import RunChecker
from widgets.view_data.series import TimelineSeries
from widgets.views.base import View


@pytest.fixture
def many_savepoints(monkeypatch):
    monkeypatch.setattr(trace_reader, "SAVEPOINT_EVERY", 97)


def add(store):
    store["count"] = store.get("count", 0) + 1
    return store["count"]


COUNTER = {"commands": [add], "invariants": {"is_positive": lambda store: store["count"] > 0}}


def eventful(seed: int, **application) -> Cluster:
    """A run with faults, unanswered commands and exempt lease reads."""
    config = replace(PRODUCTION, reads=ReadMode.LEASE, client_limit_ms=600)
    cluster = Cluster(size=3, seed=seed, config=config, **application)
    cluster.start_workload(rate=40, requests=["ADD", "GET count"] if application else None)
    cluster.start_nemesis(every_ms=900)
    cluster.run_for(1_500)
    cluster.set_clock_rate("S2", 1.5)
    cluster.run_for(1_500)
    cluster.set_clock_rate("S2", 1.0)
    cluster.run_for(1_000)
    return cluster


def replay_of(cluster: Cluster, **application) -> Cluster:
    replay = Cluster.from_scenario(cluster.scenario, **application)
    replay.run_to(cluster.now_ms)
    assert replay.trace.to_bytes() == cluster.trace.to_bytes()
    return replay


def computed(branch: Branch) -> dict[str, object]:
    checker = branch.checker
    trace = branch.run.trace
    report = checker.report_at(len(trace), paused=True, view=trace.view())
    return {
        "report": replace(report, result=None),  # several orders may explain one history
        "verdict": report.result.verdict,
        "operations": checker._history.first(len(trace)),
        "exempt reads": checker._history.exempt_reads,
        "faults": checker._liveness._fault_times_ms,
        "notable": list(branch.notable_events.all()),
    }


@pytest.mark.parametrize("seed", seeds(2, weekly=4))
@pytest.mark.parametrize("application", [{}, COUNTER])
def test_forks_of_forks_equal_their_replays_after_all_have_continued(
    seed, application, many_savepoints
):
    chance = Random(seed)
    head = Playhead(eventful(seed, **application))
    assert computed(head.main.branch)["exempt reads"]
    for _ in range(3):
        head.go_to(chance.uniform(0.4, 1.0) * head.main.branch.run.now_ms)
        fork = forked(head)
        assert head.main.branch.checker._position > 0
        fork.isolate(chance.choice(fork.server_ids))
        for branch in head.branches:
            branch.run.run_for(700)
            computed(branch)
    for branch in head.branches:
        assert computed(branch) == computed(Branch(1, replay_of(branch.run, **application)))


def shown(lab: Lab) -> dict[str, object]:
    """The data of all views, also of closed panels, apart from names of runs and counters."""
    about_the_lab = {"ForkTree", "RunTitle", "StatusLine"}
    counters = {"frame", "drawing", "discontinuity", "returns"}
    player = lab._player
    data: dict[str, object] = {}
    with player._lock:
        player.flush()
        source = player.playhead.main
        frame = source._frame
        events = latest_events(lab.run, frame.position)
        reopened = replace(frame, events=events, discontinuity=-frame.number)
        for view in source.observers:
            name = type(view).__name__
            if not isinstance(view, View) or name in about_the_lab:
                continue
            if isinstance(view, LivePlot):  # its own thread sends its state later
                data[name] = view.figure.to_dict()["data"]
                continue
            if not view.watched:
                view.show(reopened)
            for key, value in view.state.items():
                if key not in counters:
                    data[f"{name} {key}"] = value
            for trait in ("drawing", "overview"):
                data[f"{name}.{trait}"] = getattr(view, trait, None)
    return data


def test_after_two_undos_a_lab_shows_the_same_as_a_new_lab_on_a_replay(many_savepoints):
    cluster = eventful(1)
    cluster.isolate("S1")
    cluster.run_for(1_000)
    with Lab(cluster, playing=False) as lab:
        plot = LivePlot(cluster, "commit_index")
        for _ in range(2):
            shown(lab)
            lab.undo()
        inherited = shown(lab)
        plot.close()
        replay = replay_of(lab.cluster)
    with Lab(replay, playing=False) as lab:
        plot = LivePlot(replay, "commit_index")
        assert shown(lab) == inherited
        plot.close()


def spy(owner: type, name: str):
    return patch.object(owner, name, autospec=True, side_effect=getattr(owner, name))


def busy_cluster() -> Cluster:
    cluster = Cluster(size=5, seed=7)
    cluster.start_workload(rate=50, read_share=0)
    cluster.run_for(2_000)
    return cluster


def click_submit(lab: Lab) -> None:
    lab._player.execute(SubmitText("C1", "SET x 1"), lab._player.playhead.main)


def test_undo_of_the_latest_action_simulates_and_checks_nothing_again():
    actions = [
        lambda lab: lab.cluster.isolate("S1"),
        lambda lab: lab.cluster.submit("SET x 1"),
        lambda lab: lab.cluster.client().set("x", 1),
        click_submit,
    ]
    with Lab(busy_cluster(), playing=False) as lab, lab._player._lock:
        for action in actions:
            lab.cluster.run_for(3_300)
            before = len(lab.cluster.trace)
            action(lab)
            lab.cluster.run_for(100)
            lab._player.flush()
            with spy(Monitor, "absorb") as checked, spy(TimelineSeries, "absorb") as plotted:
                lab.undo()
                lab._player.flush()
            assert len(lab.cluster.trace) == before
            assert sum(len(call.args[1]) for call in checked.call_args_list) == 0
        assert 0 < sum(len(call.args) for call in plotted.call_args_list) < 0.7 * before
        inherited = shown(lab)
        replay = replay_of(lab.cluster)
    with Lab(replay, playing=False) as lab:
        assert shown(lab) == inherited


def test_a_click_after_a_heartbeat_takes_no_savepoint():
    with Lab(busy_cluster(), playing=False) as lab, lab._player._lock:
        lab._player._beat(1)
        with spy(Simulation, "_savepoint") as taken:
            click_submit(lab)
        assert not taken.called
        assert lab._player.playhead.main.branch.adapter.begin_fork(2_000, {1}).now_ms == 2_000


def test_a_script_takes_one_savepoint_for_undo_between_two_frames():
    cluster = busy_cluster()
    with (
        Lab(cluster, playing=False) as lab,
        lab._player._lock,
        spy(Simulation, "_take_undo_savepoint") as taken,
    ):
        for _ in range(3):
            cluster.run_for(2_000)
            cluster.submit("SET x 1")
        assert taken.call_count == 1


def test_a_loop_of_client_calls_takes_no_savepoint_after_its_first():
    cluster = busy_cluster()
    client = cluster.client()
    with Lab(cluster, playing=False) as lab, lab._player._lock:
        client.set("x", 0)
        before = len(cluster.trace)
        with spy(Simulation, "_take_undo_savepoint") as taken:
            while len(cluster.trace) < before + 8_000:
                client.set("x", 1)
                lab._player.publish()
        assert not taken.called


def test_undo_does_not_simulate_check_or_fold_a_long_run_again(monkeypatch):
    cluster = Cluster(size=5, seed=2)
    cluster.start_workload(rate=40)
    cluster.run_for(120_000)
    cluster.crash("S1")
    work = Counter[str]()

    def counting(function, amount):
        def counted(*arguments):
            work[function.__qualname__] += amount(*arguments)
            return function(*arguments)

        return counted

    def batch_size(_reader, events):
        return len(events)

    def unsearched(selection, _events, _start, end):
        return max(0, end - selection._searched_count)

    with Lab(cluster, playing=False) as lab:
        lab._player.flush()
        for owner, name, amount in [
            (Monitor, "absorb", batch_size),  # checks each event that is simulated
            (RunChecker, "_absorb", batch_size),
            (NotableEvents, "_absorb", batch_size),
            (Selection, "between", unsearched),
        ]:
            monkeypatch.setattr(owner, name, counting(getattr(owner, name), amount))
        monkeypatch.setitem(FOLDS, MessageSent, counting(FOLDS[MessageSent], lambda *_: 1))
        lab.undo()
        lab._player.flush()
        assert lab.servers["S1"].alive
    assert len(work) == 5
    assert max(work.values()) < len(cluster.trace) / 5, work
