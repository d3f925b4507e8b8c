"""What keeps the lab responsive in a slow browser. `make bench` measures the effect."""

import json
from pathlib import Path

from playwright.sync_api import Browser, Page, expect

from browser.lab_page import LIMIT_MS, opened
from browser.notebook_page import DARK, EXECUTE, use_theme
from widgets.assets import read_assets

WRITE = """
def write(*numbers):
    for number in numbers:
        cluster.submit(f"SET k{number % 3} {number}")
        cluster.run_for(500)  # until the followers have applied it too
"""
LAB = f"""
from raftcore import Cluster
from widgets import Lab
{WRITE}
cluster = Cluster(size=5, seed=7)
cluster.run_until(lambda cluster: cluster.leader)
write(*range(30))
lab = Lab(cluster).dock()
lab.pause()
"""
WIDGETS = Path(__file__).parents[2] / "widgets"
INVALIDATIONS = "disabled-by-default-devtools.timeline.invalidationTracking"
# A callback that is requested by another one runs only after the page has been painted.
NOTE_LATE_VIEWS = """(lab) => {
    const request = window.requestAnimationFrame;
    const observer = new MutationObserver(() => {});
    observer.observe(lab, { subtree: true, childList: true, characterData: true });
    const views = { prompt: [], late: [] };
    let isInFrame = false;
    window.requestAnimationFrame = (callback) => {
        const names = isInFrame ? views.late : views.prompt;
        return request((now) => {
            isInFrame = true;
            callback(now);
            isInFrame = false;
            for (const { target } of observer.takeRecords())
                names.push(target.parentElement?.closest(".rl-view")?.classList[1]);
        });
    };
    return () => {
        window.requestAnimationFrame = request;
        observer.disconnect();
        return views;
    };
}"""


def write_and_wait(page: Page, number: int) -> None:
    assert page.evaluate(EXECUTE, [f"write({number})", LIMIT_MS]) == "ok"
    values = page.locator(".rl-kv [data-key]")
    expect(values).to_contain_text([str(number)], timeout=LIMIT_MS)


def test_a_frame_does_not_restyle_the_elements_around_the_lab(notebook: Page, browser: Browser):
    opened(notebook, LAB)
    # One rule can slow the whole page, and a view's styles stay there after the view is gone.
    sheets = [path for path in WIDGETS.rglob("*.css") if path.parent.name != "page"]
    styles = notebook.add_style_tag(content=read_assets(*map(str, sorted(sheets))))
    write_and_wait(notebook, 100)
    browser.start_tracing(page=notebook, categories=[INVALIDATIONS])
    try:
        write_and_wait(notebook, 101)
    finally:
        events = json.loads(browser.stop_tracing())["traceEvents"]
        styles.evaluate("node => node.remove()")
    restyled = [
        event["args"]["data"]["nodeName"]
        for event in events
        if event["name"] == "StyleRecalcInvalidationTracking"
    ]
    assert restyled  # the trace works; which cells it names depends on the number of frames
    assert [name for name in restyled if "jupyterlab-sidecar" in name] == []


def test_a_write_is_drawn_without_a_second_paint_and_with_few_elements(notebook: Page):
    opened(notebook, LAB)
    write_and_wait(notebook, 100)
    stop = notebook.locator(".rl-lab").evaluate_handle(NOTE_LATE_VIEWS)
    try:
        write_and_wait(notebook, 101)
    finally:
        views = stop.evaluate("stop => stop()")
    assert set(views["late"]) <= {"rl-ring"}  # only the ring is animated
    assert "rl-kv" in views["prompt"]

    cells = notebook.locator(".rl-log td[data-index]")
    assert cells.locator("*").count() == cells.count() > 0


def test_the_answer_stays_clear_of_the_tabs_when_the_theme_changes(notebook: Page):
    opened(notebook, LAB, "lab.play()")
    use_theme(notebook, DARK)
    answer = notebook.locator(".rl-answer-line").bounding_box()
    tabs = notebook.locator(".rl-drawer .rl-view").bounding_box()
    assert answer["x"] + answer["width"] <= tabs["x"] + 8  # the tabs' own padding
