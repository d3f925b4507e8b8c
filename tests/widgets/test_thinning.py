"""What is drawn of a long random run has the extremes of its tables, in every part of the run."""

from itertools import accumulate
from math import inf
from random import Random

import numpy as np
import pytest

from raftcore import Cluster
from raftcore.vocabulary.events import MessageSent, SnapshotTaken
from widgets import figures
from widgets.page import narration, replay_data
from widgets.page.replay_data import ValueIndex
from widgets.play.branch import Branch
from widgets.play.run_checker import CheckReport
from widgets.view_data import series
from widgets.view_data.window import Window
from widgets.views.playback import overview
from widgets.views.playback.playback_bar import overview_state

PART_MS = 16_384


@pytest.fixture(scope="module", params=[1, 2])
def run(request):
    """A busy run with an early failover, many later ones, and a burst of brief crashes."""
    random = Random(request.param)
    cluster = Cluster(size=3, seed=request.param, snapshot_every=20)
    cluster.start_workload(rate=50)
    for number in range(45):
        cluster.run_for(4_000 if number < 3 else random.uniform(100, 600))
        leader = cluster.leader or cluster.run_until_elected()
        for _ in range(60 if number == 30 else 1):
            cluster.crash(leader)
            cluster.run_for(1 if number % 3 == 0 else random.uniform(1, 400))
            cluster.restart(leader)
    cluster.run_for(1_000)
    return cluster


def extremes(points):
    """The least and the greatest value of each kind in each part, from (time, kind, value)."""
    groups = {}
    for at_ms, kind, value in points:
        groups.setdefault((at_ms // PART_MS, kind), []).append(round(float(value), 3))
    return {key: (min(values), max(values)) for key, values in groups.items()}


def first_and_last(events, kind=type):
    return extremes((event.at_ms, kind(event), event.at_ms) for event in events)


def test_timelines_have_the_longest_and_shortest_waits(run):
    table = run.recording.operations.dropna(subset="latency_ms")
    assert len(table) > series.FULL_BANDS
    expected = extremes(
        (row.returned_at_ms, "", row.returned_at_ms - row.called_at_ms)
        for row in table.itertuples()
    )
    traces = [one for one in figures.timeline(run).data if one.name in ("answered", "failed")]
    drawn = [(x, "", y) for one in traces for x, y in zip(one.x, one.y, strict=True)]
    assert extremes(drawn) == expected
    window = Window(run.trace, run.now_ms, run.now_ms)
    window.follow(run.now_ms)
    live = [one for one in window.series.completed if one.ok is not None]
    assert extremes((one.end_ms, "", one.end_ms - one.begin_ms) for one in live) == expected


def test_an_early_failover_stays_in_the_timeline():
    cluster = Cluster(size=3, seed=1)
    cluster.run_until_elected()
    cluster.start_workload(rate=100)
    cluster.run_to(5_000)
    cluster.crash(cluster.leader)
    cluster.run_to(59_999)
    drawn = max(one.end_ms - one.begin_ms for one in series.series_of(cluster).completed)
    assert drawn == pytest.approx(
        cluster.recording.operations.eval("returned_at_ms - called_at_ms").max()
    )


@pytest.mark.parametrize("figure", [figures.timeline, figures.commit_index])
def test_a_commit_line_reaches_its_peak_before_each_crash(run, figure):
    traces = figure(run).data
    for name, rows in run.recording.servers.groupby("server", observed=True):
        line = next(one for one in traces if one.name == name)
        drawn = set(zip(np.round(line.x, 2), line.y, strict=True))
        is_down = rows["role"] == "down"
        last = rows[~is_down & is_down.shift(-1, fill_value=False)]
        assert set(zip(last["to_ms"].round(2), last["commit_index"], strict=True)) <= drawn


def test_snapshots_are_marked_in_every_part(run, monkeypatch):
    monkeypatch.setattr(series, "MAX_KEPT", 80)
    taken = run.trace.select(frozenset({SnapshotTaken}), 0, len(run.trace))
    assert len(taken) > 80
    marked = {round(marker.at_ms, 3) for marker in series.series_of(run).markers}
    assert all(set(ends) <= marked for ends in first_and_last(taken).values())


def test_the_scrubber_marks_faults_in_every_part(run):
    faults = run.recording.faults["from_ms"]
    marks = Branch(1, run).notable_events.between(0, run.now_ms, "fault", 20)
    assert len(marks) <= 20 < len(faults)
    assert extremes((one.at_ms, "", one.at_ms) for one in marks) == extremes(
        (at_ms, "", at_ms) for at_ms in faults
    )


def test_the_scrubber_keeps_the_longest_time_without_a_leader_and_invents_none(run, monkeypatch):
    monkeypatch.setattr(overview, "MAX_SPANS", inf)
    complete = overview.Overview()
    complete.follow(run.trace, run.now_ms)
    monkeypatch.setattr(overview, "MAX_SPANS", 30)
    summary = overview.Overview()
    summary.follow(run.trace, run.now_ms)
    state = overview_state(run.trace, summary, [], CheckReport())
    led = [(begin, end or inf) for begin, end, *_ in state["periods"]]
    expected = [period.span for period in complete.periods]
    assert set(led) < set(expected)
    drawn = gaps([*led, *state["omitted"]])
    assert drawn <= gaps(expected)
    assert max(drawn) == max(gaps(expected))


def gaps(spans):
    """The length and the end of each time that no span covers."""
    begins, ends = zip(*sorted(spans), strict=True)
    pairs = zip(accumulate(ends, max), begins[1:], strict=False)
    return {(begin - end, begin) for end, begin in pairs if begin > end}


def test_a_page_has_each_kind_of_message_in_every_part(run, monkeypatch):
    monkeypatch.setattr(replay_data, "MAX_MESSAGES", 300)
    messages, _, _ = replay_data.messages_of(run, ValueIndex(), ValueIndex(), ValueIndex())
    shown = [run.trace[position] for position in accumulate(messages["n"])]
    sent = [event for event in run.trace if type(event) is MessageSent]
    drawn, expected = (first_and_last(one, lambda e: type(e.message)) for one in (shown, sent))
    assert drawn == expected


def test_a_page_has_each_kind_of_line_in_every_part(run, monkeypatch):
    def listed(most):
        monkeypatch.setattr(replay_data, "MAX_LINES", most)
        lines, _ = replay_data.feed_lines_of(run, ValueIndex(), ValueIndex())
        return first_and_last(run.trace[position] for position in accumulate(lines["n"]))

    assert listed(300) == listed(len(run.trace))


def test_a_page_narrates_each_kind_of_event_in_every_part(run, monkeypatch):
    monkeypatch.setattr(narration, "MAX_SENTENCES", 80)
    notable = Branch(1, run).notable_events
    told = {round(one["at_ms"], 3) for one in narration.narrations_of(run, notable, CheckReport())}
    expected = first_and_last(notable.all(), lambda event: event.kind)
    assert all(set(ends) <= told for ends in expected.values())
