"""The timeline of a lab in JupyterLab: a click goes to its moment, and zoom and pan stay."""

from playwright.sync_api import Locator, Page, expect

from browser.lab_page import (
    LIMIT_MS,
    button,
    clock_ms,
    open_tab,
    opened,
    wait_until,
)

PAUSED = """from raftcore import Cluster
from widgets import Lab
cluster = Cluster(size=3, seed=1)
cluster.run_for(4_000)
lab = Lab(cluster, playing=False)
lab.speed = 1 / 3
lab"""


def track(page: Page) -> Locator:
    found = page.locator(".rl-timeline [data-track]")
    found.scroll_into_view_if_needed()
    return found


def first_tick(page: Page) -> str:
    return page.locator(".rl-timeline-tick").first.text_content() or ""


def point_at(page: Page, share: float) -> None:
    """Click at this share of the width."""
    place = track(page).bounding_box()
    page.mouse.click(place["x"] + share * place["width"], place["y"] + 40)


def test_a_click_goes_to_its_moment_and_a_chosen_window_stays_while_time_passes(notebook: Page):
    lab = opened(notebook, PAUSED)
    open_tab(lab, "Timeline")
    expect(track(lab)).to_contain_text("leader · term 1", timeout=LIMIT_MS)
    point_at(lab, 0.5)
    wait_until(lab, lambda: abs(clock_ms(lab) - 2_500) < 50)  # it shows the first five seconds
    assert track(lab).get_attribute("aria-valuenow") == str(clock_ms(lab))

    button(lab, "now").click()
    wait_until(lab, lambda: clock_ms(lab) == 4_000)
    place = track(lab).bounding_box()
    for _ in range(4):
        button(lab, "zoom-in").click()
    axis = place["y"] + place["height"] - 8
    lab.mouse.move(place["x"] + 50, axis)
    lab.mouse.down()
    lab.mouse.move(place["x"] + place["width"] - 50, axis, steps=5)
    lab.mouse.up()
    shown = first_tick(lab)
    assert shown not in ("0 ms", "")
    assert clock_ms(lab) == 4_000

    lab.get_by_role("button", name="Play").click()
    wait_until(lab, lambda: clock_ms(lab) > 4_050)
    assert first_tick(lab) == shown
    button(lab, "fit").click()
    wait_until(lab, lambda: first_tick(lab) == "0 ms")
