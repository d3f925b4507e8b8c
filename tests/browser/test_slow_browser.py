"""What keeps the lab responsive in a slow browser. `make bench` measures the effect."""

import json
from pathlib import Path

from playwright.sync_api import Browser, Page, expect

from browser.lab_page import LIMIT_MS, opened
from browser.notebook_page import EXECUTE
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
