"""A live plot shows the moment of its run that a lab shows, at a bounded cost, and says nothing
false about a crashed server.
"""

import json
from collections.abc import Iterator
from contextlib import closing
from unittest.mock import patch
from xml.etree import ElementTree as ET

import pandas as pd
import pytest
from helpers.screen_runs import eight_commands, first_write, long_run, two_leaders
from helpers.waiting import wait_until

from raftcore import Cluster
from raftcore.errors import ConfigError
from widgets import Lab, LivePlot, figures
from widgets.assets import read_assets
from widgets.jupyter import cell_outputs
from widgets.live_plot import live_plot
from widgets.play.player import _players
from widgets.view_data.samples import MAX_MOMENTS


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    cluster = Cluster(size=3, seed=1)
    cluster.run_for(1_000)
    write(cluster, "x", "1")
    yield cluster
    for output in cell_outputs.all_outputs():
        output.close()


def write(cluster: Cluster, key: str, value: str) -> None:
    cluster.submit(f"SET {key} {value}")
    cluster.run_for(300)


def follower(cluster: Cluster) -> str:
    return next(name for name in cluster.view.servers if name != cluster.view.leader)


def resized(plot: LivePlot, width_px: int) -> LivePlot:
    plot._on_message(plot, {"type": "ResizePlot", "width_px": width_px}, [])
    return plot


def texts(plot: LivePlot) -> str:
    traces = plot.figure.select_traces({"name": "texts"})
    return " ".join(text for trace in traces for text in trace.text)


def sent(plot: LivePlot) -> dict:
    wait_until(lambda: plot.state)
    return json.loads(plot.state["figure"])


def test_by_default_it_shows_logs_stores_and_commit_indexes_and_follows_a_cell(cluster: Cluster):
    plot = LivePlot(cluster)
    write(cluster, "x", "2")
    assert {"command", "value", "commit_index"} <= set(plot.data.columns[:6])
    parts = dict(list(plot.data.groupby("part")))
    assert list(parts["kv_store"]["value"]) == [2] * 3
    assert list(parts["logs"]["command"])[-1] == "SET x 2"
    assert parts["commit_index"]["commit_index"].max() == cluster.view.servers["S1"].commit_index
    wait_until(lambda: plot.state.get("moment") == "1,600 ms")


def test_a_crashed_server_has_no_commit_index_and_no_store(cluster: Cluster):
    crashed = follower(cluster)
    cluster.crash(crashed)
    cluster.run_for(100)
    commits = LivePlot(cluster, "commit_index").data.query("server == @crashed")
    assert list(commits["commit_index"].isna()) == list(commits["at_ms"] >= 1_300)
    assert crashed not in set(LivePlot(cluster, "kv_store").data["server"])
    logs = LivePlot(cluster, "logs").data
    assert list(logs["committed"].isna()) == list(logs["server"] == crashed)


@pytest.mark.parametrize("part", [None, "logs", "commit_index", "kv_store"])
def test_the_future_nan_option_of_pandas_changes_no_data(cluster: Cluster, part: str | None):
    cluster.crash(follower(cluster))
    cluster.run_for(100)
    usual = LivePlot(cluster, part).data
    with pd.option_context("future.distinguish_nan_and_na", True):
        pd.testing.assert_frame_equal(LivePlot(cluster, part).data, usual)


@pytest.mark.parametrize(
    "part, draw",
    [
        ("logs", figures.log_grid),
        ("commit_index", figures.commit_index),
        ("kv_store", figures.kv_store),
    ],
)
def test_it_draws_the_same_as_the_static_figure(cluster: Cluster, part, draw):
    cluster.crash(cluster.leader)
    plot = LivePlot(cluster, part)
    write(cluster, "y", "2")
    assert json.loads(plot.figure.to_json())["data"] == json.loads(draw(cluster).to_json())["data"]


def test_empty_stores_take_one_line():
    cluster = Cluster(size=5, seed=7)
    cluster.run_for(1_000)
    with Lab(cluster, playing=False):
        plot = LivePlot(cluster)
        empty = plot.figure.layout.height
        assert plot.figure.layout.yaxis2.range[0] <= 20
        write(cluster, "x", "1")
        assert empty + 15 <= plot.figure.layout.height <= 490


def test_a_wider_plot_shows_more_entries_in_larger_type():
    with closing(LivePlot(two_leaders())) as plot:
        narrow = resized(plot, 400).data.nunique()
        small_px = plot.figure.layout.font.size
        wide = resized(plot, 1_200).data.nunique()
        assert wide["index"] > narrow["index"] >= 15
        assert wide["key"] > narrow["key"] >= 5
        assert plot.figure.layout.font.size > small_px
        plot.figure.update_layout(font_size=20)
        assert resized(plot, 900).figure.layout.font.size == 20


def twenty_keys() -> Cluster:
    cluster = Cluster(size=5, seed=7)
    for number in range(20):
        cluster.client().set(f"user:{number}", number)
    cluster.run_for(200)
    return cluster


@pytest.mark.parametrize("what", ["kv_store", None])
def test_a_tall_plot_shows_more_keys_in_rows_of_the_same_height(what):
    with closing(LivePlot(twenty_keys(), what, layout={"height": "1000px"})) as plot:
        for height_px in (1_000, 350 if what else 600):
            plot.layout.height = f"{height_px}px"
            assert (plot.data["key"].nunique() == 20) == (height_px == 1_000)
            layout = plot.figure.layout
            assert layout.height == height_px
            axis = layout.yaxis if what else layout.yaxis2
            area_px = height_px - layout.margin.t - layout.margin.b
            assert area_px * (axis.domain[1] - axis.domain[0]) == pytest.approx(axis.range[0])


@pytest.mark.parametrize("what", ["logs", "kv_store"])
def test_a_part_lists_more_when_it_has_the_plot_to_itself(what):
    def listed_count(plot: LivePlot) -> int:
        lines = next(it.text for it in plot.figure.data if it.meta.endswith(f"{what} texts"))
        return sum("user:" in line for line in lines)

    cluster = twenty_keys()
    with closing(LivePlot(cluster, what)) as alone, closing(LivePlot(cluster)) as shared:
        assert listed_count(resized(alone, 500)) > listed_count(resized(shared, 500)) > 0


def test_the_user_can_choose_keys_and_indexes():
    cluster = twenty_keys()
    keys = [f"user:{number}" for number in range(12)]
    with closing(LivePlot(cluster, keys=keys, indexes=range(3, 13))) as plot:
        assert set(plot.data["key"].dropna()) == set(keys)
        assert set(plot.data["index"].dropna()) == set(range(3, 13))
        for shown in (texts(plot), plot.static_svg(cluster.view)):
            assert all(fact in shown for fact in ("user:0", "shown: 8 keys", "13–22"))
            assert "user:19" not in shown
    assert "user:19" not in figures.kv_store(cluster, keys=keys).to_json()
    assert "user:19" not in figures.log_grid(cluster, indexes=range(3, 13)).to_json()


@pytest.mark.parametrize(
    "what, choice, said",
    [
        (None, {"keys": "city"}, "'city'; give a list"),
        (None, {"keys": [1]}, "strings"),
        (None, {"keys": []}, "one or more"),
        (None, {"indexes": (3, 9)}, "give a range"),
        (None, {"indexes": range(5)}, "begins at index 1"),
        (None, {"indexes": range(1, 9, 2)}, "consecutive"),
        ("logs", {"keys": ["x"]}, "kv_store"),
        ("commit_index", {"indexes": range(1, 3)}, "logs"),
    ],
)
def test_a_wrong_choice_of_keys_or_indexes_is_refused(cluster: Cluster, what, choice, said: str):
    with pytest.raises(ConfigError, match=said):
        LivePlot(cluster, what, **choice)
    assert cluster not in _players


@pytest.mark.slow
@pytest.mark.parametrize("what", ["logs", "kv_store"])
def test_an_update_does_not_grow_with_the_run(what):
    sizes = []
    for run in (long_run(250, 50), long_run(2_250, 1_000)):
        with closing(LivePlot(run, what)) as plot:
            sizes.append(len(plot.figure.to_json()))
    assert sizes[1] < 1.5 * sizes[0]


def under_a_nemesis() -> Cluster:
    cluster = Cluster(size=5, seed=7)
    cluster.start_workload(rate=2, read_share=0)
    cluster.start_nemesis("crash", every_ms=1_000)
    cluster.run_for(15_000)
    return cluster


def test_earlier_commits_and_crashes_are_sent_only_when_they_come_into_view():
    cluster = under_a_nemesis()
    with closing(LivePlot(cluster, "commit_index")) as plot:
        early_size = len(plot.figure.to_json())
        cluster.run_to(90_000)
        assert len(plot.figure.to_json()) < 1.3 * early_size
        assert plot.data["at_ms"].min() == 0
        plot._on_message(plot, {"type": "ZoomPlot", "span": [5_000, 17_000]}, [])
        for name in cluster.server_ids:
            (line,) = plot.figure.select_traces({"name": name})
            assert line.x[0] <= 5_000


def in_a_low_window(plot: LivePlot) -> LivePlot:
    plot._on_message(plot, {"type": "ResizeWindow", "height_px": 657}, [])
    return plot


@pytest.mark.parametrize("run", [first_write, eight_commands, two_leaders, under_a_nemesis])
def test_the_default_plot_fits_into_a_laptops_notebook(run):
    with closing(in_a_low_window(LivePlot(run()))) as plot:
        for width_px in (400, 560, 690, 720, 950, 1_250):
            assert resized(plot, width_px).figure.layout.height <= 510, width_px


def test_the_notes_that_a_low_window_leaves_out_are_in_tooltips():
    with closing(in_a_low_window(LivePlot(two_leaders()))) as plot:
        assert "3 of 20 keys differ" in texts(resized(plot, 400))
        boxes = plot.figure.select_traces({"name": "boxes"})
        tooltips = " ".join(text for trace in boxes for text in trace.hovertext).replace("<br>", "")
        for note in ("hollow L", "applied 6 committed entries"):
            assert note not in texts(plot)
            assert note in tooltips


@pytest.mark.parametrize(
    "choice", [{"layout": {"height": "1000px"}}, {"keys": [f"user:{n}" for n in range(20)]}]
)
def test_a_low_window_does_not_limit_what_the_user_has_chosen(choice):
    with closing(in_a_low_window(LivePlot(twenty_keys(), **choice))) as plot:
        assert plot.data["key"].nunique() == 20


@pytest.mark.parametrize("kept", [slice(0), slice(1), slice(1, None), slice(None, None, -1)])
def test_the_titles_return_after_the_user_has_removed_annotations(cluster: Cluster, kept: slice):
    plot = LivePlot(cluster)
    titles = [note.text for note in plot.figure.layout.annotations]
    with plot._figure_lock:
        layout = plot.figure.add_vline(x=500, annotation_text="look here").layout
        layout.annotations = layout.annotations[kept]
        own_texts = [note.text for note in layout.annotations if note.text not in titles]
    annotations = resized(plot, 1_200).figure.layout.annotations
    assert [note.text for note in annotations] == [*titles, *own_texts]


def test_the_names_of_a_function_label_its_plot(cluster: Cluster):
    def log_length(state):
        return {name: server.last_index for name, server in state.servers.items()}

    for function, label in ((log_length, "log length"), (lambda _: {"a < b": 1}, "a &lt; b")):
        layout = LivePlot(cluster, function).figure.layout
        assert layout.yaxis.title.text == label
        assert label in layout.annotations[0].text


def test_servers_have_room_for_their_shared_label_beside_a_short_name(cluster: Cluster):
    alone = LivePlot(cluster, lambda state: dict.fromkeys(state.servers, 1))
    mixed = LivePlot(cluster, lambda state: dict.fromkeys([*state.servers, "max"], 1))
    assert mixed.figure.layout.margin.r >= alone.figure.layout.margin.r


def test_a_snapshot_the_end_of_a_short_log_and_the_hidden_keys_are_shown(cluster: Cluster):
    cluster.isolate(follower(cluster))
    for number in range(12):
        write(cluster, f"k{number:02}", "1")
    cluster.take_snapshot(cluster.view.leader)
    cluster.run_for(100)
    plot = resized(LivePlot(cluster), 650)
    facts = ("snapshot to 15", "SET k11 ", "12 of 13 keys", "5 keys, 4 differ")
    assert all(fact in texts(plot) for fact in facts)


def test_it_follows_the_scrubber_and_a_fork_of_a_lab(cluster: Cluster):
    with Lab(cluster, playing=False) as lab:
        plot = LivePlot(cluster, "commit_index")
        lab.show(cluster, 700, playing=False)
        assert plot.data["at_ms"].max() == 700
        fork = cluster.fork(at_ms=100)
        lab.show(fork, 100, playing=False)
        assert plot.data["commit_index"].max() == 0
        of_fork = LivePlot(fork, "commit_index")
        lab.show(fork, 50, playing=False)
        assert of_fork.data["at_ms"].max() == 50


def test_it_makes_room_for_a_title_and_keeps_a_margin_of_the_user(cluster: Cluster):
    plot = LivePlot(cluster, "commit_index")
    margin, height = plot.figure.layout.margin.t, plot.figure.layout.height
    plot.figure.update_layout(title="My run")
    assert plot.figure.layout.margin.t - margin == plot.figure.layout.height - height >= 30
    plot.figure.update_layout(title="", margin_t=100)
    assert plot.figure.layout.margin.t == 100


def test_it_goes_on_when_its_lab_closes(cluster: Cluster):
    with Lab(cluster, playing=False):
        plot = LivePlot(cluster, "commit_index")
    cluster.run_for(700)
    wait_until(lambda: plot.state.get("moment") == "2,000 ms")
    with Lab(cluster, playing=False) as lab:
        lab.show(cluster, 700, playing=False)
        assert plot.data["at_ms"].max() == 700


def test_a_function_is_called_for_a_bounded_number_of_moments_and_once_for_each(cluster: Cluster):
    cluster.run_for(60_000)
    called = []
    plot = LivePlot(
        cluster, lambda state: called.append(state.now_ms) or {"time": state.now_ms, "gap": None}
    )
    cluster.run_for(1_000)
    data = plot.data
    assert list(data["time"]) == list(data["at_ms"])
    assert data["gap"].isna().all()
    earlier = [at_ms for at_ms in called if at_ms < 61_300]
    assert MAX_MOMENTS / 2 <= len(earlier) == len(set(earlier)) <= MAX_MOMENTS


def test_zooming_in_adds_moments(cluster: Cluster):
    plot = LivePlot(cluster, lambda _: {"one": 1})
    before = len(plot.data)
    plot._on_message(plot, {"type": "ZoomPlot", "span": [100, 110.5]}, [])
    assert plot.data["at_ms"].between(100, 110.5).sum() > 100
    plot._on_message(plot, {"type": "ZoomPlot", "span": None}, [])
    assert len(plot.data) == before


def test_frames_are_sent_only_by_its_pacer_and_only_the_latest(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    ticks, states = [], []
    monkeypatch.setattr(live_plot, "start_pacer", ticks.append)
    plot = LivePlot(cluster, "commit_index")
    plot.observe(lambda change: states.append(change.new["moment"]), "state")
    for _ in range(5):
        cluster.run_for(100)
        plot._player.publish()
    assert ticks[0](False) >= 1 / 4
    assert states == ["1,800 ms"]
    plot.close()
    assert ticks[0](False) is None


@pytest.mark.parametrize(
    "function, said",
    [
        (
            lambda state: {"term": state.servers[state.leader].current_term},
            "ServerNotFound: no server None",
        ),
        (lambda _: 3, "it returned 3; return a dict"),
        (lambda _: {"leader": "S1"}, "'leader' is 'S1'; give a number"),
        (lambda state: {f"at {state.now_ms}": 1}, "more than 18 names"),
    ],
)
def test_a_mistake_in_the_function_is_shown_in_place_and_the_lab_goes_on(
    cluster: Cluster, function, said: str
):
    with Lab(cluster) as lab:
        plot = LivePlot(cluster, function)
        wait_until(lambda: said in plot.state.get("problem", "") and cluster.now_ms > 1_310)
        assert lab.playing
        assert lab.notice == ""


def test_styles_and_traces_of_the_user_are_sent_and_stay(cluster: Cluster):
    plot = LivePlot(cluster, "commit_index")
    sent(plot)
    plot.figure.update_layout(height=333).update_traces({"line_width": 9}, {"name": "S1"})
    plot.figure.add_scatter(x=[0], y=[1], name="mine")
    wait_until(lambda: sent(plot)["data"][-1]["name"] == "mine")
    write(cluster, "x", "2")
    wait_until(lambda: plot.state["moment"] == "1,600 ms")
    traces = {trace["name"]: trace for trace in sent(plot)["data"]}
    assert (sent(plot)["layout"]["height"], traces["S1"]["line"]["width"]) == (333, 9)
    assert "mine" in traces


@pytest.mark.parametrize("what", [None, "logs", "commit_index", "kv_store", lambda _: {"one": 1}])
def test_a_paused_plot_is_drawn_again_only_after_the_user_has_changed_it(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch, what
):
    ticks = []
    monkeypatch.setattr(live_plot, "start_pacer", ticks.append)
    plot = LivePlot(cluster, what)

    def drawings_in_three_seconds() -> int:
        with patch.object(plot, "view_state", wraps=plot.view_state) as view_state:
            for second in range(3):
                plot.beat(second)
                ticks[0](False)
        return view_state.call_count

    drawings_in_three_seconds()
    assert drawings_in_three_seconds() == 0
    plot.layout.height = "800px"
    assert drawings_in_three_seconds() == 1
    assert sent(plot)["layout"]["height"] == 800
    figure = plot.figure
    drawings_in_three_seconds()
    figure.update_layout(title="Mine")
    assert drawings_in_three_seconds() == 1
    assert sent(plot)["layout"]["title"]["text"] == "Mine"


def test_running_its_cell_again_leaves_one_plot(cluster: Cluster, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(cell_outputs, "has_kernel", lambda: True)
    plots = []
    for execution in ("first", "second"):
        monkeypatch.setattr(
            cell_outputs, "current_execution", lambda execution=execution: ("cell", execution)
        )
        plots.append(LivePlot(cluster))
    assert [plot.comm is None for plot in plots] == [True, False]
    assert plots[0].code is plots[1].code
    assert plots[0].data.equals(plots[1].data)
    plots[1].close()
    assert cluster not in _players


@pytest.mark.parametrize(
    "what, said",
    [
        ("log", 'give "logs", "commit_index"'),
        (["logs"], "can't be plotted"),
        (dict, "one argument"),
    ],
)
def test_other_arguments_are_refused(cluster: Cluster, what: object, said: str):
    with pytest.raises(ConfigError, match=said):
        LivePlot(cluster, what)
    with pytest.raises(ConfigError, match="is not a run"):
        LivePlot(what)
    assert cluster not in _players


def test_a_recording_alone_is_shown_at_its_end(cluster: Cluster):
    assert LivePlot(cluster.recording, "commit_index").data.at_ms.max() == cluster.now_ms


def test_a_height_that_the_user_has_chosen_stays_when_a_server_is_added(cluster: Cluster):
    plot = LivePlot(cluster)
    plot.figure.update_layout(height=700)
    cluster.create_server()
    assert plot.figure.layout.height == 700


@pytest.mark.real_time
def test_an_endless_function_is_stopped_and_not_called_again(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr("widgets.view_data.samples.RULE_TIMEOUT_S", 0.1)
    calls = []

    def endless(state):
        calls.append(state)
        while True:
            pass

    plot = LivePlot(cluster, endless)
    wait_until(lambda: plot.state)
    assert "has not returned" in plot.state["problem"]
    assert len(calls) == 1


def test_plotly_is_in_the_shared_script_and_the_class_stays_unchanged(cluster: Cluster):
    plot = LivePlot(cluster)
    own_script = read_assets("js/dist/live_plot.js")
    assert LivePlot._bundle == own_script
    assert plot.code._esm.startswith("window.rlPackedPlotly")
    assert plot.code._esm.endswith(own_script)


def test_without_plotly_a_function_is_drawn_as_plain_lines(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(live_plot, "find_spec", lambda _name: None)
    plot = LivePlot(cluster, lambda state: {"a < b": -2 if state.now_ms > 500 else None})
    wait_until(lambda: plot.state)
    picture = ET.fromstring(plot.state["figure"])
    assert {"a < b", "-3", "-1", "1,300 ms"} <= set(picture.itertext())
    [line] = picture.findall(".//{*}path")
    assert line.attrib["d"].startswith("M24")  # after the gap
    with pytest.raises(ModuleNotFoundError, match="needs plotly"):
        _ = plot.data
    commits = LivePlot(cluster, "commit_index")
    wait_until(lambda: commits.state)
    paths = ET.fromstring(commits.state["figure"]).findall(".//{*}path[@stroke]")
    assert len(paths) == 4, "a line for each server, and the leader's"


@pytest.mark.parametrize("height", [None, "700px"])
def test_logs_and_stores_stand_side_by_side_while_the_plot_is_wide(cluster: Cluster, height):
    for number in range(9):
        write(cluster, f"key{number}", "value")
    plot = LivePlot(cluster, layout={"height": height})
    for width_px in (1_900, 600, 720):
        layout = resized(plot, width_px).figure.layout
        is_wide = width_px > 700
        assert (layout.xaxis3.domain[1] < layout.xaxis2.domain[0]) == is_wide
        assert (layout.yaxis3.domain[0] < layout.yaxis2.domain[1]) == is_wide
        assert layout.yaxis.domain[1] < min(layout.yaxis2.domain[0], layout.yaxis3.domain[0])
        assert layout.annotations[1].x == layout.xaxis2.domain[0]
        assert height in (None, f"{layout.height}px")
        assert plot.data["key"].nunique() == 10 or not is_wide
