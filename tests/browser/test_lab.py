"""The lab in a real JupyterLab: clicks, keys and their effects."""

import re
from shutil import copyfile

import pytest
from playwright.sync_api import Locator, Page, expect

from browser.lab_page import (
    LAB,
    LIMIT_MS,
    button,
    clock_ms,
    leader,
    opened,
    printed,
    server,
    step_until,
    submit,
    touch_and_hold,
    wait_until,
)
from browser.notebook_page import SHARED, put

ALONE = (
    "from raftcore import Cluster\nfrom widgets.views.ring.ring import Ring\n"
    "Ring(Cluster(size=5, seed=7))"
)


@pytest.fixture
def lab(notebook: Page) -> Page:
    return opened(notebook, LAB)


def held(page: Page, key: str) -> Locator:
    """The line of a key in the table of stores."""
    return page.locator(f".rl-kv [data-key='{key}']")


def test_keys_are_stored_and_a_crashed_leader_is_replaced(lab: Page):
    first = leader(lab)
    submit(lab, "colour", "green")
    # Until all servers have applied it, the key has a second value for those that are behind.
    expect(held(lab, "colour").locator("[data-value]")).to_have_text(["green"], timeout=LIMIT_MS)
    expect(lab.locator(".rl-kv [data-store]")).to_have_count(5, timeout=LIMIT_MS)
    expect(lab.locator(".rl-requests")).to_contain_text("C1 SET colour green → ok")
    expect(lab.locator(".rl-log")).to_contain_text("colour")

    submit(lab, "<b>x</b>", "<img src=x onerror=alert(1)>")  # markup is shown as text
    expect(held(lab, "<b>x</b>").first).to_contain_text("<img", timeout=LIMIT_MS)
    assert lab.locator(".rl-lab img").count() == 0

    requests, wide = lab.locator(".rl-requests"), "W" * 60
    height = lab.locator(".rl-command").evaluate("node => node.offsetHeight")
    submit(lab, wide, wide)
    expect(requests.locator("div").first).to_contain_text("W… → ok", timeout=LIMIT_MS)
    assert lab.locator(".rl-command").evaluate("node => node.offsetHeight") == height
    requests.locator("span").first.click()
    expect(lab.locator(".rl-detail:visible")).to_contain_text(f"SET {wide} {wide}")
    lab.keyboard.press("Escape")

    server(lab, first).click()
    button(lab, "crash").click()
    expect(server(lab, first)).to_have_attribute("aria-label", re.compile("crashed"))
    second = leader(lab, other_than=first)
    expect(lab.locator(".rl-status")).to_contain_text(f"{second} leads term", timeout=LIMIT_MS)
    expect(lab.locator(".rl-menu")).to_be_hidden()
    server(lab, first).click()
    expect(lab.locator(".rl-menu .rl-list button:visible")).to_have_text(["Restart", "More …"])
    button(lab, "restart").click()
    expect(server(lab, first)).to_have_attribute(
        "aria-label", re.compile(f"follower.*follows {second}"), timeout=LIMIT_MS
    )

    button(lab, "more-controls").click()
    for name, level in {"workload": "50", "faults": "1000"}.items():
        control = lab.locator(f"select[data-do={name}]")
        for value in (level, "0"):
            control.select_option(value)
            expect(control).to_have_value(value, timeout=LIMIT_MS)  # only once the run has it


def test_a_link_is_cut_and_servers_are_partitioned_by_pointer_and_by_finger(lab: Page):
    lab.locator(".rl-ring [data-link=S1-S2]").click(force=True)
    button(lab, "cut").click()
    expect(lab.locator(".rl-ring .half.cut")).to_have_count(2)
    expect(lab.locator(".rl-menu")).to_be_hidden()

    button(lab, "heal-all").click()
    expect(lab.locator(".rl-ring .half.cut")).to_have_count(0)
    expect(button(lab, "heal-all")).to_be_disabled()

    server(lab, "S1").click()
    expect(button(lab, "partition")).to_be_hidden()
    server(lab, "S2").click(modifiers=["Shift"])
    menu = lab.locator(".rl-menu").bounding_box()
    assert menu
    lab.keyboard.down("Shift")
    lab.mouse.move(menu["x"] + 9, menu["y"] + 9)
    # so that servers behind it can be selected, too
    expect(lab.locator(".rl-menu")).to_have_css("pointer-events", "none")
    lab.keyboard.up("Shift")
    button(lab, "partition").click()
    expect(lab.locator(".rl-ring .half.cut")).to_have_count(12)
    button(lab, "heal-all").click()
    expect(lab.locator(".rl-ring .half.cut")).to_have_count(0)

    server(lab, "S3").tap()
    touch_and_hold(server(lab, "S4"), until=button(lab, "partition"))
    button(lab, "partition").tap()
    expect(lab.locator(".rl-ring .half.cut")).to_have_count(12)


def test_a_message_is_held_and_delivered_by_keyboard_pointer_and_touch(notebook: Page):
    paused = LAB.replace(
        "lab = Lab(cluster)",
        (
            "cluster.run_until(lambda it: it.leader and it.view.messages)\nlab = Lab(cluster, "
            "playing=False)"
        ),
    )
    lab = opened(notebook, paused)
    name = lab.locator(".rl-ring .still [data-flight]:visible").first.get_attribute("data-flight")
    flight = lab.locator(f".rl-ring [data-flight='{name}']")
    flight.focus()
    expect(lab.locator(".rl-tip")).to_contain_text("→")
    lab.keyboard.press("Enter")
    expect(button(lab, "release_message")).to_be_focused()
    button(lab, "hold_message").click()
    expect(flight.locator(".hold")).to_be_visible(timeout=LIMIT_MS)
    expect(lab.locator(".rl-menu")).to_contain_text("Held since")

    lab.keyboard.press("Escape")
    expect(lab.locator(".rl-menu")).to_be_hidden()
    flight.tap()
    button(lab, "release_message").tap()
    expect(flight).to_have_count(0, timeout=LIMIT_MS)
    expect(lab.locator(".rl-menu")).to_be_hidden()


MOVING = """() => {
    const canvas = document.querySelector(".rl-ring canvas");
    const copy = new OffscreenCanvas(canvas.width, canvas.height).getContext("2d");
    copy.drawImage(canvas, 0, 0);
    const pixels = copy.getImageData(0, 0, canvas.width, canvas.height).data;
    return pixels.some((value) => value > 0) && !document.querySelector(".rl-ring [data-flight]");
}"""


def test_moving_messages_are_drawn_and_are_nodes_once_time_stands_still(lab: Page):
    leader(lab)
    lab.wait_for_function(MOVING, timeout=LIMIT_MS)
    button(lab, "pause").click()
    expect(button(lab, "play")).to_be_visible(timeout=LIMIT_MS)
    step_until(lab, lab.locator(".rl-ring .still [data-flight]:visible"))


def test_two_leaders_at_once_are_reported(lab: Page):
    first = leader(lab)
    server(lab, first).click()
    button(lab, "isolate").click()

    second = leader(lab, other_than=first)
    status = lab.locator(".rl-status")
    expect(status).to_contain_text("Two servers believe they lead:", timeout=LIMIT_MS)
    expect(status).to_contain_text(f"{second} (term")
    expect(server(lab, first)).to_have_attribute("aria-label", re.compile("without a majority"))
    expect(lab.locator(".rl-log")).not_to_contain_text("match")
    server(lab, second).click()
    expect(lab.locator(".rl-log th.rl-notes")).to_have_attribute("title", re.compile(second))
    expect(lab.locator(f"[data-log={first}] .rl-notes small").first).to_have_text("0")
    lab.keyboard.press("Escape")
    button(lab, "heal-all").click()
    expect(status).not_to_contain_text("Two servers", timeout=LIMIT_MS)


def test_keys_act_or_say_why_not(lab: Page):
    said = lab.locator(".rl-status .rl-refusal")
    server(lab, "S2").focus()
    lab.keyboard.press("c")  # JupyterLab must not act on it either
    expect(said).to_have_text("select a server first: click it, or press its number")
    button(lab, "pause").focus()  # arrows go from server to server in the ring
    lab.keyboard.press("ArrowRight")
    expect(said).to_have_text("pause first: then one event at a time")

    lab.keyboard.press("3")
    button(lab, "crash").click()
    expect(server(lab, "S3")).to_have_attribute("aria-label", re.compile("crashed"))
    lab.keyboard.press("c")
    expect(said).to_have_text("it is already down")
    expect(said).to_have_count(0, timeout=LIMIT_MS)
    lab.keyboard.press("r")  # also after a click on a button
    expect(server(lab, "S3")).to_have_attribute("aria-label", re.compile("follower"))

    field = lab.locator("[data-field=text]")
    field.fill("SET x")
    field.press("Enter")
    expect(lab.locator(".rl-answer-line").get_by_text("SET x 1")).to_be_visible()
    expect(field).to_have_value("SET x")
    before = clock_ms(lab)
    wait_until(lab, lambda: clock_ms(lab) > before)  # a malformed command does not stop the run

    server(lab, "S2").click()
    lab.keyboard.press("Space")
    expect(button(lab, "play")).to_be_visible()
    stopped = clock_ms(lab)
    for _ in range(20):
        lab.keyboard.press("ArrowRight")
    wait_until(lab, lambda: clock_ms(lab) > stopped)


COMPUTE = """until_ms = cluster.now_ms + 100
while cluster.now_ms < until_ms:
    sum(range(100))
print("time has passed")"""


def test_a_lab_plays_while_cells_compute_until_it_is_replaced_or_closed(notebook: Page):
    opened(notebook, "labs = []", LAB, "labs.append(lab)", COMPUTE)
    expect(notebook.get_by_text("time has passed", exact=True)).to_be_visible()

    notebook.locator(".jp-CodeCell .cm-content").nth(1).click()
    notebook.keyboard.press("Control+Enter")
    expect(notebook.locator(".jp-CodeCell").nth(1).locator(".jp-InputArea-prompt")).to_have_text(
        "[5]:", timeout=LIMIT_MS
    )
    expect(notebook.locator(".rl-lab")).to_have_count(1)

    assert printed(notebook, "[lab.playing for lab in labs], lab.playing") == "[False] True"

    notebook.evaluate("() => window.jupyterapp.commands.execute('notebook:clear-all-cell-outputs')")
    expect(notebook.locator(".rl-lab")).to_have_count(0)
    wait_until(notebook, lambda: printed(notebook, "lab.playing") == "False")


def test_a_notebook_without_a_kernel_shows_static_pictures(notebook: Page, jupyter):
    put(notebook, LAB, ALONE)
    expect(server(notebook, "S1")).to_have_count(2, timeout=LIMIT_MS)
    pictures = notebook.locator(".rl-static").locator("visible=true")
    expect(pictures).to_have_count(0)
    notebook.evaluate("() => window.jupyterapp.commands.execute('docmanager:save')")
    copyfile(jupyter.folder / SHARED, jupyter.folder / "kept.ipynb")
    notebook.evaluate(
        "async () => { await window.jupyterapp.commands.execute('docmanager:open', { path: "
        "'kept.ipynb' }); }"
    )
    expect(pictures).to_have_count(2, timeout=LIMIT_MS)  # its new kernel knows none of the widgets
    notebook.evaluate("() => window.jupyterapp.shell.currentWidget.close()")
    jupyter.end_kernels(but=SHARED)
