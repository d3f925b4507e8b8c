"""A live lab in elements like those of VS Code, whose frame is far higher than its window."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import LIMIT_MS, button, opened, server

LAB = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.run_until_elected()
Lab(cluster, playing=False)"""
CHANNELS = """(node, property) => {
    const context = new OffscreenCanvas(1, 1).getContext("2d");
    context.fillStyle = getComputedStyle(node)[property];
    context.fillRect(0, 0, 1, 1);
    return [...context.getImageData(0, 0, 1, 1).data].slice(0, 3);
}"""
VISIBLE_PX = 515
"""The height that VS Code leaves for a notebook on a laptop."""
MOVE_INTO_FRAME = """() => {
    const home = document.querySelector(".rl-lab").parentElement;
    const frame = document.createElement("div");
    frame.id = "frame";
    frame.style = `position: fixed; inset: 0; z-index: 1000; padding-top: 600px;
        --vscode-editor-background: rgb(31, 31, 31)`;
    frame.innerHTML = `
        <style>.cell-output-ipywidget-background { background: white !important }</style>
        <div class="output_container"><div class="output cell-output-ipywidget-background">
            <div class="cell-output-ipywidget-background" id="widget"></div>
        </div></div>
        <div class="output_container"><div class="output" id="picture"></div></div>`;
    document.body.append(frame);
    frame.querySelector("#widget").append(document.querySelector(".rl-lab"));
    frame.querySelector("#picture").append(document.querySelector(".rl-static"));
    frame.keys = [];
    frame.addEventListener("keydown", ({ key }) => frame.keys.push(key));
    window.leaveFrame = () => {
        home.append(frame.querySelector(".rl-lab"));
        frame.remove();
    };
}"""
RECORD_HOLDS = """() => {
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (data) {
        const text = typeof data === "string" ? data : new TextDecoder().decode(data);
        if (text.includes("HoldIntroduction")) window.isHeld = !/is_held\\W+false/.test(text);
        send.call(this, data);
    };
    window.stopRecording = () => { WebSocket.prototype.send = send };
}"""


@pytest.fixture
def frame(notebook: Page) -> Iterator[Locator]:
    page = opened(notebook, LAB)
    page.evaluate(MOVE_INTO_FRAME)
    page.set_viewport_size({"width": 1250, "height": 2000})
    yield page.locator("#frame")
    page.evaluate("leaveFrame()")


def edges(node: Locator) -> tuple[float, float]:
    expect(node).to_be_visible()
    box = node.bounding_box()
    assert box
    return box["y"], box["y"] + box["height"]


def test_the_lab_and_its_menus_fit_a_laptop_without_a_picture_below(frame: Locator):
    expect(frame.locator(".rl-static")).to_be_hidden()
    expect(button(frame, "maximise")).to_be_hidden()
    top, bottom = edges(frame.locator(".rl-lab"))
    assert bottom - top <= VISIBLE_PX
    buttons = frame.locator("button:visible:enabled")
    has_menu = buttons.evaluate_all("(all) => all.map((one) => !!one.popoverTargetElement)")
    openers = [buttons.nth(index) for index, is_opener in enumerate(has_menu) if is_opener]
    assert openers
    for opener in (*openers, server(frame, "S1")):
        opener.click()
        menu_top, menu_bottom = edges(frame.locator(":popover-open").first)
        assert top <= menu_top < menu_bottom <= bottom
        frame.page.keyboard.press("Escape")


def test_plain_keys_do_not_reach_the_notebook(frame: Locator):
    for key in ("a", "b", "ArrowDown", "Escape"):
        frame.locator(".rl-ring").press(key)
    frame.locator(".rl-row-splitter").press("ArrowDown")
    assert frame.evaluate("(frame) => frame.keys") == ["Escape"]


def test_the_lab_follows_a_dark_theme(frame: Locator):
    ring = frame.locator(".rl-ring")
    assert ring.evaluate(CHANNELS, "backgroundColor") == [255, 255, 255]
    frame.evaluate("(frame) => frame.classList.add('vscode-dark')")
    assert max(ring.evaluate(CHANNELS, "backgroundColor")) < 60
    assert min(ring.evaluate(CHANNELS, "color")) > 200
    for wrapper in frame.locator(".cell-output-ipywidget-background").all():
        expect(wrapper).to_have_css("background-color", "rgba(0, 0, 0, 0)")


def test_the_introduction_waits_until_the_lab_is_in_view(notebook: Page):
    code = "from raftcore import Cluster\nfrom widgets import Lab\n"
    page = opened(notebook, code + "Lab(Cluster(seed=2), introduction=True)")
    page.locator("[data-story=introduction]").wait_for(timeout=LIMIT_MS)
    page.set_viewport_size({"width": 1366, "height": 657})
    page.evaluate(RECORD_HOLDS)
    page.evaluate(MOVE_INTO_FRAME)
    try:
        page.wait_for_function("window.isHeld === true", timeout=LIMIT_MS)
        page.locator("#frame").evaluate("(frame) => { frame.style.paddingTop = 0 }")
        page.wait_for_function("window.isHeld === false", timeout=LIMIT_MS)
    finally:
        page.evaluate("stopRecording(); leaveFrame()")
