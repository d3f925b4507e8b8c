"""The panels of the drawer: sessions and reads, links, messages, and the space-time diagram."""

import re

import pytest
from playwright.sync_api import Page, expect

from browser.lab_page import LAB, button, clock_ms, leader, open_tab, opened, wait_until
from browser.notebook_page import put

LIMIT_MS = 30_000
RUN = """from raftcore import Cluster
from raftcore.vocabulary.commands import Get, ReadMode
from widgets import Lab
cluster = Cluster(size=5, seed=7)
cluster.run_for(1000)
cluster.client("C1").set("x", 1)
cluster.run_for(200)
cluster.take_snapshot(cluster.leader)
lab = Lab(cluster)
cluster.submit(Get("x", ReadMode.READ_INDEX))
lab"""
COMPARED_LOGS = """
from raftcore.staging import by_hand
from widgets import Lab
lab = Lab(by_hand({"S1": "1 " * 200, "S2": "1 " * 100 + "2 2 2", "S3": "1"}), playing=False)
lab.compare(by_hand({"S1": "1 " * 400, "S2": "1 " * 102, "S3": ""}))
lab
"""
LONG_LOG = """
from raftcore.staging import by_hand
from widgets import Lab
Lab(by_hand({"S1": "1 " * 300, "S2": "1 " * 5, "S3": ""}), playing=False)
"""


def test_snapshots_sessions_and_reads_are_shown(notebook: Page):
    put(notebook, RUN)

    block = notebook.locator(".rl-log [data-snapshot]")
    expect(block).to_have_count(1, timeout=LIMIT_MS)
    expect(block).to_contain_text("to 3")
    open_tab(notebook, "Sessions")
    expect(notebook.locator(".rl-sessions [data-session]").first).to_contain_text(
        "C1", timeout=LIMIT_MS
    )
    expect(notebook.locator(".rl-sessions ol")).to_contain_text(
        "was answered in read index mode by", timeout=LIMIT_MS
    )


@pytest.fixture
def lab(notebook: Page) -> Page:
    return opened(notebook, LAB)


def test_links_are_cut_healed_and_changed_in_the_matrix(lab: Page):
    first = leader(lab)
    open_tab(lab, "Links")
    cut = lab.locator(".rl-links td .rl-cut")
    lab.get_by_role("button", name=f"Cut everything that {first} sends to other servers").click()
    expect(cut).to_have_count(4, timeout=LIMIT_MS)
    expect(lab.get_by_role("tab", name="Links")).to_contain_text("4 cut")
    leader(lab, other_than=first)  # its followers hear nothing from it

    lab.get_by_role("button", name="Minority").click()
    expect(cut).to_have_count(12, timeout=LIMIT_MS)
    lab.get_by_role("button", name="All connected").click()
    expect(cut).to_have_count(0, timeout=LIMIT_MS)

    lab.locator("[data-matrix=S1-S2]").focus()
    lab.keyboard.press("ArrowRight")
    lab.keyboard.press("Enter")
    lost = lab.get_by_label("S1 → S3, % lost")
    lost.fill("30")
    lost.press("Enter")
    expect(lab.locator("[data-matrix=S1-S3]")).to_have_accessible_name(
        "S1 to S3: 30 % lost", timeout=LIMIT_MS
    )
    expect(lab.locator("[data-matrix=S3-S1]")).to_have_accessible_name("S3 to S1: up")

    lab.keyboard.press("Escape")
    expect(lost).to_be_hidden()
    expect(lab.locator("[data-matrix=S1-S3]")).to_be_focused()

    open_tab(lab, "Settings")
    timing = lab.get_by_role("group", name="timing of the whole cluster")
    expect(timing).to_contain_text("as §5.6 requires")
    timing.get_by_role("slider", name="latency").fill("100")
    expect(timing).to_contain_text("Elections may fail again and again", timeout=LIMIT_MS)


def hold_or_step(lab: Page) -> bool:
    """Whether a message is held. If not, hold all, or go on by one event while none is in flight.

    The page may lag behind the steps, so a message that it shows may have arrived already.
    """
    if " held" in lab.locator("[data-tab=Messages]").inner_text():
        return True
    hold = button(lab, "hold-all")
    (hold if hold.is_enabled() else button(lab, "step")).dispatch_event("click")
    return False


def test_a_message_is_held_selected_and_dropped_and_an_event_opens_its_moment(lab: Page):
    leader(lab)
    button(lab, "pause").click()
    expect(button(lab, "play")).to_be_visible()
    open_tab(lab, "Messages")
    wait_until(lab, lambda: hold_or_step(lab))
    message = lab.locator(".rl-messages .rl-message").first
    number = message.get_attribute("data-message")
    message.click()

    open_tab(lab, "Space-time")
    expect(lab.locator(f".rl-space-time [data-message='{number}']")).to_have_class(
        re.compile("chosen"), timeout=LIMIT_MS
    )
    open_tab(lab, "Messages")
    lab.locator(".rl-messages .rl-selected [data-do=DropMessage]").click()
    expect(lab.locator(f".rl-messages [data-message='{number}']")).to_have_count(
        0, timeout=LIMIT_MS
    )

    open_tab(lab, "Space-time")
    # the end of the election, which the diagram then shows
    lab.locator(".rl-playback [aria-label=moment]").press("Home")
    wait_until(lab, lambda: clock_ms(lab) == 0)
    # the candidacy, four votes and the leader
    lab.get_by_role("button", name="Next notable event").click(click_count=6)
    leader(lab)
    event = lab.locator(".rl-space-time .point").first
    expect(event).to_be_attached(timeout=LIMIT_MS)
    event.focus()
    told = lab.locator(".rl-space-time .rl-info")
    expect(told).to_contain_text(" ms: ")
    at_ms = int(float(told.inner_text().partition(" ms: ")[0]))
    lab.keyboard.press("Enter")
    expect(lab.locator("[data-clock]")).to_have_text(
        re.compile(f"^({at_ms}|{at_ms + 1}) ms"), timeout=LIMIT_MS
    )


def test_the_keyboard_opens_a_panel_from_the_menu_and_goes_from_tab_to_tab(lab: Page):
    lab.set_viewport_size({"width": 1000, "height": 657})
    menu, tabs = button(lab, "panels"), lab.locator(".rl-tabs > :visible > span")
    expect(tabs).to_have_text(["Checks"])
    menu.press("Enter")
    expect(lab.locator(".rl-dropdown :focus")).to_contain_text("Events")
    lab.keyboard.press("ArrowDown")
    lab.keyboard.press("Enter")
    expect(lab.get_by_role("tabpanel", name="Links")).to_be_visible()
    expect(tabs).to_have_text(["Links", "Checks"])
    expect(menu).to_have_text("Panels")
    for key in ("ArrowLeft", "ArrowLeft", "Enter"):
        lab.keyboard.press(key)
    expect(lab.locator(".rl-panel:visible")).to_have_count(0)
    expect(menu).to_be_focused()

    lab.set_viewport_size({"width": 1920, "height": 1080})
    expect(tabs).to_have_count(8)
    expect(menu).to_be_hidden()
    lab.get_by_role("tab", name="Events").focus()
    lab.keyboard.press("ArrowRight")
    lab.keyboard.press("Enter")
    expect(lab.get_by_role("tabpanel", name="Links")).to_be_visible()
    button(lab, "pause").click()
    button(lab, "play").click()
    expect(lab.get_by_role("tabpanel", name="Links")).to_be_visible()


def test_compared_logs_follow_the_most_up_to_date_log_and_scroll_together(notebook: Page):
    opened(notebook, COMPARED_LOGS)

    def expect_in_both(index: int) -> None:
        expect(notebook.locator(f"[data-column='{index}']")).to_have_count(2, timeout=LIMIT_MS)

    expect_in_both(103)
    expect_in_both(101)
    notebook.locator("[data-log=S1] [data-end='200']").click()
    expect_in_both(200)
    button(notebook, "follow").last.click()
    expect_in_both(103)


def test_the_logs_scroll_by_click_wheel_and_keys(notebook: Page):
    opened(notebook, LONG_LOG)

    def entry(index: int):
        return notebook.locator(f"[data-log=S1] [data-index='{index}'] [role=button]")

    newest = entry(300)
    expect(newest).to_be_visible()
    notebook.locator("[data-log=S2] [data-end]").click()
    expect(notebook.locator("[data-log=S2] [data-index='5']")).to_be_visible(timeout=LIMIT_MS)
    expect(newest).to_be_hidden()

    entry(12).hover()
    expect(notebook.locator("[data-line][data-pointed]")).to_have_attribute("data-line", "12")
    notebook.mouse.move(0, 0)
    notebook.locator("[data-line='4']").hover()
    expect(notebook.locator("th[data-pointed]")).to_have_attribute("data-column", "4")
    for _ in range(60):
        notebook.mouse.wheel(0, 120)
    expect(notebook.locator("[data-column='12']")).to_be_hidden(timeout=LIMIT_MS)

    notebook.get_by_role("slider", name="scroll through the logs").press("Home")
    entry(1).focus()
    for index in range(2, 32):
        notebook.keyboard.press("ArrowRight")
        expect(entry(index)).to_be_focused()

    button(notebook, "log-legend").click()
    expect(notebook.locator(".rl-log .rl-detail:visible")).to_contain_text("commit index")
    notebook.keyboard.press("Escape")
    button(notebook, "follow").click()
    expect(newest).to_be_visible(timeout=LIMIT_MS)
