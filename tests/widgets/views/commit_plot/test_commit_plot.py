"""The commit plot: its lines are what the servers had at each moment, and their size does not grow
with the run.
"""

import re
from contextlib import closing
from random import Random

import pytest
from helpers.screen_runs import SCREEN_RUNS
from helpers.seeds import seeds

from raftcore import Cluster, Config
from widgets import CommitPlot, LivePlot, LogGrid
from widgets.figures import commit_index, timeline
from widgets.palette import term_line_colour
from widgets.play.frame import Frame, LabState
from widgets.view_data.series import STEP_MS, Step
from widgets.views.commit_plot.commit_lines import BUSY_STEPS
from widgets.views.commit_plot.time_axis import SPAN_MS, TimeAxis


def plotted(cluster: Cluster, at_ms: float | None = None) -> CommitPlot:
    plot = CommitPlot()
    view = cluster.trace.view_at(cluster.now_ms if at_ms is None else at_ms)
    plot.show(Frame(view=view, trace=cluster.trace, end_ms=cluster.now_ms))
    return plot


def lanes_of(cluster: Cluster) -> dict[str, list[str]]:
    """The longest label of each bar, by the names of its lane."""
    return {
        " ".join(lane["servers"]): [bar["labels"][0] for bar in lane["bars"]]
        for lane in plotted(cluster).drawing["lanes"]
    }


def picture_text(cluster: Cluster) -> str:
    return "|".join(
        re.findall(r">([^<>]+)</t(?:ext|span)>", plotted(cluster).static_svg(cluster.view))
    )


def index_at(steps: list[Step], at_ms: float) -> int | None:
    return [index for begin_ms, index in steps if begin_ms <= at_ms][-1]


def partitioned() -> Cluster:
    cluster = Cluster(seed=2)
    cluster.client("C1").set("x", 1)
    cluster.run_for(200)
    cluster.isolate(next(name for name in cluster.server_ids if name != cluster.leader))
    cluster.client("C1").set("x", 2)
    cluster.run_for(200)
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize("seed", seeds(2, weekly=4))
def test_the_lines_agree_with_the_servers_under_faults_and_snapshots(seed: int):
    cluster = Cluster(seed=seed, config=Config(snapshot_every=4))
    cluster.start_workload()
    cluster.start_nemesis(every_ms=SPAN_MS / 10)
    cluster.run_for(SPAN_MS)
    lines = plotted(cluster).drawing["lines"]
    assert any(index is None for line in lines for _, index in line["commits"]), (
        "a server has crashed"
    )
    for step in range(1, int(SPAN_MS / STEP_MS)):
        view = cluster.trace.view_at(step * STEP_MS - 1e-6)
        for line in lines:
            server = view.servers[line["server"]]
            index = index_at(line["commits"], view.at_ms)
            if not server.alive:
                assert index is None
            else:
                assert index == server.commit_index


def test_a_crashed_server_has_no_label_and_overlapping_faults_have_a_lane_each():
    cluster = partitioned()
    cluster.crash("S5")
    plot = plotted(cluster)
    assert list(plot.state["commits"]) == ["S1", "S2", "S3", "S4"]
    assert lanes_of(cluster) == {"S1": ["cut off"], "S2": ["leads term 1"], "S5": ["down"]}


def test_two_leaders_and_the_partition_have_the_same_bars_in_lab_picture_and_figure():
    cluster = SCREEN_RUNS[2]()
    plot = plotted(cluster)
    bars = [bar for lane in plot.drawing["lanes"] for bar in lane["bars"]]
    assert {bar["term"] for bar in bars} == {
        None,
        *(one.current_term for one in cluster.view.leaders),
    }
    assert [bar["kind"] for bar in bars].count("cut") == 2
    (drawn,) = commit_index(cluster).select_traces({"name": "leaders and faults"})
    for bar, hover in zip(bars, drawn.hovertext, strict=True):
        assert all(label in hover for label in bar["labels"][0].split(", "))
        assert bar["labels"][-1] in picture_text(cluster)


@pytest.mark.parametrize("wait_ms", [13_000, 70_000])
@pytest.mark.parametrize("writes_after", [0, 1])
def test_no_plot_forgets_while_nothing_happens(wait_ms: float, writes_after: int):
    cluster = partitioned()  # The isolated server campaigns in vain all the time.
    cluster.run_for(wait_ms)
    for _ in range(writes_after):
        cluster.client("C1").set("x", 3)
    picture = plotted(cluster).static_svg(cluster.view)
    assert ">0 s<" in picture
    assert "skipped" in picture
    with closing(LivePlot(cluster, "commit_index")) as live:
        assert picture in live.static_svg(cluster.view)
        span = live.figure.layout.xaxis.autorangeoptions
        assert span.minallowed == 0
        assert (span.maxallowed == cluster.now_ms) == bool(writes_after)


@pytest.mark.parametrize("seed", seeds(2, weekly=6))
def test_playing_and_jumping_give_the_same_picture_and_no_cut_hides_a_change(seed: int):
    random = Random(seed)
    cluster = Cluster(size=3, seed=seed)
    for _ in range(8):
        cluster.client().set("x", 1)
        name = random.choice(cluster.server_ids)
        for action in (cluster.crash, cluster.restart):
            action(name)
            cluster.run_for(random.choice([300, 1_200, 6_000]))
    plot = CommitPlot()
    for at_ms in range(0, int(cluster.now_ms), 470):
        view = cluster.trace.view_at(at_ms)
        plot.show(Frame(view=view, trace=cluster.trace, end_ms=cluster.now_ms))
        assert plot.static_svg(view) == plotted(cluster, at_ms).static_svg(view)
        for cut in TimeAxis(plot.drawing["quiet"], at_ms).cuts:
            before, after = (
                [(it.alive, it.commit_index) for it in cluster.trace.view_at(ms).servers.values()]
                for ms in cut
            )
            assert before == after


def test_servers_that_agree_share_a_line():
    cluster = Cluster(seed=2)
    cluster.run_for(100)
    assert len(set(re.findall('<path d="(.*?)"', plotted(cluster).static_svg(cluster.view)))) == 1


@pytest.mark.parametrize("down_ms", [0, 100])
def test_a_restarted_server_begins_at_0_in_every_plot(down_ms: float, subtests: pytest.Subtests):
    cluster = partitioned()
    name = next(it for it in ("S2", "S3") if it != cluster.leader)
    crashed_ms = cluster.now_ms
    cluster.crash(name)
    cluster.run_for(down_ms)
    cluster.restart(name)
    cluster.run_for(200)
    plot = plotted(cluster)
    (line,) = (it for it in plot.drawing["lines"] if it["server"] == name)
    assert [index for at_ms, index in line["commits"] if at_ms >= crashed_ms][-2:] == [0, 4]
    assert line["restarts"] == [(crashed_ms + down_ms, 0)]
    live = LivePlot(cluster, "commit_index")
    figures = {
        "live": live.figure,
        "commit_index": commit_index(cluster),
        "timeline": timeline(cluster),
    }
    for case, figure in figures.items():
        with subtests.test(case):
            (rings,) = figure.select_traces({"name": "restarts"})
            assert list(zip(rings.x, rings.y, strict=True)) == line["restarts"]
    assert live.static_svg(cluster.view).count("<circle") == 1
    live.close()
    assert plot.static_svg(cluster.view).count("<circle") == 1
    assert "<circle" not in plot.static_svg(cluster.trace.view_at(crashed_ms - 1))


def test_in_the_static_picture_close_faults_name_their_servers():
    cluster = Cluster(seed=2)
    cluster.run_for(4_000)
    cluster.partition(["S1", "S4"], ["S2", "S3", "S5"])
    cluster.run_for(200)
    cluster.heal()
    cluster.crash("S2")
    cluster.pause("S3")
    cluster.run_for(300)
    cluster.isolate("S4")
    cluster.run_for(300)
    assert re.search(
        r"S1\|cut off.*S2\|leads.*down.*S3\|paused.*S4\|cut off", picture_text(cluster)
    )


def test_in_the_past_the_labels_are_those_of_that_moment():
    assert set(plotted(partitioned(), at_ms=100).state["commits"].values()) == {0}


def test_only_the_seconds_before_the_moment_are_sent():
    cluster = Cluster(size=3, seed=1)
    for _ in range(60):
        cluster.client("C1").set("x", 1)
        cluster.run_for(500)
    for line in plotted(cluster, at_ms=15_000).drawing["lines"]:
        (first_ms, _), *_, (last_ms, _) = line["commits"]
        assert 15_000 - 2 * SPAN_MS < first_ms <= 15_000 - SPAN_MS
        assert 15_000 - 600 < last_ms <= 15_000


def test_the_static_picture_has_axes_a_shared_label_and_the_fault():
    cluster = partitioned()
    texts = re.findall(r">([^<>]+)</t(?:ext|span)>", plotted(cluster).static_svg(cluster.view))
    assert {
        "Commit index",
        "0",
        "4",
        "0 s",
        "0.2 s",
        f"cut off for {cluster.recording.faults.duration_ms.item() / 1000:.1f} s",
        "S1",
        "S2 S3 S4",
        "S5",
    } <= set(texts)


@pytest.mark.parametrize("first_ms, then_ms", [(10_000, 59_500), (100_000, 71_000)])
def test_in_a_long_run_the_lines_are_right_after_a_jump(first_ms: float, then_ms: float):
    cluster = Cluster(size=1, seed=1)
    while cluster.now_ms < 130_000:
        cluster.client("C1").set("x", 1)
        cluster.run_for(1_000)
    plot = plotted(cluster, first_ms)
    plot.show(
        Frame(view=cluster.trace.view_at(then_ms), trace=cluster.trace, end_ms=cluster.now_ms)
    )
    for at_ms in (then_ms - SPAN_MS + 1_000, then_ms):
        assert (
            index_at(plot.drawing["lines"][0]["commits"], at_ms)
            == cluster.trace.view_at(at_ms).servers["S1"].commit_index
        )


@pytest.mark.parametrize("count", [1, 2, 4])
def test_servers_that_are_isolated_together_are_all_named(count: int):
    cluster = Cluster(size=9, seed=1)
    names = cluster.server_ids[:count]
    for name in names:
        cluster.isolate(name)
    cluster.run_for(10)
    lanes = lanes_of(cluster)
    assert " ".join(lanes) == " ".join(names)
    assert list(lanes.values()) == [["cut off"]] * (count if count < 3 else 1)


def test_five_servers_with_the_same_fault_have_a_lane_each():
    cluster = Cluster(seed=1)
    for name in cluster.server_ids:
        cluster.set_clock_rate(name, 2)
    cluster.run_for(10)
    assert lanes_of(cluster) == {name: ["fast clock (2×)"] for name in cluster.server_ids}


def test_overlapping_faults_are_each_named_beside_their_server():
    cluster = Cluster(size=5, seed=11, pre_vote=True, leader_guard=True)
    leader = cluster.run_until_elected()
    cluster.start_workload(rate=10, read_share=0)
    cluster.run_for(1_400)
    fast, slow, isolated, lossy = cluster.followers
    cluster.set_link(leader, slow, delay_ms=(50, 70))
    cluster.set_link(fast, leader, delay_ms=(1, 2))
    cluster.run_for(500)
    cluster.isolate(isolated)
    cluster.run_for(400)
    cluster.set_link(leader, lossy, loss=0.1)
    cluster.run_for(1_600)
    text = picture_text(cluster)
    assert f"{isolated}|cut off for 2.0 s" in text
    assert f"{slow}|slow link from {leader}" in text
    assert f"{fast}|fast link to {leader}" in text
    assert f"{lossy}|lossy link from {leader}" in text


def test_an_even_split_names_its_sides_and_cuts_nobody_off():
    cluster = Cluster(size=4, seed=1)
    cluster.partition({"S1", "S2"})
    cluster.run_for(10)
    assert list(lanes_of(cluster).values()) == 2 * [["partition (S1 S2)"]] + 2 * [
        ["partition (S3 S4)"]
    ]


@pytest.mark.parametrize("action, label", [("isolate", "cut off"), ("pause", "paused")])
def test_a_leader_keeps_the_colour_of_its_term_in_an_outage(action: str, label: str):
    cluster = Cluster(seed=2)
    getattr(cluster, action)(cluster.run_until_elected())
    cluster.run_for(50)
    (lane,) = plotted(cluster).drawing["lanes"]
    assert lane["bars"][-1]["labels"] == [f"leads, {label}", label]
    assert lane["bars"][-1]["term"] == 1


def test_a_label_outside_its_bar_points_at_it():
    cluster = Cluster(seed=2)
    for _ in range(2):
        cluster.crash("S1")
        cluster.run_for(100)
        cluster.restart("S1")
        cluster.run_for(2_000)
    assert "S1|◂ was down|goes down ▸|" in picture_text(cluster)


def test_a_part_of_an_outage_has_no_duration():
    cluster = partitioned()
    for action in (cluster.crash, cluster.restart):
        action("S1")
        cluster.run_for(500)
    assert "S1|cut off|down for 0.5 s|cut off|" in picture_text(cluster)


def test_a_crash_with_an_immediate_restart_splits_the_bar_of_another_fault():
    cluster = partitioned()
    cluster.crash("S1")
    cluster.restart("S1")
    cluster.run_for(500)
    assert lanes_of(cluster)["S1"] == ["cut off", "down", "cut off"]


def test_a_busy_line_is_thinned_to_true_steps():
    cluster = Cluster(size=1, seed=1)
    cluster.start_workload(rate=100, read_share=0)
    cluster.run_for(SPAN_MS)
    (line,) = plotted(cluster).drawing["lines"]
    assert len(line["commits"]) < BUSY_STEPS
    assert line["commits"][-1][1] == cluster.view.servers["S1"].commit_index
    for at_ms, index in line["commits"]:
        assert index == cluster.trace.view_at(at_ms).servers["S1"].commit_index


def test_while_a_run_plays_the_plot_and_the_logs_show_the_same_moment():
    cluster = Cluster(seed=7)
    cluster.start_workload(rate=40)
    lab = LabState(playing=True)
    with closing(CommitPlot()) as plot, closing(LogGrid()) as logs:
        for number in range(20):
            cluster.run_for(100)
            frame = Frame(
                view=cluster.view, trace=cluster.trace, number=number, position=number, lab=lab
            )
            plot.show(frame)
            logs.show(frame)
            commits = {server["id"]: server["commit"] for server in logs.state["servers"]}
            assert plot.state["commits"] == commits
    assert all(commits.values())


def test_each_leader_has_a_line_of_its_own_that_never_falls():
    cluster = Cluster(seed=2)
    cluster.client().set("x", 1)
    cluster.isolate(cluster.leader)
    cluster.run_for(1_000)
    cluster.client("C2").set("x", 2)
    split_ms = cluster.now_ms
    leaders = {server.current_term: server.commit_index for server in cluster.view.leaders}
    assert len(leaders) == 2
    cluster.heal()
    cluster.run_for(500)

    plot = plotted(cluster)
    lines = {line["term"]: line["commits"] for line in plot.drawing["leader_lines"]}
    assert {term: index_at(steps, split_ms) for term, steps in lines.items()} == leaders
    assert index_at(lines[min(leaders)], cluster.now_ms) is None
    figures = commit_index(cluster), timeline(cluster)
    for term, last_index in leaders.items():
        colour = term_line_colour(term)
        assert colour in plot.static_svg(cluster.view)
        for figure in figures:
            (trace,) = figure.select_traces({"line.color": colour})
            indexes = [index for index in trace.y if index is not None]
            assert indexes == sorted(indexes)
            assert indexes[-1] == last_index


def test_a_deposed_leaders_line_leaves_out_what_it_commits_as_a_follower():
    cluster = Cluster(size=3, seed=2)
    cluster.client().set("x", 1)
    old_leader = cluster.servers[cluster.run_until_converged()]
    term, commit_index = old_leader.current_term, old_leader.commit_index
    write = cluster.submit("SET x 2")
    cluster.run_until(lambda: cluster.servers[cluster.followers[0]].last_index > commit_index)
    cluster.isolate(old_leader.id)
    write.result()
    cluster.heal()
    cluster.run_for(200)
    lines = {line["term"]: line["commits"] for line in plotted(cluster).drawing["leader_lines"]}
    assert max(index or 0 for _, index in lines[term]) == commit_index
