"""A live plot beside a docked lab in a real JupyterLab."""

import re
from itertools import pairwise

from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, opened, wait_until
from browser.notebook_page import DARK, put, run_all, use_theme

PAUSED = """from raftcore import Cluster
from widgets import Lab, LivePlot
cluster = Cluster(size=3, seed=1)
cluster.run_for(2_000)
lab = Lab(cluster, playing=False)"""
BUSY = """from raftcore import Cluster
from widgets import Lab, LivePlot
cluster = Cluster(seed=7)
cluster.start_workload(rate=5)
cluster.start_nemesis("crash", every_ms=2_000)
cluster.run_for(20_000)
lab = Lab(cluster, playing=False)"""
# Any other figure in the notebook may bring its own copy of plotly.js.
LOAD_ANOTHER_PLOTLY = """async () => {
    const packed = await fetch(`data:application/gzip;base64,${window.rlPackedPlotly}`);
    const unpacked = packed.body.pipeThrough(new DecompressionStream("gzip"));
    const code = await new Response(unpacked).text();
    await import(URL.createObjectURL(new Blob([code], { type: "text/javascript" })));
}"""

# In one step, since the plot is drawn again when the kernel has learned its width.
TITLE_TOPS = """(plot) => [0, 1, 2].map((index) =>
    plot.querySelector(`.annotation[data-index="${index}"]`).getBoundingClientRect().top)"""

# The leaders' lines come after the trace that marks the end of the servers' lines.
END_OF_LINES_MS = """(figure) =>
    figure._fullData.findLast((trace) => !trace.name.startsWith("leaders")).x[0]"""

# The next drawing seems to take a minute, so the rest after it outlasts the test.
SLOW_DOWN_ONE_DRAWING = """async () => {
    const plotly = await window.rlLoadedPlotly;
    const react = plotly.react;
    plotly.react = (...parameters) => {
        plotly.react = react;
        const drawing = react(...parameters);
        const later = performance.now() + 60_000;
        performance.now = () => later;
        queueMicrotask(() => delete performance.now);
        window.hasDrawnSlowly = true;
        return drawing;
    };
}"""


def hover_over_first_entry(plot: Locator) -> str:
    plot.page.mouse.move(0, 0)
    # The first box is the band above the entries.
    plot.locator(".x3y3 .barlayer .point").nth(1).hover(force=True)
    return plot.locator(".hoverlayer").text_content() or ""


def fills_of_hover_box(plot: Locator) -> list[str]:
    plot.page.mouse.move(0, 0)
    plot.get_by_role("figure").hover()
    box = plot.locator(".hoverlayer .legend .bg")
    return list(box.evaluate_all("(found) => found.map((it) => getComputedStyle(it).fill)"))


def moment_ms(view: Locator) -> int:
    times = re.findall(r"([\d,]+)\sms(?!/s)", view.inner_text())
    return int(times[0].replace(",", ""))


def time_shown(plot: Locator) -> list[float]:
    return list(plot.get_by_role("figure").evaluate("(figure) => figure.layout.xaxis.range"))


def test_a_plot_follows_the_lab_with_hover_and_a_zoom_that_stays(notebook: Page):
    page = opened(notebook, f"{PAUSED}.dock()", "LivePlot(cluster)")
    plot = page.locator(".rl-live-plot")
    expect(plot).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    tops = plot.evaluate(TITLE_TOPS)
    assert tops[1] < tops[2], "the title of the empty stores is in their place"
    plot.evaluate("(view) => view.style.setProperty('--rl-soft', 'rgb(1, 2, 3)')")
    commit_bar = plot.locator(".x3y3 .barlayer .point path[style*='fill-opacity: 1']").last
    expect(commit_bar).to_have_css("fill", "rgb(1, 2, 3)")
    plot.evaluate("(view) => view.style.removeProperty('--rl-soft')")
    wait_until(page, lambda: "S1, index 1, term 1" in hover_over_first_entry(plot))

    area = plot.locator(".xy > .nsewdrag").bounding_box()
    # The zoom begins well after the last commit. With that in view, the lines would end early.
    page.mouse.move(area["x"] + 100, area["y"] + 50)
    page.mouse.down()
    page.mouse.move(area["x"] + 200, area["y"] + 50, steps=5)
    page.mouse.up()
    wait_until(page, lambda: time_shown(plot)[1] < 1_500)
    zoomed = time_shown(plot)
    page.evaluate(LOAD_ANOTHER_PLOTLY)
    button(page, "play").click()
    wait_until(page, lambda: plot.get_by_role("figure").evaluate(END_OF_LINES_MS) > 2_020)
    assert time_shown(plot) == zoomed

    expect(plot.get_by_text("leads term 1").last).to_be_visible(timeout=LIMIT_MS)

    use_theme(page, DARK)
    expect(plot.get_by_text("Commit index", exact=True)).to_have_css(
        "fill", re.compile(r"srgb 0\.9")
    )
    run_all(page)
    expect(plot).to_have_count(1, timeout=LIMIT_MS)
    expect(plot).to_contain_text("Commit index", timeout=LIMIT_MS)


def test_the_default_plot_of_a_busy_run_fits_beside_a_docked_lab(notebook: Page):
    page = opened(notebook, f"{BUSY}.dock()", "LivePlot(cluster)")
    plot = page.locator(".rl-live-plot")
    expect(plot).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    notebook_px = plot.evaluate("(view) => view.closest('.jp-Notebook').clientHeight")
    wait_until(page, lambda: plot.bounding_box()["height"] <= notebook_px)
    page.set_viewport_size({"width": 1_366, "height": 1_000})
    wait_until(page, lambda: plot.bounding_box()["height"] > notebook_px)


def test_a_slow_plot_catches_up_when_the_lab_is_paused(notebook: Page):
    page = opened(notebook, f"{PAUSED}.dock()", "LivePlot(cluster, 'commit_index')")
    plot = page.locator(".rl-live-plot")
    moment = plot.locator(".rl-live-plot-moment")
    expect(plot).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    button(page, "play").click()
    expect(moment).not_to_have_text("2,000 ms", timeout=LIMIT_MS)
    page.evaluate(SLOW_DOWN_ONE_DRAWING)
    page.wait_for_function("window.hasDrawnSlowly", timeout=LIMIT_MS)
    playback = page.locator(".rl-lab-playback")
    wait_until(page, lambda: moment_ms(playback) > moment_ms(moment) + 10)

    button(page, "pause").click()

    wait_until(page, lambda: abs(moment_ms(playback) - moment_ms(moment)) <= 1)


def test_a_slow_plot_follows_the_scrubber_of_a_paused_lab(notebook: Page):
    page = opened(notebook, f"{PAUSED}.dock()", "LivePlot(cluster, 'commit_index')")
    expect(page.locator(".rl-live-plot")).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    moment = page.locator(".rl-live-plot-moment")
    for at_ms in (900, 700, 500):
        page.evaluate(SLOW_DOWN_ONE_DRAWING)
        page.locator(".rl-lab [data-do=go]").fill(str(at_ms))
        expect(moment).to_have_text(f"{at_ms} ms of 2,000 ms", timeout=LIMIT_MS)


def test_a_plot_takes_the_size_of_its_view_also_in_a_tab_that_was_hidden(notebook: Page):
    tabs = """from ipywidgets import Label, Tab
Tab([Label("first"), LivePlot(cluster, "logs")], titles=["first", "the plot"])"""
    put(notebook, PAUSED, tabs)
    notebook.get_by_role("tab", name="the plot").click()
    plot = notebook.locator(".rl-live-plot")
    expect(plot).to_contain_text("no-op", timeout=3 * LIMIT_MS)
    plot.evaluate("(view) => Object.assign(view.style, { width: '300px', height: '250px' })")
    picture = plot.locator(".main-svg").first
    expect(picture).to_have_attribute("width", "300", timeout=LIMIT_MS)
    expect(picture).to_have_attribute("height", "250")
    plot.evaluate("(view) => Object.assign(view.style, { width: '1200px' })")
    expect(plot.get_by_text("no-op").first).to_have_css("font-size", "14px", timeout=LIMIT_MS)


def test_a_plot_that_is_shown_twice_suits_the_narrower_place(notebook: Page):
    twice = """from ipywidgets import VBox
plot = LivePlot(cluster, "commit_index")
VBox([plot, plot])"""
    put(notebook, PAUSED, twice)
    views = notebook.locator(".rl-live-plot")
    expect(views.last).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    views.evaluate_all("(all) => all.forEach((view) => { view.style.width = '600px' })")
    label = views.first.locator(".xtick text").first
    expect(label).to_have_css("font-size", "12px", timeout=LIMIT_MS)
    # the wider one reports last
    views.first.evaluate("(view) => { view.style.width = '900px' }")
    expect(views.first.locator(".main-svg").first).to_have_attribute("width", "900")
    views.last.evaluate("(view) => { view.style.width = '1200px' }")
    expect(views.last.locator(".main-svg").first).to_have_attribute("width", "1200")
    for view in views.all():
        expect(view.locator(".xtick text").first).to_have_css("font-size", "13px", timeout=LIMIT_MS)


def test_our_styles_reach_plotlys_text_hover_box_and_buttons(notebook: Page):
    put(notebook, PAUSED, 'LivePlot(cluster, lambda it: {"sent": len(it.view.messages)})')
    plot = notebook.locator(".rl-live-plot")
    expect(plot.locator(".xtick text").first).to_be_visible(timeout=3 * LIMIT_MS)
    plot.evaluate("(view) => view.style.setProperty('--rl-ink', 'rgb(1, 2, 3)')")
    plot.evaluate("(view) => view.style.setProperty('--rl-soft', 'rgb(7, 8, 9)')")
    plot.evaluate("(view) => view.style.setProperty('--rl-panel', 'rgb(4, 5, 6)')")

    expect(plot.locator(".annotation-text tspan")).to_have_css("fill", "rgb(1, 2, 3)")
    expect(plot.locator(".xtick text").first).to_have_css("fill", "rgb(7, 8, 9)")
    expect(plot.locator(".rl-live-plot-moment")).to_have_css("right", "120px")
    wait_until(notebook, lambda: fills_of_hover_box(plot) == ["rgb(4, 5, 6)"])


def test_the_times_of_a_narrow_plot_do_not_overlap(notebook: Page):
    narrow = "cluster.run_for(2_200)\nLivePlot(cluster, 'commit_index', layout={'width': '260px'})"
    put(notebook, PAUSED, narrow)
    labels = notebook.locator(".rl-live-plot .xtick text")
    labels.first.wait_for(timeout=3 * LIMIT_MS)

    def are_apart() -> bool:
        boxes = labels.evaluate_all("(all) => all.map((it) => it.getBoundingClientRect().toJSON())")
        gaps = [after["left"] - before["right"] for before, after in pairwise(boxes)]
        return bool(gaps) and min(gaps) > 0

    wait_until(notebook, are_apart)


def test_a_long_run_is_shown_in_part_after_a_zoom_and_whole_after_a_click(notebook: Page):
    busy_run = "cluster.start_workload()\ncluster.run_for(13_000)"
    put(notebook, PAUSED, f"{busy_run}\nLivePlot(cluster, 'commit_index')")
    plot = notebook.locator(".rl-live-plot")
    expect(plot).to_contain_text("Commit index", timeout=3 * LIMIT_MS)
    figure = plot.get_by_role("figure")
    area = plot.locator(".xy > .nsewdrag")
    area.drag_to(
        area, source_position={"x": 50, "y": 50}, target_position={"x": 150, "y": 50}, force=True
    )
    kernel_knows_zoom = "(figure) => figure.layout.xaxis.autorangeoptions.minallowed > 3000"
    wait_until(notebook, lambda: figure.evaluate(kernel_knows_zoom))

    def zoom_out() -> list[float]:
        area.dblclick(force=True)  # A busy browser may take it for two single clicks.
        return time_shown(plot)

    wait_until(notebook, lambda: zoom_out() == [3_000, 15_000])
    plot.get_by_role("button", name="Whole run").click()
    wait_until(notebook, lambda: time_shown(plot) == [0, 15_000])
