"""A stall of the browser, the kernel or the connection only delays the views.

Each stall hits a lab, a live plot, a story and a challenge in one notebook.
"""

import os
import signal

import pytest
from helpers.needs import needs_posix
from playwright.sync_api import Page, expect

from browser.jupyter_server import Jupyter
from browser.lab_page import LIMIT_MS, button, clock_ms, scroll_to_plot, wait_until
from browser.notebook_page import EXECUTE, put
from widgets.jupyter.dock_output import DOCKED_TEXT
from widgets.views.presence import MAX_SILENCE_S

STALL_MS = 1_000 * (MAX_SILENCE_S + 1)
"""Longer than the kernel waits for the browser, and than a view waits for the kernel."""

CELLS = (
    """from raftcore import Cluster
from widgets import Lab, LivePlot, Step, Story
from widgets.course import Challenge
lab = Lab(Cluster(size=3, seed=2))
lab""",
    'LivePlot(lab.cluster, "commit_index")',
    """past = Cluster(size=3)
past.run_for(20)
Story("A story", past, [Step(10, "The first step."), Step(20, "The second step.")])""",
    'Challenge("Two leaders", seed=3)',
)
# The next lab makes the shared models again, as the first lab of a kernel does.
CLOSE_SHARED_MODELS = """from widgets.views.shared_models import _models
for model in _models.values():
    model.close()"""
END_ALL_VIEWS = """from ipywidgets.widgets.widget import _instances
from widgets.views.base import View
for widget in list(_instances.values()):
    if isinstance(widget, View):
        widget.ended = "The test is over." """

BE_BUSY = "(ms) => { for (const start = performance.now(); performance.now() - start < ms; ); }"
# anywidget loads each model's script from a blob: the heartbeat's, a view's code, and that view's.
# It waits 2 s for a model, and 10 s for the code.
STALL_FIRST_SCRIPTS = f"""() => {{
    const create = URL.createObjectURL;
    let count = 0;
    URL.createObjectURL = (blob) => {{
        count += 1;
        if (count === 3) URL.createObjectURL = create;
        const isCode = blob.size > 5000; // heartbeat.js and view_loader.js are shorter
        if (isCode !== (count === 2)) console.error("the scripts load in another order");
        if (!isCode) ({BE_BUSY})(2200);
        // without a delay, a model's script may still win the race with anywidget's overdue timer
        const delayMs = isCode ? 15000 : 500;
        const delay = `await new Promise((resolve) => setTimeout(resolve, ${{delayMs}}));`;
        return create.call(URL, new Blob([delay, blob], {{ type: blob.type }}));
    }};
}}"""
DELAY_ALL_MODELS = """() => {
    const create = URL.createObjectURL;
    const delay = "await new Promise((resolve) => setTimeout(resolve, 2200));";
    URL.createObjectURL = (blob) => create.call(URL, new Blob([delay, blob], { type: blob.type }));
    window.endDelay = () => { URL.createObjectURL = create; };
}"""
PLACED_VIEWS = """from raftcore import Cluster
from widgets import Lab, Ring
lab = Lab(Cluster(size=3), playing=False)
display(lab, Ring(lab.cluster, layout={"width": "321px"}))"""

PAUSED_LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=3)
cluster.client().set("city", "Oslo")
lab = Lab(cluster, playing=False).dock()"""
# The kernel drops these messages itself, because a slow machine may not reach Jupyter's rate limit.
WRITE_WHILE_UPDATES_ARE_LOST = """import time
from unittest.mock import patch
from widgets import KvTable
(table,) = (view for view in lab._player.playhead.observers if isinstance(view, KvTable))
with patch.object(type(table.comm), "publish_msg"):
    cluster.client().set("city", "Bergen")
    cluster.run_for(200)
    while "Bergen" not in str(table.state) or "Oslo" in str(table.state):
        time.sleep(0.05)
    time.sleep(0.5)"""


@pytest.fixture
def page(notebook: Page) -> Page:
    """The notebook, before the first lab of its kernel."""
    execute(notebook, CLOSE_SHARED_MODELS)
    return notebook


def execute(page: Page, code: str) -> None:
    assert page.evaluate(EXECUTE, [code, LIMIT_MS]) == "ok"


def expect_playing(page: Page) -> None:
    lab = page.locator(".rl-lab").first
    lab.locator("[data-clock]").wait_for(timeout=LIMIT_MS)
    before = clock_ms(lab)
    wait_until(page, lambda: clock_ms(lab) > before)


def expect_all_to_work(page: Page) -> None:
    """No view is blank or covered, and each shows what happens next."""
    expect(page.locator(".rl-lab")).to_have_count(3, timeout=2 * LIMIT_MS)
    expect(page.locator(".rl-lab .lm-Widget:not(.widget-box):empty")).to_have_count(
        0, timeout=2 * LIMIT_MS
    )
    expect_playing(page)
    lab, story, challenge = page.locator(".rl-lab").all()
    button(lab, "pause").click()
    button(lab, "play").wait_for(timeout=LIMIT_MS)
    plot = scroll_to_plot(page)
    moment = plot.locator(".rl-live-plot-moment")
    wait_until(page, lambda: moment.inner_text() == f"{clock_ms(lab):,} ms")
    button(story, "story-next").click()
    expect(story.locator("p[data-current]")).to_contain_text("second step", timeout=LIMIT_MS)
    button(challenge, "goal").click()
    button(challenge, "hint").click()
    expect(challenge.locator(".rl-challenge li")).to_have_count(1, timeout=LIMIT_MS)
    expect(page.locator(".rl-stopped")).to_have_count(0)


def expect_all_to_get_messages(page: Page) -> None:
    execute(page, END_ALL_VIEWS)
    views = page.locator(".rl-view:not(.rl-recipe-note)")  # the note is a part of the toolbar
    deaf = views.filter(has_not_text="The test is over.")
    expect(deaf).to_have_count(0, timeout=LIMIT_MS)


def stop_process(page: Page, jupyter: Jupyter, expression: str) -> None:
    """Stops the process whose id the kernel computes with this expression, for a while."""
    execute(page, f"import os, pathlib; pathlib.Path('pid').write_text(str({expression}))")
    pid = int((jupyter.folder / "pid").read_text(encoding="utf-8"))
    os.kill(pid, signal.SIGSTOP)
    try:
        page.wait_for_timeout(STALL_MS)
    finally:
        os.kill(pid, signal.SIGCONT)


def test_the_heartbeat_a_view_and_its_code_start_late(page: Page):
    page.evaluate(STALL_FIRST_SCRIPTS)
    put(page, *CELLS)
    expect_all_to_work(page)
    page.wait_for_timeout(8_000)  # paused, so only heartbeats arrive
    expect(page.locator(".rl-stopped")).to_have_count(0)
    expect_all_to_get_messages(page)


def test_views_that_start_late_get_their_classes_and_layout(page: Page):
    page.evaluate(DELAY_ALL_MODELS)
    try:
        put(page, PLACED_VIEWS)
        expect(page.locator(".rl-panel > .rl-view")).to_have_count(8, timeout=LIMIT_MS)
        ring = page.locator(".rl-placed:has(> .rl-ring)")
        expect(ring).to_have_css("width", "321px", timeout=LIMIT_MS)
        expect(page.locator(".rl-panel:visible")).to_have_count(0)
    finally:
        page.evaluate("endDelay()")


def test_a_docked_lab_works_although_every_model_starts_late(page: Page, browser_errors: list[str]):
    page.evaluate(DELAY_ALL_MODELS)
    try:
        put(page, f"{CELLS[0]}.dock();", CELLS[1])
        expect_playing(page)
        button(page, "pause").click()
        moment = scroll_to_plot(page).locator(".rl-live-plot-moment")
        wait_until(page, lambda: moment.inner_text() == f"{clock_ms(page):,} ms")
        expect(page.get_by_text(DOCKED_TEXT)).to_have_count(1, timeout=LIMIT_MS)
        expect_all_to_get_messages(page)
    finally:
        page.evaluate("endDelay()")
    assert any("Failed to initialize model" in error for error in browser_errors)


def test_a_paused_lab_catches_up_after_its_updates_were_lost(page: Page):
    put(page, PAUSED_LAB)
    keys = page.locator(".rl-lab .rl-keys")
    expect(keys).to_contain_text("Oslo", timeout=LIMIT_MS)
    execute(page, WRITE_WHILE_UPDATES_ARE_LOST)
    expect(keys).to_contain_text("Bergen", timeout=LIMIT_MS)


@needs_posix("SIGSTOP")
def test_the_browser_the_kernel_and_the_connection_stall_while_the_lab_plays(
    page: Page, jupyter: Jupyter
):
    put(page, *CELLS)
    expect_playing(page)
    page.evaluate(BE_BUSY, STALL_MS)
    expect_playing(page)
    for process in ("os.getpid()", "os.getppid()"):  # the kernel, and the server
        stop_process(page, jupyter, process)
        expect(page.locator(".rl-stopped")).to_have_count(0, timeout=LIMIT_MS)
        expect_playing(page)
    expect_all_to_work(page)
