"""Figures agree with the trace and the tables, and have a bounded size."""

from functools import cache

import numpy as np
import pytest
from helpers.mentions import Mentions
from helpers.screen_runs import two_leaders
from msgspec.structs import replace
from plotly.graph_objects import Figure

from raftcore import Cluster, Config
from raftcore.errors import ConfigError
from raftcore.modelcheck import Bounds, ModelPath
from raftcore.recording.recording import Recording
from raftcore.vocabulary.basic_types import Role
from raftcore.vocabulary.events import (
    Committed,
    Crashed,
    RoleChanged,
)
from widgets import figures
from widgets.figures import (
    commit_index,
    kv_store,
    log_grid,
    timeline,
)
from widgets.figures.kv_store import Stores
from widgets.figures.panels import PanelFigure
from widgets.palette import term_deep
from widgets.play.frame import Frame
from widgets.view_data.series import FULL_BANDS, STEP_MS, Retention, TimelineSeries

OF_CAMPAIGNS = {"distributions", "sweep"}
FUNCTIONS = [
    name
    for name in figures.__all__
    if callable(getattr(figures, name)) and name not in OF_CAMPAIGNS
]


@cache
def eventful() -> Cluster:
    """Commands, a crash, a partition and a lossy link; do not change it."""
    cluster = Cluster(size=5, seed=7, config=Config(pre_vote=True, leader_guard=True))
    cluster.run_for(1_500)
    for number in range(40):
        cluster.submit(
            f"SET k{number % 8} {'<b>v</b>' if number == 30 else number}",
            client=f"C{number % 3 + 1}",
        )
        cluster.run_for(80)
        if number == 12:
            cluster.crash(cluster.leader)
        if number == 25:
            cluster.partition({"S4", "S5"}, {"S1", "S2", "S3"})
    return cluster


@cache
def recorded() -> Recording:
    return eventful().recording


def of(kind: type) -> list:
    return [event for event in eventful().trace if type(event) is kind]


def trace(figure: Figure, name: str):
    return next(one for one in figure.data if one.name == name)


def texts(figure: Figure) -> str:
    return " ".join(trace(figure, "texts").text)


def outlined(figure: Figure, name: str) -> int:
    """The number of cells that have this border."""
    return trace(figure, name).x.count(None)


def points(figure: Figure) -> int:
    return sum(np.size(one.z if one.type == "heatmap" else one.x) for one in figure.data)


FIGURES = [
    timeline,
    log_grid,
    commit_index,
    kv_store,
]
NAMES = [
    "timeline",
    "log_grid",
    "commit_index",
    "kv_store",
]


@pytest.mark.slow
@pytest.mark.parametrize("draw", FIGURES, ids=NAMES)
def test_a_figure_is_transparent_and_the_same_for_a_cluster_its_recording_and_its_file(
    draw, tmp_path
):
    figure = draw(recorded())
    recorded().save(tmp_path / "run.parquet")
    assert type(figure) is Figure
    assert figure.layout.template == figures.TEMPLATE
    assert (
        figure.to_json()
        == draw(eventful()).to_json()
        == draw(Recording.load(tmp_path / "run.parquet")).to_json()
    )


@pytest.mark.parametrize("draw", FIGURES, ids=NAMES)
def test_an_empty_run_has_figures(draw):
    assert type(draw(Cluster(size=3))) is Figure


@pytest.mark.slow
@pytest.mark.parametrize("draw", FIGURES, ids=NAMES)
def test_a_figure_does_not_grow_with_the_run(draw):
    assert points(draw(long_run())) < 14_000


@cache
def long_run() -> Cluster:
    """Two commands in flight all the time, for a minute."""
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_000)
    for number in range(1_500):
        cluster.submit(f"SET k{number % 5} {number}", client=f"C{number % 4 + 1}")
        cluster.run_for(40)
    return cluster


# ---- timeline


def test_the_timeline_has_a_bar_for_each_leadership():
    bands = trace(timeline(recorded()), "bars")
    drawn = {
        (base, colour): text
        for base, colour, text in zip(bands.base, bands.marker.color, bands.hovertext, strict=True)
    }
    elected = [event for event in of(RoleChanged) if event.role is Role.LEADER]
    assert len(elected) >= 3
    for event in elected:
        assert drawn[event.at_ms, term_deep(event.term)].startswith(
            f"{event.server} leader · term {event.term}"
        )


def test_the_timeline_begins_at_the_beginning_and_its_commit_line_ends_at_the_commit_index():
    figure = timeline(long_run())  # longer than what the live timeline remembers
    assert min(trace(figure, "bars").base) == 0
    for server in long_run().view.servers.values():
        line = trace(figure, server.id)
        assert (line.x[0], line.x[-1], line.y[-1]) == (0, long_run().now_ms, server.commit_index)


def test_a_commit_line_of_the_timeline_reaches_the_crash_and_has_a_ring_at_the_restart():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    cluster.crash("S2")
    cluster.run_for(1_000)
    cluster.restart("S2")
    cluster.run_for(500)
    figure = timeline(cluster)
    line, rings = trace(figure, "S2"), trace(figure, "restarts")
    gap = np.flatnonzero(np.isnan(line.y))[0]
    assert (line.x[gap - 1], line.y[gap - 1]) == (1_000, 1)
    assert (rings.x, rings.y) == ((2_000,), (0,))


def test_the_label_of_a_repaired_fault_takes_only_the_room_it_needs_and_has_no_tooltip():
    cluster = Cluster(size=3, seed=1)
    cluster.partition({"S1"})
    cluster.run_for(100)
    cluster.heal()
    cluster.run_for(10_000)
    figure = timeline(cluster)
    bars, labels = trace(figure, "bars"), trace(figure, "labels")
    assert (bars.x[0], bars.hoverinfo) == (100, "text")
    assert (labels.text[:2], labels.hoverinfo) == (("partition", "S1 cut off"), "skip")
    assert 100 < labels.x[0] < 5_000


def test_the_band_of_a_fault_continues_behind_the_panels_of_the_timeline():
    cluster = Cluster(size=3, seed=1)
    cluster.partition({"S1"})
    cluster.run_for(100)
    figure = timeline(cluster)
    bars = trace(figure, "bars")
    bottom, _ = figure.layout.yaxis.range
    assert bars.hovertext[0] == Mentions("S1 cut off")
    assert bars.y[0] + bars.width[0] / 2 >= bottom


def test_the_timeline_has_a_legend_for_its_markers():
    figure = timeline(recorded())
    assert figure.layout.showlegend
    assert trace(figure, "answered").showlegend is not False


def test_the_timeline_marks_each_outage_and_explains_its_bands():
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    assert not any("fault" in (drawn.name or "") for drawn in timeline(cluster).data)
    cluster.isolate(cluster.leader)
    cluster.run_for(1_000)
    cluster.crash(*cluster.server_ids)
    cluster.run_for(500)
    outages = cluster.recording.outages
    assert len(outages) == 3
    for run in (cluster, cluster.recording):
        legend = [drawn for drawn in timeline(run).data if drawn.showlegend is not False]
        (bars,) = (drawn for drawn in legend if "outage" in drawn.name)
        assert list(bars.base) == list(outages["from_ms"])
        assert list(bars.x) == list(outages["duration_ms"])
        assert "fault" in [drawn.name for drawn in legend]
        assert timeline(run).layout.title.subtitle.text == Mentions("committed … network")


@pytest.mark.parametrize("seed", range(3))
def test_each_outage_of_the_timeline_tells_its_cause_and_times(seed: int):
    cluster = Cluster(size=3, seed=seed)
    cluster.start_nemesis(every_ms=500, duration_ms=300, leader_share=1)
    cluster.run_for(2_500)
    outages = cluster.recording.outages
    assert len(outages) > 1
    (bars,) = (drawn for drawn in timeline(cluster).data if "outage" in (drawn.name or ""))
    for outage, text in zip(outages.itertuples(), bars.hovertext, strict=True):
        times_ms = [at_ms for at_ms in (outage.from_ms, outage.to_ms) if not np.isnan(at_ms)]
        assert outage.cause in text
        assert all(f"{at_ms:,.0f}" in text for at_ms in times_ms)


def test_the_timeline_marks_crashes_and_names_faults():
    figure = timeline(recorded())
    points = trace(figure, "points")
    crashes = [
        at_ms for at_ms, text in zip(points.x, points.hovertext, strict=True) if " down<br>" in text
    ]
    assert crashes == [event.at_ms for event in of(Crashed)]
    assert "partition S1 S2 S3 | S4 S5" in trace(figure, "labels").text


def test_the_timeline_shows_each_answer_at_the_height_of_its_wait():
    dots = trace(timeline(recorded()), "answered")
    answered = recorded().operations.query("outcome == 'ok'").sort_values("returned_at_ms")
    assert list(dots.x) == list(answered["returned_at_ms"])
    assert list(dots.y) == pytest.approx(
        list(answered["returned_at_ms"] - answered["called_at_ms"])
    )


def test_the_caption_fits_beside_a_docked_lab():
    title = figures.history_figure(recorded()).layout.title
    assert len(title.text) <= 60
    assert all(len(line) <= 80 for line in title.subtitle.text.split("<br>"))


def test_the_series_of_a_whole_run_keeps_the_latest_bands_and_knows_since_when():
    long_ago = TimelineSeries(["S1", "S2"], Config(), Retention(float("inf"), FULL_BANDS, STEP_MS))
    long_ago.absorb(RoleChanged(1.0, "S1", Role.LEADER, 1))
    long_ago.absorb(RoleChanged(1_000_000.0, "S1", Role.FOLLOWER, 2))
    assert [band.begin_ms for band in long_ago.servers["S1"].bands] == [0.0, 1.0, 1_000_000.0]
    assert long_ago.since_ms == 0

    for number in range(5_000):
        long_ago.absorb(RoleChanged(2_000_000.0 + number, "S2", Role.CANDIDATE, number))
    kept = long_ago.servers["S2"].ended
    assert len(kept) == FULL_BANDS
    assert long_ago.since_ms == kept[0].begin_ms > 2_000_000


# ---- logs


def test_the_log_grid_shows_the_moment_that_is_asked_for():
    at_ms = of(Committed)[-1].at_ms - 200
    view = eventful().trace.view_at(at_ms)
    figure = log_grid(recorded(), at_ms)
    hovers = " ".join(trace(figure, "boxes").hovertext)
    for server in view.servers.values():
        assert f"{server.id}, index {server.log.last_index + 1}," not in hovers
    assert f"index {max(it.log.last_index for it in view.servers.values())}," in hovers
    assert "down" in texts(figure)


def test_the_log_grid_lists_every_command_of_a_short_log():
    cluster = Cluster(size=3, seed=1)
    keys = [f"order/{number}" for number in range(6)]
    for key in keys:
        cluster.client("C1").set(key, "paid by credit card")
    assert texts(log_grid(cluster)) == Mentions(" … ".join(keys))


def test_the_log_grid_escapes_text():
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("x", "<b>v</b>")
    hovers = trace(log_grid(cluster), "boxes").hovertext
    assert any("&lt;b&gt;v&lt;/b&gt;" in text for text in hovers)
    assert not any("<b>v</b>" in text for text in hovers)


def test_the_log_grid_marks_the_entries_that_will_be_lost():
    figure = log_grid(two_leaders())
    assert outlined(figure, "will be overwritten") == 2
    assert texts(figure) == Mentions("will be overwritten")


def test_the_log_grid_calls_an_entry_safe_only_once_its_leader_has_crashed():
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("city", "Berlin")
    assert "safe" not in str(trace(log_grid(cluster), "boxes").hovertext)
    cluster.crash(cluster.leader)
    figure = log_grid(cluster)
    assert sum("safe" in text for text in trace(figure, "boxes").hovertext) >= 3
    assert texts(figure) == Mentions("committed")


def test_the_log_grid_strikes_out_a_command_that_was_skipped():
    cluster = Cluster(size=3, seed=1)
    cluster.client("C1").set("x", "a")
    cluster.set_link(cluster.leader, "C1", up=False)
    cluster.submit("APPEND x b", client="C1")
    cluster.run_for(100)
    cluster.heal()
    cluster.run_for(1_000)
    values = [text for text in trace(log_grid(cluster), "texts").text if "<b>b</b>" in text]
    assert values[-2:] == ["x+=<b>b</b>", "<s>x+=<b>b</b></s>"]


def test_a_compacted_log_begins_with_its_snapshot():
    cluster = Cluster(size=3, seed=1, config=Config(snapshot_every=10))
    cluster.run_for(1_000)
    for number in range(25):
        cluster.client("C1").set("x", number)
    blocks = [text for text in trace(log_grid(cluster), "boxes").hovertext if "snapshot" in text]
    bases = [server.log.base_index for server in cluster.view.servers.values()]
    assert [int(text.split()[-1]) for text in blocks] == bases


# ---- stores


def test_stale_and_diverged_stores_look_different_and_say_so():
    cluster = two_leaders()
    servers = cluster.view.servers
    wrong = replace(servers["S5"], encoded_store=servers["S5"].encoded_store.set("color", "?"))
    view = replace(cluster.view, servers={**servers, "S5": wrong})
    drawn = PanelFigure(Stores())
    drawn.update(Frame(view=view, trace=cluster.trace, end_ms=view.at_ms), None)
    values = trace(drawn.figure, "texts")
    inks = dict(zip(values.text, values.textfont.color, strict=True))
    assert inks["<b>green</b>"] == inks["<b>?</b>"] != inks["<b>red</b>"]
    note = " ".join(texts(drawn.figure).split())
    assert all(fact in note for fact in ("S5 differ", "S1 and S2", "6 committed entries"))


def test_long_keys_and_values_that_differ_in_the_middle_look_different():
    cluster = Cluster(size=3, seed=7)
    keys = [f"/registry/services/{part}/shop-system/shop-dns" for part in ("endpoints", "specs")]
    job = '{"kind": "Job", "version": "v1", "state": "%s", "owner": {"team": "billing-1"}}'
    for key in keys:
        cluster.client("C1").set(key, job % "waiting")
    cluster.run_for(200)
    cluster.isolate(next(name for name in cluster.server_ids if name != cluster.leader))
    for key in keys:
        cluster.client("C1").set(key, job % "running")
    figure = kv_store(cluster)
    assert all(word in texts(figure) for word in ("endpoints", "specs", "waiting", "running"))


# ---- arguments


@pytest.mark.parametrize("figure", FUNCTIONS)
@pytest.mark.parametrize(
    "what", [3, Cluster(3).view, Cluster], ids=["a number", "a view", "a class"]
)
def test_an_argument_that_is_no_run_is_refused(figure: str, what: object) -> None:
    with pytest.raises(ConfigError, match=r"not a run.*cluster.*recording"):
        getattr(figures, figure)(what)


@pytest.mark.parametrize("figure", FUNCTIONS)
def test_a_path_through_the_model_has_figures(figure: str) -> None:
    assert getattr(figures, figure)(ModelPath(Bounds(), [0, 0]))


def test_the_positions_of_a_timelines_traces_do_not_depend_on_the_leaders():
    names = [drawn.name for drawn in timeline(eventful()).data]
    commit_names = [*eventful().server_ids, "restarts", "names at the ends"]
    first_names = ["bars", "points", *commit_names, None, "answered"]
    assert names[: len(first_names)] == first_names


@pytest.mark.parametrize("plot", [figures.log_grid, figures.kv_store, figures.commit_index])
def test_a_figure_names_no_moment_that_the_run_has_not_reached(plot):
    cluster = Cluster(size=3)
    cluster.run_for(700)
    for run in (cluster, cluster.recording):
        assert " at 700 ms" in plot(run, 99_999).layout.annotations[0].text
