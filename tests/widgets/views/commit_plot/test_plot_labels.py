"""Commit plots give each server's commit index, and show a small difference after a long run."""

import re
from contextlib import closing
from itertools import pairwise
from random import Random
from xml.etree import ElementTree as ET

import pytest

from raftcore import Cluster
from widgets import CommitPlot, LivePlot, figures
from widgets.views.commit_plot.constants import QUIET_MS
from widgets.views.commit_plot.plot_labels import commit_labels
from widgets.views.commit_plot.time_axis import TimeAxis


def read_labels(texts) -> dict[str, int]:
    """Each name with the last number before it, as a person reads the labels."""
    commits = {}
    index = -1
    for word in re.sub("<[^>]*>", " ", " ".join(texts)).split():
        if word.isdigit():
            index = int(word)
        else:
            commits[word] = index
    return commits


@pytest.mark.parametrize("size, seed", [(5, 1), (9, 2), (9, 3)])
def test_every_plot_labels_each_running_server_with_its_commit_index(size: int, seed: int):
    cluster = Cluster(size=size, seed=seed)
    cluster.client().set("k", 0)
    crashed, *isolated = Random(seed).sample(cluster.followers, size // 2)
    cluster.crash(crashed)
    for name in isolated:
        cluster.isolate(name)
        cluster.client().set("k", name)
    cluster.run_for(100)
    servers = cluster.view.servers.values()
    commits = {server.id: server.commit_index for server in servers if server.alive}
    with closing(LivePlot(cluster)) as live, closing(CommitPlot(cluster)) as plot:
        for figure in (figures.timeline(cluster), figures.commit_index(cluster), live.figure):
            (labels,) = figure.select_traces({"name": "names at the ends"})
            assert read_labels(labels.text) == commits
        bottom, top = live.figure.layout.yaxis.range
        assert all(upper > lower for upper, lower in pairwise([top, *labels.y, bottom]))
        for widget in (live, plot):
            picture = ET.fromstring(widget.static_svg(cluster.view))
            texts = picture.iterfind(".//{*}text")
            end_texts = [text.text or "" for text in texts if float(text.attrib["x"]) > 400]
            assert commits.items() <= read_labels(end_texts).items()


def test_a_live_plot_follows_the_last_seconds_until_the_whole_run_is_requested():
    cluster = Cluster(size=3, seed=7)
    for number in range(150):
        cluster.client().set("k", number)
    for number in range(6):
        cluster.client().set("k", number)
        cluster.run_for(2_100)
    cluster.isolate(cluster.followers[0])
    for number in range(3):
        cluster.client().set("k", number)
    cluster.run_for(200)
    with closing(LivePlot(cluster, "commit_index")) as plot:
        layout = plot.figure.layout
        assert layout.xaxis.autorangeoptions.minallowed == pytest.approx(cluster.now_ms - 12_000)
        bottom, top = layout.yaxis.range
        assert top - bottom < 15
        plot._on_message(plot, {"type": "ZoomPlot", "span": [9_000, 9_500]}, [])
        assert plot.figure.layout.xaxis.labelalias["9,100 ms"] == "9.1 s"
        plot._on_message(plot, {"type": "ZoomPlot", "span": None}, [])
        assert "9,100 ms" not in plot.figure.layout.xaxis.labelalias
        heights = re.findall(r'([\d.]+)H[\d.]+"', plot.static_svg(cluster.view))
        assert max(map(float, heights)) - min(map(float, heights)) > 40

        plot._on_message(plot, {"type": "ShowWholeRun", "is_on": True}, [])
        layout = plot.figure.layout
        assert layout.xaxis.autorangeoptions.minallowed == 0
        assert layout.yaxis.range[0] <= 0
        assert ">0 s<" in plot.static_svg(cluster.view)


def test_a_majority_whose_names_do_not_fit_still_has_a_word():
    commits = {f"S{number}": 371 for number in range(3, 10)} | {"S1": 326, "S2": 374}
    rows = commit_labels(commits, 9, lambda index: 380 - index, (0, 100))
    assert [row.number for row in rows if row.names] == ["374", "371", "326"]


def test_a_rounding_error_is_not_skipped_time():
    assert not TimeAxis([(0, None)], QUIET_MS + 1e-9).cuts


@pytest.mark.parametrize("size", range(1, 6))
def test_up_to_five_servers_with_one_value_are_named_at_its_height(size: int):
    cluster = Cluster(size=size)
    cluster.run_for(100)
    with closing(LivePlot(cluster, lambda view: dict.fromkeys(view.servers, 7))) as plot:
        (labels,) = plot.figure.select_traces({"name": "names at the ends"})
    assert list(labels.y) == [7]
    assert "<br>" not in labels.text[0]


@pytest.mark.parametrize("height_px", [220, 260, 400])
@pytest.mark.parametrize("crashes", [0, 2])
def test_a_commit_plot_is_drawn_for_its_height_so_no_text_is_squeezed(height_px: int, crashes: int):
    cluster = Cluster(seed=7)
    for _ in range(crashes):
        cluster.crash(cluster.run_until_elected())
    cluster.client().set("k", 1)
    with closing(LivePlot(cluster, "commit_index", layout={"height": f"{height_px}px"})) as plot:
        assert plot.figure.layout.height == height_px
